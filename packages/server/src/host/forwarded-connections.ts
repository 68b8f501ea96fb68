/**
 * A passed link carries the frames of one client between the front of a node and the leader of a
 * group, on the same node or on another one. Its frames arrive in order. If a frame cannot be sent,
 * the link ends at both sides, so that nobody waits for what was lost.
 */
import type { Hello } from '@oxbow/sdk/protocol';
import type { ServerLink, ServerLinkEvents } from '../drivers/client-links/server-link.js';
import type { PassedId } from '../clients/router/outputs.js';
import type { PassedClient } from './group-host.js';
import type { Claims } from '../clients/outputs.js';
import {
  decodePassed, encodePassed, type PassedFrame, type PassedKind, type PassedOpen,
} from './forwarded-frame.js';

export interface PassedLinksParts {
  /** This node's name. */
  readonly node: string;
  /** The node that leads the group, as far as this one knows. */
  readonly leaderOf: (group: number) => string | undefined;
  /** Passes a client to the group on this node. Undefined: the group is not here. */
  readonly accept: (
    group: number, link: ServerLink, client: PassedClient,
  ) => ServerLinkEvents | undefined;
  /** Sends a frame on the channel `passed`. Returns false if that is not possible. */
  readonly send: (node: string, bytes: Uint8Array) => boolean;
  /** Runs a task in a later turn. */
  readonly soon: (task: () => void) => void;
  /**
   * Called with each frame that a leader sends to the front of this node. This may happen while the
   * front is running, and for links that the front has left.
   */
  readonly told: (id: PassedId, frame: string) => void;
  /** The leader has ended a passed link of this node's front. */
  readonly ended: (id: PassedId) => void;
}

export class PassedLinks {
  readonly #parts: PassedLinksParts;
  /** Passed links of this node's front: to a group here, or to another node. */
  readonly #ours = new Map<PassedId, ServerLinkEvents | string>();
  /** Passed links of other nodes' fronts to groups here: node → number → link. */
  readonly #theirs = new Map<string, Map<number, ServerLinkEvents>>();
  /**
   * `left` and `ended` frames that could not be sent yet. Without them, the other node would keep
   * the link for ever.
   */
  readonly #owed = new Map<string, PassedFrame[]>();

  constructor(parts: PassedLinksParts) {
    this.#parts = parts;
  }

  // For the front of this node.

  open(id: PassedId, group: number, hello: Hello, claims: Claims): void {
    const { node, leaderOf, accept } = this.#parts;
    const leader = leaderOf(group);
    if (leader === undefined) return this.#endLater(id);
    if (leader !== node) {
      this.#ours.set(id, leader);
      const open: PassedOpen = { group, hello, claims };
      return this.#send(leader, id, 'open', JSON.stringify(open));
    }
    const events = accept(group, {
      send: (frame) => this.#parts.told(id, frame),
      close: () => this.#endLater(id),
    }, { hello, claims });
    if (events === undefined) this.#endLater(id);
    else this.#ours.set(id, events);
  }

  say(id: PassedId, frame: string): void {
    const way = this.#ours.get(id);
    if (typeof way === 'string') this.#send(way, id, 'said', frame);
    else way?.received(frame);
  }

  leave(id: PassedId): void {
    const way = this.#ours.get(id);
    this.#ours.delete(id);
    if (typeof way === 'string') this.#bid(way, 'left', id);
    else way?.closed('link-closed');
  }

  /** Call this a few times a second. */
  tick(): void {
    for (const [node, frames] of this.#owed) {
      for (let [first] = frames; first !== undefined; [first] = frames) {
        if (!this.#parts.send(node, encodePassed(first))) break;
        frames.shift();
      }
      if (frames.length === 0) this.#owed.delete(node);
    }
  }

  // For the links between nodes.

  /** Returns false if the frame cannot be read. */
  frame(node: string, bytes: Uint8Array): boolean {
    const frame = decodePassed(bytes);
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
    const { group, hello, claims } = JSON.parse(text) as PassedOpen;
    const events = this.#parts.accept(group, {
      send: (frame) => this.#answer(node, id, frame),
      close: () => {
        this.#theirs.get(node)?.delete(id);
        this.#bid(node, 'ended', id);
      },
    }, { hello, claims });
    if (events === undefined) return this.#bid(node, 'ended', id);
    const theirs = this.#theirs.get(node) ?? new Map<number, ServerLinkEvents>();
    this.#theirs.set(node, theirs.set(id, events));
  }

  /** A frame that cannot be sent ends the link. */
  #answer(node: string, id: number, text: string): void {
    if (this.#parts.send(node, encodePassed({ kind: 'told', id, text }))) return;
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
    else if (!this.#parts.send(node, encodePassed(frame))) this.#owed.set(node, [frame]);
  }

  #endTheirs(node: string, id: number): void {
    const theirs = this.#theirs.get(node);
    const events = theirs?.get(id);
    theirs?.delete(id);
    events?.closed('link-closed');
  }

  #send(node: string, id: PassedId, kind: PassedKind, text: string): void {
    if (this.#parts.send(node, encodePassed({ kind, id, text }))) return;
    this.#bid(node, 'left', id);
    this.#endLater(id);
  }

  #endLater(id: PassedId): void {
    this.#parts.soon(() => this.#end(id));
  }

  #end(id: PassedId): void {
    this.#ours.delete(id);
    this.#parts.ended(id);
  }
}
