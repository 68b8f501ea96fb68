import { memory, tabs } from '@oxbow/sdk';
import { contentOf, openText, passagesOf, type SharedText, type TextChange, type TextEdit } from '@oxbow/sdk/text';
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { randomFor, runs, seeds } from '../../chance.js';
import { World } from '../groups/world.js';
import { Random } from '../../shared/sim/world/random.js';
import { notes } from './notes-app.js';
import { expectAll, part, settle, storedOf, type, useServer, type Person } from './world.js';

const newTeam = useServer();
const failing = (code: string): unknown => expect.objectContaining({ code });

async function pair(text: string): Promise<[Person, Person]> {
  const person = newTeam();
  const [ann, bob] = [await person('ann'), await person('bob')];
  ann.text.splice(0, 0, text);
  await settle(ann, bob);
  part(ann, bob);
  return [ann, bob];
}

const passages = ({ space }: Person) =>
  passagesOf(space.conflicts).map(({ kind, code, text, by }) => ({ kind, code, text, by }));

describe('two people who edit offline', () => {
  it('get two whole passages if they type at one place', async () => {
    const [ann, bob] = await pair('[]');
    type(ann, 1, 'one two');
    type(bob, 1, 'uno dos');
    await settle(ann, bob);
    expectAll([ann, bob], '[uno dosone two]');
    expect([ann.space.conflicts, bob.space.conflicts]).toEqual([[], []]);
  });

  it('lose no word that one types into a sentence which the other deletes, and its author is told', async () => {
    const [ann, bob] = await pair('One. Two three. Four.');
    ann.text.splice(5, 11);
    type(bob, 8, ' and a half');
    await settle(ann, bob);
    expectAll([ann, bob], 'One.  and a halfFour.');
    const [passage] = passagesOf(bob.space.conflicts);
    expect(passages(bob)).toEqual([{ kind: 'displaced', code: undefined, text: ' ', by: ['ann'] }]);
    expect(passage && bob.text.rangeOf(passage)).toEqual({ from: 5, to: 16 });
    passage?.accept();
    expect(bob.space.conflicts).toEqual([]);
  });

  it('are not told of their own backspaces, but of a deletion behind them', async () => {
    const [ann, bob] = await pair('');
    type(bob, 0, 'abx');
    await settle(bob, ann);
    part(ann, bob);
    bob.text.splice(2, 1);
    type(bob, 2, 'c');
    await settle(bob);
    expect(bob.space.conflicts).toEqual([]);
    expect(bob.space.query((tx) => tx.body.all().map(({ parts }) => parts))).toEqual([[], ['ab', 1, 'c']]);
    part(bob);
    ann.text.splice(0, 2);
    bob.text.splice(2, 1);
    type(bob, 2, 'd');
    await settle(ann, bob);
    expect(passages(bob)).toMatchObject([{ kind: 'displaced', text: 'd' }]);
  });

  it('do not double the initial content', async () => {
    const person = newTeam();
    const [ann, bob] = [await person('ann'), await person('bob')];
    ann.space.mutate.put({ id: 'n', draft: 'A draft\r\nof old' });
    await settle(ann, bob);
    expect([bob.text.toString(), storedOf(bob)]).toEqual(['A draft\nof old', undefined]);
    part(ann, bob);
    type(ann, 2, 'rough ');
    bob.text.splice(11, 3, 'new');
    await settle(ann, bob);
    expectAll([ann, bob], 'A rough draft\nof new');
    expect(bob.space.conflicts).toEqual([]);
  });
});

