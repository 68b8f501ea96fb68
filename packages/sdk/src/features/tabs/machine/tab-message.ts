/**
 * Only one tab of a browser, the *leader tab*, uses the disk and the network. The other tabs are
 * connected to it. They exchange updates and commits in the same way as a client and a server. This
 * file lists the additional messages between them. The tabs may run different builds of the app, so
 * unknown messages are ignored.
 *
 * Each tab has a number and counts its own updates. The *profile* is what all tabs of
 * the browser share, with one replica id.
 */
import type { AppDefinition } from '../../../model/index.js';
import {
  OxbowError, type ReplicaId, type SpaceId, type UpdateId, type VersionVector,
} from '../../../protocol/index.js';
import type { SpaceFacts, UnfinishedSpace } from '../../../replica/health.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { Stall } from '../../../replica/primitives/stall.js';
import type { Kept } from './tab-side.js';
import type { LinkHealth } from '../../../replica/links/session.js';
import type { PageEnd } from '../../../replica/disk/page-ends.js';
import type { Profile } from '../../../replica/disk/profile.js';

/**
 * The state of the disk and the network. The leader tab sends it to the other tabs, so that every
 * tab can show it.
 */
export interface LeaderTabStatus {
  readonly profile: Profile;
  /** The version of the app in the leader tab. */
  readonly appVersion: number;
  readonly isOnline: boolean;
  readonly links: readonly LinkHealth[];
  /** The spaces that the other tab has open. */
  readonly spaces: readonly LeaderTabFacts[];
  readonly storage: StorageStatus;
  /** How many updates of all spaces only this device has. */
  readonly unsynced: number;
  /** Only sent, because without it a tab of 0.11 never closes a space. */
  readonly closesSpaces: true;
  /**
   * Only in the first status on a connection, and only if updates can write to several spaces: the
   * spaces in which updates wait. The next updates of the other tab may have to follow these.
   */
  readonly waiting?: readonly SpaceId[];
}

/** How far the leader tab has come with a space. */
export interface LeaderTabFacts
  extends Pick<SpaceFacts, 'arriving' | 'stalled' | 'right' | 'recovery'> {
  readonly space: SpaceId;
  /**
   * The number of the last commit that is known to exist. Undefined until a server has named one.
   */
  readonly csn: number | undefined;
  /** See `SpaceFacts`. A leader tab of 0.11 tells only `stalled`. */
  readonly isDownloadStuck?: boolean | undefined;
}

export function statusOf<A extends AppDefinition>(
  machine: ReplicaMachine<A>, storage: StorageStatus, open: readonly SpaceId[],
): Omit<LeaderTabStatus, 'unsynced'> {
  const { identity: { profile }, sessions, now } = machine;
  const spaces = open.map((space) => {
    const { csn = 0, behind, arriving, stalled, isDownloadStuck, right, recovery } =
      machine.facts(space, now) ?? {};
    return {
      space, csn: behind && csn + behind, arriving, stalled, isDownloadStuck, right, recovery,
    };
  });
  const { isOnline } = sessions;
  return {
    profile, isOnline, links: sessions.health(), spaces, storage, closesSpaces: true,
    appVersion: machine.app.version,
  };
}

/** Up to 0.7, a leader tab names no `appVersion`, and may lack other fields and abilities. */
export function refusalOfLeaderTab(status: Partial<LeaderTabStatus>): OxbowError | undefined {
  if (status.appVersion !== undefined) return undefined;
  return new OxbowError(
    'protocol-version',
    'The tab that has the store runs a version of Oxbow that is too old. Reload the other tabs, and keep this one open.',
  );
}

/**
 * True if a tab with this version of the app should replace the leader tab. Either the server
 * refuses that tab as too new, or it has caught up with this one, whose mutations and files an
 * older leader tab may not know.
 */
export function suitsServerBetter(
  version: number, { links, appVersion: leaders }: LeaderTabStatus,
): boolean {
  const isRefused = links.some(({ code }) => code === 'app-newer');
  if (isRefused) return version < leaders && links.every(({ state }) => state !== 'live');
  return version > leaders && links.some(({ appVersion = 0 }) => appVersion >= version);
}

