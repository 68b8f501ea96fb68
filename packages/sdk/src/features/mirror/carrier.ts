/**
 * Carries the noted rows from the database to Oxbow, while this process holds the lock. One step:
 *
 * 1. It takes the next spaces that have notes, in turn.
 * 2. In one snapshot, it reads all notes of these spaces and the present rows of their keys. So a
 *    transaction of the database appears in a space at once, unless the space exceeds one update.
 * 3. It sends one update. The server checks the lock, which fences a frozen process.
 * 4. It deletes exactly the notes that it has read. After a crash, step 3 is repeated with newer
 *    rows, which does no harm.
 */
import { modelLimits } from '../../model/index.js';
import { isSpaceId, OxbowError } from '../../protocol/index.js';
import type { FinalOutcome } from '../../replica/log/receipt.js';
import { FEEDS } from '../backend/feed/delivery.js';
import type { Lock } from '../backend/locks/lead.js';
import { LOCK_LOST } from '../backend/rows/tickets.js';
import { BY_INDEX, rowsOf, transaction, type Queries } from './database.js';
import { TRIGGER_FAILED } from './install.js';
import { MUTATION, type Part, type Write } from './mirrored.js';
import { isInPattern } from './options.js';
import { called, Pauses, type Run } from './run.js';
import { charsOf, KEYS_AT_ONCE, STRAY, strayOf, UPDATE_CHARS, type Loaded } from './source.js';
import type { Sources } from './sources.js';
import { noteFailures, type MirrorFailure } from './status.js';

const POLL_MS = 50;
/** Of the rows that fail in one step, so many are reported. The status has all. */
const REPORTS_MAX = 10;

/** All notes of one key. */
interface Note {
  readonly space: string;
  readonly tab: string;
  readonly key: string;
  /** Their numbers, as the text of an array. */
  readonly numbers: string;
  /** `dropped`: no row is read for this note. Undefined: the update has no room for it. */
  loaded?: Loaded | 'dropped' | undefined;
}

type Rejected = Extract<FinalOutcome, { kind: 'rejected' }>;

export const isMirrorSpace = ({ options }: Run, space: string): boolean =>
  isSpaceId(space) && isInPattern(options.spaces, space) && !space.startsWith(FEEDS);

export class Carrier {
  readonly #run: Run;
  readonly #lock: Lock;
  readonly #sources: Sources;
  readonly #pauses: Pauses;
  /** The last space that had its turn. */
  #after: string | undefined;
  /** True: this step has seen a sign of writes that may have no note. */
  #needsComparison = false;
  #step: Promise<unknown> = Promise.resolve();

  constructor(run: Run, lock: Lock, sources: Sources) {
    this.#run = run;
    this.#lock = lock;
    this.#sources = sources;
    this.#pauses = new Pauses(run.home.clock);
  }

  /** Returns the pause until the next step. */
  step(): Promise<number> {
    const step = this.#carry();
    this.#step = Promise.allSettled([step]);
    return step;
  }

  /** Waits until Oxbow has all rows that were read before this call. */
  async flush(): Promise<void> {
    await this.#step;
    // A step that has thrown may have left an update under way. This one comes after it.
    const rejected = await this.#send([]);
    if (rejected !== undefined) throw this.#run.home.refused(rejected.code);
  }

