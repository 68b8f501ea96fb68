/** What the parts of a running mirror share, and how they wait and try again. */
import type { Clock } from '../../../drivers/clock.js';
import { throwIfAborted } from '../../../host/closing.js';
import type { AppDefinition } from '../../../model/index.js';
import { backoffMs } from '../../../protocol/data/backoff.js';
import { OxbowError } from '../../../protocol/index.js';
import type { BackendSpace } from '../../backend/backend-space.js';
import { causeOf, rowsOf, type Database } from './database.js';
import type { MirrorOptions } from './options.js';
import type { Trouble } from './status.js';

export interface Run {
  readonly app: AppDefinition;
  readonly options: MirrorOptions;
  readonly database: Database;
  /** The space with the mirror's locks. */
  readonly home: BackendSpace;
}

/** How often the mirror asks for its fingerprint. */
export const LOOK_MS = 1_000;
const STEP_PAUSES = { baseMs: 250, maxMs: 5_000 };
const NAME_PAUSES = { baseMs: 500, maxMs: 30_000 };

/** Resolves early if the signal aborts. */
export const sleep = (clock: Clock, ms: number, signal: AbortSignal): Promise<void> =>
  new Promise((resolve) => {
    const end = (): void => {
      cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const cancel = clock.after(signal.aborted ? 0 : ms, end);
    signal.addEventListener('abort', end);
  });

/** Turns a callback into a promise, which rejects if the signal aborts. */
export const called = <R>(signal: AbortSignal, start: (done: (result: R) => void) => void) =>
  new Promise<R>((resolve, reject) => {
    throwIfAborted(signal);
    const abort = (): void => reject(signal.reason);
    start((result) => {
      signal.removeEventListener('abort', abort);
      resolve(result);
    });
    signal.addEventListener('abort', abort);
  });

/**
 * Calls `step` until the signal aborts. It returns the pause until the next call. Failures are
 * reported, and stand in the status if the loop has a `trouble`.
 */
export async function repeat(
  { home, options }: Run, signal: AbortSignal, step: () => Promise<number>, trouble?: Trouble,
): Promise<void> {
  for (let failures = 0; !signal.aborted;) {
    let pauseMs: number;
    try {
      pauseMs = await step();
      await trouble?.clear();
      failures = 0;
    } catch (cause) {
      if (signal.aborted) return;
      pauseMs = backoffMs(STEP_PAUSES, failures++);
      const error = cause instanceof OxbowError ? cause : new OxbowError(
        'mirror-database-failed',
        `The mirror '${options.name}' cannot use its database, and tries again: ${causeOf(cause)}.`, { cause });
      home.report(error);
      // The error is reported already, and a database that is away cannot store it.
      if (trouble !== undefined) await Promise.allSettled([trouble.note(error)]);
    }
    if (pauseMs > 0) await sleep(home.clock, pauseMs, signal);
  }
}

/** Exponential backoff for each name. */
export class Pauses {
  readonly #clock: Clock;
  readonly #pauses = new Map<string, { readonly failures: number; readonly until: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(name: string): void {
    const failures = this.#pauses.get(name)?.failures ?? 0;
    const until = this.#clock.now() + backoffMs(NAME_PAUSES, failures);
    this.#pauses.set(name, { failures: failures + 1, until });
  }

  /** The names whose pauses last. One that has not failed again for long is forgotten. */
  names(): string[] {
    const now = this.#clock.now();
    for (const [name, { until }] of this.#pauses) {
      if (Math.abs(now - until) > 2 * NAME_PAUSES.maxMs) this.#pauses.delete(name);
    }
    return [...this.#pauses].filter(([, { until }]) => until > now).map(([name]) => name);
  }
}

/**
 * The *fingerprint* of a direction is a hash that changes whenever rows may have changed past the
 * triggers or the feed. It covers the start of PostgreSQL, which follows each physical restore and
 * precedes each failover. It covers the files of the tables and their partitions, which `truncate`
 * and a logical restore replace. And it covers their columns, the names within the types of these,
 * and their triggers. No table is locked. It is stored in the column `basis` of the table `state`.
 */
export async function fingerprintOf(
  database: Database, direction: 'read' | 'write', tables: readonly string[], more: unknown,
): Promise<string> {
  const { schema } = database;
  const [found] = await rowsOf<{ basis: string }>(database, `
    with recursive tree (oid) as (
      select to_regclass(name)::oid from unnest($1::text[]) name
      union select inhrelid from pg_inherits join tree on inhparent = tree.oid
    ), types (oid) as (
      select (select reltype from pg_class where oid = to_regclass(name)) from unnest($1::text[]) name
      union select unnest((
        select array[typelem, typbasetype] || array(select atttypid from pg_attribute where attrelid = typrelid)
        from pg_type where oid = types.oid)) from types
    )
    select encode(sha256(convert_to(concat_ws(' ', $2::text, requests, tableoid,
      (select requests from ${schema}.state where direction = 'round' and $3 = 'write'),
      extract(epoch from pg_postmaster_start_time()),
      (select oid from pg_database where datname = current_database()),
      (select string_agg(concat_ws(' ', relfilenode,
        array(select (t.oid, t.xmin, (select xmin from pg_proc where oid = tgfoid))::text from pg_trigger t
          where tgrelid = c.oid and starts_with(tgname, $4) order by t.oid)
      ), ' ' order by c.oid) from tree join pg_class c using (oid)),
      (select string_agg(concat(
        array(select (attname, atttypid, atttypmod)::text from pg_attribute
          where attrelid = (select typrelid from pg_type where oid = types.oid) and attnum > 0 order by attnum),
        array(select enumlabel from pg_enum where enumtypid = types.oid order by oid)
      ), ' ' order by oid) from types)
    ), 'UTF8')), 'hex') as basis
    from ${schema}.state where direction = $3`, [tables, JSON.stringify(more), direction, `${schema} `]);
  if (found === undefined) throw new Error(`${schema}.state is empty. Run the SQL of mirrorSql again`);
  return found.basis;
}

/**
 * SQL that makes one direction compare both sides, by changing its fingerprint. Only an operator
 * counts up the row `write`, because that also overwrites what the team has changed.
 */
export const requestSql = ({ schema }: Database, direction: 'read' | 'round'): string =>
  `update ${schema}.state set requests = requests + 1 where direction = '${direction}'`;
