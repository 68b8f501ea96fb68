/**
 * The map of a partitioned cluster says which group of nodes has which partition. It is stored as a
 * space of group 0, with this app. So it is ordered, stored and copied like any other space. Only
 * the leader of group 0 writes to it, and no client may open it.
 *
 * Other groups have a space of the same name, with nothing but their seal.
 */
import { defineApp, mutation, reject, table, unchecked, type Row } from '@oxbow/sdk/internal';
import type { Member } from '../../paxos/data/configuration.js';
import { busyGroups, type Named } from './intention.js';
import {
  newRow, PartitionMap, slotsOf, withWish, type MapNode, type PartitionMapRows,
  type PartitionRow, type Intention,
} from './partition-map.js';
import type { NodeChange, Regrouping, WishChange } from './placer.js';

interface StoredPartition extends PartitionRow {
  /** The number as text, because keys are text. */
  readonly id: string;
}
interface StoredNode extends MapNode {
  readonly id: string;
}
interface StoredSetting extends Omit<PartitionMapRows, 'rows' | 'intentions'> {
  readonly id: 'map';
}
interface StoredIntention extends Intention {
  readonly id: string;
}
interface StoredSeal {
  readonly id: 'seal';
  readonly seal: number;
}

/** The key of a group's row. */
const keyOf = (group: number): string => String(group - 1);

const isSameSet = (a: readonly string[], b: readonly string[]): boolean =>
  a.length === b.length && a.every((name) => b.includes(name));

/** The check of each step of a regrouping. */
const isAt = (intention: Intention | undefined, { step, seal }: Named) =>
  (intention?.step === step && intention.seal === seal) || reject('map-changed');

export const mapApp = defineApp({
  name: 'oxbow-partitions',
  version: 1,
  tables: {
    partition: table<StoredPartition>()({ key: 'id' }),
    node: table<StoredNode>()({ key: 'id' }),
    setting: table<StoredSetting>()({ key: 'id' }),
    intention: table<StoredIntention>()({ key: 'id' }),
    seal: table<StoredSeal>()({ key: 'id' }),
  },
  mutations: {
    /** Makes the first map. There is never a second one. */
    found: mutation({
      args: unchecked<PartitionMapRows>(),
      check: (tx) => tx.setting.get('map') === undefined || reject('map-exists'),
      apply: (tx, { partitions, together, rows }) => {
        for (const row of rows) tx.partition.put({ id: String(row.number), ...row });
        tx.setting.put({ id: 'map', partitions, together });
      },
    }),

    /**
     * Changes which nodes should have some partitions. It is refused if the map is no longer the
     * one from which the changes were planned, or if a group takes part in a regrouping.
     */
    wish: mutation({
      args: unchecked<{ readonly changes: readonly WishChange[] }>(),
      check: (tx, { changes }) => {
        const busy = busyGroups({ intentions: tx.intention.all() });
        return changes.every(({ number, from }) => !busy.has(number + 1) &&
          tx.partition.get(String(number))?.wish.join() === from.join()) || reject('map-changed');
      },
      apply: (tx, { changes }) => {
        for (const { number, wish } of changes) {
          const row = tx.partition.get(String(number));
          if (row === undefined) continue;
          // Count the joins of the present row. The leader may have planned with an older one, and
          // a node would get an id again that it has given up.
          const { joins } = withWish(row, wish);
          tx.partition.update(String(number), { wish, joins });
        }
      },
    }),

    /** Notes which nodes can hold partitions, and which of them should be empty. */
    nodes: mutation({
      args: unchecked<{ readonly changes: readonly NodeChange[] }>(),
      apply: (tx, { changes }) => {
        for (const { name, node } of changes) {
          if (node === undefined) tx.node.delete(name);
          else tx.node.put({ id: name, ...node }, { overwrite: true });
        }
      },
    }),

    // Regrouping. intention.ts shows the order of the steps.

    allow: mutation({
      args: unchecked<null>(),
      apply: (tx) => tx.setting.update('map', { mayRegroup: true }),
    }),

    /** It is refused unless the sources have these slots and these nodes, and no other work. */
    intend: mutation({
      args: unchecked<Regrouping>(),
      check: (tx, { sources, slots, wish }) => {
        const rows = tx.partition.all();
        const map = new PartitionMap({ partitions: 0, rows, together: [] });
        const found = new Set(slots.map((slot) => map.groupOfSlot(slot)));
        const busy = busyGroups({ intentions: tx.intention.all() });
        const isFree = !sources.some((group) => busy.has(group));
        const areTogether = rows.every((row) => !found.has(row.group) || isSameSet(row.wish, wish));
        const areTheirs = found.size === sources.length && sources.every((one) => found.has(one));
        return (slots.length > 0 && isFree && areTogether && areTheirs) || reject('map-changed');
      },
      apply: (tx, { sources, slots, wish }) => {
        const rows = tx.partition.all();
        const map = new PartitionMap({ partitions: 0, rows, together: [] });
        const sorted = slots.toSorted((a, b) => a - b);
        const groups = rows.map(({ group }) => group);
        const group = Math.max(tx.setting.get('map')?.lastGroup ?? 0, ...groups) + 1;
        tx.setting.update('map', { lastGroup: group });
        tx.intention.put({
          id: String(group), group, sources, wish, slots: sorted,
          owners: sorted.map((slot) => map.groupOfSlot(slot)),
          step: 'copying', counts: null, seal: 0, reopened: 0, emptied: [],
        });
      },
    }),

    count: mutation({
      args: unchecked<Named & { readonly counts: readonly number[] }>(),
      check: (tx, { group }) =>
        tx.intention.get(String(group))?.counts === null || reject('map-changed'),
      apply: (tx, { group, counts }) => tx.intention.update(String(group), { counts }),
    }),

    close: mutation({
      args: unchecked<Named>(),
      check: (tx, named) => isAt(tx.intention.get(String(named.group)), named),
      apply: (tx, { group }) => {
        const seal = (tx.setting.get('map')?.lastSeal ?? 0) + 1;
        tx.setting.update('map', { lastSeal: seal });
        tx.intention.update(String(group), { step: 'sealing', seal });
      },
    }),

    /** The leader of a source calls this in its own group. */
    seal: mutation({
      args: unchecked<{ readonly seal: number }>(),
      apply: (tx, { seal }) =>
        tx.seal.put({ id: 'seal', seal: Math.max(seal, tx.seal.get('seal')?.seal ?? 0) }),
    }),

    reopen: mutation({
      args: unchecked<Named>(),
      check: (tx, named) => isAt(tx.intention.get(String(named.group)), named),
      apply: (tx, { group }) => {
        const reopened = (tx.intention.get(String(group))?.reopened ?? 0) + 1;
        tx.intention.update(String(group), { step: 'copying', reopened });
      },
    }),

    /** Gives the slots to the new group. */
    name: mutation({
      args: unchecked<Named & { readonly voters: readonly Member[] }>(),
      check: (tx, named) => isAt(tx.intention.get(String(named.group)), named),
      apply: (tx, { group, voters }) => {
        const { sources = [], slots = [], wish = [] } = tx.intention.get(String(group)) ?? {};
        const emptied: PartitionRow[] = [];
        for (const row of sources.flatMap((source) => tx.partition.get(keyOf(source)) ?? [])) {
          const left = slotsOf(row).filter((slot) => !slots.includes(slot));
          if (left.length > 0) tx.partition.update(row.id, { slots: left });
          else {
            tx.partition.delete(row.id);
            emptied.push(row);
          }
        }
        const row = newRow({ group, slots, wish, voters, areInUse: true });
        tx.partition.put({ id: keyOf(group), ...row }, { overwrite: true });
        tx.intention.update(String(group), { step: 'beginning', emptied });
      },
    }),

    end: mutation({
      args: unchecked<Named>(),
      check: (tx, named) => isAt(tx.intention.get(String(named.group)), named),
      apply: (tx, { group }) => tx.intention.delete(String(group)),
    }),
  },
});

