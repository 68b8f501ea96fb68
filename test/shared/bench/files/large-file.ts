/** A file of any size that takes little memory, and its way to a server and back. */
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request, type IncomingMessage } from 'node:http';
import { json } from 'node:stream/consumers';
import { fileIdOf, type FileId, type Upload } from '@oxbow/sdk/internal';
import type { FileClient } from '../../../../packages/server/src/drivers/testing/file-client.js';

const MIB = 2 ** 20;
/** As many as a device sends at once. */
const AT_ONCE = 4;

const sha256 = (bytes: Uint8Array): Buffer => createHash('sha256').update(bytes).digest();

export class LargeFile {
  readonly id: FileId;
  readonly numbers: readonly number[];
  readonly list: Buffer;
  readonly #base = randomBytes(MIB);

  constructor(readonly mib: number) {
    this.numbers = [...Array(mib).keys()];
    this.list = Buffer.concat(this.numbers.map((number) => sha256(this.chunk(number))));
    this.id = fileIdOf(mib * MIB, sha256(this.list));
  }

  chunk(number: number): Buffer {
    const bytes = Buffer.from(this.#base);
    bytes.writeUInt32BE(number);
    return bytes;
  }

  async upload(client: FileClient): Promise<void> {
    const urlOf = (piece: 'list' | number): string => client.url({ id: this.id, piece }, 'POST');
    for (;;) {
      // reason: the route answers with this type.
      const { state, missing } = await json(await ask(urlOf('list'), this.list)) as Upload;
      if (state === 'stored') return;
      await inLanes(missing, (number) => ask(urlOf(number), this.chunk(number)));
    }
  }

  /** Gets the file in one request, as a link to it does, and checks every byte. */
  async download(client: FileClient): Promise<void> {
    let [at, wanted] = [0, this.chunk(0)];
    for await (const part of await ask(client.url({ id: this.id }))) {
      for (let rest: Buffer = part; rest.length > 0;) {
        if (at % MIB === 0) wanted = this.chunk(at / MIB);
        const expected = wanted.subarray(at % MIB, at % MIB + rest.length);
        if (!expected.equals(rest.subarray(0, expected.length))) throw new Error(`wrong bytes at ${at}`);
        at += expected.length;
        rest = rest.subarray(expected.length);
      }
    }
    if (at !== this.mib * MIB) throw new Error(`the download has ended after ${at} bytes`);
  }
}

/** With a body, it is a POST. */
export async function ask(url: string, body?: Buffer): Promise<IncomingMessage> {
  const sent = request(url, { method: body === undefined ? 'GET' : 'POST' }).end(body);
  // reason: this is the argument of that event.
  const [answer] = await once(sent, 'response') as [IncomingMessage];
  if ((answer.statusCode ?? 0) < 300) return answer;
  throw new Error(`${answer.statusCode}: ${Buffer.concat(await answer.toArray()).toString()}`);
}

/** Sends a request for each chunk, a few at a time, and reads the answers. */
export async function inLanes(
  numbers: readonly number[], send: (number: number) => Promise<IncomingMessage>,
): Promise<void> {
  const waiting = numbers.values();
  await Promise.all(Array.from({ length: AT_ONCE }, async () => {
    for (const number of waiting) await once((await send(number)).resume(), 'end');
  }));
}
