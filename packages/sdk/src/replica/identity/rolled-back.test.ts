/**
 * A server is restored from a backup. The replica lists updates that were committed before and are
 * lost now.
 */
import { expect, test } from 'vitest';
import { outcomeEffect } from '../../model/index.js';
import { tabId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import { issuedAnew } from '../../features/tabs/machine/tab-side.js';
import { committed, foreign, OneSpace, putBy, replicaId } from '../testing/one-space.js';
import { Primary } from '../testing/primary.js';
import { shelfApp } from '../testing/shelf-app.js';
import type { Outcome, Update, UpdateId } from '../../protocol/index.js';
import { Ledger } from '../log/ledger.js';
import { rolledBack } from './rolled-back.js';

const item = (id: string, shelf: string, rank = 0) => ({ id, shelf, rank });

/** A replica, and a server with the history 'h'. */
class Restored {
  readonly one = new OneSpace(shelfApp);
  readonly primary = new Primary(shelfApp, 'h', { user: () => 'ann' });
  #restores = 0;

  put(id: string): UpdateId {
    return this.one.mutate('put', item(id, 'a')).id;
  }

  /** The server commits everything that was written here, and the replica receives the commits. */
  sync(): void {
    this.one.write();
    this.primary.receive(this.one.space.tentativeAfter(0, 10_000).updates);
    while (this.primary.commit(0));
    const { history, entries } = this.primary;
    const news = entries.slice(this.one.space.head.csn);
    expect(this.one.space.receiveCommits(history, news).kind).toBe('ok');
    this.one.write();
  }

  /**
   * Restores the server to the commit `csn`. The replica receives all rows of the restored server.
   */
  restore(csn: number): void {
    this.#restores++;
    this.primary.rollBack(csn, `h${this.#restores}`);
    expect(this.one.space.receiveBase(this.primary.base()).kind).toBe('ok');
    this.one.space.reissue(replicaId(`me${this.#restores}`));
    this.one.write();
  }

  get inbox() {
    return this.one.space.conflicts().map(({ args, outcome }) =>
      // reason: all of them name an item.
      [(args as { readonly id: string }).id, outcome.kind]);
  }

  get rows(): string[] {
    return this.one.space.query((tx) => tx.item.all().map(({ id }) => id));
  }
}

test('a lost update leaves the conflicts when a newer backup brings it back', () => {
  const world = new Restored();
  for (const id of ['1', '2']) world.put(id);
  world.sync();
  const newer = world.primary.base();
  world.put('3');
  world.sync();
  world.restore(1);
  expect(world.inbox).toEqual([['2', 'rolled-back'], ['3', 'rolled-back']]);
  expect(world.one.space.receiveBase({ ...newer, history: 'newer' }).kind).toBe('ok');
  expect([world.rows, world.inbox]).toEqual([['1', '2'], [['3', 'rolled-back']]]);
});

/** A full shelf, so that the third item is merged. Returns that update. */
function mergeOnFullShelf(world: Restored) {
  for (const id of ['1', '2']) world.put(id);
  world.one.mutate('place', { ...item('3', 'a'), orElse: [], insist: true });
  const merged = world.one.space.tentative.at(-1);
  world.sync();
  expect(world.inbox).toEqual([['3', 'merged']]);
  return merged as Update;
}

test('a merged update is listed as such again when a newer backup brings it back', () => {
  const world = new Restored();
  mergeOnFullShelf(world);
  const newer = world.primary.base();
  world.restore(2);
  expect(world.inbox).toEqual([['3', 'rolled-back']]);
  world.one.space.receiveBase({ ...newer, history: 'newer' });
  expect(world.inbox).toEqual([['3', 'merged']]);
});

test.each([
  ['merged', [['3', 'merged']]],
  ['applied', []],
] as const)('a lost update that a peer brings back is a conflict only if it is not applied as asked (%s)', (kind, inbox) => {
  const world = new Restored();
  const update = mergeOnFullShelf(world);
  world.restore(2);
  world.one.space.receiveCommits(world.primary.history, [committed(3, update, { outcome: { kind } })]);
  expect(world.inbox).toEqual(inbox);
});

test('updates that a restored server has lost are listed as conflicts, and are not sent again', () => {
  const world = new Restored();
  world.put('1');
  world.sync();
  const id = world.put('2');
  world.sync();
  world.restore(1);
  expect(world.rows).toEqual(['1']);
  expect(world.one.space.pending()).toEqual([]);
  expect(world.one.space.conflicts()).toMatchObject([{
    id, csn: 0, name: 'put', args: item('2', 'a'), effects: [],
    attempt: [{ table: 'item', key: expect.any(String) as string }],
    outcome: { kind: 'rolled-back', was: { kind: 'applied' } },
  }]);
  expect(world.one.space.receipt(id)?.outcome).toMatchObject({ kind: 'rolled-back' });
  expect(world.one.errors).toEqual([]);
});

test('an update that a restored server has lost stays in the list of conflicts until it is retried or dismissed', () => {
  const world = new Restored();
  world.sync();
  const [first, second] = [world.put('1'), world.put('2')];
  world.sync();
  world.restore(0);
  world.one.restart();
  expect(world.inbox).toEqual([['1', 'rolled-back'], ['2', 'rolled-back']]);
  world.one.space.retry(first, undefined, 5000);
  world.one.space.dismiss(second);
  world.sync();
  expect([world.inbox, world.rows]).toEqual([[], ['1']]);
});

test('other tabs are told not to send an update again that a restored server has lost, even after the user has dismissed it', () => {
  const world = new Restored();
  const id = world.put('1');
  world.sync();
  world.restore(0);
  world.one.space.dismiss(id);
  expect(issuedAnew(world.one.space).saved).toEqual({ [id.replica]: id.seq });
  world.one.restart();
  expect(issuedAnew(world.one.space).saved).toEqual({ [id.replica]: id.seq });
});

test('an update that a restored server has lost generates the same row id when it is retried', () => {
  const world = new Restored();
  world.put('1');
  world.sync();
  world.one.mutate('draw', { shelf: 'a' });
  world.sync();
  const { rows } = world;
  for (let i = 0; i < 2; i++) {
    world.restore(1);
    expect(world.rows).toEqual(['1']);
    for (const { id } of world.one.space.conflicts()) world.one.space.retry(id, undefined, 5000 + i);
    world.sync();
    expect(world.rows).toEqual(rows);
  }
});

test('conflicts are listed in the order in which the server decided, also after a restart', () => {
  const world = new Restored();
  world.put('1');
  world.one.mutate('move', { id: 'none', shelf: 'b' });
  world.put('2');
  world.sync();
  world.restore(0);
  const expected = [['1', 'rolled-back'], ['none', 'rejected'], ['2', 'rolled-back']];
  expect(world.inbox).toEqual(expected);
  world.one.restart();
  expect(world.inbox).toEqual(expected);
});

test('when a server is restored, no conflicts are added for refused updates or for updates of others', () => {
  const world = new Restored();
  world.one.mutate('move', { id: 'none', shelf: 'b' });
  world.sync();
  world.one.space.dismiss(world.one.space.conflicts()[0]?.id ?? { replica: replicaId('me'), seq: 1 });
  world.primary.receive([foreign(['bob', 1, 9], ['put', item('7', 'a')], 1)]);
  world.sync();
  world.restore(0);
  expect([world.inbox, world.one.errors]).toEqual([[], []]);
});

test('the conflict of an update that a restored server has lost names the alternative that had been applied', () => {
  const world = new Restored();
  world.one.mutate('put', item('1', 'a'));
  world.one.mutate('put', item('2', 'a'));
  world.one.mutate('place', { id: '3', shelf: 'a', rank: 0, orElse: ['b'], insist: false });
  world.sync();
  world.restore(2);
  expect(world.one.space.conflicts()).toMatchObject([
    { name: 'place', outcome: { kind: 'rolled-back', was: { kind: 'alternative', index: 0 } } },
  ]);
});

test('an update that the restored server still has is committed, even if we never received its commit', () => {
  const world = new Restored();
  world.put('1');
  world.one.write();
  world.primary.receive(world.one.space.tentativeAfter(0, 10).updates);
  world.primary.commit(0);
  world.one.commit(putBy([1, 'bob', 1], item('9', 'a')));
  world.restore(1);
  expect([world.inbox, world.rows]).toEqual([[['1', 'unknown']], ['1']]);
});

test('when a server is restored again, lost updates that were made under a former replica id are listed, too', () => {
  const world = new Restored();
  world.put('1');
  world.sync();
  // Another program uses our id, so our updates continue under a new one.
  world.one.space.disown('cloned');
  world.one.space.reissue(replicaId('fresh'));
  world.one.write();
  world.one.restart();
  world.put('2');
  world.sync();
  world.restore(0);
  expect(world.inbox).toEqual([['1', 'rolled-back'], ['2', 'rolled-back']]);
  expect(world.one.space.head.former).toEqual(['me', 'fresh']);
});

test('when a server is restored, lost updates of other tabs of this browser are listed, too', () => {
  const world = new Restored();
  const update = foreign([tabId(replicaId('me'), 2), 1, 3], ['put', item('1', 'a')]);
  world.one.commit(committed(1, update, { effects: [] }));
  world.restore(0);
  expect(world.inbox).toEqual([['1', 'rolled-back']]);
});

test('when a server is restored, lost updates that are no longer kept here are counted and reported', () => {
  const world = new Restored();
  for (let i = 0; i < limits.entriesKeptMax + 110; i++) world.put(`${i}`);
  world.sync();
  world.restore(10);
  expect(world.inbox).toHaveLength(limits.entriesKeptMax);
  const missing = 100;
  expect(world.one.errors).toMatchObject([
    { code: 'updates-rolled-back', message: expect.stringContaining(` ${missing} of your updates`) as string },
  ]);
});

test('an update is not rolled back if the other side of a split has committed it under its first id', () => {
  const formerly = { replica: replicaId('me'), seq: 1 };
  const update = { ...foreign(['anew', 1, 1], ['put', item('1', 'a')]), formerly };
  const { id, lamport, ...body } = update;
  const kept = [{ csn: 1, at: 1, id, lamport, user: 'ann', outcome: { kind: 'applied' }, effects: [], body }] as const;
  const ledgerOf = (...ids: readonly UpdateId[]): Ledger =>
    new Ledger(ids.map((one) => ({ ...one, user: 'ann', lamport, madeAt: update.at })));
  const lost = (before: Ledger, after: Ledger): number =>
    rolledBack({ kept, before, after, isOwn: () => true, user: 'ann' }).records.length;
  expect(lost(ledgerOf(id), ledgerOf(formerly))).toBe(0);
  expect(lost(ledgerOf(id), ledgerOf())).toBe(1);
  // Here a copy of the replica has used the first id for another update.
  expect(lost(ledgerOf(id, formerly), ledgerOf(formerly))).toBe(1);
});

test('a waiting update keeps the number, date and history of the commit that its author had, over restores and restarts', () => {
  const world = new Restored();
  const { one, primary } = world;
  for (const id of '123') world.put(id);
  world.sync();
  const { csn, at } = one.space.head;
  world.put('4');
  one.write();
  primary.rollBack(2, 'restored');
  one.space.receiveBase({ ...primary.base(), at: at + 1_000 });
  one.write();
  one.restart(replicaId('again'));
  one.write();
  world.restore(1);
  expect(one.space.tentative.map(({ context }) => context))
    .toEqual([{ csn: 1, vector: {}, awaited: {}, isUnsure: true, lost: { me: 3 }, histories: { shelves: 'h' }, spaces: { shelves: csn }, dates: { shelves: at } }]);
});

test('the repetition of a lost commit is as old as that commit', () => {
  const world = new Restored();
  const { one } = world;
  world.put('1');
  const id = world.put('2');
  world.sync();
  const { at } = one.space.head;
  world.restore(1);
  one.space.retry(id, undefined, at + 1_000);
  expect(one.space.tentative[0]?.context.dates).toEqual({ shelves: at });
  expect(one.space.tentative[0]?.context.histories).toEqual({ shelves: 'lost' });
});

test('an update from before a restore cannot be undone after its space was deleted', () => {
  const one = new OneSpace(shelfApp);
  const { id } = one.mutate('put', item('1', 'a'));
  one.space.insides.state.undos.put({ id, csn: 1, name: 'put', version: 1, args: item('1', 'private') });
  one.commit(...one.space.tentative.map((update) => committed(1, update)));
  const ledger = one.space.ledger();
  one.space.receiveBase({ history: 'restored', csn: 3, deletedCsn: 3, at: 99, lamport: 9, ledger, pages: [] });
  expect(() => one.space.undo(id, 0)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
});

test('a conflict goes when downloaded rows show that a peer has brought its update after a split', () => {
  const restored = new Restored();
  const { one, primary } = restored;
  restored.put('before');
  restored.sync();
  restored.put('carried');
  const carried = one.space.tentative;
  restored.restore(1);
  restored.sync();
  restored.restore(1);
  expect(one.space.conflicts()).toMatchObject([{ outcome: { kind: 'rolled-back' } }]);

  primary.receive(carried);
  while (primary.commit(0));
  one.space.receiveBase(primary.base());
  expect(one.space.conflicts()).toEqual([]);
});

test('for a recovery, a pending update is placed after the timestamp of the last commit that it has seen', () => {
  const one = new OneSpace(shelfApp);
  // The partitions of an update agree on its timestamp some milliseconds after its date.
  const seen = { ...putBy([1, 'bob', 1], item('1', 'a')), at: 10, timestampUs: 14_001 };
  one.commit(seen);
  one.mutate('put', item('2', 'a'));
  one.write();
  one.restart();
  expect(one.space.receiveBase(new Primary(shelfApp, 'restored-recover').base()).kind).toBe('ok');
  expect(one.space.tentative[0]?.context.was?.us).toBeGreaterThan(seen.timestampUs);
});

test('for a recovery, a pending update is placed after the timestamp of rows that came in a full download', () => {
  const one = new OneSpace(shelfApp);
  const timestampUs = 14_001;
  one.space.receiveBase({ history: 'h', csn: 1, at: 10, timestampUs, lamport: 1, ledger: [], pages: [] });
  one.mutate('put', item('2', 'a'));
  one.write();
  one.restart();

  one.space.receiveBase(new Primary(shelfApp, 'restored-recover').base());

  expect(one.space.tentative[0]?.context.was?.us).toBeGreaterThan(timestampUs);
});

/** A commit of 'lost' that had the id me/1 first, and a restored server that lacks it. */
function reissuedAndLost() {
  const world = new Restored();
  world.sync();
  world.put('lost');
  world.one.space.reissue(replicaId('renamed'));
  world.sync();
  world.primary.rollBack(0, 'restored');
  const bringFromCopy = (count: number): void => {
    for (let seq = 1; seq <= count; seq++) {
      world.primary.receive([foreign(['me', seq, seq], ['put', item(`copy ${seq}`, 'a')])]);
      world.primary.commit(0);
    }
  };
  const download = () => expect(world.one.space.receiveBase(world.primary.base()).kind).toBe('ok');
  return { world, bringFromCopy, download };
}

// The ledger has only the time of a replica's last update.
const USES_BY_COPY = [{ count: 1, outcome: 'rolled-back' }, { count: 2, outcome: 'unknown' }];

test.each(USES_BY_COPY)('a lost update is listed although a copy has used its first id: %j', ({ count, outcome }) => {
  const { world, bringFromCopy, download } = reissuedAndLost();
  bringFromCopy(count);

  download();

  expect(world.inbox).toEqual([['lost', outcome]]);
});

test.each(USES_BY_COPY)('a lost update stays listed when a copy uses its first id later: %j', ({ count, outcome }) => {
  const { world, bringFromCopy, download } = reissuedAndLost();
  download();
  bringFromCopy(count);

  download();

  expect(world.inbox).toEqual([['lost', outcome]]);
});

/** The commits me/1 and me/2, and a restored server on which a copy has used `count` numbers. */
function lostUnderUsedNumbers(count: number) {
  const world = new Restored();
  world.put('1');
  world.put('2');
  world.sync();
  world.primary.rollBack(0, 'restored');
  const without = world.primary.base();
  for (let seq = 1; seq <= count; seq++) {
    world.primary.receive([foreign(['me', seq, seq], ['put', item(`copy ${seq}`, 'a')])]);
    world.primary.commit(0);
  }
  return { world, without };
}

test.each([
  { count: 1, inbox: [['1', 'unknown'], ['2', 'rolled-back']] },
  { count: 2, inbox: [['1', 'unknown'], ['2', 'unknown']] },
  { count: 3, inbox: [['1', 'unknown'], ['2', 'unknown']] },
])('lost commits are listed although a copy has used $count of their numbers since the restore', ({ count, inbox }) => {
  const { world } = lostUnderUsedNumbers(count);

  world.one.space.receiveBase(world.primary.base());

  expect(world.inbox).toEqual(inbox);
  expect(world.one.errors).toEqual([]);
});

test('lost commits stay listed when further restores bring the updates of a copy under their numbers', () => {
  const { world, without } = lostUnderUsedNumbers(2);
  world.one.space.receiveBase(without);

  for (const history of ['second', 'third']) {
    world.one.space.receiveBase({ ...world.primary.base(), history });
    expect(world.inbox).toEqual([['1', 'unknown'], ['2', 'rolled-back']]);
  }
});

// reason: the matcher stands for a string.
const DOUBT = { code: 'updates-rolled-back', message: expect.stringContaining('may have lost') as string };

test('the user is warned if a copy may have gone beyond the commits of a former replica id', () => {
  const { world } = lostUnderUsedNumbers(3);
  world.one.space.reissue(replicaId('renamed'));

  world.one.space.receiveBase(world.primary.base());

  expect(world.one.errors).toMatchObject([DOUBT]);
});

test('a lost commit stays listed when a further restore brings a copy that has gone beyond it', () => {
  const { world, without } = lostUnderUsedNumbers(3);
  world.one.space.receiveBase(without);
  world.one.space.reissue(replicaId('renamed'));

  world.one.space.receiveBase({ ...world.primary.base(), history: 'second' });

  expect(world.inbox).toEqual([['1', 'unknown'], ['2', 'unknown']]);
});

test('nobody is warned if the new history ends with a commit that is kept here', () => {
  const world = new Restored();
  for (const id of '123') world.put(id);
  world.sync();

  world.restore(2);

  expect(world.inbox).toEqual([['3', 'rolled-back']]);
  expect(world.one.errors).toEqual([]);
});

/** The commits me/1 and me/2, of which the device has kept only the line in its ledger. */
function erasedAndLost() {
  const { world } = lostUnderUsedNumbers(2);
  const { space } = world.one;
  const erased = { history: 'h', csn: 3, at: 30, lamport: 3, erasedCsn: 3 };
  space.receiveBase({ ...erased, ledger: space.ledger(), pages: [] });
  return world;
}

test('a copy that has used the numbers of commits which are no longer kept does not hide their loss', () => {
  const world = erasedAndLost();

  world.one.space.receiveBase(world.primary.base());

  expect(world.one.errors).toMatchObject([DOUBT]);
});

test('the user is warned if the last number of a new history is that of a commit which is no longer kept', () => {
  const world = erasedAndLost();
  const { space } = world.one;
  world.put('3');
  world.one.commit(...space.tentative.map((update) => committed(4, update)));

  space.receiveBase(world.primary.base());

  expect(world.inbox).toEqual([['3', 'rolled-back']]);
  expect(world.one.errors).toMatchObject([DOUBT]);
});

/** The commit me/1, and a restored server that has run it again from a file, with the same csn. */
function broughtBackUnderItsId(outcome: Outcome): Restored {
  const world = new Restored();
  world.put('1');
  world.sync();
  const restored = new Primary(shelfApp, 'restored', {
    user: () => 'ann',
    overrule: ({ id, at }) => ({ outcome, effects: [outcomeEffect(id, { csn: 1, outcome, madeAt: at })] }),
  });
  restored.receive(world.primary.entries.flatMap(({ id, lamport, body }) => (body ? { ...body, id, lamport } : [])));
  restored.commit(0);
  expect(world.one.space.receiveBase(restored.base()).kind).toBe('ok');
  return world;
}

test('the author is warned if a file has brought a lost update back under its old id and csn', () => {
  const world = broughtBackUnderItsId({ kind: 'applied' });

  expect(world.inbox).toEqual([]);
  expect(world.one.errors).toMatchObject([{ code: 'recovery-unverified' }]);
});

test('a lost update is listed if it has come back under its old id and was rejected', () => {
  const world = broughtBackUnderItsId({ kind: 'rejected', code: 'shelf-full' });

  expect(world.inbox).toEqual([['1', 'rolled-back']]);
  expect(world.one.errors).toEqual([]);
});
