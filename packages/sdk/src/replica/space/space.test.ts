/**
 * What happens to the updates of a space, from the call of a mutation to the commit: stages,
 * receipts, conflicts, restarts, and new ids after a store was copied.
 */
import { expect, test, vi } from 'vitest';
import { bareEntry, limits, tabId } from '../../protocol/index.js';
import type { CommitEntry, Mark, Update } from '../../protocol/index.js';
import type { ReadTx } from '../../model/index.js';
import { Primary } from '../testing/primary.js';
import { committed, foreign, OneSpace, putBy, replicaId } from '../testing/one-space.js';
import { shelfApp } from '../testing/shelf-app.js';
import { rename } from '../../features/tabs/machine/tab-side.js';

const item = (id: string, shelf: string, rank = 0) => ({ id, shelf, rank });
const open = () => new OneSpace(shelfApp);

function must<T>(value: T | undefined): T {
  if (value === undefined) throw new Error('nothing there');
  return value;
}

/** An update that another tab of the same browser has made. */
const tabsUpdate = (replica: string, seq: number): Update =>
  foreign([replica, seq, seq], ['put', item(`${seq}`, 'a')]);

/**
 * The updates that were made here and are not committed yet, in the order in which they were made.
 */
const own = (one: OneSpace<typeof shelfApp>, i = 0): Update => must(one.ownUpdates()[i]);

test('the arguments of a mutation are copied, so later changes by the caller have no effect', () => {
  const one = open();
  const args = item('1', 'a');
  one.mutate('put', args);
  args.shelf = 'b';
  expect(one.space.query((tx) => tx.item.get('1')?.shelf)).toBe('a');
});

test('unknown mutations and arguments that cannot be sent are refused before anything is written', () => {
  const one = open();
  expect(() => one.mutate('nope', {})).toThrow(expect.objectContaining({ code: 'mutation-unknown' }));
  expect(() => one.mutate('put', { id: () => 1 })).toThrow(expect.objectContaining({ code: 'bad-value' }));
  const long = 'x'.repeat(limits.updateCharsMax - 10);
  const dates = Array.from({ length: 400 }, () => new Date());
  for (const args of [{ id: long }, { ['\u0001'.repeat(600)]: dates }]) {
    expect(() => one.mutate('put', args)).toThrow(expect.objectContaining({ code: 'args-too-large' }));
  }
  expect(one.space.pending()).toEqual([]);
  expect(must(one.mutate('put', item('1', 'a'))).id.seq).toBe(1);
});

test('a query cannot write', () => {
  const one = open();
  expect(() => one.space.query(() => one.mutate('put', item('1', 'a'))))
    .toThrow(expect.objectContaining({ code: 'mutate-in-query' }));
});

test('a query or mutation can only read through its tx, and not through a live query', () => {
  const one = open();
  const refused = expect.objectContaining({ code: 'query-in-query' }) as Error;
  const count = () => one.space.query((tx) => tx.item.all().length);
  const counted = one.space.live((tx) => tx.item.all().length);
  expect(() => one.space.query(count)).toThrow(refused);
  expect(() => one.space.live(count).get()).toThrow(refused);
  const passedOn = one.space.live(() => counted.get());
  expect(() => passedOn.get()).toThrow(refused);
  expect([counted.get(), count()]).toEqual([0, 0]);
  // This is refused even if the result is known already and nothing has to run.
  expect(() => one.space.live(() => counted.get()).get()).toThrow(refused);
  // A live query must not read another space either, because it would not notice changes there.
  expect(() => open().space.live(count).get()).toThrow(refused);
});

test('in development the shared result of a live query cannot be changed', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.mutate('put', item('2', 'a'));
  const ids = (tx: ReadTx<typeof shelfApp>) => ({ ids: tx.item.all().map(({ id }) => id) });
  const live = one.space.live(ids);
  expect(() => live.get().ids.reverse()).toThrow(TypeError);
  expect(() => one.space.query(ids, { isShared: true }).ids.reverse()).toThrow(TypeError);
  expect(one.space.query(ids).ids.reverse()).toEqual(['2', '1']);
  expect(live.get().ids).toEqual(['1', '2']);
});

test('a live query notices that the keys of its result are in another order', () => {
  const one = open();
  one.mutate('put', item('1', 'a', 1));
  one.mutate('put', item('2', 'a', 2));
  const live = one.space.live((tx) =>
    Object.fromEntries(tx.item.index('byRank').all().map(({ id, shelf }) => [`item ${id}`, { shelf }])));
  expect(Object.keys(live.get())).toEqual(['item 1', 'item 2']);
  one.mutate('put', item('1', 'a', 3));
  expect(Object.keys(live.get())).toEqual(['item 2', 'item 1']);
});

