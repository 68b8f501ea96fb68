/** Gives small histories to the checks, to see what they refuse and what they excuse. */
import { describe, expect, test } from 'vitest';
import type { CommitEntry, Effect, ReplicaId, SpaceId, UpdateId } from '@oxbow/sdk/internal';
import type { Store } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { updateRecordKey } from '../../../packages/sdk/src/replica/disk/store-keys.js';
import { EventCounter } from '../checkers/history.js';
import { AccessChecks } from './checks/access.js';
import { SessionChecker, Truth } from './checks/checkers.js';
import { addCoverage, describeTally, emptyCoverage, type Tally } from './checks/coverage.js';
import { Moments } from './checks/moments.js';
import { OrderHistory } from './checks/order-history.js';
import { checkRetries, countRequests, UndoChecks } from './checks/repeats.js';
import { ProfileDisk } from './clients/profile-disk.js';
import { Random } from './world/random.js';
import { Process, World } from './world/world.js';

const newTally = (): Tally => ({ examined: 0, excused: {} });
const excusedIn = ({ excused }: Tally): number => Object.values(excused).reduce((sum, count) => sum + count, 0);
const idOf = (replica: string): UpdateId => ({ replica: replica as ReplicaId, seq: 1 });
const ROW: Effect = { table: 'counter', key: 'x', row: { id: 'x' } };

const entryOf = (csn: number, replica: string, body: object = {}): CommitEntry => ({
  csn, at: csn, id: idOf(replica), lamport: csn, user: 'ann', outcome: { kind: 'applied' }, effects: [ROW],
  body: { context: { csn: 0, vector: {} }, name: 'add', version: 1, at: 1, args: { wish: replica }, ...body },
});

/** Commits the first update of a replica, and returns what its receipt would show. */
function commit(truth: Truth, replica: string, body: object = {}, more: Partial<CommitEntry> = {}) {
  const csn = truth.entries.length + 1;
  truth.chosen({ ...entryOf(csn, replica, body), ...more }, 0);
  return { id: idOf(replica), at: 1 };
}

/** The server keeps only one commit, so `first` has left its log when `between` is called. */
function twice(first: object, again: object, between: (truth: Truth) => void): Truth {
  const truth = new Truth({ keptEntries: 1 });
  commit(truth, 'a', first);
  commit(truth, 'b');
  between(truth);
  commit(truth, 'c', again);
  return truth;
}

describe('a request that is applied twice', () => {
  const original = { args: { wish: 1 } };
  const reissued = { ...original, formerly: idOf('old') };

  test('is refused while the server must remember it', () => {
    expect(() => twice(reissued, reissued, () => undefined)).toThrow('no request is applied twice');
  });

  test('is refused if it was reissued, or if its sender cannot have seen its commit', () => {
    for (const [first, again] of [[reissued, reissued], [original, { ...original, formerly: idOf('a') }]] as const) {
      expect(() => twice(first, again, () => undefined)).toThrow('no request is applied twice');
    }
  });

  test('is not mistaken for a repeat that only notes what its author had seen', () => {
    const record = (id: string): Effect => ({ table: '.transacted', key: `020454/${id}`, row: {} });
    const repeatWith = (...effects: Effect[]) => () => {
      const truth = new Truth({ keptEntries: 1 });
      commit(truth, 'a', reissued);
      commit(truth, 'c', reissued, { effects });
    };
    const note = record('.used.behind.c');

    expect(repeatWith(note)).not.toThrow();
    expect(repeatWith(note, ROW)).toThrow('no request is applied twice');
    expect(repeatWith(note, record('.used.row'))).toThrow('no request is applied twice');
    expect(repeatWith(record('.used.row'))).toThrow('no request is applied twice');
  });

  test('is excused, and nothing else is, if the space was deleted in between', () => {
    const tally = newTally();
    const again = { ...original, formerly: idOf('a'), context: { csn: 2, vector: {} } };
    expect(() => twice(original, again, () => undefined)).toThrow('no request is applied twice');
    countRequests(twice(original, again, (truth) => truth.deletions.push({ csn: 2, at: 0, chosenMs: 0 })), tally);
    expect([tally.examined, excusedIn(tally)]).toEqual([2, 1]);
  });
});

