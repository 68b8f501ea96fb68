import { readdirSync, readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { sumOf } from '../bank.js';
import { endsOf, PATIENT, put, titlesIn, type Site } from '../site.js';

const docs = new URL('../../../docs/', import.meta.url);
const SPACES = 12;

export function metrics(site: Site): void {
  /** Returns a function that adds up a metric over all nodes and processes. */
  async function scrape(): Promise<(name: string) => number> {
    const text = (await Promise.all(site.nodes.numbers.map((node) => site.get('/metrics', node)))).join('\n');
    return (name) => sumOf([...text.matchAll(new RegExp(`^oxbow_${name}(?:\\{.*\\})? (\\S+)$`, 'gm'))]
      .map(([, value]) => Number(value)));
  }

  it('every node has all metrics that the docs name', async () => {
    const named = readdirSync(docs).filter((page) => page.endsWith('.md'))
      .flatMap((page) => readFileSync(new URL(page, docs), 'utf8').match(/(?<=`)oxbow_\w+(?=`)/g) ?? []);
    expect(named.length).toBeGreaterThan(30);
    for (const node of site.nodes.numbers) {
      const text = await site.get('/metrics', node);
      expect(named.filter((name) => !text.includes(`# TYPE ${name} `))).toEqual([]);
    }
  });

  it('count each update, rejection and client once, and time the commits and both disks', async () => {
    // A node gives the same text for a second, so the first one may be older than this test.
    const first = await site.get('/metrics');
    await expect.poll(() => site.get('/metrics'), PATIENT).not.toBe(first);
    const before = await scrape();
    const ann = await site.device('ann');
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

    // Each node counts the commits that it stores.
    const exactly = { entries_committed_total: site.way.copies * (SPACES + 2), entries_rejected_total: 1, links: 2 };
    const atLeast = {
      updates_received_total: SPACES + 2, frames_received_total: SPACES, frames_sent_total: SPACES,
      links_opened_total: 3, links_closed_total: 1, barriers_answered_total: 1, spaces_loaded_total: SPACES,
      slots_proposed_total: SPACES, slot_entries_count: SPACES, commit_seconds_count: SPACES,
      log_fsync_seconds_count: SPACES, store_apply_seconds_count: site.way.copies, spaces: SPACES, spaces_bytes: 1,
    };
    await expect.poll(async () => {
      const after = await scrape();
      const grown = (name: string): number => after(name) - before(name);
      return {
        ...Object.fromEntries(Object.keys(exactly).map((name) => [name, grown(name)])),
        ...Object.fromEntries(Object.entries(atLeast).map(([name, least]) => [name, Math.min(least, grown(name))])),
      };
    }, { ...PATIENT, timeout: 20_000 }).toEqual({ ...exactly, ...atLeast });
    const after = await scrape();
    const levels = ['disk_free_bytes', 'user_quota_used_ratio', 'space_fullest_ratio'];
    expect(levels.filter((name) => !(after(name) > 0))).toEqual([]);
  });
}
