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
    await ann.close({ discard: true });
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

  const metric = async (name: string): Promise<number> => {
    const texts = await Promise.all(site.nodes.numbers.map((node) => site.get('/metrics', node)));
    return [...texts.join('').matchAll(new RegExp(`^oxbow_${name}\\b.* (\\d+)$`, 'gmu'))]
      .reduce((sum, [, value]) => sum + Number(value), 0);
  };
  const backUp = (name: string) =>
    site.oxbow('backup', '--to', site.path(`${site.own(name)}.backup`), '--without-files', ...site.door());

  /**
   * Asks the last node, which need not be the one that has found the damage. If that one is slow to
   * answer, there is only a warning.
   */
  async function expectReported(code: string, gauge: string, space: string): Promise<void> {
    const doctor = () => site.oxbow('cluster', 'doctor', ...site.door(site.nodes.numbers.at(-1)));
    await expect.poll(doctor, PATIENT)
      .toMatchObject({ code: 1, out: expect.stringMatching(new RegExp(`^ERROR .*'${space}.*\\(${code}\\)$`, 'mu')) as string });
    await expect.poll(() => metric(gauge), PATIENT).toBeGreaterThan(0);
  }

  it.each([['small', 1], ['large', 300]])('a space whose old %s commit is damaged keeps its rows, and the operator is told', async (_size, repeats) => {
    const [space, old] = [site.own('ledger'), site.own('outdated')];
    const [ann, bob] = [await site.device('ann'), await site.device('bob')];
    // A new device would get the rows. One that catches up makes the server read old commits.
    await put(bob, space, 'earlier');
    bob.goOffline();
    // With `--history`, the old text of a row would be stored a second time. A rejection has none.
    const first = site.engine === undefined ? 'rename' : 'put';
    await (await ann.open(space)).mutate[first]({ id: 'card', title: old.repeat(repeats) }).until('decided');
    await put(ann, space, 'card', 'present');
    await ann.close({ discard: true });
    await site.agree();
    await site.stop();
    if (site.engine === undefined) overwrite(0, old, old.toUpperCase());
    else {
      await sql(site.engine, 'update oxbow.commit set entry = regexp_replace(entry, $1, $2)', [`"${old}`, `#${old}`]);
      const file = site.path(`${space}.backup`);
      const damaged = { code: 2, out: expect.stringContaining(`damaged: ${space}\n`) as string };
      expect(await site.oxbow('backup', '--to', file, '--without-files', '--engine', site.engine)).toMatchObject(damaged);
      const copy = ['--engine', site.engine, '--engine-schema', `copy_${repeats}`];
      expect(await site.oxbow('restore', '--from', file, ...copy)).toMatchObject(damaged);
      expect(await site.must('space', 'export', space, ...copy)).toContain('present');
    }
    await site.resume();
    onTestFinished(() => site.stop());

    bob.goOnline();
    expect(await titlesIn(bob, space)).toEqual(['present', 'earlier']);
    await put(bob, space, 'more');
    await expectReported('commit-damaged', 'spaces_with_damaged_commits', space);
    expect(site.nodes.logs.join()).not.toContain('internal-error');
    expect(await backUp('mended')).toMatchObject({ code: 0, out: expect.stringMatching(/^Whole/u) as string });
    // The other nodes still keep the dropped commits, and later tests compare whole backups.
    await site.must('space', 'delete', space, '--yes', ...site.door());
    await site.agree();
  }, 240_000);

  if (site.way.database !== undefined) {
    it('a space whose ledger cannot be decoded is refused, and the node goes on', async () => {
      const rows = await scene();
      const change = (line: string) =>
        sql(site.engine ?? '', `update oxbow.commit set line = ${line} where space = any($1)`, [rows.spaces]);
      await change("'x' || line");
      await site.resume();
      try {
        await expectRefused(rows);
      } finally {
        await change('substr(line, 2)');
      }
      await rows.expectAllRows();
    }, 240_000);

    it('a space whose row and newest commit cannot be decoded is listed, and can be deleted and used again', async () => {
      const [space, text] = [site.own('hopeless'), site.own('garbled')];
      const ann = await site.device('ann');
      await put(ann, space, 'card', text);
      await ann.close({ discard: true });
      await site.stop();
      await sql(site.engine ?? '', "update oxbow.row set value = 'x' || value where strpos(value, $1) > 0", [text]);
      await sql(site.engine ?? '', "update oxbow.commit set entry = 'x' || entry where space = $1", [space]);
      await site.resume();
      expect(await site.must('space', 'list', ...site.door())).toContain(space);
      await site.must('space', 'delete', space, '--yes', ...site.door());
      const bob = await site.device('bob');
      await put(bob, space, 'new');
      expect(await titlesIn(bob, space)).toEqual(['new']);
    }, 240_000);

    it('spaces with a row that SQL has made unreadable are refused until it is mended, and the others are served', async () => {
      const rows = await scene();
      const change = (value: string) =>
        sql(site.engine ?? '', `update oxbow.row set value = ${value} where strpos(value, $1) > 0`, [rows.good]);
      await change("'x' || value");
      await site.resume();
      try {
        await expectRefused(rows);
        await expectReported('space-damaged', 'spaces_damaged', 'vault/');
        expect(site.nodes.logs.join()).not.toMatch(/"row\\+"|precious/u);
        const damaged = { code: 2, out: expect.stringMatching(/^Damaged[^]*^damaged: vault\/0/mu) as string };
        expect(await backUp('night')).toMatchObject(damaged);
        expect(await site.oxbow('backup', 'verify', site.path(`${site.own('night')}.backup`))).toMatchObject(damaged);
      } finally {
        await change('substr(value, 2)');
      }
      await rows.expectAllRows();
      await expect.poll(() => metric('spaces_damaged'), PATIENT).toBe(0);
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
    await expectReported('space-damaged', 'spaces_damaged', 'vault/');
    expect(await backUp('night')).toMatchObject({ code: 1, out: expect.stringContaining('store-damaged') as string });
    await put(await site.device('cem'), rows.spared, 'after the backup');
    expect(setAside(0)).toEqual([]);

    await repair(rows);
    await site.resume();
    await rows.expectAllRows();
  }, 240_000);
}
