/**
 * All nodes of a cluster belong to group 0, and are linked for it. In a partitioned cluster, the
 * groups of the partitions use the same links. Each frame is offered to these groups first. If it
 * is not for them, group 0 gets it, as it would without partitions.
 */
import type { NodeChannel, NodeLinks } from '../../cluster/node-links.js';

export interface GroupLinks {
  linked(node: string, channel: NodeChannel): void;
  cut(node: string, channel: NodeChannel): void;
  /** Returns false if the frame is not for a group. */
  frame(node: string, channel: NodeChannel, bytes: Uint8Array): boolean;
}

export const shareLinks = (links: NodeLinks, groups: GroupLinks): NodeLinks => ({
  start: (events) => links.start({
    linked: (node, channel) => {
      groups.linked(node, channel);
      if (channel !== 'passed') events.linked(node, channel);
    },
    cut: (node, channel) => {
      groups.cut(node, channel);
      if (channel !== 'passed') events.cut(node, channel);
    },
    frame: (node, channel, bytes) => {
      if (!groups.frame(node, channel, bytes)) events.frame(node, channel, bytes);
    },
  }),
  want: (nodes) => links.want(nodes),
  send: (node, channel, ...parts) => links.send(node, channel, ...parts),
  states: () => links.states(),
  stop: (done) => links.stop(done),
});
