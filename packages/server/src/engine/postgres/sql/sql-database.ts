/**
 * The `Database` on PostgreSQL. A node has at most four connections: one for batches, one for
 * partitions and loans, and two for reading and tidying up. Files get a fifth if they are here.
 */
import { hash } from 'node:crypto';
import type { QueryResultRow } from 'pg';
import { FORM_TABLE, invariant, type SpaceId } from '@oxbow/sdk/internal';
import { AFTER_MARKS } from '../../../store/records/commit-marks.js';
import type { Deletion } from '../../../space/store/erasure.js';
import { withoutUser } from '../batch.js';
import type {
  Answer, Batch, CommitRecord, Database, Done, ErasureRecord, Fencing, Kept, Lineage, Look, Member,
  Meta, RowPage, RowRecord, Settings, Tenure, TermId, TrimBounds, Written,
} from '../database.js';
import { mustHaveChecksums } from './checkup.js';
import { Connection, SILENCE_MS, standby, type ConnectOptions } from './connection.js';
import { databaseError, failureOf, sqlStateOf } from './failures.js';
import { Lane } from './lane.js';
import { LoadPace } from './load-pace.js';
import { cancelAbandoned, LOCK_NOT_AVAILABLE, lockedSpaces } from './locks.js';
import { SameServer } from './same-server.js';
import {
  ensureSchema, PARTITIONS, presentLineage, probe, type Probes,
} from './schema.js';
import { statementsFor, TRIMMED_FORMER_MAX, type Statements } from './statements.js';
import type { DatabaseUrl } from './url.js';
import { bigintArray, boolArray, byteaArray, keyBytes, textArray } from './values.js';
import {
  headsFound, namesFound, type NamesAsk, type NamesFound,
} from '../../../space/store/state-store.js';

const DIVISION_BY_ZERO = '22012';
/**
 * A serialization failure, a deadlock and `statement_timeout`. After these, the statement has
 * surely had no effect.
 */
const CONFLICTS = ['40001', '40P01', '57014'];
/** A pooler has changed the session, and the prepared statement is missing or exists already. */
const OTHER_SESSION = ['26000', '42P05'];
/** Erasing a large space takes long. TCP's keepalive still notices a database that is away. */
const ERASING = { silenceMs: 600_000 };

const SIZES = `select coalesce(sum(bytes), 0)::bigint as bytes,
  coalesce(sum(bytes) filter (where relname = 'former'), 0)::bigint as "pastBytes"
  from (
    select c.relname, pg_catalog.pg_total_relation_size(c.oid) as bytes
    from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
    where n.nspname = $1 and c.relkind = 'r'
  ) as tables`;

interface Sizes {
  readonly bytes: number;
  readonly pastBytes: number;
}

type Clock = Record<'clock_us', number>;
type Line = Pick<CommitRecord, 'replica' | 'line'>;

interface PagedRow {
  /** Null: `readPast` has found no rows. */
  readonly tbl: string | null;
  readonly hex: string;
  readonly value: string | null;
  readonly has_next: boolean | null;
}

export class SqlDatabase implements Database {
  readonly url: DatabaseUrl;
  readonly probes: Probes;
  readonly #sql: Statements;
  readonly #closing = new AbortController();
  readonly #writer: Lane;
  readonly #owners: Lane;
  readonly #pace = new LoadPace();
  readonly #readers: Lane;
  /** For chunk-table.ts. It has no connection until it is used. */
  readonly files: Lane;
  readonly #lanes: readonly Lane[];
  readonly #server: SameServer;
  /** The names of the prepared statements, by their text. Empty behind a pooler. */
  readonly #names: Map<string, string>;

  /**
   * Creates the schema if it is missing or empty. Errors: `database-…`; `failureOf` tells whether
   * another try may help.
   */
  static open(
    url: DatabaseUrl, options: Pick<ConnectOptions, 'silenceMs' | 'signal'> = {},
  ): Promise<SqlDatabase> {
    return Connection.using(url, async (connection) => {
      if (url.needsChecksums) await mustHaveChecksums(connection);
      await ensureSchema(connection, url.schema);
      return new SqlDatabase(url, await probe(connection), options.silenceMs);
    }, options);
  }

