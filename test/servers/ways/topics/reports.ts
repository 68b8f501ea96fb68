/** `runReport` and `liveReport`. */
import { expect, it } from 'vitest';
import { liveReport, runReport } from '@oxbow/sdk/backend';
import { Bank } from '../bank.js';
import { PATIENT, put, type Site } from '../site.js';

export function reports(site: Site): void {
  it('count all money while it moves, and nothing that an operator has deleted', async () => {
    const stem = site.own('report');
    const bank = new Bank(site, stem);
    const ann = await site.device('ann');
    const options = { spaces: `${stem}/*`, timeoutMs: PATIENT.timeout };
    await Promise.all(bank.accounts.map((account) => put(ann, account, 'card')));
    const rounds = liveReport(ann, 'money', { ...options, everyMs: 0 });
    await bank.during(async () => {
      while (bank.moved < 3 * bank.accounts.length) {
        const results = await Promise.all([runReport(ann, 'money', options), rounds.next()]);
        expect([results[0], results[1].value].map(({ values }) => values.get('euros'))).toEqual([bank.total, bank.total]);
      }
    });

    const { at } = await runReport(ann, 'money', options);
    const [gone = 0] = await bank.read(ann);
    // The command would also wait until the disks are purged.
    expect((await site.request(`/cluster/space/delete?name=${bank.accounts[0]}`, 0, 'POST')).status).toBe(200);
    const left = { values: new Map([['euros', bank.total - gone]]), spaces: bank.accounts.length - 1 };
    expect((await rounds.next()).value).toMatchObject(left);
    expect(await runReport(ann, 'money', options)).toMatchObject(left);
    await expect(runReport(ann, 'money', { ...options, at })).rejects.toMatchObject({ code: 'history-missing' });
  });
}
