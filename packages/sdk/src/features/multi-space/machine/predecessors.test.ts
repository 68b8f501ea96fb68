import { expect, test } from 'vitest';
import type { Predecessor } from '../../../protocol/index.js';
import { PeerUpdates } from './peer-updates.js';
import type { Placed } from './placed.js';
import { Predecessors } from './predecessors.js';

const FIRST_TAB = '13eb52d8-034e-469c-8421-4ed642c591ae';
const SECOND_TAB = `${FIRST_TAB}_1`;

function device() {
  const waiting: Placed[] = [];
  const ofPeers = new PeerUpdates(() => [], () => undefined);
  ofPeers.find = ({ space }) => waiting.find(({ home }) => home === space)?.entry;
  const predecessors = new Predecessors(() => waiting, ofPeers);
  const make = (replica: string, home: string, others: readonly string[]): readonly Predecessor[] => {
    const id = { replica, seq: 1 };
    const execution = { parts: new Map(others.map((space) => [space, {}])) };
    const entry = { own: true, stage: 'local', firstId: id, update: { id, at: 0, order: { follows: [] } }, execution };
    // reason: these are all the fields that the class reads.
    const made = { home, entry } as unknown as Placed;
    predecessors.record(made, made.entry.execution, []);
    waiting.push(made);
    predecessors.add(made);
    return predecessors.of(made.entry);
  };
  const saveAll = (): void => waiting.forEach(({ entry }) => Object.assign(entry, { stage: 'saved' }));
  return { make, saveAll };
}

test("an update follows its own tab's earlier one, although an unsaved update of another tab lies between", () => {
  const { make, saveAll } = device();
  make(FIRST_TAB, 'work', ['inbox']);
  saveAll();
  const earlier = { space: 'work', replica: FIRST_TAB, seq: 1, at: 0 };
  expect(make(SECOND_TAB, 'home', ['inbox'])).toEqual([earlier]);
  expect(make(FIRST_TAB, 'inbox', [])).toEqual([earlier]);
});

test("an update follows another tab's saved one, although an unsaved update of that tab lies between", () => {
  const { make, saveAll } = device();
  make(FIRST_TAB, 'work', ['inbox']);
  make(SECOND_TAB, 'home', ['inbox']);
  saveAll();
  make(SECOND_TAB, 'shed', ['inbox']);
  expect(make(FIRST_TAB, 'inbox', [])).toContainEqual({ space: 'home', replica: SECOND_TAB, seq: 1, at: 0 });
});
