/**
 * The answering end of a connection that another tab, or another replica, has opened (session.ts is
 * the other end). It waits for `hello`, says `welcome`, answers pings, and ends when nothing was
 * heard for long. Whether the other side may connect is decided elsewhere. So there are no tokens
 * or rights here.
 */
import {
  encodeMessage, negotiateVersion, OxbowError,
  type Fail, type Hello, type Message, type ReplicaId,
} from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { LinkId, ReplicaOutputs } from '../primitives/outputs.js';
import type { Connection } from './sync-link.js';

export interface GuestOwner {
  /** The greetings are exchanged. From now on the other tab can send and receive data. */
  onLive(guest: Guest): void;
  /** The connection has ended. */
  onGone(guest: Guest): void;
  readonly user: string | null;
}

export interface GuestConfig {
  readonly link: LinkId;
  readonly app: string;
  readonly now: number;
  /** Both ends are replicas, which say `hello` to each other. Nobody says `welcome`. */
  readonly isMutual?: boolean;
  /** See `Welcome.features`. */
  readonly features?: readonly string[];
  readonly out: Pick<ReplicaOutputs, 'send' | 'cut' | 'report'>;
  readonly owner: GuestOwner;
}

export class Guest implements Connection {
  readonly link: LinkId;
  readonly #config: GuestConfig;
  #hello: Hello | undefined;
  #version: number | undefined;
  #heardMs: number;
  #isGone = false;

  constructor(config: GuestConfig) {
    this.link = config.link;
    this.#config = config;
    this.#heardMs = config.now;
  }

  get isLive(): boolean {
    return this.#version !== undefined && !this.#isGone;
  }

  /** See `Hello.sdkVersion`. */
  get sdkVersion(): string | undefined {
    return this.#hello?.sdkVersion;
  }

  get replica(): ReplicaId {
    if (this.#hello === undefined) throw new OxbowError('invariant', 'a guest has sent its hello');
    return this.#hello.replica;
  }

  /** The other side has proved that it has taken this id. */
  rename(replica: ReplicaId): void {
    this.#hello &&= { ...this.#hello, replica };
  }

  get deadlineMs(): number {
    if (this.#isGone) return Infinity;
    return this.#heardMs + (this.isLive ? limits.guestSilentMs : limits.helloTimeoutMs);
  }

  send(message: Message): void {
    if (!this.#isGone) this.#config.out.send(this.link, encodeMessage(message));
  }

  cut(reason: string): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#config.out.cut(this.link, reason);
    this.#config.owner.onGone(this);
  }

  rest(reason: string): void {
    this.cut(reason);
  }

  /** The other side, or the connection itself, has ended the link. */
  closed(): void {
    if (this.#isGone) return;
    this.#isGone = true;
    this.#config.owner.onGone(this);
  }

  tick(now: number): void {
    if (now >= this.deadlineMs) this.cut('nothing was heard for long');
  }

  /**
   * Handles messages about the connection itself. Returns true for messages about data, which the
   * caller must handle.
   */
  onMessage(message: Message, now: number): boolean {
    this.#heardMs = now;
    switch (message.kind) {
      case 'hello':
        this.#onHello(message);
        return false;
      case 'ping':
        this.send({ kind: 'pong' });
        return false;
      case 'pong':
        return false;
      case 'welcome':
        this.refuse(new OxbowError('unexpected-message', 'A replica must not send a welcome.'));
        return false;
      case 'fail':
        if (message.space !== undefined) return this.isLive;
        this.cut(message.code);
        return false;
      default:
        if (!this.isLive) this.refuse(new OxbowError('unexpected-message', `'${message.kind}' before the greeting.`));
        return this.isLive;
    }
  }

  /** Tells the other tab what is wrong, and ends the connection. */
  refuse({ code, message }: OxbowError): void {
    const fail: Fail = { kind: 'fail', code, message: message.slice(0, limits.textCharsMax) };
    this.send(fail);
    this.cut(code);
  }

  #onHello(hello: Hello): void {
    if (this.#hello !== undefined) return;
    const { app, owner, features = [] } = this.#config;
    if (hello.app !== app) {
      return this.refuse(new OxbowError('app-unknown', `This is a replica of '${app}', not of '${hello.app}'.`));
    }
    try {
      this.#version = negotiateVersion(hello.versions);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return this.refuse(error);
    }
    this.#hello = hello;
    const { replica } = hello;
    if (this.#config.isMutual !== true) {
      const { user } = owner;
      this.send({ kind: 'welcome', version: this.#version, replica, user, lists: true, features });
    }
    owner.onLive(this);
  }
}
