/**
 * The SQL behind each method of `Database`, where its meaning is described. A statement is a
 * transaction of its own, so a frozen node holds no lock. Only conflicts between writes keep
 * statements apart, so they are right at every isolation level. None of them changes a table twice,
 * which CockroachDB forbids.
 */
import { COVERAGE_KEY, OUTCOME_TABLE } from '@oxbow/sdk/internal';
import { MARK_TABLE } from '../../../store/records/commit-marks.js';
import { LOCK_TIMEOUT, quoted, TIMELINE, type Probes } from './schema.js';

const CLOCK_US = '(extract(epoch from clock_timestamp()) * 1000000)::bigint';
/**
 * Fails with a division by zero on a standby, whose answer could be out of date. A pooler may move
 * a connection there at any time.
 */
const ON_PRIMARY = '(select 1 / (not pg_is_in_recovery())::int) = 1';

/** A page ends with the row that reaches one of these bounds. */
const LOAD_PAGE = { rows: 2000, bytes: 1024 * 1024 };
/** A page of the past goes to a client as it is. */
const PAST_PAGE = { rows: 500, bytes: 64 * 1024 };
export const TRIMMED_FORMER_MAX = 5000;

/** `rows` must return one row more than a page has, if there is one. */
const page = (max: typeof LOAD_PAGE, rows: string): string => `
  select tbl, key, value, has_next from (
    select tbl, key, value, row_number() over keys as place, lead(true) over keys as has_next,
      sum(coalesce(octet_length(value), 0)) over keys - coalesce(octet_length(value), 0) as before
    from (${rows}) as found window keys as (order by tbl, key rows unbounded preceding)
  ) as measured where place <= ${max.rows} and before < ${max.bytes}`;

export type Statements = Readonly<Record<
  | 'meta' | 'nextEpoch' | 'closeAll' | 'freeAll' | 'switchPast' | 'join' | 'write'
  | 'writeWithPast' | 'settle' | 'look' | 'closeOwn' | 'closeLent' | 'free' | 'take' | 'release'
  | 'lend' | 'takeBack' | 'loadSpace' | 'loadCommits' | 'loadLedger' | 'loadRows' | 'readPast'
  | 'readNames' | 'readHeads' | 'tryFence' | 'tryRows'
  | 'trim' | 'sweep' | 'trimPast' | 'eraseNote' | 'erasePast' | 'eraseRows' | 'eraseUsers', string
>>;

