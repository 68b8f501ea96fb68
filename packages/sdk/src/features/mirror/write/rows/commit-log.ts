/**
 * Asks the server what a change of the feed does not say: which commits have led to a space's rows,
 * which update each one first was, and where a deleted row has gone.
 */
import { keyValue } from '../../../../model/index.js';
import { isRecoveringHistory } from '../../../../protocol/data/ids.js';
import {
  OxbowError, type CommitEntry, type ReceivedBase, type SpaceId, type UpdateId,
} from '../../../../protocol/index.js';
import { rowsOf, type AnyChange } from '../../../backend/feed/change.js';
import { FEEDS, PutOff } from '../../../backend/feed/delivery.js';
import type { Read } from '../../../backend/feed/space-reader.js';
import { isInPattern } from '../../base/options.js';
import type { Run } from '../../base/run.js';
import { textOf } from './changes.js';
import { UNKNOWN, type Destination } from './tombstones.js';

/** Without `after`, it reads all rows. */
export type ReadSpace =
  (space: SpaceId, after?: { readonly history: string; readonly csn: number }) => Promise<Read>;

/** A commit that has written rows of the tables in `write`. */
export interface Commit {
  readonly csn: number;
  readonly at: number;
  /** The space in which its update was made, and the update's ID there. */
  readonly home: string;
  readonly id: UpdateId;
  /** These two name the update also after a recovery has given it another ID. */
  readonly author: string;
  readonly seq: number;
  readonly isReissued: boolean;
  readonly isMigration: boolean;
  /** Its rows by `textOf`, each with the spaces to which it may have moved. */
  readonly rows: ReadonlyMap<string, readonly Destination[]>;
  readonly effects: CommitEntry['effects'];
}

/** Many deletions add a job, and the mirror's token need not cover the queue. */
const JOBS = 'jobs/';

/** The server's own commits use this replica, whose numbers begin anew after a restore. */
export const SERVER = 'lifter';

export const isMigration = ({ id, body }: CommitEntry): boolean =>
  id.replica === SERVER && body?.name === '.lift';

export const authorOf = (home: string, replica: string): string => `${home} ${replica}`;

/** It serves one change, and remembers its reads for that long. */
export class CommitLog {
  readonly #run: Run;
  readonly #history: string;
  readonly #readSpace: ReadSpace;
  readonly #reads = new Map<string, Read>();

  constructor(run: Run, history: string, readSpace: ReadSpace) {
    this.#run = run;
    this.#history = history;
    this.#readSpace = readSpace;
  }

  /** Returns all rows instead if the server no longer has these commits. */
  async read(space: string, afterCsn?: number): Promise<Read> {
    const after = afterCsn === undefined ? undefined : { history: this.#history, csn: afterCsn };
    // reason: the server has named this space.
    const read = await this.#readSpace(space as SpaceId, after);
    if (read.kind === 'refused' && read.isPassing) throw unreadable(space, read.code);
    // The feed is about to begin a new round.
    if (read.kind === 'rows' && read.base.history !== this.#history) throw new PutOff();
    return read;
  }

  async whole(space: string): Promise<{ change: AnyChange; base: ReceivedBase }> {
    const read = await this.read(space);
    if (read.kind === 'refused') throw unreadable(space, read.code);
    if (read.kind === 'commits') throw new PutOff();
    const [{ base }, rows] = [read, rowsOf(this.#run.app, read.base)];
    if (typeof rows === 'string') throw new PutOff();
    return { base, change: { kind: 'rows', space, history: base.history, csn: base.csn, rows } };
  }

  /** Returns the commits up to `head`. The server does not say how many of them it still has. */
  async allKept(space: string, head: number): Promise<readonly CommitEntry[]> {
    let entries: readonly CommitEntry[] = [];
    for (let [kept, gone] = [head, -1]; kept - gone > 1;) {
      const csn = Math.max((kept + gone) >> 1, gone < 0 ? head - 1 - 4 * (head - kept) : 0);
      const read = await this.read(space, csn);
      if (read.kind === 'commits') [kept, entries] = [csn, read.entries];
      else gone = csn;
    }
    return entries.filter(({ csn }) => csn <= head);
  }

  async commitsOf(space: string, entries: readonly CommitEntry[]): Promise<Commit[]> {
    const commits: Commit[] = [];
    for (const entry of entries) {
      const { csn, at, of } = entry;
      const effects = entry.effects.filter(({ table }) => this.#run.options.write?.[table]);
      if (effects.length === 0) continue;
      const deletes = effects.some(({ row }) => row === null);
      // Only the commit in an update's own space has its first ID, and names all the other spaces.
      const needsOwn = deletes || isRecoveringHistory(this.#history);
      const own = of !== undefined && needsOwn ? await this.#entryAt(of.space, of.csn) : entry;
      const others = Object.entries<number>({ ...own?.parts, ...(of && { [of.space]: of.csn }) })
        .filter(([other]) => deletes && other !== space && !other.startsWith(FEEDS));
      const destinationsOf = await this.#destinations(others);
      const rows = new Map(effects.map(({ table, key, row }) => {
        const text = textOf({ table, key: keyValue(key) });
        return [text, row === null ? [...destinationsOf(text), ...own ? [] : [UNKNOWN]] : []];
      }));
      const [{ space: home, id }, formerly] = [of ?? { space, id: entry.id }, own?.body?.formerly];
      const { replica, seq } = formerly ?? id;
      const author = authorOf(home, replica);
      commits.push({
        csn, at, home, id, author, seq, rows, effects,
        isReissued: formerly !== undefined, isMigration: isMigration(entry),
      });
    }
    return commits;
  }

  /** The feed will tell about the mirror's own spaces. Any other must be read, if it can be. */
  async #destinations(parts: readonly (readonly [string, number])[]) {
    const arrivals = new Map<string, ReadonlySet<string> | undefined>();
    for (const [space, csn] of parts) {
      if (isInPattern(this.#run.options.spaces, space)) arrivals.set(space, undefined);
      else if (!space.startsWith(JOBS)) arrivals.set(space, await this.#rowsPut(space, csn));
    }
    return (text: string): Destination[] => parts
      .filter(([space]) => arrivals.has(space) && (arrivals.get(space)?.has(text) ?? true))
      .map(([space, csn]) => ({ space, csn }));
  }

  async #rowsPut(space: string, csn: number): Promise<Set<string> | undefined> {
    const [entry, read] = [await this.#entryAt(space, csn), this.#reads.get(space)];
    const rows = read?.kind !== 'rows' ? entry?.effects.filter(({ row }) => row !== null)
      : read.base.pages.flatMap(({ table, rows }) => rows.map(([key]) => ({ table, key })));
    return rows && new Set(rows.map(({ table, key }) => `${table} ${key}`));
  }

  /** The commits of one space name those of another in ascending order, so one read is enough. */
  async #entryAt(space: string, csn: number): Promise<CommitEntry | undefined> {
    const read = this.#reads.get(space) ?? await this.read(space, csn - 1);
    this.#reads.set(space, read);
    if (read.kind !== 'commits') return undefined;
    // Another partition may not have made its commit yet.
    if ((read.entries.at(-1)?.csn ?? 0) < csn) throw new PutOff();
    return read.entries[csn - (read.entries[0]?.csn ?? 0)];
  }
}

const unreadable = (space: string, code: string): OxbowError => new OxbowError(
  'feed-unreadable', `The mirror cannot read '${space}' (${code}), and tries again. Look up that code.`);
