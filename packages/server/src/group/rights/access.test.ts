import { describe, expect, it } from 'vitest';
import type { SpaceId, Update } from '@oxbow/sdk/internal';
import type { Claims } from '../../clients/outputs.js';
import { decodeKept } from '../../space/store/stored-commits.js';
import { membersApp, type Member } from '../testing/members-app.js';
import { TestGroups } from '../testing/test-groups.js';
import { spaceOf, TestServer, type TestClient } from '../testing/test-server.js';
import { checkRights } from './right-check.js';

const [SITE, MONTH] = ['{a}', '{a}/may'];
const ASKS: Partial<Claims> = { spaces: { '{*': 'ask', 'home/ann': 'rw' } };

/** A client with all rights in one space. Each call brings one update, and lets no time pass. */
function writer(server: TestServer, space: string) {
  const client = server.client(`boss-${server.tokens.size}`, 'boss').open(space);
  const run = (name: string, args: unknown): void => client.bring(space, client.update(name, args));
  return {
    run,
    note: (id: string, text = '') => run('note', { id, text }),
    setAnn: (right?: Member['right']) =>
      run('member', { site: SITE, user: 'ann', ...(right && { right }) }),
  };
}

function siteWithAnn(right?: Member['right'], server = new TestServer({ app: membersApp }).start()) {
  const [site, month] = [writer(server, SITE), writer(server, MONTH)];
  site.setAnn(right);
  month.note('first');
  server.settle();
  return { server, site, month, ann: server.client('r1', 'ann', ASKS) };
}

const notesOf = (client: TestClient): string[] =>
  client.entries(MONTH).flatMap(({ effects }) => effects.map(({ key }) => key));
const rightsOf = (client: TestClient): unknown[] => client.all('open').map(({ right }) => right);
const outcomesIn = (server: TestServer, space: string): string[] =>
  (server.store.stored(spaceOf(space))?.entries ?? []).filter(({ user }) => user === 'ann')
    .map(({ outcome }) => (outcome.kind === 'rejected' ? outcome.code : outcome.kind));

