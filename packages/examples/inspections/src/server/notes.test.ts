import { defineApp, memory, mutation, unchecked, type Space } from '@oxbow/sdk';
import { openQuery } from '@oxbow/sdk/queries';
import { openText, passagesOf } from '@oxbow/sdk/text';
import { testServer } from '@oxbow/server/testing';
import { expect, onTestFinished, test } from 'vitest';
import type { Inspections } from '../model/app.js';
import { noteOf, textIdOf } from '../model/notes.js';
import { rightsOf } from '../model/spaces.js';
import { answerId, tables } from '../model/tables.js';
import { withRules } from './rules.js';

const [SITE, MONTH, ID] = ['{site-1}', '{site-1}/2026-12', answerId('first', 0)];
const FAULT = { inspection: 'first', question: 0, isOk: false };

/** As far as notes go, this is version 1. */
const { noteText: _, ...oldTables } = tables;
const version1 = defineApp({
  name: 'inspections', version: 1, tables: oldTables,
  mutations: {
    answer: mutation({ args: unchecked<typeof FAULT & { note: string }>(), apply: (tx, answer) => tx.answer.put({ ...answer, id: ID }) }),
  },
}) as unknown as Inspections;

function answerIn(space: Space<Inspections>) {
  const answer = space.query((tx) => tx.answer.get(ID));
  if (answer === undefined) throw new Error('The question has an answer.');
  return answer;
}
const noteIn = (space: Space<Inspections>, answer = answerIn(space)) => space.query((tx) => noteOf(tx, answer));
const search = (space: Space<Inspections>, text: string) => space.query((tx) => tx.answer.index('byWord').search(text).count());

function type(space: Space<Inspections>, at: number, words: string): void {
  const text = openText(space, 'writeNote', textIdOf(answerIn(space)), { onRest: () => space.mutate.indexNotes({ inspection: 'first' }) });
  for (const [index, letter] of [...words].entries()) {
    text.splice(Math.min(at + index, text.length), 0, letter);
    text.flush();
  }
  text.close();
}

/** An open inspection with a fault whose note version 1 has stored. */
async function start() {
  const server = await testServer({ app: withRules, rights: rightsOf });
  onTestFinished(server.close);
  await (await server.backend()).transact([SITE, MONTH], { id: 'site' }, (tx) => {
    for (const role of ['manager', 'inspector'] as const) tx.in(SITE).member.put({ user: role, name: role, role });
    tx.in(MONTH).inspection.put({
      id: 'first', site: 'site-1', checklist: 'fire', title: 'Fire', due: '2026-12-01', questions: 1, state: 'open', approval: null,
    });
    tx.in(MONTH).answer.put({ ...FAULT, id: ID, note: 'Rust' });
  });
  const [device, other] = [await server.device('inspector'), await server.device('manager')];
  const [inspector, manager] = [await device.open(MONTH), await other.open(MONTH)];
  await server.settle();

  /** Writes notes with version 1 offline, and opens its store with the present version. */
  async function upgradedWith(...notes: string[]) {
    const storage = memory();
    const old = await server.device('inspector', { app: version1, storage, offline: true });
    for (const note of notes) (await old.open(MONTH)).mutate.answer({ ...FAULT, note });
    await old.close({ discard: true });
    const space = await (await server.device('inspector', { storage })).open(MONTH);
    await server.settle();
    return space;
  }
  return { server, device, inspector, manager, upgradedWith };
}

test('two people add to an old note, and the search finds their words, also offline', async () => {
  const { server, device, inspector, manager } = await start();
  device.goOffline();
  type(inspector, Infinity, ' on the gate');
  expect(search(inspector, 'rust gate')).toBe(1);
  type(manager, 0, 'Deep ');
  device.goOnline();
  await server.settle();
  expect([noteIn(inspector), noteIn(manager)]).toEqual(['Deep Rust on the gate', 'Deep Rust on the gate']);
  expect(search(manager, 'deep gate')).toBe(1);
});

test('the server refuses a note without end', async () => {
  const { server, inspector, manager } = await start();
  const text = openText(inspector, 'writeNote', textIdOf(answerIn(inspector)));
  text.splice(0, 0, 'x'.repeat(10_001));
  text.close();
  await server.settle();
  expect([noteIn(inspector), noteIn(manager)]).toEqual(['Rust', 'Rust']);
  expect(inspector.conflicts).toMatchObject([{ outcome: { code: 'note-too-long' } }]);
});

test('a note takes edits until the approval, and later words are given back', async () => {
  const { server, device, inspector, manager } = await start();
  inspector.mutate.finish({ inspection: 'first' });
  type(inspector, Infinity, ' here');
  await server.settle();
  device.goOffline();
  type(inspector, Infinity, ' and there');
  await manager.mutate.approve({ inspection: 'first' }).until('decided');
  device.goOnline();
  await server.settle();
  expect([noteIn(inspector), search(inspector, 'there')]).toEqual(['Rust here', 0]);
  expect(passagesOf(inspector.conflicts)).toMatchObject([{ kind: 'refused', code: 'approved', text: ' and there' }]);
  expect(inspector.conflicts.filter(({ name }) => name !== 'writeNote')).toEqual([]);
});

test('waiting notes of version 1 replace the note, and an edit of the replaced one is given back', async () => {
  const { server, device, inspector, manager, upgradedWith } = await start();
  device.goOffline();
  type(inspector, 2, 'xy');
  const upgraded = await upgradedWith('Wasps', 'Wasps nest');
  device.goOnline();
  await server.settle();
  expect([noteIn(manager), search(manager, 'nest'), upgraded.conflicts]).toEqual(['Wasps nest', 1, []]);
  expect(passagesOf(inspector.conflicts)).toMatchObject([{ code: 'note-replaced', text: 'xy' }]);
  type(inspector, Infinity, 's');
  await server.settle();
  expect(noteIn(manager)).toBe('Wasps nests');
});

test('a waiting note of version 1 does not overwrite a text, and its author is told', async () => {
  const { server, manager, upgradedWith } = await start();
  type(manager, 0, 'Deep ');
  manager.mutate.answer({ ...FAULT, isOk: true });
  await server.settle();
  const upgraded = await upgradedWith('', 'Wasps');
  expect([noteIn(manager), answerIn(manager).isOk]).toEqual(['Deep Rust', false]);
  expect(upgraded.conflicts.map(({ outcome, args }) => [outcome, args])).toEqual([[{ kind: 'merged' }, { ...FAULT, note: 'Wasps' }]]);
});

test('the search finds a note in a month that the device does not hold, but only for members', async () => {
  const { server, inspector } = await start();
  const [phone, stranger] = [await server.device('manager'), await server.device('stranger')];
  const [found, refused] = [phone, stranger].map((device) => openQuery(device, 'findings', { spaces: [MONTH], args: { text: 'gate' } }));
  type(inspector, 4, ' at the gate');
  await server.settle();
  expect(found?.get().value).toMatchObject([{ note: 'Rust at the gate', inspection: { id: 'first' } }]);
  expect([refused?.get().error?.code, await phone.stored()]).toEqual(['forbidden', []]);
});
