/** What the copies of files need of their node and its engine, and what the engine tells them. */
import type { Row, SpaceId } from '@oxbow/sdk/internal';
import type { CommandResult } from '../../cluster/command.js';
import type { TableAsk } from '../../space/store/state-store.js';
import type { FileParts } from '../file-parts.js';

/** The nodes that should have the files of a space. */
export interface Holders {
  /** The names of the voters of its group. */
  readonly voters: readonly string[];
  /** True if this node is a member of the group, with or without a vote, or is becoming one. */
  readonly isMember: boolean;
}

export interface CopyingEngine {
  /** All nodes, also those that are down. Undefined: this node does not know them. */
  readonly nodes: readonly string[] | undefined;
  /** Undefined: this node does not know yet. */
  holdersOf(space: SpaceId): Holders | undefined;
  /** A text that changes when this node joins or leaves a group, or its groups change. */
  readonly arrangement: string;
  /** True if this node is a member of a group other than the system group. */
  readonly hasPartitions: boolean;
  /** Sends one frame on the link for files. False: it is lost. */
  send(node: string, ...parts: readonly Uint8Array[]): boolean;
  /** Reads this node's own state, which may be behind. Undefined: it cannot be read now. */
  readTable(ask: TableAsk, done: (rows: readonly Row[] | undefined) => void): void;
  /** Looks at all states of this node. `isWhole` is false if one of them cannot be read now. */
  spacesWith(table: string, done: (spaces: readonly SpaceId[], isWhole: boolean) => void): void;
}

export interface ReplicatorEvents {
  linked(node: string): void;
  cut(node: string): void;
  isLinked(node: string): boolean;
  frame(node: string, bytes: Uint8Array): void;
  /**
   * Refuses if files would have too few copies without the node. `isUp`: the node is known to run,
   * even if its link for files is not up.
   */
  mayRemove(node: string, isUp: boolean, done: (refusal: CommandResult | undefined) => void): void;
}

export interface CopyLimits {
  readonly tickMs: number;
  /** After this many ticks, the node compares all its rows and folders again. */
  readonly roundTicks: number;
  /** Each chunk is read once in this many rounds. */
  readonly scrubRounds: number;
  /** The longest pause between two attempts. */
  readonly pauseTicksMax: number;
  /** How long another node may take to answer. */
  readonly answerMs: number;
  /** How many files may wait for repair, and for the scrub. The others get their turn later. */
  readonly waitingMax: number;
}

export const copyLimits: CopyLimits = {
  tickMs: 500,
  roundTicks: 7_200,
  // With a multiple of 24, a server that is off each night would always miss the same files.
  scrubRounds: 719,
  pauseTicksMax: 128,
  answerMs: 20_000,
  waitingMax: 10_000,
};

export interface Surroundings extends Omit<FileParts, 'limits' | 'random'> {
  /** This node's name. */
  readonly name: string;
  readonly engine: CopyingEngine;
  readonly limits: CopyLimits;
}