describe('reading with the right ask', () => {
  it.each([MONTH, SITE])('lets a member open %s, and tells the right', (space) => {
    const { server } = siteWithAnn('r');
    // After a restart, the space and its rule space must be read first.
    const ann = server.restarted().client('r1', 'ann', ASKS).open(space);
    expect(ann.entries(space)).toHaveLength(1);
    expect(rightsOf(ann)).toEqual(['r']);
  });

  it.each([undefined, 'w'] as const)('refuses a user whose right is %s', (right) => {
    const { ann } = siteWithAnn(right);
    expect(ann.open(MONTH).heard.map(({ kind }) => kind)).toEqual(['welcome', 'fail']);
    expect(ann.all('fail')).toMatchObject([{ code: 'access-ended', space: MONTH }]);
  });

  it('names its history in the refusal, so that a device notices a restore', () => {
    const { server, ann } = siteWithAnn();
    const [opened] = server.client('r2', 'boss').open(MONTH).all('opened');
    expect(ann.open(MONTH).all('fail')).toMatchObject([{ history: opened?.summary.history ?? 'none' }]);
  });

  it('answers a question that names a space twice, as a list of heads and its changes do', () => {
    const { server } = siteWithAnn('r');
    const answers: unknown[] = [];
    const spaces = [SITE, MONTH, '{b}', MONTH, '{b}'].map((space) => spaceOf(space));
    server.machine.request<readonly SpaceId[]>(
      ({ group: { watches } }, answer) => watches && checkRights(watches, 'ann', spaces, answer),
      (readable) => answers.push(readable), server.now);
    server.settle();
    expect(answers).toEqual([[SITE, MONTH]]);
  });

  it('opens nothing on an app without access', () => {
    expect(new TestServer().start().client('r1', 'ann', ASKS).open(MONTH).fails).toEqual(['forbidden']);
  });

  it('gives nothing to a member whose token does not ask, or who is not signed in', () => {
    const { server } = siteWithAnn('rw');
    expect(server.client('r2', 'ann', { spaces: {} }).open(MONTH).fails).toEqual(['forbidden']);
    expect(server.client('r3', 'ann', { ...ASKS, user: null }).open(MONTH).fails).toEqual(['forbidden']);
  });

  it('adds the other rights of the token to the answer', () => {
    const { server, site, month } = siteWithAnn('w');
    const ann = server.client('r2', 'ann', { spaces: { '{*': 'ask', [MONTH]: 'r' } }).open(MONTH);
    site.setAnn(undefined);
    month.note('later');
    server.settle();
    expect([rightsOf(ann), notesOf(ann), ann.fails]).toEqual([['rw', 'r'], ['first', 'later'], []]);
  });

  it('sends nothing that shares a slot with the removal', () => {
    const { server, site, month, ann } = siteWithAnn('rw');
    ann.open(MONTH).open(SITE);
    const before = ann.heard.length;
    site.setAnn(undefined);
    month.note('secret');
    server.settle();
    month.note('later');
    server.settle();
    expect(ann.heard.slice(before)).toMatchObject([{ code: 'access-ended' }, { code: 'access-ended' }]);
  });

  it('runs a rule again that has scanned the table of a new row', () => {
    const { server, site, ann } = siteWithAnn('rw');
    ann.open(MONTH);
    site.run('ban', 'bob');
    server.settle();
    expect(ann.fails).toEqual([]);
    site.run('ban', 'ann');
    server.settle();
    expect(ann.fails).toEqual(['access-ended']);
  });

  it('neither gives nor ends a right before the commit is chosen', () => {
    const { server, site, ann } = siteWithAnn('rw');
    const bob = server.client('r2', 'bob', ASKS).open(MONTH);
    ann.open(MONTH);
    site.setAnn(undefined);
    site.run('member', { site: SITE, user: 'bob', right: 'r' });
    server.endTurn();
    expect([ann.fails, bob.fails]).toEqual([[], ['access-ended']]);
    server.settle();
    expect([ann.fails, bob.fails]).toEqual([['access-ended'], ['access-ended', 'access-granted']]);
  });

  it('keeps the order of commits in a turn that fills several slots', () => {
    const limits = { payloadBytesMax: 30_000 };
    const { server, site, month, ann } = siteWithAnn('rw', new TestServer({ app: membersApp, limits }).start());
    ann.open(MONTH);
    const before = server.store.order.length;
    month.note('before', 'x'.repeat(2_000));
    site.setAnn(undefined);
    for (const id of ['1', '2', '3']) month.note(id, 'x'.repeat(2_000));
    server.settle();
    expect(server.store.order.slice(before)).toEqual([MONTH, SITE, MONTH]);
  });

  it('tells a refused client when its right returns, until it leaves the space', () => {
    const { server, site, ann } = siteWithAnn(undefined);
    const gone = server.client('r2', 'ann', ASKS).open(MONTH);
    gone.say({ kind: 'leave', space: spaceOf(MONTH) });
    ann.open(MONTH);
    site.setAnn('r');
    server.settle();
    expect(ann.all('fail').at(-1)).toMatchObject({ code: 'access-granted', retryMs: 0 });
    expect(notesOf(ann.open(MONTH))).toEqual(['first']);
    expect(gone.fails).toEqual(['access-ended']);
  });

  it('refuses a device only when the log has confirmed the leader', () => {
    const { server, ann } = siteWithAnn(undefined);
    server.holdsBarriers = true;
    expect(ann.open(MONTH).fails).toEqual([]);
    server.holdsBarriers = false;
    server.settle();
    expect(ann.fails).toEqual(['access-ended']);
  });

  it('answers no barrier that the removal has overtaken', () => {
    const { server, site, ann } = siteWithAnn('rw');
    ann.open(MONTH).say({ kind: 'barrier', space: spaceOf(MONTH), id: 1 });
    site.setAnn(undefined);
    server.holdsBarriers = true;
    server.settle();
    server.holdsBarriers = false;
    server.settle();
    expect(ann.all('barrier-at')).toEqual([]);
    expect(ann.all('barrier-failed')).toHaveLength(1);
  });

  it('ends the right when the rule space is deleted', () => {
    const { server, month, ann } = siteWithAnn('rw');
    ann.open(MONTH);
    server.machine.erase(spaceOf(SITE), 'space', 1, server.now);
    server.settle();
    month.note('later');
    server.settle();
    expect(ann.open(MONTH).fails).toEqual(['space-deleted', 'access-ended']);
    expect(notesOf(ann)).toEqual(['first']);
  });

  it('keeps the rule space in memory as long as the client has the space open', () => {
    const server = siteWithAnn('rw').server.restarted();
    const ann = server.client('r1', 'ann', ASKS).open(MONTH);
    const idle = (): void => {
      for (let ms = 0; ms <= server.limits.idleMs + 10_000; ms += 5_000) {
        ann.say({ kind: 'ping' });
        ann.say({ kind: 'ack', received: (server.frames.get(ann.link) ?? []).find((frame) => frame.includes('"commits"'))?.length ?? 0 });
        server.pass(5_000);
      }
    };
    idle();
    expect(server.machine.gauges().spaces).toBe(2);
    ann.say({ kind: 'leave', space: spaceOf(MONTH) });
    idle();
    expect(server.machine.gauges().spaces).toBe(0);
  });
});

