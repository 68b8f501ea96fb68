/**
 * The map of a partitioned cluster says which group of nodes has which partition. It is stored as a
 * space of group 0, with this app. So it is ordered, stored and copied like any other space. Only
 * the leader of group 0 writes to it, and no client may open it.
 */
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/model';
import type { Row } from '@oxbow/sdk/protocol';
import {
  withWish, type MapNode, type PartitionMapRows, type PartitionRow,
} from './partition-map.js';
import type { NodeChange, WishChange } from './placer.js';

interface StoredPartition extends PartitionRow {
  /** The number as text, because keys are text. */
  readonly id: string;
}
interface StoredNode extends MapNode {
  readonly id: string;
}
interface StoredSetting {
  readonly id: 'map';
  readonly partitions: number;
  readonly together: readonly string[];
}

export const mapApp = defineApp({
  name: 'oxbow-partitions',
  version: 1,
  tables: {
    partition: table<StoredPartition>()({ key: 'id' }),
    node: table<StoredNode>()({ key: 'id' }),
    setting: table<StoredSetting>()({ key: 'id' }),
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

    /** Gives partitions to groups of their own. Group 0 had their spaces until now. */
    handOut: mutation({
      args: unchecked<Pick<PartitionMapRows, 'rows'>>(),
      check: (tx, { rows }) => rows.every(({ number }) =>
        tx.partition.get(String(number)) === undefined) || reject('partition-exists'),
      apply: (tx, { rows }) => {
        for (const row of rows) tx.partition.put({ id: String(row.number), ...row });
      },
    }),

    /**
     * Changes which nodes should have some partitions. It is refused if the map is no longer the
     * one from which the changes were planned.
     */
    wish: mutation({
      args: unchecked<{ readonly changes: readonly WishChange[] }>(),
      check: (tx, { changes }) => changes.every(({ number, from }) =>
        tx.partition.get(String(number))?.wish.join() === from.join()) || reject('map-changed'),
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
          else tx.node.put({ id: name, ...node });
        }
      },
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

  /** Undefined: the cluster has no map yet. */
  get map(): PartitionMapRows | undefined {
    let setting: StoredSetting | undefined;
    const rows: PartitionRow[] = [];
    for (const [place, row] of this.#rows) {
      // reason: only the mutations above write these rows.
      if (place.startsWith('setting ')) setting = row as unknown as StoredSetting;
      // reason: as above.
      else if (place.startsWith('partition ')) rows.push(row as unknown as PartitionRow);
    }
    if (setting === undefined) return undefined;
    const { partitions, together } = setting;
    return { partitions, together, rows: rows.sort((a, b) => a.number - b.number) };
  }
}
