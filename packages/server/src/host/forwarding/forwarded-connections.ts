/**
 * A forwarded connection carries the frames of one client between the router of a node and the
 * leader of a group, on the same node or on another one. Its frames arrive in order. If a frame
 * cannot be sent, the link ends at both sides, so that nobody waits for what was lost.
 */
import { exactJson, type Hello } from '@oxbow/sdk/internal';
import type { ServerLink, ServerLinkEvents } from '../../drivers/client-links/server-link.js';
import type { ForwardedId } from '../../clients/router/outputs.js';
import type { ForwardedClient } from '../loop/group-host.js';
import type { Claims } from '../../clients/outputs.js';
import { packRights, unpackRights } from '../../clients/rights.js';
import {
  decodeForwarded, encodeForwarded, type ForwardedFrame, type ForwardedKind, type ForwardedOpen,
} from './forwarded-frame.js';

export interface ForwardedConnectionsParts {
  /** This node's name. */
  readonly node: string;
  /** The node that leads the group, as far as this one knows. */
  readonly leaderOf: (group: number) => string | undefined;
  /** Passes a client to the group on this node. Undefined: the group is not here. */
  readonly accept: (
    group: number, link: ServerLink, client: ForwardedClient,
  ) => ServerLinkEvents | undefined;
  /** Sends a frame on the channel `passed`. Returns false if that is not possible. */
  readonly send: (node: string, bytes: Uint8Array) => boolean;
  /** Runs a task in a later turn. */
  readonly soon: (task: () => void) => void;
  /**
   * Called with each frame that a leader sends to the router of this node. This may happen while
   * the router is running, and for links that the router has left.
   */
  readonly told: (id: ForwardedId, frame: string) => void;
  /** The leader has ended a forwarded connection of this node's router. */
  readonly ended: (id: ForwardedId) => void;
}

export class ForwardedConnections {
  readonly #parts: ForwardedConnectionsParts;
  /** Forwarded links of this node's router: to a group here, or to another node. */
  readonly #ours = new Map<ForwardedId, ServerLinkEvents | string>();
  /** Forwarded links of other nodes' routers to groups here: node → number → link. */
  readonly #theirs = new Map<string, Map<number, ServerLinkEvents>>();
  /**
   * `left` and `ended` frames that could not be sent yet. Without them, the other node would keep
   * the link for ever.
   */
  readonly #owed = new Map<string, ForwardedFrame[]>();

  constructor(parts: ForwardedConnectionsParts) {
    this.#parts = parts;
  }

  // For the router of this node.

  open(id: ForwardedId, group: number, hello: Hello, claims: Claims): void {
    const { node, leaderOf, accept } = this.#parts;
    const leader = leaderOf(group);
    if (leader === undefined) return this.#endLater(id);
    if (leader !== node) {
      this.#ours.set(id, leader);
      const packed = { ...claims, spaces: packRights(claims.spaces) };
      const open: ForwardedOpen = { group, hello, claims: packed };
      return this.#send(leader, id, 'open', JSON.stringify(open));
    }
    const events = accept(group, {
      send: (frame) => this.#parts.told(id, frame),
      close: () => this.#endLater(id),
    }, { hello, claims });
    if (events === undefined) this.#endLater(id);
    else this.#ours.set(id, events);
  }

  say(id: ForwardedId, frame: string): void {
    const way = this.#ours.get(id);
    if (typeof way === 'string') this.#send(way, id, 'said', frame);
    else way?.received(frame);
  }

  leave(id: ForwardedId): void {
    const way = this.#ours.get(id);
    this.#ours.delete(id);
    if (typeof way === 'string') this.#bid(way, 'left', id);
    else way?.closed('link-closed');
  }

  /** Call this a few times a second. */
  tick(): void {
    for (const [node, frames] of this.#owed) {
      for (let [first] = frames; first !== undefined; [first] = frames) {
        if (!this.#parts.send(node, encodeForwarded(first))) break;
        frames.shift();
      }
      if (frames.length === 0) this.#owed.delete(node);
    }
  }

  // For the links between nodes.

  /** Returns false if the frame cannot be read. */
  frame(node: string, bytes: Uint8Array): boolean {
    const frame = decodeForwarded(bytes);
    if (frame === undefined) return false;
    const { kind, id, text } = frame;
    const theirs = this.#theirs.get(node);
    switch (kind) {
      case 'open':
        this.#openTheirs(node, id, text);
        return true;
      case 'said':
        theirs?.get(id)?.received(text);
        return true;
      case 'left':
        this.#endTheirs(node, id);
        return true;
      case 'told':
        if (this.#ours.get(id) === node) this.#parts.told(id, text);
        return true;
      case 'ended':
        if (this.#ours.get(id) === node) this.#end(id);
        return true;
    }
  }

  cut(node: string): void {
    for (const [id, way] of [...this.#ours]) if (way === node) this.#end(id);
    for (const id of [...this.#theirs.get(node)?.keys() ?? []]) this.#endTheirs(node, id);
    this.#theirs.delete(node);
    this.#owed.delete(node);
  }

  #openTheirs(node: string, id: number, text: string): void {
    // reason: the node has proven that it belongs to the cluster.
    const { group, hello, claims } = exactJson(text) as ForwardedOpen;
    const events = this.#parts.accept(group, {
      send: (frame) => this.#answer(node, id, frame),
      close: () => {
        this.#theirs.get(node)?.delete(id);
        this.#bid(node, 'ended', id);
      },
    }, { hello, claims: { ...claims, spaces: unpackRights(claims.spaces) } });
    if (events === undefined) return this.#bid(node, 'ended', id);
    const theirs = this.#theirs.get(node) ?? new Map<number, ServerLinkEvents>();
    this.#theirs.set(node, theirs.set(id, events));
  }

  /** A frame that cannot be sent ends the link. */
  #answer(node: string, id: number, text: string): void {
    if (this.#parts.send(node, encodeForwarded({ kind: 'told', id, text }))) return;
    this.#parts.soon(() => this.#endTheirs(node, id));
    this.#bid(node, 'ended', id);
  }

  /**
   * Sends the last frame of a link. If that is not possible now, `tick` sends it later. Such frames
   * never overtake each other.
   */
  #bid(node: string, kind: 'left' | 'ended', id: number): void {
    const frame = { kind, id, text: '' };
    const owed = this.#owed.get(node);
    if (owed !== undefined) owed.push(frame);
    else if (!this.#parts.send(node, encodeForwarded(frame))) this.#owed.set(node, [frame]);
  }

  #endTheirs(node: string, id: number): void {
    const theirs = this.#theirs.get(node);
    const events = theirs?.get(id);
    theirs?.delete(id);
    events?.closed('link-closed');
  }

  #send(node: string, id: ForwardedId, kind: ForwardedKind, text: string): void {
    if (this.#parts.send(node, encodeForwarded({ kind, id, text }))) return;
    this.#bid(node, 'left', id);
    this.#endLater(id);
  }

  #endLater(id: ForwardedId): void {
    this.#parts.soon(() => this.#end(id));
  }

  #end(id: ForwardedId): void {
    this.#ours.delete(id);
    this.#parts.ended(id);
  }
}