describe('an update that is undone twice', () => {
  const undo = { args: { wish: '1-undo' }, needs: { policy: 'reject', seqs: {}, undoes: idOf('undone') } };
  const check = (hasTabs: boolean, isDeleted: boolean): Tally => {
    const [undos, tally] = [new UndoChecks(), newTally()];
    if (hasTabs) undos.hasTabs('ann');
    undos.check(twice(undo, undo, (truth) => isDeleted && truth.deletions.push({ csn: 2, at: 0, chosenMs: 0 })), tally);
    return tally;
  };

  test('is refused if either the device or the server must have known of the first undo', () => {
    expect(() => check(true, false)).toThrow('an update is undone once');
    expect(() => check(false, true)).toThrow('an update is undone once');
  });

  test('under two ids is accepted only if the second undo changes nothing', () => {
    const under = (present: string) =>
      ({ ...undo, needs: { ...undo.needs, undoes: idOf(present), undone: { ...idOf('undone'), at: 1 } } });
    const checkWith = (effects: Effect[]) => () => {
      const truth = new Truth({ keptEntries: 10 });
      commit(truth, 'a', under('imported'));
      commit(truth, 'b', under('reissued'), { effects });
      new UndoChecks().check(truth, newTally());
    };

    expect(checkWith([])).not.toThrow();
    expect(checkWith([ROW])).toThrow('an update is undone once');
  });

  test('is excused if neither can have known of it', () => {
    const tally = check(true, true);
    expect([tally.examined, excusedIn(tally)]).toEqual([1, 1]);
  });
});

describe('a retry whose commit has no arguments, because its author has lost the right', () => {
  const retryOf = (conflict: string) => ({ needs: { retries: { ...idOf(conflict), at: 1 } } });

  function checkAfterRetryOf(conflict: string, effects: Effect[]): void {
    const truth = new Truth({ keptEntries: 10 });
    commit(truth, 'a', retryOf(conflict));
    commit(truth, 'b', { ...retryOf('old'), args: null }, { effects });
    checkRetries(truth, newTally());
  }

  test('may repeat the outcome of an earlier retry of its conflict', () => {
    expect(() => checkAfterRetryOf('old', [])).not.toThrow();
  });

  test('is refused if it runs after that retry', () => {
    expect(() => checkAfterRetryOf('old', [ROW])).toThrow('has run after');
  });

  test('is refused if it changes nothing after the retry of another conflict', () => {
    expect(() => checkAfterRetryOf('other', [])).toThrow('no other retry came first');
  });
});

describe('a commit whose author has lost the right', () => {
  const reissued = { formerly: idOf('a') };
  const undo = { needs: { undoes: idOf('old') } };
  const retryWith = (more: object) => ({ needs: { retries: { ...idOf('old'), at: 1, ...more } } });
  const retry = retryWith({});

  interface Story {
    readonly first?: object;
    readonly again: object;
    readonly more?: Partial<CommitEntry>;
    readonly isRestored?: boolean;
  }

  /** Ann commits `first`, loses her right, and commits `again` without effects. */
  function play({ first, again, more, isRestored }: Story): void {
    const world = new World(new Random(1), false);
    const access = new AccessChecks(world);
    const choose = (csn: number, replica: string, body?: object, fields?: Partial<CommitEntry>): void => {
      const entry = { ...entryOf(csn, replica, body), ...fields };
      world.after(0, () => access.chosen('team', entry));
      world.run(world.now + 1);
    };
    const removal: Effect = { table: 'member', key: 'ann', row: { id: 'ann', right: 'r' } };
    choose(1, 'a', first);
    if (isRestored) access.emptied('team', 0);
    choose(2, 'b', {}, { user: 'owner', effects: [removal] });
    choose(3, 'c', again, { effects: [], ...more });
  }

  test.each<[string, Story]>([
    ['a reissued update', { again: reissued }],
    ['the original of a reissued update', { first: { formerly: idOf('c') }, again: {} }],
    ['a second undo', { first: undo, again: { ...undo, at: 2 } }],
    ['a second retry', { first: retry, again: { ...retry, at: 2 } }],
    ['a second retry whose new arguments are withheld', { first: retryWith({ argsHash: 5 }), again: retryWith({ argsHash: 0 }) }],
  ])('may repeat the earlier outcome for %s', (_, story) => {
    expect(() => play(story)).not.toThrow();
  });

  test.each<[string, Story]>([
    ['no earlier commit has its first ID', { again: { formerly: idOf('old') } }],
    ['only its first ID is the same', { again: { ...reissued, at: 2 } }],
    ['it is the first undo', { again: undo }],
    ['it is the first retry', { again: retry }],
    ['the earlier retry had other arguments', { first: retry, again: retryWith({ argsHash: 0 }) }],
    ['it adds to the update that the earlier retry has replaced', { first: retry, again: retryWith({ hasRun: true }) }],
    ['it writes a row', { again: reissued, more: { effects: [ROW] } }],
    ['it tells another outcome', { again: reissued, more: { outcome: { kind: 'alternative', index: 0 } } }],
    ['a restore has lost the earlier commit', { again: reissued, isRestored: true }],
  ])('is refused if %s', (_, story) => {
    expect(() => play(story)).toThrow('an applied update had the right at its place');
  });
});

