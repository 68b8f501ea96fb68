/** What a law works with: the databases of three nodes, with promises in place of callbacks. */
import { deepStrictEqual, ok } from 'node:assert';
import type { ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import type {
  Answer, Batch, CommitRecord, Database, Done, Fencing, Lineage, Look, Member, Meta, RowPage,
  RowRecord, Tenure, TermId, Written,
} from '../database.js';

export type Law = (trial: Trial) => Promise<void>;
export type Nodes = readonly [Database, Database, Database];

/** A conflict has had no effect, and some databases report many. */
const CONFLICTS_MAX = 20;
const DAY_US = 86_400_000_000;
export const EMPTY: Batch = { commits: [], rows: [], former: [] };

/** Errors: that of the failure. */
export async function ask<T = void>(call: (done: Done<T>) => void): Promise<T> {
  for (let conflicts = 0; ; conflicts++) {
    const answer = await new Promise<Answer<T>>(call);
    if (answer.kind === 'done') return answer.value;
    if (answer.error.code !== 'database-busy' || conflicts === CONFLICTS_MAX) throw answer.error;
  }
}

export const same = <T>(actual: T, expected: NoInfer<T>): void => deepStrictEqual(actual, expected);

export const memberOf = (term: TermId): Member => ({
  term, node: `node of ${term}`, address: '127.0.0.1:1', clientUrl: 'ws://127.0.0.1:2',
  version: '1.2.3',
});

export const commitOf = (
  space: SpaceId, csn: number, timestampUs: number, replica = 'r1',
): CommitRecord => ({
  // reason: the database takes any text as an id.
  space, csn, timestampUs, replica: replica as ReplicaId, entry: `entry ${csn}`.padEnd(10),
  line: JSON.stringify({ replica, seq: csn, user: 'ann' }),
});

export const rowOf = (space: SpaceId, key: string, value: string | null, table = 't'): RowRecord =>
  ({ space, table, key, value });

/** The laws share one database. So each trial has its own names, and later timestamps. */
export class Trial {
  readonly a: Database;
  readonly b: Database;
  readonly c: Database;
  readonly #number: number;
  /** How many batches each term has written. */
  readonly #batches = new Map<TermId, number>();
  #baseUs = 0;
  #names = 0;

  /** Ends all terms. The past is not kept. `number` counts the trials on this database from 1. */
  static async begin(nodes: Nodes, number: number): Promise<Trial> {
    const trial = new Trial(nodes, number);
    await trial.endTerms();
    const term = await trial.join();
    const fencing = trial.fencing(term);
    const written = await ask<Written>((done) => trial.a.write(fencing, EMPTY, done));
    ok(written.kind === 'written', 'a new term can write');
    trial.#baseUs = written.clockUs + number * DAY_US;
    await ask((done) => trial.a.closeOwn(term, 1, done));
    return trial;
  }

  private constructor(nodes: Nodes, number: number) {
    [this.a, this.b, this.c] = nodes;
    this.#number = number;
  }

  /** A timestamp above the clock, and above those of all earlier trials. */
  us(offset: number): number {
    return this.#baseUs + offset;
  }

  /** It has the characters that break SQL and arrays which are put together as text. */
  name(): string {
    return `${this.#number}-${++this.#names}'"\\{,}$1`;
  }

  space(): SpaceId {
    // reason: the name is printable ASCII.
    return this.name() as SpaceId;
  }

  meta(): Promise<{ readonly meta: Meta; readonly present: Lineage }> {
    return ask((done) => this.c.meta(done));
  }

  async endTerms(historyMs = 0): Promise<void> {
    const { meta } = await this.meta();
    const settings = { app: 'laws', together: [], historyMs };
    await ask((done) => this.c.endTerms({ ...meta, settings }, done));
  }

  async join(): Promise<TermId> {
    const [term, { meta }] = [this.name(), await this.meta()];
    same(await ask<boolean>((done) => this.a.join(memberOf(term), meta.epoch, done)), true);
    return term;
  }

  fencing(term: TermId, more: Partial<Fencing> = {}): Fencing {
    const batch = this.#batches.get(term) ?? 0;
    return { term, batch, loans: [], timeline: undefined, highestUs: 0, ...more };
  }

  /** Writes the next batch of the term. */
  async write(
    term: TermId, batch: Partial<Batch> = {}, more: Partial<Fencing> = {}, node = this.a,
  ): Promise<Written['kind']> {
    const fencing = this.fencing(term, more);
    const { kind } = await ask<Written>((done) =>
      node.write(fencing, { ...EMPTY, ...batch }, done));
    if (kind === 'written') this.#batches.set(term, fencing.batch + 1);
    return kind;
  }

  settle(term: TermId): Promise<number | undefined> {
    return ask((done) => this.b.settle(term, done));
  }

  look(): Promise<Look> {
    return ask((done) => this.b.look(done));
  }

  take(
    term: TermId, partitions: readonly number[], node = this.b,
  ): Promise<readonly (Tenure & { readonly highestUs: number })[]> {
    return ask((done) => node.take(term, partitions, done));
  }

  async lend(term: TermId): Promise<string> {
    const fence = this.name();
    same(await ask<boolean>((done) => this.b.lend(fence, term, done)), true);
    return fence;
  }

  /** The first three steps of a take-over. */
  async dismiss(term: TermId, batch: number): Promise<void> {
    await ask((done) => this.b.closeOwn(term, batch, done));
    await ask((done) => this.b.closeLent(term, done));
    await ask((done) => this.b.free(term, done));
  }

  commits(space: SpaceId): Promise<readonly Omit<CommitRecord, 'space'>[]> {
    return ask((done) => this.b.loadCommits(space, done));
  }

  async csns(space: SpaceId): Promise<number[]> {
    return (await this.commits(space)).map(({ csn }) => csn);
  }

  async lines(space: SpaceId): Promise<string[]> {
    const ledger = await ask<readonly { line: string }[]>((done) => this.b.loadLedger(space, done));
    return ledger.map(({ line }) => line).sort();
  }

  async values(space: SpaceId): Promise<(string | null)[]> {
    const pages = await allPages<RowPage>((after, done) => this.b.loadRows(space, after, done));
    ok(pages.length === 1 || pages.every(({ rows }) => rows.length > 0), 'each page has a row');
    return pages.flatMap(({ rows }) => rows.map(({ value }) => value));
  }

  /** `values` leaves out the rows that did not exist. */
  async past(space: SpaceId, atUs: number): Promise<{ values: string[]; sinceUs: number }> {
    const pages = await allPages<RowPage & { readonly sinceUs: number }>(
      (after, done) => this.b.readPast(space, atUs, after, done));
    return {
      values: pages.flatMap(({ rows }) => rows.flatMap(({ value }) => value ?? [])),
      sinceUs: Math.max(...pages.map(({ sinceUs }) => sinceUs)),
    };
  }
}

async function allPages<Page extends RowPage>(
  read: (after: string | undefined, done: Done<Page>) => void,
): Promise<Page[]> {
  const pages: Page[] = [];
  do {
    const after = pages.at(-1)?.next;
    const page = await ask<Page>((done) => read(after, done));
    ok(page.next === undefined || page.next !== after, 'each page moves on');
    pages.push(page);
  } while (pages.at(-1)?.next !== undefined);
  return pages;
}