test('a receipt goes from local to committed, and reports each change once per turn', () => {
  const one = open();
  const receipt = one.mutate('put', item('1', 'a'));
  const stages: string[] = [receipt.stage];
  receipt.onChange(() => stages.push(receipt.stage));
  one.write();
  one.endTurn();
  one.space.learned({ summary: { history: '', csn: 0, vector: {} }, settledSeq: 1 });
  one.endTurn();
  one.commit(committed(1, own(one)));
  one.endTurn();
  expect(stages).toEqual(['local', 'saved', 'shared', 'committed']);
  expect(receipt.outcome).toEqual({ kind: 'applied' });
});

test('the outcome of a tentative update may change, and its author is told', () => {
  const one = open();
  const receipt = one.mutate('move', { id: '1', shelf: 'b' });
  let told = 0;
  receipt.onChange(() => { told += 1; });
  expect(receipt.outcome).toEqual({ kind: 'rejected', code: 'gone' });
  one.commit(putBy([1, 'r', 1], item('1', 'a')));
  one.endTurn();
  expect([receipt.outcome, told]).toEqual([{ kind: 'applied' }, 1]);
});

test('an own update is neither sent nor announced to others before it is on disk', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  expect(one.space.tentativeAfter(0, 10).updates).toEqual([]);
  expect(one.space.summary().vector).toEqual({});
  one.write();
  expect(one.space.tentativeAfter(0, 10).updates).toHaveLength(1);
  expect(one.space.summary().vector).toEqual({ me: 1 });
});

test('another replica receives every update from here, also those that arrived late or were saved late', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.mutate('put', item('2', 'a'));
  one.write();
  const first = one.space.tentativeAfter(0, 10);
  one.mutate('put', item('3', 'a'));
  // This update has a lower Lamport counter than all those that were sent.
  one.space.receiveUpdates([foreign(['a', 1, 1], ['put', item('9', 'a')])]);
  const second = one.space.tentativeAfter(first.cursor, 10);
  expect(second.updates.map(({ id }) => id.replica)).toEqual(['a']);
  one.write();
  const third = one.space.tentativeAfter(second.cursor, 10);
  expect(third.updates.map(({ id }) => id.seq)).toEqual([3]);
});

test('an update that was dropped and comes back is passed on before the own ones that build on it', () => {
  const one = open();
  const theirs = foreign(['a', 1, 1], ['put', item('9', 'a')]);
  one.space.receiveUpdates([theirs]);
  one.mutate('put', item('1', 'a'));
  one.write();
  one.space.insides.settler.drop(theirs.id);
  one.space.receiveUpdates([theirs]);
  expect(one.space.tentativeAfter(0, 10).updates.map(({ id }) => id.replica)).toEqual(['a', 'me']);
});

test('an update names the commits and updates that its author had seen, and has a higher Lamport counter', () => {
  const one = open();
  one.commit(putBy([1, 'r', 1], item('1', 'a')));
  const rescued = { ...foreign(['s', 1, 40], ['put', item('2', 'a')]), rescued: true };
  // The authors of these two may never send them, so our update must not wait for them.
  const shown = foreign(['t', 1, 41], ['put', item('3', 'a')]);
  one.space.receiveUpdates([rescued, shown]);
  one.mutate('put', item('4', 'a'));
  expect(own(one)).toMatchObject({ lamport: 42, context: { csn: 1, vector: {} } });
  const all = [rescued, shown, own(one)];
  expect(all.map((update) => one.space.isToBring(update))).toEqual([true, false, true]);
});

test('an update is not accepted before the updates that its author had seen', () => {
  const one = open();
  const early = foreign(['r', 2, 5], ['put', item('1', 'a')]);
  expect(one.space.receiveUpdates([early]).kind).toBe('gap');
  const ahead = foreign(['r', 1, 4], ['put', item('1', 'a')], 7);
  expect(one.space.receiveUpdates([ahead]).kind).toBe('gap');
  expect(one.space.pending()).toEqual([]);
});

test('updates are refused if their Lamport counters jump or do not rise', () => {
  const one = open();
  const leap = foreign(['r', 1, limits.lamportMaxAt(0) + 1], ['put', item('1', 'a')]);
  expect(one.space.receiveUpdates([leap])).toMatchObject({ kind: 'refused', code: 'lamport-jump' });
  one.space.receiveUpdates([foreign(['r', 1, 5], ['put', item('1', 'a')])]);
  const back = foreign(['r', 2, 5], ['put', item('1', 'a')]);
  expect(one.space.receiveUpdates([back])).toMatchObject({ kind: 'refused', code: 'bad-update' });
});