describe('a linearizable read', () => {
  function write(order: OrderHistory, truth: Truth, replica: string): void {
    const receipt = commit(truth, replica);
    order.wrote(replica, receipt);
    order.settled(receipt, truth);
  }

  /** The commit of `a` is in the backup, that of `b` is lost, and `c` commits after the restore. */
  function afterRestore() {
    const [order, former] = [new OrderHistory(new EventCounter()), new Truth()];
    write(order, former, 'a');
    write(order, former, 'b');
    const present = former.restoredTo(1, 'first');
    order.read('reader')({ history: present, csn: 1 });
    write(order, present, 'c');
    return { order, former, present };
  }

  test('need not show a commit that a restore has taken back', () => {
    const [{ order, present }, tally] = [afterRestore(), newTally()];
    order.check(present, tally, false);
    expect(tally).toEqual({ examined: 1, excused: {} });
  });

  test('must show the commits that were reported after a restore', () => {
    const { order, present } = afterRestore();
    order.read('reader')({ history: present, csn: 1 });
    expect(() => order.check(present, newTally(), true)).toThrow('began after commit 2 by c had ended');
  });

  test('must not show less than an earlier read, but may if the two overlap', () => {
    const [order, history] = [new OrderHistory(new EventCounter()), new Truth()];
    commit(history, 'a');
    const slow = order.read('slow');
    order.read('first')({ history, csn: 1 });
    slow({ history, csn: 0 });
    order.check(history, newTally(), false);
    order.read('late')({ history, csn: 0 });
    expect(() => order.check(history, newTally(), false)).toThrow('the read of late up to csn 0 began after');
  });

  test('is excused in an outdated history only where a replaced primary may linger', () => {
    const [{ order, former, present }, tally] = [afterRestore(), newTally()];
    order.read('reader')({ history: former, csn: 2 });
    expect(() => order.check(present, newTally(), false)).toThrow('reads and updates are linearizable');
    order.check(present, tally, true);
    expect([tally.examined, excusedIn(tally)]).toEqual([1, 1]);
  });
});

describe('two updates that each append to one list and read the other', () => {
  /** `seenByB`: how many values the second one has found in the list of the first one. */
  function check(seenByB: number, then: (truths: Map<string, Truth>) => void): Tally {
    const truths = new Map([['a', new Truth()], ['b', new Truth()]]);
    for (const [space, truth] of truths) {
      const seen = space === 'a' ? { b: { count: 0, last: '' } } : { a: { count: seenByB, last: 'a' } };
      commit(truth, space, {}, { effects: [
        { table: 'list', key: 'list', row: { id: 'list', values: [space] } },
        { table: 'found', key: space, row: { id: space, list: 'list', to: [space], seen } },
      ] });
    }
    then(truths);
    const tally = newTally();
    new Moments(new EventCounter()).check(truths, new Map(), tally);
    return tally;
  }
  const restore = (truths: Map<string, Truth>): void => {
    for (const [space, truth] of truths) truths.set(space, truth.restoredTo(0, 'first'));
  };
  const deleteSpace = (space: string) => (truths: Map<string, Truth>): void =>
    truths.get(space)?.erased({ space: space as SpaceId, what: 'space', at: 9 }, 9);

  test('are refused if neither has seen the other, even if a restore has taken both back', () => {
    expect(() => check(0, () => undefined)).toThrow('updates over several spaces have one order');
    expect(() => check(0, restore)).toThrow('updates over several spaces have one order');
    expect(check(1, restore)).toEqual({ examined: 2, excused: {} });
  });

  test('are examined after a deletion, unless it leaves open which list was empty', () => {
    expect(check(1, deleteSpace('a'))).toEqual({ examined: 2, excused: {} });
    const tally = check(1, deleteSpace('b'));
    expect([tally.examined, excusedIn(tally)]).toEqual([1, 1]);
  });
});

describe('an own update that is no longer pending, and has no commit under the id of its receipt', () => {
  const MISSING = 'a replica shows its own updates';
  const reissued = { formerly: idOf('first') };

  /** The client last holds the update under the id `heldAs`, and then has the rows up to `csn`. */
  function readAfter(body: object, { csn = 1, heldAs = 'first', isUnknown = true } = {}): () => void {
    const truth = new Truth();
    const session = new SessionChecker('tab', truth);
    const id = idOf(heldAs);
    session.wrote({ id, name: 'add', at: 1, outcome: { kind: isUnknown ? 'unknown' : 'applied' } });
    session.read(0, [heldAs === 'first' ? { id } : { id, ...reissued }]);
    commit(truth, 'last', body);
    return () => session.read(csn, []);
  }

  test('is accepted if the rows include its commit under a new id', () => {
    expect(readAfter(reissued)).not.toThrow();
    expect(readAfter(reissued, { heldAs: 'second' })).not.toThrow();
  });

  test('is refused if the rows are older than that commit', () => {
    expect(readAfter(reissued, { csn: 0 })).toThrow(MISSING);
  });

  test('is refused if the commit belongs to another update', () => {
    expect(readAfter({ formerly: idOf('other') })).toThrow(MISSING);
    expect(readAfter({ ...reissued, at: 2 })).toThrow(MISSING);
    expect(readAfter({ ...reissued, name: 'book' })).toThrow(MISSING);
  });

  test('is refused if its receipt claims to know the outcome', () => {
    expect(readAfter(reissued, { isUnknown: false })).toThrow(MISSING);
  });
});

