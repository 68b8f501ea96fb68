/**
 * Compares all rows of a space with their records before the write, and finds what `decide` needs
 * to know about them. It changes only records.
 *
 * - A space that has gone back is held.
 * - The rows of a table without records are adopted as they are.
 * - A row that the table lacks is reported if a commit that the mirror can't see may be due.
 * - An operator's request makes every row due, and every other row of the space in the table.
 */
import { keyText, keyValue } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import { Cursors } from '../../backend/feed/cursors.js';
import type { Lease } from '../../backend/locks/candidate.js';
import { NO_TIMEOUT, rowsOf, type Queries } from '../base/database.js';
import type { Run } from '../base/run.js';
import { noteFailures } from '../base/status.js';
import {
  canMove, lookUp, rowNameOf, textOf, type Entry, type RowName, type Work,
} from './rows/changes.js';
import { lostColumns, type AbsentRow, type RowRecord } from './rows/decision.js';
import type { DeferredWrites } from './deferred-writes.js';
import type { Evidence } from './rows/evidence.js';
import { inheritedIn } from './rows/inherited.js';
import { hasInputs } from './rows/inputs.js';
import { isInDoubt, type Standing } from './rows/kept-rows.js';
import type { Progress } from './rows/progress.js';
import {
  hashOf, recordAfter, recordOf, tabOf, versionOf, type Records, type SpaceRecord,
} from './rows/records.js';
import { followRename } from './rows/renamed-tables.js';
import type { VolatileColumns } from './rows/volatile-columns.js';
import type { Presence } from './sql/target.js';
import { blaming, type Writing } from './sql/writing.js';

/** A report names so many of the rows that a table lacks, each by the start of its key. */
const NAMED = { rowsMax: 20, charsMax: 200 };

export interface ReviewParts {
  readonly run: Run;
  readonly db: Queries;
  readonly records: Records;
  readonly writing: Writing;
  readonly progress: Progress;
  readonly evidence: Evidence;
  readonly deferred: DeferredWrites;
  readonly standing: Standing;
  readonly volatile: VolatileColumns;
  readonly signal: AbortSignal;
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
  const { run, db, records, progress: { change: { space }, isErased }, standing } = parts;
  const { schema } = run.database;
  await db.query(NO_TIMEOUT);
  let before = await records.ofSpace(space);
  const [counts] = await rowsOf<{ now: string; first: string | null }>(db, `
    select requests::text as now, (select basis from ${schema}.state where direction = 'adopted') as first
    from ${schema}.state where direction = 'write'`);
  const requests = Number(counts?.now);
  const isRequested = requests > (before?.requests ?? Number(counts?.first));

  const inherited = await inheritedIn(db, schema, space);
  const tables: TableReview[] = [];
  for (const work of works) {
    await blaming(work, async () => {
      before = await followRename(parts, schema, work, before);
      const inheritedAt = inherited.get(work.name);
      tables.push(await reviewTable(parts, work, { before, isRequested, inheritedAt }));
    });
  }
  if (standing !== 'confirmed' && !isErased && tables.some(({ isBehind }) => isBehind)) {
    return { kind: 'behind', differing: tables.flatMap(({ differing }) => differing) };
  }
  if (isRequested || isErased) await db.query(`delete from ${schema}.failure where direction = 'adopted' and space = $1`, [space]);
  if (inherited.size > 0) await db.query(`delete from ${schema}.failure where direction = 'inherited' and space = $1`, [space]);
  const notices: OxbowError[] = [];
  for (const { work, replaced, unexplained, withheld } of tables) {
    await records.putRows(work, replaced);
    const note = async (key: string, notice: OxbowError): Promise<void> => {
      const { code, message } = notice;
      await noteFailures(db, schema, [{ direction: 'adopted', space, table: work.name, key, code, message }]);
      notices.push(notice);
    };
    if (unexplained.length > 0) await note('', rowsDiffer(schema, work, unexplained));
    // With a key of its own, this report does not replace that of an earlier outage.
    const keys = withheld.map(({ key }) => String(key).slice(0, NAMED.charsMax));
    if (keys[0] !== undefined) await note(keys[0], rowsMissing(schema, work, keys));
  }
  return { kind: 'current', requests, notices, lacking: tables.flatMap(({ lacking }) => lacking) };
}

interface TableReview {
  readonly work: Work;
  readonly isBehind: boolean;
  readonly differing: readonly RowName[];
  readonly lacking: readonly (RowName & AbsentRow)[];
  /** The records to store, unless the space is held. */
  readonly replaced: readonly RowRecord[];
  /** The adopted rows that differ, and that may have changed in Oxbow. */
  readonly unexplained: readonly RowName[];
  /** The rows that the table lacks and does not get, although a device may have written them. */
  readonly withheld: readonly Entry[];
}

