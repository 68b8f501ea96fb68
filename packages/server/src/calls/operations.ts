/**
 * What a request does, from its JSON to its reply. The routes and the MCP tools both end here, so
 * they cannot differ in what they check or answer.
 */
import {
  CALL_KEY_CHARS_MAX, decodeQueryValue, encodeCall, encodeValue, QUERY_ARGS_CHARS_MAX,
} from '@oxbow/sdk/internal';
import type { EncodedValue, QueryQuestion } from '@oxbow/sdk/internal';
import { keyValue, type AppDefinition } from '@oxbow/sdk/model';
import {
  errorMessage, isSpaceId, limits, LISTED_NAMES_MAX, OxbowError, valueForm,
} from '@oxbow/sdk/protocol';
import type { ReplicaId, SpaceId, Value } from '@oxbow/sdk/protocol';
import { reduceParts } from '@oxbow/sdk/several-spaces';
import { wasStopped, type AppCall, type Ran } from '../space/app-code.js';
import { shortHash } from '../space/call-keys.js';
import type { Call, Called } from './call-link.js';
import type { Caller, Credentials } from './caller.js';
import { withDates } from './json-schema.js';
import { callLimits } from './limits.js';
import type { Offer } from './offers.js';
import { failure, isObject, replyWith, type JsonObject, type Reply } from './reply.js';

type Respond = (reply: Reply) => void;

const KEY = new RegExp(`^[ -~]{1,${CALL_KEY_CHARS_MAX}}$`);
/** The longest ids, so that a call which passes here fits into its frame later. */
const WIDEST = {
  // reason: only the length counts.
  kind: 'call', id: Number.MAX_SAFE_INTEGER, replica: 'x'.repeat(limits.replicaCharsMax) as ReplicaId,
} as const;

export interface OperationsParts {
  readonly app: AppDefinition;
  readonly caller: Caller;
  /** Runs code of the app under the watchdog. */
  readonly runApp: <T>(call: AppCall, run: () => T) => Ran<T>;
}

export class Operations {
  readonly #parts: OperationsParts;
  readonly #caller: Caller;

  constructor(parts: OperationsParts) {
    this.#parts = parts;
    this.#caller = parts.caller;
  }

  mutate(
    who: Credentials, offer: Offer, { body, key }: Record<'body' | 'key', unknown>, respond: Respond,
  ): void {
    const call = reading(() => callOf(offer, body, key), respond);
    if (call === undefined) return;
    this.#caller.call(who, call, (result) =>
      respond('code' in result ? failure(result) : replyTo(result)));
  }

  query(who: Credentials, offer: Offer, body: unknown, respond: Respond): void {
    const request = reading(() => queryIn(offer, body), respond);
    if (request === undefined) return;
    const { spaces, question } = request;
    const ask = (names: readonly SpaceId[]): void =>
      this.#caller.query(who, names, question, (result) => {
        if ('code' in result) return respond(failure(result));
        const reply = reading(() => this.#reduce(offer, names, result.parts), respond);
        if (reply !== undefined) respond(reply);
      });
    if (typeof spaces !== 'string') return ask(spaces);
    const countMax = callLimits.querySpacesMax + 1;
    this.#caller.list(who, { pattern: spaces, after: '', countMax }, (found) => {
      if ('code' in found) respond(failure(found));
      else if (found.names.length === countMax) respond(failure(tooManySpaces()));
      else ask(found.names);
    });
  }

  #reduce({ name }: Offer, [space]: readonly SpaceId[], parts: readonly EncodedValue[]): Reply {
    const { app, runApp } = this.#parts;
    const reduce = (): Value => reduceParts(app, name, parts.map(decodeQueryValue));
    const ran: Ran<Value> = space === undefined || parts.length === 1
      ? { kind: 'done', result: reduce() } : runApp({ what: 'query', space, name }, reduce);
    if (ran.kind === 'stopped') {
      throw new OxbowError('query-too-slow', `The reduce of the query '${name}' ${wasStopped(ran)}`);
    }
    if (ran.result === undefined) return { status: 200, body: { value: null, types: [[['value'], 'undefined']] } };
    try {
      valueForm(ran.result);
    } catch (cause) {
      throw new OxbowError('query-failed', `The query '${name}' has failed: ${errorMessage(cause)}`, { cause });
    }
    return replyWith(200, { value: ran.result });
  }

  /** Lists one page of the spaces that the user may read. */
  listSpaces(who: Credentials, body: unknown, respond: Respond): void {
    const question = reading(() => {
      const { pattern = '*', after = '' } = fieldsIn(body, ['pattern', 'after']);
      if (!isSpaceId(pattern)) throw bad('`pattern` must be the name of a space, or a prefix and *.');
      if (after !== '' && !isSpaceId(after)) throw bad('`after` must be the name of a space.');
      return { pattern, after };
    }, respond);
    if (question === undefined) return;
    this.#caller.list(who, { ...question, countMax: LISTED_NAMES_MAX }, (result) =>
      respond('code' in result ? failure(result)
        : replyWith(200, { spaces: result.names, hasMore: !result.isEnd })));
  }
}

/** Returns undefined if `read` has failed. The request then has its reply. */
function reading<Request>(read: () => Request, respond: Respond): Request | undefined {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    respond(failure(error.code === 'bad-value' ? bad(error.message) : error));
    return undefined;
  }
}

