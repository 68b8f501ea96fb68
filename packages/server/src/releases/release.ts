/**
 * Describes a release of an app by what outlives it: the form of its stored rows, and of the calls
 * that devices may still send. `oxbow-app.json` holds such a description.
 */
import { hash } from 'node:crypto';
import {
  errorMessage, OxbowError, type AnySchema, type AppDefinition, type TableConstraints,
  type UniqueIndex,
} from '@oxbow/sdk/internal';
import { isObject } from '../calls/reply.js';
import { minVersionOf } from '../space/running/migrate.js';
import type { Schema } from './canonical-schema.js';
import { describeArguments, describeRows, NO_ARGUMENTS } from './describe-schema.js';
import { nameOf, quoted, type Finding } from './finding.js';
import { blindSpots } from './narrowings.js';
import { surveySchema, type Survey } from './survey-schema.js';

/**
 * What stands in place of a schema. Oxbow itself keeps the first two compatible, but the app names
 * a `text` table or mutation, whereas a `built-in` one may arrive with an update of Oxbow.
 */
export const PLACEHOLDERS = ['built-in', 'text', 'unknown'] as const;
export type Described = Schema | typeof PLACEHOLDERS[number];

export interface ReleasedPart {
  readonly schema: Described;
  /** See `Survey`. They only inform, so a change to them needn't be recorded. */
  readonly defaults?: Survey['defaults'];
}

export interface ReleasedTable extends ReleasedPart {
  readonly key: string;
  readonly steps: readonly number[];
  /** As `constraintNames` gives them. Missing if the table has none. */
  readonly constraints?: readonly string[];
}

export interface ReleasedMutation extends ReleasedPart {
  readonly version: number;
  readonly upgrades: readonly number[];
}

export type Accepted = NonNullable<AppDefinition['accept']>;

export interface Release {
  readonly name: string;
  readonly version: number;
  readonly minVersion: number;
  /** The app's option of this name. Missing if the app has none. */
  readonly accept?: Accepted;
  /** The roles of workspaces or invitations. Missing without those, and in files before 0.12. */
  readonly roles?: readonly string[];
  /** Makes git notice branches whose steps differ only in their code. It is never compared. */
  readonly stepsHash?: string;
  readonly tables: ReadonlyMap<string, ReleasedTable>;
  readonly mutations: ReadonlyMap<string, ReleasedMutation>;
}

/** `gaps` names each schema or field that can't be described, and why. Errors: `bad-app`. */
export function describeRelease(app: AppDefinition): { release: Release; gaps: readonly string[] } {
  const gaps: string[] = [];
  function attempt(
    subject: (path: string) => string, schema: AnySchema | undefined,
    describe: (schema: AnySchema) => Schema,
  ): ReleasedPart {
    if (schema === undefined || schema['~standard'].vendor === 'oxbow') {
      gaps.push(`${subject('')}: ${schema ? 'the schema is `unchecked`' : 'it has no schema'}.`);
      return { schema: 'unknown' };
    }
    try {
      const { hiddenRules, defaults } = surveySchema(schema);
      const described = describe(schema);
      gaps.push(...blindSpots(described).map((path) => `${subject(path)}: the schema doesn't describe its contents.`));
      gaps.push(...hiddenRules.map(({ path, rule }) => `${subject(path)}: its ${rule} can't be compared.`));
      return { schema: described, ...(Object.keys(defaults).length > 0 && { defaults }) };
    } catch (error) {
      gaps.push(`${subject('')}: the schema can't be described (${errorMessage(error)}).`);
      return { schema: 'unknown' };
    }
  }

  const textTables = new Set<unknown>();
  const mutations = new Map<string, ReleasedMutation>();
  for (const [name, definition] of app.definitions) {
    const { version = 1, upgrade = {}, args } = definition;
    let part: ReleasedPart = { schema: NO_ARGUMENTS };
    if ('text' in definition) {
      part = { schema: 'text' };
      textTables.add(Object(definition.text).table);
    } else if (isBuiltIn(name, definition, args)) part = { schema: 'built-in' };
    else if (args) part = attempt((path) => inMutation(name, path), args, describeArguments);
    mutations.set(name, { version, upgrades: Object.keys(upgrade).map(Number), ...part });
  }

  const tables = new Map<string, ReleasedTable>();
  for (const [name, { key, steps, schema: rows }] of app.shapes) {
    let part: ReleasedPart;
    if (textTables.has(name)) part = { schema: 'text' };
    else if (isBuiltIn(name, Object(app).tables[name], rows)) part = { schema: 'built-in' };
    else part = attempt((path) => inTable(name, path), rows, describeRows);
    const constraints = constraintNames(app.constraintsByTable?.get(name));
    const declared = constraints.length > 0 && { constraints };
    tables.set(name, { key, steps: [...steps.keys()], ...declared, ...part });
  }
  const { name, version } = app;
  const numbers = { version, minVersion: minVersionOf(app) };
  const optional = { ...acceptOf(app), ...rolesOf(app), ...stepsHashOf(app) };
  return { release: { name, ...numbers, ...optional, tables, mutations }, gaps };
}

