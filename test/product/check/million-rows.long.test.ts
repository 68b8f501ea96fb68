/** `oxbow check --from` on the backup of a server with a million rows. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { expect, onTestFinished, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { BIN, checkedProject, fillingApp } from './project.js';

const [SPACES, ROWS_PER_SPACE, ROWS_PER_CALL] = [10, 100_000, 5_000];
/** Too small for the rows, so the test fails if the command keeps them. */
const HEAP_MB = 128;

test('a million rows are tried in a small heap, with a display of the progress', async () => {
  const stage = await Stage.start(fillingApp());
  for (let number = 0; number < SPACES; number++) {
    const device = await stage.device('ann');
    const { mutate } = await device.open(`team-${number}`);
    for (let from = 0; from < ROWS_PER_SPACE; from += ROWS_PER_CALL) {
      await mutate.fill({ from, count: ROWS_PER_CALL, text: 'Water the plants. '.repeat(6) }).until('decided');
    }
    if (number === SPACES - 1) await mutate.fill({ from: ROWS_PER_SPACE - 1, count: 1, text: '' }).until('decided');
    await device.close({ discard: true });
  }
  const backup = await stage.backUp();
  await stage.stop();
  const { root, edit, check } = checkedProject();
  await check('--update');
  edit({ version: 2, fields: 'initial: z.string()', table: 'migrate: { 2: (row) => ({ ...row, initial: row.text[0] }) }' });

  const child = spawn(process.execPath, [`--max-old-space-size=${HEAP_MB}`, BIN, 'check', 'app.ts', '--from', '-'], { cwd: root });
  onTestFinished(() => void child.kill());
  const closed = once(child, 'close');
  let printed = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (printed += text));
  // The pipe stays open until the progress has appeared, however fast the machine is.
  await pipeline(createReadStream(backup), child.stdin, { end: false });
  await expect.poll(() => printed, PATIENT).toMatch(/Trying the rows: [\d.]+ MB/);
  child.stdin.end();
  expect(await closed).toEqual([1, null]);
  expect(printed).toContain("id 'n99999' in the space 'team-9'");
  expect(printed).toMatch(/Tried 1,000,000 rows in 10 spaces.*convert 999,999 rows/);
}, 900_000);
