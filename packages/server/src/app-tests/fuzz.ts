/**
 * Property-based testing of an app. fast-check draws histories, and shrinks one that fails. Each
 * history is played twice with the same clock and ids. A difference shows a mutation that is not
 * deterministic in a way that the guard cannot see, such as a counter in its module.
 */
import { OxbowError, type ReadTx } from '@oxbow/sdk';
import {
  mustKnowOptions, type AppDefinition, type ArgsOf, type MutationName,
} from '@oxbow/sdk/internal';
import type * as FastCheck from 'fast-check';
import { play, type Invariant, type Played, type Scenario, type Step } from './history.js';
import { TextEdits } from './text-edits.js';
import type { Devices, Users } from './users.js';
import { mustHaveSoundSchemas } from '../host/schema-mistakes.js';
import { mustBeWholeApp } from '../space/running/whole-app.js';

/**
 * A fast-check arbitrary for each mutation that the fuzzer should call. It generates either the
 * arguments or a function that picks them from the device's rows. If that function returns
 * undefined, the step is skipped. For a `textMutation`, use {@link textEdits}.
 */
export type Generators<A> = {
  readonly [N in MutationName<A>]?: TextEdits | FastCheck.Arbitrary<
    ArgsOf<A, N> | ((tx: ReadTx<A>, context: { readonly user: string }) => ArgsOf<A, N> | undefined)
  >;
};

type Spaces<A> = Readonly<Record<string, Generators<A>>>;

/**
 * Checks the generators after their types are inferred. With `Spaces<A>` as the type of `spaces`,
 * the compiler would infer a wrong type for an `fc.record` that is written in the call.
 */
type Fitting<A, S> = NoInfer<S extends Spaces<A> ? unknown : { readonly spaces: Spaces<A> }>;

/**
 * The options of {@link fuzz}. By default, `rights` grants `ask` if the app has `access`, and `rw`
 * otherwise.
 */
export interface FuzzOptions<A extends AppDefinition, S = Spaces<A>> extends Partial<Users> {
  /** The app as the server loads it, with its `server` rules. */
  readonly app: A;
  /** The spaces that all devices open, each with the mutations to call there. */
  readonly spaces: S;
  /** What must always be true. It is checked for each space after each step. */
  readonly invariant: Invariant<NoInfer<A>>;
  /**
   * One device is opened for each entry, so repeat a name to give a user two. Default: ann, bob and
   * cid.
   */
  readonly users?: readonly string[];
  /** Writes the rows with which each history begins, such as members. */
  readonly setup?: (devices: Devices<NoInfer<A>>) => Promise<unknown>;
  /** The same seed gives the same histories. Default: 1. */
  readonly seed?: number;
  /** How many histories to try. Default: 100. */
  readonly runs?: number;
  /** The maximum number of steps in a history. Default: 20. */
  readonly steps?: number;
}

/**
 * Tests your app by having devices call mutations, go offline and come back in random order. If the
 * invariant breaks, or a mutation throws or is not deterministic, it rejects with `fuzz-failed` and
 * the shortest history that it can find. It needs the package `fast-check`.
 *
 * Other errors: `bad-app`, `bad-argument`, `part-unavailable`, `not-settled`, and whatever `setup`
 * throws.
 *
 * @example
 * ```ts
 * const seat = fc.record({ row: fc.constantFrom(1, 2) });
 * await fuzz({
 *   app,
 *   spaces: { hall: { book: seat, cancel: seat } },
 *   invariant: (tx) => tx.booking.index('byRow').get(1).count() <= 1,
 * });
 * ```
 */
