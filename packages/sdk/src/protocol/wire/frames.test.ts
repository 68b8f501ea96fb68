import { expect, test } from 'vitest';
import { decodeMessage } from './codec.js';
import { FRAMES, kindOf, ruleOf, type FrameKind } from './frames.js';
import { isCounted, type Message } from './message.js';

const kinds = Object.keys(FRAMES) as FrameKind[];

test('`decodeMessage` knows exactly the kinds without a feature, and both agree on flow control', () => {
  const complaintAbout = (kind: string): string => {
    try {
      return decodeMessage(JSON.stringify({ kind })).kind;
    } catch (error) {
      return String(error);
    }
  };
  const known = kinds.filter((kind) => complaintAbout(kind) !== complaintAbout('nonsense'));
  expect(known).toEqual(kinds.filter((kind) => ruleOf(kind).feature === undefined));
  expect(known.filter((kind) => isCounted(kind as Message['kind']))).toEqual(known.filter((kind) => ruleOf(kind).isCounted));
});

test.each(['', '{"kind":"', '{"kind":"constructor"}', '{"kind":"__proto__"}', '{"space":"a","kind":"open"}', '{"kind":"opens"}'])(
  'the frame %j has no known kind', (frame) => expect(kindOf(frame)).toBeUndefined());
