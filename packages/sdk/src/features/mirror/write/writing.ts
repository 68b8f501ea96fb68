/**
 * Finds statements that write a change, within a transaction of `Copy`. The feed merges commits,
 * and the database can refuse the merged rows although it would take each commit. These are the
 * ways to write them, in the order in which they are tried:
 *
 * - `by table`: the rows of one table after the other, and then the deletions in reverse.
 * - `together`: one statement for all rows, and one for all deletions. PostgreSQL checks foreign
 *   keys at the end of a statement, so the rows may refer to each other.
 * - `reordered`: the deletions first, and each row after the one that blocks it in a unique index.
 * - One commit after the other, each in one of these ways.
 * - `parked`: like `reordered`, but rows in a cycle take an unused value in between.
 */
import { mustNotCascade } from './cascades.js';
import { formsOf, leavingOut, Refusal, rowNameOf, type Entry, type Work } from './changes.js';
import {
  attempt, isAboutRow, isAboutTable, isReference, rowsOf, sqlStateOf, type Queries,
} from '../base/database.js';
import { entriesOf, isInPattern } from '../base/options.js';
import type { Run } from '../base/run.js';
import { describe, type Description } from './target-columns.js';
import { isConflict, runTogether, Target, type Statement } from './target.js';
import type { Whereabouts } from './whereabouts.js';

type Way = 'by table' | 'together' | 'reordered' | 'parked';

/** A longer replay takes seconds, which a space that is stuck would spend again and again. */
const FEW_COMMITS = 200;

export interface WritingParts {
  readonly run: Run;
  readonly db: Queries;
  readonly isInDoubt: (space: string) => Promise<boolean>;
  readonly whereabouts: Whereabouts;
  /** The IDs of the rows that the copy has deleted lately. */
  readonly deleted: ReadonlySet<string>;
  /** True: the space is in doubt, so nothing is deleted (kept-rows.ts). */
  readonly isDoubted: boolean;
}

export class Writing {
  readonly #parts: WritingParts;
  readonly #described = new Map<string, Description>();
  readonly #doubts = new Map<string, boolean>();

  constructor(parts: WritingParts) {
    this.#parts = parts;
  }