describe('a rule that fails', () => {
  it.each(['throws', 'nonsense'] as const)('closes the space if it gives "%s", and only the log says why', (right) => {
    const { server, site, month, ann } = siteWithAnn('rw');
    ann.open(MONTH);
    site.setAnn(right);
    month.note('secret');
    server.settle();
    expect(ann.open(MONTH).fails).toEqual(['access-failed', 'access-failed']);
    expect(JSON.stringify(ann.heard)).not.toContain('secret');
    expect(server.logged.filter(({ event }) => event === 'access-failed')).toHaveLength(1);
  });

  it('rejects an update that names its space', () => {
    const { server, ann } = siteWithAnn('throws');
    ann.open('home/ann').bring('home/ann', ann.update('noteIn', { id: 'n', space: MONTH }));
    server.settle();
    expect(outcomesIn(server, 'home/ann')).toEqual(['access-failed']);
  });

  it('refuses a rule space with other braces, unless the server has one group', () => {
    const inGroup = siteWithAnn('r', new TestServer({ app: membersApp, isOfGroup: true }).start());
    expect(inGroup.ann.open('{stray}').fails).toEqual(['access-failed']);
    expect(siteWithAnn('r').ann.open('{stray}').fails).toEqual([]);
  });
});

describe('writing with the right ask', () => {
  it('gives each update the right at its place in the log', () => {
    const { server, site, ann } = siteWithAnn('rw');
    ann.open(MONTH);
    for (const right of ['rw', 'r', 'rw', undefined] as const) {
      site.setAnn(right);
      ann.bring(MONTH, ann.update('note', { id: 'n' }));
    }
    server.settle();
    expect(outcomesIn(server, MONTH)).toEqual(['applied', 'forbidden', 'applied', 'forbidden']);
  });

  it('stores nothing for a reader who has never written, and asks again when the reader may write', () => {
    const { server, site, ann } = siteWithAnn('r');
    const update = ann.update('note', { id: 'n' });
    ann.open(MONTH).bring(MONTH, update);
    site.setAnn('rw');
    server.settle();
    expect([ann.fails, outcomesIn(server, MONTH), rightsOf(ann)]).toEqual([['forbidden'], [], ['r', 'rw']]);
    ann.bring(MONTH, update);
    server.settle();
    expect(outcomesIn(server, MONTH)).toEqual(['applied']);
  });

  it.each([['w', 'applied'], ['r', 'forbidden'], [undefined, 'forbidden']] as const)(
    'opens the rule space of another space: with the right %s the update is %s', (right, outcome) => {
      const server = siteWithAnn(right).server.restarted();
      const ann = server.client('r1', 'ann', ASKS).open('home/ann');
      ann.bring('home/ann', ann.update('noteIn', { id: 'n', space: MONTH }));
      server.settle();
      expect(outcomesIn(server, 'home/ann')).toEqual([outcome]);
    });
});

