/**
 * The triggers that note the team's writes, and the SQL for a row's space and key, which they share
 * with the backend. A trigger uses only the row that has changed. If it read another table, it
 * would race with that table's writers, and could make a serializable transaction fail.
 */
import { modelLimits } from '../../../model/index.js';
import * as limits from '../../../protocol/data/limits.js';
import { dollarQuoted, literal, quoted } from './database.js';
import { columnsOf, type ReadTable } from './options.js';

/** A note whose table has this prefix says that the trigger has failed. Its key is the error. */
export const TRIGGER_FAILED = '!';

/**
 * The table of a note that has no space yet (parents.ts). Its key is that of the row itself at
 * level 0, that of a parent at level 1, and so on.
 */
export const unplacedTab = (name: string, level: number): string => `^${level} ${name}`;

/** The app's name of the table that a note is about, without any prefix. */
export const nameIn = (tab: string): string => tab.replace(/^(\^\d |[!-])/, '');

/** Longer texts are invalid anyway, and the index of the notes would refuse the team's write. */
const cutSpace = (space: string): string => `left((${space})::text, ${limits.spaceCharsMax + 1}) collate "C"`;

/**
 * The space of the row that is in scope. Parent and child often have columns of the same name, so
 * each foreign key gets a name of its own before its parent comes into scope.
 */
export const spaceSql = ({ space, parents = [] }: ReadTable): string =>
  cutSpace(parents.reduceRight((inner, { foreignKey, table, key }) => {
    const links = columnsOf(foreignKey).map((_, at) => `"link ${at}"`).join();
    return `(select (select ${inner} from ${table} where (${listOf(key)}) = (${links}))
      from (select ${listOf(foreignKey)}) as link (${links}))`;
  }, space));

export const listOf = (key: ReadTable['key']): string => columnsOf(key).map(quoted).join(', ');

/** JSON writes dates in one way, whatever the settings of the writer are. */
export const keySql = (parts: readonly string[]): string => `left(${parts.length === 1
  ? `to_jsonb(${parts.join()}) #>> '{}'` : `jsonb_build_array(${parts.join(', ')})::text`
}, ${modelLimits.keyCharsMax + 1}) collate "C"`;

export const keySqlOf = ({ key }: Pick<ReadTable, 'key'>): string => keySql(columnsOf(key).map(quoted));

/** The values of the key whose text is in the column "noted key". */
export const notedKeySql = (types: readonly string[]): string[] => types.map((type, at) =>
  `(${types.length === 1 ? '"noted key"' : `"noted key"::jsonb ->> ${at}`})::${type}`);

export interface Trigger {
  /** The name of its function in the mirror's schema. */
  readonly name: string;
  readonly table: string;
  readonly key: ReadTable['key'];
  /** The SQL that it evaluates for a row, besides the key. */
  readonly expression: string;
  readonly body: string;
}

/** The trigger on the table itself, and one on each of its parents. */
export function triggersOf(schema: string, name: string, table: ReadTable): Trigger[] {
  const { parents = [], space } = table;
  return [table, ...parents].map((one, level) => {
    const next = parents[level];
    const expression = next === undefined ? space : `row(${listOf(next.foreignKey)})`;
    const note = (tab: string, place: string): string =>
      `insert into ${schema}.note (tab, space, key) values ('${tab}', ${place});`;
    const noteOf = (row: string): string => (parents.length === 0
      ? note(name, `${row}[1], ${row}[2]`) : note(unplacedTab(name, level), `'', ${row}[2]`));
    // A foreign key is not cut, because a change at its end moves the descendants, too.
    const place = `${next === undefined ? cutSpace(space) : `${expression}::text`}, ${keySqlOf(one)}`;
    const failed = note(TRIGGER_FAILED + name, "'', left(sqlerrm, 300)");
    return {
      name: level === 0 ? name : `${level} ${name}`, table: one.table, key: one.key, expression,
      body: bodyOf(place, noteOf, failed, level > 0),
    };
  });
}

/**
 * The handlers keep a changed column from failing the team's writes. After a change of its type, a
 * session keeps the old plan of the first statement, so the second one is planned anew. Neither
 * block writes, so they use up no transaction id.
 *
 * A backend accepts only this exact text, so a change here makes all teams run the SQL again.
 */
function bodyOf(
  place: string, noteOf: (row: string) => string, failed: string, isParent: boolean,
): string {
  const placeOf = (row: string): string => `(select array[${place}] from (select ${row}.*) as "row")`;
  const places = (operation: string, old: string, now: string): string => `select
      case when ${operation} <> 'INSERT' then ${placeOf(old)} end,
      case when ${operation} <> 'DELETE' then ${placeOf(now)} end`;
  return `
#variable_conflict use_column
declare was text[]; now text[];
begin
  begin
    ${places('tg_op', 'old', 'new')}
    into was, now;
  exception when others then begin
    execute ${dollarQuoted(places('$1', '($2)', '($3)'))}
    into was, now using tg_op, old, new;
  exception when others then
    ${failed}
    return null;
  end; end;${isParent ? '\n  if now = was then return null; end if;' : ''}
  if was[1] is not null and was[2] is not null then
    ${noteOf('was')}
  end if;
  if now[1] is not null and now[2] is not null and now is distinct from was then
    ${noteOf('now')}
  end if;
  return null;
end
`;
}

/** Tools for migrations may change line ends and indentation. */
export const isSameBody = (a: string, b: string): string =>
  `regexp_replace(${a}, '[[:space:]]+', ' ', 'g') = regexp_replace(${b}, '[[:space:]]+', ' ', 'g')`;

/** SQL for the names that a trigger's expression and key may refer to. */
export function namesSql({ expression, key }: Trigger): string {
  const words = [...expression.matchAll(/'[^']*'|"((?:[^"]|"")+)"|([\p{L}_][\p{L}\p{N}_$]*)/gu)]
    .flatMap(([, inQuotes, word]) => inQuotes?.replaceAll('""', '"') ?? word?.toLowerCase() ?? []);
  return `array[${[...new Set([...words, ...columnsOf(key)])].map(literal).join(', ')}]`;
}

/** SQL that says why a trigger on the table with this oid would miss writes, or gives null. */
export const blindSpotSql = (oid: string, names: string): string => `coalesce(
      (select format('%s inherits from it, so a key need not be unique and the trigger misses writes. Use declarative partitions, or mirror each child', inhrelid::regclass)
        from pg_inherits join pg_class on oid = inhparent where inhparent = ${oid} and relkind = 'r' limit 1),
      (select format('%I is a virtual column, which a trigger cannot see. Use its expression, or make it stored', attname)
        from pg_attribute where attrelid = ${oid} and attgenerated = 'v' and attname = any (${names}) limit 1))`;
