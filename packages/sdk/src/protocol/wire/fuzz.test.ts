/**
 * Whatever a decoder gets, it throws nothing but an `OxbowError`, does not take long, and changes
 * nothing outside of the message.
 */
import { describe, expect, it } from 'vitest';
import { runs, SEED } from '../../../../../test/chance.js';
import { readBundle, writeBundle } from '../exchange/bundle.js';
import {
  appliedEntry, checksum, decodeBatch, decodeCertificate, decodeEntry, decodeMessage,
  decodePeerMessage, decodeRevocations, decodeRows, decodeUpdate, encodeBatch, encodeCertificate,
  encodeEntry, encodeMessage, encodePeerMessage, encodeRows, encodeUpdate, encodeVouched, Exchange,
  OxbowError, readBatch,
  type Message, type PeerMessage, type Wants,
} from '../index.js';
import {
  decodeOthers, decodePresence, decodeStampedTabs, encodeOthers, encodePresence,
} from '../presence/frames.js';
import { SPACE } from '../testing/exchange-pair.js';
import { mutate, randomFrame, seededChance } from '../testing/mutate.js';
import { NaiveHolder } from '../testing/naive-holder.js';
import { bare, entry, messages, plainUpdate, rejected, richUpdate, S } from '../testing/sample.js';
import {
  decodeHeadsAnswer, decodeHeadsQuestion, encodeHeadsAnswer, encodeHeadsQuestion,
} from './heads.js';
import {
  decodeListAnswer, decodeListQuestion, encodeListAnswer, encodeListQuestion,
} from './listing.js';
import { decodeNote } from './snapshot-note.js';

interface Target {
  readonly name: string;
  readonly seeds: readonly string[];
  /** Decodes the text and encodes the result again. */
  readonly again: (text: string) => string;
}

const holder = new NaiveHolder('s', 'h1');
for (let i = 0; i < 6; i++) holder.write({ i, when: new Date(i) });
holder.commit(3);
const bundle = writeBundle(SPACE, holder);
holder.trim(3);
const wholeBundle = writeBundle(SPACE, holder);

const { replica } = plainUpdate.id;
const certificate = encodeCertificate({
  app: 'app', space: S, replica, key: 'key', user: 'ann', right: 'rw', rights: 'sealed', appVersion: 1,
  issuedAt: 5, endsAt: 9, mayVouch: true,
});
const signed = { text: encodeUpdate(plainUpdate), signature: 'signature', history: 'h1', afterAt: 7 };
const peerMessages: readonly PeerMessage[] = [
  { kind: 'certify', key: 'key', signature: 'signature' },
  { kind: 'certificate', text: certificate, signature: 'signature' },
  { kind: 'signed-updates', space: S, updates: [signed, { text: signed.text }] },
  { kind: 'signed-commits', space: S, history: 'h1', entries: [{ text: encodeEntry(entry), signature: 'signature' }] },
  { kind: 'refused', space: S, signatures: ['signature'] },
  { kind: 'unsigned', space: S, csn: 3 },
  { kind: 'members', spaces: ['tag'], isAlone: true },
  { kind: 'withheld', space: S, why: 'too-far-behind' },
  { kind: 'digests', space: S, digests: [{ replica, from: 2, to: 5, hash: 'ab12' }] },
  { kind: 'rival', space: S, update: signed },
  { kind: 'hand-over', space: S, user: 'ann', signature: 'signature' },
  { kind: 'taken', space: S, vector: { [replica]: 4 } },
  { kind: 'taken', space: S, vector: { [replica]: 4 }, madeAt: { [replica]: 1_700 } },
  { kind: 'marker', space: S, id: 'x7' },
  { kind: 'note', space: S, id: 'x7', replica, text: '{}', signature: 'signed' },
  { kind: 'present', space: S, replicas: [replica] },
  { kind: 'signal', space: S, from: replica, to: replica, text: 'o' },
  { kind: 'address', space: S, replica, text: 'here' },
  { kind: 'signed-presence', space: S, replica, text: '{}', signature: 'signed' },
  { kind: 'file-ask', space: S, serial: 1, id: 'oxfile:5:00', piece: 'list', from: 0 },
  { kind: 'file-ask', space: S, serial: 2, id: 'oxfile:9:ff', piece: 3, from: 24_576 },
  { kind: 'file-slice', serial: 1, text: 'AAEC' },
  { kind: 'file-slice', serial: 2 },
];

