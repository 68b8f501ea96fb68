import { spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { inContainer } from '../../../../sdk/src/drivers/disk/testing/container.js';
import { lockData } from './data-lock.js';

const isRoot = process.geteuid?.() === 0;
let directory = '';
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'oxbow-lock-'));
});
afterEach(() => rmSync(directory, { recursive: true, force: true }));

test('a second process is told which process uses the directory, and can lock it when that one has released it', async () => {
  const first = await lockData(directory);
  await expect(lockData(directory)).rejects.toMatchObject({
    code: 'data-in-use',
    message: expect.stringContaining(`process ${process.pid} `) as string,
  });
  await first.release();
  const second = await lockData(directory);
  await second.release();
  expect(readdirSync(join(directory, 'lock'))).toEqual(['2']);
});

test('a process can take over the lock of a killed process', async () => {
  const holder = await startHolder();
  await expect(lockData(directory)).rejects.toMatchObject({
    code: 'data-in-use',
    message: expect.stringContaining(`process ${holder.pid ?? 0} `) as string,
  });
  holder.kill('SIGKILL');
  await once(holder, 'exit');
  const lock = await lockData(directory);
  await lock.release();
});

test('a directory that another container uses is refused, even if both processes have the id 1', async () => {
  const [first, firstWord] = await startProcess(inContainer);
  expect(firstWord).toBe('held\n');
  const [, secondWord] = await startProcess(inContainer);
  expect(secondWord).toContain('process 1 is using it');
  first.kill('SIGKILL');
  await once(first, 'exit');
  const [third, thirdWord] = await startProcess(inContainer);
  expect(thirdWord).toBe('held\n');
  third.kill('SIGKILL');
  await once(third, 'exit');
});

test('a process that is paused keeps its lock', async () => {
  const holder = await startHolder();
  holder.kill('SIGSTOP');
  await expect(lockData(directory)).rejects.toMatchObject({ code: 'data-in-use' });
  holder.kill('SIGKILL');
  await once(holder, 'exit');
});

test.runIf(isRoot)('a process of another user is told which process has the lock, and cannot take it even without access to its socket', async () => {
  const folder = join(directory, 'lock');
  mkdirSync(folder);
  for (const path of [directory, folder]) chmodSync(path, 0o777);
  const lock = await lockData(directory);
  await expect(asAnother(() => lockData(directory))).rejects.toMatchObject({
    code: 'data-in-use',
    message: expect.stringContaining(`process ${process.pid} `) as string,
  });
  chmodSync(join(folder, '1'), 0);
  await expect(asAnother(() => lockData(directory))).rejects.toMatchObject({ code: 'data-in-use' });
  await lock.release();
});

test.runIf(isRoot)('the error for a directory that root created says how to change its owner', async () => {
  await (await lockData(directory)).release();
  chmodSync(directory, 0o755);
  await expect(asAnother(() => lockData(directory))).rejects.toMatchObject({
    code: 'data-unavailable',
    message: expect.stringMatching(/lock' belongs to user 0, .*`chown -R 65534:\d+ /) as string,
  });
});

test('if many processes find the lock of one that has died, exactly one of them gets it', async () => {
  for (let round = 0; round < 5; round++) {
    const holder = await startHolder();
    holder.kill('SIGKILL');
    await once(holder, 'exit');
    const tries = await Promise.allSettled(Array.from({ length: 8 }, () => lockData(directory)));
    const won = tries.flatMap((attempt) => (attempt.status === 'fulfilled' ? [attempt.value] : []));
    expect(won).toHaveLength(1);
    await won[0]?.release();
  }
});

test('a directory can be locked even if its path is too long for a socket', async () => {
  const deep = join(directory, 'd'.repeat(100), 'e'.repeat(100));
  const lock = await lockData(deep);
  await expect(lockData(deep)).rejects.toMatchObject({ code: 'data-in-use' });
  await lock.release();
});

test('a data directory that cannot be created is reported as `data-unavailable`', async () => {
  const file = join(directory, 'file');
  writeFileSync(file, '');
  await expect(lockData(join(file, 'x'))).rejects.toMatchObject({ code: 'data-unavailable' });
});

test('a failed lock leaves no file descriptor open', async () => {
  // Simulates a file system that does not support sockets.
  symlinkSync('/proc/self', join(directory, 'lock'));
  const descriptors = (): number => readdirSync('/proc/self/fd').length;
  const before = descriptors();
  for (let i = 0; i < 5; i++) {
    await expect(lockData(directory)).rejects.toMatchObject({ code: 'data-unavailable' });
  }
  expect(descriptors()).toBe(before);
});

/** Runs a task as another user. Only root can do that. */
async function asAnother<T>(task: () => Promise<T>): Promise<T> {
  process.seteuid?.(65_534);
  try {
    return await task();
  } finally {
    process.seteuid?.(0);
  }
}

const startHolder = async () => (await startProcess((command) => command))[0];

/** Resolves with the process and the first text that it prints. */
async function startProcess(wrapped: (command: string[]) => string[]) {
  const script = fileURLToPath(new URL('../testing/hold-lock.ts', import.meta.url));
  const [program = '', ...args] =
    wrapped([process.execPath, '--conditions=oxbow-source', '--import', 'tsx', script, directory]);
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const [word] = await once(child.stdout, 'data');
  return [child, String(word)] as const;
}
