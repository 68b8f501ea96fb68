/**
 * The inner parts of an open space, for features. Their steps are functions of their own and not
 * methods of `SpaceReplica`, so that a page without the feature does not load them.
 */
import type { AppDefinition } from '../../model/index.js';
import type { SpaceOwner } from '../disk/changes.js';
import type { RowChange } from '../log/overlay.js';
import type { Settler } from './settlement.js';
import type { SpaceState } from './state.js';

export interface SpaceInsides<A extends AppDefinition> {
  readonly state: SpaceState<A>;
  readonly settler: Settler<A>;
  readonly owner: SpaceOwner;
  /** Must be called when an update that was made in another space has changed this row. */
  onWrite(change: RowChange): void;
  /** Must be called after code outside the space has changed its waiting updates or receipts. */
  changed(): void;
  /** Stops sending the updates that were made here until they have new ids. */
  withhold(): void;
}
