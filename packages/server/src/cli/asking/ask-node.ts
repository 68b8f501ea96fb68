/** Sends the requests of operators to a running node: to its HTTP routes under `/cluster`. */
import * as http from 'node:http';
import * as https from 'node:https';
import { exactJson, OxbowError } from '@oxbow/sdk/internal';
import { ERROR_TRAILER } from '../../admin/backup-http.js';
import { adminToken, type ProofFlags } from './admin-token.js';
import { isAnswer, type Answer } from './answer.js';
import { nodeUrl } from './node-url.js';

export interface NodeFlags extends ProofFlags {
  readonly url: string;
}

/** The flag of all commands that ask a running node. Both names give `NodeFlags.url`. */
export const URL_FLAG = '--server, --url <url>';

export interface Question {
  readonly path: string;
  /** Default: GET. */
  readonly method?: 'GET' | 'POST';
  /** Bytes are sent as they are, and anything else as JSON. */
  readonly body?: object;
  /** The longest wait for the start of the answer, in ms. */
  readonly waitMs?: number;
}

/**
 * The slowest request is to add a node. It waits until a majority of the nodes has agreed, but not
 * until the new node has its data.
 */
const ANSWER_MS = 30_000;

/** Returns the answer's JSON. Errors: `node-unreachable`, `not-found`, and those of the node. */
export async function askNode<T>(flags: NodeFlags, question: Question): Promise<T> {
  const { status, url, body } = await reach(flags, question);
  const value = await jsonIn(body);
  if (value !== undefined && (isOk(status) || status === 409)) {
    // reason: a node of the same version answers this path with a `T`.
    return value as T;
  }
  throw refusalOf(value, url);
}

/** Returns the bytes of the answer as they arrive. Errors: as `askNode`. */
export async function readNode(
  flags: NodeFlags, question: Question,
): Promise<AsyncIterable<Uint8Array>> {
  const { status, url, body } = await reach(flags, question);
  if (isOk(status)) return untilError(body, url);
  throw refusalOf(await jsonIn(body), url);
}

/** A node that fails in the middle of its answer tells why in a trailer. */
async function* untilError(body: http.IncomingMessage, url: string): AsyncGenerator<Uint8Array> {
  yield* body;
  const error = body.trailers[ERROR_TRAILER];
  if (error !== undefined) throw refusalOf(exactJson(decodeURIComponent(error)), url);
}

interface NodeAnswer {
  readonly status: number;
  readonly url: string;
  readonly body: http.IncomingMessage;
}

const isOk = (status: number): boolean => status >= 200 && status < 300;

async function jsonIn(body: AsyncIterable<Uint8Array>): Promise<unknown> {
  const chunks: Uint8Array[] = [];
  try {
    for await (const chunk of body) chunks.push(chunk);
    return exactJson(Buffer.concat(chunks).toString());
  } catch {
    // The answer is cut off, or comes from something that is no node.
    return undefined;
  }
}

/**
 * `fetch` would give up after five minutes without an answer. A large cluster may need longer to
 * prepare a backup.
 */
function reach(flags: NodeFlags, question: Question): Promise<NodeAnswer> {
  const { path, method = 'GET', waitMs } = question;
  const url = `${nodeUrl(flags.url).replace(/\/(sync\/?)?$/, '')}${path}`;
  const headers = { authorization: `Bearer ${adminToken(flags)}`, te: 'trailers' };
  const signal = waitMs === Infinity ? undefined : AbortSignal.timeout(waitMs ?? ANSWER_MS);
  const { request } = url.startsWith('https:') ? https : http;
  return new Promise((resolve, reject) => {
    const asked = request(url, { method, headers, signal }, (body) =>
      resolve({ status: body.statusCode ?? 0, url, body }));
    asked.on('error', (cause) => {
      const message = `Cannot reach ${new URL(url).origin}: is the node running, and is this its own port?`;
      reject(new OxbowError('node-unreachable', message, { cause }));
    });
    const { body } = question;
    asked.end(body instanceof Uint8Array ? body : body && JSON.stringify(body));
  });
}

function refusalOf(value: unknown, url: string): OxbowError {
  const { code, message } = isAnswer(value) ? value : notFound(url);
  return new OxbowError(code, message);
}

function notFound(url: string): Answer {
  const message = `${url} is no node of Oxbow. A proxy passes on /sync alone: give the address and port of the node itself.`;
  return { code: 'not-found', message };
}
