/**
 * Finds statements that write a change, in one of the writer's transactions. The feed merges
 * commits, and the database can refuse the merged rows although it would take each commit. These
 * are the ways to write them, in the order in which they are tried:
 *
 * - `by table`: the rows of one table after the other, and then the deletions in reverse.
 * - `together`: one statement for all rows, and one for all deletions. PostgreSQL checks foreign
 *   keys at the end of a statement, so the rows may refer to each other.
 * - `reordered`: the deletions first, and each row after the one that blocks it in a unique index.
 * - One commit after the other, each in one of these ways.
 * - `parked`: like `reordered`, but rows in a cycle take an unused value in between.
 */
import { keyText } from '../../../../model/index.js';
import type { OxbowError } from '../../../../protocol/index.js';
import { mustNotCascade } from './cascades.js';
import { formsOf, Refusal, rowNameOf, type Entry, type Work } from '../rows/changes.js';
import {
  attempt, isAboutRow, isAboutTable, isReference, rowsOf, sqlStateOf, type Queries,
} from '../../base/database.js';
import { entriesOf, isInPattern } from '../../base/options.js';
import type { Run } from '../../base/run.js';
import type { RowRecord } from '../rows/decision.js';
import type { Evidence } from '../rows/evidence.js';
import type { Standing } from '../rows/kept-rows.js';
import { recordAfter, recordOf, versionOf, type Records } from '../rows/records.js';
import { noteDifference } from '../rows/reports.js';
import { filledAfter } from './filled-columns.js';
import { describe, type Description } from './target-columns.js';
import { isConflict, runTogether, Target, type Due, type Statement } from './target.js';
import type { RowLocator } from '../rows/row-locator.js';

type Way = 'by table' | 'together' | 'reordered' | 'parked';

/** A longer replay takes seconds, which a space that is stuck would spend again and again. */
const FEW_COMMITS = 200;

/** A release may have come with an edit, and only a review of the whole space reports that. */
export class NeedsReview extends Error {}

export interface WritingParts {
  readonly run: Run;
  readonly db: Queries;
  readonly standingOf: (space: string) => Promise<Standing>;
  readonly isListed: (space: string) => boolean;
  readonly locator: RowLocator;
  /** The IDs of the rows that the writer has deleted lately. */
  readonly deleted: ReadonlySet<string>;
  readonly records: Records;
  readonly evidence: Evidence;
  /** Whether this process has run its `row` functions on all rows of the space. */
  readonly isReviewed: boolean;
}

export class Writing {
  /** What to report once the transaction has committed. */
  readonly notices: OxbowError[] = [];
  readonly #parts: WritingParts;
  readonly #described = new Map<string, Description>();
  readonly #standings = new Map<string, Standing>();

  constructor(parts: WritingParts) {
    this.#parts = parts;
  }

  /** `commits` returns the same writes, divided by commit. Throws a `Refusal`. */
  async write(works: readonly Work[], commits?: () => readonly Work[][]): Promise<void> {
    const [unfit] = works.flatMap((work) => work.unfit);
    if (unfit !== undefined) throw unfit.refusal;
    const targets = await this.dueTargets(works);
    if (targets.length === 0) return;
    const inWay = (way: Way) => this.tried(works, () => this.#writeIn(way, targets));
    let refusal = await inWay('by table');
    if (refusal === undefined) return;
    if (isAboutTable(refusal.cause)) throw refusal;
    let hasConflict = isConflict(refusal);
    if (isReference(refusal.cause)) {
      const again = await inWay('together');
      if (again === undefined) return;
      hasConflict = isConflict(again);
    }
    // The later ways may fail because of a value that no row has any more, so they name no row.
    if (hasConflict) refusal = await inWay('reordered');
    if (refusal === undefined) return;
    const { table, cause } = refusal;
    const key = targets.find(({ work }) => work.name === table)?.violatedKey(cause);
    const isOfLastValue = /^(22|23502)/.test(sqlStateOf(cause))
      || (key !== undefined && !targets.some(({ relation }) => relation === key.parent));
    const byCommit = commits && (async (): Promise<void> => {
      const steps = commits();
      if (steps.length > FEW_COMMITS && isOfLastValue) throw refusal;
      for (const step of steps) await this.write(step);
    });
    if (byCommit !== undefined && await this.tried(works, byCommit) === undefined) return;
    if (!hasConflict || await inWay('parked') !== undefined) throw refusal;
  }

  /** Undoes `write` if the database refuses it, and returns why. */
  async tried([first]: readonly Work[], write: () => Promise<void>): Promise<Refusal | undefined> {
    const { db } = this.#parts;
    const noticed = this.notices.length;
    const failure = first && await attempt(db, () => blaming(first, async () => {
      await write();
      // The detail of a deferred constraint names its row.
      await db.query('set constraints all immediate; set constraints all deferred');
    }), (error) => error instanceof Refusal, 'way');
    if (failure !== undefined) this.notices.length = noticed;
    return failure?.error instanceof Refusal ? failure.error : undefined;
  }

  async #writeIn(way: Way, targets: readonly Target[]): Promise<void> {
    const { db, run } = this.#parts;
    const each = async (some: readonly Target[], use: (target: Target) => Promise<unknown>) => {
      for (const target of some) await blaming(target.work, () => use(target));
    };
    const together = async (
      some: readonly Target[], plan: (one: Target) => Promise<Statement[]>,
    ) => {
      const statements: Statement[] = [];
      await each(some, async (target) => statements.push(...await plan(target)));
      await runTogether(db, statements);
    };
    if (way === 'by table') await each(targets, (target) => target.upsert());
    if (way === 'together') await together(targets, (target) => target.upserts());
    await mustNotCascade(db, entriesOf(run.options.write).map(([, table]) => table), targets);
    const reversed = [...targets].reverse();
    if (way === 'together') await together(reversed, (target) => target.deletions());
    else await each(reversed, (target) => target.delete());
    if (way === 'reordered' || way === 'parked') {
      await each(targets, (target) => target.upsertInAnyOrder(way === 'parked'));
    }
    for (const target of targets) {
      await target.record();
      const values = { kind: 'values', ...target.spared } as const;
      if (values.keys.length === 0) continue;
      this.notices.push(await noteDifference(db, run.database.schema, target.work, values));
    }
  }

