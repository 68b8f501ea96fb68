/**
 * Shows a snapshot of the database as the records of a state store, of which a backup consists.
 * The spaces are numbered in the order of their names. So each table has its rows in the order of
 * the records' keys already, and its primary key delivers them without sorting.
 */
import { invariant, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { PastWanted } from '../../../backup/past-state.js';
import type { RecordPages, StateRecords } from '../../../backup/state-records.js';
import type { Deletion } from '../../../space/store/erasure.js';
import { NO_ROW } from '../../../store/records/former-rows.js';
import { PastTimeline } from '../../../store/records/past-timeline.js';
import type { TravellingRecord } from '../../../store/records/state-chunks.js';
import {
  entryKey, formerKey, ledgerKey, pastStartKey, spaceKey, storedRowKey, type SpaceRecordKind,
} from '../../../store/records/store-keys.js';
import { sealBytes, type SpaceRecord } from '../../../store/records/store-records.js';
import { headOf } from '../batch.js';
import type { Snapshot } from './snapshot.js';

/** `$1` is the only space that is wanted, or null. */
const WANTED = '($1::text is null or space = $1)';
/** The length of a commit as JavaScript counts it: a character above U+FFFF counts twice. */
const ENTRY_CHARS = String.raw`length(entry) + case when octet_length(entry) = length(entry) then 0
  else length(regexp_replace(entry, E'[^\\U00010000-\\U0010FFFF]+', '', 'g')) end`;

interface OfSpace {
  readonly space: SpaceId;
}

interface StoredRow extends OfSpace {
  readonly tbl: string;
  readonly key: Buffer;
}

export class DatabaseRecords implements StateRecords {
  readonly isCounted = false;
  readonly #snapshot: Snapshot;
  readonly #past: PastWanted | undefined;
  readonly #only: SpaceId | null;
  readonly #numbers = new Map<SpaceId, number>();

  /** `past`: the former values that this moment needs are included. */
  static async open(
    snapshot: Snapshot, only: SpaceId | undefined, past?: PastWanted,
  ): Promise<DatabaseRecords> {
    const records = new DatabaseRecords(snapshot, only, past);
    const numbers = records.#numbers;
    for await (const page of snapshot.pages<OfSpace>(
      `select space from ${snapshot.schema}.space where ${WANTED} order by space`, [records.#only],
    )) for (const { space } of page) numbers.set(space, numbers.size + 1);
    return records;
  }

  private constructor(snapshot: Snapshot, only: SpaceId | undefined, past: PastWanted | undefined) {
    this.#snapshot = snapshot;
    this.#only = only ?? null;
    this.#past = past;
  }

  records(kind: SpaceRecordKind): RecordPages {
    switch (kind) {
      case 'space': return this.#spaces();
      case 'ledger': return this.#ledger();
      case 'entry': return this.#entries();
      case 'row': return this.#rows();
      case 'former': return this.#former();
    }
  }

  async timeline(): Promise<PastTimeline | undefined> {
    const s = this.#snapshot.schema;
    const [found] = await this.#snapshot.query<{ since: number | null; last: number }>(
      `select past_us as since, coalesce(greatest(
        (select max(us) from ${s}.fence), (select max(us) from ${s}.partition)), 0) as last
      from ${s}.meta`);
    invariant(found !== undefined, 'a schema that is ready has its meta row');
    if (found.since === null) return undefined;
    return new PastTimeline({ sinceUs: found.since, lastUs: found.last });
  }

  #spaces(): RecordPages {
    const s = this.#snapshot.schema;
    return this.#select<OfSpace & {
      deleted: string | null; first: number; csn: number; us: number; kept: number; chars: number;
      last: string | null;
    }>(`
      select space, deleted, first, csn, us, kept, chars,
        (select entry from ${s}.commit c where c.space = s.space order by csn desc limit 1) as last
      from ${s}.space s, lateral (
        select min(csn) as first, max(csn) as csn, max(us) as us, count(*) as kept,
          sum(${ENTRY_CHARS}) as chars
        from ${s}.commit c where c.space = s.space
      ) as commits where ${WANTED} order by space`,
    'last', ({ space, deleted, first, csn, us, kept, chars, last }, number) => {
      const head = last === null ? undefined : headOf({ csn, timestampUs: us, entry: last });
      if (head?.csn !== first + kept - 1) throw incomplete(`commits of '${space}' are`);
      const record: SpaceRecord = {
        csn: head.csn, at: head.at, lamport: head.lamport, number, first, chars, count: 0, sum: 0,
        // reason: only nodes write this column.
        deleted: deleted === null ? undefined : JSON.parse(deleted) as Deletion,
      };
      return sealed(spaceKey(space), JSON.stringify(record));
    });
  }

  /** The last line of a replica is in its last commit, unless that was trimmed. */
  #ledger(): RecordPages {
    const s = this.#snapshot.schema;
    return this.#select<OfSpace & { replica: string; line: string }>(`
      select distinct on (space, replica) space, replica, line from (
        select space, replica, csn, line from ${s}.commit
        union all select space, replica, csn, line from ${s}.ledger
      ) as lines where ${WANTED} order by space, replica, csn desc`,
    undefined, ({ replica, line }, number) => sealed(ledgerKey(number, replica), line));
  }

  #entries(): RecordPages {
    return this.#select<OfSpace & { csn: number; entry: string }>(`
      select space, csn, entry from ${this.#snapshot.schema}.commit where ${WANTED}
      order by space, csn`,
    'entry', ({ csn, entry }, number) => sealed(entryKey(number, csn), entry));
  }

  #rows(): RecordPages {
    return this.#select<StoredRow & { value: string }>(`
      select space, tbl, key, value from ${this.#snapshot.schema}.row
      where ${WANTED} and value is not null order by space, tbl, key`,
    'value', ({ tbl, key, value }, number) => sealed(storedRowKey(number, tbl, key), value));
  }

  /** No table has an empty name, so the beginning of a space's past comes before its values. */
  #former(): RecordPages {
    const s = this.#snapshot.schema;
    return this.#select<StoredRow & { until_us: number; value: string | null }>(`
      select * from (
        select space, '' as tbl, ''::bytea as key, past_us as until_us, null as value
        from ${s}.space where past_us is not null
        union all select space, tbl, key, until_us, value from ${s}.former where until_us > $2
      ) as past where ${WANTED} order by space, tbl, key, until_us`,
    'value', ({ tbl, key, until_us: untilUs, value }, number) => (tbl === ''
      ? sealed(pastStartKey(number), String(untilUs))
      : sealed(formerKey(storedRowKey(number, tbl, key), untilUs), value ?? NO_ROW)),
    [this.#past?.atUs ?? Number.MAX_SAFE_INTEGER]);
  }

  async *#select<Row extends OfSpace>(
    text: string, large: (keyof Row & string) | undefined,
    recordOf: (row: Row, number: number) => TravellingRecord, values: readonly unknown[] = [],
  ): RecordPages {
    for await (const page of this.#snapshot.pages<Row>(text, [this.#only, ...values], large)) {
      yield page.map((row) => {
        const number = this.#numbers.get(row.space);
        if (number === undefined) throw incomplete(`the row of '${row.space}' in the table space is`);
        return recordOf(row, number);
      });
    }
  }
}

const sealed = (key: Buffer, text: string): TravellingRecord =>
  ({ key, value: sealBytes(key, text) });

const incomplete = (what: string): OxbowError => new OxbowError(
  'store-damaged',
  `Cannot read the database: ${what} missing. Were its tables changed by hand? Restore a backup.`,
);
