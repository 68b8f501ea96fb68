/** Passes the commands of `oxbow space import` and `oxbow space rewind` to a space's leader. */
import type { IncomingMessage } from 'node:http';
import { exactJson, isSpaceId, limits, type SpaceId } from '@oxbow/sdk/internal';
import { isImportCommand, type ImportAnswer, type ImportCommand } from '../group/tasks/import-task.js';
import type { RewindAnswer, RewindCommand } from '../group/tasks/rewind-task.js';

export type GiveRewind = (space: SpaceId, command: RewindCommand) => Promise<RewindAnswer>;
export type GiveImport = (space: SpaceId, command: ImportCommand) => Promise<ImportAnswer>;

/** The longest row as JSON within JSON. It still fits into a frame between nodes. */
const BODY_BYTES_MAX = 6 * limits.rowCharsMax;

/** `POST /cluster/space/rewind?name=&at=`. See `RewindCommand` for `trial` and `with-rights`. */
export async function answerRewind(
  { method }: IncomingMessage, query: URLSearchParams, give: GiveRewind,
): Promise<readonly [status: number, answer: RewindAnswer]> {
  const [space, at] = [query.get('name'), query.get('at') ?? ''];
  if (method !== 'POST') return [405, { code: 'method-not-allowed', message: 'Send commands with POST.' }];
  if (!isSpaceId(space)) return [400, { code: 'bad-space', message: `'${space ?? ''}' is not a valid space name.` }];
  if (!/^\d+$/.test(at) || !Number.isSafeInteger(Number(at))) {
    return [400, { code: 'bad-moment', message: 'Give `at` in microseconds since 1970.' }];
  }
  const answer = await give(space, {
    atUs: Number(at), isTrial: query.has('trial'), withRights: query.has('with-rights'),
  });
  return ['code' in answer ? 409 : 200, answer];
}

/** `POST /cluster/space/import?name=`. */
export async function answerImport(
  request: IncomingMessage, space: string | null, give: GiveImport,
): Promise<readonly [status: number, answer: ImportAnswer]> {
  if (request.method !== 'POST') return [405, { code: 'method-not-allowed', message: 'Send commands with POST.' }];
  if (!isSpaceId(space)) return [400, { code: 'bad-space', message: `'${space ?? ''}' is not a valid space name.` }];
  const command = await jsonIn(request);
  if (!isImportCommand(command)) return [400, { code: 'bad-request', message: 'This is no request of `oxbow space import`.' }];
  const answer = await give(space, command);
  return ['code' in answer ? 409 : 200, answer];
}

/** Returns undefined if the body is too long. */
export async function bodyOf(
  request: AsyncIterable<Buffer>, bytesMax: number,
): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request) {
    bytes += chunk.length;
    if (bytes <= bytesMax) chunks.push(chunk);
  }
  return bytes > bytesMax ? undefined : Buffer.concat(chunks);
}

/** Undefined: the body is too long, or no JSON. */
async function jsonIn(request: AsyncIterable<Buffer>): Promise<unknown> {
  const body = await bodyOf(request, BODY_BYTES_MAX);
  try {
    return body && exactJson(body.toString());
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
