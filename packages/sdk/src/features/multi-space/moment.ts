/**
 * Reads several spaces as they were at one moment (`replica.read`). The server is asked for the
 * newest commit of each space, and then once more. If no space has got another commit in between,
 * all of them had these rows when the second question was asked. Otherwise it is asked a third
 * time, and the newest commits are taken back until the spaces fit together (cut.ts).
 */
import type { Clock } from '../../drivers/clock.js';
import type { AppDefinition, Reader, ReadTx, SpacesTx } from '../../model/index.js';
import { queryAcross } from '../../model/run/query-across.js';
import { invariant, type SpaceId } from '../../protocol/index.js';
import type { OnCurrent } from '../../replica/links/reads.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import type { Closing, ReadOptions } from '../../host/closing.js';
import { cutOf, headsOf, rowsAt, type Heads } from './cut.js';
import { unread, type AwaitedSpace } from '../../api/unanswered.js';

export interface MomentParts<A extends AppDefinition> {
  readonly spaces: readonly SpaceId[];
  replicaOf(space: SpaceId): SpaceReplica<A>;
  /**
   * Calls `ready` when the committed view of the space contains every commit that anybody knew of
   * at the time of this call. The returned function stops the wait.
   */
  whenCurrent(space: SpaceId, ready: OnCurrent): () => void;
}

export interface ReadParts<A extends AppDefinition> extends MomentParts<A> {
  readonly clock: Clock;
  readonly closing: Closing;
  /** Tells why the server does not answer. */
  health(): readonly AwaitedSpace[];
}

/** Carries out `replica.read` after the spaces are open. */
export function readTogether<A extends AppDefinition, R>(
  parts: ReadParts<A>, options: ReadOptions, fn: (tx: SpacesTx<ReadTx<A>>) => R,
): Promise<R> {
  const { clock, closing } = parts;
  const { timeoutMs = 5_000 } = options;
  return closing.race<R>((resolve, reject) => {
    const stop = whenTogether(parts, ({ rows, csns }) => {
      try {
        const timestamp = timestampOf(parts, csns);
        resolve(queryRows(parts, rows, (tx) => fn({ ...tx, timestamp })));
      } catch (error) {
        reject(error);
      }
    });
    const cancel = clock.after(timeoutMs, () => reject(unread(parts.health(), timeoutMs)));
    return () => {
      stop();
      cancel();
    };
  }, options);
}

/**
 * Calls `ready` when the committed views of all these spaces are current. The returned function
 * stops the wait.
 */
export function whenAllCurrent<A extends AppDefinition>(
  { spaces, whenCurrent }: MomentParts<A>, ready: OnCurrent,
): () => void {
  let awaited = spaces.length;
  let isAnyUnbound = false;
  const stops: (() => void)[] = spaces.map((space, at) => whenCurrent(space, (isUnbound) => {
    // Until it is stopped, the page keeps the question, to ask it again after a return from the
    // back/forward cache.
    stops[at]?.();
    awaited -= 1;
    isAnyUnbound ||= isUnbound === true;
    if (awaited === 0) ready(isAnyUnbound);
  }));
  return () => {
    for (const stop of stops) stop();
  };
}

/** The committed rows of several spaces at one moment. They may change after this turn. */
export interface Moment {
  readonly rows: ReadonlyMap<SpaceId, Reader>;
  /** The last commit of each space that the rows include. */
  readonly csns: ReadonlyMap<SpaceId, number>;
}

/**
 * Calls `found` with a moment that lies between this call and that one. The returned function stops
 * the wait.
 */
export function whenTogether<A extends AppDefinition>(
  parts: MomentParts<A>, found: (moment: Moment) => void,
): () => void {
  const { spaces, replicaOf } = parts;
  let stop = (): void => undefined;
  /** How many answers in a row have come from servers that know the time. */
  let bound = 0;
  const ask = (first: Heads | undefined, second: Heads | undefined): void => {
    stop = whenAllCurrent(parts, (isUnbound) => {
      bound = isUnbound === true ? 0 : bound + 1;
      const replicas = new Map(spaces.map((space) => [space, replicaOf(space)]));
      const csns = second && cutOf(replicas, first, second, bound >= 3);
      if (csns === undefined) return ask(second, headsOf(replicas));
      const rows = new Map(Array.from(csns, ([space, csn]) =>
        [space, rowsAt(replicaOf(space), csn)]));
      found({ rows, csns });
    });
  };
  ask(undefined, undefined);
  return () => stop();
}

/** The timestamp of the latest of these commits, in ms. Undefined: one of them is not kept here. */
function timestampOf<A extends AppDefinition>(
  { replicaOf }: MomentParts<A>, csns: Moment['csns'],
): number | undefined {
  let latestUs = 0;
  for (const [space, csn] of csns) {
    if (csn === 0) continue;
    const { entry } = replicaOf(space).insides.state.kept.since(csn - 1)[0] ?? {};
    if (entry?.csn !== csn || entry.timestampUs === undefined) return undefined;
    latestUs = Math.max(latestUs, entry.timestampUs);
  }
  return latestUs / 1_000 || undefined;
}

/** Runs `fn` over these rows of the spaces. Errors: those of `alone`. */
export function queryRows<A extends AppDefinition, R>(
  { spaces, replicaOf }: Pick<MomentParts<A>, 'spaces' | 'replicaOf'>,
  rows: ReadonlyMap<SpaceId, Reader>, fn: (tx: SpacesTx<ReadTx<A>>) => R,
): R {
  const [first] = spaces;
  invariant(first !== undefined, 'there is a space to read');
  const { runner } = replicaOf(first).insides.state;
  // reason: the app's class has a getter for each table that A names (model/rows/tx.ts).
  const untyped = fn as unknown as (tx: SpacesTx) => R;
  return alone(replicaOf(first), () => queryAcross(runner.app, rows, untyped));
}

/**
 * Runs `task`. Until it returns, `mutate` and `query` throw errors. Errors: `query-in-query`, and
 * those of `task`.
 */
export function alone<A extends AppDefinition, R>(replica: SpaceReplica<A>, task: () => R): R {
  const { runner, layers } = replica.insides.state;
  runner.mustBeIdle('query');
  const run = runner.observe(layers.base, task);
  if (run.ok) return run.result;
  throw run.error;
}