  private constructor(url: DatabaseUrl, probes: Probes, silenceMs: number | undefined) {
    this.url = url;
    this.probes = probes;
    this.#sql = statementsFor(url.schema, probes);
    const { signal } = this.#closing;
    const server = this.#server = new SameServer(probes);
    const connect = (isWriter: boolean) => (): Promise<Connection> => Connection.open(url, {
      silenceMs, signal,
      opened: async (connection) => {
        await server.identify(connection);
        if (!isWriter) server.mustBeOfTerm(connection);
        if (probes.hasActivity) await cancelAbandoned(connection, silenceMs ?? SILENCE_MS);
      },
    });
    this.#writer = new Lane(url, 1, connect(true));
    this.#owners = new Lane(url, 1, connect(false));
    this.#readers = new Lane(url, 2, connect(false));
    this.files = new Lane(url, 1, connect(false));
    this.#lanes = [this.#writer, this.#owners, this.#readers, this.files];
    // Behind a pooler, a name may find what another client has prepared. It must be the same text.
    this.#names = new Map([this.#sql.write, this.#sql.writeWithPast].map((text) =>
      [text, `oxbow_${hash('sha256', text).slice(0, 32)}`]));
  }

  meta(done: Done<{ readonly meta: Meta; readonly present: Lineage }>): void {
    this.#answer(done, this.#writer.run(async (connection) => {
      if (await this.#server.begin(connection)) {
        for (const lane of this.#lanes) if (lane !== this.#writer) void lane.renew();
      }
      const { epoch, history, origin, timeline, settings } = only(this.url, await select<{
        epoch: number; history: string; origin: string; timeline: string | null;
        settings: string | null;
      }>(connection, this.#sql.meta, []));
      const meta: Meta = {
        epoch, history, lineage: { origin, timeline: timeline ?? undefined },
        // reason: `endTerms` has written this text.
        settings: settings === null ? undefined : JSON.parse(settings) as Settings,
      };
      return { meta, present: await presentLineage(connection, this.url.schema, this.probes) };
    }));
  }

  endTerms({ epoch, history, lineage, settings }: Meta, done: Done): void {
    const sql = this.#sql;
    this.#answer(done, this.#owners.run((connection) => connection.transaction(async () => {
      const changed = await connection.query(sql.nextEpoch,
        [epoch, history, lineage.origin, lineage.timeline, JSON.stringify(settings)]);
      if (changed.length === 0) return;
      let highestUs = 0;
      // A statement does not see a fence that was lent while it waited for the lender's own.
      for (;;) {
        const closed = await connection.query<{ us: number }>(sql.closeAll);
        if (closed.length === 0) break;
        for (const { us } of closed) highestUs = Math.max(highestUs, us);
      }
      await connection.query(sql.freeAll, [highestUs]);
      await connection.query(sql.switchPast, [(settings?.historyMs ?? 0) > 0]);
    })));
  }

  join(
    { term, node, address, clientUrl, version }: Member, epoch: number, done: Done<boolean>,
  ): void {
    const values = [epoch, term, node, address, clientUrl, version];
    this.#answer(done, this.#change(this.#owners, this.#sql.join, values).then(hasRows));
  }

  write(fencing: Fencing, batch: Batch, done: Done<Written>): void {
    const { erasure } = batch;
    this.#answer(done, this.#writer.run(async (connection): Promise<Written> => {
      if (!this.#server.isOfTerm(connection)) return { kind: 'fenced' };
      const text = batch.former.length === 0 ? this.#sql.write : this.#sql.writeWithPast;
      const values = valuesOf(fencing, batch);
      try {
        const rows = erasure === undefined
          ? await this.#prepared<Clock>(connection, text, values)
          : await connection.transaction(async () => {
            const written = await connection.query<Clock>(text, values);
            await this.#erase(connection, erasure, batch);
            return written;
          });
        return { kind: 'written', clockUs: only(this.url, rows).clock_us };
      } catch (error) {
        if (sqlStateOf(error) === DIVISION_BY_ZERO) return { kind: 'fenced' };
        if (sqlStateOf(error) !== LOCK_NOT_AVAILABLE) throw error;
        const fences = [fencing.term, ...fencing.loans];
        const locked = await lockedSpaces(connection, this.#sql, fences, batch.rows);
        const spaces = locked && erasure ? [erasure.space] : locked ?? [];
        if (spaces.length === 0) throw error;
        return { kind: 'locked', spaces };
      }
    }));
  }

  locked(rows: readonly RowRecord[], done: Done<readonly SpaceId[]>): void {
    const found = this.#readers.run((connection) => lockedSpaces(connection, this.#sql, [], rows));
    this.#answer(done, found.then((spaces) => spaces ?? rows.map(({ space }) => space)));
  }

  async #prepared<Row extends QueryResultRow>(
    connection: Connection, text: string, values: readonly unknown[],
  ): Promise<Row[]> {
    try {
      return await change<Row>(connection, text, values, this.#names.get(text));
    } catch (error) {
      if (!OTHER_SESSION.includes(sqlStateOf(error) ?? '')) throw error;
      this.#names.clear();
      return change<Row>(connection, text, values);
    }
  }

  async #erase(
    connection: Connection, { space, what, deleted }: ErasureRecord, { commits }: Batch,
  ): Promise<void> {
    const sql = this.#sql;
    const commit = commits.find((one) => one.space === space);
    invariant(commit !== undefined, 'an erasure has a commit');
    await connection.query(sql.trim, [space, 1, 0, true], ERASING);
    await connection.query(sql.erasePast, [space], ERASING);
    await connection.query(sql.eraseRows, [space, FORM_TABLE, what === 'space'], ERASING);
    await connection.query(sql.eraseNote, [space, JSON.stringify(deleted), commit.timestampUs]);
    if (what !== 'space') return;
    const lines = await connection.query<Line>(sql.loadLedger, [space], ERASING);
    await connection.query(sql.eraseUsers, [
      space, textArray(lines.map(({ replica }) => replica)),
      textArray(lines.map(({ line }) => withoutUser(line))),
    ], ERASING);
  }

  settle(term: TermId, done: Done<number | undefined>): void {
    const found = this.#select<{ batch: number }>(this.#writer, this.#sql.settle, [term]);
    this.#answer(done, found.then(([fence]) => fence?.batch));
  }

  look(done: Done<Look>): void {
    const found = this.#select<Omit<Member, 'clientUrl'> & {
      client_url: string; batch: number | null; ranges: string | null;
    }>(this.#owners, this.#sql.look, []);
    this.#answer(done, found.then((rows) => {
      const members: Look['members'][number][] = [];
      const owners = new Array<TermId | undefined>(PARTITIONS).fill(undefined);
      for (const { client_url: clientUrl, batch, ranges, ...member } of rows) {
        if (batch !== null) members.push({ ...member, clientUrl, batch });
        for (const range of ranges?.split(',') ?? []) {
          const [first, last] = range.split('-');
          owners.fill(member.term, Number(first), Number(last) + 1);
        }
      }
      return { members, owners };
    }));
  }

  closeOwn(term: TermId, batch: number, done: Done): void {
    this.#answer(done, this.#change(this.#owners, this.#sql.closeOwn, [term, batch]).then(nothing));
  }

  closeLent(term: TermId, done: Done): void {
    this.#answer(done, this.#change(this.#owners, this.#sql.closeLent, [term]).then(nothing));
  }

  free(term: TermId, done: Done): void {
    this.#answer(done, this.#change(this.#owners, this.#sql.free, [term]).then(nothing));
  }

  take(
    term: TermId, partitions: readonly number[],
    done: Done<readonly (Tenure & { readonly highestUs: number })[]>,
  ): void {
    const taken = this.#change<{ number: number; turn: number; us: number }>(
      this.#owners, this.#sql.take, [term, bigintArray(partitions)]);
    this.#answer(done, taken.then((rows) =>
      rows.map(({ number, turn, us }) => ({ partition: number, turn, highestUs: us }))));
  }

  release(term: TermId, tenures: readonly Tenure[], highestUs: number, done: Done): void {
    this.#answer(done, this.#change(this.#owners, this.#sql.release, [
      term, bigintArray(tenures.map(({ partition }) => partition)),
      bigintArray(tenures.map(({ turn }) => turn)), Math.ceil(highestUs),
    ]).then(nothing));
  }

  lend(fence: string, term: TermId, done: Done<boolean>): void {
    this.#answer(done, this.#change(this.#owners, this.#sql.lend, [fence, term]).then(hasRows));
  }

  takeBack(fence: string, term: TermId, done: Done<number>): void {
    const own = this.#change<{ us: number }>(this.#owners, this.#sql.takeBack, [fence, term]);
    this.#answer(done, own.then(([row]) => row?.us ?? 0));
  }

  loadSpace(
    space: SpaceId, done: Done<{ readonly deleted: Deletion | undefined } | undefined>,
  ): void {
    const found = this.#select<{ deleted: string | null }>(
      this.#readers, this.#sql.loadSpace, [space]);
    this.#answer(done, found.then(([row]) => row && {
      // reason: `#erase` or a restore has written this text.
      deleted: row.deleted === null ? undefined : JSON.parse(row.deleted) as Deletion,
    }));
  }

  loadCommits(space: SpaceId, done: Done<readonly Omit<CommitRecord, 'space'>[]>): void {
    this.#answer(done, this.#pace.run(() =>
      this.#select<Omit<CommitRecord, 'space'>>(this.#readers, this.#sql.loadCommits, [space])));
  }

  loadLedger(space: SpaceId, done: Done<readonly Line[]>): void {
    this.#answer(done, this.#select<Line>(this.#readers, this.#sql.loadLedger, [space]));
  }

  loadRows(space: SpaceId, after: string | undefined, done: Done<RowPage>): void {
    const values = [space, ...placeOf(after)];
    this.#answer(done, this.#pace.run(() =>
      this.#select<PagedRow>(this.#readers, this.#sql.loadRows, values).then(pageOf)));
  }

  readPast(
    space: SpaceId, atUs: number, after: string | undefined,
    done: Done<RowPage & { readonly sinceUs: number }>,
  ): void {
    const place = after === undefined ? [AFTER_MARKS, Buffer.alloc(0)] : placeOf(after);
    const found = this.#select<PagedRow & { since_us: number | null }>(
      this.#readers, this.#sql.readPast, [space, ...place, whole(atUs)]);
    this.#answer(
      done, found.then((rows) => ({ ...pageOf(rows), sinceUs: rows[0]?.since_us ?? Infinity })));
  }

  readNames({ ranges, max, wantsHeads = false }: NamesAsk, done: Done<NamesFound>): void {
    const bounds = [ranges.map(({ from }) => from), ranges.map(({ to }) => to)].map(textArray);
    const found = this.#select<{
      space: SpaceId; isPresent: boolean; csn: number; at?: number | null;
    }>(
      this.#readers, this.#sql[wantsHeads ? 'readHeads' : 'readNames'],
      [...bounds, whole(max + 1)]);
    this.#answer(done, found.then((spaces) => (wantsHeads ? headsFound : namesFound)(spaces, max)));
  }

  trim(space: SpaceId, max: TrimBounds, done: Done<Kept>): void {
    const values = [space, whole(max.entries), whole(max.chars), max.isExact === true];
    const left = this.#change<Kept>(this.#readers, this.#sql.trim, values);
    this.#answer(done, left.then((rows) => only(this.url, rows)));
  }

  sweep(spaces: readonly SpaceId[], done: Done): void {
    this.#answer(
      done, this.#change(this.#readers, this.#sql.sweep, [textArray(spaces)]).then(nothing));
  }

  trimPast(untilUs: number, done: Done<boolean>): void {
    const gone = this.#change<{ count: number }>(
      this.#readers, this.#sql.trimPast, [whole(untilUs)]);
    this.#answer(done, gone.then(([row]) => row?.count === TRIMMED_FORMER_MAX));
  }

  /** The room that the tables of the schema take, with their indexes. Errors: `database-…`. */
  async sizes(): Promise<Sizes> {
    return only(this.url, await this.#select<Sizes>(this.#readers, SIZES, [this.url.schema]));
  }

  close(done: () => void): void {
    const closed = this.#lanes.flatMap((lane) => [lane.renew(), lane.drained()]);
    this.#closing.abort();
    void Promise.all(closed).then(() => done());
  }

  #select<Row extends QueryResultRow>(
    lane: Lane, text: string, values: readonly unknown[],
  ): Promise<Row[]> {
    return lane.run((connection) => select<Row>(connection, text, values));
  }

  #change<Row extends QueryResultRow>(
    lane: Lane, text: string, values: readonly unknown[],
  ): Promise<Row[]> {
    return lane.run((connection) => change<Row>(connection, text, values));
  }

  #answer<T>(done: Done<T>, result: Promise<T>): void {
    const tell = (answer: Answer<T>): void => {
      if (!this.#closing.signal.aborted) done(answer);
    };
    void result.then((value) => tell({ kind: 'done', value }), (thrown: unknown) => {
      const failure = failureOf(thrown);
      // After a failover, the other connections may lead to the old primary, or nowhere.
      if (['database-away', 'database-standby'].includes(failure.error.code)) {
        for (const lane of this.#lanes) void lane.renew();
      }
      tell(failure);
    });
  }
}

