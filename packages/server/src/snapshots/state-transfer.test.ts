import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { runs } from '../../../../test/chance.js';
import { play } from '../space/testing/travel-bench.js';
import { checkTransferLimits, transferLimits } from './limits.js';
import { StateFetch, type FetchOutputs } from './state-fetch.js';
import {
  decodeStateMessage, encodeStateMessage, refusalCodes, type StateMessage,
} from './state-message.js';
import { StateOffer, type OfferOutputs } from './state-offer.js';

const folder = new URL('./transcripts/', import.meta.url);
// To write the transcripts anew after a change of the protocol, run: TRANSCRIPTS=write npx vitest
// run packages/server/src/snapshots/state-transfer.test.ts
const isWriting = process.env['TRANSCRIPTS'] === 'write';

describe('copying all data to another server sends the same messages as in the example transcript', () => {
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.txt')).sort()) {
    test(file.replace('.txt', '').replaceAll('-', ' '), () => {
      const path = new URL(file, folder);
      const written = readFileSync(path, 'utf8');
      const played = play(written);
      if (isWriting) writeFileSync(path, played);
      else expect(played).toBe(written);
    });
  }
});

const bytes = (maxLength: number): fc.Arbitrary<Uint8Array> => fc.uint8Array({ maxLength });
const count = fc.nat(2 ** 31);
const messages: fc.Arbitrary<StateMessage> = fc.oneof(
  fc.record({
    kind: fc.constant('fetch' as const), fetch: count, cluster: fc.string({ maxLength: 40 }), atLeast: count,
    resume: fc.option(fc.record({ snapshot: fc.string({ maxLength: 40 }), cursor: bytes(64) }), { nil: undefined }),
  }),
  fc.record({
    kind: fc.constant('head' as const), fetch: count, snapshot: fc.string({ maxLength: 40 }), slot: count,
    base: fc.string({ maxLength: 9_000 }), bytes: count, isResumed: fc.boolean(),
  }),
  fc.record({
    kind: fc.constant('chunk' as const), fetch: count, number: count, checksum: fc.nat(2 ** 32 - 1),
    next: fc.option(bytes(64), { nil: undefined }), bytes: bytes(500),
  }),
  fc.record({ kind: fc.constant('digest' as const), fetch: count, hex: fc.string({ maxLength: 64 }) }),
  fc.record({ kind: fc.constant('written' as const), fetch: count, upTo: count }),
  fc.record({ kind: fc.constantFrom('alive' as const, 'end' as const), fetch: count }),
  fc.record({ kind: fc.constant('refused' as const), fetch: count, code: fc.constantFrom(...refusalCodes) }),
);

test('a message is the same after encoding and decoding', async () => {
  await fc.assert(fc.property(messages, (message) => {
    expect(decodeStateMessage(encodeStateMessage(message))).toEqual(message);
  }), { numRuns: runs(2_000) });
});

test('any bytes are either a valid message, or refused with the error bad-message', async () => {
  const mutated = fc.tuple(messages, fc.nat(), fc.nat(255)).map(([message, at, value]) => {
    const encoded = encodeStateMessage(message);
    encoded[at % encoded.length] = value;
    return at % 3 === 0 ? encoded.subarray(0, at % encoded.length) : encoded;
  });
  await fc.assert(fc.property(fc.oneof(bytes(200), mutated), (source) => {
    try {
      decodeStateMessage(source);
    } catch (error) {
      expect(error).toMatchObject({ code: 'bad-message' });
    }
  }), { numRuns: runs(20_000) });
});

test('whatever messages the other server sends, both sides keep to their limits', async () => {
  const said = fc.array(fc.tuple(messages, fc.constantFrom('x', 'y'), fc.nat(3_000)), { maxLength: 60 });
  await fc.assert(fc.property(said, (steps) => {
    let now = 0;
    let reading = 0;
    let opened = 0;
    const fetch = new StateFetch({ cluster: 'k', limits: transferLimits }, silentFetch());
    const offer = new StateOffer({ cluster: 'k', incarnation: 'i', limits: transferLimits }, {
      ...silentOffer(),
      openSnapshot: () => (opened += 1),
      closeSnapshot: () => (opened -= 1),
      readSnapshot: () => (reading += 1),
    });
    fetch.start('x', 5, now);
    for (const [message, from, wait] of steps) {
      now += wait;
      // reason: a changed number does not change the type. With a small number, many of these
      // messages belong to the running copy.
      const aimed = { ...message, fetch: message.fetch % 3 } as StateMessage;
      fetch.received(from, aimed, now);
      offer.received(from, aimed.kind === 'fetch' ? { ...aimed, cluster: 'k' } : aimed, now);
      offer.opened(opened, { slot: 9, cluster: 'k', bytes: 1, base: '' }, undefined, now);
      fetch.importing(message.fetch % 3, undefined, now);
      fetch.tick(now);
      offer.tick(now);
    }
    expect(opened).toBeLessThanOrEqual(2);
    expect(reading).toBeLessThanOrEqual(steps.length);
  }), { numRuns: runs(500) });
});

test('a copy that begins before the servers are connected is asked for again at once', () => {
  const sent: number[] = [];
  const fetch = new StateFetch({ cluster: 'k', limits: transferLimits }, {
    ...silentFetch(), send: (_, message) => sent.push(message.fetch),
  });
  fetch.start('x', 5, 0);
  fetch.linked('x', 10);
  expect(sent).toEqual([1, 2]);
});

test('a copy of which nothing has arrived ends soon if the other server is gone', () => {
  const ends: string[] = [];
  const fetch = new StateFetch({ cluster: 'k', limits: transferLimits }, {
    ...silentFetch(), fetched: (from, _, why) => ends.push(`${from} ${why}`),
  });
  fetch.start('x', 5, 0);
  fetch.cut('x', 10);
  fetch.tick(transferLimits.retryMs);
  expect(ends).toEqual([]);
  fetch.tick(transferLimits.retryMs + 10);
  expect(ends).toEqual(['x no-link']);
});

test('limits that contradict each other are refused', () => {
  expect(() => checkTransferLimits({ ...transferLimits, holdMs: 1 })).toThrow('a snapshot is held');
  expect(() => checkTransferLimits({ ...transferLimits, chunksInFlightMax: 1 })).toThrow('while another is written');
});

function silentFetch(): FetchOutputs {
  return {
    send: () => undefined, openImport: () => undefined, writeImport: () => undefined,
    finishImport: () => undefined, abortImport: () => undefined, fetched: () => undefined, log: () => undefined,
  };
}

function silentOffer(): OfferOutputs {
  return {
    send: () => undefined, openSnapshot: () => undefined, readSnapshot: () => undefined,
    digestSnapshot: () => undefined, closeSnapshot: () => undefined, damaged: () => undefined, log: () => undefined,
  };
}