describe('edits that are refused', () => {
  it('leave the text, and come back as one passage', async () => {
    const [ann, bob] = await pair('Fine.');
    ann.space.mutate.put({ id: 'n', isSigned: true });
    type(bob, 5, ' Or nto');
    bob.text.splice(10, 2);
    type(bob, 10, 'ot.');
    bob.text.splice(0, 1);
    await settle(ann, bob);
    expectAll([ann, bob], 'Fine.');
    expect(passages(bob)).toEqual([{ kind: 'refused', code: 'signed', text: ' Or not.', by: ['ann'] }]);
    passagesOf(bob.space.conflicts)[0]?.accept();
    expect(bob.space.conflicts).toEqual([]);
  });

  it('take along what was typed on from them, in the same passage', async () => {
    const [ann, bob] = await pair('<>');
    type(bob, 1, 'ab#cd');
    await settle(bob, ann);
    expectAll([ann, bob], '<ab>');
    expect(passages(bob)).toMatchObject([{ kind: 'refused', code: 'rude', text: '#cd' }]);
  });

  it('can be retried in any order, because an edit waits for the characters that it names', async () => {
    const [ann, bob] = await pair('Start. End.');
    ann.space.mutate.put({ id: 'n', isSigned: true });
    for (const [at, count, words] of [[6, 0, ' We pay 900 euros.'], [14, 3, '500'], [7, 3, '']] as const) {
      bob.text.splice(at, count, words);
      bob.text.flush();
    }
    await settle(ann, bob);
    ann.space.mutate.put({ id: 'n' });
    await settle(ann, bob);
    const retried = bob.space.conflicts.toReversed().map((conflict) => conflict.retry());
    await settle(bob, ann);
    expect(retried.map(({ outcome }) => outcome)).toMatchObject([{ code: 'text-missing' }, { code: 'text-missing' }, { kind: 'applied' }]);
    expectAll([ann, bob], 'Start. We pay 900 euros. End.');
    expect(passages(bob).map(({ text }) => text).join('')).toBe('500');
    for (const conflict of bob.space.conflicts) conflict.retry();
    await settle(bob, ann);
    expectAll([ann, bob], 'Start. pay 500 euros. End.');
  });

  it.each([['nobody', ''], ['another person', '!']])('include edits of an initial content that has changed, after %s has edited the new one', async (_, added) => {
    const [ann, bob] = await pair('');
    ann.space.mutate.put({ id: 'n', draft: 'Pay 100 euros' });
    await settle(ann, bob);
    part(bob);
    bob.text.splice(4, 3, '250');
    bob.text.flush();
    bob.text.splice(0, 3);
    ann.space.mutate.put({ id: 'n', draft: 'Do not pay 100 euros' });
    await settle(ann);
    type(ann, 20, added);
    await settle(ann, bob);
    expect([ann.text.toString(), bob.text.toString()]).toEqual(Array(2).fill(`Do not pay 100 euros${added}`));
    expect(passages(bob)).toMatchObject([{ kind: 'refused', code: 'text-initial-changed', text: '250' }]);
  });

  it('on this device are taken back at once', async () => {
    const [ann] = await pair('Fine.');
    ann.space.mutate.put({ id: 'n', isSigned: true });
    const told: TextChange[] = [];
    ann.text.subscribe((changes) => told.push(...changes));
    ann.text.splice(0, 4, 'Bad');
    expect(ann.text.flush()?.outcome).toMatchObject({ code: 'signed' });
    expect(told).toEqual([{ from: 0, to: 4, insert: 'Bad' }, { from: 0, to: 3, insert: 'Fine' }]);
  });
});

describe('a text meets', () => {
  it('a right that ends: the words come back as a passage, which can be sent again', async () => {
    const person = newTeam();
    const [ann, eve] = [await person('ann'), await person('eve')];
    type(eve, 0, 'Mine');
    await settle(eve);
    part(eve);
    type(eve, 4, ', all mine');
    await newTeam.setRight('eve', 'r');
    await settle(eve, ann);
    expect([eve.text.toString(), passages(eve)]).toMatchObject(['Mine', [{ code: 'forbidden', text: ', all mine' }]]);
    await newTeam.setRight('eve', 'rw');
    part(eve);
    passagesOf(eve.space.conflicts)[0]?.conflicts.forEach((conflict) => conflict.retry());
    await settle(eve, ann);
    expect([ann.text.toString(), eve.text.toString(), eve.space.conflicts]).toEqual(['Mine, all mine', 'Mine, all mine', []]);
  });

  it('an erasure: open editors become empty, and can be used again', async () => {
    const [ann, bob] = await pair('A secret');
    ann.replica.goOnline();
    type(bob, 8, ' more');
    await vi.waitFor(() => expect(Date.now()).toBeGreaterThan(bob.space.pending().at(-1)?.at ?? 0));
    await newTeam.deleteSpace(ann.space.id);
    await expect.poll(() => ann.text.toString()).toBe('');
    await settle(bob);
    expect([bob.text.toString(), passages(bob)]).toMatchObject(['', [{ code: 'space-deleted', text: ' more' }]]);
    type(bob, 0, 'New');
    await settle(bob, ann);
    expect(ann.text.toString()).toBe('New');
  });

  it('a group without a server, with cursors', async () => {
    const world = new World({ app: notes as never });
    onTestFinished(() => world.end());
    const devices = await world.groupOf('ann', 'bob');
    const [ann, bob] = devices.map(({ team }) => openText(team as never as Person['space'], 'write', 'n', { cursors: true })) as [SharedText, SharedText];
    type({ text: ann }, 0, 'one');
    type({ text: bob }, 0, 'two');
    ann.select({ anchor: 0, head: ann.length });
    await expect.poll(() => devices.flatMap(({ team }) => team.pending())).toEqual([]);
    await expect.poll(() => [bob.toString() === ann.toString(), bob.length, bob.cursors.map(({ name }) => name)]).toEqual([true, 6, ['ann']]);
    expect(['onetwo', 'twoone']).toContain(bob.toString());
  });
});

