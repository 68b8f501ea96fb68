/**
 * `oxbow cluster regroup`. A cluster that began with one group for each partition stays as it is
 * until an operator gives this order, because older programs cannot run it afterwards.
 */
import type { OrderResult } from '../../cluster/order.js';
import { needsSlotsFormat } from '../../cluster/placement/intention.js';
import type { PartitionMapRows } from '../../cluster/placement/partition-map.js';

/** Whether the planner may split and merge the groups of this map. */
export const mayRegroup = ({ mayRegroup: isAllowed, rows }: PartitionMapRows): boolean =>
  isAllowed === true || rows.every(({ slots }) => slots !== undefined);

/**
 * The answer to an order that changes nothing. Undefined: it may be carried out. `older`: the nodes
 * that are not known to read the new map.
 */
export function withoutEffect(
  map: PartitionMapRows | undefined, older: readonly string[],
): OrderResult | undefined {
  if (map === undefined) {
    return { code: 'waiting-for-nodes', message: 'There are no partitions yet. `oxbow cluster doctor` says which nodes are missing.' };
  }
  if (mayRegroup(map)) {
    return { code: 'done', message: `This cluster regroups by itself. It has ${map.rows.length} groups now. Nothing was changed.` };
  }
  if (older.length === 0 || needsSlotsFormat(map)) return undefined;
  return {
    code: 'nodes-outdated',
    message: `Nothing was changed: ${older.join(', ')} cannot run groups with several partitions, or have not said that they can ` +
      'since this node started. Update these nodes and start them, or remove them. Then run the command again.',
  };
}

export const regroupPreview = (groups: number): OrderResult => ({
  code: 'done',
  message: `The ${groups} groups would be merged until each node leads one or two. Each node copies its partitions on its own ` +
    'disk, and needs free space for a second copy. A space pauses for a moment each time it gets another group. Afterwards, ' +
    'Oxbow 0.2 cannot run this cluster: take a backup first if you may want to go back.',
});

export const regroupBegun: OrderResult = {
  code: 'done',
  message: 'The groups are being merged. Clients go on meanwhile. `oxbow cluster status` shows how far this has come.',
};
