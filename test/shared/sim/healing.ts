/**
 * The world `healing`: links between programs fall silent, and groups split. Its runs are long,
 * because a link needs ten seconds to count as silent.
 */
import { NO_MONEY } from './money.js';
import type { Scene } from './swarm.js';

export const HEALING = {
  servers: 1, browsers: 0, programs: 6, peers: 1, outage: 'none',
  faults: {
    turmoilMs: 40_000, mutateEveryMs: 8_000, burst: 1, titleChars: 0,
    // As for any gathering, all programs must be able to show the same rows (swarm.ts).
    restore: undefined, app: {}, money: NO_MONEY, servers: { crashEveryMs: 0 },
    programs: {
      isCopied: false, crashEveryMs: 60_000, readEveryMs: 0,
      files: { everyMs: 0, bundles: 0, people: Infinity }, runs: { everyMs: 0, activeMax: 1_000 },
      store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
    },
    mesh: {
      splitEveryMs: 10_000, meetEveryMs: 5_000, isGathering: true, skewMs: 0, liars: 0,
      hasNewcomer: false, revoked: undefined,
    },
  },
} as const satisfies Scene;
