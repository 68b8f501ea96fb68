/**
 * Reads the JSON of a request. Each function throws an `OxbowError` whose message tells the caller
 * what to correct. The app's schemas run later, at the leader, where the watchdog can stop them.
 */
import {
  CALL_KEY_CHARS_MAX, encodeCall, encodeValue, isSpaceId, limits, OxbowError, QUERY_ARGS_CHARS_MAX,
  valueForm, type QueryQuestion, type ReplicaId, type SpaceId, type Value,
} from '@oxbow/sdk/internal';
import { shortHash } from '../space/ledger/call-keys.js';
import type { Call } from './call-link.js';
import type { Listing } from './caller.js';
import { hasDateText, withDates } from './json-schema.js';
import { callLimits } from './limits.js';
import type { Offer } from './offers.js';
import { isObject, type JsonObject } from './reply.js';

const KEY = new RegExp(`^[ -~]{1,${CALL_KEY_CHARS_MAX}}$`);
/** The longest ids, so that a call which passes here fits into its frame later. */
const WIDEST = {
  // reason: only the length counts.
  kind: 'call', id: Number.MAX_SAFE_INTEGER, replica: 'x'.repeat(limits.replicaCharsMax) as ReplicaId,
} as const;

const bad = (message: string): OxbowError => new OxbowError('bad-request', message);

/** An unknown field is refused: a misspelt one, or a key in the wrong place, must not go unseen. */
function fieldsIn(body: unknown, names: readonly string[]): JsonObject {
  const known = names.map((name) => `\`${name}\``).join(', ');
  if (!isObject(body)) throw bad(`Send a JSON object with the fields ${known}.`);
  const unknown = Object.keys(body).find((name) => !names.includes(name));
  if (unknown === undefined) return body;
  throw bad(`The field '${unknown.slice(0, limits.nameCharsMax)}' is unknown. The fields are ${known}.`);
}

export interface CallRequest {
  readonly body: unknown;
  /** The header of a route. A tool has its key in the body instead. */
  readonly key?: string | undefined;
  readonly isTool?: boolean;
}

/**
 * `objection` is set if the arguments cannot be converted, although the call may be the repeat of
 * one that an earlier app has committed. The call then only asks for its key: it has the version 0,
 * which no mutation can run.
 */
export function callIn(
  offer: Offer, { body, key: header, isTool = false }: CallRequest,
): { readonly call: Call; readonly objection?: OxbowError } {
  const fields = fieldsIn(body, ['space', 'args', 'version', ...isTool ? ['key'] : []]);
  const { space, args: json } = fields;
  // Some models fill every optional field, with null.
  const key = fields['key'] ?? header;
  const version = versionOf(offer, fields['version'] ?? undefined, isTool);
  if (!isSpaceId(space) || space.includes('*')) {
    throw bad(`\`space\` must be the name of one space: 1 to ${limits.spaceCharsMax} ASCII characters without blanks or stars.`);
  }
  if (key !== undefined && (typeof key !== 'string' || !KEY.test(key))) {
    throw bad(`The idempotency key must have 1 to ${CALL_KEY_CHARS_MAX} printable ASCII characters.`);
  }
  valueForm(json);
  const { name } = offer;
  // The version is left out, so that a repeat is still one after the app was updated.
  const keyed = key === undefined ? undefined : { text: key, digest: digestOf([key, name, json]) };
  const head = { space, name, key: keyed };
  let call: Call;
  try {
    call = { ...head, version, args: argsOf(offer, version, json) };
  } catch (objection) {
    if (key === undefined || !(objection instanceof OxbowError)) throw objection;
    return { call: { ...head, version: 0, args: undefined }, objection };
  }
  if (encodeCall({ ...call, ...WIDEST }).length <= limits.updateCharsMax) return { call };
  throw new OxbowError('body-too-large', `The arguments take more than ${limits.updateCharsMax} characters. Send less at once.`);
}

/** An agent keeps its list of tools while the app changes, so it must name the version. */
function versionOf({ name, version: present }: Offer, given: unknown, isTool: boolean): number {
  if (given === undefined && isTool && present > 1) {
    throw bad(`The tool '${name}' needs \`version\`, which is now ${present}. If your description of it has no such field, send 1, or list the tools again.`);
  }
  const version = given ?? present;
  if (typeof version === 'number' && Number.isInteger(version) && version >= 1 && version <= present) return version;
  throw bad(`\`version\` must be a whole number from 1 to ${present}, the version of '${name}' on this server.`);
}

