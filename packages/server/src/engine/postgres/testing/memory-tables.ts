/**
 * The tables of the database in memory, with one synchronous method for each statement. Each change
 * is noted in an undo log, so that a standby which is behind can be promoted. Time, locks and
 * faults are in memory-database.ts.
 */
import {
  COVERAGE_KEY, FORM_TABLE, OUTCOME_TABLE, OxbowError, type KeyText, type ReplicaId, type SpaceId,
} from '@oxbow/sdk/internal';
import { firstUncoveredCsn } from '../../../space/ledger/outcomes.js';
import type { Deletion } from '../../../space/store/erasure.js';
import { withoutUser } from '../batch.js';
import type {
  Batch, CommitRecord, ErasureRecord, FormerRecord, Fencing, Kept, Look, Member, Meta, RowPage,
  RowRecord, Tenure, TermId, TrimBounds,
} from '../database.js';
import {
  headsFound, namesFound, type NamesAsk, type NamesFound,
} from '../../../space/store/state-store.js';

export type Undo = () => void;

interface Fence {
  readonly owner: TermId;
  /** Undefined: the fence is lent. */
  readonly member: Member | undefined;
  readonly batch: number;
  readonly us: number;
}

interface Partition {
  readonly owner: TermId | undefined;
  readonly turn: number;
  readonly us: number;
}

type Former = FormerRecord & { readonly value: string | null };

class SpaceTables {
  /** Undefined: nobody has written to the space. */
  head: { readonly deleted: Deletion | undefined; readonly pastUs: number } | undefined;
  readonly commits = new Map<number, CommitRecord>();
  readonly ledger = new Map<ReplicaId, string>();
  readonly rows = new Map<string, RowRecord>();
  readonly former = new Map<string, Former>();
}

/** Sorts like the pair. Names of tables contain no control characters. */
const placeOf = ({ table, key }: { table: string; key: KeyText }): string => `${table}\0${key}`;
const versionOf = (former: FormerRecord): string => `${former.untilUs}\0${placeOf(former)}`;

export class MemoryTables {
  readonly #pageRows: number;
  readonly #fences = new Map<string, Fence>();
  readonly #partitions = new Map<number, Partition>();
  readonly #spaces = new Map<SpaceId, SpaceTables>();
  #meta: Meta;
  #pastUs = Infinity;
  #undos: Undo[] = [];
  /** Many nodes look every second, and owners rarely change. */
  #owners: Look['owners'] | undefined;

  constructor(meta: Meta, partitions: number, pageRows: number) {
    this.#meta = meta;
    this.#pageRows = pageRows;
    for (let number = 0; number < partitions; number++) {
      this.#partitions.set(number, { owner: undefined, turn: 0, us: 0 });
    }
  }

  /** Returns what takes back all changes since the last call. Undefined: there were none. */
  commit(): Undo | undefined {
    const undos = this.#undos;
    if (undos.length === 0) return undefined;
    this.#undos = [];
    return () => {
      for (const undo of undos.reverse()) undo();
      this.#owners = undefined;
    };
  }

  get meta(): Meta {
    return this.#meta;
  }

