/**
 * How features take part in the turns of a replica, whose core does not import them. A page loads
 * its features in any order, but some must hear of an event before others. So each is added under a
 * name (`ReplicaMachine.extend`), and the list of names in this file decides the order.
 */
import type { Message, OxbowError, SpaceId, Welcome } from '../protocol/index.js';
import type { CommitSender } from '../protocol/exchange/commit-sender.js';
import type { FrameKind } from '../protocol/wire/frames.js';
import type { StoredRecords } from './disk/store-keys.js';
import type { FilesHealth } from './health.js';
import type { MemberLinks } from './links/member-links.js';
import type { LinkHealth, Session } from './links/session.js';
import type { SyncLinkConfig } from './links/sync-link.js';
import type { LinkId, PersistOp } from './primitives/outputs.js';
import type { Stall } from './primitives/stall.js';
import type { OpenSpace, Place } from './space/open-space.js';

export const EXTENSION_ORDER = [
  // The list of unfinished spaces must be up to date before the other tabs are told of the turn.
  'unfinished', 'tabs',
  // A group raises the limit for kept commits that the peers have set.
  'peers', 'kept-for-deputy',
  'keep', 'presence', 'files', 'before-images', 'group', 'recovery', 'refresh', 'stored-spaces',
  // Tests watch a replica from here, where they see the answers before the questions consume them.
  'observer',
  'queries', 'questions', 'query-lines',
] as const;

export type ExtensionName = (typeof EXTENSION_ORDER)[number];

/** The interface of the extension with each name. */
export interface NamedExtensions extends Record<ExtensionName, Extension> {
  tabs: Companion;
  peers: PeersExtension;
  files: FilesExtension;
  group: GroupExtension;
  'stored-spaces': StoredSpacesExtension;
}

/**
 * An extension of `ReplicaMachine`, which calls these methods when something happens. It may have
 * connections of its own: to other tabs (tab-machine.ts), or to other replicas (peer-machine.ts).
 */
export interface Extension {
  /** The leader tab announces this name to the other tabs (`Welcome.features`). */
  readonly feature?: string;
  readonly deadlineMs?: number;
  /**
   * A space was opened. `stored`: its records on disk. Also called when this tab takes over the
   * disk, with the records that it finds there.
   */
  onOpened?(space: SpaceId, stored: StoredRecords): void;
  /** True if the space must stay open although the app has closed it. */
  isNeeded?(open: OpenSpace): boolean;
  /**
   * The rows of the space and the extension's records of it were deleted. `isForgotten`: the app
   * has asked for that. Otherwise the user's right has ended.
   */
  onRowsDropped?(open: OpenSpace, isForgotten: boolean): void;
  /** The space was dropped from memory. */
  onClosed?(space: SpaceId, open: OpenSpace): void;
  /**
   * The handlers of the extension's own kinds of frames, on any link. False leaves the frame to the
   * owner of the link. An `OxbowError` ends the link.
   */
  readonly frames?: { readonly [Kind in FrameKind]?: (link: LinkId, text: string) => boolean };
  /**
   * Gets all other frames. Returns true if the extension has handled it, and false if the link does
   * not concern it. Returns a message if that is what the text means, and the machine should handle
   * it.
   */
  frame?(link: LinkId, text: string): boolean | Message;
  /** Returns true if the connection is one of the extension's own. */
  linkClosed?(link: LinkId, reason: string): boolean;
  /**
   * Called at the end of a turn, after the write to disk has begun. `news`: spaces in which
   * something is new for others.
   */
  endTurn?(news: readonly SpaceId[]): void;
  tick?(): void;
  /**
   * The server has welcomed us, or the tab that is connected to it. Returns how to treat this
   * connection, if not as usual.
   */
  onWelcome?(
    session: Session, link: LinkId, welcome: Welcome,
  ): Partial<Pick<SyncLinkConfig, 'role' | 'encode' | 'send'>> | undefined;
}

/** The extension that connects the tabs of one browser (tab-machine.ts). */
export interface Companion extends Extension {
  /**
   * Sends commits to another tab. A server has all commits already, so pages with a single tab do
   * not load this code.
   */
  readonly Commits: typeof CommitSender;
  readonly place: Place;
  readonly links: readonly LinkHealth[] | undefined;
  /** False while the app has gone offline on purpose. */
  readonly isOnline: boolean;
  /** True if the tab on that link has the space open. */
  serves(link: LinkId, space: SpaceId): boolean;
  /** True if the space must stay open for another tab. */
  isWanted(space: SpaceId): boolean;
  /** Why the space is stuck in the tab that talks to the server, if that is another tab. */
  stallOf(space: SpaceId): Stall | undefined;
  /** True if another tab talks to the server, and reports how far the space has come there. */
  isReported(space: SpaceId): boolean;
  /**
   * Updates that were made here in this space can no longer be committed under their present ids.
   */
  onLost(space: SpaceId): void;
}

/** The extension that syncs with other devices (peer-machine.ts). */
export interface PeersExtension extends Extension {
  readonly members: MemberLinks;
  /** True if a server has refused the space and not certified it since, even before a restart. */
  isForbidden(space: SpaceId): boolean;
}

/** The extension that uploads and downloads attachments (file-machine.ts). */
export interface FilesExtension extends Extension {
  /** True while it may have files to send to such spaces. */
  isUploading(isMeant: (space: SpaceId) => boolean): boolean;
  /** True while a file still tries to follow its row into or out of this space. */
  isMoving(space: SpaceId): boolean;
  health(space?: SpaceId): FilesHealth | undefined;
  /** Deletes the files of an open space that the server does not have. */
  discard(space: SpaceId): void;
  /**
   * Protects the files in an open space's committed rows from eviction, and downloads the missing
   * ones if `fetches` is set. Returns true if this device has all of them that the server has.
   */
  pin(space: SpaceId, fetches: boolean): boolean;
  /** Deletes some cached files, because the disk is full. */
  shrinkCache(): void;
  readonly partsMoved?: number;
  /** Why the last attempt to upload one of the unsent files has failed. */
  readonly uploadError?: Stall | undefined;
  stop(): void;
}

/** The extension that looks after all spaces on the device, open or not (stored-spaces.ts). */
export interface StoredSpacesExtension extends Extension {
  /** Forgets a space because another tab has asked for it. */
  forget(
    space: SpaceId, done: (result: { ok: true } | { ok: false; error: OxbowError }) => void,
  ): void;
  /** Deletes some downloads to make room for the user's work. False: there are none left. */
  makeRoom?(
    done: (result: { ok: true; value: boolean } | { ok: false; error: OxbowError }) => void,
  ): void;
}

/** The extension for a group of devices without a server (device-group-host.ts). */
export interface GroupExtension extends Extension {
  /**
   * The records that must never be missing in a store that has a verified identity. The list is
   * empty while the group has not read them.
   */
  identityRecords(): readonly PersistOp[];
}