/**
 * Runs one statement. Above `read committed` it fails whenever it has waited for a row, so `lend`
 * would starve behind the batches of a busy node. Hence the second try is at that level, and it has
 * no timeout.
 */
async function change<Row extends QueryResultRow>(
  connection: Connection, text: string, values: readonly unknown[], name?: string,
): Promise<Row[]> {
  try {
    return await connection.query<Row>(text, values, { name });
  } catch (error) {
    if (!CONFLICTS.includes(sqlStateOf(error) ?? '')) throw error;
    return connection.transaction(() => connection.query<Row>(text, values));
  }
}

/** For statements that divide by zero on a standby. */
const select = <Row extends QueryResultRow>(
  connection: Connection, text: string, values: readonly unknown[],
): Promise<Row[]> => change<Row>(connection, text, values).catch((error: unknown) => {
  throw sqlStateOf(error) === DIVISION_BY_ZERO ? standby(connection.url) : error;
});

function valuesOf(fencing: Fencing, { commits, rows, former }: Batch): unknown[] {
  const places = (records: Batch['rows'] | Batch['former']): Buffer[] => [
    textArray(records.map(({ space }) => space)), textArray(records.map(({ table }) => table)),
    byteaArray(records.map(({ key }) => keyBytes(key))),
  ];
  const values = [
    fencing.term, fencing.batch, textArray(fencing.loans), fencing.timeline,
    Math.ceil(fencing.highestUs),
    textArray(commits.map(({ space }) => space)), bigintArray(commits.map(({ csn }) => csn)),
    bigintArray(commits.map(({ timestampUs }) => timestampUs)),
    textArray(commits.map(({ replica }) => replica)), textArray(commits.map(({ line }) => line)),
    textArray(commits.map(({ entry }) => entry)),
    ...places(rows), textArray(rows.map(({ value }) => value)),
  ];
  return former.length === 0 ? values : [
    ...values, ...places(former), bigintArray(former.map(({ untilUs }) => untilUs)),
    boolArray(former.map(({ value }) => value !== undefined)),
    textArray(former.map(({ value }) => value ?? null)),
  ];
}

