/**
 * The code that a group needs only if the cluster can have other groups. A node passes it to its
 * groups instead of them importing it, so that the server in a page doesn't download it.
 */
import type { AppDefinition } from '@oxbow/sdk/internal';
import { mapApp } from '../cluster/placement/map-app.js';
import { GroupTransactions, type GroupTransactionsParts } from './group-transactions.js';

export interface ShardingCode {
  /** The app of the space that says which group has which partition. */
  readonly mapApp: AppDefinition;
  readonly transactions: (parts: GroupTransactionsParts) => GroupTransactions;
}

export const shardingCode: ShardingCode = {
  mapApp,
  transactions: (parts) => new GroupTransactions(parts),
};