export function statementsFor(schema: string, probes: Probes): Statements {
  const s = quoted(schema);

  // The division fails with 22012 if a fence is missing. The lock timeout ends a repeat that waits
  // for a first attempt which hangs. Otherwise the repeats would use up all connections.
  const write = (past: string): string => `
    with fenced as (
      update ${s}.fence set batch = batch + 1, us = greatest(us, $5::bigint)
      where (id = $1::text and batch = $2::bigint or id = any ($3::text[]))
        and (select $4::text is null ${probes.hasTimelines ? `or $4::text = ${TIMELINE}` : ''})
        ${probes.hasLockTimeout ? `and (select ${LOCK_TIMEOUT}) is not null` : ''}
      returning 1
    ), ok as (
      select count(*) from fenced having 1 / (count(*) = 1 + cardinality($3::text[]))::int = 1
    ), commits as (
      insert into ${s}.commit (space, csn, us, replica, line, entry)
      select unnest($6::text[]), unnest($7::bigint[]), unnest($8::bigint[]), unnest($9::text[]),
        unnest($10::text[]), unnest($11::text[])
      from ok returning space, csn
    ), spaces as (
      insert into ${s}.space (space) select space from commits where csn = 1 returning 1
    ), ${past} changed as (
      insert into ${s}.row (space, tbl, key, value)
      select unnest($12::text[]), unnest($13::text[]), unnest($14::bytea[]), unnest($15::text[])
      from ok on conflict (space, tbl, key) do update set value = excluded.value returning 1
    )
    select ${CLOCK_US} as clock_us from ok`;

  const spacesInRanges = `
    select space, deleted from unnest($1::text[], $2::text[]) as bounds (low, high), lateral (
      select space, deleted from ${s}.space where space >= low and space < high
      order by space limit $3
    ) as within_bounds order by space limit $3`;

  return marked({
    meta: `
      select epoch, history, origin, timeline, settings from ${s}.meta where ${ON_PRIMARY}`,
    nextEpoch: `
      update ${s}.meta set epoch = epoch + 1, history = $2, origin = $3, timeline = $4,
        settings = $5
      where epoch = $1 returning 1`,
    closeAll: `delete from ${s}.fence returning us`,
    freeAll: `update ${s}.partition set owner = null, us = greatest(us, $1)`,
    switchPast: `
      update ${s}.meta set past_us = case when $1::bool then
        coalesce(past_us, greatest((select max(us) from ${s}.partition), ${CLOCK_US})) end`,
    join: `
      with current as (update ${s}.meta set epoch = epoch where epoch = $1 returning 1)
      insert into ${s}.fence (id, owner, node, address, client_url, version)
      select $2::text, $2::text, $3::text, $4::text, $5::text, $6::text from current returning 1`,

    write: write(''),
    // All parts of a statement see the rows as they were before it.
    writeWithPast: write(`past as (
      insert into ${s}.former (space, tbl, key, until_us, value)
      select f.space, f.tbl, f.key, f.until_us, case when f.is_given then f.value else (
        select value from ${s}.row r where r.space = f.space and r.tbl = f.tbl and r.key = f.key
      ) end
      from ok, unnest(
        $16::text[], $17::text[], $18::bytea[], $19::bigint[], $20::bool[], $21::text[]
      ) as f (space, tbl, key, until_us, is_given, value)
      returning 1
    ),`),
    // These two are rolled back. They only show which locks a batch would wait for.
    tryFence: `
      with rows as (delete from ${s}.row where false returning 1)
      update ${s}.fence set us = us where id = any ($1::text[])`,
    tryRows: `
      insert into ${s}.row (space, tbl, key, value)
      select $1, unnest($2::text[]), unnest($3::bytea[]), unnest($4::text[])
      on conflict (space, tbl, key) do update set value = excluded.value`,
    settle: `select batch from ${s}.fence where id = $1 and ${ON_PRIMARY}`,

    // Every node asks every second, and hosted databases charge for traffic. So there is one row
    // for each owner, with its partitions as ranges: `0-511,768-1023`.
    look: `
      select coalesce(f.id, p.owner) as term, f.node, f.address, f.client_url, f.version, f.batch,
        p.ranges
      from (select * from ${s}.fence where id = owner) as f full join (
        select owner, string_agg(bounds, ',') as ranges from (
          select owner, min(number)::text || '-' || max(number)::text as bounds from (
            select owner, number,
              number - row_number() over (partition by owner order by number) as run
            from ${s}.partition where owner is not null
          ) as owned group by owner, run
        ) as runs group by owner
      ) as p on p.owner = f.id where ${ON_PRIMARY} order by term`,
    closeOwn: `
      with closed as (delete from ${s}.fence where id = $1 and batch = $2 returning us)
      update ${s}.partition p set us = greatest(p.us, closed.us) from closed where p.owner = $1`,
    closeLent: `
      with closed as (
        delete from ${s}.fence
        where owner = $1 and not exists (select 1 from ${s}.fence where id = $1) returning us
      )
      update ${s}.partition set us = greatest(us, (select max(us) from closed))
      where owner = $1 and exists (select 1 from closed)`,
    free: `
      update ${s}.partition set owner = null
      where owner = $1 and not exists (select 1 from ${s}.fence where owner = $1)`,
    take: `
      with taken as (
        update ${s}.partition set owner = $1, turn = turn + 1
        where number = any ($2::bigint[]) and (owner is null or owner = $1)
        returning number, turn, us
      )
      select number, turn, us from taken order by number`,
    release: `
      update ${s}.partition p set owner = null, us = greatest(p.us, $4)
      from unnest($2::bigint[], $3::bigint[]) as mine (number, turn)
      where p.number = mine.number and p.turn = mine.turn and p.owner = $1`,

    lend: `
      with own as (update ${s}.fence set us = us where id = $2 returning id, us)
      insert into ${s}.fence (id, owner, us) select $1::text, id, us from own returning 1`,
    // If a take-over has closed the own fence already, the partitions keep the timestamp.
    takeBack: `
      with closed as (delete from ${s}.fence where id = $1 and owner = $2 returning us),
      own as (
        update ${s}.fence set us = greatest(us, (select max(us) from closed))
        where id = $2 returning us
      ), orphans as (
        update ${s}.partition p set us = greatest(p.us, closed.us) from closed
        where p.owner = $2 and not exists (select 1 from own) returning 1
      )
      select us from own`,

    loadSpace: `select deleted from ${s}.space where space = $1 and ${ON_PRIMARY}`,
    readNames: `
      select space, deleted is null or exists (
        select 1 from ${s}.row r
        where r.space = found.space and value is not null and tbl not like '.%'
      ) as "isPresent" from (${spacesInRanges}) as found where ${ON_PRIMARY} order by space`,
    // The text of a commit begins with its number and its time, and the rest may be large.
    readHeads: `
      select space, coalesce(csn, 0) as csn,
        substring(start from '"at":([0-9]{1,16}),')::bigint as at
      from (${spacesInRanges}) as found left join lateral (
        select csn, substr(entry, 1, 64) as start from ${s}.commit c where c.space = found.space
        order by csn desc limit 1
      ) as newest on true where ${ON_PRIMARY} order by space`,
    loadCommits: `
      select csn, us as "timestampUs", replica, line, entry from ${s}.commit
      where space = $1 and ${ON_PRIMARY} order by csn`,
    loadLedger: `
      select replica, line from ${s}.ledger where space = $1 and ${ON_PRIMARY} order by replica`,
    loadRows: `
      select tbl, encode(key, 'hex') as hex, value, has_next from (${page(LOAD_PAGE, `
        select tbl, key, value from ${s}.row where space = $1 and (tbl, key) > ($2, $3)
        order by tbl, key limit ${LOAD_PAGE.rows + 1}`)}
      ) as page where ${ON_PRIMARY} order by tbl, key`,
    // A row had the first value that was replaced after the moment, or else its present one. The
    // beginning of the past must come from the same snapshot.
    readPast: `
      select tbl, encode(key, 'hex') as hex, value, has_next, case when m.past_us is not null then
        greatest(m.past_us, (select past_us from ${s}.space where space = $1)) end as since_us
      from ${s}.meta m left join (${page(PAST_PAGE, `
        select distinct on (tbl, key) tbl, key, value from ((
          select distinct on (tbl, key) tbl, key, value, 0 as rank from ${s}.former
          where space = $1 and (tbl, key) > ($2, $3) and until_us > $4
          order by tbl, key, until_us limit ${PAST_PAGE.rows + 1}
        ) union all (
          select tbl, key, value, 1 from ${s}.row where space = $1 and (tbl, key) > ($2, $3)
          order by tbl, key limit ${PAST_PAGE.rows + 1}
        )) as versions order by tbl, key, rank limit ${PAST_PAGE.rows + 1}`)}
      ) as page on true where ${ON_PRIMARY} order by tbl, key`,

    trim: `
      with uncovered as (
        select csn from ${s}.commit where space = $1 and not $4::boolean and csn = (
          select substring(value from '"through":([0-9]+)')::bigint + 1 from ${s}.row
          where space = $1 and tbl = '${OUTCOME_TABLE}' and key = '${COVERAGE_KEY}'::bytea
        )
      ), kept as (
        select min(csn) as first, max(entries) as entries, max(chars) as chars from (
          select csn, count(*) over newest as entries, sum(length(entry)) over newest as chars
          from ${s}.commit where space = $1 window newest as (order by csn desc)
        ) as counted where entries = 1 or entries <= $2::bigint and chars <= $3::bigint
          or csn >= (select csn from uncovered)
      ), gone as (
        delete from ${s}.commit where space = $1 and csn < (select first from kept)
        returning replica, csn, us, line
      ), marked as (
        insert into ${s}.former (space, tbl, key, until_us)
        select $1::text, '${MARK_TABLE}', convert_to(csn::text || ' ' || replica || ' ' || seq, 'UTF8'), us
        from (select *, substring(line from '"seq":([0-9]+)') as seq from gone) as lines
        where seq is not null and us > (select past_us from ${s}.meta) returning 1
      ), moved as (
        insert into ${s}.ledger as l (space, replica, csn, line)
        select distinct on (replica) $1::text, replica, csn, line from gone
        order by replica, csn desc
        on conflict (space, replica) do update set csn = excluded.csn, line = excluded.line
        where excluded.csn > l.csn returning 1
      )
      select coalesce(entries, 0) as entries, coalesce(chars, 0) as chars from kept`,
    // Waiting for a row that a batch has locked could end in a deadlock.
    sweep: `
      delete from ${s}.row where value is null and (space, tbl, key) in (
        select space, tbl, key from ${s}.row
        where space = any ($1::text[]) and value is null for update skip locked
      ) and space = any ($1::text[])`,
    trimPast: `
      with begun as (update ${s}.meta set past_us = $1 where past_us < $1 returning 1), gone as (
        delete from ${s}.former where (space, tbl, key, until_us) in (
          select space, tbl, key, until_us from ${s}.former where until_us <= (
            select case when past_us is null then ${Number.MAX_SAFE_INTEGER} else $1::bigint end
            from ${s}.meta
          ) order by until_us limit ${TRIMMED_FORMER_MAX}
        ) returning 1
      )
      select count(*) as count from gone`,

    eraseNote: `
      update ${s}.space set deleted = coalesce($2, deleted), past_us = $3 where space = $1`,
    erasePast: `delete from ${s}.former where space = $1`,
    eraseRows: `delete from ${s}.row where space = $1 and (value is null or $3 and tbl <> $2)`,
    eraseUsers: `
      update ${s}.ledger l set line = bare.line
      from unnest($2::text[], $3::text[]) as bare (replica, line)
      where l.space = $1 and l.replica = bare.replica`,
  });
}

/**
 * Shows an administrator whose statement waits, and tells it from those of backups and restores.
 */
export const MARK = '/* oxbow node */';

function marked(statements: Statements): Statements {
  // reason: `Object.entries` forgets the names, which have not changed.
  return Object.fromEntries(
    Object.entries(statements).map(([name, text]) => [name, MARK + text])) as Statements;
}
