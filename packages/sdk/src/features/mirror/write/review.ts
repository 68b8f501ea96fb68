/**
 * Compares all rows of a space with their records before the write, and finds what `decide` needs
 * to know about them. `factsOf` reads what is known of a table, `classify` says what becomes of
 * each row, and `review` carries that out. It changes only records and reports.
 */
import { keyText, keyValue } from '../../../model/index.js';
import type { OxbowError } from '../../../protocol/index.js';
import { Cursors } from '../../backend/feed/cursors.js';
import type { Lease } from '../../backend/locks/candidate.js';
import { NO_TIMEOUT, rowsOf, type Queries } from '../base/database.js';
import type { Run } from '../base/run.js';
import {
  canMove, lookUp, rowNameOf, textOf, type Entry, type RowName, type Work,
} from './rows/changes.js';
import {
  classify, type AbsentFacts, type PresentFacts, type TableFacts,
} from './rows/classification.js';
import { lostColumns, type AbsentRow, type RowRecord } from './rows/decision.js';
import type { DeferredWrites } from './deferred-writes.js';
import type { Evidence } from './rows/evidence.js';
import { inheritedIn } from './rows/inherited.js';
import { isInDoubt, type Standing } from './rows/kept-rows.js';
import type { Progress } from './rows/progress.js';
import {
  recordAfter, recordOf, tabOf, versionOf, type Records, type SpaceRecord,
} from './rows/records.js';
import { followRename } from './rows/renamed-tables.js';
import { noteDifference } from './rows/reports.js';
import { blaming, type Writing } from './sql/writing.js';

export interface ReviewParts {
  readonly run: Run;
  readonly db: Queries;
  readonly records: Records;
  readonly writing: Writing;
  readonly progress: Progress;
  readonly evidence: Evidence;
  readonly deferred: DeferredWrites;
  readonly standing: Standing;
}

export type Verdict =
  /** `differing` has the rows that are not as the mirror has written them. */
  | { readonly kind: 'behind'; readonly differing: readonly RowName[] }
  | {
    readonly kind: 'current';
    /** The recorded rows that the space lacks. */
    readonly lacking: readonly (RowName & AbsentRow)[];
    readonly requests: number;
    readonly notices: readonly OxbowError[];
  };

/**
 * Version 0.6 has kept no records, but its cursors say which commits it has copied. The first round
 * replaces them, so call this before. Its count of requests includes its own, so it is ignored.
 */
export async function adoptCursors(
  { database: { schema }, home }: Run, db: Queries, records: Records, lease: Lease,
): Promise<void> {
  const [first] = await rowsOf<{ basis: string }>(db, `
    insert into ${schema}.state (direction, basis) select 'adopted', requests from ${schema}.state
    where direction = 'write' on conflict do nothing returning basis`);
  if (first === undefined) return;
  // The cursors are another database's if this one has never been written to.
  const used = await rowsOf(db, `select from ${schema}.state where direction = 'write' and token > 0`);
  const cursors = new Cursors(home, lease, '');
  const history = cursors.round?.history;
  if (history === undefined || used.length === 0) return;
  const common = { history, at: 0, tables: [], seen: {}, requests: Number(first.basis) };
  await records.putSpaces(cursors.spaces()
    .map((space) => [space, { ...common, csn: cursors.of(space) }]));
}

