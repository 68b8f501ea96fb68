/**
 * The rows that devices and the team both work on around a release. A trigger keeps each write of
 * the mirror with the old and the new row, and this checks them against the rule: without a commit
 * of a device or a confirmation, the mirror deletes no row, brings none back, and sets no column
 * whose computed value is unchanged. And a release replaces no value of the team, but reports it.
 */
import { isDeepStrictEqual } from 'node:util';
import type pg from 'pg';
import type { Random } from '../../../shared/sim/world/random.js';
import { after, type Rows } from './plain-backend.js';
import { columnsAt, FIRST_RELEASE, isSameVersion, ODD_TICKETS, type Release } from './releases.js';
import { SPACES, type Write } from './schema.js';
import type { Placed } from './steps.js';

type Columns = Readonly<Record<string, unknown>>;

const ARCHIVE = 'archive/0';

const isTeams = (name: string, value: unknown): boolean =>
  value === 'ours' || value === -1 || (value === null && name.startsWith('title'));

export class Tickets {
  release = FIRST_RELEASE;
  #rows: Rows = new Map();
  /** Each row as the mirror has last been able to copy it. */
  readonly #copied = new Map<string, Placed & { readonly release: Release }>();
  /**
   * The rows that devices have written since the audit, and whether the server still has a commit.
   */
  readonly #edits = new Map<string, 'kept' | 'trimmed'>();
  /** The rows that must stay in the table until an operator confirms their deletion. */
  readonly #untraceable = new Set<string>();
  /** The rows that have left the space in which the table has them, by a trimmed commit. */
  readonly #strayed = new Set<string>();
  /** The rows in which devices have changed a field that is not copied. */
  readonly #starred = new Set<string>();
  readonly #moved = new Set<string>();
  #isTrimmed = false;
  #count = 0;

  constructor(
    readonly random: Random, readonly sessions: { readonly mirrored: pg.Client },
    readonly send: (writes: readonly Write[]) => unknown, readonly trace: string[],
  ) {}

