/**
 * Checks the database of the PostgreSQL engine after each batch. Its commits count as chosen, and
 * are added to the `Truth` of their spaces, once a synchronous standby has them. So a node that
 * tells a client earlier is caught, even if no failover follows.
 */
import {
  decodeEntry, encodeRow, FORM_TABLE, updateKey, type CommitEntry, type SpaceId,
} from '@oxbow/sdk/internal';
import type { Batch, CommitRecord } from '../../../../packages/server/src/engine/postgres/database.js';
import type { MemoryTables } from '../../../../packages/server/src/engine/postgres/testing/memory-tables.js';
import type { StoredSpace } from '../../../../packages/server/src/space/store/state-store.js';
import type { Found, List } from '../../checkers/list-workload.js';
import { EUROS, type Purse } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import { truthOf, type Setting } from '../setting.js';
import { checkEqualRows, checkSum, rowsAfter, Violation } from './checkers.js';
import { ErasedData } from './erased-data.js';

/** What the commits of a space have led to. */
interface Expected {
  /** The text of each row, by table and key. */
  readonly rows: Map<string, string>;
  /** The commits up to this one are in `rows`. */
  csn: number;
  euros: number;
  /** How many values the list has. */
  listed: number;
  timestampUs: number;
  /** The latest moment of the past that a node has shown. */
  shownUs: number;
}

export class DatabaseChecks {
  readonly #setting: Setting;
  readonly #tables: MemoryTables;
  readonly #history: string;
  readonly #expected = new Map<string, Expected>();

  constructor(setting: Setting, tables: MemoryTables) {
    this.#setting = setting;
    this.#tables = tables;
    this.#history = tables.meta.history;
  }

  replicated(batches: readonly Batch[]): void {
    if (this.#setting.swarm.restore === undefined && this.#tables.meta.history !== this.#history) {
      throw new Violation('a database that loses nothing keeps its history', `it has ${this.#tables.meta.history}`);
    }
    for (const batch of batches) if (batch.commits.length > 0) this.#chosen(batch);
    this.#checkRows(new Set(batches.flatMap(({ commits }) => commits.map(({ space }) => space))));
  }

  /** Call this when a node has loaded a space. */
  loaded(space: SpaceId, history: string, { head: { csn }, rows, ledger }: StoredSpace): void {
    const present = truthOf(this.#setting, space);
    const { entries } = present.of(history);
    const promise = 'a node loads a space as it was after one commit';
    if (csn > entries.length) throw new Violation(promise, `the standby lacks commit ${csn} of ${space}`);
    checkEqualRows(rowsAfter([{ effects: rows }]), rowsAfter(entries.slice(0, csn)), promise);
    const seqs = new Map(ledger.map(({ replica, seq }) => [replica, seq]));
    const unknown = entries.slice(0, csn).find(({ id, body }) => body !== undefined && id.seq > (seqs.get(id.replica) ?? 0));
    if (unknown !== undefined) throw new Violation(promise, `the ledger of ${space} lacks ${updateKey(unknown.id)}`);
  }

  shown(space: SpaceId, atUs: number): void {
    const expected = this.#expectedOf(space);
    expected.shownUs = Math.max(expected.shownUs, atUs);
  }

  /**
   * Call this after a failover that may lose commits. Clients that still have `history` are
   * compared with the commits from before.
   */
  failedOver(history: string): void {
    const { truths } = this.#setting;
    for (const [space, truth] of truths) {
      const csn = this.#tables.loadCommits(spaceId(space)).at(-1)?.csn ?? 0;
      truths.set(space, truth.restoredTo(csn, history));
    }
    this.#expected.clear();
    this.#checkRows(truths.keys());
  }

  /** Call this at the end of the run. */
  check(): void {
    const { truths } = this.#setting;
    this.#checkRows(truths.keys());
    const erased = new ErasedData([...truths.values()]);
    for (const space of truths.keys()) {
      const texts = this.#tables.loadCommits(spaceId(space)).map(({ entry }) => entry);
      erased.mustNotBeIn(`the commits of ${space}`, Buffer.from(texts.join()));
    }
  }

  #chosen({ commits, erasure }: Batch): void {
    const { world, parts } = this.#setting;
    const slot = `the batch with ${commits.map(({ space, csn }) => `${space} ${csn}`).join(', ')}`;
    world.trace(`${slot} is committed`);
    const decoded = commits.map((commit) => ({ commit, entry: decodeEntry(commit.entry) }));
    parts.chosen({
      records: [], batches: decoded.map(({ commit: { space }, entry }) => ({ space, entries: [entry] })),
    }, slot);
    for (const { entry } of decoded) this.#checkReads(entry, slot);
    for (const { commit, entry } of decoded) {
      const truth = truthOf(this.#setting, commit.space);
      if (entry.csn <= truth.entries.length) {
        throw new Violation('an entry is chosen in one slot', `csn ${entry.csn} of ${commit.space} comes again`);
      }
      if (erasure !== undefined) truth.erased({ ...erasure, at: entry.at }, world.now);
      truth.chosen(entry, world.now);
      if (erasure?.what === 'space') {
        // The truth deletes only the rows of the app.
        const { rows } = this.#catchUp(commit.space);
        for (const place of rows.keys()) if (!place.startsWith(`${FORM_TABLE} `)) rows.delete(place);
      }
      this.#checkTimestamp(commit);
    }
  }

  /**
   * Call this before the batch is added to the truths. Clients could hardly show such a fault, but
   * a `select` or a backup would have the later commit without the update that came before it.
   */
  #checkReads({ effects }: CommitEntry, slot: string): void {
    // reason: rows of the simulated app's table of what was found.
    const found = effects.find(({ table }) => table === 'found')?.row as Found | null | undefined;
    for (const [space, { count }] of Object.entries(found?.seen ?? {})) {
      const { listed } = this.#catchUp(space);
      if (count >= listed) continue;
      throw new Violation('an update is committed only if what it has read is still there',
        `${found?.id} in ${slot} has seen ${count} of the ${listed} values of ${space}`);
    }
  }

