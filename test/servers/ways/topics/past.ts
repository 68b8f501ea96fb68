/** `replica.read` with `at`, and the commands with `--at`. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { SpaceId } from '@oxbow/sdk/internal';
import { withStoppedStore } from '../../../../packages/server/src/backup/backup-data.js';
import { readSpace } from '../../../../packages/server/src/backup/space-figures.js';
import { Bank, sumOf } from '../bank.js';
import { PATIENT, put, type Site } from '../site.js';

/** The time of a cluster may differ a little from this machine's clock. */
const APART_MS = 100;

async function moment(): Promise<Date> {
  await sleep(APART_MS);
  const now = new Date();
  await sleep(APART_MS);
  return now;
}

export function past(site: Site): void {
  it('shows each gift in both spaces, also after all nodes were killed', async () => {
    const bank = new Bank(site);
    const ann = await site.device('ann');
    const [home = '', ...others] = bank.accounts;
    const seen: { readonly at: Date; readonly money: readonly number[] }[] = [];
    for (const to of others) {
      await (await ann.open(home)).mutate.give({ to, euros: 1 }).until('decided');
      seen.push({ money: await bank.read(ann), at: await moment() });
    }
    expect(new Set(seen.map(({ money }) => money.join())).size).toBe(others.length);
    for (const { at, money } of seen) expect(await bank.read(ann, at)).toEqual(money);

    await site.stop('SIGKILL');
    await site.resume();
    const bob = await site.device('bob');
    for (const { at, money } of seen) expect(await bank.read(bob, at.getTime())).toEqual(money);
  });

  it('is in a backup and an export with --at as clients read it, although money was moving', async () => {
    const bank = new Bank(site);
    const moveOn = async (): Promise<void> => {
      const before = bank.moved;
      await expect.poll(() => bank.moved, PATIENT).toBeGreaterThan(before + 2 * bank.accounts.length);
    };
    const file = site.path(`${site.own('past')}.backup.gz`);
    const door = site.door(site.nodes.numbers.at(-1));
    let at = new Date();
    await bank.during(async () => {
      await moveOn();
      at = await moment();
      await moveOn();
      expect(await site.must('backup', '--to', file, '--without-files', '--at', at.toISOString(), ...door)).toMatch(/^Whole as of/u);
    });
    const money = await bank.read(await site.device('ann'), at);
    expect(sumOf(money)).toBe(bank.total);
    const data = site.path(site.own('restored'));
    await site.must('restore', '--from', file, '--data', data);
    const eurosIn = (lines: string): number => Number(/"euros":(\d+)/u.exec(lines)?.[1]);
    const restored = await withStoppedStore(data, ({ store }) => Promise.all(bank.accounts.map(async (account) =>
      // reason: these are valid names.
      eurosIn(JSON.stringify((await readSpace(store, account as SpaceId))?.rows)))));
    expect(restored).toEqual(money);
    expect(eurosIn(await site.must('space', 'export', bank.accounts[0] ?? '', '--at', `${at.getTime()}`, ...door)))
      .toBe(money[0]);
  });

  it('cannot be read after an operator has deleted it', async () => {
    const ann = await site.device('ann');
    const space = site.own('diary');
    const titleAt = (at: Date | number) =>
      ann.read([space], (tx) => tx.in(space).card.get('day')?.title, { at, timeoutMs: PATIENT.timeout });
    await put(ann, space, 'day', 'rainy');
    const then = await moment();
    await put(ann, space, 'day', 'sunny');
    expect(await titleAt(then)).toBe('rainy');

    await site.must('space', 'forget-history', space, '--yes', ...site.door());
    await expect(titleAt(then)).rejects.toMatchObject({ code: 'history-missing' });
    expect(await titleAt(await moment())).toBe('sunny');
  });
}
