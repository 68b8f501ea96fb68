/** The laws of terms, batches, partitions and loans, for one statement at a time. */
import { ok, rejects } from 'node:assert';
import type { Meta, Written } from '../database.js';
import { ask, commitOf, EMPTY, memberOf, rowOf, same, type Law } from './trial.js';

export const fenceLaws: Readonly<Record<string, Law>> = {
  'ending all terms stores the next settings once, and only in the present epoch': async (t) => {
    const { meta, present } = await t.meta();
    const next: Meta = {
      epoch: meta.epoch, history: t.name(), lineage: { origin: t.name(), timeline: undefined },
      settings: { app: 'a\'"\\\u0000\ud800', together: ['a/*', 'b'], historyMs: 5 },
    };
    await ask((done) => t.a.endTerms(next, done));
    const term = await t.join();
    await ask((done) => t.b.endTerms({ ...next, history: 'late' }, done));
    same(await t.meta(), { meta: { ...next, epoch: meta.epoch + 1 }, present });
    same(await t.settle(term), 0);
  },

  'ending all terms deletes all fences, and the partitions keep their timestamp': async (t) => {
    const [lender, home] = [await t.join(), await t.join()];
    await t.take(lender, [1]);
    await t.write(home, {}, { loans: [await t.lend(lender)], highestUs: t.us(7) });
    await t.endTerms();
    const { members, owners } = await t.look();
    same([members, owners.filter((owner) => owner !== undefined)], [[], []]);
    same(await t.write(home), 'fenced');
    const taken = await t.take(await t.join(), [1, 2]);
    same(taken.map(({ highestUs }) => highestUs), [t.us(7), t.us(7)]);
  },

  'a term begins only in the present epoch, and all nodes see it': async (t) => {
    const [late, { meta }] = [t.name(), await t.meta()];
    same(await ask<boolean>((done) => t.a.join(memberOf(late), meta.epoch - 1, done)), false);
    const term = await t.join();
    await t.lend(term);
    await t.write(term);
    await t.take(term, [0, 3]);
    const { members, owners } = await t.look();
    same(members, [{ ...memberOf(term), batch: 1 }]);
    same(owners.slice(0, 5), [term, undefined, undefined, term, undefined]);
    same(await t.settle(late), undefined);
  },

  'a batch is written once, however often it is sent': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    const batch = { commits: [commitOf(space, 1, t.us(1))] };
    same(await t.write(term, batch), 'written');
    same(await t.write(term, batch, { batch: 0 }), 'fenced');
    same([await t.settle(term), await t.csns(space)], [1, [1]]);
  },

  'a batch writes nothing if its number, a loan or the timeline is wrong': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    const loan = await t.lend(await t.join());
    const row = rowOf(space, 'k', 'v');
    const full = {
      commits: [commitOf(space, 1, t.us(1))], rows: [row], former: [{ ...row, untilUs: t.us(1) }],
    };
    const { timeline } = (await t.meta()).present;
    for (const batch of [EMPTY, full]) {
      same(await t.write(term, batch, { batch: 1, loans: [loan] }), 'fenced');
      same(await t.write(term, batch, { loans: [loan, t.name()] }), 'fenced');
      same(await t.write(term, batch, { timeline: 'another' }), 'fenced');
      same(await t.write(t.name(), batch), 'fenced');
    }
    same([await t.settle(term), await t.csns(space), await t.values(space)], [0, [], []]);
    same(await t.write(term, full, { loans: [loan], timeline }), 'written');
  },

  'a batch with a commit that exists already fails as a whole': async (t) => {
    const [term, space] = [await t.join(), t.space()];
    const commits = [commitOf(space, 1, t.us(1)), commitOf(space, 2, t.us(2))];
    await t.write(term, { commits });
    await rejects(t.write(term, { commits: commits.slice(1), rows: [rowOf(space, 'k', 'v')] }));
    same([await t.settle(term), await t.values(space)], [1, []]);
  },

  'the clock of the database shows whole microseconds, and does not run backwards': async (t) => {
    const term = await t.join();
    const write = (batch: number): Promise<Written> =>
      ask((done) => t.a.write(t.fencing(term, { batch }), EMPTY, done));
    const [first, second] = [await write(0), await write(1)];
    ok(first.kind === 'written' && second.kind === 'written');
    ok(Number.isSafeInteger(first.clockUs) && first.clockUs <= second.clockUs);
  },

  'a take-over spares a term that has written again': async (t) => {
    const [owner, heir] = [await t.join(), await t.join()];
    await t.take(owner, [1]);
    const loan = await t.lend(owner);
    await t.write(owner);
    await t.dismiss(owner, 0);
    same(await t.take(heir, [1]), []);
    same(await t.write(owner), 'written');
    same(await t.write(heir, {}, { loans: [loan] }), 'written');
  },

  'after a take-over the old owner cannot write, and the heir knows its timestamp': async (t) => {
    const [owner, heir] = [await t.join(), await t.join()];
    await t.take(owner, [1]);
    await t.write(owner, {}, { highestUs: t.us(5) });
    await t.write(owner, {}, { highestUs: t.us(4) });
    await t.dismiss(owner, 2);
    same((await t.take(heir, [1])).map(({ highestUs }) => highestUs), [t.us(5)]);
    same([await t.write(owner), await t.settle(owner)], ['fenced', undefined]);
    same(await ask<boolean>((done) => t.a.lend(t.name(), owner, done)), false);
  },

  'partitions stay with a closed term until the fences of its loans are gone': async (t) => {
    const [owner, home] = [await t.join(), await t.join()];
    await t.take(owner, [1]);
    const loans = [await t.lend(owner)];
    await ask((done) => t.b.closeOwn(owner, 0, done));
    await ask((done) => t.b.free(owner, done));
    same([await t.take(home, [1]), (await t.look()).owners[1]], [[], owner]);
    same(await t.write(home, {}, { loans, highestUs: t.us(9) }), 'written');
    await t.dismiss(owner, 0);
    same(await t.write(home, {}, { loans }), 'fenced');
    same((await t.take(home, [1])).map(({ highestUs }) => highestUs), [t.us(9)]);
  },

  'a late release does not end a later tenure': async (t) => {
    const [owner, heir] = [await t.join(), await t.join()];
    const [early, late] = [await t.take(owner, [1]), await t.take(owner, [1])];
    await ask((done) => t.a.release(owner, early, t.us(1), done));
    await ask((done) => t.a.release(heir, late, t.us(1), done));
    same(await t.take(heir, [1]), []);
    await ask((done) => t.a.release(owner, late, t.us(2), done));
    same((await t.take(heir, [1])).map(({ highestUs }) => highestUs), [t.us(2)]);
  },

  'a lender that takes a loan back learns the timestamp, also when it asks again': async (t) => {
    const [lender, home] = [await t.join(), await t.join()];
    const loan = await t.lend(lender);
    for (const us of [2, 3]) await t.write(home, {}, { loans: [loan], highestUs: t.us(us) });
    const takeBack = (): Promise<number> => ask((done) => t.b.takeBack(loan, lender, done));
    same([await takeBack(), await takeBack()], [t.us(3), t.us(3)]);
    same(await t.write(home, {}, { loans: [loan] }), 'fenced');
    same([await t.settle(lender), await t.settle(home)], [0, 2]);
  },

  'taking a loan back during a take-over does not hide its timestamp from the heir': async (t) => {
    const [lender, home] = [await t.join(), await t.join()];
    await t.take(lender, [1]);
    const loan = await t.lend(lender);
    await t.write(home, {}, { loans: [loan], highestUs: t.us(3) });
    await ask((done) => t.b.closeOwn(lender, 0, done));
    same(await ask<number>((done) => t.a.takeBack(loan, lender, done)), 0);
    await t.dismiss(lender, 0);
    same((await t.take(home, [1])).map(({ highestUs }) => highestUs), [t.us(3)]);
  },
};