describe('an edit with bad arguments', () => {
  const insert = { id: 'bunch/000', after: null, add: 'x' };
  it.each<[string, unknown]>([
    ['a bunch with a slash', { ...insert, id: 'a/b/000' }],
    ['a huge offset', { ...insert, id: 'bunch/zzzz' }],
    ['more characters than the bunch holds', { ...insert, id: 'bunch/zzz', add: 'xy' }],
    ['nothing to add', { ...insert, add: '' }],
    ['a carriage return', { ...insert, add: 'a\r\n' }],
    ['no place', { id: 'bunch/000', add: 'x' }],
    ['a range that ends before it begins', { id: 'bunch/005', drop: -2 }],
    ['an endless range', { id: 'bunch/000', count: 1e15, marks: {} }],
    ['marks that are none', { id: 'bunch/000', count: 1, marks: { strong: true } }],
    ['nothing to bring back', { id: 'bunch/000', revive: '' }],
    ['a block without a type', { id: 'bunch/000', set: { block: [], keep: 0 } }],
  ])('is refused: %s', async (_, op) => {
    const ann = await newTeam()('ann');
    expect(() => ann.space.mutate.write({ text: 'n', ops: [op] } as TextEdit)).toThrow(failing('args-invalid'));
  });

  it('changes nothing if an id is taken, also inside a row or by the end of the new range', async () => {
    const ann = await newTeam()('ann');
    ann.space.mutate.write({ text: 'n', ops: [{ ...insert, id: 'bunch/005', add: 'hello' }] });
    for (const id of ['bunch/005', 'bunch/007', 'bunch/003']) {
      const ops = [{ id: 'bunch/005', drop: 1 }, { ...insert, id, add: 'xyz' }];
      expect(ann.space.mutate.write({ text: 'n', ops }).outcome).toMatchObject({ code: 'text-id-taken' });
    }
    await settle(ann);
    expectAll([ann], 'hello');
  });

  it('never breaks the rows, whatever its operations name', async () => {
    const random = randomFor('operations');
    const ann = await newTeam()('ann');
    part(ann);
    const id = (): string => `${random.pick(['aaaa', 'bbbb', '0'])}/0${random.pick(['0', '1', '2'])}${random.int(0, 10)}`;
    const values = [id, id, () => null, () => random.int(-1, 90), () => 'x'.repeat(random.int(0, 70)), () => ({ em: {} }),
      () => ({ block: [{ type: 'p' }], keep: 0 }), () => ({ inline: { type: 'img' } }), () => [], () => '\ud83d\ude00'];
    const outcomes = new Set<string>();
    for (let round = 0; round < runs(20_000); round++) {
      if (round % 512 === 0) {
        const ops = [{ id: 'aaaa/000', after: null, add: 'x'.repeat(80) }, { id: 'aaaa/000', drop: 40 }];
        ann.space.mutate.write({ text: `t${round >> 9}`, ops });
      }
      const fields = random.pick([['add', 'after'], ['add', 'after', 'marks'], ['drop'], ['revive'], ['set'], ['count', 'marks']]);
      const op = Object.fromEntries([['id', id()], ...fields.map((name) => [name, random.pick(values)()])]);
      try {
        const { outcome } = ann.space.mutate.write({ text: `t${round >> 9}`, ops: [op] } as TextEdit);
        outcomes.add(outcome.kind === 'rejected' ? outcome.code : outcome.kind);
      } catch (error) {
        expect(error).toEqual(failing('args-invalid'));
      }
    }
    expect([...outcomes].sort()).toEqual(['applied', 'merged', 'text-id-taken', 'text-missing']);
    const rows = ann.space.query((tx) => tx.body.all());
    const named = rows.flatMap(({ id, next }) => (next === null ? [] : `${id.split('/')[0]}/${next}`));
    expect(named.sort()).toEqual(rows.map(({ id }) => id).filter((id) => !id.endsWith('/')).sort());
  });
});