test('commits are refused if one before them is missing, or if the server was restored in between', () => {
  const one = open();
  const first = putBy([1, 'r', 1], item('1', 'a'));
  expect(one.commit(putBy([2, 'r', 1], item('1', 'a'))).kind).toBe('gap');
  expect(one.commit(first).kind).toBe('ok');
  expect(one.commit(putBy([2, 'r', 3], item('1', 'a')))).toMatchObject({ code: 'commit-out-of-order' });
  expect(one.space.receiveCommits('other', [putBy([2, 'r', 2], item('1', 'a'))]))
    .toMatchObject({ code: 'history-changed' });
  expect(one.space.head).toMatchObject({ history: 'h', csn: 1 });
});

test('the first known commit of a replica may have any sequence number, because the server forgets idle replicas', () => {
  const one = open();
  expect(one.commit(putBy([1, 'r', 8], item('1', 'a'))).kind).toBe('ok');
  expect(one.commit(putBy([2, 'r', 8], item('1', 'b')))).toMatchObject({ code: 'commit-out-of-order' });
  expect(one.commit(putBy([2, 'r', 9], item('1', 'b'))).kind).toBe('ok');
});

test('a commit that is sent without its update is not accepted if the update is not here either', () => {
  const one = open();
  const notice = bareEntry(putBy([1, 'r', 1], item('1', 'a')));
  expect(one.commit(notice).kind).toBe('gap');
  expect(one.space.head.csn).toBe(0);
});

test('a commit that came without its update is passed on together with the update', () => {
  const one = open();
  const update = foreign(['r', 1, 1], ['put', item('1', 'a')]);
  one.space.receiveUpdates([update]);
  const entry = committed(1, update);
  expect(one.commit(bareEntry(entry)).kind).toBe('ok');
  expect(one.space.entriesAfter(0, 10)).toEqual([entry]);
});

test('the user who made the updates of another replica is known as soon as the first of them is committed', () => {
  const one = open();
  const first = foreign(['r', 1, 1], ['put', item('1', 'a')]);
  one.space.receiveUpdates([first, foreign(['r', 2, 2], ['put', item('2', 'a')])]);
  const by = () => one.space.query((tx) => tx.item.get('2')?.by);
  expect(by()).toBe(null);
  one.commit(committed(1, first, { user: 'rob' }));
  expect(by()).toBe('rob');
});

test('own updates run again as the new user when a server verifies another one', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.space.setUser('zoe');
  expect(one.space.query((tx) => tx.item.get('1')?.by)).toBe('zoe');
});

/**
 * Two updates of others have filled the shelf on which we wanted to put our item. `obstacles`:
 * their commits.
 */
function collision(): { one: OneSpace<typeof shelfApp>; obstacles: CommitEntry[] } {
  const one = open();
  one.mutate('place', { ...item('1', 'a'), orElse: [], insist: false });
  one.write();
  const obstacles = [putBy([2, 'r', 2], item('8', 'a')), putBy([3, 's', 1], item('9', 'a'))];
  one.commit(putBy([1, 'r', 1], item('7', 'b')));
  one.commit(
    ...obstacles, committed(4, own(one), { outcome: { kind: 'rejected', code: 'full' } }),
  );
  return { one, obstacles };
}

test('a conflict names the request, the outcome and the causes, also after a restart', () => {
  const { one, obstacles } = collision();
  const expected = {
    id: { replica: 'me', seq: 1 }, csn: 4, name: 'place', args: { id: '1', shelf: 'a' },
    outcome: { kind: 'rejected', code: 'full' }, effects: [], attempt: [{ table: 'item', key: '1' }],
    obstacles: obstacles.map(({ id, csn }) => ({ id, csn, user: 'bob', name: 'put' })),
  };
  expect(one.space.conflicts()).toMatchObject([expected]);
  one.write();
  one.restart();
  expect(one.space.conflicts()).toMatchObject([expected]);
  expect(one.space.receipt(expected.id as Update['id'])).toMatchObject({
    stage: 'committed', outcome: { kind: 'rejected', code: 'full' }, name: 'place',
  });
});

test('updates that the author had seen are not named as causes of a conflict', () => {
  const one = open();
  one.commit(putBy([1, 'r', 1], item('8', 'a')));
  one.mutate('place', { ...item('1', 'a'), orElse: [], insist: false });
  one.write();
  const outcome = { kind: 'rejected', code: 'full', detail: { by: '8' } } as const;
  one.commit(committed(2, own(one), { outcome }));
  expect(one.space.conflicts()).toMatchObject([{ obstacles: [], outcome }]);
});

test('a conflict is listed until it is acknowledged, and a retry is a new update', () => {
  const { one } = collision();
  const [record] = one.space.conflicts();
  const again = { ...item('1', 'c'), orElse: [], insist: false };
  const receipt = one.space.retry(must(record).id, again, 2000);
  expect([receipt.id.seq, one.space.conflicts()]).toEqual([2, []]);
  expect(() => one.space.retry(must(record).id, again, 2000))
    .toThrow(expect.objectContaining({ code: 'conflict-unknown' }));
  one.space.dismiss(must(record).id);
  one.write();
  one.restart();
  expect(one.space.conflicts()).toEqual([]);
});

