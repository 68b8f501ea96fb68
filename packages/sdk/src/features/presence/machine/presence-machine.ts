/**
 * Extends the machine of a replica by presence: passes frames and turns to the presence of each
 * space (space-presence.ts). A space in which no tab and no peer uses presence costs nothing.
 */
import { OxbowError, type SpaceId } from '../../../protocol/index.js';
import {
  decodeOthers, decodePresence, isOthersFrame, isPresenceFrame,
} from '../../../protocol/presence/frames.js';
import type { MemberLinks } from '../../../replica/links/member-links.js';
import type { Extension, ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import { SpacePresence, type Watcher } from './space-presence.js';

export class PresenceMachine implements Extension {
  readonly feature = 'presence';
  readonly #machine: ReplicaMachine;
  readonly #members: MemberLinks | undefined;
  readonly #spaces = new Map<SpaceId, SpacePresence>();

  /** Call it after the machine has got its peers, and before it has links. */
  constructor(machine: ReplicaMachine) {
    this.#machine = machine;
    this.#members = machine.extensions.find(({ members }) => members)?.members;
    if (this.#members !== undefined) {
      this.#members.onPresence = (link, message) => {
        const { space } = message;
        if (machine.spaces.has(space)) this.#presenceIn(space).gossip?.onMessage(link, message);
      };
    }
    // It comes first, because the machine of the tabs refuses the frames that it does not know.
    machine.extensions.unshift(this);
  }

  /** See `SpacePresence.watch`. */
  watch(space: SpaceId, watcher: Watcher | undefined, value?: string): void {
    this.#presenceIn(space).watch(watcher, value);
    if (!this.#machine.spaces.has(space)) this.onClosed(space);
  }

  get deadlineMs(): number {
    let next = Infinity;
    for (const [space, { deadlineMs }] of this.#spaces) {
      if (this.#machine.spaces.has(space)) next = Math.min(next, deadlineMs);
    }
    return next;
  }

  frame(link: LinkId, text: string): boolean {
    const { sessions, extensions, now } = this.#machine;
    try {
      if (isOthersFrame(text) && sessions.byLink(link) !== undefined) {
        const frame = decodeOthers(text);
        this.#spaces.get(frame.space)?.onOthers(link, frame, text.length);
        return true;
      }
      if (!isPresenceFrame(text)) return false;
      const frame = decodePresence(text);
      const isServed = extensions.some((one) => one.serves?.(link, frame.space));
      if (isServed) this.#presenceIn(frame.space).onPresence(link, frame);
      return true;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      const session = sessions.byLink(link);
      session?.refuse(error, now);
      // The owner of any other link refuses the frame.
      return session !== undefined;
    }
  }

  endTurn(): void {
    for (const [space, presence] of this.#spaces) {
      const open = this.#machine.spaces.get(space);
      if (open !== undefined) presence.endTurn(open);
    }
  }

  onClosed(space: SpaceId): void {
    if (this.#spaces.get(space)?.isWatched === false) this.#spaces.delete(space);
  }

  onOpened(): void {
    // Presence begins when it is first used.
  }

  linkClosed(): boolean {
    return false;
  }

  tick(): void {
    // The end of the turn follows, and does what is due.
  }

  #presenceIn(space: SpaceId): SpacePresence {
    const presence = this.#spaces.get(space)
      ?? new SpacePresence(this.#machine, space, this.#members);
    this.#spaces.set(space, presence);
    return presence;
  }
}
