import { describe, expect, it } from 'vitest';
import type { Update } from '@oxbow/sdk/internal';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { datedHistory, withRecovery } from '../space/ledger/history-ids.js';
import { remarkIn } from '../space/review.js';
import { testApp } from './testing/test-app.js';
import { TestGroups } from './testing/test-groups.js';
import { replicaOf, spaceOf, TestServer } from './testing/test-server.js';

const invite = (id: string, ...people: string[]) => ({ id, people, hour: 9 });
const TWO = [['home/ann'], ['home/bob']];
const FIVE = ['ann', 'bob', 'cal', 'dan', 'eve'].map((person) => [`home/${person}`]);

/** The keys that the commits of each space have written, as its database has them. */
const keysIn = (groups: TestGroups, spaces: readonly (readonly string[])[]): string[][] =>
  spaces.flat().map((space) => (groups.of(space).store.stored(spaceOf(space))?.entries ?? [])
    .flatMap(({ effects }) => effects.map(({ key }) => key)));

describe('an update over spaces of several groups', () => {
  it('is committed in two groups, and each commit names the other', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const bob = groups.of('home/bob').client('r2', 'bob').open('home/bob');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
    groups.settle();
    expect(ann.entries('home/ann')).toMatchObject([
      { outcome: { kind: 'applied' }, parts: { 'home/bob': 1 }, effects: [{ key: 'm1' }] },
    ]);
    expect(bob.entries('home/bob')).toMatchObject([
      { user: null, of: { space: 'home/ann', csn: 1 }, effects: [{ key: 'm1' }] },
    ]);
    expect(groups.arrived).toEqual(['read', 'rows', 'prepare', 'vote', 'outcome', 'delivered']);
  });

  it('gets a remark in a recovery if it replaces new work in the other group', () => {
    const groups = new TestGroups(TWO, {}, { history: withRecovery(datedHistory(3, 'test'), 'recover') });
    const bob = groups.of('home/bob').client('r2', 'bob').open('home/bob');
    bob.bring('home/bob', bob.update('add', { id: 'money', by: 7 }));
    groups.settle();
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const inBoth = (csn: number) => ({ 'home/ann': csn, 'home/bob': csn });
    const lost = (seq: number): Partial<Update> => ({
      formerly: { replica: replicaOf('old'), seq },
      context: { csn: 0, vector: {}, was: { history: 'lost', at: 1, us: seq, after: inBoth(seq - 1), csns: inBoth(seq) } },
    });
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob'), lost(1)), ann.update('setMoney', { 'home/bob': 1 }, lost(2)));
    groups.settle();
    expect(ann.entries('home/ann').map((entry) => [entry.outcome.kind, remarkIn(entry)])).toEqual([['applied', undefined], ['applied', 'order']]);
    expect(bob.entries('home/bob').at(-1)?.effects[0]?.row).toEqual({ id: 'money', total: 1 });
  });

  it.each([0, 3])('waits until a leader that has slept after %i messages knows the time', (messages) => {
    const groups = new TestGroups(TWO);
    const home = groups.of('home/ann');
    const ann = home.client('r1', 'ann').open('home/ann');
    home.awaitsTime = messages === 0;
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
    for (let i = 0; i < messages; i++) groups.deliver();
    home.awaitsTime = true;
    groups.settle(1_000);
    expect(ann.entries('home/ann')).toEqual([]);
    home.awaitsTime = false;
    groups.settle();
    expect(keysIn(groups, TWO)).toEqual([['m1'], ['m1']]);
  });

  it('shares the log entry that says that it is delivered with other updates of the same time', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const later = { ...invite('m2', 'bob'), hour: 10 };
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')), ann.update('invite', later));
    groups.settle();
    expect(groups.arrived.filter((kind) => kind === 'delivered')).toHaveLength(2);
    // Two commits, and the shared entry.
    expect(groups.of('home/ann').store.order).toHaveLength(3);
  });

  it('is committed in five groups, while others write to the same spaces', () => {
    const groups = new TestGroups(FIVE);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob', 'cal', 'dan', 'eve')));
    for (let hour = 10; groups.deliver(); hour++) {
      const space = FIVE.flat()[hour % 5] ?? '';
      const other = groups.of(space).client(`r-${hour}`, 'bob').open(space);
      other.bring(space, other.update('book', { id: `b${hour}`, room: '', hour }));
    }
    groups.settle();
    for (const keys of keysIn(groups, FIVE)) expect(keys.filter((key) => key === 'm1')).toHaveLength(1);
  });

  it('is rejected in its own space if another space refuses it, and then changes none', () => {
    const groups = new TestGroups(FIVE);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const cal = groups.of('home/cal').client('r2', 'cal').open('home/cal');
    cal.bring('home/cal', cal.update('book', { id: 'own', room: '', hour: 9 }));
    groups.settle(0);
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob', 'cal')));
    groups.settle();
    expect(ann.entries('home/ann')).toMatchObject([
      { outcome: { kind: 'rejected', code: 'busy', detail: { people: ['cal'] } }, effects: [] },
    ]);
    expect(keysIn(groups, FIVE)).toEqual([[], [], ['own'], [], []]);
  });

  it('is rejected if its author may not write to one of the spaces', () => {
    const groups = new TestGroups(FIVE);
    const rights = { 'home/ann': 'rw', 'home/bob': 'w', 'home/cal': 'r' } as const;
    const ann = groups.of('home/ann').client('r1', 'ann', { spaces: rights }).open('home/ann');
    ann.bring(
      'home/ann', ann.update('invite', invite('m1', 'bob', 'cal')), ann.update('invite', invite('m2', 'bob')),
    );
    groups.settle();
    expect(ann.entries('home/ann').map(({ outcome }) => outcome)).toEqual([
      { kind: 'rejected', code: 'forbidden', detail: { space: 'home/cal' } }, { kind: 'applied' },
    ]);
    expect(keysIn(groups, FIVE)).toEqual([['m2'], ['m2'], [], [], []]);
  });

  it('is rejected if another space is full', () => {
    const groups = new TestGroups(TWO, { spaceFullBytes: 10_000 });
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const blow = (rows: number): Update => ann.update('blowInto', { to: 'home/bob', rows, chars: 1_000 });
    ann.bring('home/ann', blow(20), blow(2), ann.update('add', { id: 'c', by: 1 }));
    groups.settle();
    expect(ann.entries('home/ann')).toMatchObject([
      { outcome: { kind: 'rejected', code: 'space-full', detail: { message: expect.stringContaining(`'home/bob'`) } } },
      { outcome: { kind: 'applied' }, parts: { 'home/bob': 1 } },
      { outcome: { kind: 'applied' } },
    ]);
  });

  it.each([true, false])('is logged only if its mutation throws with the true rows of the other group (dev: %s)', (dev) => {
    const groups = new TestGroups(TWO, {}, { dev });
    const bob = groups.of('home/bob').client('r2', 'bob').open('home/bob');
    bob.bring('home/bob', bob.update('add', { id: 'c', by: 1 }));
    const server = groups.of('home/ann');
    const ann = server.client('r1', 'ann').open('home/ann');
    const double = (id: string): Update => ann.update('double', { within: 'home/bob', id });
    ann.bring('home/ann', double('c'), double('missing'));
    groups.settle();
    expect(ann.entries('home/ann').map(({ outcome }) => outcome.kind)).toEqual(['applied', 'rejected']);
    expect(server.logged.filter(({ event }) => event === 'app-code-failed')).toMatchObject([
      { fields: { error: { message: expect.stringContaining(`no counter 'missing'`) } } },
    ]);
  });

  it('counts for the quota of its author with everything that it writes', () => {
    const groups = new TestGroups(TWO, { userCharsPerHourMax: 2_000 });
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const blow = (): Update => ann.update('blowInto', { to: 'home/bob', rows: 1, chars: 1_000 });
    ann.bring('home/ann', blow(), blow());
    groups.settle();
    expect(ann.entries('home/ann')).toMatchObject([{ outcome: { kind: 'applied' } }]);
    expect(ann.fails).toEqual(['user-quota-used']);
  });

  it('comes before later updates of its author, and after earlier ones', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    ann.bring(
      'home/ann', ann.update('add', { id: 'a', by: 1 }), ann.update('invite', invite('m1', 'bob')),
      ann.update('add', { id: 'b', by: 1 }), ann.update('invite', { ...invite('m2', 'bob'), hour: 10 }),
      ann.update('add', { id: 'c', by: 1 }),
    );
    groups.settle();
    expect(keysIn(groups, TWO)).toEqual([['a', 'm1', 'b', 'm2', 'c'], ['m1', 'm2']]);
  });

  it('gets the answer `space-contended` if another group does not answer, and is sent again later', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const update = ann.update('invite', invite('m1', 'bob'));
    groups.lets = () => false;
    ann.bring('home/ann', update);
    groups.settle(12_000);
    expect(ann.all('fail')).toMatchObject([
      { code: 'space-contended', space: 'home/ann', sendingOnly: true, retryMs: 2_000 },
    ]);
    groups.lets = () => true;
    ann.open('home/ann').bring('home/ann', update);
    groups.settle();
    expect(keysIn(groups, TWO)).toEqual([['m1'], ['m1']]);
  });

  it('is reported to operators if another space has prepared it, and the deciding group is silent', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    const bob = groups.of('home/bob');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
    groups.lets = ({ kind }) => kind !== 'vote';
    groups.settle(1_000);
    expect(bob.machine.stuck).toEqual([]);
    groups.lets = () => false;
    groups.settle(8_000);
    expect(bob.machine.stuck).toEqual([{ space: 'home/bob', home: 'home/ann' }]);
    groups.lets = () => true;
    groups.settle(8_000);
    expect(bob.machine.stuck).toEqual([]);
  });

  it('is committed everywhere or nowhere if a leader is killed at any step, and once when its author sends it again', () => {
    for (const killed of ['home/ann', 'home/bob']) {
      for (let step = 0; step <= 6; step++) {
        const groups = new TestGroups(TWO);
        const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
        const update = ann.update('invite', invite('m1', 'bob'));
        ann.bring('home/ann', update);
        for (let i = 0; i < step; i++) groups.deliver();
        groups.kill(killed);
        groups.settle();
        const [own, other] = keysIn(groups, TWO);
        const where = `${killed} killed after ${step} messages`;
        expect(own, where).toEqual(other);
        groups.of('home/ann').client('r1', 'ann').open('home/ann').bring('home/ann', update);
        groups.settle();
        expect(keysIn(groups, TWO), where).toEqual([['m1'], ['m1']]);
      }
    }
  });

  it('keeps up-to-date reads of another space waiting while its commit may be missing there', () => {
    const groups = held();
    const cal = groups.of('home/bob').client('r3', 'cal').open('home/bob');
    cal.say({ kind: 'barrier', space: spaceOf('home/bob'), id: 1 });
    groups.settle();
    expect(cal.all('barrier-at')).toEqual([]);
    groups.lets = () => true;
    groups.settle();
    expect(cal.all('barrier-at')).toMatchObject([{ id: 1, csn: cal.entries('home/bob').length }]);
    expect(cal.entries('home/bob').at(-1)).toMatchObject({ of: { space: 'home/ann' } });
  });

  it('fails up-to-date reads of another space at once if their client leaves it meanwhile', () => {
    const groups = held();
    const cal = groups.of('home/bob').client('r3', 'cal').open('home/bob');
    cal.say({ kind: 'barrier', space: spaceOf('home/bob'), id: 1 });
    groups.settle(0);
    expect(cal.all('barrier-failed')).toEqual([]);
    cal.say({ kind: 'leave', space: spaceOf('home/bob') });
    groups.settle(0);
    expect(cal.all('barrier-failed')).toMatchObject([{ id: 1, code: 'space-not-open' }]);
  });

  it('is committed in a space that is about to move to another group, also by a new leader', () => {
    const groups = held();
    groups.kill('home/bob');
    groups.of('home/bob').foreign.add('home/bob');
    groups.lets = () => true;
    groups.settle();
    expect(keysIn(groups, TWO)[1]?.at(-1)).toBe('m1');
  });

  it('does not keep its space from being deleted, but the other space is deleted only after its commit', () => {
    const groups = held();
    const written = (): number[] => TWO.flat().map((space) => groups.of(space).store.order.length);
    const [ann = 0, bob = 0] = written();
    for (const space of TWO.flat()) {
      const server = groups.of(space);
      server.machine.erase(spaceOf(space), 'space', 1, server.now);
    }
    groups.settle(500);
    expect(written()).toEqual([ann + 1, bob]);
    groups.lets = () => true;
    groups.settle();
    // The other space gets its commit before it is deleted. Its home is told, and notes that.
    expect(written()).toEqual([ann + 2, bob + 2]);
  });

  it('is settled before the space in which it was made moves to another group', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
    while (groups.arrived.at(-1) !== 'prepare') groups.deliver();
    const server = groups.of('home/ann');
    server.foreign.add('home/ann');
    server.seal();
    const isMoved = (): boolean => server.store.stored(MAP_SPACE) !== undefined;
    groups.lets = ({ kind }) => kind !== 'outcome';
    groups.settle();
    expect([keysIn(groups, TWO), isMoved()]).toEqual([[['m1'], []], false]);
    groups.lets = () => true;
    groups.settle();
    expect([keysIn(groups, TWO), isMoved()]).toEqual([[['m1'], ['m1']], true]);
  });

  it('is refused at once by a space that is about to move, so that its own space can move, too', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
    while (groups.arrived.at(-1) !== 'rows') groups.deliver();
    for (const space of TWO.flat()) {
      groups.of(space).foreign.add(space);
      groups.of(space).seal();
    }
    groups.settle(0);
    expect(groups.arrived).toContain('refused');
    expect(TWO.flat().map((space) => groups.of(space).store.stored(MAP_SPACE)?.head.csn)).toEqual([1, 1]);
    expect(keysIn(groups, TWO)).toEqual([[], []]);
  });

  it('holds another space, which then makes no commit, neither of a client nor of the server itself', () => {
    const groups = held({ keptEntriesMax: 8 });
    const server = groups.of('home/bob');
    const csn = (): number => server.store.stored(spaceOf('home/bob'))?.head.csn ?? 0;
    const before = csn();
    // The server must save the results of older updates before it sends a new client all rows.
    const cal = server.client('r3', 'cal').open('home/bob');
    cal.bring('home/bob', cal.update('add', { id: 'c', by: 1 }));
    groups.settle();
    expect([csn(), cal.all('transfer')]).toEqual([before, []]);
    groups.lets = () => true;
    groups.settle();
    expect(cal.all('transfer')).toHaveLength(1);
    // The results, and the commit for which the space was held.
    expect(csn()).toBe(before + 2);
  });

  it('does not stop other spaces of a client for long if a space stays held', () => {
    const groups = held({}, [['home/ann'], ['home/bob', 'home/eve']]);
    const cal = groups.of('home/bob').client('r3', 'cal').open('home/bob').open('home/eve');
    cal.bring('home/bob', cal.update('add', { id: 'c', by: 1 }));
    cal.bring('home/eve', cal.update('add', { id: 'c', by: 1 }, { id: { replica: cal.replica, seq: 1 } }));
    groups.settle();
    expect(cal.all('fail')).toMatchObject([{ code: 'space-contended', space: 'home/bob', sendingOnly: true }]);
    expect(cal.entries('home/eve')).toHaveLength(1);
  });

  it('goes back to its author if the server has no memory for another space of the same group', () => {
    const groups = new TestGroups([['home/ann', 'home/bob'], ['home/cal']], { spacesMax: 1 });
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob', 'cal')));
    groups.settle(12_000);
    expect(ann.fails).toEqual(['space-contended']);
  });

  it('does not disturb a server that stops before the log has answered', () => {
    const groups = new TestGroups(TWO);
    const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
    ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
    while (groups.arrived.at(-1) !== 'prepare') groups.deliver();
    groups.kill('home/ann');
    // The new leader does not know the update, so it must ask the log before it answers the vote.
    const server = groups.of('home/ann');
    server.holdsBarriers = true;
    groups.deliver();
    expect([groups.arrived.at(-1), server.barriers, server.quorumBarriers]).toEqual(['vote', [1], [1]]);
    server.machine.drain(server.now);
    server.settle();
    server.holdsBarriers = false;
    server.settle();
    expect([server.isDrained, server.said]).toEqual([true, []]);
  });

  it('is refused by a server whose app lacks an index that the update reads', () => {
    const server = new TestServer({ isOfGroup: true }).start();
    const bob = server.client('r2', 'bob').open('home/bob');
    bob.bring('home/bob', bob.update('book', { id: 'b', room: '', hour: 3 }));
    server.settle();
    const about = {
      transaction: { home: spaceOf('home/ann'), update: { replica: replicaOf('r1'), seq: 1 }, attempt: '1' },
      space: spaceOf('home/bob'), app: testApp.version,
    };
    const range = { table: 'booking', index: 'byNothing', from: '', to: undefined };
    const seen = { keys: [], ranges: [range], digest: '' };
    server.machine.heardOf({ kind: 'read', ...about, wants: [{ ...range, reverse: false }], isFirm: false }, server.now);
    server.machine.heardOf({ kind: 'prepare', ...about, homeCsn: 1, seen, effects: [] }, server.now);
    expect(server.said.map(({ text }) => text)).toEqual([
      expect.stringContaining('app-differs'), expect.stringContaining('app-differs'),
    ]);
  });

  it('can wait for a space that is then removed from memory', () => {
    const server = new TestServer({ isOfGroup: true, limits: { spacesMax: 1 } }).start();
    const cal = server.client('r3', 'cal');
    const about = (attempt: string) => ({
      transaction: { home: spaceOf('home/ann'), update: { replica: replicaOf('r1'), seq: 1 }, attempt },
      space: spaceOf('home/bob'),
    });
    for (const attempt of ['1', '2']) {
      const read = { kind: 'read', ...about(attempt), app: testApp.version, wants: [], isFirm: true } as const;
      server.machine.heardOf(read, server.now);
      server.settle();
    }
    server.machine.heardOf({ kind: 'outcome', ...about('1'), csn: undefined, timestamp: 0 }, server.now);
    // There is room for one space only.
    cal.open('home/cal');
    expect([cal.fails, server.machine.gauges().spaces]).toEqual([[], 1]);
  });

  it('is committed if a backend has made it with `transact`', () => {
    const groups = new TestGroups(TWO);
    const robot = groups.of('home/ann').client('r1', 'robot', { spaces: { 'home/*': 'all' } }).open('home/ann');
    const spaces = TWO.flat().map((space) =>
      ({ space, keys: [], ranges: [], digest: '', writes: [['counter', 'c', { id: 'c', total: 1 }]] }));
    robot.bring('home/ann', robot.update('.transact', { id: 't', app: 2, isDeclined: false, spaces }));
    groups.settle();
    expect(robot.entries('home/ann')).toMatchObject([{ outcome: { kind: 'applied' }, parts: { 'home/bob': 1 } }]);
    // The other space also keeps the id of the work.
    const { entries = [] } = groups.of('home/bob').store.stored(spaceOf('home/bob')) ?? {};
    expect(entries).toMatchObject([{ effects: [{ key: 'c' }, { table: '.transacted' }] }]);
  });
});