/** Values written by another version of the app, or by a server with other rules. */
const ODD: readonly unknown[] = [
  { nested: true }, [1], NaN, new Date(NaN), undefined, new Map([[1, 2]]), 'x'.repeat(5000),
];

test('a committed row whose indexed field has an invalid value is kept, and indexed like null', () => {
  const rows = ODD.map((shelf, i) => ({ id: `odd${i}`, shelf, rank: i }));
  const effects = rows.map((row) => ({ table: 'item', key: row.id, row }));
  const isNull = (shelf: unknown): boolean => typeof shelf !== 'string';
  const expected = rows.filter(({ shelf }) => isNull(shelf)).map(({ id }) => id);
  const found = (one: OneSpace<typeof shelfApp>) => (['committed', 'tentative'] as const).map((view) =>
    // reason: null is no shelf as the app types it.
    one.space.query((tx) => tx.item.index('byShelf').get(null as unknown as string).all(), { view })
      .map(({ id }) => id));

  const byEntries = open();
  byEntries.mutate('put', item('mine', 'a'));
  expect(byEntries.commit(committed(1, foreign(['r', 1, 1], ['later', {}]), { effects })).kind).toBe('ok');
  expect(found(byEntries)).toEqual([expected, expected]);
  byEntries.write();
  byEntries.restart();
  expect(found(byEntries)).toEqual([expected, expected]);

  const byBase = open();
  const pages = [{ table: 'item', hash: 'x', rows: rows.map((row) => [row.id, row] as const) }];
  expect(byBase.space.receiveBase({ history: 'h', csn: 1, at: 1, lamport: 1, ledger: [], pages }).kind).toBe('ok');
  expect(found(byBase)).toEqual([expected, expected]);
  // A row with an invalid value can be changed and deleted like any other.
  const move = [{ table: 'item', key: 'odd0', row: item('odd0', 'b') }, { table: 'item', key: 'odd1', row: null }];
  byBase.commit(committed(2, foreign(['r', 1, 1], ['later', {}]), { effects: move }));
  expect(found(byBase)[0]).toEqual(expected.filter((id) => id !== 'odd0' && id !== 'odd1'));
});

test('a row whose indexed field has an invalid value can still be changed', () => {
  const one = open();
  const effects = [{ table: 'item', key: 'odd', row: { id: 'odd', shelf: 'a', rank: {} } }];
  one.commit(committed(1, foreign(['r', 1, 1], ['later', {}]), { effects }));
  expect(one.mutate('move', { id: 'odd', shelf: 'b' }).outcome).toEqual({ kind: 'applied' });
  expect(one.mutate('put', item('odd', 'b')).outcome).toEqual({ kind: 'applied' });
});

test('an own update that was applied is no conflict', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.write();
  one.commit(committed(1, own(one)));
  expect(one.space.conflicts()).toEqual([]);
  expect(one.space.receipt({ replica: replicaId('me'), seq: 1 })?.stage).toBe('committed');
});

test('a store that has each update twice opens with each of them once', () => {
  const one = open();
  one.mutate('place', { ...item('1', 'a'), orElse: [], insist: false });
  one.mutate('place', { ...item('1', 'a'), orElse: [], insist: false });
  one.write();
  const stored = one.stored.read();
  vi.spyOn(one.stored, 'read').mockReturnValue(stored && {
    ...stored, updates: [...stored.updates, ...stored.updates],
  });
  one.restart();
  expect(one.space.pending().map(({ id }) => id.seq)).toEqual([1, 2]);
  expect(one.losses).toEqual([]);
});

test('pending updates and their receipts survive a restart, unless they were not on disk', () => {
  const one = open();
  one.commit(putBy([1, 'r', 1], item('9', 'a')));
  one.mutate('place', { ...item('1', 'a'), orElse: [], insist: false });
  one.write();
  one.mutate('put', item('2', 'a'));
  one.restart();
  expect(one.space.query((tx) => tx.item.all().map(({ id }) => id))).toEqual(['1', '9']);
  expect(one.space.receipt({ replica: replicaId('me'), seq: 1 })).toMatchObject({
    stage: 'saved', outcome: { kind: 'applied' },
  });
  expect(one.mutate('put', item('3', 'a')).id.seq).toBe(2);
});

test('an update with an unknown mutation is kept and passed on, and has no effects here', () => {
  const one = open();
  one.space.receiveUpdates([foreign(['r', 1, 1], ['later', { x: 1 }])]);
  expect(one.space.pending()).toMatchObject([{ opaque: true, effects: [], own: false }]);
  expect(one.space.tentativeAfter(0, 10).updates).toHaveLength(1);
});

