import { describe, expect, it } from 'vitest';
import type { SpaceId } from '../data/ids.js';
import { frameCharsMax } from '../data/limits.js';
import { FRAMES } from '../wire/frames.js';
import { SLICE_KEPT_MS, SliceReceiver, SliceSender } from './slices.js';

const prose = (words: number): string =>
  Array.from({ length: words }, (_, at) => `"${Math.imul(at, 0x2c1b3c6d).toString(36)}😀`).join('');
const frameOf = (kind: string, text: string, id = 1): string => JSON.stringify({ kind, space: 'team', id, text });
const sliceOf = (fields: object): string => JSON.stringify({ kind: 'slice', space: 'team', index: 0, ...fields });
const LONG = prose(30_000);

/** Sends the frame over a new link, which breaks after so many chars. */
function carry(receiver: SliceReceiver, frame: string, charsMax = Infinity) {
  const sender = new SliceSender();
  sender.onAsked(receiver.ask());
  let chars = 0;
  for (const slice of sender.slice(frame)?.frames ?? []) {
    if ((chars += slice.length) > charsMax) break;
    const reception = receiver.take(slice, 0);
    if (reception.kind === 'whole') return { chars, isRight: reception.frame === frame };
  }
  return undefined;
}

describe('a long frame', () => {
  it.each([['varied', LONG], ['uniform', 'a'.repeat(300_000)]])('of %s text arrives over links that each carry a third, and leaves nothing behind', (_, text) => {
    const [receiver, frame] = [new SliceReceiver(), frameOf('updates', text)];
    const arrival = [1, 2, 3, 4, 5].findIndex(() => carry(receiver, frame, frame.length / 3)?.isRight);
    expect(arrival).toBeGreaterThan(0);
    expect(receiver.chars).toBe(0);
  });

  it('is sliced if flow control counts its kind', () => {
    for (const [kind, rule] of Object.entries(FRAMES)) {
      expect(new SliceSender().slice(frameOf(kind, LONG)) !== undefined, kind).toBe('isCounted' in rule);
    }
  });

  it('with a result costs little on the next link, even with another head and a new row', () => {
    const receiver = new SliceReceiver();
    carry(receiver, frameOf('answer', LONG));
    const again = carry(receiver, frameOf('answer', `a new row ${LONG}`, 1_000));
    expect(again?.isRight).toBe(true);
    expect(again?.chars).toBeLessThan(LONG.length / 5);
  });
});

describe('the receiver of slices', () => {
  it.each<[string, (receiver: SliceReceiver) => void]>([
    ['when their space is forgotten', (receiver) => receiver.forget('team' as SpaceId)],
    ['after ten minutes', (receiver) => receiver.expire(SLICE_KEPT_MS)],
  ])('drops them %s', (_, drop) => {
    const receiver = new SliceReceiver();
    carry(receiver, frameOf('commits', LONG), 100_000);
    receiver.expire(SLICE_KEPT_MS - 1);
    expect(receiver.chars).toBeGreaterThan(0);
    drop(receiver);
    expect(receiver.chars).toBe(0);
  });

  it('holds a bounded amount, however many frames are begun', () => {
    const receiver = new SliceReceiver();
    for (let at = 0; at < 500; at++) receiver.take(sliceOf({ text: `${at}`.padEnd(24_000) }), 0);
    expect(receiver.chars).toBeLessThanOrEqual(2 * frameCharsMax);
  });

  it('makes no frame of slices that are out of order, unknown, or from another space', () => {
    const receiver = new SliceReceiver();
    carry(receiver, frameOf('commits', LONG), 100_000);
    const { hashes: [hash] } = JSON.parse(receiver.ask());
    for (const fields of [{ hash, index: 1 }, { hash: 'unknown' }, { hash, space: 'other' }]) {
      expect(receiver.take(sliceOf(fields), 0)).toEqual({ kind: 'gap' });
    }
  });

  it('refuses tiny slices, slices within slices, and a frame without end', () => {
    const receiver = new SliceReceiver();
    expect(() => receiver.take(sliceOf({ text: 'a' }), 0)).toThrow('is too short');
    expect(() => receiver.take(sliceOf({ text: sliceOf({}), isLast: true }), 0)).toThrow('can be sliced');
    expect(() => {
      for (let index = 0; index < 200; index++) receiver.take(sliceOf({ index, text: 'a'.repeat(24_000) }), 0);
    }).toThrow('makes the frame too long');
  });
});
