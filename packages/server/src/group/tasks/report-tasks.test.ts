/**
 * Tasks as a client may send them, whatever the heads said. test/features/reports has whole
 * reports.
 */
import { describe, expect, it } from 'vitest';
import { report } from '@oxbow/sdk/backend';
import { TASKS_PER_LINK_MAX } from '@oxbow/sdk/internal';
import { membersApp } from '../testing/members-app.js';
import { spaceOf, TestServer, type TestClient } from '../testing/test-server.js';

const app = { ...membersApp, reports: { none: report({ map: () => undefined, reduce: (a) => a }) } };
const TASK = { report: 'none', at: 1, appVersion: 1, args: { json: 'null' } };

function ask(client: TestClient, space: string, task: object = {}): void {
  client.say({ kind: 'barrier', space: spaceOf(space), id: 1, past: { ...TASK, ...task } });
}

const codesOf = (client: TestClient): string[] => client.all('barrier-failed').map(({ code }) => code);
const newServer = (): TestServer => new TestServer({ app, limits: { historyMs: 1 } }).start();

function setAnn(server: TestServer, right?: string): void {
  const boss = server.client(`boss-${server.tokens.size}`, 'boss').open('{a}');
  boss.bring('{a}', boss.update('member', { site: '{a}', user: 'ann', ...(right && { right }) }));
  server.settle();
}

describe('the task of a report', () => {
  it.each([
    ['no right', {}, 'forbidden'], ['the right to write', { '*': 'w' }, 'forbidden'],
    ['a rule that gives no right', { '*': 'ask' }, 'forbidden'], ['the right to read', { '*': 'r' }, undefined],
  ] as const)('with %s is refused with %s', (_what, spaces, code) => {
    const server = newServer();
    const ann = server.client('r1', 'ann', { spaces });
    ask(ann, '{a}/may');
    server.settle();
    expect(codesOf(ann)).toEqual(code === undefined ? [] : [code]);
    expect(ann.all('barrier-at')).toHaveLength(code === undefined ? 1 : 0);
  });

  it.each([[undefined, 'forbidden'], ['throws', 'access-failed']])(
    'gives no result if the right becomes %s while it waits', (right, code) => {
      const server = newServer();
      setAnn(server, 'r');
      const ann = server.client('r1', 'ann', { spaces: { '*': 'ask' } });
      server.holdsBarriers = true;
      ask(ann, '{a}/may');
      server.settle();
      setAnn(server, right);
      server.holdsBarriers = false;
      server.settle();
      expect(ann.heard.slice(1)).toMatchObject([{ kind: 'barrier-failed', code }]);
    });

  it('is one of a limited number, and has a turn of its own', () => {
    const server = newServer();
    const ann = server.client('r1');
    server.holdsBarriers = true;
    for (let team = 0; team <= TASKS_PER_LINK_MAX; team++) ask(ann, `team/${team}`);
    server.settle();
    expect(codesOf(ann)).toEqual(['too-many-reads']);
    for (const tag of server.barriers.splice(0)) server.machine.barrierDone(tag, 0, server.now);
    server.endTurn();
    expect(ann.all('barrier-at')).toHaveLength(1);
    server.settle();
    expect(ann.all('barrier-at')).toHaveLength(TASKS_PER_LINK_MAX);
  });

  it('lets go of its space when the client leaves', () => {
    const server = newServer();
    const ann = server.client('r1');
    server.holdsBarriers = true;
    ask(ann, 'team');
    server.settle();
    expect(server.machine.gauges().spaces).toBe(1);
    server.machine.linkClosed(ann.link, server.now);
    server.pass(2 * server.limits.idleMs);
    expect(server.machine.gauges().spaces).toBe(0);
  });

  it('ends at most its own connection, whatever its fields are', () => {
    const server = newServer();
    setAnn(server, 'r');
    const odd = [null, -1, 1.5, '', '{', '[]', 'x'.repeat(70_000), [], {}, { json: '{"__proto__":1}' },
      { json: '1', meta: '{' }, { json: '[1]', meta: '{"v":1,"values":{"5":["Date"]}}' }, { json: 1 }];
    for (const field of Object.keys(TASK)) {
      for (const value of odd) {
        const client = server.client('r1');
        ask(client, 'team', { [field]: value });
        server.settle();
        expect(client.heard.length, `${field} ${JSON.stringify(value).slice(0, 50)}`).toBe(2);
      }
    }
    expect(server.logged.filter(({ level }) => level === 'error')).toEqual([]);
  });
});