test('if another update is committed under our id, own updates are sent under a new one, in order', () => {
  const one = open();
  const first = one.mutate('put', item('1', 'a'));
  const second = one.mutate('put', item('1', 'b'));
  one.write();
  const clone = foreign(['me', 1, 77], ['put', item('5', 'c')]);
  one.commit(committed(1, clone, { effects: [{ table: 'item', key: '5', row: item('5', 'c') }] }));
  expect(one.losses).toEqual(['cloned']);
  expect(one.space.tentativeAfter(0, 10).updates).toEqual([]);
  expect(one.space.summary().vector).toEqual({});
  one.space.reissue(replicaId('new'));
  expect([first.id, second.id]).toMatchObject([{ replica: 'new', seq: 1 }, { replica: 'new', seq: 2 }]);
  expect(one.space.query((tx) => tx.item.all().map(({ id, shelf }) => id + shelf))).toEqual(['1b', '5c']);
  expect(own(one)).toMatchObject({ at: first.at, context: { csn: 1 } });
  one.write();
  expect(one.space.tentativeAfter(0, 10).updates.map(({ id }) => id.seq)).toEqual([1, 2]);
  one.restart();
  expect(one.space.receipt({ replica: replicaId('me'), seq: 2 })?.id).toMatchObject({ replica: 'new' });
});

test('an update that was sent again under a new id generates the same row ids', () => {
  const one = open();
  one.mutate('draw', { shelf: 'a' });
  const [drawn] = one.space.query((tx) => tx.item.all());
  one.mutate('move', { id: must(drawn).id, shelf: 'b' });
  one.space.reissue(replicaId('new'));
  expect(one.space.query((tx) => tx.item.all())).toEqual([{ ...drawn, shelf: 'b' }]);
});

test('two updates with the same id and Lamport counter are told apart by the time when they were made', () => {
  const one = open();
  const receipt = one.mutate('put', item('1', 'a'));
  one.write();
  const rival = { ...own(one), at: own(one).at + 1 };
  expect(one.commit(bareEntry(committed(1, rival))).kind).toBe('gap');
  expect([one.losses, receipt.stage]).toEqual([['cloned'], 'saved']);
});

test('if a server knows more of our updates than we do, we notice that a copy of this replica exists', () => {
  const one = open();
  one.space.learned({ summary: { history: '', csn: 0, vector: {} }, settledSeq: 3 });
  expect(one.losses).toEqual(['cloned']);
});

test('if a server has another update under one of our ids, we notice the copy of this replica before anything is sent', () => {
  const told = (newest: Mark) =>
    ({ summary: { history: '', csn: 0, vector: { [replicaId('me')]: newest.seq } }, settledSeq: 0, newest });
  const losses = (change: Partial<Mark>) => {
    const one = open();
    one.mutate('put', item('1', 'a'));
    one.mutate('put', item('2', 'a'));
    one.write();
    const { id, lamport, at } = must(one.ownUpdates()[0]);
    one.space.learned(told({ seq: id.seq, lamport, madeAt: at, ...change }));
    return [one.losses, one.space.tentativeAfter(0, 10).updates.length];
  };
  expect(losses({})).toEqual([[], 2]);
  expect(losses({ lamport: 2 })).toEqual([['cloned'], 0]);
  expect(losses({ madeAt: 1 })).toEqual([['cloned'], 0]);
  expect(losses({ seq: 3 })).toEqual([['cloned'], 0]);
});

test('a copy of this replica is also noticed if our update with the same id is already committed, even after a restart', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.write();
  const { lamport, at: madeAt } = own(one);
  one.commit(committed(1, own(one)));
  one.write();
  one.restart();
  const tell = (newest: Mark) =>
    one.space.learned({ summary: one.space.summary(), settledSeq: 1, newest });
  tell({ seq: 1, lamport, madeAt });
  expect(one.losses).toEqual([]);
  tell({ seq: 1, lamport, madeAt: madeAt + 1 });
  expect(one.losses).toEqual(['cloned']);
});

test('if our update is committed in the name of another user, it stays pending and gets a new id', () => {
  const refused = { user: 'eve', outcome: { kind: 'rejected', code: 'forbidden' } } as const;
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.write();
  one.commit(committed(1, own(one), refused));
  expect(one.losses).toEqual(['cloned']);
  one.space.reissue(replicaId('fresh'));
  const outOfFile = { ...foreign(['old', 1, 9], ['put', item('2', 'a')], 1), rescued: true };
  one.space.receiveUpdates([outOfFile]);
  one.commit(committed(2, outOfFile, refused));
  expect(one.space.conflicts()).toEqual([]);
  expect(one.space.pending()).toMatchObject([
    { own: true, id: { replica: 'fresh', seq: 1 }, args: item('1', 'a') },
    { own: true, id: { replica: 'fresh', seq: 2 }, args: item('2', 'a') },
  ]);
});

