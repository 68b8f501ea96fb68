/**
 * `defineApp` joins tables and mutations into one value that browser, Node and server all load. It
 * checks the whole definition at once and names each mistake. Otherwise a mistake would show only
 * when the first update fails.
 */
import { isReserved } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { SDK_VERSION } from '../../protocol/data/version.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { must, mustBeRecord } from './bad-app.js';
import { constraintsOf, NEEDS_CONSTRAINTS } from './constraints.js';
import type {
  AccessRule, AppDefinition, Constraint, MutationDefinition, RefusalPolicy, ServerRules,
} from './definition.js';
import type {
  App, ConstraintsOf, MutationOf, QueryOf, ReadTx, ReportOf, StorableTables, TableAmong,
} from './inference.js';
import * as modelLimits from '../values/limits.js';
import type { AnySchema } from '../values/schema.js';
import { TableDefinition } from './table.js';
import { pairsIndexOf } from '../rows/table-shape.js';
import type { CaselessPart, IndexShape, ListPart, TableShape } from '../rows/table-shape.js';
import { RESERVED, txClass } from '../rows/tx.js';

type Reports<T, R> = { readonly [N in keyof R]: ReportOf<T, R[N]> };
type Queries<T, Q> = { readonly [N in keyof Q]: QueryOf<T, Q[N]> };
/** Asks each `UnguardedMutation` whether it has a table to write that gives no rights. */
type Guarded<Names extends string, RightsTable> = {
  readonly [N in Names]?: object & { readonly '~mayWrite'?: (tables: RightsTable) => true };
};

/**
 * Defines an app: its tables, and the mutations that change them. Your page and your server both
 * load the result. See docs/build/app.md.
 *
 * Errors: `bad-app`, with a message that says what is wrong and where.
 *
 * @example
 * ```ts
 * export const app = defineApp({
 *   name: 'rooms',
 *   version: 1,
 *   tables: {
 *     booking: table({ schema: Booking, key: 'id' }),
 *   },
 *   mutations: {
 *     book: mutation({
 *       args: Booking,
 *       apply: (tx, booking) => tx.booking.put(booking),
 *     }),
 *   },
 * });
 * ```
 */
export function defineApp<
  const T extends Record<keyof T, TableAmong<keyof T>>, M extends Record<string, unknown>,
  P extends AnySchema | undefined = undefined, R = unknown, Names extends string = string,
  Q = unknown, RightsTable extends string = string, NeedsRules extends boolean = false,
