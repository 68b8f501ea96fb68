/** What a caller gets: a status and a body of plain JSON. */
import { withTypes, type Value } from '@oxbow/sdk/internal';
import { RIGHT_ENDED } from '../clients/refused.js';

/** Why a request has failed. `code` is one of docs/errors.md. */
export interface Problem {
  readonly code: string;
  readonly message: string;
}

export interface Reply {
  readonly status: number;
  /** Undefined: the reply has no body. */
  readonly body: object | undefined;
  /** After how many seconds another attempt makes sense. */
  readonly retryAfterS?: number | undefined;
  /** Replaces a large reply for which there is no memory. It must be true as well. */
  readonly shorter?: Reply | undefined;
}

export interface ReplyText extends Pick<Reply, 'status' | 'retryAfterS'> {
  /** Empty if the reply has no body. */
  readonly text: string;
}

export const textOf = ({ status, body, retryAfterS }: Reply): ReplyText =>
  ({ status, retryAfterS, text: body === undefined ? '' : JSON.stringify(body) });

const QUOTA_USED = 'user-quota-used';

/** Every other code says that the server cannot serve the request now. */
const CODES_BY_STATUS: Readonly<Record<number, readonly string[]>> = {
  400: ['bad-request', 'args-invalid', 'mutation-outdated', 'too-many-spaces', 'history-off', 'history-missing'],
  401: ['token-missing', 'token-invalid', 'token-expired'],
  403: ['forbidden', RIGHT_ENDED.code, 'origin-refused'],
  404: ['mutation-unknown', 'query-unknown'],
  405: ['method-not-allowed'],
  408: ['body-too-slow'],
  413: ['body-too-large'],
  415: ['content-type-unsupported'],
  422: ['key-reused', 'query-failed', 'query-too-large', 'query-too-slow'],
  429: ['too-many-calls', QUOTA_USED],
  500: ['internal-error', 'body-already-read', 'schema-async'],
};

const STATUSES = new Map(Object.entries(CODES_BY_STATUS)
  .flatMap(([status, codes]) => codes.map((code) => [code, Number(status)] as const)));

export const statusOf = (code: string): number => STATUSES.get(code) ?? 503;

/** The server's own messages for these codes speak to a device. */
const FOR_CALLERS = new Map([
  ['token-missing', 'Send a token in the header Authorization: Bearer TOKEN.'],
  [QUOTA_USED, 'You have written as much as this server takes from one user in an hour. The call was not executed, so repeat it later.'],
]);

export function failure({ code: given, message }: Problem): Reply {
  // A device must tell these two apart, because it has rows to drop. A caller has none.
  const code = given === RIGHT_ENDED.code ? 'forbidden' : given;
  const status = statusOf(code);
  const isPassing = status === 429 || status === 503;
  return {
    status, body: { code, message: FOR_CALLERS.get(code) ?? message },
    ...(isPassing && { retryAfterS: code === QUOTA_USED ? 60 : 1 }),
  };
}

/** Dates, sets and the like become JSON, and the field `types` says where they were. */
export function replyWith(status: number, fields: Readonly<Record<string, Value>>): Reply {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  const { json, types } = withTypes(Object.fromEntries(given));
  return { status, body: types.length === 0 ? json : { ...json, types } };
}

export const NO_ROOM: Problem = {
  code: 'too-many-calls',
  message: "The server's memory for answers is full, and yours take the most. Read them, or ask for less at once, and try again.",
};

/** Marks the reply to a request that has changed nothing, and so can still be refused. */
export const refusable = (reply: Reply): Reply => ({ ...reply, shorter: failure(NO_ROOM) });

export const badRequest = (message: string): Problem => ({ code: 'bad-request', message });

export type JsonObject = Readonly<Record<string, unknown>>;

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
