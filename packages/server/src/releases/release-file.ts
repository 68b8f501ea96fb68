/**
 * Reads and writes the description of a release. The file is committed, so it is sorted for small
 * diffs, and it is compared by meaning, because git, editors and formatters change its bytes.
 *
 * Two branches that raise the app to the same version would merge cleanly, and once the first had
 * shipped, the steps of the second would never run. So one line, the fingerprint, depends on
 * everything that needs a new version, and git reports a conflict there.
 */
import { hash } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { renameOver } from '@oxbow/sdk/internal/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import { isObject, type JsonObject } from '../calls/reply.js';
import { canonicalSchema, listIn, sortedEntries } from './canonical-schema.js';
import {
  isAcceptOption, isStrings, PLACEHOLDERS, type Release, type ReleasedPart,
} from './release.js';

export const RELEASE_FILE = 'oxbow-app.json';
const FORMAT = 1;
const LINE_CHARS_MAX = 100;

/** Returns undefined if there is no such file. Errors: `release-file-invalid`. */
export function readRelease(path: string): Release | undefined {
  if (!existsSync(path)) return undefined;
  try {
    // `git show … > file` writes UTF-16 in Windows PowerShell.
    const text = legacyHookDecode(readFileSync(path));
    if (/^<{7} /mu.test(text)) throw new Error('it has an unresolved merge conflict');
    return releaseIn(JSON.parse(text));
  } catch (error) {
    throw new OxbowError(
      'release-file-invalid',
      `Cannot read '${path}': ${errorMessage(error)}. Restore the file of your last release from version control. ` +
        'After a merge, take the whole file from the branch that ships first, and run `oxbow check` again.',
    );
  }
}

/** Errors: `release-file-invalid`. */
export function writeRelease(path: string, release: Release): void {
  try {
    writeFileSync(`${path}.new`, textOf(release));
    renameOver(`${path}.new`, path);
  } catch (cause) {
    throw new OxbowError('release-file-invalid', `Cannot write '${path}'. Check that its folder is writable.`, { cause });
  }
}

/** Names the parts of the app that the file describes differently or not at all. */
export function unrecordedParts(recorded: Release, release: Release): readonly string[] {
  const reread = releaseIn(jsonOf(release));
  const parts = (kind: 'table' | 'mutation'): string[] => {
    const olds = recorded[`${kind}s`];
    const news = reread[`${kind}s`];
    return [...new Set([...news.keys(), ...olds.keys()])]
      .filter((name) => news.get(name)?.schema !== 'built-in' && !isSamePart(olds.get(name), news.get(name)))
      .map((name) => `the ${kind} '${name}'`);
  };
  // A stored file may have 1 for an app that leaves `minVersion` to its last step.
  const lastStep = Math.max(...[...release.tables.values()].flatMap(({ steps }) => steps));
  const isDefault = recorded.minVersion === 1 && release.minVersion === lastStep;
  const numbers = (['version', 'minVersion'] as const)
    .filter((name) => recorded[name] !== release[name] && (name === 'version' || !isDefault));
  const options = [...numbers, ...isDeepStrictEqual(recorded.accept, release.accept) ? [] : ['accept']];
  const hasOtherRoles = recorded.roles && !isDeepStrictEqual(recorded.roles, release.roles);
  const roles = hasOtherRoles ? ['the roles'] : [];
  return [...options.map((name) => `\`${name}\``), ...roles, ...parts('table'), ...parts('mutation')];
}

const isSamePart = (a: ReleasedPart | undefined, b: ReleasedPart | undefined): boolean =>
  isDeepStrictEqual({ ...a, defaults: undefined }, { ...b, defaults: undefined });

export const textOf = (release: Release): string => `${formatted(jsonOf(release))}\n`;

export function jsonOf({ tables, mutations, ...app }: Release): JsonObject {
  const sorted = (parts: ReadonlyMap<string, object>): object =>
    Object.fromEntries(sortedEntries(Object.fromEntries(parts)));
  const parts = { tables: sorted(tables), mutations: sorted(mutations) };
  return { format: FORMAT, ...app, fingerprint: fingerprintOf({ ...app, ...parts }), ...parts };
}