>(options: {
  /** The name of the app, which is sent to every server and peer. */
  readonly name: string;
  /** The version of the app, a whole number from 1. It is sent along with the name. */
  readonly version: number;
  /**
   * The oldest version that can read this version's rows. An older page can't write to a space once
   * it has received the migrated rows, but its earlier work still commits. Default: the version of
   * the last `migrate` step. See docs/build/upgrades.md.
   */
  readonly minVersion?: number | undefined;
  /**
   * The findings of `oxbow check` whose risk you take, by the version that brings them, as in
   * `{ 3: ['table-removed:draft'] }`. The server reads them too, so keep them for good.
   */
  readonly accept?: Readonly<Record<number, readonly string[]>> | undefined;
  /** The app's tables by name, each created with {@link table}. */
  readonly tables: T & NoInfer<StorableTables<T>>;
  /**
   * Rules that hold whichever mutation writes. A table's function is asked about each row that an
   * update has written or deleted there, and answers as a `check` does. See docs/build/app.md.
   */
  readonly constraints?: ConstraintsOf<NoInfer<T>>;
  /** Lets the server accept files. `bytesMax` limits the size of one file (default: 1 GiB). */
  readonly files?: { readonly bytesMax?: number };
  /** The app's mutations by name, each created with {@link mutation}. */
  readonly mutations: { readonly [N in keyof M]: MutationOf<T, M[N], NoInfer<Names>> }
    & { readonly [N in Names]?: unknown }
    & NoInfer<Guarded<Names, true extends NeedsRules ? string : RightsTable>>;
  /** Derives a user's rights from rows, in spaces where the token grants the right `ask`. */
  readonly access?: AccessRule<NoInfer<ReadTx<Pick<T, RightsTable & keyof T>>>, RightsTable>;
  /**
   * Declares that another module adds rules with {@link withServerRules}. A server that loads the
   * app without them then refuses to start.
   */
  readonly needsServerRules?: NeedsRules;
  /** The schema of the value that each tab shares with the others in `space.presence`. */
  readonly presence?: P;
  /** Reports that aggregate many spaces. Run them with `runReport` or `liveReport`. */
  readonly reports?: Reports<T, R>;
  /**
   * Named queries, which can also read spaces that are not open. Run them with `openQuery` or
   * `fetchQuery`.
   */
  readonly queries?: Queries<T, Q>;
}): App<T, M> & {
  readonly presence: P; readonly reports: Reports<T, R>; readonly queries: Queries<T, Q>;
} {
  must(typeof options === 'object' && options !== null, explain('defineApp takes an object'));
  mustKnowOptions<typeof options | AppDefinition | { schemas?: M }>('defineApp', options, {
    name: true, version: true, minVersion: true, tables: true, constraints: true, mutations: true,
    needsServerRules: true, presence: true, reports: true, queries: true, accept: true,
    files: { bytesMax: true, chunkBytes: 'internal' },
    access: { tables: true, from: true, right: true, keepOwnUpdatesDays: true },
    // These come with an app that is spread into another one.
    shapes: 'internal', definitions: 'internal', schemas: 'internal', Tx: 'internal',
    constraintsByTable: 'internal', backendsSpace: 'internal', sdkVersion: 'internal',
  }, 'bad-app');
  const { name, version, tables, mutations } = options;
  mustBeName(name, explain('the app'));
  mustBeVersion(version, explain('the app'));
  const { files, minVersion } = options;
  const isInRange = minVersion === undefined
    || (Number.isInteger(minVersion) && minVersion >= 1 && minVersion <= version);
  must(isInRange, explain("minVersion must be a whole number from 1 to the app's version"));
  const isFiles = files === undefined || (typeof files === 'object' && (files?.bytesMax ?? 1) > 0);
  must(isFiles, explain('files must be {} or { bytesMax } with a number above 0'));
  mustBeRecord(tables, 'tables', modelLimits.tablesMax);
  mustBeRecord(mutations, 'mutations', modelLimits.mutationsMax);
  const shapes = new Map<string, TableShape>();
  for (const [table, definition] of Object.entries(tables)) {
    shapes.set(table, shapeOf(table, definition, version));
  }
  const definitions = new Map<string, MutationDefinition>();
  for (const [mutation, given] of Object.entries(mutations)) {
    definitions.set(mutation, definitionOf(mutation, given));
  }
  const schemas = Object.fromEntries([...definitions].map(([key, { args }]) => [key, args]));
  // reason: the `tx` of this app has a getter for each of its tables.
  const access = options.access as AccessRule | undefined;
  if (access !== undefined) {
    const isRule = typeof access?.from === 'function' && typeof access.right === 'function';
    must(isRule, explain('access needs the functions from and right'));
    const areNamed = Array.isArray(access.tables) && access.tables.every((one) => shapes.has(one));
    must(areNamed, explain("access.tables must list the app's tables that access.right reads, such as ['member']"));
  }
  // reason: without the option, P is undefined.
  const presence = options.presence as P;
  if (presence !== undefined) mustBeSchema(presence, 'presence');
  // reason: without the option, R has no keys.
  const reports = options.reports ?? {} as Reports<T, R>;
  // reason: the same holds for Q.
  const queries = options.queries ?? {} as Queries<T, Q>;
  mustBeMadeBy('report', reports);
  mustBeMadeBy('query', queries);
  // reason: the `tx` of this app has a getter for each of its tables.
  const constraints = (options.constraints ?? {}) as Record<string, Constraint>;
  // reason: `shapeOf` has checked each table.
  const checked = tables as object as Record<string, TableDefinition>;
  const constraintsByTable = constraintsOf(checked, constraints, shapes, definitions);
  return Object.freeze({
    access, presence, reports, queries, constraints, constraintsByTable,
    name, version, minVersion, tables, shapes, definitions, Tx: txClass(shapes.values()),
    files, accept: options.accept, sdkVersion: SDK_VERSION,
    needsServerRules: constraintsByTable
      ? options.needsServerRules || NEEDS_CONSTRAINTS : options.needsServerRules,
    // reason: `schemas` was filled above with the schema of each mutation, and these are the types
    // that M lists.
    schemas: schemas as M,
  });
}