test('own updates stay pending and get new ids if the server has committed others under their ids', () => {
  const one = open();
  const [shared, rival, later] = ['1', '2', '3'].map((id) => one.mutate('put', item(id, 'a')));
  one.write();
  const primary = new Primary(shelfApp, 'h', { user: () => 'ann' });
  const [first, second] = one.ownUpdates();
  primary.receive([must(first), { ...must(second), at: 1, args: item('9', 'b') }]);
  while (primary.commit(0));
  one.space.receiveBase(primary.base());
  expect(one.losses).toEqual(['cloned']);
  // We can no longer tell if the committed update was this one, but it was made by the same user.
  expect([must(shared).stage, must(shared).outcome]).toEqual(['committed', { kind: 'unknown' }]);
  one.space.reissue(replicaId('new'));
  expect([must(rival).id, must(later).id]).toMatchObject([{ replica: 'new', seq: 1 }, { replica: 'new', seq: 2 }]);
  expect(one.space.query((tx) => tx.item.all().map(({ id }) => id))).toEqual(['1', '2', '3', '9']);
});

test('after our store was set back, an update is not done twice if it was committed under a newer id', () => {
  const takeOver = (change: Partial<Update>, user = 'ann') => {
    const one = open();
    const [first, second] = ['1', '2'].map((id) => must(one.mutate('put', item(id, 'a'))));
    one.write();
    const { name, args, at } = own(one);
    const anew: Update = {
      ...foreign(['new', 1, 50], [name, args]), at, formerly: must(first).id, ...change,
    };
    one.commit(committed(1, anew, { user, effects: [{ table: 'item', key: '1', row: item('1', 'a') }] }));
    return { one, first: must(first), second: must(second) };
  };
  const { one, first, second } = takeOver({});
  expect([first.stage, first.id]).toEqual(['committed', { replica: 'new', seq: 1 }]);
  // The second update cannot be sent under its id any more, because the first one of that sequence
  // will never be committed.
  expect([second.stage, one.losses]).toEqual(['saved', ['cloned']]);
  one.space.reissue(replicaId('newer'));
  expect(second.id).toEqual({ replica: 'newer', seq: 1 });
  one.write();
  one.restart();
  expect(one.space.pending().map(({ id }) => id)).toEqual([{ replica: 'newer', seq: 1 }]);
  // A false claim is not believed.
  for (const lie of [takeOver({ at: 1 }), takeOver({ args: item('1', 'b') }), takeOver({ name: 'place' }),
    takeOver({}, 'eve'), takeOver({ formerly: { replica: replicaId('me'), seq: 2 } }), takeOver({ formerly: undefined })]) {
    expect([lie.first.stage, lie.second.stage, lie.one.losses]).toEqual(['saved', 'saved', []]);
  }
});

test('we notice that a copy has sent our update again, even if earlier own commits come in the same message', () => {
  const one = open();
  const [, second, third] = ['1', '2', '3'].map((id) => must(one.mutate('put', item(id, 'a'))));
  one.write();
  const { name, args, at, id } = own(one, 1);
  const anew: Update = { ...foreign(['new', 1, 50], [name, args]), at, formerly: id };
  one.commit(committed(1, own(one)), committed(2, anew));
  expect([must(second).stage, must(third).stage, one.losses]).toEqual(['committed', 'saved', ['cloned']]);
});

test('we do not use a number again that the committed rows show as used', () => {
  const one = open();
  const primary = new Primary(shelfApp, 'h', { user: () => 'ann' });
  // A peer has brought this update of ours to the server, but our own store does not have it.
  primary.receive([foreign(['me', 1, 1], ['put', item('1', 'a')])]);
  while (primary.commit(0));
  one.space.receiveBase(primary.base());
  expect(one.losses).toEqual(['cloned']);
});

test('an update that another replica has sent again under a new id is shown once', () => {
  const one = open();
  const [first, second] = [1, 2].map((seq) => foreign(['ann', seq, seq], ['put', item(`${seq}`, 'a')]));
  one.space.receiveUpdates([must(first), must(second)]);
  const anew = { ...must(first), id: { replica: replicaId('new'), seq: 1 }, formerly: must(first).id };
  one.commit(committed(1, anew, { user: 'ann', outcome: { kind: 'rejected', code: 'taken' } }));
  expect([one.space.query((tx) => tx.item.all()), one.space.tentativeAfter(0, 10).updates]).toEqual([[], []]);
  one.write();
  one.restart();
  expect(one.space.query((tx) => tx.item.all())).toEqual([]);
});

