/**
 * Measures how long several kinds of commits take. They take turns several times a second, so that
 * other work on the machine slows all of them.
 */

/** Makes one update. Resolves when it is committed. */
export type Commit = () => Promise<void>;

const COMMITS_IN_TURN = 10;
/** Servers are slower when they have just started. */
const WARM_UP_MS = 8_000;

/** Returns how many milliseconds each commit took. */
export async function takeTurns(
  measureMs: number, kinds: Readonly<Record<string, Commit>>,
): Promise<ReadonlyMap<string, readonly number[]>> {
  const latencies = new Map<string, number[]>();
  for (const kind of Object.keys(kinds)) latencies.set(kind, []);
  const startedAt = performance.now() + WARM_UP_MS;
  const order = Object.entries(kinds);
  while (performance.now() < startedAt + measureMs) {
    // A server may still be at work after its turn, and slow the next one. So change the order.
    order.reverse();
    for (const [kind, commit] of order) {
      for (let i = 0; i < COMMITS_IN_TURN; i++) {
        const sentAt = performance.now();
        await commit();
        if (sentAt >= startedAt) latencies.get(kind)?.push(performance.now() - sentAt);
      }
    }
  }
  return latencies;
}