function mustBeMadeBy(maker: string, byName: object): void {
  for (const [name, given] of Object.entries(byName)) {
    mustBeName(name, explain(() => `${maker} '${name}'`));
    must(typeof given === 'function', explain(() => `${maker} '${name}' must be created with ${maker}({…})`));
  }
}

function shapeOf(name: string, definition: unknown, version: number): TableShape {
  const where = explain(() => `table '${name}'`);
  mustBeName(name, where);
  must(!RESERVED.has(name), explain(() => `${where} has a reserved name: tx.${name} already exists`));
  must(
    definition instanceof TableDefinition,
    explain(() => `${where} must be created with table({…}). If it was, @oxbow/sdk is loaded twice: keep one copy`),
  );
  const { key, indexes, schema, migrate, writer, rewind } = definition;
  mustBeField(key, explain(() => `the key of ${where}`));
  mustBeRecord(indexes, explain(() => `the indexes of ${where}`), modelLimits.indexesPerTableMax);
  if (schema !== undefined) mustBeSchema(schema, explain(() => `the schema of ${where}`));
  const steps = Object.entries(migrate).map(([to, step]) => {
    const isFitting = Number(to) > 1 && Number(to) <= version;
    must(isFitting, explain(() => `${where} migrates to version ${to}, but steps go from 2 to the app's version`));
    must(typeof step === 'function', explain(() => `the step of ${where} to version ${to} must be a function`));
    return [Number(to), step] as const;
  });
  return {
    name, key, schema, writer, rewind, steps: new Map(steps),
    indexes: Object.entries(indexes).flatMap(([index, parts]) => indexesOf(index, parts, where)),
  };
}

function indexesOf(
  name: string, parts: readonly (string | ListPart | CaselessPart)[], where: string,
): IndexShape[] {
  const what = explain(() => `index '${name}' of ${where}`);
  mustBeName(name, what);
  must(Array.isArray(parts) && parts.length > 0, explain(() => `${what} must be a list of fields`));
  must(parts.length <= modelLimits.indexFieldsMax, explain(() => `${what} has too many fields`));
  const [list, second] = parts.filter(isListPart);
  must(second === undefined, explain(() => `${what} has more than one each() or words()`));
  const fields = parts.flatMap((part) =>
    (isListPart(part) ? [] : [isCaselessPart(part) ? part.field : part]));
  must(new Set(fields).size === fields.length, explain(() => `${what} names a field twice`));
  for (const field of [...fields, ...list?.fields ?? []]) mustBeField(field, explain(() => `a field of ${what}`));
  const caseless = parts.flatMap((part, at) => (isCaselessPart(part) ? [{ ...part, at }] : []));
  const plain = { name, fields, ...(caseless.length > 0 && { caseless }) };
  if (list === undefined) return [plain];
  const at = parts.indexOf(list);
  const index = { ...plain, list: { ...list, at } };
  if (list.pairs === undefined) return [index];
  return [index, { ...plain, name: pairsIndexOf(name), list: { ...list.pairs, at } }];
}

const isListPart = (part: unknown): part is ListPart =>
  typeof part === 'object' && part !== null && 'fields' in part;

const isCaselessPart = (part: unknown): part is CaselessPart =>
  typeof part === 'object' && part !== null && 'fold' in part;

