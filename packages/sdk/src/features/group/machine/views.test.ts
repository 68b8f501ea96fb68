import { describe, expect, test } from 'vitest';
import { runs, SEED } from '../../../../../../test/chance.js';
import { OxbowError } from '../../../protocol/index.js';
import { mutate, randomFrame, seededChance } from '../../../protocol/testing/mutate.js';
import {
  ANCESTORS_MAX, readView, signView, VIEW_CHARS_MAX, type SignedView,
} from './view.js';
import { RIVALS_MAX, textsOf, viewsOf, withView, type Views } from './views.js';

let count = 0;
function after(...parents: SignedView[]): SignedView {
  const id = `${++count}`.padStart(36, '0');
  const primary = { user: 'ann', device: 'a' };
  const made = { id, history: id, primary, deputy: { user: 'bob', device: 'b' } };
  return signView(parents.map(({ view }) => view), made, () => 'signature');
}

function later(from: SignedView, steps: number): SignedView {
  return Array.from({ length: steps }).reduce<SignedView>((last) => after(last), from);
}

const at = (own: SignedView, ...met: SignedView[]): Views =>
  met.reduce<Views>(withView, { own, rivals: [] });

describe('views', () => {
  const first = after();

  test('a device follows a later view, also if it has missed those in between', () => {
    const fourth = later(first, 3);
    expect(at(first, fourth)).toEqual({ own: fourth, rivals: [] });
    expect(fourth.view.number).toBe(4);
  });

  test('a device never goes back to an earlier view, also after a reload', () => {
    const views = at(first, later(first, 2));
    const reloaded = viewsOf(textsOf(views));
    expect(reloaded).toEqual(views);
    expect(reloaded && withView(reloaded, first)).toBe(reloaded);
  });

  test('a view with a higher number is a rival if it does not descend from the own one', () => {
    const [left, right] = [after(first), after(first)];
    const far = later(right, 5);
    expect(at(left, right, far, right)).toEqual({ own: left, rivals: [far] });
  });

  test('a split lasts through later views of one side, until a view has both as parents', () => {
    const [left, right] = [after(first), after(first)];
    const next = after(left);
    expect(at(left, right, next)).toEqual({ own: next, rivals: [right] });
    const joined = after(next, right);
    expect(at(left, right, joined)).toEqual({ own: joined, rivals: [] });
    expect(at(right, left, joined)).toEqual({ own: joined, rivals: [] });
  });

  test('the group stays split if both sides end the split at the same time', () => {
    const [left, right] = [after(first), after(first)];
    const [byLeft, byRight] = [after(left, right), after(right, left)];
    expect(at(byLeft, byRight)).toEqual({ own: byLeft, rivals: [byRight] });
  });

  test('a view stops growing, and a device that is too far behind can be fetched', () => {
    const newest = later(first, ANCESTORS_MAX + 1);
    expect(newest.view.ancestors).toHaveLength(ANCESTORS_MAX);
    expect(newest.signed.text.length).toBeLessThan(VIEW_CHARS_MAX / 2);
    expect(at(first, newest).own).toBe(first);
    const joined = after(newest, first);
    expect(at(first, newest, joined)).toEqual({ own: joined, rivals: [] });
  });

  test('a device keeps only so many rivals', () => {
    const rivals = Array.from({ length: 20 }, () => after(first));
    expect(at(after(first), ...rivals).rivals).toHaveLength(RIVALS_MAX);
  });

  test('devices that meet the same views in any order never leave their line of descent', () => {
    const random = seededChance(SEED);
    const pick = (all: readonly SignedView[]): SignedView =>
      all[Math.floor(random() * all.length)] ?? first;
    for (let run = 0; run < runs(50); run++) {
      const all = [first];
      const reach = new Map([[first, new Set([first])]]);
      for (let i = 0; i < 7; i++) {
        const parents = random() < 0.3 ? [pick(all), pick(all)] : [pick(all)];
        const made = after(...parents);
        reach.set(made, new Set([made, ...parents.flatMap((one) => [...reach.get(one) ?? []])]));
        all.push(made);
      }
      let views = at(first);
      for (const met of [...all.map(() => pick(all)), ...all]) {
        const next = withView(views, met);
        expect(reach.get(next.own)?.has(views.own)).toBe(true);
        views = next;
      }
      // One view over the own one and its rivals ends every split.
      const joined = after(views.own, ...views.rivals);
      for (const one of all) expect(at(one, joined).own).toBe(joined);
    }
  });

  test('a damaged text is read as a view, or refused with a code', () => {
    const random = seededChance(SEED + 1);
    const valid = later(first, 2).signed.text;
    let refused = 0;
    for (let i = 0; i < runs(2000); i++) {
      const text = i % 5 === 0 ? randomFrame(random) : mutate(random, valid);
      try {
        const { view } = readView({ text, signature: '' });
        expect(readView({ text: JSON.stringify(view), signature: '' }).view).toEqual(view);
      } catch (error) {
        if (!(error instanceof OxbowError)) throw error;
        refused++;
      }
    }
    expect(refused).toBeGreaterThan(runs(1000));
  });
});
