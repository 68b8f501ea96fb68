/**
 * Checks that spaces go from group to group unharmed. It reads the map and the seals from the
 * chosen entries of all logs, in the order in which servers first report them. A server acts only
 * on what it has reported, so a cause always comes before its effect here.
 *
 * `Truth` already checks that no commit of a space is lost, repeated or numbered anew.
 */
import { appliedEntry, type CommitEntry, type EntryBatch, type SpaceId } from '@oxbow/sdk/internal';
import { MapRows } from '../../../../packages/server/src/cluster/placement/map-app.js';
import { MAP_SPACE } from '../../../../packages/server/src/cluster/placement/map-space.js';
import { PartitionMap, slotsOf, type PartitionMapRows } from '../../../../packages/server/src/cluster/placement/partition-map.js';
import type { MemoryDisk } from '../../../../packages/server/src/drivers/testing/memory-disk.js';
import { spaceId } from '../clients/open-space.js';
import type { Setting } from '../setting.js';
import { checkEqualRows, rowsAfter, Violation, type Truth } from './checkers.js';

const ONE_GROUP = 'each slot has exactly one group';
/** With this much history, no run is long enough to outlive any of it. */
const WHOLE_PAST_MS = 3_600_000;

export class RegroupingChecks {
  readonly #setting: Pick<Setting, 'swarm' | 'truths' | 'timestamps'>;
  /** The space of the map in each group. In groups other than 0, it has only the seal. */
  readonly #rows = new Map<number, MapRows>();
  #map: { readonly rows: PartitionMapRows; readonly spaces: PartitionMap } | undefined;
  /** For each space, the timestamp of its last log entry. */
  readonly #lastUs = new Map<string, number>();
  /** The timestamp of each commit, or else that of its log entry. */
  readonly #momentsUs = new Map<CommitEntry, number>();
  /**
   * Commits have no timestamps while a member has not said that it reads them. The past of the
   * group then begins with its next timestamp, which is noted here. Infinity: that has not come.
   */
  readonly #sinceUs = new Map<number, number>();

  constructor(setting: Pick<Setting, 'swarm' | 'truths' | 'timestamps'>) {
    this.#setting = setting;
  }

  /** Call this once for each chosen entry with commits. */
  chosen(group: number, batches: readonly EntryBatch[], timestampUs: number | undefined): void {
    if (timestampUs === undefined && batches.length > 0) this.#sinceUs.set(group, Infinity);
    if (this.#sinceUs.get(group) === Infinity) this.#sinceUs.set(group, timestampUs ?? Infinity);
    for (const { space, entries } of batches) {
      if (space === MAP_SPACE) {
        for (const { effects } of entries) this.#mapChanged(group, effects);
        continue;
      }
      if (entries.length > 0) this.mustHave(group, space);
      if (timestampUs === undefined) continue;
      const lastUs = this.#lastUs.get(space) ?? 0;
      if (timestampUs < lastUs) {
        throw new Violation('the timestamps of a space rise from group to group',
          `${space} has ${timestampUs} in group ${group}, after ${lastUs}`);
      }
      this.#lastUs.set(space, timestampUs);
      for (const entry of entries) this.#momentsUs.set(entry, appliedEntry(entry).timestampUs ?? timestampUs);
    }
  }

  /** Call this when the group changes the space. */
  mustHave(group: number, space: SpaceId): void {
    const owner = this.#ownerOf(space);
    if (owner !== group) {
      throw new Violation('one group commits in a space', `group ${group} changes ${space} of group ${owner}`);
    }
    const slot = this.#map?.spaces.partitionOf(space) ?? -1;
    const isSealed = this.#map?.rows.intentions?.some(({ step, slots, seal }) =>
      step === 'sealing' && slots.includes(slot) && this.#sealOf(group) >= seal);
    if (isSealed === true) throw new Violation('nothing is committed after the seal', `${space} in group ${group}`);
  }

  #ownerOf(space: SpaceId): number {
    return this.#map?.spaces.groupOf(space) ?? 0;
  }

