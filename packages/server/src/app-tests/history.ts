/** Plays one history of the fuzzer on new devices, and checks the app after each step. */
import { inspect } from 'node:util';
import type { FinalOutcome, ReadTx, Receipt, Replica, Space } from '@oxbow/sdk';
import type { AppDefinition, ArgsOf, MutationName } from '@oxbow/sdk/internal';
import { MemoryWorld } from './memory-world.js';
import { Typing } from './text-edits.js';
import type { Devices, Users } from './users.js';

/** An update that the server has decided on, whether it was applied or rejected. */
export type CommittedUpdate<A> = {
  [N in MutationName<A>]: {
    readonly user: string;
    readonly name: N;
    readonly args: ArgsOf<A, N>;
    readonly outcome: FinalOutcome;
  };
}[MutationName<A>];

/** The second parameter of an {@link Invariant}. */
export interface InvariantContext<A> {
  /** The name of the space that is being checked. */
  readonly space: string;
  /** The updates that the steps have committed in this space so far, in the server's order. */
  readonly committed: readonly CommittedUpdate<A>[];
  /** The committed rows of another one of the `spaces`. */
  readonly in: (space: string) => ReadTx<A>;
}

/** Checks the committed rows of a space. To fail the test, return false or throw. */
export type Invariant<A> = (tx: ReadTx<A>, context: InvariantContext<A>) => boolean | void;

export interface Scenario<A extends AppDefinition> extends Users {
  readonly app: A;
  readonly users: readonly string[];
  readonly spaces: readonly string[];
  readonly setup: ((devices: Devices<A>) => Promise<unknown>) | undefined;
  readonly invariant: Invariant<A>;
}

interface Call {
  readonly space: string;
  readonly name: string;
  /** The arguments, a function that takes them from the rows of the device, or a `Typing`. */
  readonly args: unknown;
}

/** `device` is an index into `users`. */
export interface Step {
  readonly device: number;
  readonly action: Call | 'offline' | 'online';
}

export interface Fault {
  readonly message: string;
  readonly cause?: unknown;
}

export interface Played {
  /** One for each step that has done something, in words. */
  readonly lines: readonly string[];
  /** What the server and the devices held after each of these steps. */
  readonly states: readonly string[];
  readonly fault: Fault | undefined;
}

interface Device<A extends AppDefinition> {
  readonly user: string;
  readonly replica: Replica<A>;
  readonly spaces: ReadonlyMap<string, Space<A>>;
}

interface Done {
  readonly text: string;
  readonly update?: { readonly user: string; readonly space: string; readonly receipt: Receipt };
}

const show = (value: unknown): string => inspect(value, {
  depth: null, breakLength: Infinity, compact: true, maxArrayLength: null, maxStringLength: null,
});

/** Errors: those of `setup`. */
export async function play<A extends AppDefinition>(
  scenario: Scenario<A>, steps: readonly Step[],
): Promise<Played> {
  const world = new MemoryWorld(scenario.app);
  const { clock } = world;
  try {
    await world.start(scenario);
    const { observer, devices } = await setUp(world, scenario);
    const done: Done[] = [];
    const states: string[] = [];
    let fault: Fault | undefined;
    const reconnects = devices.map((_, device): Step => ({ device, action: 'online' }));
    for (const { device: index, action } of [...steps, ...reconnects]) {
      const device = devices[index];
      try {
        if (device === undefined || !act(device, action, scenario, done)) continue;
      } catch (cause) {
        fault = { message: `The last step has thrown: ${messageOf(cause)}`, cause };
        break;
      }
      await clock.nextSecond();
      if (world.failure) throw world.failure;
      const rows = [observer, device].map((one) => rowsOf(one, scenario.app));
      states.push(show([rows, linesOf(done)]));
      fault = mistakeIn(world, done) ??
        await clock.during(violationOf(scenario, observer.replica, done));
      if (fault) break;
      await clock.nextSecond();
    }
    return { lines: linesOf(done), states, fault };
  } finally {
    await world.close();
  }
}

async function setUp<A extends AppDefinition>(world: MemoryWorld<A>, scenario: Scenario<A>) {
  const open = async (user: string, opening: Promise<Replica<A>>): Promise<Device<A>> => {
    const replica = await opening;
    const spaces = new Map<string, Space<A>>();
    for (const name of scenario.spaces) spaces.set(name, await replica.open(name, { wait: false }));
    return { user, replica, spaces };
  };
  const { clock } = world;
  if (scenario.setup) await clock.during(scenario.setup(world));
  const devices: Device<A>[] = [];
  for (const user of scenario.users) {
    devices.push(await clock.during(open(user, world.device(user))));
  }
  const observer = await clock.during(open('', world.backend()));
  await clock.nextSecond();
  return { observer, devices };
}