/** A row as the state and the log have it. Null: the row was deleted. */
export interface MapRow {
  readonly table: string;
  readonly key: string;
  readonly row: Row | null;
}

/** True if these rows of `MAP_SPACE` are a map. An app may have a space of the same name. */
export function isMap(rows: readonly MapRow[]): boolean {
  const map = rows.find(({ table: name, row }) => name === 'setting' && row?.['id'] === 'map')?.row;
  return typeof map?.['partitions'] === 'number' && Array.isArray(map['together']);
}

/** Builds the map from its rows, and follows their changes. */
export class MapRows {
  readonly #rows = new Map<string, Row>();

  take(rows: readonly MapRow[]): void {
    for (const { table: name, key, row } of rows) {
      if (row === null) this.#rows.delete(`${name} ${key}`);
      else this.#rows.set(`${name} ${key}`, row);
    }
  }

  /** The nodes that can hold partitions, or could until they were drained. */
  get nodes(): readonly MapNode[] {
    return [...this.#rows]
      .filter(([place]) => place.startsWith('node '))
      // reason: only the mutations above write these rows.
      .map(([, row]) => row as unknown as StoredNode)
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** The number of the group's last seal (resharding/regrouper.ts). 0: it has none. */
  get seal(): number {
    const seal = this.#rows.get('seal seal')?.['seal'];
    return typeof seal === 'number' ? seal : 0;
  }

  /** Undefined: the cluster has no map yet. */
  get map(): PartitionMapRows | undefined {
    let setting: StoredSetting | undefined;
    const rows: PartitionRow[] = [];
    const intentions: Intention[] = [];
    for (const [place, row] of this.#rows) {
      // reason: only the mutations above write these rows.
      if (place.startsWith('setting ')) setting = row as unknown as StoredSetting;
      // reason: as above.
      else if (place.startsWith('partition ')) rows.push(row as unknown as PartitionRow);
      // reason: as above.
      else if (place.startsWith('intention ')) intentions.push(row as unknown as Intention);
    }
    if (setting === undefined) return undefined;
    return { ...setting, intentions, rows: rows.sort((a, b) => a.number - b.number) };
  }
}