function definitionOf(name: string, given: unknown): MutationDefinition {
  const where = explain(() => `mutation '${name}'`);
  mustBeName(name, where);
  must(typeof given === 'function', explain(() => `${where} must be created with mutation({…})`));
  const options: unknown = given();
  must(typeof options === 'object' && options !== null, explain(() => `${where} must be created with mutation({…})`));
  // reason: the compiler checked the types where the mutation was written. The lines below check
  // what is visible at run time.
  const definition = options as MutationDefinition;
  mustKnowOptions(where, definition, {
    description: true, args: true, version: true, upgrade: true, olderArgs: true, inverse: true,
    ifNeededIsRefused: true, spaces: true, check: true, apply: true, alternatives: true,
    merge: true, server: { authorize: true, check: true, after: true },
    argsToKeep: 'internal', endsAccessTo: 'internal', text: 'internal', isBuiltIn: 'internal',
    allowsWriteOnly: 'internal', roles: 'internal',
  }, 'bad-app');
  must(typeof definition.apply === 'function', explain(() => `${where} has no apply function`));
  mustBeFunctions(definition, ['spaces', 'check', 'alternatives', 'merge', 'inverse'], where);
  const { ifNeededIsRefused: policy = 'keep' } = definition;
  must(POLICIES.has(policy), explain(() => `ifNeededIsRefused of ${where} must be keep, reject or review`));
  if (definition.server !== undefined) {
    mustBeFunctions(definition.server, ['authorize', 'check', 'after'], explain(() => `the server part of ${where}`));
  }
  if (definition.args !== undefined) mustBeSchema(definition.args, explain(() => `args of ${where}`));
  mustBeVersion(definition.version ?? 1, where);
  mustHaveValidUpgrades(definition, where);
  return definition;
}

/**
 * A mutation whose arguments have changed must be able to upgrade every older version, step by
 * step, up to its own. Otherwise old updates that still wait in browsers would be rejected.
 */
function mustHaveValidUpgrades(
  { version = 1, upgrade = {} }: MutationDefinition, where: string,
): void {
  const steps = Object.entries(upgrade);
  for (const [from, step] of steps) {
    const below = Number(from) >= 1 && Number(from) < version;
    must(below, explain(() => `${where} has an upgrade of version ${from}, which is not below its own`));
    must(typeof step === 'function', explain(() => `the upgrade of version ${from} of ${where} must be a function`));
    const next = Number(from) + 1;
    const isLed = next === version || next in upgrade;
    must(isLed, explain(() => `${where} has an upgrade of version ${from}, but none of version ${next}`));
  }
}

const POLICIES: ReadonlySet<string> = new Set<RefusalPolicy>(['keep', 'reject', 'review']);

function mustBeFunctions(
  rules: MutationDefinition | ServerRules, names: readonly string[], where: string,
): void {
  const found = new Map<string, unknown>(Object.entries(rules));
  for (const name of names) {
    const rule = found.get(name);
    must(rule === undefined || typeof rule === 'function', explain(() => `${name} of ${where} must be a function`));
  }
}

const NAME = /^[A-Za-z_][A-Za-z0-9_-]*$/;

/**
 * Names must be short and simple. `then` is refused as well: `await` would call a method of that
 * name.
 */
const mustBeName = (name: string, where: string): void => {
  must(
    typeof name === 'string' && name.length <= modelLimits.nameCharsMax && NAME.test(name),
    explain(() => `the name of ${where} must be 1 to ${modelLimits.nameCharsMax} letters, digits, _ or -`),
  );
  must(!isReserved(name) && name !== 'then', explain(() => `the name of ${where} is reserved in JavaScript`));
};

const mustBeField = (field: string, where: string): void =>
  must(typeof field === 'string' && field !== '' && !isReserved(field), explain(() => `${where} must be a field name`));

const mustBeVersion = (version: number, where: string): void =>
  must(Number.isSafeInteger(version) && version >= 1, explain(() => `the version of ${where} must be a positive integer`));

function mustBeSchema(schema: AnySchema, where: string): void {
  // reason: a schema may be an object or a function with properties, so its property is read as
  // unknown.
  const found = schema as { readonly '~standard'?: { readonly validate?: unknown } } | null;
  must(typeof found?.['~standard']?.validate === 'function', explain(() => `${where} must be a Standard Schema, such as one from Zod 3.24 or later`));
}