describe('an open text', () => {
  it('makes one update of the keystrokes of a moment, and one more when its space is closed', async () => {
    const storage = memory();
    const person = newTeam();
    const ann = await person('ann', { storage });
    part(ann);
    [...'Hello'].forEach((char, at) => ann.text.splice(at, 0, char));
    expect(storedOf(ann)).toBeUndefined();
    await vi.waitFor(() => expect(storedOf(ann)).toBe('Hello'), 30_000);
    expect(ann.space.pending().map(({ args }) => (args as TextEdit).ops.length)).toEqual([1]);
    ann.text.splice(5, 0, '!');
    ann.space.close();
    expect(ann.text.isOpen).toBe(false);
    expect(() => ann.text.splice(0, 0, 'x')).toThrow(failing('live-closed'));
    const again = openText(await ann.replica.open(ann.space.id), 'write', 'n');
    again.splice(6, 0, '?');
    await ann.replica.close({ discard: true });
    expect((await person('ann', { storage })).text.toString()).toBe('Hello!?');
  });

  it('calls `onRest` once after the edits are written', async () => {
    const seen: unknown[] = [];
    const ann: Person = await newTeam()('ann', { onRest: () => seen.push(storedOf(ann)) });
    ann.text.splice(0, 0, 'a');
    ann.text.splice(1, 0, 'b');
    await vi.waitFor(() => expect(seen).toEqual(['ab']), 30_000);
    ann.text.close();
    expect(seen).toEqual(['ab']);
  });

  it('keeps a surrogate pair in one row, and combining marks as they are', async () => {
    const [ann, bob] = await pair('');
    const text = `${'a'.repeat(63)}😀${'e\u0301'.repeat(40)}${'👩‍👩‍👧'.repeat(300)}`;
    type(ann, 0, text.slice(0, 70));
    ann.text.splice(70, 0, text.slice(70));
    await settle(ann, bob);
    expectAll([ann, bob], text);
    expect(bob.space.query((tx) => tx.body.all()).flatMap(({ parts }) => parts).filter((part) => /\p{Surrogate}/u.test(String(part)))).toEqual([]);
  });

  it.each<[number, number, string, string]>([
    [2, 0, 'x', 'a😀xb'], [2, 1, '', 'ab'], [0, 2, 'x', 'xb'], [2, 1, '\ude01', 'a😁b'], [1, 1, '\ud83e', 'a\ud83e\ude00b'],
  ])('cuts no surrogate pair in splice(%i, %i, %j)', async (at, count, words, result) => {
    const [ann] = await pair('a😀b');
    ann.text.splice(at, count, words);
    ann.text.flush();
    expectAll([ann], result);
    expect(ann.space.query((tx) => tx.body.all()).flatMap(({ parts }) => parts).filter((part) => /\p{Surrogate}/u.test(String(part)))).toEqual([]);
  });

  it('goes on typing when another writer has taken its next ids', async () => {
    const [ann, bob] = await pair('ab');
    const bunch = ann.text.anchorAt(1).slice(0, -4);
    const ids = [`${bunch}/002`, `${bunch.slice(0, -1)}1/000`];
    bob.space.mutate.write({ text: 'n', ops: ids.map((id) => ({ id, add: '>', after: null })) });
    await settle(bob, ann);
    type(ann, 4, 'cd');
    await settle(ann, bob);
    expectAll([ann, bob], '>>abcd');
  });

  it('restores a version that another device has read, and anchors find their words again', async () => {
    const [ann, bob] = await pair(`One ${'two '.repeat(30)}three. Four.`);
    const [before, version] = [ann.text.toString(), JSON.stringify(ann.space.query((tx) => contentOf(tx.body, 'n')))];
    const anchors = [ann.text.anchorAt(124, 'right'), ann.text.anchorAt(129)];
    ann.text.splice(2, 128, 'ly');
    ann.text.splice(0, 0, 'New ');
    await settle(ann, bob);
    part(ann, bob);
    for (const { text } of [ann, bob]) text.restore(JSON.parse(version) as never);
    await settle(bob, ann);
    expectAll([ann, bob], before);
    expect(anchors.map((anchor) => ann.text.positionOf(anchor))).toEqual([124, 129]);

    const other = openText(ann.space, 'write', 'other');
    other.splice(0, 0, 'Gone');
    other.restore(JSON.parse(version) as never);
    expect(other.toString()).toBe(before);
    expect(() => other.restore([{ piece: 7 }] as never)).toThrow(failing('bad-argument'));
  });

  it('takes back an edit that no update can carry, and keeps the keystrokes before it', async () => {
    const [ann, bob] = await pair('Fine');
    ann.text.splice(4, 0, '!');
    const picture = { inline: { type: 'image', attrs: { src: 'A'.repeat(1_200_000) } } };
    expect(() => ann.text.restore([{ piece: 'x'.repeat(100_000) }, { piece: picture }])).toThrow(failing('value-too-large'));
    ann.text.splice(5, 0, '?');
    await settle(ann, bob);
    expectAll([ann, bob], 'Fine!?');
  });

  it('splits a large paste over several updates, and `deleteText` says when rows are left', async () => {
    const [ann, bob] = await pair('');
    const text = 'Lorem ipsum dolor sit amet. '.repeat(25_000);
    ann.text.splice(0, 0, text);
    await settle(ann, bob);
    expect([bob.text.length, bob.text.toString() === text, ann.space.conflicts]).toEqual([text.length, true, []]);
    ann.space.mutate.remove('n');
    expect([storedOf(ann), ann.space.query((tx) => tx.note.get('n')?.isSigned)]).toEqual([undefined, false]);
    part(bob);
    type(bob, 3, 'x');
    await settle(ann, bob);
    expect([bob.text.toString(), passages(bob)]).toMatchObject(['', [{ code: 'text-deleted', text: 'x' }]]);
    for (let left = 2; left > 0; left--) ann.space.mutate.remove('n');
    expect(ann.space.query((tx) => [tx.body.all(), tx.note.get('n')?.isSigned])).toEqual([[], true]);
  });

  it('is apart from texts whose ids begin alike', async () => {
    const ann = await newTeam()('ann');
    const ids = ['a', 'a/b', 'a%2Fb', 'a/', '😀 ü'];
    for (const id of ids) type({ text: openText(ann.space, 'write', id) }, 0, id);
    expect(ids.map((id) => storedOf(ann, id))).toEqual(ids);
    expect(() => openText(ann.space, 'write', '')).toThrow(failing('bad-argument'));
    expect(() => openText(ann.space, 'put' as 'write', 'a')).toThrow(failing('bad-argument'));
    expect(() => ann.text.splice(1, 0, 'x')).toThrow(failing('bad-argument'));
    expectTypeOf<Parameters<typeof openText<typeof notes>>[1]>().toEqualTypeOf<'write'>();
  });

  it('has anchors that stay with their characters on every device', async () => {
    const [ann, bob] = await pair('one two three');
    const anchors = [ann.text.anchorAt(4, 'right'), ann.text.anchorAt(7), ann.text.anchorAt(0), ann.text.anchorAt(10)];
    bob.text.splice(7, 6, '!');
    bob.text.splice(4, 0, 'and ');
    await settle(bob, ann);
    expect([...anchors, 'junk', 'unknown/000'].map((anchor) => bob.text.positionOf(anchor))).toEqual([8, 11, 0, 12, undefined, undefined]);
  });

  it('shows the selections of others, and forgets them when they close the text', async () => {
    const person = newTeam({ cursors: true });
    const [ann, bob] = [await person('ann'), await person('bob', { cursors: { look: () => ({ color: 'red;x:y' }) } })];
    ann.text.splice(0, 0, 'one two');
    ann.text.select({ anchor: 4, head: 7 });
    await expect.poll(() => bob.text.cursors).toMatchObject([{ name: 'ann', anchor: 4, head: 7, color: expect.stringMatching(/^hsl/) }]);
    bob.text.splice(0, 0, '> ');
    expect(bob.text.cursors).toMatchObject([{ anchor: 6, head: 9 }]);
    expect(openText(bob.space, 'write', 'other', { cursors: true }).cursors).toEqual([]);
    ann.text.close();
    await expect.poll(() => bob.text.cursors).toEqual([]);
  });

  it('is the same in two tabs without a server, also after the leader tab has closed', async () => {
    const [locks, storage, person] = [new MemoryTabs(), memory(), newTeam()];
    const tab = () => person('ann', { storage, sync: [tabs({ driver: locks.tab((task) => void setImmediate(task)) })] });
    const [first, second] = [await tab(), await tab()];
    part(first, second);
    type(first, 0, 'left');
    await expect.poll(() => second.text.toString()).toBe('left');
    type(second, 4, ' right');
    first.text.splice(0, 0, 'last ');
    await first.replica.close({ discard: true });
    await expect.poll(() => second.text.toString()).toBe('last left right');
    await settle(second);
    expect(storedOf(await person('bob'))).toBe('last left right');
  });
});

