/** Uses the routes for files as a client does, and also as no correct client would. */
import { createHash, createHmac } from 'node:crypto';
import {
  fileIdOf, fileRules, filesUrlOf, fileTarget, readTicket, signableFile, TICKET_QUESTION,
  type FileId, type FileRequest, type Piece, type SpaceId, type Ticket, type Upload,
} from '@oxbow/sdk/internal';
import type { RawClient } from './raw-client.js';

export interface CutFile {
  readonly id: FileId;
  readonly bytes: Buffer;
  readonly list: Buffer;
  readonly chunks: readonly Buffer[];
}

const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

export function cutFile(bytes: Buffer, chunkBytes = fileRules({}).chunkBytes): CutFile {
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, at) =>
    bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes));
  const list = Buffer.concat(chunks.map(sha256));
  return { id: fileIdOf(bytes.length, sha256(list)), bytes, list, chunks };
}

export type Wanted = Omit<FileRequest, 'grant' | 'signature'>;

export function signedTarget({ grant, key }: Ticket, method: 'GET' | 'POST', wanted: Wanted): string {
  const signature = createHmac('sha256', key).update(signableFile(method, wanted.id)).digest('hex');
  return fileTarget({ ...wanted, grant, signature });
}

let lastQuestion = 1_000;

/** Rejects with the code of a refusal. */
export async function ticketOf(client: RawClient, space: string): Promise<Ticket> {
  const id = ++lastQuestion;
  const answer = Promise.race([
    client.next('barrier-at', (one) => one.id === id),
    client.next('barrier-failed', (one) => one.id === id),
  ]);
  client.send({ kind: 'barrier', space: space as SpaceId, id, past: TICKET_QUESTION });
  const message = await answer;
  const ticket = readTicket(message.past);
  if (ticket === undefined) throw new Error('code' in message ? message.code : 'no ticket');
  return ticket;
}

export class FileClient {
  readonly ticket: Ticket;
  readonly #base: string;

  constructor(linkUrl: string, ticket: Ticket) {
    this.ticket = ticket;
    this.#base = filesUrlOf(linkUrl);
  }

  url(wanted: Wanted, method: 'GET' | 'POST' = 'GET'): string {
    return this.#base + signedTarget(this.ticket, method, wanted);
  }

  post(id: FileId, piece: Piece, bytes: Uint8Array | undefined): Promise<Response> {
    return fetch(this.url({ id, piece }, 'POST'), { method: 'POST', body: Uint8Array.from(bytes ?? []) });
  }

  /** Rejects with the code of a refusal. */
  async postList({ id, list }: CutFile): Promise<Upload> {
    return await (await accepted(this.post(id, 'list', list))).json() as Upload;
  }

  async upload(file: CutFile): Promise<void> {
    for (let { state, missing } = await this.postList(file); state !== 'stored';) {
      await Promise.all(missing.map((n) => accepted(this.post(file.id, n, file.chunks[n]))));
      ({ state, missing } = await this.postList(file));
    }
  }

  async download(id: FileId, piece?: Piece): Promise<Buffer> {
    return Buffer.from(await (await accepted(fetch(this.url({ id, piece })))).arrayBuffer());
  }
}

/** The status and the code of a refusal. */
export async function refusalOf(answer: Response | Promise<Response>): Promise<string> {
  const response = await answer;
  const { code } = await response.json() as { code: string };
  return `${response.status} ${code}`;
}

async function accepted(answer: Promise<Response>): Promise<Response> {
  const response = await answer;
  if (!response.ok) throw new Error(await refusalOf(response));
  return response;
}