/**
 * Covers the version, the steps and the app's own mutations. It is computed from the JSON as it was
 * written, so that it stays valid if a later Oxbow describes the same schemas differently. A later
 * build must compute the same value, or it would take the file for a bad merge.
 */
function fingerprintOf({ version, tables, mutations }: JsonObject): string {
  const steps = sortedEntries<JsonObject>(Object(tables))
    .flatMap(([name, table]) => listIn(table['steps']).map((step) => [name, step]));
  const calls = sortedEntries<JsonObject>(Object(mutations))
    .filter(([, { schema }]) => schema !== 'built-in')
    .map(([name, mutation]) => [name, mutation['version'], mutation['schema']]);
  const text = JSON.stringify([version, steps, calls], (_key, value) =>
    (isObject(value) ? Object.fromEntries(sortedEntries(value)) : value));
  return hash('sha256', text).slice(0, 16);
}

/** Keeps short values on one line, so that a changed field is usually one line of a diff. */
function formatted(json: unknown, indent = '', key?: string): string {
  const start = key === undefined ? indent : `${indent}${JSON.stringify(key)}: `;
  const line = start + JSON.stringify(json, undefined, 1).replace(/\n */gu, ' ');
  const isShort = line.length < LINE_CHARS_MAX && !line.includes('"properties": {');
  if (isShort || typeof json !== 'object' || json === null) return line;
  const isList = Array.isArray(json);
  const lines = Object.entries(json).map(([name, value]) => formatted(value, `${indent}  `, isList ? undefined : name));
  return `${start}${isList ? '[' : '{'}\n${lines.join(',\n')}\n${indent}${isList ? ']' : '}'}`;
}

/** Throws if the JSON doesn't describe a release. */
export function releaseIn(json: unknown): Release {
  if (!isObject(json)) throw new Error('it is not a JSON object');
  if (field(json, 'format', isVersion) > FORMAT) throw new Error('a newer version of Oxbow wrote it');
  const parts = <T>(kind: string, read: (part: JsonObject) => T): Map<string, T> => {
    const all = field(json, kind, isObject);
    return new Map(Object.keys(all).map((name) => [name, read(field(all, name, isObject))]));
  };
  const release = {
    name: field(json, 'name', isString),
    version: field(json, 'version', isVersion),
    minVersion: field(json, 'minVersion', isVersion),
    ...('accept' in json && { accept: field(json, 'accept', isAcceptOption) }),
    ...('roles' in json && { roles: field(json, 'roles', isStrings) }),
    tables: parts('tables', (table) => ({
      key: field(table, 'key', isString), steps: field(table, 'steps', isVersions), ...partIn(table),
      ...('constraints' in table && { constraints: field(table, 'constraints', isStrings) }),
    })),
    mutations: parts('mutations', (mutation) => ({
      version: field(mutation, 'version', isVersion), upgrades: field(mutation, 'upgrades', isVersions),
      ...partIn(mutation),
    })),
  };
  // A stored file may have no fingerprint.
  if ('fingerprint' in json && json['fingerprint'] !== fingerprintOf(json)) {
    throw new Error('it doesn\'t match its fingerprint, so it was edited by hand or merged from two branches');
  }
  return release;
}

const partIn = (part: JsonObject): ReleasedPart => ({
  schema: PLACEHOLDERS.find((name) => name === part['schema']) ?? canonicalSchema(field(part, 'schema', isObject)),
  ...('defaults' in part && { defaults: field(part, 'defaults', isTexts) }),
});

function field<T>(object: JsonObject, name: string, isValid: (value: unknown) => value is T): T {
  const value = object[name];
  if (isValid(value)) return value;
  throw new Error(`'${name}' is missing or invalid`);
}

const isString = (value: unknown): value is string => typeof value === 'string';
const isTexts = (value: unknown): value is Record<string, string> =>
  isObject(value) && Object.values(value).every(isString);
const isVersion = (value: unknown): value is number => Number.isInteger(value) && Number(value) > 0;
const isVersions = (value: unknown): value is number[] =>
  Array.isArray(value) && value.every(isVersion);
