import { afterEach, expect, it } from 'vitest';
import { encodeEntry } from '@oxbow/sdk/internal';
import { spaceOf } from '../../group/testing/test-server.js';
import type { TransactionMessage } from '../../transactions/message.js';
import type { Batch } from './database.js';
import { DatabaseCluster } from './testing/database-cluster.js';

type Kind = TransactionMessage['kind'];

const clusters: DatabaseCluster[] = [];
afterEach(() => expect(clusters.splice(0).flatMap(({ failures }) => failures)).toEqual([]));

/** Ann's space `home` is on node a, and Bob's space `lent` on node b. Both have them open. */
function twoNodes(options: Parameters<DatabaseCluster['start']>[1] = {}, named?: string) {
  /** The batches with commits. */
  const written: Batch[] = [];
  const cluster = new DatabaseCluster({
    replicated: (batches) => void written.push(...batches.filter(({ commits }) => commits.length > 0)),
  }).start('a', options).start('b', options);
  clusters.push(cluster);
  cluster.pass(1_000);
  const [home, lent] = [cluster.spaceOn('a'), named ?? cluster.spaceOn('b')];
  const ann = cluster.client('a', 'ann').open(home);
  const bob = cluster.client('b', 'bob').open(lent);
  const kept: TransactionMessage[] = [];
  const serverOf = (node: string) => cluster.node(node).engine.term?.server;
  return {
    cluster, written, home, lent, ann, bob, kept, serverOf,
    give: (): void => {
      ann.bring(home, ann.update('give', { to: lent, amount: 1 }));
      cluster.pass(150);
    },
    /** Messages of these kinds go into `kept` instead of to their nodes. */
    keepBack: (...kinds: readonly Kind[]): void => {
      cluster.lets = (message) => !kinds.includes(message.kind) || kept.push(message) < 0;
    },
    deliver: (node: string, kind: Kind): void => {
      const message = kept.find((one) => one.kind === kind);
      if (message === undefined) throw new Error(`no ${kind} was kept back`);
      serverOf(node)?.heardOf(message);
      cluster.pass(150);
    },
    /** Who made the commits of the lent space, as a new client gets them. */
    authors: (node = 'b'): string[] => {
      const client = cluster.client(node, `reader-${cluster.now}`).open(lent);
      cluster.pass(100);
      return client.entries(lent).map(({ of, id }) => (of?.id ?? id).replica);
    },
    bobAdds: (): void => {
      bob.bring(lent, bob.update('add', { id: 'money', by: 100 }));
      cluster.pass(150);
    },
  };
}

it('writes an update over two nodes in one statement, and the lender shows exactly that commit', () => {
  const { cluster, written, home, lent, bob, give, bobAdds } = twoNodes();
  give();
  expect(written.map(({ commits }) => commits.map(({ space }) => space))).toEqual([[home, lent]]);
  const [own, part] = written[0]?.commits ?? [];
  expect(part?.timestampUs).toBe(own?.timestampUs);
  expect(cluster.committed.map(({ space }) => space)).toEqual([home, lent]);
  give();
  bobAdds();
  const stored = cluster.database.tables.loadCommits(spaceOf(lent));
  const unsigned = (text: string): string => text.replace(/,"body":.*/, '}');
  expect(bob.entries(lent).map(encodeEntry).map(unsigned)).toEqual(stored.map(({ entry }) => unsigned(entry)));
  expect(bob.entries(lent).at(-1)?.effects).toMatchObject([{ row: { total: 112 } }]);
  // Two fences of terms, and one for both loans.
  expect(cluster.database.tables.fences()).toHaveLength(3);
});

it('votes only when the earlier commits of the lent space are written', () => {
  const { cluster, lent, bob, kept, keepBack, give, serverOf } = twoNodes();
  give();
  keepBack('prepare', 'vote');
  give();
  cluster.database.outage(1_000);
  bob.bring(lent, bob.update('add', { id: 'other', by: 1 }));
  cluster.pass(50);
  for (const prepare of kept.splice(0)) serverOf('b')?.heardOf(prepare);
  cluster.pass(500);
  expect(kept).toEqual([]);
  cluster.pass(1_200);
  expect(kept[0]).toMatchObject({ kind: 'vote', csn: 3 });
});

it('lets no write to a lent space overtake an update of the lender that has only read it', () => {
  const { cluster, written, home, lent, give } = twoNodes();
  const other = cluster.spaceOn('b', lent);
  const cal = cluster.client('b', 'cal').open(other);
  give();
  cluster.database.isFull = true;
  cal.bring(other, cal.update('seek', { within: lent, rows: 1 }));
  cluster.pass(150);
  // The lender pauses for a second before it tries its batch again.
  cluster.database.isFull = false;
  give();
  cluster.pass(1_500);
  const order = written.map(({ commits }) => commits.map(({ space }) => space));
  expect(order).toEqual([[home, lent], [other], [home, lent]]);
});

