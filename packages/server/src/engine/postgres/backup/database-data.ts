/**
 * What operators read from the database: backups, the list of spaces, and single
 * spaces. Each request has a snapshot of its own, and needs no owner of a space.
 */
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { commitLines } from '../../../backup/commit-lines.js';
import { mergeRecords, type Merged } from '../../../backup/merged-state.js';
import { pastWanted, type PastWanted } from '../../../backup/past-state.js';
import {
  isUnfinishedIn, rowLinesIn, type Lines, type Listed, type SpaceDetails, type SpaceFigures,
  type SpacePart,
} from '../../../backup/space-figures.js';
import { IMPORT_TABLE } from '../../../space/store/import-mark.js';
import { SpaceLines } from '../../../space/import/row-line.js';
import { SERVER_REPLICA } from '../../../space/running/migrate.js';
import type { KeptCommit } from '../../../space/store/state-store.js';
import { StoredCommits } from '../../../space/store/stored-commits.js';
import { headOf } from '../batch.js';
import type { ReleaseNote } from '../../../drivers/disk/release-note.js';
import { readReleaseNote } from '../sql/release-table.js';
import type { DatabaseUrl } from '../sql/url.js';
import { DatabaseRecords } from './database-records.js';
import { Snapshot } from './snapshot.js';

/** Each snapshot takes a connection, and the nodes need theirs to commit. */
const SNAPSHOTS_MAX = 4;
/** The server's own tables have a dot at the start. */
const OF_APP = "value is not null and tbl not like '.%'";

type Figures = Omit<SpaceDetails, 'tables'>;

export class DatabaseData {
  readonly #url: DatabaseUrl;
  readonly #closing = new AbortController();
  #open = 0;

  constructor(url: DatabaseUrl) {
    this.#url = url;
  }

  /** Errors: `database-…`, `store-busy`, `store-damaged`, and those of `statesAt`. */
  async backup(
    wanted?: PastWanted,
  ): Promise<Merged & { readonly release: ReleaseNote | undefined }> {
    const { snapshot, close } = await this.#snapshot();
    try {
      // Timestamps come from the database's clock, and its transaction began before its snapshot.
      const [meta] = await snapshot.query<{ history: string; us: number }>(
        `select history, (extract(epoch from now()) * 1000000)::bigint as us
        from ${snapshot.schema}.meta`);
      invariant(meta !== undefined, 'a schema that is ready has its meta row');
      const past = wanted && pastWanted(wanted.atUs, Math.floor(meta.us / 1_000), wanted.space);
      const release = await readReleaseNote(snapshot, snapshot.schema);
      const records = await DatabaseRecords.open(snapshot, past?.space, past);
      // A database has no log, and so no slots.
      const head = { slot: 0, cluster: meta.history, bytes: 0 };
      return { ...await mergeRecords([records], { head, close, past }), release };
    } catch (error) {
      close();
      throw error;
    }
  }

  /** Errors: `database-…`, `store-busy`. */
  async listSpaces(listed: Listed = 'all'): Promise<readonly SpaceFigures[]> {
    const { snapshot, close } = await this.#snapshot();
    const all = await figuresIn(snapshot, null, listed).finally(close);
    return all.map(({ commits: _, keptCommits: __, ...figures }) => figures);
  }

  /** Undefined: there is no such space. Errors: as `listSpaces`. */
  async readSpace(space: SpaceId, part: SpacePart): Promise<Lines | undefined> {
    const { snapshot, close } = await this.#snapshot();
    try {
      const [figures] = await figuresIn(snapshot, space);
      if (figures === undefined) return undefined;
      if (part === 'details') {
        const details: SpaceDetails = { ...figures, tables: await tablesIn(snapshot, space) };
        return [`${JSON.stringify(details)}\n`];
      }
      if (part === 'log') return commitLines(space, await commitsIn(snapshot, space, figures));
      // A space fits into the memory of a node. So a slow reader need not hold the snapshot.
      const lines: string[] = [];
      const records = await DatabaseRecords.open(snapshot, space);
      const spaceLines = new SpaceLines();
      for await (const page of records.records('row')) lines.push(rowLinesIn(page, spaceLines));
      return lines;
    } finally {
      close();
    }
  }

  /** Ends all requests that are under way. */
  close(): void {
    this.#closing.abort();
  }

