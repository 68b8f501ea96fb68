/**
 * The group's part of one peer link: the greeting, and the tunnels that carry the server's protocol
 * between a member and the primary (frames.ts has the messages).
 *
 *   member                        primary
 *     │◄─────────── greet ──────────►│   a stranger learns nothing from the tag
 *     │◄────────── serving ──────────│   signed, so no secret goes to anybody else
 *     │──────────── enter ──────────►│
 *     │◄───── admitted, refused ─────│   only admitted devices reach the server
 *     │◄───── open, data, close ────►│
 *
 * A device may found, join or take over while its links are open. So `keepUp` compares what was
 * said with what holds now, and says the difference.
 */
import { OxbowError, type LinkBinding, type SignatureCheck } from '../../../protocol/index.js';
import {
  decodeGroupMessage, encodeGroupMessage, type Enter, type GroupMessage, type Serving,
} from './frames.js';
import type { GroupRecord } from './record.js';
import { deviceOf, hashOf } from './secrets.js';

/** One end of a connection to the server. */
export interface TunnelEnd {
  send(frame: string): void;
  close(): void;
}

/** The server on this device, while it admits members. Another object after each start. */
export interface Door {
  readonly history: string;
  sign(text: string): string;
  /** Uses the invitation, if there is one. `done` gets the reason for a refusal. */
  admit(enter: Enter, done: (refusal: OxbowError | undefined) => void): void;
  /** A text that changes with the rights of the device. Undefined: it is no member. */
  rightsOf(device: string): string | undefined;
  /** Connects a client, and returns the server's end. */
  accept(client: TunnelEnd): TunnelEnd;
}

export interface GroupLinkOwner {
  readonly record: GroupRecord | undefined;
  readonly door: Door | undefined;
  /** The primary has answered our `enter`. */
  answered(serving: Serving, refusal: OxbowError | undefined): void;
}

export interface GroupLinkOutputs {
  send(frame: string): void;
  /** Ends the link if the signature is not valid. Later frames wait. */
  check(check: SignatureCheck, then: () => void): void;
}

export class GroupLink {
  readonly #owner: GroupLinkOwner;
  readonly #binding: LinkBinding;
  readonly #out: GroupLinkOutputs;
  readonly #tunnels = new Map<number, TunnelEnd>();
  #lastTunnel = 0;
  /** The key for which we have greeted. */
  #key: string | undefined;
  #theirTag: string | undefined;
  #isOfGroup = false;

  // If the other side is the primary:
  #serving: Serving | undefined;
  #entered: Enter | undefined;
  #isAdmitted = false;

  // If we are the primary:
  #door: Door | undefined;
  #guest: { readonly device: string; rights: string | undefined } | undefined;
  #isAdmitting = false;
  /** Only the newest `enter` waits for the one before it. */
  #nextEnter: Enter | undefined;

  constructor(owner: GroupLinkOwner, binding: LinkBinding, out: GroupLinkOutputs) {
    this.#owner = owner;
    this.#binding = binding;
    this.#out = out;
  }

  /** The other side knows the group's public key. So does anybody who has seen an invitation. */
  get isOfGroup(): boolean {
    return this.#isOfGroup;
  }

  /** The other side is the primary that we follow, and has admitted us. */
  get isToPrimary(): boolean {
    return this.#isAdmitted;
  }

  /** On the primary: the device on the other side, once it is admitted. */
  get device(): string | undefined {
    return this.#guest?.device;
  }

  say(message: GroupMessage): void {
    this.#out.send(encodeGroupMessage(message));
  }

