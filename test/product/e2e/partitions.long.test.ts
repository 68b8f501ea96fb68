/**
 * Two people book rooms in three calendars of a cluster with partitions. They are connected to
 * different nodes, and each calendar is led by another node. The nodes are killed without warning,
 * one after the other. Nobody sees an error, and no booking is lost or doubled.
 */
import { describe, expect, it } from 'vitest';
import { planTable } from '../../../packages/server/src/cluster/placement/plan.js';
import { partitionOf } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { chromiumFor } from './browser.js';
import { calendarCluster } from './calendar-cluster.js';
import type { Person } from './calendar-person.js';

const chromium = chromiumFor('the calendar on a cluster with partitions');
/** The calendars, and the node that should lead each of them. */
const CALENDARS = { quay: 'a', school: 'b', harbour: 'c' } as const;

describe.runIf(chromium !== undefined)('the calendar on a cluster with partitions', () => {
  const { nodes, arrive, openToo } = calendarCluster(chromium, ['--partitions']);

  it('users see no error when each node is killed once, and every booking is there once', async () => {
    expect(plannedLeaders()).toEqual(CALENDARS);
    const [first, ...others] = Object.keys(CALENDARS);
    const ann = await arrive('ann', first);
    const ben = await arrive('ben', first);
    const everywhere = async (person: Person): Promise<readonly Person[]> =>
      [person, ...await Promise.all(others.map((space) => openToo(person, space)))];
    const [anns, bens] = [await everywhere(ann), await everywhere(ben)];
    for (const page of anns) {
      await page.addStarterRooms();
      await page.inSync();
    }
    for (const page of bens) await page.lookAtTheDay();

    const titles: string[] = [];
    for (const [round, node] of [...nodes.values()].entries()) {
      await node.kill();
      const hour = 8 + round;
      const slot = { from: `${String(hour).padStart(2, '0')}:00`, to: `${String(hour).padStart(2, '0')}:45` };
      titles.push(`Ann at ${hour}`, `Ben at ${hour}`);
      for (const page of anns) await page.book({ title: `Ann at ${hour}`, room: 'Harbour', ...slot });
      for (const page of bens) await page.book({ title: `Ben at ${hour}`, room: 'Kiln', ...slot });
      for (const page of [...anns, ...bens]) await page.inSync();
      await node.start();
    }

    for (const [i, page] of anns.entries()) {
      await page.seesTheSameAs(bens[i] ?? ben);
      const seen = await page.sees();
      expect(seen.map(({ title }) => title).toSorted()).toEqual(titles.toSorted());
      expect(seen.every(({ stage }) => stage === 'committed')).toBe(true);
    }
    for (const page of [...anns, ...bens]) {
      expect(await page.isTold(0)).toEqual([]);
      expect(page.errors).toEqual([]);
    }
  });

  it('people can be invited while the nodes that lead their calendars are killed', async () => {
    const ann = await arrive('ann', 'team-7');
    const ben = await arrive('ben', 'team-7');
    await ann.addStarterRooms();
    await ann.knows('ben');
    const titles: string[] = [];
    for (const [round, node] of [...nodes.values()].entries()) {
      const title = `Planning ${round + 1}`;
      titles.push(title);
      const invitation = { title, room: 'Kiln', from: `1${round}:00`, to: `1${round}:45`, invited: ['ben'] };
      await Promise.all([ann.book(invitation), node.kill()]);
      await ann.inSync();
      await node.start();
    }
    await ben.lookAtTheDay();
    await ben.meets(...titles);
    await ann.meets(...titles);
  });
});

function plannedLeaders(): Record<string, string | undefined> {
  const partitions = 256;
  const table = planTable({ nodes: ['a', 'b', 'c'].map((name) => ({ name })), partitions, copies: 3 });
  return Object.fromEntries(Object.keys(CALENDARS).map((space) => {
    // reason: the name of a space is text, and these are valid.
    const [leader] = table[partitionOf(space as Parameters<typeof partitionOf>[0], partitions)] ?? [];
    return [space, leader];
  }));
}
