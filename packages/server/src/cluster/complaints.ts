/**
 * Moves the lead away from a node that clients cannot reach, for example because its proxy is down.
 * The other nodes still hear that leader, so no election begins. Only the clients notice.
 *
 * 1. A client that was redirected in vain says so in its next `hello`. The follower checks the
 *    token, and tells the other nodes the age of its latest complaint (`Position`).
 * 2. The leader hands over to that follower if complaints have come for a while, and no client has
 *    sent it anything for longer. So one client with a bad network cannot move a busy leader.
 * 3. It does so at most once a minute.
 */
import { limits as protocolLimits } from '@oxbow/sdk/internal';
import type { MemberId } from '../paxos/data/ballot.js';

/** A proxy that restarts is back within this time. */
const COMPLAINING_MS = 5_000;
/** Even an idle client sends a ping within this time. */
const UNHEARD_MS = protocolLimits.pingIntervalMs + 5_000;
/** On a quiet link, it answers a ping within this time. */
const QUIET_UNHEARD_MS = protocolLimits.serverPingMs + 5_000;
const LONG_TURN_MS = 1_000;
const HAND_OVER_PAUSE_MS = 60_000;
/** A client that still looks for the leader complains again within this time. */
const VALID_MS = protocolLimits.reconnectMsMax + protocolLimits.connectTimeoutMs;

/** Complaints without a gap of `VALID_MS` between them. */
interface Series {
  readonly firstMs: number;
  readonly lastMs: number;
  /** The follower that has heard the last one. */
  readonly follower: MemberId;
}

export class Complaints {
  /** When a client last complained to this node about the present leader. */
  #complainedMs = -Infinity;
  #series: Series | undefined;
  #clientHeardMs = 0;
  /** After this silence, the clients that were heard until then must have lost the leader. */
  #unheardMs = UNHEARD_MS;
  #changedMs = -Infinity;
  #handedOverMs = -Infinity;
  /**
   * True if clients had complained here about the former leader. If this node leads now, it may be
   * the only one that they reach.
   */
  wasCalled = false;

  /** Complaints about the former leader say nothing about the new one. */
  leaderChanged(now: number): void {
    // Between two leaders, a node may know none for a moment.
    const isElection = now - this.#changedMs < VALID_MS;
    this.wasCalled = this.ageMs(now) !== undefined || (this.wasCalled && isElection);
    this.#changedMs = now;
    this.#complainedMs = -Infinity;
    this.#series = undefined;
    this.#clientHeardMs = now;
  }

  // On a follower.

  /** A client with a valid token could not reach the present leader. */
  complained(now: number): void {
    this.#complainedMs = now;
  }

  /** The age of the latest complaint, for the other nodes. Undefined: there is no recent one. */
  ageMs(now: number): number | undefined {
    const ageMs = now - this.#complainedMs;
    return ageMs < VALID_MS ? ageMs : undefined;
  }

  // On the leader.

  clientHeard(now: number, isQuiet = false): void {
    const leftMs = this.#clientHeardMs + this.#unheardMs - now;
    this.#unheardMs = Math.max(leftMs, isQuiet ? QUIET_UNHEARD_MS : UNHEARD_MS);
    this.#clientHeardMs = now;
  }

  /** The leader was in a long turn. Clients complain about that, too, but it passes. */
  stalled(ms: number, now: number): void {
    if (ms >= LONG_TURN_MS) this.#clientHeardMs = Math.min(now, this.#clientHeardMs + ms);
  }

  /** A follower has reported its `ageMs`. It repeats this a few times a second. */
  reported(follower: MemberId, ageMs: number, now: number): void {
    const lastMs = now - ageMs;
    const series = this.#series;
    if (series !== undefined && lastMs <= series.lastMs) return;
    const goesOn = series !== undefined && lastMs - series.lastMs < VALID_MS;
    this.#series = { firstMs: goesOn ? series.firstMs : lastMs, lastMs, follower };
  }

  /** True if complaints have come for a while, and may go on. */
  areLasting(now: number): boolean {
    const { firstMs = 0, lastMs = 0 } = this.#series ?? {};
    return lastMs - firstMs >= COMPLAINING_MS && now - lastMs < VALID_MS;
  }

  /**
   * Calls `handOver` if a follower should lead. It returns false if that follower cannot lead now.
   * Then complaints must come for a while again.
   */
  tick(now: number, handOver: (to: MemberId) => boolean): void {
    if (this.#series === undefined || !this.areLasting(now)) return;
    const { lastMs, follower } = this.#series;
    // A client that was heard after the last complaint may be the one that had complained.
    if (now - this.#clientHeardMs < this.#unheardMs || lastMs < this.#clientHeardMs) return;
    if (now - this.#handedOverMs < HAND_OVER_PAUSE_MS) return;
    this.#series = { firstMs: lastMs, lastMs, follower };
    if (handOver(follower)) this.#handedOverMs = now;
  }
}