  /** Leaves out the rows that have not changed since the mirror last wrote them. */
  async dueTargets(works: readonly Work[]): Promise<Target[]> {
    const { run, records, evidence, isReviewed } = this.#parts;
    const targets: Target[] = [];
    for (const work of works) {
      const recorded = await records.ofRows(work, work.kept.map(({ key }) => key));
      const [version, due] = [versionOf(run, work), new Map<Entry, Due>()];
      const alike: RowRecord[] = [];
      for (const entry of work.kept) {
        const before = recorded.get(keyText(entry.key));
        const decision = evidence.decide(work, entry, before, version);
        if (decision.action === 'write') due.set(entry, { ...decision, before });
        if (decision.action === 'record') alike.push(await this.recordAsItIs(work, entry, before));
        if (decision.action === 'touch' && before) {
          const { source, inputs } = recordOf(entry, version);
          alike.push({ ...before, source, inputs });
        }
      }
      const isUnclear = [...due.values()].some(({ cause, reset }) => cause === 'unknown' || reset.length > 0);
      if (isUnclear && !isReviewed) throw new NeedsReview();
      await records.putRows(work, alike);
      if (due.size + work.deleted.length === 0) continue;
      const rest = { ...work, kept: [...due.keys()] };
      targets.push(await blaming(work, () => this.targetOf(rest, due)));
    }
    return targets;
  }

  /** The new record of a row that is not written. */
  async recordAsItIs(work: Work, entry: Entry, before?: RowRecord): Promise<RowRecord> {
    const now = recordOf(entry, versionOf(this.#parts.run, work));
    const filled = filledAfter(await blaming(work, () => this.#describe(work)), before ?? now);
    return recordAfter(before, { ...now, filled });
  }

  /** The feed gives no earlier rows, so `state` remembers the forms of their keys. */
  async targetOf(work: Work, due: ReadonlyMap<Entry, Due> = new Map()): Promise<Target> {
    const { db, locator, records, run, run: { database: { schema } } } = this.#parts;
    const { name, kept, deleted } = work;
    const description = await this.#describe(work);
    const factsOf = (entries: readonly Entry[]): string[] =>
      [...new Set(formsOf(entries))].map((form) => `key ${name} ${form}`);
    const facts = factsOf(kept);
    const known = await rowsOf<{ fact: string }>(db, `
      with known as (
        select direction as fact from ${schema}.state where starts_with(direction, $2)
      ), learned as (
        insert into ${schema}.state (direction)
        select unnest($1::text[]) except select fact from known order by 1 on conflict do nothing
      ) select fact from known`, [facts, `key ${name} `]);
    const forms = new Set([...known.map(({ fact }) => fact), ...facts, ...factsOf(deleted)]);
    return new Target({
      ...description, db, work, locator, records, due, version: versionOf(run, work),
      hasMixedKeys: forms.size > 1,
      wasDeleted: (key) => this.#parts.deleted.has(rowNameOf(work, key).id),
      isMirrored: (space) => isInPattern(this.#parts.run.options.spaces, space),
      standingOf: (space) => this.#standingOf(space), isListed: this.#parts.isListed,
    });
  }

  async #describe({ name, table }: Work): Promise<Description> {
    const description = this.#described.get(name) ?? await describe(this.#parts.db, table);
    this.#described.set(name, description);
    return description;
  }

  async #standingOf(space: string): Promise<Standing> {
    const standing = this.#standings.get(space) ?? await this.#parts.standingOf(space);
    this.#standings.set(space, standing);
    return standing;
  }
}

/** Turns an error about the table or one of its rows into a `Refusal`. */
export function blaming<R>(work: Work, use: () => Promise<R>): Promise<R> {
  return use().catch((cause: unknown) => {
    throw isAboutTable(cause) || isAboutRow(cause) ? new Refusal(work, undefined, cause) : cause;
  });
}
