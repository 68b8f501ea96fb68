/** What the machine of the peers needs from a group, whose code it must not import. */
import type { LinkBinding } from '../../../protocol/index.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';

/** A group without a server (features/group/) has frames of its own on the links between peers. */
export interface GroupFrames {
  /** Both ends have announced the feature. May be called again for the same link. */
  met(link: LinkId, binding: LinkBinding, send: (frame: string) => void): void;
  /** Returns true for a frame of the group. An `OxbowError` that it throws ends the link. */
  frame(link: LinkId, text: string): boolean;
  gone(link: LinkId): void;
  /** `primary`: all members may call this replica. `seeker`: it needs a link to the primary. */
  role(): 'primary' | 'seeker' | undefined;
  isToPrimary(link: LinkId): boolean;
  /** A link that was silent is back. */
  recovered(): void;
  /** That of the primary. Empty: unknown. */
  history(): string;
}
