/** A soak test: runs one new seed after the other for a given time, in all worlds. */
import type { Scene } from './swarm.js';

export interface Soak {
  readonly worlds: Readonly<Record<string, Scene>>;
  readonly firstSeed: number;
  readonly ms: number;
  /** Returns the broken guarantee, or undefined. */
  readonly run: (seed: number, scene: Scene) => Promise<string | undefined>;
  readonly nowMs: () => number;
}

export interface SoakedSeed {
  readonly world: string;
  readonly seed: number;
  readonly violation: string | undefined;
}

/** Each world gets an equal share of the time, so that those with slow seeds do not take it all. */
export async function* soak({ worlds, firstSeed, ms, run, nowMs }: Soak): AsyncGenerator<SoakedSeed> {
  const shares = Object.entries(worlds).map(([world, scene]) => ({ world, scene, spentMs: 0 }));
  const endMs = nowMs() + ms;
  for (let seed = firstSeed; nowMs() < endMs; seed++) {
    const share = shares.reduce((least, other) => (other.spentMs < least.spentMs ? other : least));
    const startMs = nowMs();
    let violation: string | undefined;
    try {
      violation = await run(seed, share.scene);
    } catch (error) {
      // A seed can fail while its world is built. That is a finding, and must not end the soak.
      violation = String(error);
    }
    share.spentMs += nowMs() - startMs;
    yield { world: share.world, seed, violation };
  }
}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000 };

/** Reads `90s`, `20m` or `1.5h`. Returns undefined for any other text, and for no time at all. */
export function durationMs(text: string): number | undefined {
  const [, count = '0', unit = ''] = /^(\d+(?:\.\d+)?)([smh])$/.exec(text) ?? [];
  const ms = Number(count) * (UNIT_MS[unit] ?? 0);
  return ms > 0 ? ms : undefined;
}
