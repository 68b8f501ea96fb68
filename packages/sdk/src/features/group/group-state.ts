import type { GroupMember } from './roster.js';

/** What a device knows of its group. It can be read offline, and is the same in all tabs. */
export interface GroupState {
  /**
   * This device's role. `joining` means that it has an invitation but has not been admitted yet.
   */
  readonly role: 'none' | 'joining' | 'member' | 'deputy' | 'primary';
  /** The user of this device. */
  readonly user: string | undefined;
  /** The user whose device commits. */
  readonly primary: string | undefined;
  /** The user whose device can take over. It changes once the next deputy has all that it needs. */
  readonly deputy: string | undefined;
  /** The number of the view that this device follows. It grows with each change of these roles. */
  readonly view: number | undefined;
  /** The other sides, if the group is split. See `endSplit`. */
  readonly split: readonly { readonly primary: string; readonly view: number }[];
  /**
   * On the deputy: the spaces of which it has no copy yet. It gets them from the primary itself.
   */
  readonly lacks: readonly string[];
  readonly members: readonly GroupMember[];
  /**
   * True while this device is connected with the primary, or is the primary. Otherwise its updates
   * may still get there through peers.
   */
  readonly isReached: boolean;
  /** True on a primary that commits no more, between `export` and `resume`. */
  readonly isExported: boolean;
  /** Why the primary has refused this device, or why this device cannot commit as the primary. */
  readonly error: { readonly code: string; readonly message: string } | undefined;
}

export const NO_GROUP: GroupState = {
  role: 'none', user: undefined, primary: undefined, deputy: undefined, members: [],
  view: undefined, split: [], lacks: [], isReached: false, isExported: false, error: undefined,
};