/** The spaces of all tabs together are limited, so a tab is told only of a few. */
const WAITING_MAX = 32;

export const waitingIn = <A extends AppDefinition>({ spaces }: ReplicaMachine<A>): SpaceId[] =>
  [...spaces.values()].filter(({ replica }) => replica.awaitedCount > 0)
    .map(({ space }) => space).slice(-WAITING_MAX);

export interface StorageStatus {
  readonly kind: string;
  readonly persisted?: boolean;
  readonly usageBytes?: number;
  readonly quotaBytes?: number;
  /**
   * Documented codes: why writes fail at present (`failing`), and why this is not the store that
   * the app asked for (`loss`).
   */
  readonly failing?: string | undefined;
  readonly loss?: string | undefined;
  /** What was lost with a store that the browser had emptied. */
  readonly evicted?: { readonly unsynced: readonly string[] } | undefined;
}

/** How far the committed rows of a space have come. */
export interface Position {
  readonly history: string;
  readonly csn: number;
}

export type TabMessage =
  // Messages from the leader tab.
  /** The first message about a space: the profile's id in it. */
  | {
      readonly kind: 'seat'; readonly space: SpaceId; readonly profile: ReplicaId;
      /** True if nothing was ever committed in the space. */
      readonly isEmpty: boolean;
    }
  /** How far the updates of all tabs have come: on disk, or known to others. */
  | ({
      readonly kind: 'kept'; readonly space: SpaceId;
      /** Only in the first message about the space. */
      readonly head?: Position;
    } & Kept)
  /** All conflicts of the space, as conflict-text.ts writes them. */
  | {
      readonly kind: 'conflicts'; readonly space: SpaceId; readonly records: readonly string[];
      /**
       * A number for each tab. Committed updates of that tab with a higher number were applied,
       * unless `records` names them.
       */
      readonly appliedAfter?: VersionVector;
      /**
       * Which updates can be undone. Only in the first such message on a connection, because each
       * tab sees later changes itself.
       */
      readonly undos?: readonly string[];
      /**
       * The last update of each earlier web page (page-ends.ts). Only in the first such message on
       * a connection.
       */
      readonly pageEnds?: readonly PageEnd[];
    }
  /** Later updates have gone before these (features/multi-space/machine/overtaking.ts). */
  | { readonly kind: 'overtaken'; readonly space: SpaceId; readonly ids: readonly UpdateId[] }
  | ({ readonly kind: 'status' } & LeaderTabStatus)
  /** See `Replica.unfinished`. */
  | { readonly kind: 'unfinished'; readonly spaces: readonly UnfinishedSpace[] }
  /**
   * The connections and the store of the leader tab, for an inspector in another tab
   * (features/tabs/leader-tab-view.ts).
   */
  | { readonly kind: 'seen'; readonly view: unknown }
  // The user has acknowledged this conflict.
  | { readonly kind: 'acknowledged'; readonly space: SpaceId; readonly id: UpdateId }
  /**
   * This tab has read these updates from a file of unsynced updates, so the leader tab must send
   * them to the server. Otherwise the leader tab might leave that to their author, if it knows them
   * from a bundle (a file that only shows data).
   */
  | { readonly kind: 'rescued'; readonly space: SpaceId; readonly ids: readonly UpdateId[] }
  /**
   * Updates of this tab cannot be sent under the present replica id, so the leader tab must choose
   * a new one.
   */
  | { readonly kind: 'lost'; readonly space: SpaceId }
  /** The app has asked to go online or offline. */
  | { readonly kind: 'online'; readonly isOnline: boolean }
  /** The app forgets a space. The leader tab answers with `forgotten` and the same `id`. */
  | { readonly kind: 'forget'; readonly space: SpaceId; readonly id: number }
  | { readonly kind: 'forgotten'; readonly id: number; readonly refusal?: Stall }
  /**
   * For an inspector: the leader tab answers with `seen`. `isPinging`: it first pings the servers.
   */
  | { readonly kind: 'look'; readonly isPinging: boolean };
