/** The dialogs of a calendar without a server, and what each of them gets. */
import type { Group, GroupState } from '@oxbow/sdk/group';
import type { Session } from '../session/session.js';

/** The open dialog. With `remove`, it asks whether this member is to be removed. */
export type GroupPanel =
  | 'connect' | 'members' | 'invite' | 'take-over' | 'split' | 'move' | 'clear'
  | { readonly remove: string } | undefined;

export interface PanelProps {
  readonly title: string;
  readonly session: Session;
  readonly group: Group;
  readonly state: GroupState;
  open(panel: GroupPanel): void;
  onClose(): void;
}
