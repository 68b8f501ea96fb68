/**
 * All connections of a replica to servers. A *session* (session.ts) keeps up one connection over
 * one transport, such as a WebSocket, and signs in with one replica id. Usually there is one
 * session for each transport. There are more if some spaces had to change their replica id
 * (replica/identity/identity.ts).
 */
import type { ReplicaId } from '../../protocol/index.js';
import { flatMapped } from '../primitives/flat-mapped.js';
import type { LinkId } from '../primitives/outputs.js';
import {
  Session, type LinkHealth, type SessionConfig, type SessionOwner, type Way,
} from './session.js';

export interface SessionPoolConfig {
  readonly transports: readonly Way[];
  readonly app: { readonly name: string; readonly version: number };
  readonly out: SessionConfig['out'];
  readonly owner: SessionOwner;
  readonly random: () => number;
  readonly nextNumber: () => number;
}

export class SessionPool {
  readonly config: SessionPoolConfig;
  #sessions: Session[] = [];
  #aside: Session[] = [];
  #isOnline = false;
  /** Which transports are in use at present. */
  #isUsed: (transport: number) => boolean = () => true;

  constructor(config: SessionPoolConfig) {
    this.config = config;
  }

  get isOnline(): boolean {
    return this.#isOnline;
  }

  get all(): readonly Session[] {
    return this.#sessions;
  }

  /** Sessions that carry no spaces. An extension begins and ends them. */
  get aside(): readonly Session[] {
    return this.#aside;
  }

  get withAside(): readonly Session[] {
    return this.#aside.length === 0 ? this.#sessions : [...this.#sessions, ...this.#aside];
  }

  get deadlineMs(): number {
    let next = Infinity;
    for (const { deadlineMs = Infinity, slices } of this.withAside) {
      next = Math.min(next, deadlineMs, slices.deadlineMs);
    }
    return next;
  }

  /**
   * Sessions of one transport speak for each other about spaces without a leader. Otherwise a link
   * that does not carry such a space would make it look online.
   */
  health(of?: ReplicaId): readonly LinkHealth[] {
    const sessions = this.#sessions.filter(({ replica }) => of === undefined || replica === of);
    return sessions.map(({ health, transport }) => {
      const leaderless = flatMapped(sessions, (one) =>
        (one.transport === transport ? one.leaderless.keys() : []));
      return leaderless.length > 0 ? { ...health, leaderless } : health;
    });
  }

  byLink(link: LinkId): Session | undefined {
    return this.withAside.find((session) => session.link === link);
  }

  goOnline(now: number): void {
    this.#isOnline = true;
    this.hurry(now);
  }

  goOffline(): void {
    this.#isOnline = false;
    for (const session of this.withAside) session.goOffline();
  }

  hurry(now: number): void {
    if (this.#isOnline) for (const session of this.withAside) session.hurry(now);
  }

  /** Something waits to be sent under that replica id, so its sessions should connect soon. */
  wanted(replica: ReplicaId, now: number): void {
    for (const session of this.#sessions) if (session.replica === replica) session.wanted(now);
  }

  tick(now: number): void {
    for (const session of this.withAside) {
      session.tick(now);
      session.slices.tick(now);
    }
  }

  ensure(replica: ReplicaId, now: number): void {
    const { transports, ...config } = this.config;
    transports.forEach((way, transport) => {
      const isThis = (one: Session): boolean =>
        one.replica === replica && one.transport === transport;
      if (!this.#isUsed(transport) || this.#sessions.some(isThis)) return;
      const session = new Session({ ...config, way, transport, replica });
      this.#sessions = [...this.#sessions, session];
      if (this.#isOnline) session.hurry(now);
    });
  }

  /**
   * Ends all connections over other transports than these. Call `ensure` to connect over those that
   * are used from now on.
   */
  use(isUsed: (transport: number) => boolean): void {
    this.#isUsed = isUsed;
    this.#keep(({ transport }) => isUsed(transport));
  }

  /** Ends the sessions of replica ids that no space uses any more. */
  keepOnly(used: ReadonlySet<ReplicaId>): void {
    this.#keep(({ replica }) => used.has(replica));
  }

  addAside(session: Session, now: number): void {
    this.#aside.push(session);
    session.hurry(now);
  }

  endAside(session: Session): void {
    session.goOffline();
    this.#aside = this.#aside.filter((one) => one !== session);
  }

  #keep(isKept: (session: Session) => boolean): void {
    for (const session of this.#sessions) if (!isKept(session)) session.goOffline();
    this.#sessions = this.#sessions.filter(isKept);
  }
}