describe('rights from rows in several groups', () => {
  function twoGroups(right?: Member['right']) {
    const groups = new TestGroups([[SITE, MONTH], ['home/ann', 'home/boss']], {}, { app: membersApp });
    return { groups, homes: groups.of('home/ann'), ...siteWithAnn(right, groups.of(SITE)) };
  }

  it.each([['w', 'applied'], ['r', 'forbidden'], [undefined, 'forbidden']] as const)(
    'reads the rule of another group: with the right %s the update is %s', (right, outcome) => {
      const { groups, homes } = twoGroups(right);
      const ann = homes.client('r2', 'ann', ASKS).open('home/ann');
      ann.bring('home/ann', ann.update('noteIn', { id: 'n', space: MONTH }));
      groups.settle(200);
      expect(outcomesIn(homes, 'home/ann')).toEqual([outcome]);
    });

  it('checks the rows of the rule again before it commits', () => {
    const { groups, homes, site } = twoGroups('rw');
    const ann = homes.client('r2', 'ann', ASKS).open('home/ann');
    ann.bring('home/ann', ann.update('noteIn', { id: 'n', space: MONTH }));
    while (groups.arrived.filter((kind) => kind === 'rows').length < 2) groups.deliver();
    site.setAnn(undefined);
    groups.settle(1_000);
    expect(outcomesIn(homes, 'home/ann')).toEqual(['forbidden']);
  });

  /** The boss changes a member in another group, and the site does not hear the decision yet. */
  function changeUnheard(change: object) {
    const all = twoGroups('rw');
    const { groups, homes, ann, month } = all;
    ann.open(MONTH);
    groups.lets = ({ kind }) => kind !== 'outcome';
    writer(homes, 'home/boss').run('member', { site: SITE, ...change });
    while (groups.deliver());
    month.note('later');
    ann.bring(MONTH, ann.update('note', { id: 'own' }));
    all.server.settle();
    groups.lets = () => true;
    return all;
  }

  it('neither sends nor writes after another group has committed the removal', () => {
    const { groups, server, ann } = changeUnheard({ user: 'ann' });
    groups.settle(1_000);
    expect([notesOf(ann), ann.fails.at(-1)]).toEqual([['first'], 'access-ended']);
    expect(outcomesIn(server, MONTH)).not.toContain('applied');
  });

  it('sends what it has held back when the right turns out to stay', () => {
    const { groups, ann } = changeUnheard({ user: 'ann', right: 'rw' });
    expect(notesOf(ann)).toEqual(['first']);
    groups.settle(1_000);
    expect(notesOf(ann)).toEqual(['first', 'later', 'own']);
  });

  it('lets a device wait whose invitation another group has committed', () => {
    const { groups, server } = changeUnheard({ user: 'bob', right: 'r' });
    const bob = server.client('r3', 'bob', ASKS).open(MONTH);
    groups.settle(1_000);
    expect([bob.fails, notesOf(bob)[0]]).toEqual([[], 'first']);
  });

  it('holds nothing back while another member is changed', () => {
    expect(notesOf(changeUnheard({ user: 'bob' }).ann)).toEqual(['first', 'later']);
  });

  describe.each(['the same group', 'another group'])('with a predecessor in %s', (where) => {
    it.each([['rw', ['applied']], ['w', []]] as const)('an update of a user with the right %s is %j', (right, outcomes) => {
      const { groups, homes, server, site, ann } = twoGroups('rw');
      const first = ann.update('note', { id: 'n' });
      ann.open(MONTH).bring(MONTH, first);
      site.setAnn(right);
      server.settle();
      const home = where === 'the same group' ? server : homes;
      const space = home === server ? 'home/near' : 'home/ann';
      const next = home.client('r2', 'ann', { spaces: { '{*': 'ask', 'home/*': 'rw' } }).open(space);
      const order: Update['order'] = { follows: [{ space: spaceOf(MONTH), ...first.id, at: first.at }] };
      next.bring(space, next.update('note', { id: 'm' }, { order }));
      groups.settle(200);
      expect(outcomesIn(home, space)).toEqual(outcomes);
    });
  });
});

describe('a former writer gets no arguments into the log of a space', () => {
  function formerWriter() {
    const { server, site, ann } = siteWithAnn('rw');
    const first = ann.open(MONTH).update('note', { id: 'allowed' });
    ann.bring(MONTH, first);
    server.settle();
    const send = (more: Partial<Update> = {}): unknown[] => {
      ann.bring(MONTH, ann.update('note', { id: 'spam' }, more));
      server.settle();
      return (server.store.stored(spaceOf(MONTH))?.entries ?? []).map(decodeKept)
        .filter(({ user }) => user === 'ann').map(({ body }) => body?.args);
    };
    return { server, site, first, send };
  }

  it.each([['r', 'forbidden'], ['throws', 'access-failed']] as const)('in a rejection, when the right is %s', (right, code) => {
    const { server, site, send } = formerWriter();
    site.setAnn(right);
    expect(send()).toEqual([{ id: 'allowed' }, null]);
    expect(outcomesIn(server, MONTH)).toEqual(['applied', code]);
  });

  it('in an update that claims to repeat an applied one', () => {
    const { server, site, first, send } = formerWriter();
    site.setAnn('r');
    expect(send({ formerly: first.id, at: first.at })).toEqual([{ id: 'allowed' }, null]);
    expect(outcomesIn(server, MONTH)).toEqual(['applied', 'applied']);
  });
});
