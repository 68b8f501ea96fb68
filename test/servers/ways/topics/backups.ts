import { readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { copyData } from '../../../shared/stage/copy-data.js';
import { nameOf } from '../../cluster/nodes.js';
import { ownersOf, sql } from '../../postgres/tables.js';
import { Bank, sumOf } from '../bank.js';
import { endsOf, PATIENT, put, titlesIn, type Device, type Site } from '../site.js';

export function backups(site: Site): void {
  /** Takes a backup that must be whole. */
  async function backUp(name: string, node = 0): Promise<string> {
    const file = site.path(`${site.own(name)}.backup`);
    expect(await site.must('backup', '--to', file, '--without-files', ...site.door(node))).toMatch(/^Whole/u);
    return file;
  }

  /** Restores a backup into a single server of its own, and reads from that one. */
  async function readBackup<T>(file: string, read: (device: Device) => Promise<T>): Promise<T> {
    const folder = `${file}-restored`;
    await site.must('restore', '--from', file, '--data', join(folder, nameOf(0)));
    const single = await site.start({ nodes: 1, flags: [] }, folder);
    try {
      return await read(await site.device('reader', { urls: single.urls }));
    } finally {
      await single.stop();
      rmSync(folder, { recursive: true });
    }
  }

  /** Nodes on a database have no leader, so there it is the owner of the space. */
  async function leaderFor(space: string): Promise<number> {
    if (site.engine === undefined) return site.nodes.mustLeader();
    const [owner] = await ownersOf(site.engine, [space]);
    return site.nodes.numbers.findIndex((node) => nameOf(node) === owner);
  }

  it('a backup that is taken while money moves between spaces has all of it', async () => {
    const bank = new Bank(site);
    const files: string[] = [];
    await bank.during(async () => {
      for (const node of site.nodes.numbers.slice(0, 2)) {
        const before = bank.moved;
        await expect.poll(() => bank.moved, PATIENT).toBeGreaterThan(before + bank.accounts.length);
        files.push(await backUp(`money-${node}`, node));
      }
    });
    for (const file of files) {
      const money = await readBackup(file, (device) => bank.read(device));
      expect(sumOf(money), money.join()).toBe(bank.total);
    }
  });

  it('a backup that is asked for just after a crash of all nodes waits for the leaders, and has the last commits', async () => {
    const spaces = Array.from({ length: 12 }, (_, i) => site.own(`last/${i}`));
    const ann = await site.device('ann');
    await Promise.all(spaces.map((space) => put(ann, space, 'last')));
    await site.stop('SIGKILL');
    site.spawn();
    for (const node of site.nodes.numbers) {
      await expect.poll(async () => (await site.request('/livez', node)).ok, { ...PATIENT, interval: 10 }).toBe(true);
    }
    const file = await backUp('early');
    expect(await readBackup(file, (device) => Promise.all(spaces.map((space) => titlesIn(device, space)))))
      .toEqual(spaces.map(() => ['last']));
  });

  if (site.way.nodes > 1) it('a backup that is asked for during an election is whole', async () => {
    const { nodes, way } = site;
    const title = site.own('before the election');
    await put(await site.device('ann'), site.own('team'), title);
    const leader = await leaderFor(site.own('team'));
    await nodes.signal(leader, 'SIGKILL');
    nodes.spawn(leader);
    expect(readFileSync(await backUp('election', (leader + 1) % way.nodes)).includes(title)).toBe(true);
  });

  it('after all disks are lost, clients go on with the restored backup and learn which updates it lacks', async () => {
    const { nodes, way } = site;
    const team = site.own('team');
    const [ann, bob] = [await site.device('ann'), await site.device('bob')];
    const [annTeam, bobTeam] = [await ann.open(team), await bob.open(team)];
    const seenIn = (space: typeof annTeam): string[] =>
      space.query((tx) => tx.card.all(), { view: 'committed' }).map(({ title }) => title);
    const inboxes = () => [annTeam, bobTeam].map(({ conflicts }) => conflicts.map(({ args, outcome }) => [args, outcome.kind]));
    await put(ann, team, '1 saved');
    await put(bob, team, '2 saved');
    const file = await backUp('team', (await leaderFor(team) + 1) % way.nodes);
    await put(ann, team, '3 lost');
    await put(bob, team, '4 lost');
    await expect.poll(() => seenIn(annTeam), PATIENT).toHaveLength(4);
    bob.goOffline();
    bobTeam.mutate.give({ to: site.own('charity'), euros: 7 });
    const unsynced = await bob.exportUnsynced();

    if (way.copies > 1) {
      // A mistake, because the others would fill an empty node. It must not found a second cluster.
      const node = (await nodes.mustLeader() + 1) % way.nodes;
      await nodes.signal(node, 'SIGKILL');
      rmSync(nodes.data(node), { recursive: true });
      await site.must('restore', '--from', file, '--data', nodes.data(node));
      await site.resume();
      await site.agree();
      expect(await titlesIn(ann, team)).toHaveLength(4);
    }

    await site.stop('SIGKILL');
    await restoreAll(file);
    await put(ann, team, '5 new');
    // Bob's gift reaches the server twice: from a file that another replica imports, and from Bob.
    await endsOf(Object.values(await (await site.device('bob')).importUnsynced(unsynced, { signedOnly: false })).flat());
    bob.goOnline();
    await expect.poll(() => bobTeam.pending(), PATIENT).toEqual([]);
    expect(await annTeam.read((tx) => tx.purse.get('money')?.euros, { timeoutMs: PATIENT.timeout })).toBe(93);
    expect(seenIn(annTeam)).toEqual(['1 saved', '2 saved', '5 new']);
    await expect.poll(inboxes, PATIENT).toEqual(['3 lost', '4 lost'].map((id) => [[{ id, title: id }, 'rolled-back']]));

    await bobTeam.conflicts[0]?.retry().until('decided');
    annTeam.conflicts[0]?.dismiss();
    for (const space of [annTeam, bobTeam]) {
      await expect.poll(() => seenIn(space), PATIENT).toEqual(['1 saved', '2 saved', '4 lost', '5 new']);
    }
    expect(inboxes()).toEqual([[], []]);
    await site.agree();
    if (way.copies > 1) await nodes.signal(await nodes.mustLeader(), 'SIGKILL');
    await put(ann, team, '6 with the nodes that are left');
  }, 300_000);

  if (site.way.database === undefined) it('after old disks are put back, a device with lost commits waits until the data is accepted', async () => {
    const { nodes } = site;
    const team = site.own('team');
    const copyOf = (node: number): string => site.own(`${nodes.data(node)}-copy`);
    const ann = await site.device('ann');
    const annTeam = await ann.open(team);
    await put(ann, team, '1 saved');
    await site.stop();
    for (const node of nodes.numbers) copyData(nodes.data(node), copyOf(node));
    await site.resume();
    await put(ann, team, '2 lost');
    ann.goOffline();
    await site.stop();
    for (const node of nodes.numbers) {
      rmSync(nodes.data(node), { recursive: true });
      renameSync(copyOf(node), nodes.data(node));
    }
    await site.resume();
    await put(await site.device('bob'), team, '3 new');
    ann.goOnline();
    await expect.poll(() => annTeam.health.stalled?.code, PATIENT).toBe('history-ahead');
    for (const node of nodes.numbers) expect(await site.get('/cluster/doctor', node)).toContain('data-set-back');
    const metrics = await Promise.all(nodes.numbers.map((node) => site.get('/metrics', node)));
    expect(metrics.join('\n')).toMatch(/^oxbow_spaces_set_back\S* 1$/mu);

    await site.agree();
    await site.stop();
    await foundAnew((data) => site.must('accept', '--data', data));
    expect(await titlesIn(ann, team)).toEqual(['1 saved', '3 new']);
    expect(annTeam.conflicts).toMatchObject([{ args: { id: '2 lost' }, outcome: { kind: 'rolled-back' } }]);
  }, 300_000);

  /** The steps of docs/operate/backup.md, "Restore a cluster", or those for a database. */
  async function restoreAll(file: string): Promise<void> {
    const { engine } = site;
    if (engine !== undefined) {
      await sql(engine, 'drop schema oxbow cascade');
      await site.must('restore', '--from', file, '--engine', engine);
      return site.resume();
    }
    await foundAnew((data) => {
      moveAway(data);
      return site.must('restore', '--from', file, '--data', data);
    });
  }

  const moveAway = (data: string): void => renameSync(data, site.own(`${data}-lost`));

  /** `prepare` gives the data of one node a new history. The others join with empty folders. */
  async function foundAnew(prepare: (data: string) => Promise<unknown>): Promise<void> {
    const { nodes } = site;
    // Not the first node: among empty nodes, that one would found a cluster even without a backup.
    const restored = nodes.numbers.length - 1;
    const others = nodes.numbers.slice(0, restored);
    for (const node of others) moveAway(nodes.data(node));
    for (const node of others) nodes.spawn(node);
    await prepare(nodes.data(restored));
    nodes.spawn(restored);
    await expect.poll(() => nodes.isReady(restored), PATIENT).toBe(true);
    for (const node of others) {
      // It is refused while the node that was added before receives its data.
      await expect.poll(() => site.oxbow('cluster', 'add', nameOf(node), ...site.door(restored)), PATIENT)
        .toMatchObject({ code: 0 });
    }
    await site.resume();
  }
}
