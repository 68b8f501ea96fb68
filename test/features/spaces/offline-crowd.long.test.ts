/**
 * A thousand real devices keep 20 workspaces each offline on one server. One more device lives the
 * same day before the other customers exist and among them, and the server's work is counted.
 */
import { createHash } from 'node:crypto';
import { defineApp, mutation, unchecked } from '@oxbow/sdk/internal';
import { keepOffline } from '@oxbow/sdk/offline';
import { defineWorkspaces, workspaceRights, workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect, onTestFinished, test, vi } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { decodeHeadsAnswer } from '../../../packages/sdk/src/protocol/wire/heads.js';
import { GroupHost } from '../../../packages/server/src/host/loop/group-host.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const [CUSTOMERS, DEVICES_EACH, WORKSPACES] = [200, 5, 20];

const workspaces = defineWorkspaces({ roles: { admin: 'manage' } });
const counts = { ruleRuns: 0, headsSent: 0, downloads: 0, busy: 0 };
const app = defineApp({
  name: 'crowd', version: 1, tables: workspaces.tables,
  access: {
    ...workspaces.access,
    right: (...given) => {
      counts.ruleRuns += 1;
      return workspaces.access.right(...given);
    },
  },
  mutations: {
    ...workspaces.mutations,
    hire: mutation({
      args: unchecked<{ spaces: string[]; users: string[] }>(),
      spaces: ({ spaces }) => spaces,
      apply: (tx, { spaces, users }) => {
        for (const space of spaces) {
          for (const user of users) tx.in(space).member.put({ user, name: user, role: 'admin' }, { overwrite: true });
        }
      },
      server: { authorize: () => true },
    }),
  },
});

/** Like real ids, these share no prefix. */
const spacesOf = (customer: string): string[] => Array.from({ length: WORKSPACES }, (_, n) =>
  workspaceSpace(createHash('md5').update(`${customer} ${n}`).digest('hex')));

test('1,000 devices stay current, and the cost of one does not depend on the other customers', { timeout: 3_600_000 }, async () => {
  const stage = await Stage.start(app, {
    server: { dev: false }, rightsOf: (user) => (user === 'boss' ? { '*': 'rw' } : workspaceRights(user)),
  });
  const office = await (await stage.device('boss', { dev: false })).open('office');
  const hire = (spaces: string[], users: string[]) => office.mutate.hire({ spaces, users }).until('decided');
  const reads = vi.spyOn(GroupHost.prototype, 'readNames');
  onTestFinished(() => reads.mockRestore());

  async function connect(user: string, spaces: string[]) {
    const device = await stage.device(user, { dev: false });
    device[INSIDES].page.present.machine.extend('observer', {
      onOpened: () => void (counts.downloads += 1),
      frames: {
        heads: (_link, frame) => {
          const [, answer] = decodeHeadsAnswer(frame);
          if (!('code' in answer)) counts.headsSent += answer.heads.length;
          else if (answer.code === 'server-busy') counts.busy += 1;
          return false;
        },
      },
    });
    const kept = keepOffline(device, spaces);
    expect(await kept.whenCurrent()).toMatchObject({ available: WORKSPACES });
    return { device, kept, spaces };
  }

  async function loadedSpaces(): Promise<number> {
    const headers = { authorization: `Bearer ${stage.access.token}` };
    const metrics = await (await fetch(`http://127.0.0.1:${stage.port}/metrics`, { headers })).text();
    return Number(/^oxbow_spaces_loaded_total\S* (\d+)/m.exec(metrics)?.[1] ?? NaN);
  }

  /** Counts the work for all devices, so it also shows if the idle ones cost anything. */
  async function costOf(task: () => Promise<unknown>) {
    const [before, loaded] = [{ ...counts }, await loadedSpaces()];
    reads.mockClear();
    await task();
    return {
      spacesLoaded: await loadedSpaces() - loaded,
      headsRead: reads.mock.calls.reduce((sum, [{ max }]) => sum + max, 0),
      headsSent: counts.headsSent - before.headsSent,
      // Each download runs the rule once, and a busy machine may repeat one.
      ruleRunsToWatch: counts.ruleRuns - before.ruleRuns - (counts.downloads - before.downloads),
    };
  }

  const dayOf = (user: string) => costOf(async () => {
    await hire(spacesOf(user), [user]);
    const { device, kept, spaces } = await connect(user, spacesOf(user));
    await hire(spaces.slice(0, 3), ['newcomer']);
    await kept.whenCurrent();
    await device.close({ discard: true });
  });

  await hire([], []);
  const alone = await dayOf('ann');
  expect.soft(alone).toEqual({ spacesLoaded: 20, headsRead: 20, headsSent: 23, ruleRunsToWatch: 20 });

  const customers = Array.from({ length: CUSTOMERS }, (_, n) => `customer-${n}`);
  const crowd: Awaited<ReturnType<typeof connect>>[] = [];
  for (let from = 0; from < CUSTOMERS; from += 5) {
    await Promise.all(customers.slice(from, from + 5).map(async (customer) => {
      const users = Array.from({ length: DEVICES_EACH }, (_, n) => `${customer}-${n}`);
      await hire(spacesOf(customer), users);
      crowd.push(...await Promise.all(users.map((user) => connect(user, spacesOf(customer)))));
    }));
  }

  const toAll = await costOf(async () => {
    const expected = counts.headsSent + crowd.length;
    for (const customer of customers) await hire(spacesOf(customer).slice(0, 1), ['newcomer']);
    await expect.poll(() => counts.headsSent, PATIENT).toBeGreaterThanOrEqual(expected);
    const isBehind = ({ kept, spaces }: typeof crowd[number]) => spaces.some((space) => kept.stateOf(space) !== 'current');
    await expect.poll(() => crowd.filter(isBehind).length, PATIENT).toBe(0);
  });
  expect.soft(toAll).toMatchObject({ headsRead: 0, headsSent: 1_000, ruleRunsToWatch: 0 });
  expect.soft(await dayOf('bob')).toEqual(alone);

  for (const { device, spaces: [changed = ''] } of crowd) {
    device.goOffline();
    expect((await device.open(changed)).query((tx) => tx.member.has('newcomer'))).toBe(true);
  }
  expect([counts.busy, stage.reports]).toEqual([0, []]);
});