describe('a slow disk of a profile', () => {
  test('counts as rewritten only after the tab has heard of the deletion and has written again', () => {
    const random = new Random(1);
    const world = new World(random, false);
    const faults = { meanMs: 20, slow: 1, tears: false, broken: 0 };
    const disk = new ProfileDisk('ann', world, { random, faults });
    const tab = new Process(world, 'tab', 0);
    tab.start();
    const atEachStep: boolean[] = [];
    disk.storageFor(tab).open((opened) => {
      if (!opened.ok) throw opened.error;
      const store = opened.value;
      store.onLost = () => {
        atEachStep.push(disk.isRewritten);
        store.renew?.(() => {
          atEachStep.push(disk.isRewritten);
          store.write([], () => atEachStep.push(disk.isRewritten));
        });
      };
      disk.delete(1);
    });
    world.run(600_000);
    expect(atEachStep).toEqual([false, false, false]);
    expect(disk.isRewritten).toBe(true);
  });
});

describe('the disk of a profile that saves an update after one second', () => {
  function wasBehind(replica: string, chosenMs: number): boolean {
    const random = new Random(1);
    const world = new World(random, false);
    const faults = { meanMs: 1, slow: 0, tears: false, broken: 0 };
    const disk = new ProfileDisk('ann', world, { random, faults });
    const tab = new Process(world, 'tab', 0);
    tab.start();
    const id = idOf('own_1');
    world.after(1_000, () => disk.storageFor(tab).open((opened) => {
      if (!opened.ok) throw opened.error;
      opened.value.write([
        { kind: 'put', collection: 'meta', key: 'profile', value: '{"replica":"own"}' },
        { kind: 'put', collection: 'updates', key: updateRecordKey('team', id), value: `\n${JSON.stringify({ id, lamport: 1 })}` },
      ], () => undefined);
    }));
    world.run(2_000);
    expect(disk.holds('team', id)).toBe(true);
    const truth = new Truth();
    truth.chosen(entryOf(1, replica), chosenMs);
    return disk.wasBehind('team', truth);
  }

  test('was behind if the update was committed earlier', () => {
    expect(wasBehind('own_1', 500)).toBe(true);
  });

  test('was not behind if the update was committed later', () => {
    expect(wasBehind('own_1', 1_500)).toBe(false);
  });

  test('was not behind because of a commit of another profile', () => {
    expect(wasBehind('other', 500)).toBe(false);
  });
});

describe('the disk of a profile that is full when a tab first writes', () => {
  function hasFailedForLong(afterFiveSeconds: (disk: ProfileDisk, store: Store) => void): boolean {
    const random = new Random(1);
    const world = new World(random, false);
    const faults = { meanMs: 1, slow: 0, tears: false, broken: 0 };
    const disk = new ProfileDisk('ann', world, { random, faults });
    const tab = new Process(world, 'tab', 0);
    tab.start();
    disk.isFull = true;
    disk.storageFor(tab).open((opened) => {
      if (!opened.ok) throw opened.error;
      opened.value.write([], () => undefined);
      world.after(5_000, () => afterFiveSeconds(disk, opened.value));
    });
    world.run(11_000);
    return disk.hasFailedForLong;
  }

  test('has failed for long if no write succeeds for ten seconds', () => {
    expect(hasFailedForLong((_, store) => store.write([], () => undefined))).toBe(true);
  });

  test('has not failed for long if a write succeeds in time', () => {
    expect(hasFailedForLong((disk, store) => {
      disk.isFull = false;
      store.write([], () => undefined);
    })).toBe(false);
  });

  test('has not failed for long if the user leaves the page before', () => {
    expect(hasFailedForLong((_, store) => store.leave?.())).toBe(false);
  });
});

test('a sweep adds up what the checks of its runs have examined and excused', () => {
  const [sum, run] = [emptyCoverage(), emptyCoverage()];
  Object.assign(run['linearizable reads'], { examined: 2, excused: { 'a split': 1 } });
  addCoverage(sum, run);
  addCoverage(sum, run);
  expect(describeTally('linearizable reads', sum['linearizable reads']))
    .toBe('linearizable reads: examined 4 of 6 reads (66.6 %)\n  2 excused: a split');
});
