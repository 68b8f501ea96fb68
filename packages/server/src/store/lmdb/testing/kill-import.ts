/**
 * A program that copies a state from one store into another, and kills itself at a given step. A
 * step is before or after any call that changes a file. If the program reaches the end, it prints
 * how many steps there are.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';

const [from = '', to = '', step = '0'] = process.argv.slice(2);
let steps = 0;
let isCounting = false;

function maybeDie(): void {
  if (!isCounting) return;
  steps += 1;
  if (steps === Number(step)) process.kill(process.pid, 'SIGKILL');
}

const changing = ['renameSync', 'fsyncSync', 'rmSync', 'mkdirSync', 'openSync', 'closeSync'] as const;
for (const name of changing) {
  const plain = fs[name] as (...args: unknown[]) => unknown;
  Object.assign(fs, {
    [name]: (...args: unknown[]) => {
      maybeDie();
      const result = plain.apply(fs, args);
      maybeDie();
      return result;
    },
  });
}
syncBuiltinESMExports();

const { openLmdbStore } = await import('../state-file.js');
const { close, opened } = await import('../../../space/testing/store-calls.js');
const { copy, exported, importing } = await import('../../../space/testing/state-transfer-laws.js');

const source = openLmdbStore({ path: from });
const target = openLmdbStore({ path: to });
await opened(target);
const snapshot = await exported(source);
isCounting = true;
const { slot, cluster } = snapshot.head;
const taking = await importing(target, { slot, cluster, base: 'base' });
maybeDie();
await copy(snapshot, taking, 2_000);
maybeDie();
isCounting = false;
snapshot.close();
await close(source);
await close(target);
process.stdout.write(`steps ${steps}\n`);