  /** The ids of all fences, or of those that belong to a term. */
  fences(owner?: TermId): string[] {
    return [...this.#fences].filter(([, fence]) => owner === undefined || fence.owner === owner)
      .map(([id]) => id);
  }

  /** What `select` would show of a space, in the order of tables and keys. */
  rows(space: SpaceId): RowRecord[] {
    const rows = [...this.#space(space).rows];
    return rows.sort(([a], [b]) => (a < b ? -1 : 1)).map(([, row]) => row);
  }

  endTerms(next: Meta, clockUs: number): void {
    if (next.epoch !== this.#meta.epoch) return;
    const highestUs = Math.max(0, ...[...this.#fences.values()].map(({ us }) => us));
    for (const id of this.fences()) this.#put(this.#fences, id, undefined);
    let pastUs = Math.max(clockUs, highestUs);
    for (const [number, partition] of this.#partitions) {
      pastUs = Math.max(pastUs, partition.us);
      this.#own(number, { ...partition, owner: undefined, us: Math.max(partition.us, highestUs) });
    }
    const before = this.#meta;
    this.#undos.push(() => { this.#meta = before; });
    this.#meta = { ...next, epoch: next.epoch + 1 };
    if ((next.settings?.historyMs ?? 0) === 0) this.#beginPast(Infinity);
    else if (this.#pastUs === Infinity) this.#beginPast(pastUs);
  }

  join(member: Member, epoch: number): boolean {
    if (epoch !== this.#meta.epoch) return false;
    this.#insert(this.#fences, member.term, { owner: member.term, member, batch: 0, us: 0 });
    return true;
  }

  /** False: a fence is gone or has another number. The caller checks the timeline. */
  write(fencing: Fencing, batch: Batch): boolean {
    if (this.settle(fencing.term) !== fencing.batch) return false;
    if (!fencing.loans.every((id) => this.#fences.has(id))) return false;
    for (const id of [fencing.term, ...fencing.loans]) {
      this.#changeFence(id, fencing.highestUs, id === fencing.term ? 1 : 0);
    }
    const before = (row: FormerRecord): string | null =>
      this.#space(row.space).rows.get(placeOf(row))?.value ?? null;
    for (const former of batch.former) {
      const value = former.value === undefined ? before(former) : former.value;
      this.#insert(this.#space(former.space).former, versionOf(former), { ...former, value });
    }
    for (const commit of batch.commits) {
      const tables = this.#space(commit.space);
      this.#insert(tables.commits, commit.csn, commit);
      if (tables.head === undefined) this.#setHead(tables, { deleted: undefined, pastUs: 0 });
    }
    const places = new Set(batch.rows.map((row) => `${row.space}\0${placeOf(row)}`));
    if (places.size < batch.rows.length) throw refused('A batch has the same row twice.');
    for (const row of batch.rows) this.#put(this.#space(row.space).rows, placeOf(row), row);
    if (batch.erasure) this.#erase(batch.erasure, batch.commits[0]?.timestampUs ?? 0);
    return true;
  }

  settle(term: TermId): number | undefined {
    return this.#fences.get(term)?.batch;
  }

  look(): Look {
    this.#owners ??= [...this.#partitions.values()].map(({ owner }) => owner);
    const members = [...this.#fences.values()]
      .flatMap(({ member, batch }) => (member ? [{ ...member, batch }] : []));
    return { members, owners: this.#owners };
  }

  closeOwn(term: TermId, batch: number): void {
    if (this.settle(term) === batch) this.#close(term, [term]);
  }

  closeLent(term: TermId): void {
    if (!this.#fences.has(term)) this.#close(term, this.fences(term));
  }

  free(term: TermId): void {
    if (this.fences(term).length > 0) return;
    for (const [number, partition] of this.#partitions) {
      if (partition.owner === term) this.#own(number, { ...partition, owner: undefined });
    }
  }

  take(term: TermId, numbers: readonly number[]): (Tenure & { readonly highestUs: number })[] {
    return [...new Set(numbers)].flatMap((number) => {
      const partition = this.#partitions.get(number);
      if (partition === undefined || (partition.owner ?? term) !== term) return [];
      const turn = partition.turn + 1;
      this.#own(number, { ...partition, owner: term, turn });
      return [{ partition: number, turn, highestUs: partition.us }];
    });
  }

  release(term: TermId, tenures: readonly Tenure[], highestUs: number): void {
    for (const { partition: number, turn } of tenures) {
      const partition = this.#partitions.get(number);
      if (partition?.owner !== term || partition.turn !== turn) continue;
      this.#own(number, { ...partition, owner: undefined, us: Math.max(partition.us, highestUs) });
    }
  }

  lend(id: string, term: TermId): boolean {
    const own = this.#fences.get(term);
    if (own === undefined) return false;
    this.#insert(this.#fences, id, { owner: term, member: undefined, batch: 0, us: own.us });
    return true;
  }

  takeBack(id: string, term: TermId): number {
    // Without the own fence, `closeLent` must find this one, to hand its timestamp on.
    if (!this.#fences.has(term)) return 0;
    const lent = this.#fences.get(id);
    if (lent?.owner === term) {
      this.#changeFence(term, lent.us, 0);
      this.#put(this.#fences, id, undefined);
    }
    return this.#fences.get(term)?.us ?? 0;
  }

  loadSpace(space: SpaceId): { readonly deleted: Deletion | undefined } | undefined {
    const { head } = this.#space(space);
    return head && { deleted: head.deleted };
  }

  loadCommits(space: SpaceId): Omit<CommitRecord, 'space'>[] {
    return [...this.#space(space).commits.values()].sort((a, b) => a.csn - b.csn)
      .map(({ space: _, ...commit }) => commit);
  }

  loadLedger(space: SpaceId): Pick<CommitRecord, 'replica' | 'line'>[] {
    return [...this.#space(space).ledger].map(([replica, line]) => ({ replica, line }));
  }

  loadRows(space: SpaceId, after: string | undefined): RowPage {
    return this.#page(this.#space(space).rows, after);
  }

  readNames({ ranges, max, wantsHeads = false }: NamesAsk): NamesFound {
    const spaces = [...this.#spaces]
      .filter(([space, { head }]) =>
        head !== undefined && ranges.some(({ from, to }) => from <= space && space < to))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([space, { head, rows }]) => {
        const { csn = 0, entry = '' } = this.loadCommits(space).at(-1) ?? {};
        const [, at] = /"at":(\d+),/.exec(entry) ?? [];
        const isPresent = head?.deleted === undefined ||
          [...rows.values()].some(({ table, value }) => value !== null && !table.startsWith('.'));
        return { space, csn, at: at === undefined ? null : Number(at), isPresent };
      });
    return (wantsHeads ? headsFound : namesFound)(spaces, max);
  }

  readPast(
    space: SpaceId, atUs: number, after: string | undefined,
  ): RowPage & { readonly sinceUs: number } {
    const { head, rows, former } = this.#space(space);
    const versions = new Map(rows);
    const later = [...former.values()].filter(({ untilUs }) => untilUs > atUs);
    for (const row of later.sort((a, b) => b.untilUs - a.untilUs)) versions.set(placeOf(row), row);
    return { ...this.#page(versions, after), sinceUs: Math.max(this.#pastUs, head?.pastUs ?? 0) };
  }

  trim(space: SpaceId, max: TrimBounds): Kept {
    const { commits, ledger, rows } = this.#space(space);
    const coverage = rows.get(placeOf({ table: OUTCOME_TABLE, key: COVERAGE_KEY }));
    const uncoveredCsn = max.isExact ? undefined : firstUncoveredCsn(coverage?.value);
    const all = this.loadCommits(space);
    let entries = all.length;
    let chars = all.reduce((sum, { entry }) => sum + entry.length, 0);
    for (const { csn, replica, line, entry } of all.slice(0, -1)) {
      if (csn === uncoveredCsn || (entries <= max.entries && chars <= max.chars)) break;
      this.#put(commits, csn, undefined);
      this.#put(ledger, replica, line);
      entries--;
      chars -= entry.length;
    }
    return { entries, chars };
  }

  sweep(spaces: readonly SpaceId[]): void {
    for (const space of spaces) this.#delete(this.#space(space).rows, (row) => row.value === null);
  }

  trimPast(untilUs: number): boolean {
    if (untilUs > this.#pastUs) this.#beginPast(untilUs);
    let left = this.#pageRows;
    for (const { former } of this.#spaces.values()) {
      this.#delete(former, (row) => row.untilUs <= this.#pastUs && left-- > 0);
    }
    return left <= 0;
  }

  #erase({ space, what, deleted }: ErasureRecord, timestampUs: number): void {
    const tables = this.#space(space);
    this.trim(space, { entries: 1, chars: Infinity, isExact: true });
    this.#delete(tables.former, () => true);
    this.sweep([space]);
    this.#setHead(tables, { deleted: deleted ?? tables.head?.deleted, pastUs: timestampUs });
    if (what !== 'space') return;
    this.#delete(tables.rows, ({ table }) => table !== FORM_TABLE);
    for (const [replica, line] of tables.ledger) {
      this.#put(tables.ledger, replica, withoutUser(line));
    }
  }

  #close(term: TermId, ids: readonly string[]): void {
    if (ids.length === 0) return;
    const highestUs = Math.max(...ids.map((id) => this.#fences.get(id)?.us ?? 0));
    for (const id of ids) this.#put(this.#fences, id, undefined);
    for (const [number, partition] of this.#partitions) {
      if (partition.owner !== term || partition.us >= highestUs) continue;
      this.#own(number, { ...partition, us: highestUs });
    }
  }

  #page(rows: ReadonlyMap<string, RowRecord>, after: string | undefined): RowPage {
    const rest = [...rows].filter(([place]) => after === undefined || place > after);
    const page = rest.sort(([a], [b]) => (a < b ? -1 : 1)).slice(0, this.#pageRows);
    return {
      rows: page.map(([, { table, value }]) => ({ table, value })),
      next: page.length < rest.length ? page.at(-1)?.[0] : undefined,
    };
  }

  #space(space: SpaceId): SpaceTables {
    const tables = this.#spaces.get(space) ?? new SpaceTables();
    this.#spaces.set(space, tables);
    return tables;
  }

  #changeFence(id: string, us: number, batches: number): void {
    const fence = this.#fences.get(id);
    if (fence === undefined) return;
    const changed = { ...fence, batch: fence.batch + batches, us: Math.max(fence.us, us) };
    this.#put(this.#fences, id, changed);
  }

  #own(number: number, partition: Partition): void {
    this.#put(this.#partitions, number, partition);
    this.#owners = undefined;
  }

  #setHead(tables: SpaceTables, head: SpaceTables['head']): void {
    const before = tables.head;
    this.#undos.push(() => { tables.head = before; });
    tables.head = head;
  }

  #beginPast(us: number): void {
    const before = this.#pastUs;
    this.#undos.push(() => { this.#pastUs = before; });
    this.#pastUs = us;
  }

  #insert<K, V>(table: Map<K, V>, key: K, value: V): void {
    if (table.has(key)) throw refused(`The primary key of ${JSON.stringify(value)} exists.`);
    this.#put(table, key, value);
  }

  #delete<K, V>(table: Map<K, V>, where: (value: V) => boolean): void {
    for (const [key, value] of table) if (where(value)) this.#put(table, key, undefined);
  }

  #put<K, V>(table: Map<K, V>, key: K, value: V | undefined): void {
    const before = table.get(key);
    this.#undos.push(() => (before === undefined ? table.delete(key) : table.set(key, before)));
    if (value === undefined) table.delete(key);
    else table.set(key, value);
  }
}

const refused = (message: string): OxbowError => new OxbowError('engine-failed', message);
