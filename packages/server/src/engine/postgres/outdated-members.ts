/**
 * Keeps a node from serving beside a node of a release before 0.11. Such a node does not refuse
 * anybody, and joins through the database alone, so it is this node that has to stay out.
 *
 * A killed node leaves its fence behind. So a fence that has been silent for long enough is closed,
 * as in any take-over. If that guess is wrong, the node joins again, and ends this one's term.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { HEARTBEAT_MS } from './batches.js';
import { pauseMs, type Calls } from './calls.js';
import type { Database, Done, Look, Member, TermId } from './database.js';

export interface OutdatedMembersParts {
  readonly database: Pick<Database, 'meta' | 'look' | 'closeOwn' | 'closeLent'>;
  readonly calls: Calls;
  readonly monotonicMs: () => number;
  /** Called whenever such a node has shown that it is alive. */
  readonly refused: (error: OxbowError) => void;
}

/** A node that has written nothing for this long counts as dead. */
export const DEAD_MS = 5_000;
const MINOR_VERSION_MIN = 11;

export function isOutdated({ version }: Member): boolean {
  const [, minor] = /^0\.(\d+)\./.exec(version) ?? [];
  return minor !== undefined && Number(minor) < MINOR_VERSION_MIN;
}

/** Calls `then` as soon as the database has no outdated member. */
export function awaitNoOutdated(parts: OutdatedMembersParts, then: () => void): void {
  const { database, calls, monotonicMs } = parts;
  const lastWrites = new Map<TermId, { readonly batch: number; readonly seenMs: number }>();
  // After a failover, every other call fails until `meta` has moved the node to the new primary.
  function persist<T>(call: (done: Done<T>) => void, next: (value: T) => void, failures = 0): void {
    const again = (): void =>
      void calls.after(pauseMs(failures), () => persist(call, next, failures + 1));
    calls.once<unknown>((done) => database.meta(done), () => calls.once(call, next, again), again);
  }
  const look = (): void => persist<Look>((done) => database.look(done), ({ members }) => {
    const outdated = members.filter(isOutdated);
    if (outdated.length === 0) return then();
    const living: Member[] = [];
    for (const member of outdated) {
      const { term, batch } = member;
      const last = lastWrites.get(term);
      if (last?.batch === batch) {
        if (monotonicMs() - last.seenMs >= DEAD_MS) return close(term, batch);
      } else {
        lastWrites.set(term, { batch, seenMs: monotonicMs() });
        if (last !== undefined) living.push(member);
      }
    }
    if (living.length > 0) parts.refused(nodesOutdated(outdated));
    calls.after(HEARTBEAT_MS, look);
  });
  // The first term that finds partitions without a fence frees them.
  const close = (term: TermId, batch: number): void =>
    persist<void>((done) => database.closeOwn(term, batch, done), () =>
      persist<void>((done) => database.closeLent(term, done), look));
  look();
}

const nodesOutdated = (members: readonly Member[]): OxbowError => new OxbowError(
  'nodes-outdated',
  `These nodes run a version of Oxbow before 0.11: ${members.map(({ node }) => node).sort().join(', ')}. This node serves nobody ` +
    'while they run, and no data is lost. Stop them, and this node takes over. Then update them.',
);