export const isStrings = (value: unknown): value is string[] =>
  Array.isArray(value) && value.every((one) => typeof one === 'string');

export const isAcceptOption = (value: unknown): value is Accepted =>
  isObject(value) && Object.values(value).every(isStrings);

function acceptOf({ accept }: AppDefinition): Pick<Release, 'accept'> {
  if (accept === undefined) return {};
  if (isAcceptOption(accept)) return { accept };
  throw new OxbowError('bad-app', "Give `accept` a list of names for each version, as in `{ 3: ['table-removed:draft'] }`.");
}

/** The lowest version that no release has had yet, for a new step or an accepted finding. */
export const nextVersion = (was: Release, is: Release): number =>
  Math.max(was.version + 1, is.version);

/**
 * A name counts only on the way to the release that has brought it, so it can't accept a later
 * finding in silence. That release may have the version of `was`, as after a rollback.
 */
export function isAccepted(finding: Finding, was: Release, is: Release): boolean {
  const isListed = ({ accept }: Release, version: number): boolean =>
    accept?.[version]?.includes(nameOf(finding)) === true;
  const isNew = (version: number): boolean =>
    version > was.version || (version === was.version && !isListed(was, version));
  return Object.keys(is.accept ?? {}).map(Number)
    .some((version) => version <= is.version && isListed(is, version) && isNew(version));
}

export function howToAccept(findings: readonly Finding[], was: Release, is: Release): string {
  const next = nextVersion(was, is);
  const raise = is.version < next ? `raise the app's \`version\` to ${next}, and ` : '';
  return `To take the risk, ${raise}give defineApp \`accept: { ${next}: [${quoted(new Set(findings.map(nameOf)))}] }\`.`;
}

/** What stands for a table's function in `constraints`, whose code can't be compared. */
export const FUNCTION = 'function';

function constraintNames(constraints: TableConstraints | undefined): string[] {
  const { unique = [], references = [], rule } = constraints ?? {};
  const names = [
    ...unique.map(uniqueName),
    ...references.map(({ field, target }) => `references:${field}:${target}`),
    ...(rule ? [FUNCTION] : []),
  ];
  return [...new Set(names)].sort();
}

/** A unique index is named by its fields, because renaming it changes no rule. */
function uniqueName({ fields, caseless = [], unless }: UniqueIndex): string {
  const parts = fields.toSorted().map((name) =>
    (caseless.some(({ field }) => field === name) ? `caseless(${name})` : name));
  return ['unique', ...parts, ...(unless === undefined ? [] : [`unless(${unless})`])].join(':');
}

/** True if all rows that obey the constraint with the name `old` also obey `added`. */
export function implies(old: string, added: string): boolean {
  const were = old.split(':');
  const are = added.split(':');
  // Exempting rows makes a rule looser, and so does telling letter cases apart.
  if (are.length === were.length + 1 && are.at(-1)?.startsWith('unless(')) are.pop();
  return are.length === were.length
    && are.every((part, at) => were[at] === part || were[at] === `caseless(${part})`);
}

function rolesOf({ definitions }: AppDefinition): Pick<Release, 'roles'> {
  const names = [...definitions.values()].flatMap(({ roles = {} }) => Object.keys(roles));
  return names.length === 0 ? {} : { roles: [...new Set(names)].sort() };
}

function stepsHashOf({ shapes }: AppDefinition): Pick<Release, 'stepsHash'> {
  const sources = [...shapes.values()].flatMap(({ steps }) => [...steps.values()].map(String));
  if (sources.length === 0) return {};
  return { stepsHash: hash('sha256', sources.sort().join()).slice(0, 16) };
}

/** Workspaces mark their parts, and the other features give theirs names like `oxbowJob`. */
const isBuiltIn = (name: string, definition: object, schema: AnySchema | undefined): boolean =>
  ('isBuiltIn' in definition || /^oxbow[A-Z]/u.test(name)) &&
  (schema === undefined || schema['~standard'].vendor === 'oxbow');

export const inTable = (name: string, path = ''): string =>
  (path === '' ? `The table '${name}'` : `The field '${name}${path}'`);

export const inMutation = (name: string, path: string): string =>
  `The argument ${path === '' ? '' : `'${path.replace(/^\./u, '')}' `}of the mutation '${name}'`;