export async function review(parts: ReviewParts, works: readonly Work[]): Promise<Verdict> {
  const { run, db, records, writing, progress: { change: { space }, isErased }, standing } = parts;
  const { schema } = run.database;
  await db.query(NO_TIMEOUT);
  let before = await records.ofSpace(space);
  const [counts] = await rowsOf<{ now: string; first: string | null }>(db, `
    select requests::text as now, (select basis from ${schema}.state where direction = 'adopted') as first
    from ${schema}.state where direction = 'write'`);
  const requests = Number(counts?.now);
  const isRequested = requests > (before?.requests ?? Number(counts?.first));

  const inherited = await inheritedIn(db, schema, space);
  const found: Facts[] = [];
  for (const work of works) {
    await blaming(work, async () => {
      before = await followRename(parts, schema, work, before);
      const inheritedAt = inherited.get(work.name);
      found.push(await factsOf(parts, work, { before, isRequested, inheritedAt }));
    });
  }
  const tables = found.map(({ table, rows, ...rest }) =>
    ({ ...rest, rows: rows.map((row) => ({ ...row, ...classify(table, row.facts) })) }));
  const all = tables.flatMap(({ rows }) => rows);
  if (standing !== 'confirmed' && !isErased && all.some(({ holdsSpace }) => holdsSpace)) {
    return { kind: 'behind', differing: all.filter(({ differs }) => differs).map(({ name }) => name) };
  }

  if (isRequested || isErased) await db.query(`delete from ${schema}.failure where direction = 'adopted' and space = $1`, [space]);
  if (inherited.size > 0) await db.query(`delete from ${schema}.failure where direction = 'inherited' and space = $1`, [space]);
  const notices: OxbowError[] = [];
  const lacking: (RowName & AbsentRow)[] = [];
  for (const { work, recorded, rows } of tables) {
    const shortened = withoutDroppedColumns(parts, work, recorded, isRequested);
    // A record without its source makes the row due.
    const replaced = [...new Map([...isRequested ? recorded : [], ...shortened]).values()]
      .map((one) => (isRequested ? { ...one, source: undefined } : one));
    const fresh: RowRecord[] = [];
    for (const { name, entry, facts, fate, evidence = 'none' } of rows) {
      if (fate === 'adopt' && entry) fresh.push(await writing.recordAsItIs(work, entry));
      if (fate !== 'lacking' || facts.kind !== 'absent') continue;
      lacking.push({ ...name, kind: 'absent', evidence, isInTable: facts.isInTable, canMove: canMove(work.table) });
      if (!facts.isRecorded) fresh.push({ key: keyText(name.key), columns: {} });
    }
    await records.putRows(work, [...replaced, ...fresh]);
    for (const kind of ['unexplained', 'withheld'] as const) {
      const keys = rows.filter(({ report }) => report === kind).map(({ name }) => name.key);
      if (keys.length > 0) notices.push(await noteDifference(db, schema, work, { kind, keys }));
    }
  }
  return { kind: 'current', requests, notices, lacking };
}

interface Facts {
  readonly work: Work;
  readonly recorded: ReadonlyMap<string, RowRecord>;
  readonly table: TableFacts;
  readonly rows: readonly {
    readonly name: RowName; readonly entry?: Entry; readonly facts: PresentFacts | AbsentFacts;
  }[];
}

interface TablePast {
  readonly before: SpaceRecord | undefined;
  readonly isRequested: boolean;
  /** Set if an earlier mirror may have copied the commits up to this time. */
  readonly inheritedAt: number | undefined;
}