export function listingIn(body: unknown): Omit<Listing, 'countMax'> {
  const fields = fieldsIn(body, ['pattern', 'after']);
  const [pattern, after] = [fields['pattern'] ?? '*', fields['after'] ?? ''];
  if (!isNameOrPattern(pattern)) throw bad('`pattern` must be the name of a space, or a prefix and *.');
  if (after === '') return { pattern, after: '' };
  if (isSpaceId(after)) return { pattern, after };
  throw bad('`after` must be the name of a space.');
}

export interface QueryRequest {
  /** Names and patterns. */
  readonly spaces: readonly SpaceId[];
  readonly question: Omit<QueryQuestion, 'space'>;
}

export function queryIn(offer: Offer, body: unknown, now: number): QueryRequest {
  const { spaces: given, args: json, at } = fieldsIn(body, ['spaces', 'args', 'at']);
  valueForm(json);
  const args = encodeValue(argsOf(offer, offer.version, json));
  if (args.json.length + (args.meta?.length ?? 0) > QUERY_ARGS_CHARS_MAX) {
    throw new OxbowError('args-invalid', `The arguments of a query may have at most ${QUERY_ARGS_CHARS_MAX} characters.`);
  }
  const question = { name: offer.name, args, at: at === undefined ? undefined : momentOf(at, now) };
  // Any other text may be a list that was encoded twice, and must not pass as an empty space.
  const spaces = typeof given === 'string' && isPattern(given) ? [given] : given;
  if (!Array.isArray(spaces) || !spaces.every(isNameOrPattern)) {
    throw bad('`spaces` must be a list with names of spaces, or with patterns that end in a star, such as team/*.');
  }
  if (spaces.length > callLimits.querySpacesMax) throw tooManySpaces();
  if (spaces.filter(isPattern).length > callLimits.queryPatternsMax) {
    throw new OxbowError('too-many-spaces', `A query can have at most ${callLimits.queryPatternsMax} patterns. Use a shorter prefix.`);
  }
  return { spaces, question };
}

export const isPattern = (space: string): boolean => space.endsWith('*');

/** A star anywhere else is meant as a pattern, too, and must not pass as an empty space. */
const isNameOrPattern = (value: unknown): value is SpaceId =>
  isSpaceId(value) && !value.slice(0, -1).includes('*');

/** The clock of the node that has made a timestamp may be ahead of this one. */
const AHEAD_MS_MAX = 60_000;
export const AHEAD = bad('`at` lies in the future. Give the `timestamp` of a call, or milliseconds since 1970.');

export const tooManySpaces = (): OxbowError => new OxbowError(
  'too-many-spaces', `A query can ask at most ${callLimits.querySpacesMax} spaces. Name fewer, or use a longer prefix.`);

/** Returns microseconds. As in the SDK, a whole number is a date and includes its millisecond. */
function momentOf(at: unknown, now: number): number {
  if (Number(at) > now + AHEAD_MS_MAX) throw AHEAD;
  const us = Number.isInteger(at) ? Number(at) * 1_000 + 999 : Math.round(Number(at) * 1_000);
  if (typeof at === 'number' && us >= 0 && Number.isSafeInteger(us)) return us;
  throw bad('`at` must be the `timestamp` of a call, or milliseconds since 1970.');
}

/** Returns the arguments as a device with this version of the app would send them. */
function argsOf(offer: Offer, version: number, json: unknown): Value {
  const { name } = offer;
  if (offer.args === undefined && version === offer.version) {
    const isEmpty = (json ?? undefined) === undefined || JSON.stringify(json) === '{}';
    if (!isEmpty) throw new OxbowError('args-invalid', `'${name}' takes no arguments.`);
    return undefined;
  }
  const schema = offer.dated.get(version);
  if (schema === undefined && hasDateText(json)) {
    throw new OxbowError('mutation-outdated', `The server cannot tell which texts are dates in version ${version} of '${name}'. ` +
      `Call version ${offer.version}, or let the app keep the old schema in \`olderArgs\`.`);
  }
  if (schema === undefined || schema === null) return json;
  const { args, badDates: [path] } = withDates(schema, json);
  if (path === undefined) return args;
  throw badArgs(offer, `${path && `${path}: `}Expected a date with its time zone, such as 2030-01-31T09:00:00Z`);
}

export const badArgs = ({ name }: Offer, issues: string): OxbowError =>
  new OxbowError('args-invalid', `The field \`args\` does not fit the schema of '${name}': ${issues}`);

/** The order of an object's fields does not count, because many languages do not keep it. */
const digestOf = (json: unknown): string => shortHash(JSON.stringify(json, (_, value: unknown) =>
  (isObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value)));
