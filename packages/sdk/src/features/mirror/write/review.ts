/**
 * Compares all rows of a space with their records before the write. It changes only records,
 * so that the write needs just one rule: a row is due if it differs from its record.
 *
 * - A space that has gone back is held.
 * - The rows of a table without records are adopted as they are.
 * - An operator's request makes every row due, and every other row of the space in the table.
 */
import { keyText, keyValue } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import { Cursors } from '../../backend/feed/cursors.js';
import type { Lease } from '../../backend/locks/candidate.js';
import { NO_TIMEOUT, rowsOf, type Queries } from '../base/database.js';
import type { Run } from '../base/run.js';
import { noteFailures } from '../base/status.js';
import { lookUp, rowNameOf, textOf, type RowName, type Work } from './changes.js';
import type { Progress } from './progress.js';
import {
  dueOf, recordOf, tabOf, versionOf, type Records, type RowRecord, type SpaceRecord,
} from './records.js';
import { blaming, type Writing } from './sql/writing.js';

export interface ReviewParts {
  readonly run: Run;
  readonly db: Queries;
  readonly records: Records;
  readonly writing: Writing;
  readonly progress: Progress;
  readonly before: SpaceRecord | undefined;
  readonly isDoubted: boolean;
  /** True: the operator has confirmed that the server's rows count. */
  readonly isConfirmed: boolean;
  /** Whether a write of this row was refused, or its deletion waits. */
  readonly isUnwritten: (row: RowName) => boolean;
}

export type Verdict =
  /** `differing` has the rows that are not as the mirror has written them. */
  | { readonly kind: 'behind'; readonly differing: readonly RowName[] }
  | {
    readonly kind: 'current';
    /** The recorded rows that the space lacks, and whether the table still has each one. */
    readonly lacking: readonly (RowName & { readonly isHeld: boolean })[];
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
  const { run, db, records, progress: { change: { space } }, before, isConfirmed } = parts;
  const { schema } = run.database;
  await db.query(NO_TIMEOUT);
  const [counts] = await rowsOf<{ now: string; first: string | null }>(db, `
    select requests::text as now, (select basis from ${schema}.state where direction = 'adopted') as first
    from ${schema}.state where direction = 'write'`);
  const requests = Number(counts?.now);
  const isRequested = requests > (before?.requests ?? Number(counts?.first));

  const tables: TableReview[] = [];
  for (const work of works) {
    tables.push(await blaming(work, () => reviewTable(parts, work, isRequested)));
  }
  if (!isConfirmed && tables.some(({ isBehind }) => isBehind)) {
    return { kind: 'behind', differing: tables.flatMap(({ differing }) => differing) };
  }
  if (isRequested) await db.query(`delete from ${schema}.failure where direction = 'adopted' and space = $1`, [space]);
  const notices: OxbowError[] = [];
  for (const { work, replaced, unexplained } of tables) {
    await records.putRows(work, replaced);
    if (unexplained.length === 0) continue;
    const notice = rowsDiffer(schema, work, unexplained);
    const { code, message } = notice;
    await noteFailures(db, schema, [{ direction: 'adopted', space, table: work.name, key: '', code, message }]);
    notices.push(notice);
  }
  return { kind: 'current', requests, notices, lacking: tables.flatMap(({ lacking }) => lacking) };
}

interface TableReview {
  readonly work: Work;
  readonly isBehind: boolean;
  readonly differing: readonly RowName[];
  readonly lacking: readonly (RowName & { readonly isHeld: boolean })[];
  /** The records to store, unless the space is held. */
  readonly replaced: readonly RowRecord[];
  /** The adopted rows that differ, and that may have changed in Oxbow. */
  readonly unexplained: readonly RowName[];
}

async function reviewTable(
  parts: ReviewParts, work: Work, isRequested: boolean,
): Promise<TableReview> {
  const { run, records, writing, progress, before, isDoubted, isConfirmed, isUnwritten } = parts;
  const { restore, isComplete, commits } = progress;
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
  const standings = [...await target?.standings(unrecorded) ?? []];
  const unequal = standings.filter(([, isEqual]) => !isEqual).map(([entry]) => nameOf(entry));

  const equal = new Set(standings.filter(([, isEqual]) => isEqual).map(([entry]) => entry));
  const changed = restore === undefined ? [] : work.kept.filter((entry) => {
    const due = dueOf(entry, recorded.get(keyText(entry.key)), version);
    return due?.isBackfill === false && due.columns.length > 0 && !equal.has(entry);
  });
  const differing = [
    ...changed.map(nameOf), ...gone.filter((one) => held.has(one)), ...isAdopting ? strangers : [],
  ];
  const isBehind = restore === undefined
    ? isAdopting && isDoubted && !isComplete && strangers.length > 0
    : differing.some((name) =>
      !restore.isBack || !(restore.newWork.has(textOf(name)) || isUnwritten(name)));

  const prefix = `${work.name} `;
  const inCommits = lookUp((isAdopting && isComplete ? commits : [])
    .flatMap(({ rows }) => [...rows.keys()].filter((text) => text.startsWith(prefix)))
    .map((text) => rowNameOf(work, keyValue(text.slice(prefix.length)))));
  const isDue = (name: RowName): boolean => isRequested || isConfirmed
    || (isAdopting && (isUnwritten(name) || inCommits(name) !== undefined));
  const doomed = strangers.filter(isDue);
  return {
    work, isBehind, differing,
    lacking: [
      ...gone.map((name) => ({ ...name, isHeld: held.has(name) })),
      ...doomed.map((name) => ({ ...name, isHeld: true })),
    ],
    replaced: [
      ...(isRequested ? [...recorded.values()] : []).map((one) => ({ ...one, source: undefined })),
      ...doomed.map(({ key }) => ({ key: keyText(key), columns: {} })),
      ...standings.filter(([one]) => !isDue(nameOf(one))).map(([one]) => recordOf(one, version)),
    ],
    unexplained: isAdopting && !isComplete
      ? [...unequal, ...strangers].filter((name) => !isDue(name)) : [],
  };
}

const rowsDiffer = (
  schema: string, { space, table }: Work, rows: readonly RowName[],
): OxbowError => new OxbowError(
  'mirror-rows-differ',
  `${table.table} differs from '${space}' in ${rows.length} of its rows, such as ${JSON.stringify(String(rows[0]?.key))}. The mirror has no record of which side has changed, so it leaves them alone. To keep your rows, run: delete from ${schema}.failure where code = 'mirror-rows-differ'. To replace them with those of Oxbow, run: update ${schema}.state set requests = requests + 1.`);
