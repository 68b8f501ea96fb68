/**
 * Connects the mirror's feed to a `MirrorWriter`. It also stores the feed's lag and failures for
 * the status, and requests a comparison when an operator has changed a space past the mirror.
 */
import { OxbowError, type CommitEntry } from '../../../protocol/index.js';
import type { AnyChange } from '../../backend/feed/change.js';
import type { Backlog, FeedControl, FeedObserver, NewRound } from '../../backend/feed/delivery.js';
import type { FeedCall } from '../../backend/feed/feed.js';
import type { Place } from '../../backend/feed/space-reader.js';
import { REFUSED } from './rows/changes.js';
import { MirrorWriter } from './mirror-writer.js';
import { entriesOf } from '../base/options.js';
import { requestSql, type Run } from '../base/run.js';
import { HEARTBEAT_MS, noteFailures } from '../base/status.js';
import { LastPlace } from './last-place.js';
import type { OxbowReads } from './oxbow-reads.js';

/** The key of the feed's rows in `failure`. */
const FEED = 'feed';
const STEP_MS = 250;

export class FeedWatch implements FeedObserver {
  readonly #run: Run;
  readonly #oxbow: OxbowReads;
  readonly #reads: boolean;
  readonly #writes: boolean;
  /** The spaces that may have been replaced. True: a comparison has been requested for it. */
  readonly #replaced = new Map<string, boolean>();
  /** The entries behind the next change of each space. */
  readonly #entries = new Map<string, readonly CommitEntry[]>();
  readonly #place: LastPlace;
  /** Set while the feed waits for the last place of the database. */
  #waiting: FeedControl | undefined;
  #round: NewRound = { history: '', isFamiliar: false };
  /** Each lease has its own. A mirror without `write` has none. */
  #writer: MirrorWriter | undefined;
  /** Undefined: there is no news, as in a process that stands by. */
  #backlog: Backlog | undefined;
  #unlisted: ReadonlyMap<string, OxbowError> = new Map();
  /** An earlier process may have left some. */
  #mayHaveFailures = true;
  #storedLag: { readonly ageMs: number | undefined; readonly at: number } | undefined;

  constructor(run: Run, oxbow: OxbowReads) {
    this.#run = run;
    this.#place = new LastPlace(run);
    this.#oxbow = oxbow;
    this.#reads = entriesOf(run.options.read).length > 0;
    this.#writes = entriesOf(run.options.write).length > 0;
  }

  leads(control: FeedControl): void {
    if (!this.#writes) return control.beginAfter(undefined);
    this.#writer = new MirrorWriter(this.#run, control, this.#oxbow);
    this.#waiting = control;
  }

  reached(place: Place): void {
    if (this.#writes) this.#place.note(place);
  }

  beginsRound(round: NewRound): void {
    this.#round = round;
  }

  replaced(space: string): void {
    if (this.#reads && !this.#replaced.has(space)) this.#replaced.set(space, false);
  }

  delivers(space: string, entries: readonly CommitEntry[]): void {
    this.#entries.set(space, entries);
  }

  waits(backlog: Backlog): void {
    this.#backlog = backlog;
  }

  /**
   * A round gives rows instead of the commits that the feed has missed, so it can hide a rewind.
   */
  async beginRound(listed: readonly string[], call: FeedCall): Promise<void> {
    const [{ database }, writer] = [this.#run, this.#writer];
    if (this.#reads) await database.query(`${requestSql(database, 'read')} and compared >= planned`);
    await writer?.beginRound(this.#round, listed, call);
  }

  /**
   * Writes a change of the space. A refused change comes again and again, so a comparison is
   * requested only the first time, and once more when it succeeds, for what has happened since.
   */
  async write(change: AnyChange, call: FeedCall): Promise<void> {
    const [{ database }, { space }, writer] = [this.#run, change, this.#writer];
    const entries = this.#entries.get(space) ?? [];
    this.#entries.delete(space);
    const wasRequested = this.#replaced.get(space);
    if (wasRequested === false) {
      await database.query(requestSql(database, 'read'));
      this.#replaced.set(space, true);
    }
    if (this.#place.isDue) await this.#place.store();
    await writer?.write(change, entries, call);
    if (wasRequested === true) await database.query(requestSql(database, 'read'));
    this.#replaced.delete(space);
  }

  /** Stores the last backlog. Returns the pause until the next step. */
  async step(): Promise<number> {
    await this.#place.store();
    const waiting = this.#waiting;
    if (waiting !== undefined) await this.#writer?.adoptCursors();
    waiting?.beginAfter(await this.#place.load());
    if (this.#waiting === waiting) this.#waiting = undefined;
    const waitedMs = await this.#writer?.step() ?? 0;
    const backlog = this.#backlog;
    this.#backlog = undefined;
    if (backlog === undefined) return STEP_MS;
    const unlisted = new Map((this.#writes ? backlog.unlisted : []).map((space) =>
      [space, this.#unlisted.get(space) ?? this.#reportUnlisted(space)]));
    this.#unlisted = unlisted;
    await this.#storeFailures(new Map([...backlog.errors, ...unlisted]));
    const { ageMs } = backlog;
    await this.#storeLag(ageMs === undefined ? undefined : Math.max(ageMs, waitedMs));
    return STEP_MS;
  }

  /** To other feeds, an ended right is no failure. Here, new orders would stay away in silence. */
  #reportUnlisted(space: string): OxbowError {
    const { database, home } = this.#run;
    const error = new OxbowError(
      'mirror-space-refused',
      `The server no longer lists '${space}', so its new rows do not reach the database. Give the mirror's token the right to this space again. If it should have none, run: ${requestSql(database, 'round')}.`);
    home.report(error);
    return error;
  }

  async #storeFailures(errors: Backlog['errors']): Promise<void> {
    const { database } = this.#run;
    // A refused row has a failure of its own, with its key.
    const failures = [...errors]
      .filter(([, { cause }]) => !(cause instanceof OxbowError && cause.code === REFUSED))
      .map(([space, { code, message }]) => ({ direction: 'write' as const, space, table: '', key: FEED, code, message }));
    if (!this.#mayHaveFailures && failures.length === 0) return;
    await database.transaction('own', async (db) => {
      await db.query(`
        delete from ${database.schema}.failure where direction = 'write' and tab = '' and key = $1 and space <> all ($2)`,
      [FEED, failures.map(({ space }) => space)]);
      await noteFailures(db, database.schema, failures);
    });
    this.#mayHaveFailures = failures.length > 0;
  }

  /**
   * The row `lag` of `state` says in `compared` up to when the database has all commits, and in
   * `planned` when a backend last saw that none waits. So the lag grows while no backend works.
   */
  async #storeLag(ageMs: number | undefined): Promise<void> {
    const { database, home: { clock } } = this.#run;
    const stored = this.#storedLag;
    if (stored !== undefined) {
      const isFresh = stored.ageMs === ageMs && Math.abs(clock.now() - stored.at) < HEARTBEAT_MS;
      if (isFresh || !this.#writes) return;
    }
    if (!this.#writes) await database.query(`delete from ${database.schema}.state where direction = 'lag'`);
    else {
      await database.query(`
        insert into ${database.schema}.state as stored (direction, planned, compared)
        values ('lag', case when $1::float8 = 0 then now() end, now() - coalesce($1, 0) * interval '1 ms')
        on conflict (direction) do update set planned = excluded.planned,
          compared = case when $1 is null then stored.compared else excluded.compared end`, [ageMs ?? null]);
    }
    this.#storedLag = { ageMs, at: clock.now() };
  }
}
