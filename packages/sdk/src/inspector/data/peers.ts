/** The devices that are connected with this one, and what each has of one space. */
import type { Inspection } from '../../api/inspection.js';
import type { GroupState } from '../../features/group/group-state.js';
import {
  isForeign, type ReplicaId, type UpdateRange, type WhyMissing,
} from '../../protocol/index.js';
import type { DeviceNote } from '../../replica/links/peer-snapshot.js';

/** One device in a {@link PeersView}, and how much of the space it has. */
export interface PeerView extends Pick<DeviceNote, 'replica' | 'user' | 'role' | 'links'> {
  readonly isSelf: boolean;
  /** Set if the device has not answered. Then nothing is known about what it has. */
  readonly why?: WhyMissing | undefined;
  readonly csn?: number | undefined;
  /** True if its commits belong to a different history than this device's. */
  readonly isOfOtherHistory?: boolean | undefined;
  readonly hasServer?: boolean | undefined;
  readonly isSaved?: boolean | undefined;
  /** How many updates without a commit it has, and how many of these no other device has saved. */
  readonly tentative: number;
  readonly only: number;
}

/** The devices that are connected to this one in a space. */
export interface PeersView {
  /** The first one is this device. */
  readonly devices: readonly PeerView[];
  /** The users with these roles, if the replica belongs to a group without a server. */
  readonly group: Pick<GroupState, 'primary' | 'deputy'> | undefined;
}

const TIMEOUT_MS = 2_000;
const NO_LINKS: readonly ReplicaId[] = [];

/** Errors: those of `replica.peers` and of its `snapshot`. */
export async function peersOf({ host, peers }: Inspection, space: string): Promise<PeersView> {
  const { devices, missing } = await peers().snapshot({ spaces: [space], timeoutMs: TIMEOUT_MS });
  const ours = devices[0].spaces[space]?.history ?? '';
  const reached = devices.map(({ replica, user, role, links, spaces, onlyCount }, i): PeerView => {
    const { csn, history = '', hasServer, isSaved, tentative = [] } = spaces[space] ?? {};
    return {
      replica, user, role, links, csn, hasServer, isSaved, isSelf: i === 0, only: onlyCount,
      isOfOtherHistory: isForeign(ours, history), tentative: countOf(tentative),
    };
  });
  const way = host.config.transports.find((one) => 'kind' in one && one.kind === 'group');
  // reason: only `group()` makes a transport of this kind. Importing its class would load its code.
  const state = way && 'state' in way ? way.state as GroupState : undefined;
  return {
    devices: [
      ...reached,
      ...missing.map((one) => ({ ...one, isSelf: false, links: NO_LINKS, tentative: 0, only: 0 })),
    ],
    group: state && state.role !== 'none'
      ? { primary: state.primary, deputy: state.deputy } : undefined,
  };
}

const countOf = (ranges: readonly UpdateRange[]): number =>
  ranges.reduce((sum, { from, to }) => sum + to - from + 1, 0);