  /** Call it when the record, the door or the members have changed. */
  keepUp(): void {
    const { record } = this.#owner;
    if (record?.key !== this.#key) {
      this.#key = record?.key;
      this.#startOver();
      const { here, there } = this.#binding;
      this.say({ kind: 'greet', tag: record === undefined ? '' : tagOf(record.key, here, there) });
    }
    if (record === undefined || !this.#isOfGroup) return;
    this.#keepUpAsPrimary(record);
    this.#keepUpAsMember(record);
  }

  /** Errors: `bad-frame`. */
  frame(text: string): void {
    const message = decodeGroupMessage(text);
    if (message?.kind === 'greet') {
      this.#theirTag = message.tag;
      this.#startOver();
      return this.keepUp();
    }
    if (message === undefined || !this.#isOfGroup) return;
    switch (message.kind) {
      case 'data':
        return this.#tunnels.get(message.tunnel)?.send(message.frame);
      case 'serving':
        return this.#onServing(message);
      case 'stopped':
        this.#serving = undefined;
        return this.keepUp();
      case 'enter':
        return this.#onEnter(message);
      case 'admitted':
        return this.#onAnswer(undefined);
      case 'refused':
        return this.#onAnswer(new OxbowError(message.code, message.message));
      case 'open':
        return this.#onOpen(message.tunnel);
      case 'close':
        return this.#take(message.tunnel)?.close();
    }
  }

  /** Connects our replica with the primary, and returns the primary's end. */
  open(client: TunnelEnd): TunnelEnd {
    const tunnel = ++this.#lastTunnel;
    this.#tunnels.set(tunnel, client);
    this.say({ kind: 'open', tunnel });
    return this.#farEnd(tunnel);
  }

  /** The peer link has ended. */
  gone(): void {
    this.#theirTag = undefined;
    this.#startOver();
  }

  /** One side is in another group now, so nothing that was said counts any more. */
  #startOver(): void {
    const { here, there } = this.#binding;
    this.#isOfGroup = this.#key !== undefined && this.#theirTag === tagOf(this.#key, there, here);
    this.#serving = this.#entered = this.#door = this.#guest = this.#nextEnter = undefined;
    this.#isAdmitted = false;
    this.#closeTunnels();
  }

  // ---- as a member

  #onServing(serving: Serving): void {
    const key = this.#key;
    if (key === undefined) return;
    const { here, there } = this.#binding;
    const text = signableServing(serving, there, here);
    this.#out.check({ key, text, signature: serving.signature }, () => {
      if (key !== this.#key) return;
      this.#leavePrimary();
      this.#serving = serving;
      this.keepUp();
    });
  }

  #keepUpAsMember(record: GroupRecord): void {
    const serving = this.#serving;
    if (serving === undefined || !follows(record, serving.history)) return this.#leavePrimary();
    const { user, secret, invitation } = record;
    if (this.#entered !== undefined && this.#entered.invitation === invitation) return;
    this.#entered = { kind: 'enter', user, secret, invitation };
    this.say(this.#entered);
  }

  #onAnswer(refusal: OxbowError | undefined): void {
    if (this.#serving === undefined || this.#entered === undefined) return;
    this.#isAdmitted = refusal === undefined;
    this.#owner.answered(this.#serving, refusal);
  }

  #leavePrimary(): void {
    if (this.#entered === undefined) return;
    this.#entered = undefined;
    this.#isAdmitted = false;
    this.#closeTunnels();
  }

  // ---- as the primary

  #keepUpAsPrimary({ user }: GroupRecord): void {
    const { door } = this.#owner;
    if (door !== this.#door) {
      this.#door = door;
      this.#guest = this.#nextEnter = undefined;
      this.#closeTunnels();
      if (door === undefined) return this.say({ kind: 'stopped' });
      const { history } = door;
      const { here, there } = this.#binding;
      const signature = door.sign(signableServing({ user, history }, here, there));
      this.say({ kind: 'serving', user, history, signature });
    }
    const guest = this.#guest;
    const rights = guest && door?.rightsOf(guest.device);
    if (guest === undefined || rights === guest.rights) return;
    // The server checks the rights once for each connection. The member connects again by itself.
    guest.rights = rights;
    this.#closeTunnels();
    if (rights === undefined) this.#refuse(removed());
  }

  #onEnter(enter: Enter): void {
    const door = this.#door;
    if (door === undefined) return;
    if (this.#isAdmitting) {
      this.#nextEnter = enter;
      return;
    }
    this.#isAdmitting = true;
    door.admit(enter, (refusal) => {
      const next = this.#nextEnter;
      this.#nextEnter = undefined;
      this.#isAdmitting = false;
      if (door === this.#door) this.#answer(door, deviceOf(enter.secret), refusal);
      if (next !== undefined) this.#onEnter(next);
    });
  }

  #answer(door: Door, device: string, refusal: OxbowError | undefined): void {
    const rights = door.rightsOf(device);
    if (refusal !== undefined || rights === undefined) return this.#refuse(refusal ?? removed());
    // Otherwise a tunnel could outlast the rights with which it was opened.
    if (device !== this.#guest?.device || rights !== this.#guest.rights) this.#closeTunnels();
    this.#guest = { device, rights };
    this.say({ kind: 'admitted' });
  }

  #refuse({ code, message }: OxbowError): void {
    this.#guest = undefined;
    this.say({ kind: 'refused', code, message });
    this.#closeTunnels();
  }

  #onOpen(tunnel: number): void {
    const door = this.#guest && this.#door;
    if (this.#tunnels.has(tunnel)) return;
    if (door === undefined || this.#tunnels.size >= TUNNELS_MAX) this.say({ kind: 'close', tunnel });
    else this.#tunnels.set(tunnel, door.accept(this.#farEnd(tunnel)));
  }

  // ---- tunnels

  #farEnd(tunnel: number): TunnelEnd {
    return {
      send: (frame) => {
        if (this.#tunnels.has(tunnel)) this.say({ kind: 'data', tunnel, frame });
      },
      close: () => {
        if (this.#take(tunnel) !== undefined) this.say({ kind: 'close', tunnel });
      },
    };
  }

  #take(tunnel: number): TunnelEnd | undefined {
    const end = this.#tunnels.get(tunnel);
    this.#tunnels.delete(tunnel);
    return end;
  }

  #closeTunnels(): void {
    for (const [tunnel, end] of [...this.#tunnels]) {
      this.#farEnd(tunnel).close();
      end.close();
    }
  }
}

/** A replica has one connection for each replica id under which updates wait. */
const TUNNELS_MAX = 16;

const follows = (record: GroupRecord, history: string): boolean =>
  record.isPrimary !== true && (record.history ?? history) === history;

const tagOf = (key: string, from: string, to: string): string => hashOf('greet', key, from, to);

const signableServing = (
  { user, history }: Pick<Serving, 'user' | 'history'>, from: string, to: string,
): string => JSON.stringify(['serving', user, history, from, to]);

const removed = (): OxbowError => new OxbowError(
  'group-removed',
  'This device is no member of the group any more. Ask the primary for a new invitation.',
);
