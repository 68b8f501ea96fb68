/**
 * Checks what the team's trigger has seen of the mirror. Each write of a device gives its row a
 * higher `revision`, so a transaction that brings a row no higher one had no reason to touch it.
 */
import type pg from 'pg';
import type { Rows } from './plain-backend.js';

interface Seen {
  readonly id: string;
  readonly revision: number;
  readonly isDeleted: boolean;
}

/**
 * Empties the audit, and returns its faults. The devices had `before` at the last call, and have
 * `now`. If an operator `hasAsked`, rows may be written again.
 */
export async function auditFaults(db: pg.Client, before: Rows, now: Rows, hasAsked: boolean): Promise<string[]> {
  const { rows: all } = await db.query<Seen>(`
    with seen as (delete from audit returning *)
    select id, (array_agg(revision order by at desc))[1] as revision, bool_or(operation = 'DELETE') as "isDeleted"
    from seen group by transaction, id order by min(at)`);
  const revisions = new Map([...before].map(([id, { row }]) => [id, Number(row.revision)]));
  const faults: string[] = [];
  for (const { id, revision, isDeleted } of all) {
    if (isDeleted && now.has(id)) faults.push(`the mirror has deleted ${id}, which the devices have`);
    if (!isDeleted && !hasAsked && revision <= (revisions.get(id) ?? 0)) {
      faults.push(`the mirror has written revision ${revision} of ${id} after ${revisions.get(id)}`);
    }
    revisions.set(id, isDeleted ? Infinity : revision);
  }
  const missed = [...now].filter(([id, { row }]) => revisions.get(id) !== row.revision);
  return [...faults, ...missed.map(([id, { row }]) => `the trigger has not seen revision ${row.revision} of ${id}`)];
}