const targets: readonly Target[] = [
  {
    name: 'decodeHeadsQuestion',
    seeds: [
      encodeHeadsQuestion(1, { turn: 2, pattern: 'cal/*', mark: { serial: 3, at: 4 }, ends: true }),
      '{"kind":"watch","id":1,"turn":2,"pattern":"-","list":{"edit":1,"add":["a","b"],"drop":["c"]}}',
    ],
    again: (text) => encodeHeadsQuestion(...decodeHeadsQuestion(text)),
  },
  {
    name: 'decodeHeadsAnswer',
    seeds: [
      ...[{ serial: 1, at: 2, held: [S] }, { serial: 1, code: 'x' }].map((mark) => encodeHeadsAnswer(
        1, { turn: 2, history: 'h1', heads: [[S, 3]], isListed: true, asks: false, mark })),
      encodeHeadsAnswer(2, { code: 'x' }),
    ],
    again: (text) => encodeHeadsAnswer(...decodeHeadsAnswer(text)),
  },
  {
    name: 'decodeListQuestion',
    seeds: [encodeListQuestion(1, { pattern: 'cal/*', after: 'cal/ann', limit: 9, resumes: true })],
    again: (text) => encodeListQuestion(...decodeListQuestion(text)),
  },
  {
    name: 'decodeListAnswer',
    seeds: [encodeListAnswer(1, { names: [S], isEnd: true }), encodeListAnswer(2, { code: 'x' })],
    again: (text) => encodeListAnswer(...decodeListAnswer(text)),
  },
  {
    name: 'decodePresence',
    seeds: [encodePresence({ space: S, tabs: [[0, '"a"'], [2, '{}']], read: 9, has: 3 })],
    again: (text) => encodePresence(decodePresence(text)),
  },
  {
    name: 'decodeOthers',
    seeds: [
      encodeOthers({ space: S, code: 'x' }),
      encodeOthers({
        space: S, version: 2, isWhole: false, more: 1,
        entries: [[replica, 0, 'ann', '"a"'], [replica, 1, null, null]],
      }),
    ],
    again: (text) => encodeOthers(decodeOthers(text)),
  },
  {
    name: 'decodeStampedTabs', seeds: [JSON.stringify({ stamp: 5, tabs: [[0, '"a value that is long enough to survive some damage"']] })],
    again: (text) => JSON.stringify(decodeStampedTabs(text)),
  },
  {
    name: 'decodeNote',
    seeds: [JSON.stringify({
      history: 'h1', csn: 3, hasServer: false, isSaved: true, doubted: { [replica]: 2 },
      tentative: [{ replica, from: 1, to: 4 }], links: [{ replica, user: 'ann', why: 'not-certified' }],
    })],
    again: (text) => JSON.stringify(decodeNote(text)),
  },
  {
    name: 'decodePeerMessage', seeds: peerMessages.map(encodePeerMessage),
    again: (text) => encodePeerMessage(decodePeerMessage(text)),
  },
  {
    name: 'decodeCertificate',
    seeds: [
      certificate,
      encodeVouched({ text: certificate, signature: 'signature' }, { replica, key: 'key', user: 'bob' }, 'consent'),
    ],
    again: (text) => {
      const { vouched, ...decoded } = decodeCertificate(text);
      return vouched ? encodeVouched(vouched.signed, decoded, vouched.consent) : encodeCertificate(decoded);
    },
  },
  {
    name: 'decodeRevocations',
    seeds: [JSON.stringify({ madeAt: 4, revoked: [{ user: 'ann', before: 3 }, { replica, before: 2 }] })],
    again: (text) => JSON.stringify(decodeRevocations(text)),
  },
  {
    name: 'decodeMessage', seeds: messages.map(encodeMessage),
    again: (text) => encodeMessage(decodeMessage(text)),
  },
  {
    name: 'decodeEntry', seeds: [entry, rejected, bare].map(encodeEntry),
    again: (text) => encodeEntry(decodeEntry(text)),
  },
  {
    name: 'decodeUpdate', seeds: [plainUpdate, richUpdate].map(encodeUpdate),
    again: (text) => encodeUpdate(decodeUpdate(text)),
  },
  {
    name: 'decodeBatch', seeds: [encodeBatch([{ space: S, entries: [entry, rejected] }])],
    again: (text) => encodeBatch(decodeBatch(text)),
  },
  {
    name: 'readBatch', seeds: [encodeBatch([{ space: S, entries: [entry, rejected] }])],
    again: (text) => {
      const batches = readBatch(text);
      for (const { entries } of batches) entries.map(appliedEntry);
      return encodeBatch(batches);
    },
  },
  {
    name: 'decodeRows',
    seeds: ['[["s:a",{"a":1}]]', '[["s:a",{"a":null},{"values":{"a":["undefined"]},"v":1}]]'],
    again: (text) => encodeRows(decodeRows(text)),
  },
  {
    name: 'readBundle', seeds: [bundle, wholeBundle],
    again: (text) => {
      const reader = new NaiveHolder('c');
      readBundle(text, reader);
      return writeBundle(SPACE, reader);
    },
  },
];

