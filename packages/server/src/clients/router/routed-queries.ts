/**
 * The named queries that a router has passed on for one client. A client waits for answers as long
 * as its link lives, so the router must know which queries to end when a leader is lost. It also
 * keeps the first frames for a leader until the welcome says whether that leader knows queries.
 */
import {
  decodeQuery, decodeUnquery, encodeAnswer, idEndedBy, QUERIES, QUERIES_PER_LINK_MAX,
  TOO_MANY_QUERIES, type QueryRefusal, type SpaceId,
} from '@oxbow/sdk/internal';

export interface QueryWays {
  /**
   * Connects to the leader of the group, and returns what it has announced. `awaited`: its welcome
   * is on its way. Undefined: there is no leader.
   */
  reach(group: number): readonly string[] | 'awaited' | undefined;
  toLeader(group: number, frame: string): void;
  toClient(frame: string): void;
}

interface Routed {
  readonly space: SpaceId;
  readonly group: number;
  /** The frame, while it waits for the leader's welcome. */
  kept: string | undefined;
}

const KEPT_CHARS_MAX = 512 * 1_024;
const NO_LEADER = {
  code: 'not-leader', message: 'The space has a new leader, or none. Try again.', isPassing: true,
};
/** In a rolling upgrade, the leader will soon be another one. */
const OUTDATED = {
  code: 'server-outdated', isPassing: true,
  message: 'The server that leads this space runs an app without queries. Deploy the app there, too.',
};

export class RoutedQueries {
  readonly #ways: QueryWays;
  readonly #open = new Map<number, Routed>();
  #keptChars = 0;

  constructor(ways: QueryWays) {
    this.#ways = ways;
  }

  has(group: number): boolean {
    for (const query of this.#open.values()) if (query.group === group) return true;
    return false;
  }

  /** Errors: `bad-message`, `message-too-large`. */
  onQuery(frame: string, groupOf: (space: SpaceId) => number): void {
    const [id, { space }] = decodeQuery(frame);
    if (this.#open.has(id)) return;
    if (this.#open.size >= QUERIES_PER_LINK_MAX) return this.#refuse(id, space, TOO_MANY_QUERIES);
    const query = { space, group: groupOf(space), kept: undefined };
    this.#open.set(id, query);
    this.#pass(id, query, frame);
  }

  #pass(id: number, query: Routed, frame: string): void {
    const features = this.#ways.reach(query.group);
    if (features === 'awaited' && this.#keptChars < KEPT_CHARS_MAX) {
      query.kept = frame;
      this.#keptChars += frame.length;
    } else if (features === 'awaited' || features === undefined) this.#refuse(id, query.space, NO_LEADER);
    else if (features.includes(QUERIES)) this.#ways.toLeader(query.group, frame);
    else this.#refuse(id, query.space, OUTDATED);
  }

  /** Errors: `bad-message`, `message-too-large`. */
  onUnquery(frame: string): void {
    const id = decodeUnquery(frame);
    const query = this.#open.get(id);
    if (query !== undefined && query.kept === undefined) this.#ways.toLeader(query.group, frame);
    this.#forget(id);
  }

  onWelcome(group: number): void {
    for (const [id, query] of this.#open) {
      const frame = query.kept;
      if (query.group !== group || frame === undefined) continue;
      query.kept = undefined;
      this.#keptChars -= frame.length;
      this.#pass(id, query, frame);
    }
  }

  onAnswer(frame: string): void {
    const id = idEndedBy(frame);
    if (id !== undefined) this.#forget(id);
  }

  /** The connection to the leader of the group has ended. */
  lost(group: number): void {
    for (const [id, query] of this.#open) {
      if (query.group === group) this.#refuse(id, query.space, NO_LEADER);
    }
  }

  #refuse(id: number, space: SpaceId, why: QueryRefusal): void {
    this.#forget(id);
    this.#ways.toClient(encodeAnswer(id, space, { ...why, ends: true }));
  }

  #forget(id: number): void {
    this.#keptChars -= this.#open.get(id)?.kept?.length ?? 0;
    this.#open.delete(id);
  }
}
