import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { nameOf } from '../../cluster/nodes.js';
import { sumOf } from '../bank.js';
import { endsOf, PATIENT, put, titlesIn, type Site } from '../site.js';

const REFERENCE = new URL('../../../../docs/reference/metrics.md', import.meta.url);
const SPACES = 12;

export function metrics(site: Site): void {
  /** Returns a function that adds up a metric over all nodes and processes. */
  async function scrape(): Promise<(name: string) => number> {
    const text = (await Promise.all(site.nodes.numbers.map((node) => site.get('/metrics', node)))).join('\n');
    return (name) => sumOf([...text.matchAll(new RegExp(`^oxbow_${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))]
      .map(([, value]) => Number(value)));
  }

  const engineOf = async (): Promise<string | undefined> =>
    /^oxbow_engine_info\{.*engine="(\w+)"/m.exec(await site.get('/metrics'))?.[1];

  it('every node has the metrics that docs/reference/metrics.md lists for its engine, and no others', async () => {
    const engine = await engineOf();
    const listed = [...readFileSync(REFERENCE, 'utf8').matchAll(/^\| `(\w+).*?` \| (\w+) \| (\w+) \|/gm)]
      .filter((row) => row[3] === 'both' || row[3] === engine).map((row) => row.slice(1, 3).join(' '));
    expect(listed.length).toBeGreaterThan(30);
    for (const node of site.nodes.numbers) {
      expect((await site.get('/metrics', node)).match(/(?<=^# TYPE )oxbow_.*/gm)).toEqual(listed);
    }
  });

  it('count each update, rejection and client once, and time the commits and their writes', async () => {
    // A node gives the same text for a second, so the first one may be older than this test.
    const first = await site.get('/metrics');
    await expect.poll(() => site.get('/metrics'), PATIENT).not.toBe(first);
    const before = await scrape();
    const ann = await site.device('ann', { rights: { '*': 'rw' } });
    const spaces = Array.from({ length: SPACES }, (_, i) => site.own(`counted/${i}`));
    for (const space of spaces) await put(ann, space, 'roof');
    const [space = ''] = spaces;
    const bob = await site.device('bob');
    expect(await titlesIn(bob, space)).toEqual(['roof']);
    ann.goOffline();
    const late = (await ann.open(space)).mutate.rename({ id: 'roof', title: 'too late' });
    await endsOf([(await bob.open(space)).mutate.remove({ id: 'roof' })]);
    ann.goOnline();
    expect(await endsOf([late])).toEqual(['no-card']);

    const isEmbedded = await engineOf() === 'embedded';
    // Each node counts the commits that it stores.
    const exactly = { entries_committed_total: site.way.copies * (SPACES + 2), entries_rejected_total: 1, links: 2 };
    const atLeast = {
      updates_received_total: SPACES + 2, frames_received_total: SPACES, frames_sent_total: SPACES,
      links_opened_total: 3, links_closed_total: 1, barriers_answered_total: 1, spaces_loaded_total: SPACES,
      slots_proposed_total: SPACES, slot_entries_count: SPACES, commit_seconds_count: SPACES,
      spaces: SPACES, spaces_bytes: 1,
      ...(isEmbedded
        ? { log_fsync_seconds_count: SPACES, store_apply_seconds_count: site.way.copies }
        : { database_write_seconds_count: SPACES, database_write_commits_sum: SPACES + 2 }),
    };
    await expect.poll(async () => {
      const after = await scrape();
      const grown = (name: string): number => after(name) - before(name);
      return {
        ...Object.fromEntries(Object.keys(exactly).map((name) => [name, grown(name)])),
        ...Object.fromEntries(Object.entries(atLeast).map(([name, least]) => [name, Math.min(least, grown(name))])),
      };
    }, { ...PATIENT, timeout: 20_000 }).toEqual({ ...exactly, ...atLeast });
    const levels = [
      'user_quota_used_ratio', 'space_fullest_ratio',
      ...(isEmbedded ? ['disk_free_bytes', 'past_size_bytes'] : ['database_size_bytes', 'database_past_size_bytes']),
    ];
    await expect.poll(async () => {
      const after = await scrape();
      return levels.filter((name) => !(after(name) > 0));
    }, PATIENT).toEqual([]);
  });

  it('`oxbow space show` names the node that commits the updates of the space', async () => {
    const [ann, space] = [await site.device('ann'), site.own('led')];
    await put(ann, space, 'first');
    const [, leader = ''] = /The node '(.+)' leads it/.exec(await site.must('space', 'show', space, ...site.door())) ?? [];
    for (const node of site.nodes.numbers) {
      expect(JSON.parse(await site.get(`/cluster/space?name=${space}`, node))).toMatchObject({ rows: 1, leader });
    }
    const commitsOfLeader = async (): Promise<number> => {
      const text = await site.get('/metrics', Math.max(0, site.nodes.numbers.map(nameOf).indexOf(leader)));
      return Number(new RegExp(`^oxbow_slot_entries_sum(?:\\{process="${leader}"\\})? (\\d+)`, 'm').exec(text)?.[1]);
    };
    const before = await commitsOfLeader();
    const own = await ann.open(space);
    await endsOf(Array.from({ length: 50 }, (_, i) => own.mutate.put({ id: `${i}`, title: '' })));
    await expect.poll(commitsOfLeader, PATIENT).toBeGreaterThanOrEqual(before + 50);
  });
}
