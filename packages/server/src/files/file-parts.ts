/** What the machines for files get from their node. */
import type { FileRules, SpaceId } from '@oxbow/sdk/internal';
import type { NodeLimits } from '../clients/limits.js';
import type { ConnectionOutputs } from '../clients/outputs.js';
import type { FileAnswer, FileRequest } from '../space/file-requests.js';
import type { ChunkStore } from './chunk-store.js';
import type { Generation } from './generation.js';

/** Brings a request to the leader of the space. `done` is always called, in a later input. */
export type AskLeader =
  (space: SpaceId, request: FileRequest, done: (answer: FileAnswer) => void) => void;

export interface FileParts {
  readonly rules: FileRules;
  readonly limits: NodeLimits;
  readonly store: ChunkStore;
  /** Undefined if the store is part of the data, so that a copy has its own. */
  readonly generation?: Generation | undefined;
  readonly ask: AskLeader;
  readonly isLeaderOf: (space: SpaceId) => boolean;
  readonly clock: {
    now(): number;
    /** Returns a function that cancels the task. */
    after(delayMs: number, task: () => void): () => void;
  };
  /** In hex. */
  readonly sha256: (bytes: Uint8Array) => string;
  /** 16 random hex digits. */
  readonly random: () => string;
  readonly log: ConnectionOutputs['log'];
}
