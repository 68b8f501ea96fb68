/**
 * While a space cannot commit, nodes keep the signed updates of devices as files (`--keep`). This
 * is Dynamo's sloppy quorum with hinted handoff (DeCandia et al., SOSP'07 §4.6), but the handoff
 * goes to the log, so no copy ever needs repair.
 *
 *   device ── keep-client.ts ── quorum.ts ──► shelf.ts of N nodes ── handoff.ts ──► the leader
 *
 * This file has what these parts need of their node, and what nodes ask each other.
 */
import type { FoundFile, NameAndVersion, SpaceId, StoredFile } from '@oxbow/sdk/internal';
import type { Certifier } from '../clients/certifier.js';
import type { ConnectionOutputs, Counter } from '../clients/outputs.js';
import type { ChunkStore } from '../files/chunk-store.js';
import type { GroupConfig } from '../group/parts/config.js';
import type { Brought, BringRequest } from '../group/kept-updates.js';

export interface Quorum {
  /** How many nodes get a copy of each file. */
  readonly n: number;
  /** How many of them must have it on disk before its updates are `shared`. */
  readonly w: number;
  /** How many nodes are asked for the files of colleagues. */
  readonly r: number;
}

export interface KeepLimits {
  readonly userBytesMax: number;
  readonly nodeBytesMax: number;
  /** A file counts as at least so large, so that their number is bounded, too. */
  readonly fileBytesMin: number;
  /** Files that wait in memory: for the disk, and again for the answers of other nodes. */
  readonly waitingBytesMax: number;
  readonly tickMs: number;
  /** The longest pause before a file goes to the leader again, if an update in it has to wait. */
  readonly stuckTicksMax: number;
  /** The same if the leader has not answered. */
  readonly silentTicksMax: number;
  readonly handoffsAtOnce: number;
}

export const keepLimits: KeepLimits = {
  userBytesMax: 16_000_000,
  nodeBytesMax: 1_000_000_000,
  fileBytesMin: 8_000,
  waitingBytesMax: 32_000_000,
  tickMs: 500,
  stuckTicksMax: 64,
  silentTicksMax: 4,
  handoffsAtOnce: 8,
};

export interface KeptFigures {
  readonly files: number;
  readonly bytes: number;
  /** Files with an update that a leader could not settle. */
  readonly stuck: number;
}

export type KeepRequest =
  | { readonly kind: 'put'; readonly stored: StoredFile }
  | { readonly kind: 'find'; readonly space: SpaceId; readonly have: readonly NameAndVersion[] }
  /** Hand off the files of this space now, because an operator has erased data. */
  | { readonly kind: 'sweep'; readonly space: SpaceId }
  /** For the leader of the space. */
  | BringRequest;

export interface KeepRefusal {
  readonly code: 'keep-full' | 'keep-unavailable' | 'keep-forbidden';
  readonly message: string;
}

export interface KeepAnswer {
  readonly refusal?: KeepRefusal | undefined;
  readonly found?: FoundFile | undefined;
  readonly brought?: Brought | undefined;
}

export const unavailable = (message: string): KeepRefusal =>
  ({ code: 'keep-unavailable', message });

export interface Surroundings {
  /** This node's name. */
  readonly name: string;
  readonly quorum: Quorum;
  readonly limits: KeepLimits;
  readonly store: ChunkStore;
  readonly certifier: Certifier;
  readonly utf8: GroupConfig['utf8'];
  readonly clock: { after(delayMs: number, task: () => void): () => void };
  /** As hex digits. */
  readonly sha256: (text: string) => string;
  readonly log: ConnectionOutputs['log'];
  readonly count: (counter: Counter) => void;
  /** The names of all nodes, also of this one and of those that are down. */
  readonly nodes: () => readonly string[];
  /** Undefined: this node knows of no leader. */
  readonly leaderOf: (space: SpaceId) => string | undefined;
  /** `done` is called in a later turn. Undefined: the node is silent, or keeps no files. */
  readonly ask: (node: string, request: KeepRequest, done: (answer?: KeepAnswer) => void) => void;
}