/**
 * Damages one line of a bundle, and computes the checksum in the last line again. So only the
 * decoder of the damaged line can notice the damage.
 */
function resealed(random: () => number, valid: string): string {
  const lines = valid.trimEnd().split('\n').slice(0, -1);
  const victim = Math.floor(random() * lines.length);
  const mutated = lines.with(victim, mutate(random, lines[victim] ?? '').replaceAll('\n', ' '));
  const body = [...mutated, ''].join('\n');
  return `${body}${JSON.stringify({ lines: mutated.length, checksum: checksum(body) })}\n`;
}

const prototypes =
  [Object.prototype, Array.prototype, Map.prototype, Set.prototype, Date.prototype];
const shapeOf = (): string =>
  prototypes.map((prototype) => Object.getOwnPropertyNames(prototype).join()).join(';');

/**
 * Whether the input was refused with a proper error, or understood. If it was understood, it must
 * survive encoding and decoding.
 */
function outcome(target: Target, text: string): 'refused' | 'understood' {
  let once: string;
  try {
    once = target.again(text);
  } catch (error) {
    if (error instanceof OxbowError && error.code !== 'invariant') return 'refused';
    throw error;
  }
  expect(target.again(once)).toBe(once);
  return 'understood';
}

function strayHolder(): NaiveHolder {
  const stray = new NaiveHolder('s', 'h1');
  for (let i = 0; i < 4; i++) stray.write({ i });
  stray.commit(2);
  stray.trim(1);
  return stray;
}

/** Randomly changed messages that can still be decoded. */
function strayMessages(random: () => number): Message[] {
  const strays = [...messages];
  for (let i = 0; strays.length < runs(3000); i++) {
    try {
      const valid = encodeMessage(messages[i % messages.length] ?? { kind: 'ping' });
      strays.push(decodeMessage(mutate(random, valid)));
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
    }
  }
  return strays;
}

function fuzz(
  target: Target, inputs: number, make: (random: () => number, valid: string) => string,
): { refused: number; understood: number } {
  const random = seededChance(SEED);
  const counts = { refused: 0, understood: 0 };
  for (let i = 0; i < inputs; i++) {
    const valid = target.seeds[i % target.seeds.length] ?? '';
    const text = make(random, valid);
    try {
      counts[outcome(target, text)] += 1;
    } catch (error) {
      throw new Error(`input ${i}: ${text.slice(0, 2000)}`, { cause: error });
    }
  }
  return counts;
}

describe('decoders with random input', () => {
  const before = shapeOf();

  for (const target of targets) {
    const inputs = runs(target.name === 'decodeMessage' ? 40_000 : 7_000);
    it(`${target.name} reads ${inputs} damaged inputs and throws only proper errors`, () => {
      const counts = fuzz(target, inputs, mutate);
      expect(counts.refused).toBeGreaterThan(inputs / 4);
      if (target.name !== 'readBundle') expect(counts.understood).toBeGreaterThan(inputs / 50);
      expect(shapeOf()).toBe(before);
    });

    it(`${target.name} reads ${runs(2000)} inputs of noise and throws only proper errors`, () => {
      fuzz(target, runs(2000), randomFrame);
      expect(shapeOf()).toBe(before);
    });
  }

  it(`readBundle returns ${runs(7000)} damaged bundles or refuses them with an error code`, () => {
    const target = targets.find(({ name }) => name === 'readBundle');
    if (target === undefined) throw new Error('no such target');
    const counts = fuzz(target, runs(7000), resealed);
    expect(counts.refused).toBeGreaterThan(runs(1000));
    expect(counts.understood).toBeGreaterThan(runs(100));
  });

  it(`an exchange survives ${runs(200) * 50} messages that do not fit its state`, () => {
    const random = seededChance(SEED);
    const strays = strayMessages(random);
    for (let round = 0; round < runs(200); round++) {
      const wants: Wants = round % 2 === 0 ? 'all' : 'updates';
      const exchange = new Exchange({
        space: S, holder: strayHolder(), wants, out: (message) => encodeMessage(message).length,
      });
      exchange.start();
      for (let i = 0; i < 50; i++) {
        const stray = strays[Math.floor(random() * strays.length)];
        if (stray !== undefined && 'space' in stray && stray.space !== undefined) {
          // reason: the message has a space, so it is a message of one.
          exchange.onMessage(stray as Parameters<Exchange['onMessage']>[0], 100);
        }
        exchange.pump(1000);
        if (random() < 0.1) exchange.beat();
      }
    }
  });

  it('the same seed gives the same inputs', () => {
    const inputs = (): string[] => {
      const random = seededChance(SEED);
      return messages.map((message) => mutate(random, encodeMessage(message)));
    };
    expect(inputs()).toEqual(inputs());
  });
});
