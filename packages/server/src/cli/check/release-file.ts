/**
 * Reads and writes the description of a release. The file is committed, so it is sorted for small
 * diffs, and it is compared by meaning, because git, editors and formatters change its bytes.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { renameOver } from '@oxbow/sdk/disk';
import { errorMessage, OxbowError } from '@oxbow/sdk/protocol';
import { isObject, type JsonObject } from '../../calls/reply.js';
import { canonicalSchema, sortedEntries } from './canonical-schema.js';
import { PLACEHOLDERS, type Described, type Release } from './release.js';

export const RELEASE_FILE = 'oxbow-app.json';
const FORMAT = 1;
const LINE_CHARS_MAX = 100;

/** Returns undefined if there is no such file. Errors: `release-file-invalid`. */
export function readRelease(path: string): Release | undefined {
  if (!existsSync(path)) return undefined;
  try {
    const bytes = readFileSync(path);
    // `git show … > file` writes UTF-16 in Windows PowerShell. The decoder drops a byte order mark.
    const text = new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-8').decode(bytes);
    if (/^<{7} /mu.test(text)) throw new Error('it has an unresolved merge conflict');
    return releaseIn(JSON.parse(text));
  } catch (error) {
    throw new OxbowError(
      'release-file-invalid',
      `Cannot read '${path}': ${errorMessage(error)}. Restore the file of your last release from version control.`,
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
  const parts = (kind: 'table' | 'mutation'): string[] => [...reread[`${kind}s`]]
    .filter(([name, part]) => part.schema !== 'built-in' && !isDeepStrictEqual(part, recorded[`${kind}s`].get(name)))
    .map(([name]) => `the ${kind} '${name}'`);
  const numbers = (['version', 'minVersion'] as const).filter((name) => recorded[name] !== release[name]);
  return [...numbers.map((name) => `\`${name}\``), ...parts('table'), ...parts('mutation')];
}

export const textOf = (release: Release): string => `${formatted(jsonOf(release))}\n`;

function jsonOf({ tables, mutations, ...app }: Release): JsonObject {
  const sorted = (parts: ReadonlyMap<string, object>): object =>
    Object.fromEntries(sortedEntries(Object.fromEntries(parts)));
  return { format: FORMAT, ...app, tables: sorted(tables), mutations: sorted(mutations) };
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
  return {
    name: field(json, 'name', isString),
    version: field(json, 'version', isVersion),
    minVersion: field(json, 'minVersion', isVersion),
    tables: parts('tables', (table) => ({
      key: field(table, 'key', isString), steps: field(table, 'steps', isVersions), schema: schemaIn(table),
    })),
    mutations: parts('mutations', (mutation) => ({
      version: field(mutation, 'version', isVersion), upgrades: field(mutation, 'upgrades', isVersions),
      schema: schemaIn(mutation),
    })),
  };
}

const schemaIn = (part: JsonObject): Described =>
  PLACEHOLDERS.find((name) => name === part['schema']) ?? canonicalSchema(field(part, 'schema', isObject));

function field<T>(object: JsonObject, name: string, isValid: (value: unknown) => value is T): T {
  const value = object[name];
  if (isValid(value)) return value;
  throw new Error(`'${name}' is missing or invalid`);
}

const isString = (value: unknown): value is string => typeof value === 'string';
const isVersion = (value: unknown): value is number => Number.isInteger(value) && Number(value) > 0;
const isVersions = (value: unknown): value is number[] =>
  Array.isArray(value) && value.every(isVersion);
