/**
 * A foreign key with `on delete cascade` or `set null` lets one deletion change other rows, also by
 * way of the team's own rows. If it reaches copies that Oxbow still has, the two sides would
 * differ, and no commit would ever repair that. So the mirror refuses such a deletion, as
 * PostgreSQL would for a foreign key without an action.
 */
import { invariant } from '../../../../protocol/index.js';
import { Refusal } from '../rows/changes.js';
import { quoted, rowsOf, type Queries } from '../../base/database.js';
import type { WriteTable } from '../../base/options.js';
import { addressOf, type Target } from './target.js';

/** A foreign key on the way from a deletion to a table of `write`. */
interface Link {
  readonly name: string;
  /** The names of the two tables, as SQL. */
  readonly child: string;
  readonly parent: string;
  /** Their positions in `write`, or null for a table of the team. */
  readonly childAt: number | null;
  readonly parentAt: number | null;
  /** False if it only changes the child's columns. */
  readonly deletes: boolean;
  /** SQL that joins `child` to `parent`. */
  readonly condition: string;
}

export class CascadeRefusal extends Refusal {}

/** Call this before the deletions of the targets. Throws a `Refusal`. */
export async function mustNotCascade(
  db: Queries, tables: readonly WriteTable[], targets: readonly Target[],
): Promise<void> {
  const deleting = targets.filter(({ work }) => work.deleted.length > 0);
  if (deleting.length === 0) return;
  const links = await linksFrom(db, deleting.map(({ work }) => work.table), tables);
  const linked = new Set(links.flatMap(({ childAt, parentAt }) => [childAt, parentAt]));
  const starts: { address: string; origin: number }[] = [];
  for (const [origin, target] of deleting.entries()) {
    if (!linked.has(tables.indexOf(target.work.table))) continue;
    for (const address of await target.addressesToDelete()) starts.push({ address, origin });
  }
  if (starts.length === 0) return;
  const steps = links.map(({ child, parent, childAt, deletes, condition }, at) => {
    const column = childAt === null ? undefined : tables[childAt]?.spaceColumn;
    const space = column === undefined ? 'null' : `child.${quoted(column)}`;
    return `
      select ${addressOf('child')}, reached.origin, ${at}, ${space}::text collate "C", ${deletes}
      from ${parent} parent join ${child} child on ${condition}
      where parent.ctid = split_part(reached.address, ' ', 2)::tid and ${addressOf('parent')} = reached.address`;
  });
  // The team's rows are not locked, so their addresses are only valid within one statement.
  const [found] = await rowsOf<{ origin: string; link: string; space: string }>(db, `
    with recursive reached (address, origin, link, space, is_deleted) as (
      select *, null::int, null::text collate "C", true from unnest($1::text[], $2::int[])
      union select step.* from reached, lateral (${steps.join(' union all ')}) step
      where reached.is_deleted and reached.space is null
    )
    select origin::text, link::text, space from reached where space is not null and address <> all ($1) limit 1`,
  [starts.map(({ address }) => address), starts.map(({ origin }) => origin)]);
  if (found === undefined) return;
  const [work, link] = [deleting[Number(found.origin)]?.work, links[Number(found.link)]];
  invariant(work !== undefined && link !== undefined, 'the statement returns the positions that it was given');
  throw new CascadeRefusal(
    work, undefined,
    `a deletion would also change a row of '${found.space}' in ${link.child}, through the foreign key ${link.name}`,
    'Delete that row on a device or let it refer to another one, and make the mutation do the same');
}

/**
 * Leaves out the cascades that end in the team's tables, because the mirror may have no right to
 * read those. It also leaves out the copies of a foreign key that PostgreSQL makes for partitions.
 */
async function linksFrom(
  db: Queries, deleting: readonly WriteTable[], tables: readonly WriteTable[],
): Promise<Link[]> {
  const found = await rowsOf<{ json: string }>(db, `
    with recursive tables as (
      select array(select to_regclass(unnest($1::text[]))::oid) as oids
    ), keys as (
      select conname, conrelid, confrelid, conkey, confkey, confdeltype = 'c' as deletes
      from tables, pg_constraint
      where (confdeltype = 'c' or confdeltype in ('n', 'd') and conrelid = any (oids))
        and (conparentid = 0 or conrelid = any (oids) and confrelid = any (oids))
    ), below (oid) as (
      select to_regclass(unnest($2::text[]))::oid
      union select conrelid from keys join below on confrelid = below.oid where deletes
    ), above (oid) as (
      select unnest(oids) from tables union select confrelid from keys join above on conrelid = above.oid
    )
    select json_build_object(
      'name', conname, 'child', conrelid::regclass::text, 'parent', confrelid::regclass::text, 'deletes', deletes,
      'childAt', array_position(oids, conrelid) - 1, 'parentAt', array_position(oids, confrelid) - 1,
      'condition', (
        select string_agg(format('child.%I = parent.%I', c.attname, p.attname), ' and ')
        from unnest(conkey, confkey) pair (own, other)
        join pg_attribute c on (c.attrelid, c.attnum) = (conrelid, own)
        join pg_attribute p on (p.attrelid, p.attnum) = (confrelid, other)))::text as json
    from tables, keys where confrelid in (select oid from below) and conrelid in (select oid from above)`,
  [tables, deleting].map((some) => some.map(({ table }) => table)));
  // reason: the statement builds these objects.
  return found.map(({ json }) => JSON.parse(json) as Link);
}