function pageOf(found: readonly PagedRow[]): RowPage {
  const last = found.at(-1);
  return {
    rows: found.flatMap(({ tbl, value }) => (tbl === null ? [] : [{ table: tbl, value }])),
    next: last?.has_next === true && last.tbl !== null
      ? `${Buffer.from(last.tbl).toString('hex')}00${last.hex}` : undefined,
  };
}

/**
 * Reads `RowPage.next`. It may come from a client, so any text stands for some place. No table has
 * an empty name, so the default is before all rows.
 */
function placeOf(next = ''): [table: string, key: Buffer] {
  const bytes = Buffer.from(next, 'hex');
  const end = bytes.includes(0) ? bytes.indexOf(0) : bytes.length;
  return [bytes.toString('utf8', 0, end), bytes.subarray(end + 1)];
}

function only<Row>(url: DatabaseUrl, [row]: readonly Row[]): Row {
  if (row !== undefined) return row;
  throw databaseError('database-schema-missing', url, 'a row of its schema is missing');
}

/** A bound as a `bigint`. */
const whole = (bound: number): number =>
  Math.max(Number.MIN_SAFE_INTEGER, Math.min(Math.floor(bound), Number.MAX_SAFE_INTEGER));
const hasRows = (rows: readonly unknown[]): boolean => rows.length > 0;
const nothing = (): void => undefined;
