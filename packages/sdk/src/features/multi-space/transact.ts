/**
 * Carries out `replica.transact`, with which a backend reads and writes rows of several spaces
 * without a mutation. It brings the committed rows up to date, runs the backend's function on them,
 * and sends what the function has read and written (model/run/transact.ts). If somebody has changed
 * these rows in the meantime, it begins again. Calls of the same replica build on each other
 * instead (own-runs.ts).
 */
import type { Clock } from '../../drivers/clock.js';
import { TRANSACT } from '../../model/index.js';
import type { AppDefinition, Reader, SpacesTx, Tx } from '../../model/index.js';
import { Rejection } from '../../model/define/rejection.js';
import { ALREADY_RUN, DECLINED, ROWS_CHANGED, work, type Work } from '../../model/run/transact.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import type { FinalOutcome, Receipt } from '../../replica/log/receipt.js';
import { readsOf, type ReadingMachine } from '../../replica/links/reads.js';
import type { Transacted, TransactOptions } from '../../api/features.js';
import { alone, whenAllCurrent, type MomentParts, type ReadParts } from './moment.js';
import { Run } from './own-runs.js';
import { missingRight, whyUnanswered, type AwaitedSpace } from '../../api/unanswered.js';

/**
 * The parts that `begin` needs. There are no promises among them, so that the simulation can run
 * it.
 */
export interface WorkParts<A extends AppDefinition> extends MomentParts<A> {
  readonly app: A;
  readonly user: string | null;
  readonly clock: Pick<Clock, 'now'>;
  /** Begins or ends a reservation of the space (`Barrier.reserves`). It may be refused. */
  reserve(space: SpaceId, reserves: boolean): void;
}

export type TransactParts<A extends AppDefinition> = WorkParts<A> & ReadParts<A>;

export interface Task<A extends AppDefinition, R> {
  readonly id: string;
  readonly fn: (tx: SpacesTx<Tx<A>>) => R;
  /** Called when the work is sent. From then on it may be done, even if no answer comes. */
  readonly onSent?: () => void;
  readonly onDone: (done: Transacted<Exclude<R, Rejection>>) => void;
  readonly onFailed: (error: unknown) => void;
}

const ID_CHARS_MAX = 100;
/** After so many failed runs, a call asks the server to hold back the updates of others. */
const RESERVE_AFTER = 2;

export function mustBeTransactId(id: unknown): void {
  if (typeof id === 'string' && id !== '' && id.length <= ID_CHARS_MAX) return;
  throw new OxbowError(
    'bad-transact-id', `Give \`transact\` an id of 1 to ${ID_CHARS_MAX} characters that names its work.`,
  );
}

export function transact<A extends AppDefinition, R>(
  parts: TransactParts<A>, options: TransactOptions, fn: (tx: SpacesTx<Tx<A>>) => R,
): Promise<Transacted<Exclude<R, Rejection>>> {
  const { clock, closing } = parts;
  const { id, timeoutMs = 10_000 } = options;
  return closing.race((resolve, reject) => {
    let isSent = false;
    const onSent = (): void => { isSent = true; };
    const stop = begin(parts, { id, fn, onSent, onDone: resolve, onFailed: reject });
    const cancel = clock.after(timeoutMs, () =>
      reject(tooLate(id, timeoutMs, isSent, parts.health())));
    return () => {
      stop();
      cancel();
    };
  }, options);
}

/**
 * Runs the function and sends its work, again and again until the server has accepted or refused
 * it. The returned function stops the wait.
 */
export function begin<A extends AppDefinition, R>(
  parts: WorkParts<A>, task: Task<A, R>,
): () => void {
  const { spaces, replicaOf, app } = parts;
  const { onSent, onDone, onFailed } = task;
  let run: Run | undefined;
  let stopWaiting = (): void => undefined;
  let failures = 0;

  const stop = (): void => {
    stopWaiting();
    run?.end();
    if (failures >= RESERVE_AFTER) for (const space of spaces) parts.reserve(space, false);
    failures = 0;
  };
  const guarded = (step: () => void) => (): void => {
    try {
      step();
    } catch (error) {
      stop();
      onFailed(error);
    }
  };

  const attempt = guarded(() => {
    run?.end();
    if (failures >= RESERVE_AFTER) for (const space of spaces) parts.reserve(space, true);
    stopWaiting = whenAllCurrent(parts, guarded(runOnCommitted));
  });

  function runOnCommitted(): void {
    const own = run = new Run(new Map(spaces.map((space) => [space, replicaOf(space)])));
    const done = runOn(parts, task, new Map(spaces.map((space) => [space, replicaOf(space).base])));
    const earlier = own.enter(done.args.spaces, app);
    if (earlier.length === 0) return send(own, done);
    own.behind(earlier, guarded(() => {
      let again: Done<R>;
      try {
        again = runOn(parts, task, own.expected);
      } catch {
        // These rows may never exist. The error counts only if committed rows cause it, too.
        return own.after(earlier, attempt);
      }
      send(own, again);
    }));
  }

  function send(own: Run, { result, args, at }: Done<R>): void {
    const receipt = explainingSize(() => replicaOf(homeOf(spaces)).mutate(TRANSACT, args, at));
    onSent?.();
    stopWaiting = whenCommitted(receipt, () => {
      const end = endOf(receipt, result);
      // The rows have changed, or the outcome was lost. Then the id tells whether the work is done.
      if (end === undefined) {
        failures += 1;
        return attempt();
      }
      stop();
      if (end instanceof OxbowError) onFailed(end);
      else onDone(end);
    });
    own.sent(args.spaces);
  }

  attempt();
  return stop;
}

