/**
 * Checks from time to time that all servers of a cluster have the same data. They apply the same
 * log, so their data must be equal. But a bug, a faulty disk or a wrong bit in memory can change
 * the data of one server, and nothing else would ever notice (Chandra et al., "Paxos Made Live",
 * 2007, §6.2; etcd's corruption check).
 *
 * The leader writes an entry into the log. At exactly that position in the log, each server
 * calculates a checksum of its data (the digest), and sends it to the leader. If a majority has the
 * same digest, that one is right, and every server with a different one replaces its data. If there
 * is no such majority, no data is changed, and an operator must decide.
 */
import type { MemberId } from '../paxos/data/ballot.js';
import { quorumSize, type Configuration } from '../paxos/data/configuration.js';
import type { CheckLimits } from './limits.js';

export type CheckMessage =
  /** Sent to the leader. `hex` is the digest, or null if the data cannot be read. */
  | { readonly kind: 'state-digest'; readonly slot: number; readonly hex: string | null }
  /** Sent by the leader: the digest that a majority of the servers has. */
  | { readonly kind: 'state-verdict'; readonly slot: number; readonly hex: string };

export interface CheckOutputs {
  /**
   * Writes the entry that starts a comparison into the log (`encodeCheckEntry`). The log may refuse
   * it.
   */
  propose(): void;
  /**
   * Calculates the digest of this server's data at this slot, that is, this position in the log
   * (`sharedDigest` of `StateStore.exportAt`). The host then calls `digested`.
   */
  takeDigest(slot: number): void;
  send(to: MemberId, message: CheckMessage): void;
  /**
   * Called if this server's data is wrong or cannot be read. The host must replace it by a copy
   * from the server `from`. If this server is the leader, it must first let another one take over.
   */
  diverged(from: MemberId): void;
  log(
    level: 'debug' | 'info' | 'error', event: string, fields: Readonly<Record<string, unknown>>,
  ): void;
}

/** One comparison of the data of all servers. Only the leader has this object. */
interface Round {
  readonly slot: number;
  readonly startedAt: number;
  readonly digests: Map<MemberId, string | null>;
}

export interface CheckConfig {
  readonly self: MemberId;
  readonly limits: CheckLimits;
}

export class StateCheck {
  readonly #config: CheckConfig;
  readonly #outputs: CheckOutputs;
  #configuration: Configuration | undefined;
  #leader: MemberId | undefined;
  #round: Round | undefined;
  /** This server's digest from the last comparison. Undefined if there is none yet. */
  #own: { readonly slot: number; readonly hex: string | null } | undefined;
  #nextAt: number | undefined;
  #isDisputed = false;

  constructor(config: CheckConfig, outputs: CheckOutputs) {
    this.#config = config;
    this.#outputs = outputs;
  }

  /**
   * True if the data of some servers differ and no majority has had the same digest since. The
   * status of the cluster shows this as `disputed`. The servers still accept clients. Otherwise a
   * cluster of two servers would stop completely.
   */
  get isDisputed(): boolean {
    return this.#isDisputed;
  }

  configured(configuration: Configuration): void {
    this.#configuration = configuration;
  }

  /**
   * Call this when another server has become the leader. `leader` is undefined if none is known.
   */
  led(leader: MemberId | undefined, now: number): void {
    this.#leader = leader;
    this.#round = undefined;
    this.#nextAt = this.#isLeading ? now + this.#config.limits.firstMs : undefined;
  }

  /** Call this when the entry that starts a comparison is in the log of a majority. */
  chosen(slot: number, now: number): void {
    if (this.#isLeading) {
      this.#round = { slot, startedAt: now, digests: new Map() };
      this.#nextAt = now + this.#config.limits.everyMs;
    }
    this.#outputs.takeDigest(slot);
  }