  #checkTimestamp({ space, csn, timestampUs }: CommitRecord): void {
    const expected = this.#expectedOf(space);
    const what = `commit ${csn} of ${space} has ${timestampUs}`;
    if (timestampUs <= expected.timestampUs) {
      throw new Violation('timestamps rise in a space', `${what}, the one before has ${expected.timestampUs}`);
    }
    if (timestampUs <= expected.shownUs) {
      throw new Violation('the past does not change', `${what}, but a node has shown ${expected.shownUs}`);
    }
    expected.timestampUs = timestampUs;
  }

  /** Compares what an analyst would see now with the commits, and counts the money. */
  #checkRows(spaces: Iterable<string>): void {
    const { swarm, truths } = this.#setting;
    for (const space of spaces) this.#mustHave(space, this.#catchUp(space).rows);
    const isWhole = [...truths.values()].every(({ deletions }) => deletions.length === 0);
    if (isWhole) checkSum(swarm.spaces.map((space) => this.#expectedOf(space).euros));
  }

  #catchUp(space: string): Expected {
    const expected = this.#expectedOf(space);
    const { entries } = truthOf(this.#setting, space);
    for (const { table, key, row } of entries.slice(expected.csn).flatMap(({ effects }) => effects)) {
      if (row === null) expected.rows.delete(`${table} ${key}`);
      else expected.rows.set(`${table} ${key}`, encodeRow([key, row]));
      // reason: rows of the simulated app's purse table.
      if (table === 'purse') expected.euros = (row as Purse | null)?.euros ?? EUROS;
      // reason: rows of the simulated app's list table.
      if (table === 'list') expected.listed = (row as List | null)?.values.length ?? 0;
    }
    expected.csn = entries.length;
    return expected;
  }

  #mustHave(space: string, expected: ReadonlyMap<string, string>): void {
    const stored = new Map(this.#tables.rows(spaceId(space))
      .map(({ table, key, value }) => [`${table} ${key}`, value ?? undefined]));
    for (const place of [...stored.keys(), ...expected.keys()]) {
      if (stored.get(place) === expected.get(place)) continue;
      throw new Violation('the rows in the database are those of its commits',
        `${place} of ${space} is ${stored.get(place)} instead of ${expected.get(place)}`);
    }
  }

  #expectedOf(space: string): Expected {
    const expected = this.#expected.get(space) ??
      { rows: new Map(), csn: 0, euros: EUROS, listed: 0, timestampUs: 0, shownUs: 0 };
    this.#expected.set(space, expected);
    return expected;
  }
}