  #sealOf(group: number): number {
    return this.#rows.get(group)?.seal ?? 0;
  }

  #mapChanged(group: number, effects: CommitEntry['effects']): void {
    const stored = this.#rows.get(group) ?? new MapRows();
    this.#rows.set(group, stored);
    stored.take(effects);
    const rows = stored.map;
    if (group !== 0 || rows === undefined) return;
    const before = this.#map;
    this.#map = { rows, spaces: new PartitionMap(rows) };
    const slots = rows.rows.flatMap(slotsOf);
    if (new Set(slots).size < slots.length) throw new Violation(ONE_GROUP, JSON.stringify(rows.rows));
    for (let slot = 0; before !== undefined && slot < rows.partitions; slot++) {
      const [from, to] = [before.spaces.groupOfSlot(slot), this.#map.spaces.groupOfSlot(slot)];
      if (from === to) continue;
      // Numbers of groups only rise, so none is used again.
      if (to < from) throw new Violation(ONE_GROUP, `slot ${slot} goes from group ${from} to ${to}`);
      const sinceUs = Math.max(this.#sinceUs.get(from) ?? 0, this.#sinceUs.get(to) ?? 0);
      this.#sinceUs.set(to, sinceUs);
      const seal = before.rows.intentions?.find((one) => one.group === to)?.seal ?? Infinity;
      if (this.#sealOf(from) >= seal) continue;
      throw new Violation('a slot leaves its group only after the seal', `slot ${slot} of group ${from}`);
    }
  }

  /** Call this at the end, with the state of each group that a node has. */
  checkState(node: string, group: number, disk: MemoryDisk): void {
    for (const [name, truth] of this.#setting.truths) {
      const space = spaceId(name);
      const stored = disk.read(space);
      const where = `${name} in group ${group} at ${node}`;
      if (this.#ownerOf(space) !== group) {
        if ((stored?.rows.length ?? 0) + (stored?.entries.length ?? 0) === 0) continue;
        throw new Violation('old copies are deleted', where);
      }
      const promise = `the group of a space has all its commits: ${where}`;
      const csn = stored?.head.csn ?? 0;
      if (csn !== truth.entries.length) throw new Violation(promise, `${csn} of ${truth.entries.length}`);
      checkEqualRows(rowsAfter([{ effects: stored?.rows ?? [] }]), rowsAfter(truth.entries), promise);
      this.#checkPast(space, truth, disk, `the past stays: ${where}`);
    }
  }

  /** Clients must accept `history-missing`, so only the state shows that the past is lost. */
  #checkPast(space: SpaceId, { entries, wasErased }: Truth, disk: MemoryDisk, promise: string): void {
    const { swarm: { servers, regrouping }, timestamps } = this.#setting;
    const isWhole = servers.historyMs >= WHOLE_PAST_MS && regrouping?.hasWrongDates === false &&
      timestamps.areAllBound && !wasErased;
    if (!isWhole) return;
    const momentOf = (entry: CommitEntry | undefined): number => (entry && this.#momentsUs.get(entry)) ?? 0;
    for (let at = 0; at < entries.length; at += 4) {
      const atUs = momentOf(entries[at]) &&
        Math.max(momentOf(entries[at]), this.#sinceUs.get(this.#ownerOf(space)) ?? 0);
      const next = entries.find((one) => momentOf(one) > atUs);
      // An update over several groups counts from a moment before its log entries.
      if (atUs === 0 || (next?.parts ?? next?.of) !== undefined) continue;
      const found = disk.readPast({ space, atUs, after: undefined, isSettled: true });
      if (found.kind !== 'rows') throw new Violation(promise, `at ${atUs} it is ${JSON.stringify(found)}`);
      const expected = rowsAfter(entries.filter((one) => momentOf(one) <= atUs));
      checkEqualRows(rowsAfter([{ effects: found.rows }]), expected, `${promise} at ${atUs}`);
    }
  }
}