it.each(seeds(runs(30)))('three people lose no character, and are told each change exactly (seed %i)', async (seed) => {
  const random = new Random(seed);
  const person = newTeam();
  const people = [await person('ann'), await person('bob'), await person('cid')];
  const copies = people.map(({ text }) => {
    const copy = { text: '' };
    text.subscribe((changes) => {
      for (const { from, to, insert } of changes.toReversed()) copy.text = copy.text.slice(0, from) + insert + copy.text.slice(to);
    });
    return copy;
  });
  const alive = new Set<string>();
  let next = 0x4e00;
  for (let round = 0; round < 6; round++) {
    for (let step = 0; step < 60; step++) {
      const { text, replica } = random.pick(people);
      const at = random.int(0, text.length + 1);
      const count = random.chance(0.3) ? random.int(0, Math.min(text.length - at, random.pick([3, 100])) + 1) : 0;
      const added = Array.from({ length: random.pick([0, 1, 1, 3, 70]) }, () => String.fromCharCode(next++));
      for (const char of text.slice(at, at + count)) alive.delete(char);
      for (const char of added) alive.add(char);
      text.splice(at, count, added.join(''));
      if (random.chance(0.5)) text.flush();
      if (random.chance(0.1)) replica[random.pick(['goOffline', 'goOnline'] as const)]();
      if (random.chance(0.2)) await new Promise((resolve) => setTimeout(resolve, 2));
    }
    await settle(...people);
    const text = people[0]?.text.toString() ?? '';
    expectAll(people, text);
    expect(copies.map((copy) => copy.text)).toEqual([text, text, text]);
    expect([...text].sort()).toEqual([...alive].sort());
  }
});

describe('a stream with Windows line ends', () => {
  it('gives the same text wherever it is cut', async () => {
    const [{ text }] = await pair('');
    const stream = '\na\r\n\r\n\nb\r\r\n😀\r';
    for (let first = 0; first <= stream.length; first++) {
      for (let second = first; second <= stream.length; second++) {
        text.splice(0, text.length);
        const pieces = [stream.slice(0, first), stream.slice(first, second), stream.slice(second)];
        for (const piece of pieces) text.splice(text.length, 0, piece);
        expect(text.toString()).toBe('\na\n\n\nb\n\n😀\n');
      }
    }
  });

  it('keeps a line end whole across a commit and edits in other places', async () => {
    const [ann, bob] = await pair('>');
    ann.text.splice(1, 0, 'one\r');
    bob.text.splice(0, 0, 'Bob');
    await settle(ann, bob);
    ann.text.splice(0, 0, '\n');
    ann.text.splice(ann.text.length, 0, '\ntwo');
    await settle(ann, bob);
    expectAll([ann, bob], '\nBob>one\ntwo');
  });
});