/** Adds the step to `done`. Returns false if there was nothing to do. */
function act<A extends AppDefinition>(
  { user, replica, spaces }: Device<A>, action: Step['action'], scenario: Scenario<A>, done: Done[],
): boolean {
  if (typeof action === 'string') {
    if (replica.offline === (action === 'offline')) return false;
    if (action === 'offline') replica.goOffline();
    else replica.goOnline();
    done.push({ text: `${user} goes ${action}` });
    return true;
  }
  const { name, args: given } = action;
  const space = spaces.get(action.space);
  const where = scenario.spaces.length > 1 ? ` in '${action.space}'` : '';
  const at = done.push({ text: `${user}${where}: ${name}(…)` }) - 1;
  if (given instanceof Typing && space !== undefined) {
    const typed = given.play(space, name, at);
    if (typed === undefined) done.pop();
    else done[at] = { text: `${user}${where}: ${typed.call}`, update: { user, space: space.id, receipt: typed.receipt } };
    return typed !== undefined;
  }
  const args: unknown =
    typeof given === 'function' ? space?.query((tx): unknown => given(tx, { user })) : given;
  if (space === undefined || (args === undefined && given !== undefined)) {
    done.pop();
    return false;
  }
  const text = `${user}${where}: ${name}(${args === undefined ? '' : show(args)})`;
  done[at] = { text };
  // reason: `fuzz` has checked the name, and `mutate` checks the arguments.
  const receipt = (Reflect.get(space.mutate, name) as (args: unknown) => Receipt)(args);
  done[at] = { text, update: { user, space: space.id, receipt } };
  return true;
}

const linesOf = (done: readonly Done[]): string[] => done.map(({ text, update }) => {
  if (update === undefined) return text;
  const { outcome, stage } = update.receipt;
  const result = outcome.kind === 'rejected' ? `rejected: ${outcome.code}` : outcome.kind;
  return `${text} -> ${result}${stage === 'committed' ? '' : ', not committed'}`;
});

const rowsOf = <A extends AppDefinition>({ spaces }: Device<A>, app: A): unknown[] =>
  [...spaces.values()].map((space) => space.query((tx) => [...app.shapes.keys()].map((table) =>
    // reason: a transaction has a property for each table of its app.
    (Reflect.get(tx, table) as { all(): unknown }).all())));

function mistakeIn<A extends AppDefinition>(
  world: MemoryWorld<A>, done: readonly Done[],
): Fault | undefined {
  const report = world.reports.find(({ code }) => code === 'mutation-failed');
  if (report) return { message: report.message, cause: report.cause };
  // No device runs the `server` rules, so only the outcome tells that one of them has thrown.
  for (const { update } of done) {
    const outcome = update?.receipt.outcome;
    if (outcome?.kind !== 'rejected' || outcome.code !== 'mutation-failed') continue;
    return { message: `Mutation '${update?.receipt.name}' threw on the server: ${show(outcome.detail)}` };
  }
  return undefined;
}

function violationOf<A extends AppDefinition>(
  { invariant, spaces }: Scenario<A>, observer: Replica<A>, done: readonly Done[],
): Promise<Fault | undefined> {
  const updates = done.flatMap(({ update }) => (update?.receipt.stage === 'committed' ? update : []))
    .sort((a, b) => (a.receipt.timestamp ?? 0) - (b.receipt.timestamp ?? 0));
  return observer.read(spaces, (tx) => {
    for (const space of spaces) {
      // reason: each receipt is of a mutation of the app, whose name tells the type of `args`.
      const committed = updates.filter((update) => update.space === space).map(
        ({ user, receipt: { name, args, outcome } }) => ({ user, name, args, outcome }),
      ) as CommittedUpdate<A>[];
      const broken = `The invariant does not hold in '${space}'`;
      try {
        const holds: unknown = invariant(tx.in(space), { space, committed, in: (of) => tx.in(of) });
        if (holds === false) return { message: `${broken}.` };
        if (holds instanceof Promise) {
          // Its result no longer matters, and its `tx` has ended when it continues.
          holds.catch(() => undefined);
          return { message: 'The invariant has returned a promise. Make it synchronous.' };
        }
      } catch (cause) {
        return { message: `${broken}: ${messageOf(cause)}`, cause };
      }
    }
    return undefined;
  });
}

const messageOf = (error: unknown): string =>
  (error instanceof Error ? error.message : show(error));