test('if two tabs give the same update new ids, later updates of both can still be sent', () => {
  const one = open();
  const [first, second] = [1, 2].map((seq) => tabsUpdate('me_1', seq));
  const formerly = { replica: replicaId('former_2'), seq: 1 };
  one.space.receiveUpdates([{ ...must(first), formerly }, must(second)]);
  const again = { ...must(first), id: { replica: replicaId('me_2'), seq: 1 }, formerly };
  one.space.receiveUpdates([again]);
  one.write();
  one.restart();
  const ids = one.space.tentative.map(({ id: { replica, seq } }) => `${replica}/${seq}`);
  expect([ids.sort(), one.space.lost]).toEqual([['me_1/1', 'me_1/2', 'me_2/1'], undefined]);
});

test('an update with a new id is shown once if it also arrives under its first id', () => {
  const one = open();
  const update = tabsUpdate('me_2', 1);
  one.space.receiveUpdates([update]);
  one.space.reissue(replicaId('other'));
  expect(one.space.tentative).toMatchObject([{ id: { replica: 'other', seq: 1 }, formerly: update.id }]);
  rename(one.space, replicaId('me'));
  one.space.receiveUpdates([update]);
  expect(one.space.tentative).toEqual([update]);
});

test('updates that must not be sent before they have new ids are still held back after a restart', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.write();
  one.space.disown('cloned');
  one.write();
  one.restart();
  expect([one.space.lost, one.space.tentativeAfter(0, 10).updates]).toEqual(['cloned', []]);
});

test('an update under our id that we never made shows that a copy of this replica exists', () => {
  const one = open();
  one.space.receiveUpdates([foreign(['me', 1, 9], ['put', item('1', 'a')])]);
  expect([one.losses, one.space.pending()]).toEqual([['cloned'], []]);
});

test('own updates get new ids if the store is opened under another replica id', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  one.write();
  one.restart(replicaId('other'));
  expect(one.space.pending()).toMatchObject([{ id: { replica: 'other', seq: 1 }, own: true }]);
  expect(one.space.head.replica).toBe('other');
});

test('if the server was restored from a backup, waiting updates of others are removed, and ours get new ids', () => {
  const one = open();
  one.commit(putBy([1, 'r', 1], item('9', 'a')));
  one.mutate('put', item('1', 'a'));
  one.space.receiveUpdates([foreign(['r', 2, 9], ['put', item('2', 'a')])]);
  const primary = new Primary(shelfApp, 'other');
  expect(one.space.receiveBase(primary.base()).kind).toBe('ok');
  expect(one.losses).toEqual(['history-changed']);
  one.space.reissue(replicaId('new'));
  expect(one.space.query((tx) => tx.item.all().map(({ id }) => id))).toEqual(['1']);
  expect(one.space.head).toMatchObject({ history: 'other', csn: 0, replica: 'new' });
});

test('if the server was restored from a backup, our updates get new ids and Lamport counters in their old order', () => {
  const one = open();
  const wild = limits.lamportMaxAt(1);
  one.space.receiveBase({ history: 'h', csn: 2, at: 1, lamport: wild, ledger: [], pages: [] });
  one.mutate('put', item('1', 'a'));
  one.space.receiveBase({ history: 'restored', csn: 1, at: 1, lamport: 7, ledger: [], pages: [] });
  one.mutate('put', item('2', 'a'));
  one.space.reissue(replicaId('new'));
  one.mutate('put', item('3', 'a'));
  expect(one.ownUpdates().map(({ lamport, args }) => [lamport, args])).toEqual(
    [[8, item('1', 'a')], [9, item('2', 'a')], [10, item('3', 'a')]]);
});

test('if a server sends all rows instead of a commit, the author is told that the outcome is unknown', () => {
  const one = open();
  const receipt = one.mutate('put', item('1', 'a'));
  one.write();
  const primary = new Primary(shelfApp, 'h', { user: () => 'ann' });
  primary.receive(one.space.tentativeAfter(0, 10).updates);
  primary.commit(0);
  one.space.receiveBase(primary.base());
  expect([receipt.stage, receipt.outcome]).toEqual(['committed', { kind: 'unknown' }]);
  expect(one.space.conflicts()).toMatchObject([{ name: 'put', outcome: { kind: 'unknown' } }]);
  expect(one.space.query((tx) => tx.item.has('1'), { view: 'committed' })).toBe(true);
});

test('a forged update with a high Lamport counter does not raise ours above the server\'s limit', () => {
  const one = open();
  const show = (lamport: number) =>
    one.space.receiveUpdates([foreign(['liar', 1, lamport], ['later', {}])]).kind;
  const highest = limits.lamportMaxAt(0) - limits.ownPendingMax;
  expect([show(highest + 1), show(highest)]).toEqual(['refused', 'ok']);
  one.mutate('put', item('1', 'a'));
  expect(own(one).lamport + limits.ownPendingMax - 1).toBeLessThanOrEqual(limits.lamportMaxAt(0));
});

