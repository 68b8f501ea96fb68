/**
 * A foreign key with `on delete cascade` or `set null` lets one deletion change other rows. If
 * these are copies that Oxbow still has, the two sides would differ, and no commit would ever
 * repair that. So the mirror refuses such a deletion, as PostgreSQL would for a foreign key without
 * an action.
 */
import { Refusal, type Work } from './changes.js';
import { quoted, rowsOf, type Queries } from './database.js';
import type { WriteTable } from './options.js';
import { addressOf, type Target } from './target.js';

/** A foreign key between two tables of `write`, which are given by their positions. */
interface Link {
  readonly name: string;
  readonly child: number;
  readonly parent: number;
  /** SQL that joins `child` to `parent`. */
  readonly condition: string;
}

/** Call this before the deletions of the targets. Throws a `Refusal`. */
export async function mustNotCascade(
  db: Queries, tables: readonly WriteTable[], targets: readonly (readonly [Work, Target])[],
): Promise<void> {
  const deleting = targets.filter(([{ isWhole, deleted }]) => isWhole || deleted.length > 0);
  if (deleting.length === 0) return;
  for (const link of await linksBetween(db, tables)) {
    const [work, target] = deleting.find(([{ table }]) => table === tables[link.parent]) ?? [];
    const child = tables[link.child];
    if (work === undefined || target === undefined || child === undefined) continue;
    const parents = await target.addressesToDelete();
    if (parents.length === 0) continue;
    const children = await deleting.find(([{ table }]) => table === child)?.[1].addressesToDelete();
    const space = `child.${quoted(child.spaceColumn)}`;
    const [found] = await rowsOf<{ space: string }>(db, `
      select ${space}::text as space from ${work.table.table} parent join ${child.table} child on ${link.condition}
      where parent.ctid = any (array(select split_part(unnest($1::text[]), ' ', 2)::tid))
        and ${addressOf('parent')} = any ($1) and ${addressOf('child')} <> all ($2) and ${space} is not null
      limit 1`, [parents, children ?? []]);
    if (found === undefined) continue;
    throw new Refusal(
      work, undefined,
      `a deletion would also change a row of '${found.space}' in ${child.table}, through the foreign key ${link.name}`,
      'Delete that row on a device or let it refer to another one, and make the mutation do the same');
  }
}

async function linksBetween(db: Queries, tables: readonly WriteTable[]): Promise<Link[]> {
  const found = await rowsOf<{ json: string }>(db, `
    with tables as (select array(select to_regclass(unnest($1::text[]))::oid) as oids)
    select json_build_object(
      'name', conname, 'child', array_position(oids, conrelid) - 1, 'parent', array_position(oids, confrelid) - 1,
      'condition', (
        select string_agg(format('child.%I = parent.%I', c.attname, p.attname), ' and ')
        from unnest(conkey, confkey) pair (own, other)
        join pg_attribute c on (c.attrelid, c.attnum) = (conrelid, own)
        join pg_attribute p on (p.attrelid, p.attnum) = (confrelid, other)))::text as json
    from tables join pg_constraint on conrelid = any (oids) and confrelid = any (oids)
    where confdeltype in ('c', 'n', 'd')`, [tables.map(({ table }) => table)]);
  // reason: the statement builds these objects.
  return found.map(({ json }) => JSON.parse(json) as Link);
}
