import { describe, expect, it, vi } from 'vitest';
import { SpaceActor } from '../../space/actor.js';
import { spaceOf, TestServer } from '../testing/test-server.js';
import type { TestClient } from '../testing/test-server.js';

const openMany = (client: TestClient, prefix: string, count: number): void => {
  for (let i = 0; i < count; i++) client.open(`${prefix}/${i}`);
};

describe('a server with as many open spaces as it allows', () => {
  it('closes a space of the user with the most open spaces, so that a user with fewer can open one', () => {
    const server = new TestServer({ limits: { spacesMax: 40 } }).start();
    const eve = server.client('r1', 'eve');
    const again = server.client('r2', 'eve');
    openMany(eve, 'home', 20);
    openMany(again, 'house', 20);
    const ann = server.client('r3', 'ann').open('team');
    ann.bring('team', ann.update('add', { id: 'c', by: 1 }));
    server.settle();
    expect(ann.fails).toEqual([]);
    expect(ann.entries('team')).toHaveLength(1);
    expect(eve.all('fail')).toMatchObject([{ code: 'server-busy', space: 'home/0', retryMs: 2_000 }]);
    eve.open('home/0');
    expect(eve.fails).toEqual(['server-busy', 'server-busy']);
    expect(server.machine.gauges()).toMatchObject({ spaces: 40, links: 3 });
  });

  it('does not close a space with unfinished commits, or one that a user with few spaces also uses', () => {
    const server = new TestServer({ limits: { spacesMax: 20 } }).start();
    const eve = server.client('r1', 'eve');
    openMany(eve, 'home', 20);
    server.client('r2', 'bob').open('home/0');
    const ann = server.client('r3', 'ann');
    eve.bring('home/1', eve.update('add', { id: 'c', by: 1 }));
    server.endTurn();
    ann.open('team');
    expect(eve.all('fail')).toMatchObject([{ space: 'home/2' }]);
  });

  it('finds a space to close without searching all spaces', () => {
    const server = new TestServer({ limits: { spacesMax: 300 } }).start();
    const eve = server.client('r1', 'eve');
    openMany(eve, 'home', 300);
    openMany(server.client('r2', 'bob'), 'home', 10);
    const ann = server.client('r3', 'ann');
    const looks = vi.spyOn(SpaceActor.prototype, 'entriesInFlight', 'get');
    const looksOf = (client: TestClient): number => {
      looks.mockClear();
      for (let i = 0; i < 50; i++) {
        client.say({
          kind: 'open', space: spaceOf(`${client.replica}/${i}`), round: 1, wants: 'all', settledSeq: 0,
          summary: { history: '', csn: 0, vector: {} },
        });
      }
      return looks.mock.calls.length;
    };
    expect(looksOf(eve)).toBe(0);
    expect(eve.fails).toHaveLength(50);
    // The server looks once at each of Ann's 50 spaces. It looks once more at the 10 of them that
    // Bob has also opened.
    expect(looksOf(ann)).toBe(60);
    expect(ann.fails).toEqual([]);
    looks.mockRestore();
  });

  it('closes no space of a user who has only a few open', () => {
    const server = new TestServer({ limits: { spacesMax: 32 } }).start();
    openMany(server.client('r1', 'ann'), 'a', 16);
    openMany(server.client('r2', 'bob'), 'b', 16);
    expect(server.client('r3', 'eve').open('home').fails).toEqual(['server-busy']);
  });

  it('does not count the spaces of a user who has disconnected', () => {
    const server = new TestServer({ limits: { spacesMax: 20 } }).start();
    const ann = server.client('r1', 'ann');
    for (let i = 0; i < 40; i++) {
      ann.open('a').say({ kind: 'leave', space: spaceOf('a') });
    }
    openMany(ann, 'a', 10);
    openMany(server.client('r2', 'bob'), 'b', 10);
    expect(server.client('r3', 'eve').open('home').fails).toEqual(['server-busy']);
  });
});

describe('a space whose data is being deleted', () => {
  it('stays closed until that is done, also if nobody has used it for long', () => {
    const server = new TestServer({ limits: { idleMs: 1_000 } }).start();
    const ann = server.client('r1', 'ann').open('team');
    const bob = server.client('r2', 'bob');
    ann.say({ kind: 'leave', space: spaceOf('team') });
    server.settle();
    server.machine.erase(spaceOf('team'), 'space', 1, server.now);
    server.endTurn();
    server.now += 5_000;
    server.machine.tick(server.now);
    bob.say({
      kind: 'open', space: spaceOf('team'), round: 1, wants: 'all', settledSeq: 0,
      summary: { history: '', csn: 0, vector: {} },
    });
    expect(server.loads).toEqual(['team']);
    server.settle();
    expect(server.loads).toEqual(['team', 'team']);
    expect(bob.fails).toEqual([]);
  });
});

