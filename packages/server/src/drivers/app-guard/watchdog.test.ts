/** The watchdog uses a signal of its process, so each test has a process of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { isAtLength } from '../../../../../test/chance.js';

const scratch = join(import.meta.dirname, '../../../../../.tmp');
let folder = '';
beforeAll(async () => {
  mkdirSync(scratch, { recursive: true });
  folder = mkdtempSync(join(scratch, 'watchdog-'));
  await build({
    stdin: { contents: "export * from './app-guard.ts'; export * from './watchdog.ts';", resolveDir: import.meta.dirname },
    outfile: join(folder, 'guard.mjs'), bundle: true, platform: 'node', format: 'esm',
  });
});
afterAll(() => rmSync(folder, { recursive: true }));

function start(before: string, after: string, data = mkdtempSync(join(folder, 'data-'))) {
  const child = spawn(process.execPath, ['--input-type=module', '-e', `
    import { openAppGuard, watchdog } from ${JSON.stringify(join(folder, 'guard.mjs'))};
    ${before}
    const asApp = await openAppGuard({ data: ${JSON.stringify(data)}, name: 'a' }, console);
    const run = (code, limitMs = 100) => {
      const ran = asApp({ what: 'mutation', space: 'home', user: 'a\\nb' }, limitMs, code);
      console.log(ran.why ?? ran.result);
    };
    const interrupt = () => process.kill(process.pid, 'SIGINT');
    const work = (ms) => { for (const from = process.cpuUsage(); process.cpuUsage(from).user < ms * 1000;); };
    ${after}`]);
  const ended = Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')])
    .then(([out, err, [code, signal]]) => ({ lines: out.trim().split('\n'), err, end: (signal ?? code) as unknown }));
  return { child, ended, data };
}

describe.each([['its signal', ''], ['timers, beside a listener for SIGINT', "process.on('SIGINT', () => {});"]])('with %s', (_, before) => {
  test('endless code is stopped, other code returns or throws, and no note is left', async () => {
    const { ended, data } = start(before, `
      run(() => { for (;;); });
      run(() => /^(a+)+$/.test('a'.repeat(60) + '!'));
      run(() => 'done');
      try { run(() => { throw new Error('own'); }); } catch ({ message }) { console.log(message); }`);
    expect(await ended).toEqual({ lines: ['time', 'time', 'done', 'own'], err: '', end: 0 });
    expect(readdirSync(data)).toEqual([]);
  });

  test('code is not stopped for the time in which its process was frozen', async () => {
    const { child, ended } = start(before, `
      let isFirst = true;
      run(() => {
        if (isFirst) { isFirst = false; console.error('frozen'); process.kill(process.pid, 'SIGSTOP'); }
        work(100);
        return 'done';
      }, 600);`);
    await once(child.stderr, 'readable');
    const waking = setInterval(() => child.kill('SIGCONT'), 1_500);
    expect(await ended.finally(() => clearInterval(waking))).toMatchObject({ lines: ['done'], end: 0 });
  });

  // It burns seconds.
  if (before !== '' && !isAtLength) return;

  test('a call that cannot be stopped ends the process, and the next process refuses it', async () => {
    const code = 'run(() => Array.prototype.includes.call({ length: 2 ** 53 - 1 }, 1));';
    const first = start(before, code);
    const { err, end } = await first.ended;
    expect([end, JSON.parse(err)]).toMatchObject(['SIGKILL', { event: 'app-code-ends-process', space: 'home', user: 'a\nb' }]);
    expect(await start(before, code, first.data).ended).toMatchObject({ lines: ['ended'], end: 0 });
  });
});

test.runIf(process.platform === 'linux')('code that sleeps is stopped, although it takes no processor time', async () => {
  // It would take the watchdog's own looks minutes to use up this limit.
  const { ended } = start('', 'run(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20_000), 400);');
  expect(await ended).toMatchObject({ lines: ['time'], end: 0 });
});

test('code that only takes memory is stopped long before its time is over', async () => {
  const { ended } = start('', 'run(() => { for (const kept = []; ;) kept.push(Buffer.alloc(1e6, 1)); }, 60_000);');
  expect(await ended).toMatchObject({ lines: ['memory'], end: 0 });
});

test('a call that ends just as it is stopped leaves no signal behind', async () => {
  const { ended } = start('', 'for (let ms = 35; ms < 85; ms += 2) run(() => (work(ms), "done"), 1); setTimeout(() => {}, 100);');
  const { lines, end } = await ended;
  expect([end, lines.length, lines.filter((line) => line !== 'done' && line !== 'time')]).toEqual([0, 25, []]);
});

describe('a real SIGINT', () => {
  const STAY = 'setInterval(() => {}, 1_000);';
  const HEARD = "() => { console.log('heard'); run(() => { for (;;); }); process.exit(7); }";

  test.each([['between calls', 'interrupt();'], ['during a call', 'let count = 0; run(() => { if (count++ === 0) interrupt(); work(50); }, 5_000);']])(
    '%s ends a program without a listener, and reaches `onSigint`', async (_, code) => {
      expect(await start('', code + STAY).ended).toMatchObject({ end: 'SIGINT' });
      const { lines, end } = await start(`watchdog.onSigint(${HEARD});`, code + STAY).ended;
      expect([lines.slice(-2), end]).toEqual([['heard', 'time'], 7]);
    });

  test('reaches a listener that is added later', async () => {
    const { ended } = start('', `process.on('SIGINT', ${HEARD}); run(() => { for (;;); }); interrupt(); ${STAY}`);
    expect(await ended).toMatchObject({ lines: ['time', 'heard', 'time'], end: 7 });
  });
});
