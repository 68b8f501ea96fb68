/** Clients that write much move to the leader of their space, while the leaders change. */
import { expect, test } from 'vitest';
import { NO_MONEY } from './money.js';
import { simulate } from './bundled.js';
import type { Scene } from './swarm.js';

/** The usual seeds cut links so often that few clients send enough updates over one. */
const BUSY_WRITERS: Scene = {
  servers: 3, browsers: 0, programs: 3, partitions: 2, outage: 'none', idle: 0,
  faults: {
    spaces: ['team'], money: NO_MONEY, mutateEveryMs: 80, burst: 1, titleChars: 0, turmoilMs: 8_000,
    network: {
      meanMs: 5, loss: 0, duplication: 0.01, reordering: 0, cutEveryMs: 0, carriedChars: 0,
      holes: 0,
    },
    programs: { partitionEveryMs: 0, offlineEveryMs: 0, crashEveryMs: 8_000 },
    servers: {
      partitions: {
        count: 2, together: [], sinceMs: 0, calmMs: 5_000, unusedMs: 5_000, cutPassedEveryMs: 2_000,
        lateEveryMs: 0, handOverEveryMs: 1_000, moveEveryMs: 0, fullEveryMs: 0, tokenMs: 0,
        leaveBehindEveryMs: 0, awayMs: 0,
      },
    },
  },
};

/** How often a client has dialled, as its next address, the leader that was named to it. */
function movesIn(log: readonly string[]): number {
  const named = new Map<string, string>();
  let moves = 0;
  for (const line of log) {
    const [, told, leader] = /(\S+) <- .*"leader":"(ws:[^"]+)"/.exec(line) ?? [];
    if (told !== undefined && leader !== undefined) named.set(told, leader);
    const [, client = '', address] = /(\S+) dials (\S+)/.exec(line) ?? [];
    if (address !== undefined && named.get(client) === address) moves += 1;
    named.delete(client);
  }
  return moves;
}

test('the simulation keeps every guarantee while clients move to their leaders', async () => {
  let moves = 0;
  for (let seed = 1; moves < 2; seed++) {
    expect(seed, 'too few clients move').toBeLessThan(20);
    const { violation, log } = await simulate(seed, { scene: BUSY_WRITERS, keepLog: true });
    expect(violation, `seed ${seed}`).toBeUndefined();
    moves += movesIn(log);
  }
});