/**
 * What the caller of `transact` is told of this outcome. Undefined if the work must be tried again.
 */
function endOf<R>(
  { outcome, timestampUs }: Receipt, result: R | Rejection,
): Transacted<Exclude<R, Rejection>> | OxbowError | undefined {
  if (outcome.kind === 'applied' && !(result instanceof Rejection)) {
    // reason: a result that is no rejection, as just checked.
    const done = { kind: 'applied', result: result as Exclude<R, Rejection> } as const;
    // Programs that compare or print the whole result do not see the timestamp.
    return Object.defineProperty(done, 'timestamp', { value: timestampUs && timestampUs / 1_000 });
  }
  if (outcome.kind !== 'rejected' || outcome.code === ROWS_CHANGED) return undefined;
  if (outcome.code === ALREADY_RUN) return { kind: 'repeated' };
  if (outcome.code === DECLINED && result instanceof Rejection) return declined(result);
  return refusedBy(outcome);
}

/** What the unanswered question about each open space says. Many calls may ask the same. */
const reserving = new WeakMap<object, boolean>();

/** Carries out `WorkParts.reserve`. */
export function reserveSpace(machine: ReadingMachine, space: SpaceId, reserves: boolean): void {
  const open = machine.spaces.get(space);
  if (open === undefined || reserving.get(open) === reserves) return;
  reserving.set(open, reserves);
  readsOf(machine).ask(open, () => reserving.delete(open), undefined, reserves);
}

/** What one run of the function has done. `at`: its `tx.now`. */
interface Done<R> {
  readonly result: R | Rejection;
  readonly args: Work;
  readonly at: number;
}

function runOn<A extends AppDefinition, R>(
  { spaces, replicaOf, app, user, clock }: WorkParts<A>, { id, fn }: Task<A, R>,
  rows: ReadonlyMap<SpaceId, Reader>,
): Done<R> {
  const home = replicaOf(homeOf(spaces));
  const call = { id, at: clock.now(), user, dev: home.insides.state.runner.dev };
  return { ...alone(home, () => work(app, rows, call, fn)), at: call.at };
}

function homeOf([home]: readonly SpaceId[]): SpaceId {
  if (home === undefined) throw new OxbowError('bad-space', 'Name at least one space.');
  return home;
}

/**
 * Calls `done` once when the update is committed, in a later turn. The returned function stops the
 * wait.
 */
function whenCommitted(receipt: Receipt, done: () => void): () => void {
  const stop = receipt.onChange(() => {
    if (receipt.stage !== 'committed') return;
    stop();
    done();
  });
  return stop;
}

const declined = ({ code, detail }: Rejection): Transacted<never> =>
  detail === undefined ? { kind: 'rejected', code } : { kind: 'rejected', code, detail };

function refusedBy({ code, detail }: Extract<FinalOutcome, { kind: 'rejected' }>): OxbowError {
  if (code === 'forbidden') {
    return new OxbowError(code, 'You may not use `transact` there. It needs the right `all` to each of its spaces.');
  }
  const message = typeof detail === 'object' && detail !== null && 'message' in detail
    ? String(detail.message) : `Its code is '${code}'.`;
  const error = new OxbowError(code, `The server refused the work of \`transact\`. ${message}`);
  return detail === undefined ? error : Object.assign(error, { detail });
}

function tooLate(
  id: string, timeoutMs: number, isSent: boolean, spaces: readonly AwaitedSpace[],
): OxbowError {
  const refusal = isSent ? undefined : missingRight(spaces);
  const state = isSent
    ? `No server has answered within ${timeoutMs} ms. '${id}' may still be done. Call \`transact\` again with the same id.`
    : `No server could be asked within ${timeoutMs} ms. '${id}' was not done. Call \`transact\` again.`;
  return refusal ?? new OxbowError('transact-unavailable', `${state} ${whyUnanswered(spaces)}`);
}

/** The work travels as arguments, whose errors would speak of a row or a mutation. */
function explainingSize<T>(send: () => T): T {
  try {
    return send();
  } catch (cause) {
    if (!(cause instanceof OxbowError) || !cause.code.endsWith('-too-large')) throw cause;
    const message = 'The rows and keys of one `transact` must fit into 1 Mi characters. Split it into batches.';
    throw new OxbowError(cause.code, message, { cause });
  }
}
