/** Bits of stored rows flip on the disk of one node, or somebody spoils rows in the database. */
import { closeSync, openSync, readdirSync, readFileSync, writeSync } from 'node:fs';
import { relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { holds } from '../../cluster/files-with-text.js';
import { sql } from '../../postgres/tables.js';
import { PATIENT, put, titlesIn, type Site } from '../site.js';

/** So many that each node leads some of them, and each process has some. */
const SPACES = 12;

export function damage(site: Site): void {
  /** The files of a node's databases that contain the text. */
  const statesWith = (node: number, text: string): string[] => holds(site.nodes.data(node), text)
    .filter((path) => !/(^|\/)(log\/|set-aside-)/u.test(relative(site.nodes.data(node), path)));

  const setAside = (node: number): string[] =>
    readdirSync(site.nodes.data(node), { recursive: true, encoding: 'utf8' })
      .filter((path) => /(^|\/)set-aside-[^/]*$/u.test(path));

  /** Writes into the files in place, so that a running node sees the change, too. */
  function overwrite(node: number, text: string, other: string): void {
    for (const path of statesWith(node, text)) {
      const bytes = readFileSync(path);
      const file = openSync(path, 'r+');
      for (let at = bytes.indexOf(text); at !== -1; at = bytes.indexOf(text, at + 1)) writeSync(file, other, at);
      closeSync(file);
    }
  }

  /** Commits a row in many spaces, and stops the nodes, so that no space is in memory. */
  async function scene() {
    const [good, bad] = [site.own('precious'), site.own('precioUs')];
    const spaces = Array.from({ length: SPACES }, (_, i) => site.own(`vault/${i}`));
    const spared = site.own('spared');
    const ann = await site.device('ann');
    await Promise.all([put(ann, spared, 'whole'), ...spaces.map((space) => put(ann, space, 'row', good))]);
    await ann.close();
    await site.agree();
    await site.stop();
    const spoil = (node: number): void => {
      expect(statesWith(node, good)).not.toEqual([]);
      overwrite(node, good, bad);
    };
    const expectAllRows = async (): Promise<void> => {
      const bob = await site.device('bob');
      expect(await Promise.all(spaces.map((space) => titlesIn(bob, space)))).toEqual(spaces.map(() => [good]));
    };
    return { good, bad, spaces, spared, spoil, expectAllRows };
  }

  /** Bob finds the damaged spaces stalled and empty, and goes on in another space. */
  async function expectRefused({ spaces, spared }: { readonly spaces: readonly string[]; readonly spared: string }) {
    const bob = await site.device('bob');
    const opened = await Promise.all(spaces.map((space) => bob.open(space)));
    await expect.poll(() => opened.map(({ health }) => health.stalled?.code), PATIENT)
      .toEqual(opened.map(() => 'space-unreadable'));
    expect(opened.flatMap((space) => space.query((tx) => tx.card.all()))).toEqual([]);
    await put(bob, spared, 'more');
    expect(await titlesIn(bob, spared)).toEqual(['more', 'whole']);
  }

  if (site.way.database !== undefined) {
    it('spaces with a row that SQL has made unreadable are refused until it is mended, and the others are served', async () => {
      const rows = await scene();
      const change = (value: string) =>
        sql(site.engine ?? '', `update oxbow.row set value = ${value} where strpos(value, $1) > 0`, [rows.good]);
      await change("'x' || value");
      await site.resume();
      try {
        await expectRefused(rows);
      } finally {
        await change('substr(value, 2)');
      }
      await rows.expectAllRows();
    }, 240_000);
    return;
  }

  if (site.way.copies > 1) {
    it.each(['is stopped', 'runs'])('rows that are damaged while a node %s are set aside, and filled again from the others', async (when) => {
      const { good, bad, spoil, expectAllRows } = await scene();
      if (when === 'runs') await site.resume();
      const node = when === 'runs' ? await site.nodes.mustLeader() : 1;
      const before = site.nodes.numbers.map((each) => setAside(each).length);
      spoil(node);
      site.spawn();
      await expectAllRows();

      await expect.poll(() => statesWith(node, good), PATIENT).not.toEqual([]);
      await site.resume();
      await site.agree();
      expect(statesWith(node, bad)).toEqual([]);
      expect(site.nodes.numbers.filter((each) => setAside(each).length !== before[each])).toEqual([node]);
      expect(site.nodes.logs[node]).toContain('store-damaged');
      expect((await site.oxbow('cluster', 'doctor', ...site.door(node))).out).toContain('set-aside-');
    }, 240_000);
    return;
  }

  /** Puts the bytes back, as from a copy of the disk. */
  async function repair({ good, bad }: { readonly good: string; readonly bad: string }): Promise<void> {
    await site.stop();
    overwrite(0, bad, good);
  }

  it('a server with damaged rows and no other copy does not start, says why, and moves nothing', async () => {
    const rows = await scene();
    onTestFinished(() => repair(rows));
    rows.spoil(0);
    site.spawn();
    await expect.poll(() => site.nodes.isRunning(0), PATIENT).toBe(false);
    await expect.poll(() => site.nodes.logs[0], PATIENT).toContain('store-damaged');
    expect(setAside(0)).toEqual([]);

    await repair(rows);
    await site.resume();
    await rows.expectAllRows();
  }, 240_000);

  it('a server whose only copy is damaged while it runs refuses these spaces, serves the others, and moves nothing', async () => {
    const rows = await scene();
    onTestFinished(() => repair(rows));
    await site.resume();
    rows.spoil(0);
    await expectRefused(rows);
    expect(site.nodes.logs[0]).toContain('store-damaged');
    expect(setAside(0)).toEqual([]);

    await repair(rows);
    await site.resume();
    await rows.expectAllRows();
  }, 240_000);
}
