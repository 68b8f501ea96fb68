/**
 * `oxbow cluster regroup`. A cluster that began with one group for each partition stays as it is
 * until an operator gives this command, because each node needs room for a second copy of its data.
 */
import type { CommandResult } from '../../cluster/command.js';
import type { PartitionMapRows } from '../../cluster/placement/partition-map.js';

/** Whether the planner may split and merge the groups of this map. */
export const mayRegroup = ({ mayRegroup: isAllowed, rows }: PartitionMapRows): boolean =>
  isAllowed === true || rows.every(({ slots }) => slots !== undefined);

/** The answer to a command that changes nothing. Undefined: it may be carried out. */
export function withoutEffect(map: PartitionMapRows | undefined): CommandResult | undefined {
  if (map === undefined) {
    return { code: 'waiting-for-nodes', message: 'There are no partitions yet. `oxbow cluster doctor` says which nodes are missing.' };
  }
  if (mayRegroup(map)) {
    return { code: 'done', message: `This cluster regroups by itself. It has ${map.rows.length} groups now. Nothing was changed.` };
  }
  return undefined;
}

export const regroupPreview = (groups: number): CommandResult => ({
  code: 'done',
  message: `The ${groups} groups would be merged until each node leads one or two. Each node copies its partitions on its own ` +
    'disk, and needs free space for a second copy. A space pauses for a moment each time it gets another group.',
});

export const regroupBegun: CommandResult = {
  code: 'done',
  message: 'The groups are being merged. Clients go on meanwhile. `oxbow cluster status` shows how far this has come.',
};