interface TablePast {
  readonly before: SpaceRecord | undefined;
  readonly isRequested: boolean;
  /** Set if an earlier mirror may have copied the commits up to this time. */
  readonly inheritedAt: number | undefined;
}

async function reviewTable(
  parts: ReviewParts, work: Work, { before, isRequested, inheritedAt }: TablePast,
): Promise<TableReview> {
  const { run, records, writing, progress, evidence, standing, deferred } = parts;
  const { restore, isComplete, isErased } = progress;
  const isConfirmed = standing === 'confirmed';
  const refusedIds = new Set([...evidence.refused.values()].map(({ id }) => id));
  const isUnwritten = (row: RowName): boolean =>
    refusedIds.has(row.id) || deferred.tombstones.has(work.space, row);
  const nameOf = ({ key }: Pick<RowName, 'key'>): RowName => rowNameOf(work, key);
  const [recorded, version] = [await records.ofRows(work), versionOf(run, work)];
  const isAdopting = before?.tables.includes(tabOf(work)) !== true;
  const inOxbow = lookUp([...work.kept, ...work.unfit].map(nameOf));
  const gone = [...recorded.keys()].map((key) => rowNameOf(work, keyValue(key)))
    .filter((name) => inOxbow(name) === undefined);

  const needsTable = isAdopting || isRequested || isConfirmed || gone.length > 0;
  const target = needsTable ? await writing.targetOf(work) : undefined;
  const others = (await target?.keys() ?? []).map((key) => rowNameOf(work, key))
    .filter((name) => inOxbow(name) === undefined);
  const inGone = lookUp(gone);
  const held = new Set(others.map(inGone));
  const strangers = others.filter((name) => inGone(name) === undefined);
  const unrecorded = work.kept.filter(({ key }) => isAdopting && !recorded.has(keyText(key)));
  const presence = await target?.presenceOf(unrecorded);
  const those = (kind: Presence) => unrecorded.filter((entry) => presence?.get(entry) === kind);
  const [equal, unequal] = [new Set(those('equal')), those('unequal')];

  const changed = restore === undefined ? [] : work.kept.filter((entry) => {
    const record = recorded.get(keyText(entry.key));
    return record?.source !== recordOf(entry, version).source && !equal.has(entry)
      && evidence.decide(work, entry, record, version).action === 'write';
  });
  const differing = [
    ...changed.map(nameOf), ...gone.filter((one) => held.has(one)), ...isAdopting ? strangers : [],
  ];
  const isBehind = restore === undefined
    ? isAdopting && isInDoubt(standing) && !isComplete && strangers.length > 0
    : differing.some((name) =>
      !restore.isBack || !(restore.newWork.has(textOf(name)) || isUnwritten(name)));

  const inCommits = lookUp(before === undefined ? [] : evidence.editedIn(work));
  // Only a space that version 0.6 has copied has a record without tables.
  const wasCopied = before?.tables.length === 0;
  const isDue = (name: RowName): boolean => isRequested || isConfirmed || (isErased && wasCopied)
    || (isAdopting && (isUnwritten(name) || inCommits(name) !== undefined));
  const doomed = strangers.filter(isDue);
  const mayBeDeleted = (name: RowName): boolean => (inheritedAt === undefined
    ? wasCopied && equal.size + unequal.length > 0 : !evidence.isEditedSince(name, inheritedAt));
  const missing = those('missing')
    .filter((one) => mayBeDeleted(nameOf(one)) && !isDue(nameOf(one)));
  const adopted = [...equal, ...unequal, ...missing].filter((one) => !isDue(nameOf(one)));

  function evidenceOf(name: RowName): AbsentRow['evidence'] {
    if (isConfirmed) return 'operator';
    const deleted = inCommits(name);
    if (deleted !== undefined) return evidence.ofDeleted(deleted);
    if (isErased) return 'operator';
    if (evidence.refused.get(textOf(name))?.isPut === false) return 'deletion';
    if (deferred.tombstones.has(work.space, name)) return 'tombstone';
    // A request removes the rows that Oxbow never had, but not those that may be in an archive.
    const isStranger = recorded.get(keyText(name.key))?.version === undefined;
    return isRequested && isStranger && deferred.seesAllSpaces ? 'operator' : 'none';
  }
  const absent = (name: RowName, isInTable: boolean): RowName & AbsentRow =>
    ({ ...name, kind: 'absent', evidence: evidenceOf(name), isInTable, canMove: canMove(work.table) });

  await findVolatile(parts, work, recorded);
  const missed = isRequested || isConfirmed ? [] : await missedEdits(parts, work, recorded);
  const shortened = withoutDroppedColumns(parts, work, recorded, isRequested);
  const requested = isRequested ? [...new Map([...recorded, ...shortened]).values()] : undefined;
  return {
    work, isBehind, differing, withheld: [...missing, ...missed],
    lacking: [
      ...gone.map((name) => absent(name, held.has(name))),
      ...doomed.map((name) => absent(name, true)),
    ],
    replaced: [
      ...requested?.map((one) => ({ ...one, source: undefined })) ?? shortened.values(),
      ...doomed.map(({ key }) => ({ key: keyText(key), columns: {} })),
      ...await Promise.all(adopted.map((one) => writing.recordAsItIs(work, one))),
    ],
    unexplained: isAdopting && !isComplete
      ? [...unequal.map(nameOf), ...strangers].filter((name) => !isDue(name)) : [],
  };
}