  /** `commits` returns the same writes, divided by commit. Throws a `Refusal`. */
  async write(works: readonly Work[], commits?: () => readonly Work[][]): Promise<void> {
    const targets = await this.#targetsOf(works);
    const inWay = (way: Way) => this.#tried(works, () => this.#writeIn(way, targets));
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
    if (byCommit !== undefined && await this.#tried(works, byCommit) === undefined) return;
    if (!hasConflict || await inWay('parked') !== undefined) throw refusal;
  }

  /**
   * Writes all rows of a space that was copied before, and returns those that the database refuses.
   * They may be years old, such as an order whose product is gone, and must not stop the new ones.
   */
  async repair(works: readonly Work[]): Promise<Refusal[]> {
    const without = (left: ReadonlyMap<Entry, Refusal>) =>
      this.#tried(works, () => this.write(works.map((work) => leavingOut(work, left))));
    const refusal = await without(new Map());
    if (refusal === undefined) return [];
    const targets = await this.#targetsOf(works);
    for (const target of isAboutTable(refusal.cause) ? [] : targets) {
      const kept = await blaming(target.work, () => target.keptElsewhere());
      if (kept.size === 0) continue;
      return [...kept.values(), ...await this.repair(works.map((work) => leavingOut(work, kept)))];
    }
    const { refused, hopeless } = await this.#sift(targets).catch((error: unknown) => {
      throw error instanceof Refusal && error.key === '' ? refusal : error;
    });
    for (const left of [hopeless, refused]) {
      if (left.size > 0 && await without(left) === undefined) return [...left.values()];
    }
    throw refusal;
  }

  /**
   * Finds the rows that cannot be written one by one, and undoes its writes. Those that are not
   * `hopeless` may only be waiting for each other.
   */
  async #sift(targets: readonly Target[]) {
    const { db } = this.#parts;
    const [refused, hopeless] = [new Map<Entry, Refusal>(), new Map<Entry, Refusal>()];
    await db.query('savepoint sift; set constraints all immediate');
    for (const target of targets) {
      for (const [entry, error] of await blaming(target.work, () => target.upsertWhatFits())) {
        const refusal = new Refusal(target.work, entry.key, error);
        refused.set(entry, refusal);
        const parent = target.violatedKey(error)?.parent;
        const mayPass = isConflict(error) || targets.some(({ relation }) => relation === parent);
        if (!mayPass) hopeless.set(entry, refusal);
      }
    }
    const waitingIn = ({ work }: Target): Entry[] =>
      work.kept.filter((entry) => refused.has(entry) && !hopeless.has(entry));
    for (let size = -1; size < hopeless.size;) {
      size = hopeless.size;
      for (const target of targets) {
        const orphans = await blaming(target.work, () => target.orphans(targets, waitingIn));
        for (const [entry, why] of refused) if (orphans.has(entry)) hopeless.set(entry, why);
      }
    }
    await db.query('rollback to sift; release sift');
    return { refused, hopeless };
  }

  /** Undoes `write` if the database refuses it, and returns why. */
  async #tried([first]: readonly Work[], write: () => Promise<void>): Promise<Refusal | undefined> {
    const { db } = this.#parts;
    const failure = first && await attempt(db, () => blaming(first, async () => {
      await write();
      // The detail of a deferred constraint names its row.
      await db.query('set constraints all immediate; set constraints all deferred');
    }), (error) => error instanceof Refusal, 'way');
    return failure?.error instanceof Refusal ? failure.error : undefined;
  }

  async #writeIn(way: Way, targets: readonly Target[]): Promise<void> {
    const { db, isDoubted, run } = this.#parts;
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
    if (!isDoubted) {
      await mustNotCascade(db, entriesOf(run.options.write).map(([, table]) => table), targets);
      const reversed = [...targets].reverse();
      if (way === 'together') await together(reversed, (target) => target.deletions());
      else await each(reversed, (target) => target.delete());
    }
    if (way === 'reordered' || way === 'parked') {
      await each(targets, (target) => target.upsertInAnyOrder(way === 'parked'));
    }
  }

  async #targetsOf(works: readonly Work[]): Promise<Target[]> {
    const targets: Target[] = [];
    for (const work of works) targets.push(await blaming(work, () => this.targetOf(work)));
    return targets;
  }

  /**
   * The feed gives no earlier rows, so `state` remembers two things about them: the columns that
   * `row` has returned, because a row may lose one, and the forms of their keys. The columns count
   * only for this `row` and version of the app, since a later one may leave a column to the team.
   */
  async targetOf(work: Work): Promise<Target> {
    const { db, whereabouts, run: { app, database: { schema } } } = this.#parts;
    const { name, table, kept } = work;
    const description = this.#described.get(name) ?? await describe(db, table);
    this.#described.set(name, description);
    const facts = new Set([
      ...work.columns.map((column) => `column ${name} ${column}`), ...formsOf(kept).map((form) => `key ${name} ${form}`),
    ]);
    const version = `${app.version} ${table.table} ${String(table.row)}`;
    const found = await rowsOf<{ fact: string }>(db, `
      with known as (
        select direction as fact from ${schema}.state
        where starts_with(direction, $3) and basis = $2 or starts_with(direction, $4)
      ), learned as (
        insert into ${schema}.state (direction, basis)
        select fact, $2 from (select unnest($1::text[]) as fact except select fact from known) fresh order by 1
        on conflict (direction) do update set basis = excluded.basis
      ) select fact from known`, [[...facts], version, `column ${name} `, `key ${name} `]);
    for (const { fact } of found) facts.add(fact);
    const known = (prefix: string): string[] =>
      [...facts].filter((fact) => fact.startsWith(prefix)).map((fact) => fact.slice(prefix.length));
    return new Target({
      ...description, db, work, whereabouts, owned: known(`column ${name} `),
      hasMixedKeys: new Set([...known(`key ${name} `), ...formsOf(work.deleted)]).size > 1,
      wasDeleted: (key) => this.#parts.deleted.has(rowNameOf(work, key).id),
      isMirrored: (space) => isInPattern(this.#parts.run.options.spaces, space),
      isInDoubt: (space) => this.#isInDoubt(space),
    });
  }

  async #isInDoubt(space: string): Promise<boolean> {
    const isDoubted = this.#doubts.get(space) ?? await this.#parts.isInDoubt(space);
    this.#doubts.set(space, isDoubted);
    return isDoubted;
  }
}

/** Turns an error about the table or one of its rows into a `Refusal`. */
export function blaming<R>(work: Work, use: () => Promise<R>): Promise<R> {
  return use().catch((cause: unknown) => {
    throw isAboutTable(cause) || isAboutRow(cause) ? new Refusal(work, undefined, cause) : cause;
  });
}
