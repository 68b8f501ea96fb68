/**
 * Carries out `replica.read` and `replica.transact`, which work on several spaces. Few pages need
 * this, so it is loaded on demand.
 */
import type { AppDefinition, ReadTx, Rejection, SpacesTx, Tx } from '../../model/index.js';
import { invariant, isSpaceId, OxbowError, type SpaceId } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { PastOptions } from '../../host/closing.js';
import { badSpace } from '../../host/host-errors.js';
import { askPast } from './machine/past-questions.js';
import type { CallParts, Transacted, TransactOptions } from '../../api/features.js';
import { mustBeFunction, mustBeList, mustBeOptions } from '../../api/arguments.js';
import { withSpaces } from '../../api/lending.js';
import { readTogether, type ReadParts } from './moment.js';
import { readPast } from './past.js';
import { mustBeTransactId, reserveSpace, transact as transactIn } from './transact.js';
import { whenCurrent } from '../../replica/links/reads.js';

export async function read<A extends AppDefinition, R>(
  call: CallParts<A>, names: readonly string[], fn: (tx: SpacesTx<ReadTx<A>>) => R,
  options: PastOptions = {},
): Promise<R> {
  const usage = "replica.read(['a', 'b'], (tx) => …, { timeoutMs })";
  mustBeList(names, usage);
  mustBeFunction(fn, usage);
  mustBeOptions(options, usage);
  mustKnowOptions('replica.read', options, { at: true, timeoutMs: true, signal: true });
  const { at, signal, timeoutMs = 5_000 } = options;
  const { page } = call;
  const parts = partsOf(call, names);
  return withSpaces(call, parts.spaces, { signal, timeoutMs }, () => {
    if (at === undefined) return readTogether(parts, options, fn);
    return readPast({
      ...parts,
      askPast: (space, question, answered) =>
        page.ask(({ machine }) => askPast(machine, space, question, answered)),
      report: (error) => page.present.machine.out.report(error),
    }, at, options, fn);
  });
}

export async function transact<A extends AppDefinition, R>(
  call: CallParts<A>, names: readonly string[], options: TransactOptions,
  fn: (tx: SpacesTx<Tx<A>>) => R,
): Promise<Transacted<Exclude<R, Rejection>>> {
  const usage = "replica.transact(['a', 'b'], { id }, (tx) => …)";
  mustBeList(names, usage);
  mustBeOptions(options, usage);
  mustKnowOptions('replica.transact', options, { id: true, timeoutMs: true, signal: true });
  mustBeTransactId(options.id);
  mustBeFunction(fn, usage);
  const { app, user, page } = call;
  const reserve = (space: SpaceId, reserves: boolean): void =>
    reserveSpace(page.present.machine, space, reserves);
  // The first space remembers the id, so it must not depend on the order of the names.
  const parts = partsOf(call, [...names].sort());
  const { signal, timeoutMs = 10_000 } = options;
  return withSpaces(call, parts.spaces, { signal, timeoutMs }, () =>
    transactIn({ ...parts, app, user, reserve }, options, fn));
}

/** Errors: `bad-space`. */
function partsOf<A extends AppDefinition>(
  { page, clock, closing }: CallParts<A>, names: readonly string[],
): ReadParts<A> {
  if (names.length === 0) throw new OxbowError('bad-space', 'Name at least one space.');
  const spaces = [...new Set(names)].map((name) => {
    if (!isSpaceId(name)) throw badSpace(name);
    return name;
  });
  return {
    clock, closing, spaces,
    replicaOf: (space) => {
      const replica = page.present.machine.space(space);
      invariant(replica, 'an open space has its replica');
      return replica;
    },
    health: () => spaces.flatMap((space) => {
      const facts = page.present.facts(space);
      return facts === undefined ? [] : { ...facts, space };
    }),
    whenCurrent: (space, ready) => page.ask(({ machine }) => whenCurrent(machine, space, ready)),
  };
}
