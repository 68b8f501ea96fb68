/** A soak test: runs fresh seeds of all worlds side by side, for a time or up to a number. */
import type { Scene } from './swarm.js';

/** When a soak test ends. One of the two is infinite. */
export interface Extent {
  readonly ms: number;
  readonly seeds: number;
}

export interface Soak {
  readonly worlds: Readonly<Record<string, Scene>>;
  readonly firstSeed: number;
  readonly extent: Extent;
  /** How many seeds run at the same time. */
  readonly threads: number;
  /** Returns the broken guarantee, or undefined. */
  readonly run: (seed: number, scene: Scene) => Promise<string | undefined>;
  readonly onSeed: (soaked: SoakedSeed) => void;
  readonly nowMs: () => number;
}

export interface SoakedSeed {
  readonly world: string;
  readonly seed: number;
  readonly violation: string | undefined;
}

const SEEDS_PER_WORLD_MIN = 50;

/**
 * Each world gets an equal share of the time, so that those with slow seeds do not take it all. If
 * a number of seeds is asked for, the worlds first take turns until each has had its minimum.
 */
export async function soak(options: Soak): Promise<void> {
  const { worlds, firstSeed, extent, threads, run, onSeed, nowMs } = options;
  const shares = Object.entries(worlds).map(([world, scene]) => ({ world, scene, spentMs: 0 }));
  const seedsInTurn = extent.seeds === Infinity ? 0 : SEEDS_PER_WORLD_MIN * shares.length;
  const endMs = nowMs() + extent.ms;
  let started = 0;
  await Promise.all(Array.from({ length: threads }, async () => {
    while (started < extent.seeds && nowMs() < endMs) {
      const inTurn = started < seedsInTurn ? shares[started % shares.length] : undefined;
      const share = inTurn
        ?? shares.reduce((least, other) => (other.spentMs < least.spentMs ? other : least));
      const seed = firstSeed + started++;
      const startMs = nowMs();
      // A seed that throws, hangs or ends its thread is a finding, and must not end the soak.
      const violation = await run(seed, share.scene).catch(String);
      share.spentMs += nowMs() - startMs;
      onSeed({ world: share.world, seed, violation });
    }
  }));
}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };

/** Reads `90s`, `20m`, `1.5h` or `10000seeds`. Returns undefined for other texts, and for zero. */
export function extentOf(text: string): Extent | undefined {
  if (/^[1-9]\d*seeds$/.test(text)) return { ms: Infinity, seeds: Number.parseInt(text, 10) };
  const [, count = '0', unit = ''] = /^(\d+(?:\.\d+)?)([smh])$/.exec(text) ?? [];
  const ms = Number(count) * (UNIT_MS[unit] ?? 0);
  return ms > 0 ? { ms, seeds: Infinity } : undefined;
}
