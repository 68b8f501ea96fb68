/**
 * A restore frees the keys of the inserts that it has lost, and somebody else may take them. So
 * whatever has used those rows must name their inserts, as if these were still pending. See
 * docs/internals/inserted-rows.md.
 */
import type { AppDefinition } from '../../model/index.js';
import { rowHash } from '../../model/rows/row-hash.js';
import { rowsReferredToBy } from '../../model/run/inserted-rows.js';
import {
  updateKey, type CommitEntry, type EditedRow, type Effect, type SpaceId,
} from '../../protocol/index.js';
import type { ConflictRecord } from '../outcomes/conflict.js';

/** The last insert of each row among these own commits of the home `space`. */
export function insertsOf(
  own: readonly CommitEntry[], space: SpaceId, needsProof: boolean,
): EditedRow[] {
  const inserts = new Map<number, EditedRow>();
  for (const { id, body } of own) {
    if (body === undefined) continue;
    const { replica, seq } = body.formerly ?? id;
    for (const row of body.context.inserted ?? []) {
      inserts.set(row, { replica, seq, at: body.at, space, row, needsProof });
    }
  }
  return [...inserts.values()];
}

/** Gives the records of lost commits their `lostRows`. Both lists have the order of the commits. */
export function withLostRows(
  records: readonly ConflictRecord[], own: readonly CommitEntry[], space: SpaceId,
  app: AppDefinition,
): ConflictRecord[] {
  const commits = new Map(own.map((commit) => [updateKey(commit.id), commit]));
  const earlier = new Map<number, EditedRow>();
  const insertsFor = (rows: readonly Pick<Effect, 'table' | 'key'>[]): EditedRow[] =>
    rows.flatMap(({ table, key }) => earlier.get(rowHash(space, table, key)) ?? []);
  return records.map((record) => {
    const commit = commits.get(updateKey(record.id));
    const made = commit === undefined ? [] : insertsOf([commit], space, false);
    for (const { row } of made) earlier.delete(row);
    const references = insertsFor(rowsReferredToBy(record.attempt, app))
      .map((edit): EditedRow => ({ ...edit, isReference: true }));
    const edits = [...insertsFor(record.attempt), ...references];
    for (const insert of made) earlier.set(insert.row, insert);
    const lostRows = {
      ...(made.length > 0 && { inserts: made.map(({ row }) => row) }),
      ...(edits.length > 0 && { edits }),
    };
    return made.length + edits.length === 0 ? record : { ...record, lostRows };
  });
}