test('an update gets a higher Lamport counter than the last committed one, even if a server has sent a lower counter', () => {
  const one = open();
  one.space.receiveUpdates([foreign(['other', 1, 44], ['later', {}])]);
  one.mutate('put', item('1', 'a'));
  const { id: { replica, seq }, lamport, at: madeAt } = own(one);
  const ledger = [{ replica, seq, user: 'ann', lamport, madeAt }, { replica: replicaId('other'), seq: 1, user: 'bob' }];
  one.space.receiveBase({ history: 'h', csn: 2, at: 1, lamport: 16, ledger, pages: [] });
  one.write();
  one.restart();
  one.mutate('put', item('2', 'a'));
  expect([lamport, own(one).lamport]).toEqual([45, 46]);
});

test('updates that another user has committed under our id do not count as ours', () => {
  const one = open();
  const receipt = one.mutate('put', item('1', 'a'));
  one.write();
  const ledger = [{ replica: replicaId('me'), user: 'mallory', seq: 5, lamport: 50, madeAt: 50 }];
  one.space.receiveBase({ history: 'h', csn: 5, at: 1, lamport: 50, ledger, pages: [] });
  expect([receipt.stage, one.losses]).toEqual(['saved', ['cloned']]);
  one.space.reissue(replicaId('new'));
  expect(own(one)).toMatchObject({ id: { replica: 'new', seq: 1 }, formerly: { replica: 'me', seq: 1 } });
});

test('committed rows in the wrong order are refused and change nothing', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  const page = { table: 'item', hash: 'x', rows: [['b', {}], ['a', {}]] as const };
  const base = { history: 'h', csn: 5, at: 1, lamport: 1, ledger: [], pages: [page] };
  expect(one.space.receiveBase(base)).toMatchObject({ kind: 'refused', code: 'bad-transfer' });
  expect(one.space.head.csn).toBe(0);
  expect(one.space.query((tx) => tx.item.has('1'))).toBe(true);
});

test('rows that a server need not send, because they are here, are kept until it has sent all others', () => {
  const one = open();
  one.commit(putBy([1, 'r', 1], item('1', 'a')));
  const [hash] = one.space.havePages();
  one.commit(putBy([2, 'r', 2], item('1', 'b')));
  expect(one.space.pageByHash(must(hash))).toMatchObject([['1', { shelf: 'a' }]]);
});

test('the number of kept commits is limited, and a request for older ones is answered with `trimmed`', () => {
  const one = open();
  for (let csn = 1; csn <= limits.entriesKeptMax + 1; csn++) {
    one.commit(putBy([csn, 'r', csn], item('1', 'a', csn)));
  }
  expect(one.space.entriesAfter(0, 10)).toBe('trimmed');
  expect(one.space.entriesAfter(limits.entriesKeptMax, 10)).toHaveLength(1);
  expect(one.space.entriesAfter(limits.entriesKeptMax + 1, 10)).toEqual([]);
});

test('a pending update of another replica is removed if the server has committed a different one under its id', () => {
  const one = open();
  one.space.receiveUpdates([
    foreign(['r', 1, 1], ['put', item('1', 'a')]), foreign(['r', 2, 2], ['put', item('2', 'a')]),
  ]);
  expect(one.space.pending()).toHaveLength(2);
  let told = 0;
  one.space.subscribe(() => { told += 1; });
  const other = foreign(['r', 1, 9], ['put', item('3', 'c')]);
  expect(one.commit(bareEntry(committed(1, other))).kind).toBe('gap');
  expect([one.space.pending(), one.space.summary().vector]).toEqual([[], {}]);
  one.endTurn();
  expect(told).toBe(1);
  expect(one.commit(committed(1, other)).kind).toBe('ok');
});

test('`pending()` returns the same array until it changes, and subscribers are told', () => {
  const one = open();
  let told = 0;
  one.space.subscribe(() => { told += 1; });
  const before = one.space.pending();
  expect(one.space.pending()).toBe(before);
  one.mutate('put', item('1', 'a'));
  one.endTurn();
  expect(one.space.pending()).not.toBe(before);
  expect(told).toBe(1);
});

test('saved updates are sent in the order in which they were made, whichever tab wrote them', () => {
  const one = open();
  one.mutate('put', item('1', 'a'));
  const neighbour = { replica: tabId(replicaId('me'), 1), seq: 1 };
  const { lamport, ...rest } = must(one.space.tentative[0]);
  one.space.receiveUpdates([{ ...rest, id: neighbour, lamport: lamport + 1 }]);
  const onTop = one.mutate('put', item('2', 'a'));
  // The other tab's update is not in the context. It is not on disk, and would be forgotten here if
  // another tab took over the disk.
  expect(must(one.space.tentative.at(-1)).context.vector).toEqual({});
  one.space.stages.saved([onTop.id, neighbour]);
  expect(one.space.tentativeAfter(0, 10).updates.map(({ id }) => [id.replica, id.seq]))
    .toEqual([['me', 1], ['me_1', 1], ['me', 2]]);
});
