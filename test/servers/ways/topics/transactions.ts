/** Reads and calls of `transact` over several spaces. */
import { reject } from '@oxbow/sdk/node';
import { expect, it } from 'vitest';
import { eurosIn } from '../../cluster/account-app.js';
import { Bank, sumOf } from '../bank.js';
import { PATIENT, type Device, type Site } from '../site.js';

export function transactions(site: Site): void {
  it('every snapshot shows the same sum while people give each other money', async () => {
    const bank = new Bank(site);
    const reader = await site.device('reader');
    await bank.during(async () => {
      for (const seen = new Set<string>(); seen.size < 10;) {
        const money = await bank.read(reader);
        expect(sumOf(money), money.join()).toBe(bank.total);
        seen.add(money.join());
      }
    });
  });

  it('a read cannot use a space that the call does not name', async () => {
    const ann = await site.device('ann');
    await expect(ann.read([site.own('ann')], (tx) => eurosIn(tx.in(site.own('eve'))), { timeoutMs: PATIENT.timeout }))
      .rejects.toMatchObject({ code: 'space-not-named' });
    await expect(ann.read([], () => 1)).rejects.toMatchObject({ code: 'bad-space' });
  });

  it('backends swap money by `transact`, and each swap is done once', async () => {
    const bank = new Bank(site);
    const [one, two] = [await site.device('one'), await site.device('two')];
    const [home = '', other = ''] = bank.accounts;
    const before = await bank.read(one);
    const swap = (backend: Device, id: string, names: string[]) =>
      backend.transact(names, { id, timeoutMs: PATIENT.timeout }, (tx) => {
        const money = [eurosIn(tx.in(home)), eurosIn(tx.in(other))] as const;
        tx.in(home).purse.put({ id: 'money', euros: money[1] + 1 });
        tx.in(other).purse.put({ id: 'money', euros: money[0] - 1 });
      });
    // Both backends read the same rows. One of them writes first, and the other must run its
    // function again.
    const done = await Promise.all([one, two].map((backend, i) => swap(backend, `swap-${i}`, [home, other])));
    expect(done.map(({ kind }) => kind)).toEqual(['applied', 'applied']);
    expect(await swap(one, 'swap-1', [other, home])).toEqual({ kind: 'repeated' });
    expect(await bank.read(one)).toEqual(before);
    for (const backend of [one, two]) expect((await backend.open(home)).conflicts).toEqual([]);
  });

  it('`transact` returns a rejection of its function, and throws its errors', async () => {
    const backend = await site.device('backend');
    const home = [site.own('home')];
    expect(await backend.transact(home, { id: 'no' }, () => reject('closed', { until: 9 })))
      .toEqual({ kind: 'rejected', code: 'closed', detail: { until: 9 } });
    const broken = backend.transact(home, { id: 'no' }, () => { throw new RangeError('broken'); });
    await expect(broken).rejects.toThrow(RangeError);
    await expect(backend.transact(home, { id: '' }, () => 1)).rejects.toMatchObject({ code: 'bad-transact-id' });
  });
}
