import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { FairMemory } from '../clients/fair-memory.js';
import { refusable, type Reply } from './reply.js';
import { Responder, type Respond } from './responder.js';

const BYTES_MAX = 100_000;
const NOTHING: Reply = { status: 202, body: undefined };
const replyOf = (bytes: number): Reply => refusable({ status: 200, body: ['x'.repeat(bytes - 4)] });

/** A request whose caller reads only when the test says so. */
function requestOf(user: string, memory: FairMemory) {
  const seen = { status: 0, text: '', isCut: false, isEnded: false, read: (): void => undefined };
  const responder = new Responder(user, memory, {
    bytesOf: ({ length }) => length,
    send: (reply) => Object.assign(seen, reply, { isEnded: true }),
    sendPiece: (text, read) => Object.assign(seen, { text: seen.text + text, read }),
    endPieces: (text) => Object.assign(seen, { text: seen.text + text, isEnded: true }),
    cut: () => Object.assign(seen, { text: '', isCut: true }),
  });
  return { seen, responder };
}

it('unread answers never exceed the memory, and one user never keeps out the only answer of another', async () => {
  const size = fc.integer({ min: 5_000, max: BYTES_MAX / 2 });
  await fc.assert(fc.property(fc.array(fc.tuple(fc.boolean(), size), { size: 'medium' }), (steps) => {
    const memory = new FairMemory(BYTES_MAX);
    const greedy: ReturnType<typeof requestOf>[] = [];
    let modest: ReturnType<typeof requestOf> | undefined;
    for (const [isGreedy, bytes] of steps) {
      const request = requestOf(isGreedy ? 'greedy' : 'modest', memory);
      if (isGreedy) greedy.push(request);
      else {
        modest?.responder.closed();
        modest = request;
      }
      request.responder.send(replyOf(bytes));
      const unread = [...greedy, modest].reduce((sum, one) => sum + (one?.seen.status === 200 ? one.seen.text.length : 0), 0);
      expect(unread).toBeLessThanOrEqual(BYTES_MAX);
      expect(memory.bytes).toBe(unread);
      if (modest !== undefined) expect(modest.seen).toMatchObject({ status: 200, isCut: false });
    }
    for (const one of [...greedy, modest]) one?.responder.closed();
    expect(memory.bytes).toBe(0);
  }));
});

describe('a list of replies', () => {
  function listOf(replies: readonly Reply[]) {
    const memory = new FairMemory(BYTES_MAX);
    const request = requestOf('ann', memory);
    const begun: number[] = [];
    request.responder.sendList(replies.map((reply, at) => (respond: Respond) => {
      begun.push(at);
      respond(reply);
    }), NOTHING);
    return { ...request, memory, begun };
  }

  it('may be larger than the memory, because each reply waits for the reader', () => {
    const large = replyOf(40_000);
    const { seen, memory, begun } = listOf([NOTHING, large, large, NOTHING, large]);
    expect([begun, memory.bytes]).toEqual([[0, 1], 40_000]);
    while (!seen.isEnded) seen.read();
    expect(JSON.parse(seen.text)).toEqual([large.body, large.body, large.body]);
  });

  it('does no more work when its caller has left', () => {
    const { seen, responder, memory, begun } = listOf([replyOf(40_000), replyOf(40_000)]);
    responder.closed();
    seen.read();
    expect([begun, memory.bytes, seen.isEnded]).toEqual([[0], 0, true]);
  });

  it('is not sent if no reply has a body', () => {
    expect(listOf([NOTHING, NOTHING]).seen).toMatchObject({ status: 202, text: '' });
  });
});