describe('a server with many users', () => {
  it('has a separate space for each of them', () => {
    const server = new TestServer().start();
    for (let i = 0; i < 2_500; i++) {
      const ann = server.client(`r${i}`, `user-${i}`).open(`home/${i}`);
      expect(ann.fails).toEqual([]);
    }
    expect(server.machine.gauges()).toMatchObject({ spaces: 2_500, links: 2_500 });
  });

  const write = (client: TestClient, space: string, count: number): void => {
    client.open(space);
    for (let i = 0; i < count; i++) {
      client.bring(space, client.update('add', { id: 'c', by: 1 }));
      client.server.settle();
    }
  };
  /**
   * Returns what a new client of this space is sent: its newest commits, or all rows if the server
   * no longer has enough commits.
   */
  const toldBy = (server: TestServer, space: string): string => {
    const late = server.client(`late-${space}`, 'bob').open(space);
    return late.all('transfer').length > 0 ? 'rows' : `${late.entries(space).length} entries`;
  };

  it('keeps fewer old commits in memory for the spaces that have the most, if all together take too much', () => {
    const server = new TestServer({ limits: { keptCharsInAllMax: 20_000 } }).start();
    write(server.client('r1'), 'long', 60);
    expect(toldBy(server, 'long')).toBe('60 entries');
    write(server.client('r2'), 'short', 5);
    write(server.client('r3'), 'other', 60);
    server.pass(server.limits.tickMs);
    expect(['long', 'other', 'short'].map((space) => toldBy(server, space)))
      .toEqual(['rows', 'rows', '5 entries']);
    const again = server.restarted();
    for (const space of ['long', 'other']) again.client(`r-${space}`).open(space);
    again.pass(again.limits.tickMs);
    expect(toldBy(again, 'long')).toBe('rows');
  });
});

describe('a server with little memory', () => {
  const limits = { spacesBytesMax: 30_000, spaceBytesMax: 20_000, spaceFullBytes: 18_000 };
  /** Writes rows that take about `bytes` of memory, and disconnects the client that wrote them. */
  const fill = (server: TestServer, space: string, bytes: number): void => {
    const writer = server.client(`writer-of-${space}`).open(space);
    writer.bring(space, writer.update('blow', { rows: bytes / 1_000, chars: 850 }));
    server.settle();
    writer.say({ kind: 'leave', space: spaceOf(space) });
  };
  const open = (server: TestServer, space: string): TestClient =>
    server.client(`reader-of-${space}`, `user-of-${space}`).open(space);

  it('refuses a space that is too large, says what to do, and serves the others', () => {
    const before = new TestServer().start();
    fill(before, 'huge', 40_000);
    fill(before, 'team', 5_000);
    const server = new TestServer({ limits, disk: before.disk, store: before.store }).start();
    const eve = open(server, 'huge');
    expect(eve.all('fail')).toMatchObject([{ space: 'huge', code: 'space-too-large' }]);
    expect(eve.all('fail')[0]).not.toHaveProperty('retryMs');
    eve.open('huge');
    expect(server.logged.filter(({ event }) => event === 'space-too-large')).toHaveLength(1);
    expect(open(server, 'team').fails).toEqual([]);
    expect(server.machine.gauges().spacesBytes).toBeLessThan(6_000);
  });

  it('closes spaces that nobody uses before it opens a new one, and refuses only if all are in use', () => {
    const server = new TestServer({ limits }).start();
    for (const space of ['a', 'b', 'c', 'd']) fill(server, space, 12_000);
    server.pass(server.limits.tickMs);
    expect(server.machine.gauges().spacesBytes).toBeLessThan(limits.spacesBytesMax);
    expect([open(server, 'a'), open(server, 'b')].flatMap(({ fails }) => fails)).toEqual([]);
    const late = open(server, 'c');
    expect(late.all('fail')).toMatchObject([{ code: 'server-busy', retryMs: 2_000 }]);
    expect(open(server, 'new').fails).toEqual([]);
  });

  it('closes spaces that nobody uses if their rows fit, but not together with their newest commits', () => {
    const server = new TestServer({ limits }).start();
    for (const space of ['a', 'b', 'c']) fill(server, space, 8_000);
    const reader = open(server, 'a');
    expect(server.machine.gauges()).toMatchObject({ spaces: 3 });
    server.pass(server.limits.tickMs);
    expect(server.machine.gauges()).toMatchObject({ spaces: 1 });
    expect(reader.fails).toEqual([]);
  });

  it('closes the largest space if the open spaces have grown too large together', () => {
    const server = new TestServer({ limits }).start();
    const writers = ['a', 'b', 'c'].map((space) => {
      const writer = open(server, space);
      const rows = space === 'b' ? 14 : 9;
      writer.bring(space, writer.update('blow', { rows, chars: 850 }));
      return writer;
    });
    server.settle();
    expect(server.machine.gauges().spacesBytes).toBeLessThan(limits.spacesBytesMax);
    server.pass(server.limits.tickMs);
    expect(writers.map(({ fails }) => fails)).toEqual([[], ['server-busy'], []]);
  });
});
