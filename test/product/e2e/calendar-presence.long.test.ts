/** People see who else looks at the calendar, in real browsers and with servers in processes. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { holds } from '../../servers/cluster/files-with-text.js';
import { chromiumFor } from './browser.js';
import { calendarCluster } from './calendar-cluster.js';
import type { Person } from './calendar-person.js';

const chromium = chromiumFor('presence');
const PATIENCE = { timeout: 30_000 };

/** Waits until the page lists exactly these people and days. */
function sees(person: Person, ...visits: readonly string[]): Promise<void> {
  const read = () => person.at('visit').evaluateAll((all) => all.map((one) =>
    `${one.getAttribute('data-user')} ${one.querySelector('.hint')?.textContent}`));
  return expect.poll(read, { ...PATIENCE, message: person.name }).toEqual(visits);
}

const looksAt = (person: Person, day: number): Promise<void> =>
  person.at('go-to-date').fill(`2031-05-${day}`);

describe.runIf(chromium !== undefined)('people who look at the same calendar', () => {
  const keys = mkdtempSync(join(tmpdir(), 'oxbow-presence-'));
  addPeersKey(join(keys, 'peers.json'));
  afterAll(() => rmSync(keys, { recursive: true, force: true }));
  const cluster = calendarCluster(chromium, ['--peers', join(keys, 'peers.json')]);

  it('see each other arrive, move and leave: by server, at a new leader, and as peers', async () => {
    const ann = await cluster.arrive('ann');
    await ann.addStarterRooms();
    await ann.inSync();
    const bob = await cluster.arrive('bob');
    await bob.lookAtTheDay();
    await sees(ann, 'bob Wed, May 14');
    await looksAt(ann, 15);
    await sees(bob, 'ann Thu, May 15');
    await bob.at('here').click();
    await bob.at('visit').click();
    await sees(ann, 'bob Thu, May 15');

    const openTab = async (day: number): Promise<Person> => {
      const tab = await cluster.openToo(bob, 'team-42');
      await tab.lookAtTheDay();
      await looksAt(tab, day);
      return tab;
    };
    const comesAndGoes = async (annsDay: string): Promise<void> => {
      const tab = await openTab(20);
      await sees(ann, 'bob Thu, May 15', 'bob Tue, May 20');
      await sees(tab, `ann ${annsDay}`);
      await tab.page.close();
      await sees(ann, 'bob Thu, May 15');
    };
    await comesAndGoes('Thu, May 15');

    await (await cluster.leader()).kill();
    await looksAt(ann, 16);
    await sees(bob, 'ann Fri, May 16');
    await comesAndGoes('Fri, May 16');

    for (const person of [ann, bob]) await person.at('nearby-switch').click();
    await ann.isConnectedWith('bob');
    for (const node of cluster.nodes.values()) await node.kill();
    await looksAt(ann, 17);
    await sees(bob, 'ann Sat, May 17');
    await comesAndGoes('Sat, May 17');
    await bob.page.close();
    await sees(ann);

    expect([...ann.errors, ...bob.errors]).toEqual([]);
    for (const name of cluster.nodes.keys()) {
      expect(holds(cluster.dataOf(name), 'Harbour')).not.toEqual([]);
      expect(holds(cluster.dataOf(name), '2031-05-')).toEqual([]);
    }
  }, 240_000);
});