/** Reads the team's table only if some row needs that. */
async function factsOf(
  { run, records, writing, progress, evidence, standing, deferred }: ReviewParts, work: Work,
  { before, isRequested, inheritedAt }: TablePast,
): Promise<Facts> {
  const { restore, isComplete, isErased } = progress;
  const isConfirmed = standing === 'confirmed';
  const isAdopting = before?.tables.includes(tabOf(work)) !== true;
  const recorded = await records.ofRows(work);
  const version = versionOf(run, work);
  const nameOf = ({ key }: Pick<RowName, 'key'>): RowName => rowNameOf(work, key);

  const present = work.kept.map((entry) => {
    const name = nameOf(entry);
    const record = recorded.get(keyText(entry.key));
    const decision = evidence.decide(work, entry, record, version);
    const cause = decision.action === 'write' ? decision.cause : undefined;
    const hasChanged = cause !== undefined && record?.source !== recordOf(entry, version).source;
    // The trimmed commits before a migration may have had an edit.
    const mayBeEdited = hasChanged && (cause === 'unknown' || (cause === 'release' && !isComplete));
    return { name, entry, isRecorded: record !== undefined, hasChanged, mayBeEdited };
  });
  const inOxbow = lookUp([...present.map(({ name }) => name), ...work.unfit.map(nameOf)]);
  const gone = [...recorded.keys()].map((key) => rowNameOf(work, keyValue(key)))
    .filter((name) => inOxbow(name) === undefined);

  const needsKeys = isAdopting || isRequested || isConfirmed || gone.length > 0;
  const unclear = present.filter((one) => (one.isRecorded ? one.mayBeEdited : isAdopting));
  const target = needsKeys || unclear.length > 0 ? await writing.targetOf(work) : undefined;
  const presence = await target?.presenceOf(unclear.map(({ entry }) => entry));
  const others = (target && needsKeys ? await target.keys() : []).map((key) => rowNameOf(work, key))
    .filter((name) => inOxbow(name) === undefined);
  const inGone = lookUp(gone);
  const held = new Set(others.map(inGone));

  const inCommits = lookUp(before === undefined ? [] : evidence.editedIn(work));
  const refusedIds = new Set([...evidence.refused.values()].map(({ id }) => id));
  const common = (name: RowName) => ({
    isUnwritten: refusedIds.has(name.id) || deferred.tombstones.has(work.space, name),
    isNewWork: restore?.newWork.has(textOf(name)) === true,
  });
  const absent = (name: RowName, isRecorded: boolean): Facts['rows'][number] => {
    const removed = inCommits(name);
    const facts: AbsentFacts = {
      ...common(name), kind: 'absent', isRecorded, isInTable: !isRecorded || held.has(name),
      wasInOxbow: recorded.get(keyText(name.key))?.version !== undefined,
      removal: removed && evidence.ofDeleted(removed),
      isDeletionRefused: evidence.refused.get(textOf(name))?.isPut === false,
      hasTombstone: deferred.tombstones.has(work.space, name),
    };
    return { name, facts };
  };
  const rows = [
    ...present.map(({ name, entry, ...known }) => {
      const facts: PresentFacts = {
        ...common(name), ...known, kind: 'present', presence: presence?.get(entry),
        isInCommits: inCommits(name) !== undefined,
        isEditedSinceInstallation: evidence.isEditedSince(name, inheritedAt ?? Infinity),
      };
      return { name, entry, facts };
    }),
    ...gone.map((name) => absent(name, true)),
    ...others.filter((name) => inGone(name) === undefined).map((name) => absent(name, false)),
  ];
  const table: TableFacts = {
    isAdopting, isRequested, isConfirmed, isErased, isComplete, isInDoubt: isInDoubt(standing),
    // Only a space that version 0.6 has copied has a record without tables.
    wasCopied: before?.tables.length === 0, isInherited: inheritedAt !== undefined,
    hasUnrecordedRows: unclear.some(({ entry, isRecorded }) =>
      !isRecorded && (presence?.get(entry) ?? 'missing') !== 'missing'),
    seesAllSpaces: deferred.seesAllSpaces, restore: restore && (restore.isBack ? 'back' : 'awaited'),
  };
  return { work, recorded, table, rows };
}

/**
 * If no row has a column any more, and one has lost it without an edit, a release has left it to
 * the team. Returns the records of the edited rows without it, so that they neither reset nor
 * report it.
 */
function withoutDroppedColumns(
  { run, evidence }: ReviewParts, work: Work, recorded: ReadonlyMap<string, RowRecord>,
  isRequested: boolean,
): Map<string, RowRecord> {
  const present = [...new Set(work.kept.flatMap(({ columns }) => columns))];
  const version = versionOf(run, work);
  const [dropped, resetting] = [new Set<string>(), new Array<RowRecord>()];
  for (const entry of work.kept) {
    const before = recorded.get(keyText(entry.key));
    const lost = lostColumns(before, present);
    if (before === undefined || lost.length === 0) continue;
    const decision = evidence.decide(work, entry, before, version);
    const resets = decision.action === 'write' && decision.reset.length + decision.doubted.length > 0;
    if (resets || isRequested) resetting.push(before);
    if (!resets) for (const name of lost) dropped.add(name);
  }
  return new Map(resetting.map((before) => {
    const columns = Object.entries(before.columns).filter(([name]) => !dropped.has(name));
    return [before.key, recordAfter(before, { ...before, columns: Object.fromEntries(columns) })];
  }));
}
