/**
 * Finds the nodes that could not serve a space after this one has migrated it. A migration cannot
 * be taken back, so a node that is tried with a new app must not make any.
 */
import { isOnDatabase, type ServerStatus } from '../cluster/status/database-status.js';

/** For so long after its start, a node may not have heard of others that run. */
const UNHEARD_MS = 3_000;

/** A node that is down does not count: in a rolling update, it comes back with the new app. */
export function olderApps(status: ServerStatus, version: number, runningMs: number): string[] {
  const isOlder = (node: { readonly appVersion?: number | undefined }): boolean =>
    (node.appVersion ?? version) < version;
  const nodes = isOnDatabase(status)
    ? status.nodes.filter((node) => node.partitions > 0 && isOlder(node))
    : status.nodes.filter((node) => ['leader', 'voter', 'learner'].includes(node.role) &&
      (isOlder(node) || (node.version === undefined && runningMs < UNHEARD_MS)));
  return nodes.map(({ name }) => name);
}