export function fuzz<A extends AppDefinition, S>(
  options: FuzzOptions<A, S> & Fitting<A, S>,
): Promise<void>;
export async function fuzz<A extends AppDefinition>(options: FuzzOptions<A>): Promise<void> {
  mustBeUsable(options);
  const { app, invariant, setup, users = ['ann', 'bob', 'cid'], seed = 1, runs = 100 } = options;
  const scenario: Scenario<A> = {
    ...options, app, invariant, setup, users, spaces: Object.keys(options.spaces),
    rights: options.rights ?? (() => ({ '*': app.access === undefined ? 'rw' : 'ask' })),
  };
  const fc = await import('fast-check').catch((cause: unknown) => {
    throw new OxbowError('part-unavailable', 'The fuzzer needs fast-check. Run: npm install --save-dev fast-check', { cause });
  });
  // An error of `setup` is no finding, and must not be shrunk.
  await play(scenario, []);

  let shortest: Played | undefined;
  // Version 5 of fast-check has no `check`, and `assert` tells these two only as text.
  let numRuns = 0;
  let thrown: { readonly error: unknown } | undefined;
  const property = fc.asyncProperty(histories(fc, options, users.length), async (steps) => {
    if (shortest === undefined && thrown === undefined) numRuns += 1;
    const played = await playTwice(scenario, steps).catch((error: unknown) => {
      thrown = { error };
      throw error;
    });
    if (played.fault === undefined) return true;
    if (played.lines.length <= (shortest?.lines.length ?? Infinity)) shortest = played;
    return false;
  });
  await fc.assert(property, { seed, numRuns: runs }).catch((error: unknown) => {
    thrown ??= { error };
  });
  if (shortest?.fault === undefined) {
    if (thrown !== undefined) throw thrown.error;
    return;
  }
  const { lines, fault: { message, cause } } = shortest;
  const history = lines.map((line, index) => `  ${index + 1}. ${line}`).join('\n');
  throw new OxbowError(
    'fuzz-failed', `${message}\n\n${history}\n\nFound in run ${numRuns} of seed ${seed}.`, { cause },
  );
}

function histories<A extends AppDefinition>(
  fc: typeof FastCheck, { spaces, steps = 20 }: FuzzOptions<A>, devices: number,
): FastCheck.Arbitrary<Step[]> {
  const calls = Object.entries(spaces).flatMap(([space, generators]) =>
    Object.entries<TextEdits | FastCheck.Arbitrary<unknown> | undefined>(generators)
      .flatMap(([name, given]) => {
        const generator: FastCheck.Arbitrary<unknown> | undefined =
          given instanceof TextEdits ? given.arbitrary(fc) : given;
        return generator?.map((args) => ({ space, name, args })) ?? [];
      }));
  const action = fc.oneof(
    { weight: 7, arbitrary: fc.oneof(...calls) },
    { weight: 2, arbitrary: fc.constant('offline' as const) },
    { weight: 1, arbitrary: fc.constant('online' as const) },
  );
  const step = fc.record({ device: fc.nat(devices - 1), action });
  return fc.array(step, { maxLength: steps, size: 'max' });
}

async function playTwice<A extends AppDefinition>(
  scenario: Scenario<A>, steps: readonly Step[],
): Promise<Played> {
  const first = await play(scenario, steps);
  if (first.fault !== undefined) return first;
  const second = await play(scenario, steps);
  const at = first.states.findIndex((state, index) => state !== second.states[index]);
  if (at < 0) return first;
  const message = 'A mutation is not deterministic: this history gave two different results. ' +
    'Mutations and `setup` must not depend on the clock, on chance or on variables that change.';
  return { ...first, lines: first.lines.slice(0, at + 1), fault: { message } };
}

function mustBeUsable<A extends AppDefinition>(options: FuzzOptions<A>): void {
  const refuse = (problem: string): never => {
    throw new OxbowError('bad-argument', `${problem} Write: fuzz({ app, spaces: { team: { add: fc.record({ … }) } }, invariant }).`);
  };
  mustKnowOptions('fuzz', options, {
    app: true, spaces: true, invariant: true, users: true, setup: true, seed: true, runs: true,
    steps: true, rights: true, claims: true,
  });
  mustBeWholeApp(options?.app);
  mustHaveSoundSchemas(options.app);
  const { app, spaces, invariant, users, runs = 1, steps = 1 } = options;
  if (typeof invariant !== 'function') refuse('`invariant` is no function.');
  if (users?.length === 0) refuse('`users` is empty.');
  if (![runs, steps].every((count) => Number.isInteger(count) && count > 0)) {
    refuse('`runs` and `steps` must be whole numbers from 1 on.');
  }
  const generators = Object.values(spaces ?? {}).flatMap((one) => Object.entries<unknown>(one));
  if (generators.length === 0) refuse('`spaces` names no mutation to call.');
  for (const [name, generator] of generators) {
    if (!app.definitions.has(name)) refuse(`The app has no mutation '${name}'.`);
    if (generator instanceof TextEdits) {
      if (!('text' in Object(app.definitions.get(name)))) refuse(`'${name}' is no textMutation.`);
    } else if (!('generate' in Object(generator))) {
      refuse(`The generator of '${name}' is no arbitrary of fast-check.`);
    }
  }
}