  async #carry(): Promise<number> {
    if (!this.#sources.isDescribed) return POLL_MS;
    const isFromStart = this.#after === undefined;
    const spaces = await this.#nextSpaces();
    this.#after = undefined;
    if (spaces.length === 0) return isFromStart ? POLL_MS : 0;
    const notes = await transaction(this.#run.database, 'snapshot', (db) => this.#read(db, spaces));
    this.#after = notes.at(-1)?.space;
    const refused = await this.#deliver(this.#partsOf(notes));
    await this.#settle(notes, refused);
    return 0;
  }

  /** A skip scan, so that the notes of a space that waits cost nothing. */
  async #nextSpaces(): Promise<string[]> {
    const { pool, schema } = this.#run.database;
    const first = (where: string): string =>
      `(select space from ${schema}.note where ${where} order by space limit 1)`;
    const found = await rowsOf<{ space: string }>(pool, `
      with recursive noted (space) as (
        select ${first(this.#after === undefined ? 'space >= $1' : 'space > $1')}
        union all select ${first('space > noted.space')} from noted where space is not null
      )
      select space from noted where space is not null and space <> all ($2) limit ${modelLimits.spacesMax}`,
    [this.#after ?? '', this.#pauses.names()]);
    return found.map(({ space }) => space);
  }

  /** Returns the notes of as many whole spaces as fit into an update, or a part of the first. */
  async #read(db: Queries, spaces: readonly string[]): Promise<Note[]> {
    const notes = await rowsOf<Note>(db, `
      select space, tab, key, array_agg(n)::text as numbers from ${this.#run.database.schema}.note
      where space = any ($1) group by space, tab, key order by space, tab, key
      limit ${modelLimits.writesMax + 1}`, [spaces]);
    let [count, chars] = [0, 0];
    for (const note of notes.slice(0, modelLimits.writesMax)) {
      if (note.loaded === undefined) {
        await this.#load(db, note, notes.slice(count, count + KEYS_AT_ONCE));
      }
      if (note.loaded === undefined) break;
      chars += note.loaded === 'dropped' ? 0 : charsOf(note.loaded);
      if (chars > UPDATE_CHARS) break;
      count += 1;
    }
    const whole = notes.slice(0, count).filter(({ space }) => space !== notes[count]?.space);
    return whole.length > 0 ? whole : notes.slice(0, count);
  }

  /** Loads the row of `first`, and those of its table among the next notes. */
  async #load(db: Queries, first: Note, next: readonly Note[]): Promise<void> {
    const notes = next.filter(({ tab }) => tab === first.tab);
    const source = this.#sources.working.get(first.tab);
    const loaded = source && await this.#sources.guard(first.tab, async () => {
      this.#needsComparison ||= await source.hasOtherPartitions(db);
      return source.load(db, notes);
    });
    if (source !== undefined && loaded === undefined) await db.query('rollback to reading');
    for (const [at, note] of notes.entries()) {
      if (loaded !== undefined) note.loaded = this.#inSpace(note, loaded[at]);
      else note.loaded = note.tab.startsWith(STRAY) ? strayOf(note.key) : 'dropped';
    }
  }

  #inSpace({ space }: Note, loaded: Loaded | undefined): Note['loaded'] {
    if (loaded === undefined || isMirrorSpace(this.#run, space)) return loaded;
    if ('row' in loaded && loaded.row === null) return 'dropped';
    return {
      problem: isSpaceId(space)
        ? `its space is not one of '${this.#run.options.spaces}'`
        : 'the name of a space has 1 to 128 characters of ASCII, and no blanks',
    };
  }

  #partsOf(notes: readonly Note[]): Part[] {
    const parts = new Map<string, Write[]>();
    for (const { space, tab, loaded } of notes) {
      if (typeof loaded !== 'object' || 'problem' in loaded) continue;
      const writes = parts.get(space) ?? [];
      parts.set(space, writes);
      writes.push([tab.startsWith(STRAY) ? tab.slice(1) : tab, loaded.key, loaded.row]);
    }
    return [...parts];
  }

  /** Returns the spaces that the server has refused. The others have their rows. */
  async #deliver(parts: readonly Part[]): Promise<MirrorFailure[]> {
    const [first] = parts;
    const rejected = first && await this.#send(parts);
    if (first === undefined || rejected === undefined) return [];
    if (parts.length > 1) {
      const half = parts.length >> 1;
      const refused = await this.#deliver(parts.slice(0, half));
      return [...refused, ...await this.#deliver(parts.slice(half))];
    }
    const [space] = first;
    const error = spaceRefused(first, rejected);
    this.#pauses.add(space);
    this.#run.home.report(error);
    return [{ direction: 'read', space, table: '', key: '', code: error.code, message: error.message }];
  }

  async #send(parts: readonly Part[]): Promise<Rejected | undefined> {
    const { ticket, signal } = this.#lock;
    const outcome = await called<FinalOutcome>(
      signal, (done) => this.#run.home.mutate(MUTATION, { ticket, parts }, done));
    if (outcome.kind !== 'rejected') return undefined;
    if (outcome.code !== LOCK_LOST) return outcome;
    throw new OxbowError('lock-lost', 'Another process has taken over the mirror.');
  }

  /** Replaces the notes, and earlier failures of their keys, by the failures of this step. */
  async #settle(all: readonly Note[], refused: readonly MirrorFailure[]): Promise<void> {
    const { database, home } = this.#run;
    const { schema } = database;
    const notes = all.filter((note) => !refused.some(({ space }) => space === note.space));
    const invalid = notes.flatMap((note) => this.#invalid(note) ?? []);
    const tables = new Set(notes.map(({ tab }) => tab));
    const stopped = [...this.#sources.stopped.values()]
      .filter(({ table }) => tables.has(table) || tables.has(TRIGGER_FAILED + table));
    const missed = notes.filter(({ tab }) =>
      tab.startsWith(TRIGGER_FAILED) && this.#sources.working.has(tab.slice(1)));
    // A table that was stopped may have begun to work again during this step.
    const isMissed = this.#needsComparison || missed.length > 0 || notes.some((note) =>
      note.loaded === 'dropped' && this.#sources.working.has(note.tab)
      && isMirrorSpace(this.#run, note.space));
    // With a join, the planner could scan all keys for each note of a table that it takes as empty.
    const ofDone = (table: string, where: string, more = ''): string => `ctid = any (array(
      select found.ctid from done d, ${more} lateral (
        select ctid from ${schema}.${table}
        where space = d.space and tab = d.tab and key = d.key and ${where} offset 0) found))`;
    await transaction(database, 'write', async (db) => {
      await db.query(`${BY_INDEX}; set local synchronous_commit = off`);
      await db.query(`
        with done as (
          select * from unnest($1::text[], $2::text[], $3::text[], $4::text[]) as done (space, tab, key, numbers)
        ), mended as (
          delete from ${schema}.failure
          where exists (select from ${schema}.failure) and ${ofDone('failure', "direction = 'read'")}
        ), accepted as (
          delete from ${schema}.failure where direction = 'read' and space = any ($5) and tab = ''
        )
        delete from ${schema}.note where ${ofDone('note', 'n = number', 'unnest(numbers::bigint[]) number,')}`,
      [
        ...(['space', 'tab', 'key', 'numbers'] as const).map((field) => notes.map((note) => note[field])),
        [...new Set(notes.map(({ space }) => space))],
      ]);
      await noteFailures(db, schema, [...refused, ...invalid, ...stopped]);
      if (isMissed) await db.query(`update ${schema}.state set requests = requests + 1 where direction = 'read'`);
    });
    this.#needsComparison = false;
    for (const { message } of invalid.slice(0, REPORTS_MAX)) {
      const more = invalid.length > REPORTS_MAX ? ` It is one of ${invalid.length}: mirrorStatus counts all.` : '';
      home.report(new OxbowError('mirror-row-invalid', message + more));
    }
    for (const { tab, key } of missed.slice(0, REPORTS_MAX)) {
      home.report(new OxbowError(
        'mirror-table-failed',
        `The trigger of '${tab.slice(1)}' could not note a write: ${key}. A comparison will find the row. Correct \`space\` or \`key\`, and run the SQL of mirrorSql again.`));
    }
  }

  #invalid({ space, tab, key, loaded }: Note): MirrorFailure | undefined {
    if (typeof loaded !== 'object' || !('problem' in loaded)) return undefined;
    const message = `The row ${JSON.stringify(key)} of '${tab}' (${this.#sources.tables.get(tab)?.table}) cannot go to ${JSON.stringify(space)}: ${loaded.problem}. Correct the row, the table's schema or the mirror's options. Until then, devices keep what they have.`;
    return { direction: 'read', space, table: tab, key, code: 'mirror-row-invalid', message };
  }
}

const CURES: Readonly<Partial<Record<string, string>>> = {
  'space-full': 'Raise --space-quota, delete rows, or spread them over more spaces',
  forbidden: "Give the mirror's token the right `rw` to this space",
};

function spaceRefused([space, writes]: Part, { code, detail }: Rejected): OxbowError {
  const [table, key] = writes[0] ?? [];
  const cure = CURES[code]
    ?? `The server says ${encodeDetail(detail)}. Look up the code, and give the server the backend's app`;
  return new OxbowError(
    'mirror-space-refused',
    `The server refuses ${writes.length} rows for '${space}' (${code}), first the row ${JSON.stringify(String(key))} of '${table}'. ${cure}. The rows wait, and other spaces go on.`);
}

const encodeDetail = (detail: unknown): string => JSON.stringify(detail) ?? 'no more';