/** The rows that the team has deleted, and that a device may have edited by an unseen commit. */
async function missedEdits(
  { run, evidence, writing, progress }: ReviewParts, work: Work,
  recorded: ReadonlyMap<string, RowRecord>,
): Promise<Entry[]> {
  const version = versionOf(run, work);
  const changed = work.kept.filter((entry) => {
    const before = recorded.get(keyText(entry.key));
    if (before === undefined || before.source === recordOf(entry, version).source) return false;
    const isExplained = progress.isComplete
      && evidence.ofPresent({ table: work.name, key: entry.key }) !== 'none';
    if (isExplained || hasInputs(entry.source, before.inputs)) return false;
    const decision = evidence.decide(work, entry, before, version);
    return decision.action === 'write' && decision.cause !== 'edit';
  });
  if (changed.length === 0) return [];
  const presence = await (await writing.targetOf(work)).presenceOf(changed);
  return changed.filter((entry) => presence.get(entry) === 'missing');
}

async function findVolatile(
  { run, evidence, volatile, signal }: ReviewParts, work: Work,
  recorded: ReadonlyMap<string, RowRecord>,
): Promise<void> {
  const [changed, version] = [new Map<Entry, string[]>(), versionOf(run, work)];
  const empty = hashOf(null);
  for (const entry of work.kept) {
    evidence.volatile.delete(textOf({ table: work.name, key: entry.key }));
    const before = recorded.get(keyText(entry.key));
    const decision = before && evidence.decide(work, entry, before, version);
    if (decision?.action !== 'write' || decision.cause !== 'release') continue;
    // A column's first value is due even if it comes from the clock.
    changed.set(entry, decision.set.filter((name) => (before?.columns[name] ?? empty) !== empty));
  }
  for (const [{ key }, names] of await volatile.among(work, changed, signal)) {
    evidence.volatile.set(textOf({ table: work.name, key }), names);
  }
}

/**
 * If no row has a column any more, and one has lost it without an edit, a release has left it to
 * the team. Returns the records of the edited rows without it, so that it is not reset there.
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
    const resets = decision.action === 'write' && decision.reset.length > 0;
    if (resets || isRequested) resetting.push(before);
    if (!resets) for (const name of lost) dropped.add(name);
  }
  return new Map(resetting.map((before) => {
    const columns = Object.entries(before.columns).filter(([name]) => !dropped.has(name));
    return [before.key, recordAfter(before, { ...before, columns: Object.fromEntries(columns) })];
  }));
}

const rowsDiffer = (
  schema: string, { space, table }: Work, rows: readonly RowName[],
): OxbowError => new OxbowError(
  'mirror-rows-differ',
  `${table.table} differs from '${space}' in ${rows.length} of its rows, such as ${JSON.stringify(String(rows[0]?.key))}. The mirror has no record of which side has changed, so it leaves them alone. ${choiceOf(schema)}`);

const rowsMissing = (
  schema: string, { space, table }: Work, keys: readonly string[],
): OxbowError => new OxbowError(
  'mirror-rows-differ',
  `${table.table} lacks ${keys.length} of the rows of '${space}', such as ${keys.slice(0, NAMED.rowsMax).map((key) => JSON.stringify(key)).join(', ')}. You may have deleted them, and the mirror cannot tell whether a device has written them since, so it inserts each only with its next edit. ${choiceOf(schema)}`);

const choiceOf = (schema: string): string =>
  `To keep your rows as they are, run: delete from ${schema}.failure where code = 'mirror-rows-differ'. To replace them with those of Oxbow, run: update ${schema}.state set requests = requests + 1 where direction = 'write'.`;