  async #write(write: Omit<Write, 'table'>): Promise<void> {
    const writes = [{ ...write, table: 'tickets' } as const];
    this.trace.push(JSON.stringify(writes));
    await this.send(writes);
    this.#edits.set(write.id, 'kept');
    if (write.from !== write.to) this.#moved.add(write.id);
    this.#rows = after(this.#rows, write.to === ARCHIVE ? [{ table: 'tickets', id: write.id }] : writes);
    if (write.to === ARCHIVE || (write.to === undefined && this.#strayed.has(write.id))) this.#untraceable.add(write.id);
  }

  async add(count: number): Promise<void> {
    for (let left = count; left > 0; left--) {
      const id = `t${++this.#count}`;
      await this.#write({ id, to: this.random.pick(SPACES), row: { id, title: id, cents: this.#count, assignee: 'ann' } });
    }
  }

  async editOnDevices(): Promise<void> {
    const { random } = this;
    for (const [id, { space: from, row: old }] of this.#rows) {
      if (ODD_TICKETS.includes(id) || !random.chance(0.3)) continue;
      const row = { ...old, title: `edit ${++this.#count}`, assignee: random.pick([old.assignee ?? null, null]) };
      const to = random.pick([from, from, random.pick(SPACES), random.pick(SPACES), ARCHIVE, 'deleted']);
      await this.#write(to === 'deleted' ? { id, from } : { id, from, to, row });
    }
  }

  async starOnDevices(): Promise<void> {
    for (const [id, { space, row }] of this.#rows) {
      if (ODD_TICKETS.includes(id) || this.#edits.has(id) || !this.random.chance(0.3)) continue;
      await this.#write({ id, from: space, to: space, row: { ...row, stars: ++this.#count } });
      this.#edits.delete(id);
      this.#starred.add(id);
    }
  }

  async editAsTeam(): Promise<void> {
    const { table, titleColumn } = this.release;
    for (const id of this.#rows.keys()) {
      const sets = [`${titleColumn} = 'ours'`, `${titleColumn} = null`, "assignee = 'ours'", "cents = -1, assignee = 'ours'", 'id = id'];
      if (this.random.chance(0.5)) await this.sessions.mirrored.query(`update ${table} set note = 'ours' where id = '${id}'`);
      const text = `${this.random.pick([`delete from ${table}`, ...sets.map((set) => `update ${table} set ${set}`)])} where id = '${id}'`;
      this.trace.push(text);
      await this.sessions.mirrored.query(text);
    }
  }

  migrate(release: Release): void {
    for (const step of release.steps.slice(this.release.steps.length)) {
      this.#rows = new Map([...this.#rows].map(([id, one]) => [id, { ...one, row: step(one.row) }]));
    }
    this.release = release;
  }

  /** Call this when the server has dropped all commits so far. */
  trimmed(): void {
    this.#isTrimmed = true;
    for (const id of this.#edits.keys()) {
      this.#edits.set(id, 'trimmed');
      if (!this.#rows.has(id)) this.#untraceable.add(id);
      if (this.#rows.get(id)?.space !== this.#copied.get(id)?.space) this.#strayed.add(id);
    }
  }

  confirmed(): void {
    this.#untraceable.clear();
  }

  async #stored(): Promise<Map<string, Columns>> {
    const { rows } = await this.sessions.mirrored.query<Columns>(`table ${this.release.table}`);
    return new Map(rows.map((row) => [String(row.id), row]));
  }

  /** Checks the reports of rows that differ, and dismisses them as an operator would. */
  async dismissReports(): Promise<string[]> {
    const { rows } = await this.sessions.mirrored.query<{ message: string }>(
      "delete from mirror_twin.failure where code = 'mirror-rows-differ' and tab = 'tickets' returning message");
    const stored = await this.#stored();
    return [...this.#rows].flatMap(([id, { row: ticket }]) => {
      const says = (words: string) => rows.some(({ message }) => message.includes(words) && message.includes(`"${id}"`));
      const row = stored.get(id);
      if (says(' lacks ')) {
        const old = this.#copied.get(id);
        const differs = !isDeepStrictEqual(old && columnsAt(old.release, old.row), columnsAt(this.release, ticket));
        const isUnclear = this.#isTrimmed || (!this.#hasSameVersion(id) && (this.#edits.has(id) || this.#starred.has(id)));
        return row === undefined && differs && isUnclear ? [] : [`${id} is reported without a reason`];
      }
      if (row === undefined) return this.#edits.has(id) ? [`the edit of ${id} is neither copied nor reported`] : [];
      // An assignee that returns to `row` has not changed meanwhile.
      const spared = Object.entries(this.#changedOf(id)).filter(([name, value]) => name !== 'assignee' && row[name] !== value);
      return spared.length > 0 && !says('keeps its values') ? [`${id} keeps the team's ${spared[0]?.[0]} without a report`] : [];
    });
  }

  /** The spaces in which the table has rows that must be kept and reported. */
  async keepingSpaces(): Promise<string[]> {
    const kept = [...await this.#stored()].filter(([id]) => this.#untraceable.has(id));
    return [...new Set(kept.map(([, { space }]) => String(space)))];
  }

  /** The rows that have failed their migration. */
  get unmigrated(): string[] {
    return this.release.isFaulty ? ODD_TICKETS : [];
  }

  /** The values that are computed differently than when the row was copied. */
  #changedOf(id: string): Columns {
    if (this.unmigrated.includes(id)) return {};
    const [old, now] = [this.#copied.get(id), this.#rows.get(id)];
    const { titleColumn } = this.release;
    const was: Columns = old ? { ...columnsAt({ ...old.release, titleColumn }, old.row), space: old.space } : {};
    const is = now ? { ...columnsAt(this.release, now.row), space: now.space } : {};
    return Object.fromEntries(Object.entries(is).filter(([name, value]) => was[name] !== value));
  }

  #hasSameVersion(id: string): boolean {
    return isSameVersion(this.#copied.get(id)?.release ?? this.release, this.release);
  }

  /** True if a commit has edited the row without a release, or has brought it to its space. */
  #isPlainEdit(id: string): boolean {
    const hasArrived = this.#rows.get(id)?.space !== this.#copied.get(id)?.space;
    return this.#edits.get(id) === 'kept' && (this.#hasSameVersion(id) || hasArrived);
  }

  /** What the mirror has yet to do. */
  async missing(): Promise<string[]> {
    const stored = await this.#stored();
    const missing = [...stored.keys()].filter((id) => !this.#rows.has(id) && !this.#untraceable.has(id))
      .map((id) => `${id} is not deleted`);
    for (const [id, { row: ticket }] of this.#rows) {
      const row = stored.get(id);
      const isEdited = this.#isPlainEdit(id);
      if (row === undefined && isEdited) missing.push(`${id} is not inserted`);
      const due = { ...this.#changedOf(id), ...(isEdited && columnsAt(this.release, ticket)) };
      for (const [name, value] of row ? Object.entries(due) : []) {
        const maySpare = !isEdited && !this.#hasSameVersion(id) && isTeams(name, row?.[name]);
        if (row?.[name] !== value && !maySpare) missing.push(`${id} has the ${name} ${String(row?.[name])} instead of ${String(value)}`);
      }
    }
    return missing;
  }

  /** Empties the audit, and returns what the mirror should not have done. */
  async faults(): Promise<string[]> {
    const { rows: seen } = await this.sessions.mirrored.query<{ was: Columns | null; becomes: Columns | null }>(
      'delete from ticket_audit returning was, becomes');
    const faults: string[] = [];
    for (const { was, becomes } of seen) {
      const id = String((was ?? becomes)?.id);
      const isEdited = this.#edits.has(id);
      if (becomes === null) {
        if (this.#rows.has(id) || this.#untraceable.has(id)) faults.push(`the mirror has deleted ${id} without a commit`);
      } else if (was === null) {
        if (!isEdited) faults.push(`the mirror has brought back ${id}`);
      } else {
        if (was.assignee === 'ours' && becomes.assignee === null) faults.push(`the mirror has reset the team's assignee of ${id}`);
        const needless = Object.keys(was).filter((name) => was[name] !== becomes[name] && !(name in this.#changedOf(id)));
        const replaced = Object.keys(was).filter((name) => was[name] !== becomes[name] && isTeams(name, was[name]));
        const mayReplace = this.#moved.has(id) || (isEdited && this.#hasSameVersion(id));
        if (!mayReplace && replaced.length > 0) faults.push(`a release has replaced the team's ${replaced.join()} of ${id}`);
        if (!mayReplace && !this.release.copiesNote && was.note !== becomes.note) faults.push(`a release has reset the note of ${id}`);
        if (!isEdited && needless.length > 0) faults.push(`the mirror has set ${needless.join()} of ${id} without an edit`);
      }
    }
    for (const [id, one] of this.#rows) {
      if (!this.unmigrated.includes(id)) this.#copied.set(id, { ...one, release: this.release });
    }
    this.#edits.clear();
    this.#strayed.clear();
    this.#starred.clear();
    this.#moved.clear();
    this.#isTrimmed = false;
    return faults;
  }
}