  /**
   * Call this with the digest that `takeDigest` has calculated, or undefined if the data cannot be
   * read. Do not call it if the database answers `slot-passed`.
   */
  digested(slot: number, hex: string | undefined, now: number): void {
    this.#own = { slot, hex: hex ?? null };
    if (this.#isLeading) this.#count(this.#config.self, slot, hex ?? null, now);
    else if (this.#leader !== undefined) {
      this.#outputs.send(this.#leader, { kind: 'state-digest', slot, hex: hex ?? null });
    }
  }

  received(from: MemberId, message: CheckMessage, now: number): void {
    if (message.kind === 'state-digest') this.#count(from, message.slot, message.hex, now);
    else if (from === this.#leader) this.#onVerdict(from, message.slot, message.hex);
  }

  /** Call this when this server's data was replaced. Its last digest is then no longer valid. */
  replaced(): void {
    this.#own = undefined;
  }

  tick(now: number): void {
    if (this.#round !== undefined && now - this.#round.startedAt >= this.#config.limits.answerMs) {
      this.#judge(this.#round, true);
      this.#round = undefined;
    }
    if (this.#nextAt === undefined || now < this.#nextAt || this.#round !== undefined) return;
    this.#nextAt = now + this.#config.limits.everyMs;
    this.#outputs.propose();
  }

  get #isLeading(): boolean {
    return this.#leader === this.#config.self;
  }

  #count(from: MemberId, slot: number, hex: string | null, now: number): void {
    const round = this.#round;
    if (round === undefined || round.slot !== slot || !this.#isMember(from)) return;
    round.digests.set(from, hex);
    const isAll = this.#members().every((member) => round.digests.has(member));
    this.#judge(round, isAll);
    if (!isAll) return;
    this.#outputs.log('debug', 'state-checked', { slot, tookMs: now - round.startedAt });
    this.#round = undefined;
  }

  /**
   * Called for each new digest. As soon as a majority has the same one, each server with a
   * different digest is told that its data is wrong. This includes servers that answer later.
   */
  #judge({ slot, digests }: Round, isLast: boolean): void {
    const right = this.#rightDigest(digests);
    if (right === undefined) {
      const known = new Set([...digests.values()].filter((hex) => hex !== null));
      // If some servers did not answer, this does not mean that the data differs.
      if (!isLast || known.size < 2) return;
      this.#isDisputed = true;
      this.#outputs.log('error', 'state-disputed', { slot, digests: Object.fromEntries(digests) });
      return;
    }
    this.#isDisputed = false;
    for (const [member, hex] of digests) {
      if (hex === right) continue;
      // Tell each server only once.
      digests.set(member, right);
      this.#outputs.log('error', 'state-diverged', { slot, member, found: hex, right });
      if (member !== this.#config.self) {
        this.#outputs.send(member, { kind: 'state-verdict', slot, hex: right });
        continue;
      }
      this.#own = undefined;
      const healthy = [...digests].find(([other, theirs]) =>
        other !== member && theirs === right);
      if (healthy !== undefined) this.#outputs.diverged(healthy[0]);
    }
  }

  #onVerdict(from: MemberId, slot: number, right: string): void {
    // Nothing is wrong if this server has the same digest as the majority, or if its data was
    // replaced meanwhile.
    if (this.#own?.slot !== slot || this.#own.hex === right) return;
    this.#outputs.log('error', 'state-diverged', {
      slot, member: this.#config.self, found: this.#own.hex, right,
    });
    this.#own = undefined;
    this.#outputs.diverged(from);
  }

  /** Returns the digest that a majority of the voters has, or undefined. */
  #rightDigest(digests: ReadonlyMap<MemberId, string | null>): string | undefined {
    const configuration = this.#configuration;
    if (configuration === undefined) return undefined;
    const votes = new Map<string, number>();
    for (const { id } of configuration.voters) {
      const hex = digests.get(id);
      if (hex === undefined || hex === null) continue;
      const count = (votes.get(hex) ?? 0) + 1;
      votes.set(hex, count);
      if (count >= quorumSize(configuration)) return hex;
    }
    return undefined;
  }

  #members(): readonly MemberId[] {
    const { voters = [], learners = [] } = this.#configuration ?? {};
    return [...voters, ...learners].map(({ id }) => id);
  }

  #isMember(id: MemberId): boolean {
    return this.#members().includes(id);
  }
}