it('a space that was read by a leader of a moment can be opened when the same server leads again', () => {
  const server = new TestServer({ isOfGroup: true });
  const answers: (() => void)[] = [];
  server.store.unsettled = (done) => void answers.push(() => done([]));
  server.start();
  server.client('r1').open('home/ann');
  server.machine.leadership({ kind: 'following', leader: undefined }, server.now);
  server.machine.leadership({ kind: 'leading', term: 'later' }, server.now);
  for (const answer of answers) answer();
  expect(server.client('r2').open('home/ann').all('opened')).not.toEqual([]);
});

/** The calendar of Bob is held for an update of Ann, and hears no decision. */
function held(limits = {}, spaces = TWO): TestGroups {
  const groups = new TestGroups(spaces, limits);
  const bob = groups.of('home/bob').client('r2', 'bob').open('home/bob');
  for (let i = 0; i < 10; i++) {
    bob.bring('home/bob', bob.update('book', { id: `b${i}`, room: '', hour: 3 }));
    groups.settle(0);
  }
  const ann = groups.of('home/ann').client('r1', 'ann').open('home/ann');
  groups.lets = ({ kind }) => kind !== 'outcome';
  ann.bring('home/ann', ann.update('invite', invite('m1', 'bob')));
  groups.settle(0);
  expect(ann.entries('home/ann')).toHaveLength(1);
  return groups;
}