  async #snapshot(): Promise<{ readonly snapshot: Snapshot; readonly close: () => void }> {
    if (this.#open >= SNAPSHOTS_MAX) throw busy();
    this.#open += 1;
    try {
      const snapshot = await Snapshot.open(this.#url, this.#closing.signal);
      let isOpen = true;
      const close = (): void => {
        if (isOpen) this.#open -= 1;
        isOpen = false;
        void snapshot.close();
      };
      return { snapshot, close };
    } catch (error) {
      this.#open -= 1;
      throw error;
    }
  }
}

/** By name. A deleted space is left out until somebody writes to it again. */
async function figuresIn(
  snapshot: Snapshot, only: SpaceId | null, listed: Listed = 'all',
): Promise<readonly Figures[]> {
  const s = snapshot.schema;
  const importing = await importingIn(snapshot, only);
  const all: Figures[] = [];
  const pages = snapshot.pages<Omit<Figures, 'changedAt'> & { us: number; last: string }>(`
    select space, rows, bytes, "keptBytes", commits, us, (
      select count(*) from (
        select replica from ${s}.commit c where c.space = s.space
        union select replica from ${s}.ledger l where l.space = s.space
      ) as authors where replica <> $2
    ) as replicas, "keptCommits",
      (select entry from ${s}.commit c where c.space = s.space order by csn desc limit 1) as last
    from ${s}.space s, lateral (
      select count(*) as rows, coalesce(sum(octet_length(value)), 0) as bytes
      from ${s}.row r where r.space = s.space and ${OF_APP}
    ) as present, lateral (
      select count(*) as "keptCommits", sum(octet_length(entry)) as "keptBytes",
        max(csn) as commits, max(us) as us
      from ${s}.commit c where c.space = s.space
    ) as kept
    where ($1::text is null or space = $1) and "keptCommits" > 0
      and ${listed === 'all' ? '(deleted is null or rows > 0 or space = any($3))' : 'space = any($3)'}
    order by space`, [only, SERVER_REPLICA, [...importing]], 'last');
  for await (const page of pages) {
    for (const { last, us, commits, ...figures } of page) {
      const { at } = headOf({ csn: commits, timestampUs: us, entry: last });
      const closed = importing.has(figures.space) && { isImporting: true } as const;
      all.push({ ...figures, changedAt: new Date(at).toISOString(), commits, ...closed });
    }
  }
  return all;
}

async function importingIn(snapshot: Snapshot, only: SpaceId | null): Promise<ReadonlySet<string>> {
  const s = snapshot.schema;
  const importing = new Set<string>();
  // The limit makes PostgreSQL look up each space's mark in the index, instead of reading all rows.
  const pages = snapshot.pages<{ space: string; value: string }>(`
    select space, value from ${s}.space s, lateral (
      select value from ${s}.row r where r.space = s.space and tbl = $2 and value is not null limit 1
    ) as mark where $1::text is null or space = $1`, [only, IMPORT_TABLE]);
  for await (const page of pages) {
    for (const { space, value } of page) if (isUnfinishedIn(value)) importing.add(space);
  }
  return importing;
}

async function commitsIn(
  snapshot: Snapshot, space: SpaceId, { commits: newestCsn }: Figures,
): Promise<readonly KeptCommit[]> {
  const commits = new StoredCommits(newestCsn);
  const pages = snapshot.pages<{ csn: number; entry: string }>(
    `select csn, entry from ${snapshot.schema}.commit where space = $1 order by csn`, [space], 'entry');
  for await (const page of pages) for (const { csn, entry } of page) commits.add(csn, entry);
  return commits.finish().entries;
}

async function tablesIn(snapshot: Snapshot, space: SpaceId): Promise<SpaceDetails['tables']> {
  const found = await snapshot.query<{ tbl: string; rows: number; bytes: number }>(`
    select tbl, count(*) as rows, sum(octet_length(value)) as bytes from ${snapshot.schema}.row
    where space = $1 and ${OF_APP} group by tbl order by tbl`, [space]);
  return Object.fromEntries(found.map(({ tbl, rows, bytes }) => [tbl, { rows, bytes }]));
}

const busy = (): OxbowError => new OxbowError(
  'store-busy',
  `This node is already reading ${SNAPSHOTS_MAX} backups or lists of spaces. Try again when one has ended, or ask another node.`,
);
