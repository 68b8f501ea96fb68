/**
 * A space as locks, jobs and feeds use it: its committed rows, the mutations of `coordination`, and
 * the clock of its replica. All of it works with callbacks, because no promise is ever settled in
 * the simulation. `untilClosed` is the bridge to the promises of the public functions.
 */
import type { SpaceHealth } from '../../api/health.js';
import { INSIDES } from '../../api/insides.js';
import type { Space, SpaceInsides } from '../../api/space.js';
import type { Clock, Entropy } from '../../drivers/clock.js';
import { systemEntropy } from '../../drivers/system-entropy.js';
import { spaceClosed } from '../../host/host-errors.js';
import type { AppDefinition, ArgsIn, ReadTx } from '../../model/index.js';
import { OxbowError, type Value } from '../../protocol/index.js';
import type { RecoveryInfo } from '../../protocol/wire/message.js';
import type { FinalOutcome } from '../../replica/log/receipt.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { BACKENDS_ONLY } from './rows/backend-mutation.js';
import { coordination } from './rows/coordination.js';

export type CoordinationTx = ReadTx<typeof coordination.tables>;
type Mutations = typeof coordination.mutations;
type ArgsOf<M> = M extends () => { readonly args?: infer S } ? ArgsIn<S> : never;

export interface BackendSpaceParts {
  readonly id: string;
  readonly replica: SpaceReplica;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly report: (error: OxbowError) => void;
}

export class BackendSpace {
  readonly id: string;
  readonly clock: Clock;
  readonly entropy: Entropy;
  readonly report: (error: OxbowError) => void;
  readonly #replica: SpaceReplica;

  constructor({ id, replica, clock, entropy, report }: BackendSpaceParts) {
    this.id = id;
    this.clock = clock;
    this.entropy = entropy;
    this.report = report;
    this.#replica = replica;
  }

  /** The history of the committed rows. A restored server begins a new one. */
  get history(): string {
    return this.#replica.head.history;
  }

  get recovery(): RecoveryInfo | undefined {
    return this.#replica.insides.state.recovery;
  }

  /** Reads the committed rows. */
  query<R>(fn: (tx: CoordinationTx) => R): R {
    // reason: the app has these tables (`mustCoordinate`).
    return this.#replica.query((tx) => fn(tx as unknown as CoordinationTx), { view: 'committed' });
  }

  /** Calls `fn` after each turn with commits. The returned function ends that. */
  subscribe(fn: () => void): () => void {
    return this.#replica.subscribe(fn);
  }

  /** Calls `done` when the update is committed. The rows then show what it did. */
  call<N extends keyof Mutations>(
    name: N, args: ArgsOf<Mutations[N]>, done?: (outcome: FinalOutcome) => void,
  ): void {
    this.mutate(name, args, done);
  }

  /** Like `call`, for another feature's mutation. */
  mutate(name: string, args: Value, done?: (outcome: FinalOutcome) => void): void {
    const receipt = this.#replica.mutate(name, args, this.clock.now());
    const stop = receipt.onChange(() => {
      if (receipt.stage !== 'committed') return;
      stop();
      this.#dismissConflicts(name);
      done?.(receipt.outcome);
    });
  }

  /** The error for a rejection that has another cause than the state of the lock or job. */
  refused(code: string): OxbowError {
    if (code === 'mutation-unknown') return coordinationMissing("The server's app");
    const why = code === BACKENDS_ONLY
      ? 'The token of a backend needs the right `all` there.' : 'Look up its code.';
    return new OxbowError(code, `The server has rejected an update in '${this.id}'. ${why}`);
  }

  /** The callers deal with these outcomes, also with those that a restore has taken back. */
  #dismissConflicts(called: string): void {
    for (const { id, name } of this.#replica.conflicts()) {
      if (name === called || Object.hasOwn(coordination.mutations, name)) this.#replica.dismiss(id);
    }
  }
}

/** A rejection that the same call would get again until somebody changes the token or the app. */
export const isLasting = (code: string): boolean =>
  code === BACKENDS_ONLY || code === 'mutation-unknown';

/** Errors: `coordination-missing`. */
export function mustCoordinate({ shapes, definitions }: AppDefinition): void {
  const hasAll = Object.keys(coordination.tables).every((name) => shapes.has(name))
    && Object.keys(coordination.mutations).every((name) => definitions.has(name));
  if (!hasAll) throw coordinationMissing('The app');
}

const coordinationMissing = (app: string): OxbowError => new OxbowError(
  'coordination-missing',
  `${app} lacks \`coordination\`. Add \`...coordination.tables\` and \`...coordination.mutations\`.`,
);

/**
 * A promise that `begin` settles, unless the space or the replica is closed first. Then the
 * function that `begin` returns is called with the error, and must end all work at once. Errors:
 * `bad-argument`, `coordination-missing`, `space-not-open`, `replica-closed`.
 */
export async function untilClosed<A extends AppDefinition, R>(
  space: Space<A>,
  begin: (
    space: BackendSpace, resolve: (result: R) => void, reject: (error: unknown) => void,
  ) => (error: unknown) => void,
): Promise<R> {
  const insides: SpaceInsides<A> | undefined = space?.[INSIDES];
  if (insides === undefined) {
    throw new OxbowError('bad-argument', 'That is no space. Pass `await replica.open(name)`.');
  }
  const { id, app, replica, health, clock, closing, report } = insides.parts;
  mustCoordinate(app);
  closing.check();
  const stopReporting = reportAhead(id, health, report);
  let abandon: ((error: unknown) => void) | undefined;
  try {
    return await closing.race<R>((resolve, reject) => {
      const parts = { id, replica, clock, report, entropy: systemEntropy };
      abandon = begin(new BackendSpace(parts), resolve, reject);
      return insides.untilClosed(() => reject(spaceClosed(id)));
    });
  } catch (error) {
    abandon?.(error);
    throw error;
  } finally {
    stopReporting();
  }
}

/**
 * Renewals of a lock are commits, so a server that has gone back stalls the lock's own space. The
 * lease then runs out, and `lock-lost` alone would hide the cause. The result ends the reports.
 */
function reportAhead(id: string, health: SpaceHealth, report: BackendSpace['report']): () => void {
  let wasAhead = false;
  const look = (): void => {
    const isAhead = health.stalled?.code === 'history-ahead';
    const isNews = isAhead && !wasAhead;
    wasAhead = isAhead;
    if (!isNews) return;
    report(new OxbowError(
      'history-ahead',
      `This backend has commits of '${id}' that the server lacks, so its locks, jobs and feeds there wait. ` +
        "Bring back the server's right data, or run `oxbow accept`.",
    ));
  };
  look();
  return health.subscribe(look);
}

/** Errors: `bad-argument`. */
export function mustBeWithin(name: string, value: number, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  throw new OxbowError('bad-argument', `\`${name}\` must be a whole number from ${least} to ${most}.`);
}
