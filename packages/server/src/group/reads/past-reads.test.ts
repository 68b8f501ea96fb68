import { describe, expect, it } from 'vitest';
import type { SpaceId } from '@oxbow/sdk/internal';
import type { PastAsk } from '../../space/store/state-store.js';
import type { BarrierAsk } from './barriers.js';
import { PastReads, type ClientPastAsk, type PastReader } from './past-reads.js';

// reason: any text can be the name of a space in a test.
const TEAM = 'team' as SpaceId;
const NO_ROWS = { kind: 'rows', rows: [] } as const;

/** Questions of one client. The test plays the log and the database. */
class Bench {
  readonly asked: { readonly tag: number; readonly ask: PastAsk }[] = [];
  readonly told: string[] = [];
  readonly pipeline = { added: 0, chosen: 0, hasChosen: (added: number) => this.pipeline.chosen >= added };
  nowUs = 1_000;
  readonly #barriers: BarrierAsk[] = [];
  readonly past = new PastReads({
    outputs: { readPast: (tag, ask) => void this.asked.push({ tag, ask }) },
    barriers: { ask: (ask) => void this.#barriers.push(ask) },
    pipeline: this.pipeline,
    isDateAhead: () => false,
    presentUs: () => undefined,
    hasPassed: (atUs) => atUs < this.nowUs,
  });

  ask(id: number, atUs: number, after?: string): void {
    const ask: ClientPastAsk = {
      space: TEAM, id, atUs, after,
      // reason: questions about the past call nothing else.
      reader: {
        pastFound: (_space, found, { kind }) => void this.told.push(`${found} ${kind}`),
        pastFailed: (_space, failed, code) => void this.told.push(`${failed} ${code}`),
      } as PastReader,
    };
    this.past.ask(ask);
  }

  /** The log confirms that this server leads. */
  confirm(): void {
    for (const ask of this.#barriers.splice(0)) {
      if ('guest' in ask) ask.reader.barrierReached(ask.space, ask.id, 0);
    }
    this.past.told();
  }

  refuse(): void {
    for (const ask of this.#barriers.splice(0)) {
      if ('guest' in ask) ask.reader.barrierFailed(ask.space, ask.id, 'not-leader');
    }
  }
}

describe('questions about the past', () => {
  it('are answered without the details of rejections, which are for their authors', () => {
    const bench = new Bench();
    const answers: unknown[] = [];
    const reader = { pastFound: (_space, _id, found) => void answers.push(found) } as PastReader;
    bench.past.ask({ space: TEAM, id: 1, atUs: 500, after: undefined, reader });
    bench.confirm();
    const stored = (more: object) => ({ kind: 'rows', rows: [{ table: '.outcome', key: 'r1/1', row: { code: 'no', ...more } }] } as const);
    bench.past.found(1, stored({ detail: 'private' }));
    expect(answers).toEqual([stored({})]);
  });

  it('are refused as long as later commits could get the same time', () => {
    const bench = new Bench();
    bench.ask(1, 1_000);
    expect(bench.told).toEqual(['1 moment-ahead']);
    bench.nowUs = 1_001;
    bench.ask(2, 1_000);
    bench.confirm();
    expect(bench.asked).toHaveLength(1);
  });

  it('wait until this server has proven that it leads', () => {
    const bench = new Bench();
    bench.ask(1, 500);
    bench.past.told();
    expect(bench.asked).toEqual([]);
    bench.refuse();
    expect(bench.told).toEqual(['1 not-leader']);
  });

  it('wait for commits that were under way, because these may have an earlier time', () => {
    const bench = new Bench();
    bench.pipeline.added = 3;
    bench.ask(1, 500);
    bench.pipeline.added = 9;
    bench.confirm();
    expect(bench.asked).toEqual([]);
    bench.pipeline.chosen = 3;
    bench.past.told();
    expect(bench.asked).toEqual([{ tag: 1, ask: { space: TEAM, atUs: 500, after: undefined, isSettled: false } }]);
  });

  it('go to the database at once if the same moment was read before', () => {
    const bench = new Bench();
    bench.ask(1, 500);
    bench.confirm();
    bench.past.found(1, NO_ROWS);
    bench.ask(2, 500, 'place');
    bench.ask(3, 501);
    expect(bench.asked.slice(1)).toEqual([{ tag: 2, ask: { space: TEAM, atUs: 500, after: 'place', isSettled: true } }]);
    bench.past.found(2, undefined);
    expect(bench.told).toEqual(['1 rows', '2 store-busy']);
  });

  it('wait for the database after data of the space was deleted', () => {
    const bench = new Bench();
    bench.ask(1, 500);
    bench.confirm();
    bench.past.found(1, NO_ROWS);
    bench.ask(2, 500);
    bench.past.erased(TEAM);
    bench.past.found(2, NO_ROWS);
    expect(bench.told).toEqual(['1 rows', '2 space-not-open']);
    bench.ask(3, 500);
    bench.confirm();
    expect(bench.asked.map(({ ask }) => ask.isSettled)).toEqual([false, true, false]);
  });

  it('begin anew after another server has led', () => {
    const bench = new Bench();
    bench.ask(1, 500);
    bench.confirm();
    bench.past.found(1, NO_ROWS);
    bench.past.forget();
    bench.ask(2, 500);
    expect(bench.asked).toHaveLength(1);
  });
});
