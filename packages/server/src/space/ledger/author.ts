/** Whom an update comes from, as a space sees it. */
import type { EditedRow, Effect, Outcome, ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import type { CallKey } from './call-keys.js';
import type { Ask, Right } from '../running/right.js';

/** The client that sends an update, with its present rights. */
export interface Author {
  readonly replica: ReplicaId;
  readonly user: string | null;
  /** `Claims.payload` of the author, never of a replica that only brings the update. */
  readonly payload?: string | undefined;
  readonly mayWrite: boolean;
  /**
   * Another replica brings the update, and the author is known by a certificate. Others may have
   * built on the update, so it gets its place in the order even if it is rejected. Default: false.
   */
  readonly isCertified?: boolean;
  /** For such an update: the time of the author's update before it, as the author has signed it. */
  readonly afterAt?: number | undefined;
  /** For such an update: its signature, by which the replica that brings it knows it. */
  readonly signature?: string;
  /** Set if updates of other spaces have decided the outcome of this one (predecessors.ts). */
  readonly refusal?: Outcome;
  /** True if the update runs without a peer's update from whose rows it was made. */
  readonly isEarly?: boolean;
  /** The edits whose inserts count as having run in other spaces (predecessors.ts). */
  readonly provedEdits?: ReadonlySet<EditedRow>;
  /** Set for a recovered update that reads other spaces, if the operator holds new work. */
  readonly replay?: Replay | undefined;
  /** Set if the update is a call over HTTP, which no device keeps or waits for. */
  readonly call?: { readonly key: CallKey | undefined } | undefined;
  /** Returns true if the user has written as much as is allowed at present. Unset: no quota. */
  readonly hasUsedQuota?: (() => boolean) | undefined;
  /**
   * Returns the right to a space that the update uses. Without `ask`, the app's `access` adds
   * nothing. Default: none.
   */
  readonly rightTo?: (space: SpaceId, ask?: Ask) => Right;
  /** True if the author may write to the space without the app's mutations. Default: false. */
  readonly hasAll?: (space: SpaceId) => boolean;
}

/** What lets a recovered update read other spaces as it did at first (group/recovery). */
export interface Replay {
  /** By space: the rows that later commits have replaced already, as they were at its time. */
  readonly earlierRows: ReadonlyMap<SpaceId, readonly Effect[]>;
  /** Called if its result has changed. Returns true if it should wait for more rows to return. */
  putOff(): boolean;
}
