/**
 * The connections between the nodes of a cluster. The node at the other end has proven its name.
 * Messages (frames) arrive in order, and those on the way are lost when the connection breaks.
 *
 * Each pair of nodes has several links: for short control messages, for bulk data, such as a copy
 * of the state, in a partitioned cluster for the frames of clients, and for the chunks of files. So
 * a heartbeat never waits behind a large copy. Other systems have lost their leaders that way. The
 * rules for every implementation are in `testing/node-links-laws.ts`.
 */
import type { Detour } from './cluster-message.js';

export type NodeChannel = 'control' | 'bulk' | 'passed' | 'files';

export const nodeChannels: readonly NodeChannel[] = ['control', 'bulk', 'passed'];
/** A cluster without partitions dials only these. */
export const oldChannels: readonly NodeChannel[] = ['control', 'bulk'];
/** `files` is dialled only after `wantFiles`. */
export const allChannels: readonly NodeChannel[] = [...nodeChannels, 'files'];

export interface NodeLinkEvents {
  /**
   * A link was opened. The other node has proven its `name`, with its certificate or the cluster's
   * secret. Links that only the other node has asked for are reported, too. For each name and
   * channel, `linked` and `cut` alternate.
   */
  linked(name: string, channel: NodeChannel): void;
  /** A frame has arrived. The receiver may keep `bytes`. */
  frame(name: string, channel: NodeChannel, bytes: Uint8Array): void;
  cut(name: string, channel: NodeChannel): void;
  /**
   * A pulse has arrived: the node is silent because it is in a long turn, and will go on. Pulses
   * come about ten times a second, and end if the node hangs.
   */
  busy?(name: string): void;
}

/** The state of one link, for operators. */
export interface NodeLinkState {
  readonly name: string;
  readonly channel: NodeChannel;
  readonly isUp: boolean;
  /** The node that relays this link (relayed-links.ts). Undefined: the link is direct, or down. */
  readonly via?: string | undefined;
  /** True if `want` asked for this link. False: the other node opened it. */
  readonly isWanted: boolean;
  /** The address to which this node connects. Undefined: the other node opened the link. */
  readonly address: string | undefined;
  /** How long the last ping took until its answer came. */
  readonly roundTripMs: number | undefined;
  /**
   * Bytes that were passed to `send`, but which the operating system has not accepted yet. They
   * grow if the other node does not read.
   */
  readonly bufferedBytes: number;
  /** Why the last attempt to connect failed: a code of docs/errors.md, and a message. */
  readonly problem: { readonly code: string; readonly message: string } | undefined;
}

export interface NodeLinks {
  /** Call this first. From then on, links of other nodes are accepted. */
  start(events: NodeLinkEvents): void;
  /**
   * Says with which nodes to keep links: name → address. Replaces the earlier nodes. If a
   * connection fails, it is tried again after growing pauses.
   */
  want(nodes: ReadonlyMap<string, string>): void;
  /**
   * Says whether to dial this wanted node on the channel `files`, too. Default: the links need
   * not be told.
   */
  wantFiles?(name: string, isWanted: boolean): void;
  /**
   * Sends one frame, made of `parts`. Returns false if there is no link or its buffer is full: the
   * frame is dropped. The caller must not change the bytes afterwards. Errors: `message-too-large`.
   */
  send(name: string, channel: NodeChannel, ...parts: readonly Uint8Array[]): boolean;
  states(): readonly NodeLinkState[];
  /** Cuts all links. No event follows, not even `cut`. */
  stop(done: () => void): void;
}

/** One detour for each node to which the link of some channel is relayed. */
export function detoursOf(states: readonly NodeLinkState[]): readonly Detour[] {
  const vias = new Map(states.flatMap(({ name, via }) => (via === undefined ? [] : [[name, via]])));
  return [...vias].map(([to, via]) => ({ to, via }));
}