it('makes updates, up-to-date reads and an erasure of a lent space wait for the outcome', () => {
  const { cluster, lent, bob, keepBack, give, bobAdds, authors } = twoNodes();
  keepBack('outcome');
  give();
  bob.say({ kind: 'barrier', space: spaceOf(lent), id: 1 });
  bobAdds();
  expect([bob.entries(lent), bob.all('barrier-at')]).toEqual([[], []]);
  keepBack();
  cluster.pass(300);
  expect(bob.all('barrier-at')).toMatchObject([{ csn: 1 }]);
  expect(authors()).toEqual(['ann', 'bob']);

  keepBack('outcome');
  give();
  const codes: string[] = [];
  cluster.node('b').engine.erase({ kind: 'delete-space', name: spaceOf(lent) }, ({ code }) => codes.push(code));
  cluster.pass(500);
  expect(codes).toEqual([]);
  keepBack();
  cluster.pass(500);
  expect(codes).toEqual(['done']);
  expect(cluster.database.tables.loadCommits(spaceOf(lent))).toMatchObject([{ entry: expect.stringContaining('.erase') }]);
});

it('reads the past of a lent space only after the outcome', () => {
  const settings = { app: 'test', together: [], historyMs: 60_000 };
  const { cluster, lent, bob, keepBack, give } = twoNodes({ settings });
  keepBack('vote');
  give();
  bob.say({ kind: 'barrier', space: spaceOf(lent), id: 1, past: { at: (cluster.now - 50) * 1_000 } });
  cluster.pass(500);
  expect([...bob.all('barrier-at'), ...bob.all('barrier-failed')]).toEqual([]);
  keepBack();
  cluster.pass(500);
  expect(bob.all('barrier-at')).toHaveLength(1);
});

it('gives timestamps above that of an update that has only read a space which it takes back', () => {
  const { cluster, written, home, lent, ann, keepBack, serverOf } = twoNodes();
  // As if the clock of the database had been set back by a minute.
  cluster.node('a').engine.term?.time.raise((cluster.now + 60_000) * 1_000);
  keepBack('outcome');
  ann.bring(home, ann.update('seek', { within: lent, rows: 1 }));
  cluster.pass(150);
  serverOf('b')?.takeBackLoans(() => true);
  cluster.pass(100);
  const cal = cluster.client('b', 'cal').open(lent);
  cal.bring(lent, cal.update('add', { id: 'c', by: 1 }));
  cluster.pass(150);
  const [read = Infinity, later] = written.map(({ commits }) => commits[0]?.timestampUs);
  expect(later).toBeGreaterThan(read);
});

it('takes a loan back after 5 s without an outcome, and finds the commit in the database', () => {
  const { cluster, bob, keepBack, give, deliver, authors } = twoNodes();
  keepBack('outcome');
  give();
  cluster.pass(4_500);
  expect(bob.fails).toEqual([]);
  cluster.pass(1_000);
  expect(bob.fails).toEqual(['space-contended']);
  deliver('b', 'outcome');
  expect(authors()).toEqual(['ann']);
  keepBack();
  give();
  expect(authors()).toEqual(['ann', 'ann']);
  expect(cluster.logged).not.toContain('a loan-lost');
});

it.each([6_000, 70_000])('keeps a loan while its home is in a long turn of %i ms', (turnMs) => {
  const { cluster, bob, keepBack, give, deliver, authors, serverOf } = twoNodes();
  keepBack('outcome');
  give();
  const fences = cluster.database.tables.fences();
  cluster.passWithPulses(turnMs, 'a', 'b');
  expect(cluster.database.tables.fences()).toEqual(fences);
  deliver('b', 'outcome');
  expect(bob.fails).toEqual([]);
  expect(serverOf('b')?.stuck).toEqual([]);
  expect(authors()).toEqual(['ann']);
});

it('takes a loan back 5 s after the last pulse of its home, whichever other node is busy', () => {
  const { cluster, bob, keepBack, give } = twoNodes();
  keepBack('outcome');
  give();
  cluster.passWithPulses(3_000, 'a', 'b');
  cluster.passWithPulses(4_500, 'c', 'b');
  expect(bob.fails).toEqual([]);
  cluster.passWithPulses(1_000, 'c', 'b');
  expect(bob.fails).toEqual(['space-contended']);
});

it('takes a loan back at once when the home is killed', () => {
  const { cluster, keepBack, give, authors } = twoNodes();
  keepBack('outcome');
  give();
  cluster.kill('a');
  cluster.pass(200);
  expect(authors()).toEqual(['ann']);
});

it.each([
  ['written', (space: string) => ['give', { to: space, amount: 1 }] as const],
  ['only read', (space: string) => ['seek', { within: space, rows: 1 }] as const],
])('writes nothing with a vote that was taken back, if the space was %s', (_how, updateFor) => {
  const { cluster, written, home, lent, ann, keepBack, deliver, serverOf } = twoNodes();
  keepBack('vote');
  const [name, args] = updateFor(lent);
  ann.bring(home, ann.update(name, args));
  cluster.pass(150);
  serverOf('b')?.takeBackLoans(() => true);
  cluster.pass(100);
  deliver('a', 'vote');
  expect(written).toEqual([]);
  expect(cluster.logged).toContain('a loan-lost');
});

