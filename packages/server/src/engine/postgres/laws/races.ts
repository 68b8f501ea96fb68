/**
 * The laws for statements that run at the same time. Either may win, so each law accepts both
 * outcomes, and runs several rounds with different head starts.
 */
import { ok } from 'node:assert';
import type { SpaceId } from '@oxbow/sdk/internal';
import type { Batch, Kept } from '../database.js';
import { ask, commitOf, memberOf, rowOf, same, type Law, type Trial } from './trial.js';

/** By how many round trips the first statement is ahead. */
const HEAD_STARTS = [-1, 0, 1, 3];

type Race = <A, B>(first: () => Promise<A>, second: () => Promise<B>) => Promise<[A, B]>;
type RaceLaw = (t: Trial, race: Race, round: number) => Promise<void>;

const inRounds = (law: RaceLaw): Law => async (t) => {
  const after = async <T>(trips: number, run: () => Promise<T>): Promise<T> => {
    for (let trip = 0; trip < trips; trip++) await ask<unknown>((done) => t.c.settle('', done));
    return run();
  };
  for (const [round, trips] of HEAD_STARTS.entries()) {
    const race: Race = (first, second) => Promise.all([after(-trips, first), after(trips, second)]);
    await law(t, race, round);
  }
};

/** Large enough to be under way for several round trips. */
const slowBatch = (space: SpaceId, timestampUs: number): Partial<Batch> => ({
  commits: [commitOf(space, 1, timestampUs)],
  rows: Array.from({ length: 300 }, (_, at) => rowOf(space, String(at), 'v')),
});

export const raceLaws: Readonly<Record<string, Law>> = {
  'of a batch and its repeat on another connection, exactly one is written': inRounds(
    async (t, race) => {
      const [term, space] = [await t.join(), t.space()];
      const batch = slowBatch(space, t.us(1));
      const outcomes = await race(
        () => t.write(term, batch, { batch: 0 }, t.a),
        () => t.write(term, batch, { batch: 0 }, t.b));
      same([outcomes.sort(), await t.settle(term)], [['fenced', 'written'], 1]);
    }),

  'of a batch and a take-over, exactly one succeeds': inRounds(async (t, race, round) => {
    const [owner, heir, space] = [await t.join(), await t.join(), t.space()];
    await t.take(owner, [round]);
    const [written, taken] = await race(
      () => t.write(owner, slowBatch(space, t.us(1))),
      () => t.dismiss(owner, 0).then(() => t.take(heir, [round])));
    same([taken.length, await t.csns(space)], written === 'written' ? [0, [1]] : [1, []]);
  }),

  "an heir reads a borrower's batch and its timestamp, or the batch fails": inRounds(
    async (t, race, round) => {
      const [owner, home, space] = [await t.join(), await t.join(), t.space()];
      await t.take(owner, [round]);
      const fencing = { loans: [await t.lend(owner)], highestUs: t.us(1) };
      await ask((done) => t.b.closeOwn(owner, 0, done));
      const [written, seen] = await race(
        () => t.write(home, slowBatch(space, t.us(1)), fencing),
        async () => {
          await t.dismiss(owner, 0);
          const [tenure] = await t.take(home, [round]);
          return [tenure?.highestUs === t.us(1), await t.csns(space)];
        });
      same(seen, written === 'written' ? [true, [1]] : [false, []]);
    }),

  "a lender that takes a loan back reads the borrower's batch, or the batch fails": inRounds(
    async (t, race) => {
      const [lender, home, space] = [await t.join(), await t.join(), t.space()];
      const loan = await t.lend(lender);
      const [written, seen] = await race(
        () => t.write(home, slowBatch(space, t.us(1)), { loans: [loan], highestUs: t.us(1) }),
        async () => [
          await ask<number>((done) => t.b.takeBack(loan, lender, done)) === t.us(1),
          await t.csns(space),
        ]);
      same(seen, written === 'written' ? [true, [1]] : [false, []]);
    }),

  'no loan outlives a take-over of its lender': inRounds(async (t, race) => {
    const [lender, home, loan] = [await t.join(), await t.join(), t.name()];
    await race(
      () => ask<boolean>((done) => t.a.lend(loan, lender, done)), () => t.dismiss(lender, 0));
    same(await t.write(home, {}, { loans: [loan] }), 'fenced');
  }),

  'no term and no loan outlives the end of all terms': inRounds(async (t, race) => {
    const [lender, term, loan] = [await t.join(), t.name(), t.name()];
    const endTerms = async (): Promise<() => Promise<void>> => {
      const { meta } = await t.meta();
      return () => ask((done) => t.b.endTerms(meta, done));
    };
    await race(() => ask<boolean>((done) => t.a.lend(loan, lender, done)), await endTerms());
    same(await t.write(await t.join(), {}, { loans: [loan] }), 'fenced');
    const { epoch } = (await t.meta()).meta;
    await race(
      () => ask<boolean>((done) => t.a.join(memberOf(term), epoch, done)), await endTerms());
    same(await t.settle(term), undefined);
  }),

  'the end of all terms keeps the timestamp of a batch that was under way': inRounds(
    async (t, race, round) => {
      const [term, { meta }, highestUs] = [await t.join(), await t.meta(), t.us(round)];
      const [written] = await race(
        () => t.write(term, slowBatch(t.space(), highestUs), { highestUs }),
        () => ask((done) => t.b.endTerms(meta, done)));
      const [tenure] = await t.take(await t.join(), [0]);
      same(tenure?.highestUs === highestUs, written === 'written');
    }),

  'of two nodes that want the same partitions, only one gets each': inRounds(async (t, race) => {
    await t.endTerms();
    const [one, two, wanted] = [await t.join(), await t.join(), [0, 1, 2, 3, 4, 5, 6, 7]];
    const taken = await race(
      () => t.take(one, wanted, t.a), () => t.take(two, [...wanted].reverse(), t.b));
    same(taken.flat().map(({ partition }) => partition).sort(), wanted);
  }),

  'a sweep spares a row that a batch writes again': inRounds(async (t, race) => {
    const [term, space] = [await t.join(), t.space()];
    await t.write(term, { rows: [rowOf(space, '0', null)] });
    await race(
      () => t.write(term, slowBatch(space, t.us(1))),
      () => ask((done) => t.b.sweep([space], done)));
    same((await t.values(space)).length, 300);
  }),

  'trimming brings no user back into the ledger of an erased space': inRounds(async (t, race) => {
    const [term, space] = [await t.join(), t.space()];
    await t.write(term, { commits: [1, 2, 3].map((csn) => commitOf(space, csn, 1, `r${csn}`)) });
    await race(
      () => ask<Kept>((done) => t.b.trim(space, { entries: 1, chars: 0 }, done)),
      () => t.write(term, {
        commits: [commitOf(space, 5, t.us(1))],
        erasure: { space, what: 'space', deleted: { csn: 5, at: 1 } },
      }));
    const lines = await t.lines(space);
    ok(lines.length === 3 && lines.every((line) => !line.includes('ann')), lines.join());
  }),
};
