/** The shortest of the trials in faults.postgres.long.test.ts. */
import { test } from 'vitest';
import { Accounts, startDatabase } from './accounts.js';
import { strikeInLoan } from './faults.js';

test('updates over two nodes are whole and have one order after the home of one of them is killed', async () => {
  const accounts = await Accounts.start((await startDatabase()).url, { count: 2, flags: ['--history', '1h'] });
  await accounts.holdThrough([strikeInLoan(accounts, 'kill', 'home', 'at once')]);
}, 240_000);