const bad = (message: string): OxbowError => new OxbowError('bad-request', message);

/** An unknown field is refused: a misspelt one, or a key in the wrong place, must not go unseen. */
function fieldsIn(body: unknown, names: readonly string[]): JsonObject {
  const known = names.map((name) => `\`${name}\``).join(', ');
  if (!isObject(body)) throw bad(`Send a JSON object with the fields ${known}.`);
  const unknown = Object.keys(body).find((name) => !names.includes(name));
  if (unknown === undefined) return body;
  throw bad(`The field '${unknown.slice(0, limits.nameCharsMax)}' is unknown. The fields are ${known}.`);
}

function callOf(offer: Offer, body: unknown, key: unknown): Call {
  const { space, args, version = offer.version } = fieldsIn(body, ['space', 'args', 'version']);
  if (!isSpaceId(space)) {
    throw bad(`\`space\` must be the name of a space: 1 to ${limits.spaceCharsMax} ASCII characters without blanks.`);
  }
  if (!Number.isInteger(version) || Number(version) < 1 || Number(version) > offer.version) {
    throw bad(`\`version\` must be a whole number from 1 to ${offer.version}, the version of '${offer.name}' on this server.`);
  }
  if (key !== undefined && (typeof key !== 'string' || !KEY.test(key))) {
    throw bad(`The idempotency key must have 1 to ${CALL_KEY_CHARS_MAX} printable ASCII characters.`);
  }
  const { name } = offer;
  const call = {
    space, name, version: Number(version), args: argsOf(offer, args),
    // The version is left out, so that a repeat is still one after the app was updated.
    key: key === undefined ? undefined : { text: key, digest: digestOf([key, name, args]) },
  };
  if (encodeCall({ ...call, ...WIDEST }).length <= limits.updateCharsMax) return call;
  throw new OxbowError('body-too-large', `The arguments take more than ${limits.updateCharsMax} characters. Send less at once.`);
}

interface QueryRequest {
  /** A text is a pattern. */
  readonly spaces: readonly SpaceId[] | string;
  readonly question: Omit<QueryQuestion, 'space'>;
}

function queryIn(offer: Offer, body: unknown): QueryRequest {
  const { spaces, args: json, at } = fieldsIn(body, ['spaces', 'args', 'at']);
  const args = encodeValue(argsOf(offer, json));
  if (args.json.length + (args.meta?.length ?? 0) > QUERY_ARGS_CHARS_MAX) {
    throw new OxbowError('args-invalid', `The arguments of a query may have at most ${QUERY_ARGS_CHARS_MAX} characters.`);
  }
  const question = { name: offer.name, args, at: at === undefined ? undefined : momentOf(at) };
  // A plain name is no pattern: a space that the user may not read must not look empty.
  if (isSpaceId(spaces)) return { spaces: spaces.endsWith('*') ? spaces : [spaces], question };
  if (!Array.isArray(spaces) || !spaces.every(isSpaceId)) {
    throw bad('`spaces` must be a list with the names of spaces, or a pattern such as team/*.');
  }
  if (spaces.length > callLimits.querySpacesMax) throw tooManySpaces();
  return { spaces: [...new Set(spaces)], question };
}

const tooManySpaces = (): OxbowError => new OxbowError(
  'too-many-spaces', `A query can ask at most ${callLimits.querySpacesMax} spaces. Name fewer, or use a longer prefix.`);

/** Returns microseconds. As in the SDK, a whole number is a date and includes its millisecond. */
function momentOf(at: unknown): number {
  const us = Number.isInteger(at) ? Number(at) * 1_000 + 999 : Math.round(Number(at) * 1_000);
  if (typeof at === 'number' && us >= 0 && Number.isSafeInteger(us)) return us;
  throw bad('`at` must be the `timestamp` of a call, or milliseconds since 1970.');
}

/** The app's schema itself runs at the leader, where the watchdog can stop it. */
function argsOf({ name, args: schema, hasDates }: Offer, json: unknown): Value {
  valueForm(json);
  if (schema === undefined) {
    const isEmpty = (json ?? undefined) === undefined || JSON.stringify(json) === '{}';
    if (!isEmpty) throw new OxbowError('args-invalid', `'${name}' takes no arguments.`);
    return undefined;
  }
  if (!hasDates) return json;
  const { args, badDates: [path] } = withDates(schema, json);
  if (path === undefined) return args;
  throw new OxbowError('args-invalid', `${path || 'args'}: Expected a date with its time zone, such as 2030-01-31T09:00:00Z`);
}

/** The order of an object's fields does not count, because many languages do not keep it. */
const digestOf = (json: unknown): string => shortHash(JSON.stringify(json, (_, value: unknown) =>
  (isObject(value)
    ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1))) : value)));

function replyTo(called: Called): Reply {
  const { outcome, timestampUs } = 'entry' in called ? called.entry : called;
  if (outcome.kind === 'rejected') return replyWith(409, { outcome });
  const timestamp = timestampUs && timestampUs / 1_000;
  if (!('entry' in called)) {
    return replyWith(200, { outcome, timestamp, repeated: called.isRepeat || undefined });
  }
  // The names of the server's own tables begin with a dot.
  const rows = called.entry.effects.filter(({ table }) => !table.startsWith('.'))
    .map(({ table, key, row }) => ({ table, key: keyValue(key), row }));
  return replyWith(200, { outcome, timestamp, rows });
}
