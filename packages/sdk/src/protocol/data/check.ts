/**
 * Checks data from other computers, field by field. Each function returns the value with its type,
 * or throws `BadField` with the path to the problem. These checks run for every field of every
 * frame, so the path is computed only when something is wrong.
 */
import * as limits from './limits.js';
import type { ReplicaId, SpaceId } from './ids.js';
import { explain } from './explain.js';

/** Thrown inside decoders. The decoder's exported function turns it into an `OxbowError`. */
export class BadField extends Error {
  readonly path: string;
  readonly problem: string;
  /** The default serves a page that was built for production (explain.ts). */
  constructor(path: string, problem = 'is not valid') {
    super(`${path} ${problem}`);
    this.path = path;
    this.problem = problem;
  }
}

export type Fields = Readonly<Record<string, unknown>>;

/** Adds the name of the surrounding field to the error's path. Returns other errors unchanged. */
export function within(error: unknown, outer: string): unknown {
  if (!(error instanceof BadField)) return error;
  const joint = error.path === '' || error.path.startsWith('[') ? '' : '.';
  return new BadField(outer + joint + error.path, error.problem);
}

export function fieldsOf(value: unknown, path: string): Fields {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw new BadField(path, explain('is not an object'));
  }
  // reason: an object from JSON.parse, whose fields are all unknown.
  return value as Fields;
}

export function integer(
  value: unknown, path: string, min = 0, max = Number.MAX_SAFE_INTEGER,
): number {
  if (typeof value !== 'number' || !Number.isSafeInteger(value) || value < min || value > max) {
    throw new BadField(path, explain(() => `is not an integer from ${min} to ${max}`));
  }
  return value;
}

/** Any text up to a maximum length. */
export function text(value: unknown, path: string, charsMax: number): string {
  if (typeof value !== 'string') throw new BadField(path, explain('is not a string'));
  if (value.length > charsMax) throw new BadField(path, explain(() => `is longer than ${charsMax} chars`));
  return value;
}

/**
 * Text that is used as a key somewhere. Lone surrogates are refused, because encodings treat them
 * differently.
 */
export function keyString(value: unknown, path: string, charsMax: number): string {
  const string = text(value, path, charsMax);
  if (!isWellFormed(string)) throw new BadField(path, explain('is not well-formed Unicode'));
  return string;
}

/** Names that every plain object inherits, such as `constructor`. They are refused as names. */
export const isReserved = (name: string): boolean => RESERVED.has(name);
// This is a set, because a lookup in the prototype itself would make the engine keep every name
// that was looked up.
const RESERVED: ReadonlySet<string> = new Set(Object.getOwnPropertyNames(Object.prototype));

const REPLICA = /^[A-Za-z0-9][A-Za-z0-9_-]*$/;
const PRINTABLE = /^[!-~]+$/;

export const isReplicaId = (value: unknown): value is ReplicaId =>
  typeof value === 'string' && value.length <= limits.replicaCharsMax &&
  REPLICA.test(value) && !isReserved(value);

/** 1 to 128 printable ASCII chars without spaces, e.g. `cal/ann`. */
export const isSpaceId = (value: unknown): value is SpaceId =>
  typeof value === 'string' && value.length <= limits.spaceCharsMax &&
  PRINTABLE.test(value) && !isReserved(value);

export function replicaId(value: unknown, path: string): ReplicaId {
  if (!isReplicaId(value)) throw new BadField(path, explain('is not a replica id'));
  return value;
}

export function spaceId(value: unknown, path: string): SpaceId {
  if (!isSpaceId(value)) throw new BadField(path, explain('is not a space id'));
  return value;
}

const LINK_URL = /^(?:ws|http)s?:\/\/[^/?#@\\]+(?:[/?][^#]*)?$/;

/**
 * Whether a link may be opened to this URL: ws, wss, http or https, printable ASCII, no user name,
 * no fragment. A user name could send a token to another host than the text seems to name. With a
 * fragment no link can be opened.
 */
export const isLinkUrl = (value: unknown): value is string =>
  typeof value === 'string' && value.length <= limits.urlCharsMax &&
  PRINTABLE.test(value) && LINK_URL.test(value);

export function linkUrl(value: unknown, path: string): string {
  if (!isLinkUrl(value)) throw new BadField(path, explain('is not an address of a link'));
  return value;
}

/**
 * The name of a history, which is one sequence of commits of a server. Empty if no commit was ever
 * received.
 */
export function history(value: unknown, path: string): string {
  return value === '' ? '' : replicaId(value, path);
}

/** The name of a table, a mutation or an app. */
export function name(value: unknown, path: string, charsMax: number): string {
  const string = keyString(value, path, charsMax);
  if (string === '') throw new BadField(path, explain('is empty'));
  if (isReserved(string)) throw new BadField(path, explain('is a reserved name'));
  if (string.includes('\u0000')) throw new BadField(path, explain('contains a zero char'));
  return string;
}

export function list<T>(
  value: unknown, path: string, lengthMax: number, one: (item: unknown) => T,
): T[] {
  if (!Array.isArray(value)) throw new BadField(path, explain('is not a list'));
  if (value.length > lengthMax) throw new BadField(path, explain(() => `has more than ${lengthMax} items`));
  const items: T[] = [];
  let i = 0;
  try {
    for (; i < value.length; i++) items.push(one(value[i]));
  } catch (error) {
    throw within(error, `${path}[${i}]`);
  }
  return items;
}

/** A number for each id. `readId` checks an id. By default the ids are those of replicas. */
export function vector<Id extends string = ReplicaId>(
  value: unknown, path: string,
  // reason: without the function, `Id` is the type of the default.
  readId = replicaId as unknown as (value: unknown, path: string) => Id,
  least = 1,
): Readonly<Record<Id, number>> {
  const fields = fieldsOf(value, path);
  // reason: it has only the ids that are put into it.
  const numbers = {} as Record<Id, number>;
  let count = 0;
  for (const id in fields) {
    if (!Object.hasOwn(fields, id)) continue;
    if (++count > limits.vectorReplicasMax) throw new BadField(path, explain('names too many'));
    numbers[readId(id, path)] = integer(fields[id], path, least);
  }
  return numbers;
}

/** With the flag `u`, a pair of surrogates counts as one char outside of this range. */
const LONE_SURROGATE = /[\uD800-\uDFFF]/u;

export const isWellFormed = (string: string): boolean => !LONE_SURROGATE.test(string);
