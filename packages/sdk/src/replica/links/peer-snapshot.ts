/** What `replica.peers.snapshot()` returns. The feature `peers` fills it in. */
import type { ReplicaId, UpdateRange, WhyMissing } from '../../protocol/index.js';

export interface SnapshotOptions {
  /** Spaces that are not open here are left out. Default: all open spaces. */
  readonly spaces?: readonly string[] | undefined;
  /** How long to wait for devices that do not answer. At most 30,000. Default: 5,000. */
  readonly timeoutMs?: number | undefined;
}

/** Who has what, among the devices that are connected with this one, directly or through others. */
export interface PeerSnapshot {
  /** The devices that have answered. The first one is this device. */
  readonly devices: readonly [DeviceNote, ...DeviceNote[]];
  /** Devices that are connected with one of `devices`, but have not answered for some space. */
  readonly missing: readonly MissingDevice[];
}

export interface DeviceNote {
  readonly replica: ReplicaId;
  /** As its certificate names the user. Undefined: this device does not know its own user yet. */
  readonly user: string | undefined;
  /** In a group without a server: the role that the device says it has. */
  readonly role?: 'primary' | 'deputy' | undefined;
  /** The devices with which it is connected in these spaces. */
  readonly links: readonly ReplicaId[];
  /** By the id of the space. Only spaces that both this device and that one may read. */
  readonly spaces: Readonly<Record<string, SpaceNote>>;
  /** How many updates are in `only`, in all these spaces. */
  readonly onlyCount: number;
}

export interface SpaceNote {
  /** Only numbers of the same history can be compared. Empty: the device has no commit. */
  readonly history: string;
  /** The number of its last commit. */
  readonly csn: number;
  /** The device reaches a server, or the primary of its group, that can commit in the space. */
  readonly hasServer: boolean;
  /** False if its disk fails, or if it has none. Then what it has does not count as a copy. */
  readonly isSaved: boolean;
  /** The updates without a commit that it has, its own and those of others. */
  readonly tentative: readonly UpdateRange[];
  /** Those of them that none of the other `devices` has on disk. */
  readonly only: readonly UpdateRange[];
}

export interface MissingDevice {
  readonly replica: ReplicaId;
  /** As a device that is connected with it names the user. */
  readonly user: string | undefined;
  readonly why: WhyMissing;
}