it('is not released by a new term of the home, which cannot know that the update is committed', () => {
  const { cluster, lent, bob, give, authors } = twoNodes();
  const { tables } = cluster.database;
  cluster.lets = ({ kind }) => kind !== 'outcome';
  give();
  // Only the term ends, so no link is cut.
  const term = cluster.node('a').engine.term?.id ?? '';
  tables.closeOwn(term, tables.settle(term) ?? 0);
  cluster.lets = ({ kind }) => kind !== 'outcome' || cluster.node('a').engine.term?.id !== term;
  cluster.pass(3_000);
  expect([cluster.ownerOf(lent, 'b'), bob.fails]).toEqual(['b', ['space-contended']]);
  expect(authors()).toEqual(['ann']);
});

it('applies a commit once although `prepare` and `outcome` come again', () => {
  const { cluster, kept, give, deliver, bobAdds, bob, authors } = twoNodes();
  cluster.lets = (message) => kept.push(message) > 0;
  give();
  deliver('b', 'outcome');
  deliver('b', 'prepare');
  bobAdds();
  expect(bob.fails).toEqual([]);
  expect(authors()).toEqual(['ann', 'bob']);
});

it('applies no commit for an outcome that is about a vote under another fence', () => {
  const { cluster, lent, bob, kept, keepBack, give, serverOf } = twoNodes();
  keepBack('vote');
  give();
  const [vote] = kept;
  if (vote?.kind !== 'vote') throw new Error('the space has not voted');
  const { transaction, space, csn, timestamp } = vote;
  serverOf('b')?.heardOf({ kind: 'outcome', transaction, space, csn, timestamp, fence: 'earlier' });
  cluster.pass(150);
  expect(bob.entries(lent)).toEqual([]);
});

it('keeps a loan while it forgets its spaces, and loads the space only after the outcome', () => {
  const { cluster, home, lent, kept, keepBack, deliver, give, serverOf, authors } = twoNodes();
  // Node b loses a loan of node a, and so forgets its spaces, while it has lent one of them.
  const [other, theirs] = [cluster.spaceOn('b', lent), cluster.spaceOn('a', home)];
  const cal = cluster.client('b', 'cal').open(other);
  keepBack('vote');
  cal.bring(other, cal.update('give', { to: theirs, amount: 1 }));
  cluster.pass(150);
  serverOf('a')?.takeBackLoans(() => true);
  give();
  deliver('b', 'vote');
  expect(cluster.logged).toContain('b loan-lost');
  const dan = cluster.client('b', 'dan').open(lent);
  expect(dan.all('opened')).toEqual([]);
  expect(kept.some(({ space }) => space === lent)).toBe(true);
  keepBack();
  cluster.pass(300);
  expect(dan.entries(lent)).toHaveLength(1);
  expect(authors()).toEqual(['ann']);
  expect(cluster.logged).not.toContain('a loan-lost');
});

it('hands a lent space over only after the outcome', () => {
  const { cluster: rehearsal } = twoNodes();
  const ofB = Array.from({ length: 50 }, (_, at) => `home/${at}`)
    .filter((space) => rehearsal.ownerOf(space, 'b') === 'b');
  rehearsal.start('c').pass(2_000);
  const moving = ofB.find((space) => rehearsal.ownerOf(space, 'b') === 'c');
  const { cluster, lent, keepBack, give, authors } = twoNodes({}, moving);
  keepBack('outcome');
  give();
  cluster.start('c').pass(2_000);
  expect(cluster.ownerOf(lent, 'b')).toBe('b');
  keepBack();
  cluster.pass(2_000);
  expect(['a', 'c']).toContain(cluster.ownerOf(lent, 'b'));
  expect(authors()).toEqual(['ann']);
});

it('stops only after the outcome, so that the home need not forget its spaces', () => {
  const { cluster, lent, keepBack, give, authors } = twoNodes();
  keepBack('vote');
  give();
  cluster.node('b').stop(() => undefined);
  cluster.pass(500);
  expect(cluster.ownerOf(lent, 'a')).toBe('b');
  keepBack();
  cluster.pass(500);
  expect(cluster.ownerOf(lent, 'a')).toBe('a');
  expect(authors('a')).toEqual(['ann']);
  expect(cluster.logged).not.toContain('a loan-lost');
});

it('trims a space that only other nodes write', () => {
  const { cluster, lent, give } = twoNodes({ kept: { entries: 4, chars: 1_000_000 } });
  for (let times = 0; times < 6; times++) give();
  expect(cluster.database.tables.loadCommits(spaceOf(lent)).map(({ csn }) => csn)).toEqual([3, 4, 5, 6]);
});

it('writes the largest update that fits into a slot', () => {
  const { cluster, written, home, lent, ann } = twoNodes();
  ann.bring(home, ann.update('blowInto', { to: lent, rows: 5, chars: 104_700 }));
  cluster.pass(300);
  expect(written[0]?.commits.map(({ space }) => space)).toEqual([home, lent]);
});
