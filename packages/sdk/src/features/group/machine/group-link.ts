/**
 * The group's part of one peer link: the greeting, and the tunnels that carry the server's protocol
 * between a member and the primary (frames.ts has the messages).
 *
 *   member                        primary
 *     │◄─────────── greet ──────────►│   a stranger learns nothing from the tag
 *     │◄─────────── view ───────────►│   also between two members
 *     │◄────────── serving ──────────│   signed, so no secret goes to anybody else
 *     │──────────── enter ──────────►│
 *     │◄───── admitted, refused ─────│   only admitted devices reach the server
 *     │◄───────── key, copied ──────►│   only with the device that the view names as deputy
 *     │◄───── open, data, close ────►│
 *
 * A device may found, join or take over while its links are open. So `keepUp` compares what was
 * said with what holds now, and says the difference.
 */
import {
  OxbowError, type LinkBinding, type SignatureCheck, type Signed,
} from '../../../protocol/index.js';
import {
  decodeGroupMessage, encodeGroupMessage, type Enter, type GroupMessage, type Serving,
} from './frames.js';
import type { GroupRecord } from './record.js';
import { deviceOf, hashOf } from './secrets.js';
import { readView, viewCheck, type SignedView } from './view.js';
import { isKnown, type Views } from './views.js';

/** One end of a connection to the server. */
export interface TunnelEnd {
  send(frame: string): void;
  close(): void;
}

/** The server on this device, while it admits members. Another object after each start. */
export interface Door {
  readonly history: string;
  /** Why the server cannot commit for now. */
  readonly trouble: OxbowError | undefined;
  /** Why no invitation can be used for now: `trouble`, or a problem of the primary's replica. */
  readonly obstacle: OxbowError | undefined;
  sign(text: string): string;
  /** Uses the invitation, if there is one. `done` gets the reason for a refusal. */
  admit(enter: Enter, done: (refusal: OxbowError | undefined) => void): void;
  /** A text that changes with the rights of the device. Undefined: it is no member. */
  rightsOf(device: string): string | undefined;
  /** Connects a client, and returns the server's end. */
  accept(client: TunnelEnd): TunnelEnd;
}

/** Views and the deputy, as a link sees them. */
export interface LinkSuccession {
  readonly views: Views | undefined;
  /** On the deputy, once it has saved the key: how many spaces it has. */
  readonly copied: number | undefined;
  /** The signature is checked. */
  met(view: SignedView): void;
  /** The primary has sent the group's private key. */
  gotKey(secret: string): void;
  /** `copied` of a link has changed. */
  changed(): void;
}

export interface GroupLinkOwner {
  readonly succession: LinkSuccession;
  readonly record: GroupRecord | undefined;
  readonly door: Door | undefined;
  /** The primary has answered our `enter`, in which we showed this invitation. */
  answered(invitation: string | undefined, refusal: OxbowError | undefined): void;
}

export interface GroupLinkOutputs {
  send(frame: string): void;
  /** Ends the link if the signature is not valid. Later frames wait. `forged`: is reported then. */
  check(check: SignatureCheck, then: () => void, forged?: OxbowError): void;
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
  /** The other side knows the group's public key. So does anybody who has seen an invitation. */
  #isOfGroup = false;
  /** The ids of those of our views that the other side was sent. */
  #told: readonly string[] = [];

  // If the other side is the primary:
  #serving: Serving | undefined;
  #entered: Enter | undefined;
  #isAdmitted = false;
  #isAnswered = false;
  #trouble: OxbowError | undefined;
  #copiedTold: number | undefined;

  // If we are the primary:
  #door: Door | undefined;
  #troubleTold = '';
  #hasRefused = false;
  #guest: { readonly device: string; rights: string | undefined } | undefined;
  /** Set while the other side is the deputy. It was sent the key then. */
  #deputy: { copied?: number } | undefined;
  #isAdmitting = false;
  /** Only the newest `enter` waits for the one before it. */
  #nextEnter: Enter | undefined;

  constructor(owner: GroupLinkOwner, binding: LinkBinding, out: GroupLinkOutputs) {
    this.#owner = owner;
    this.#binding = binding;
    this.#out = out;
  }

  /** The other side is the primary that we follow, and has admitted us. */
  get isToPrimary(): boolean {
    return this.#isAdmitted;
  }

  /** Why the other side cannot commit, if it is the primary that we follow. */
  get trouble(): OxbowError | undefined {
    return this.#entered && this.#trouble;
  }

  /** On the primary: the device on the other side, once it is admitted. */
  get device(): string | undefined {
    return this.#guest?.device;
  }

  /** On the primary: how many spaces the other side has, if it is the deputy and has the key. */
  get copied(): number | undefined {
    return this.#deputy?.copied;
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
    this.#tellViews();
    this.#keepUpAsPrimary(record);
    this.#keepUpAsMember(record);
    this.#keepUpDeputy(record);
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
      case 'view':
        return this.#onView(message);
      case 'key':
        // Only the primary that we follow has admitted us.
        if (this.#isAdmitted) this.#owner.succession.gotKey(message.secret);
        this.#copiedTold = undefined;
        return this.keepUp();
      case 'copied':
        if (this.#deputy !== undefined) this.#deputy.copied = message.spaces;
        return this.#owner.succession.changed();
      case 'serving':
        return this.#onServing(message);
      case 'stopped':
        this.#serving = undefined;
        return this.keepUp();
      case 'trouble':
        return this.#onTrouble(message);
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
    this.#told = [];
    this.#deputy = undefined;
    this.#closeTunnels();
  }

  // ---- views

  #tellViews(): void {
    const { views } = this.#owner.succession;
    const all = views === undefined ? [] : [views.own, ...views.rivals];
    const told = this.#told;
    this.#told = all.map(({ view }) => view.id);
    for (const { view, signed } of all) {
      if (!told.includes(view.id)) this.say({ kind: 'view', ...signed });
    }
  }

  #onView({ text, signature }: Signed): void {
    const { succession } = this.#owner;
    const key = this.#key;
    const met = readView({ text, signature });
    if (key === undefined || (succession.views && isKnown(succession.views, met))) return;
    this.#out.check(viewCheck(key, met.signed), () => {
      if (key === this.#key) succession.met(met);
    }, viewForged());
  }

  /** The key goes only to the device that has proved its secret on this link, inside DTLS. */
  #keepUpDeputy({ groupSecret: secret }: GroupRecord): void {
    const { views, copied } = this.#owner.succession;
    const named = views?.own.view.deputy?.device;
    if (secret === undefined || named === undefined || named !== this.#guest?.device) {
      this.#deputy = undefined;
    } else if (this.#deputy === undefined) {
      this.#deputy = {};
      this.say({ kind: 'key', secret });
    }
    if (!this.#isAdmitted || copied === undefined || copied === this.#copiedTold) return;
    this.#copiedTold = copied;
    this.say({ kind: 'copied', spaces: copied });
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
      this.#trouble = undefined;
      this.keepUp();
    });
  }

  #keepUpAsMember(record: GroupRecord): void {
    const serving = this.#serving;
    if (serving === undefined || !follows(record, serving.history)) return this.#leavePrimary();
    const { user, secret, invitation } = record;
    // An answer does not name its invitation, so the next one is shown only after it.
    const entered = this.#entered;
    if (entered !== undefined && (entered.invitation === invitation || !this.#isAnswered)) return;
    this.#isAnswered = false;
    this.#entered = { kind: 'enter', user, secret, invitation };
    this.say(this.#entered);
  }

  #onTrouble({ code, message }: { readonly code: string; readonly message: string }): void {
    this.#trouble = code === '' ? undefined : new OxbowError(code, message);
    // Our invitation may have failed because of it, and our connections have ended.
    if (code === '') this.#leavePrimary();
    this.#owner.succession.changed();
  }

  #onAnswer(refusal: OxbowError | undefined): void {
    if (this.#serving === undefined || this.#entered === undefined) return;
    this.#isAdmitted = refusal === undefined;
    this.#isAnswered = true;
    this.#owner.answered(this.#entered.invitation, refusal);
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
      this.#troubleTold = '';
      this.#hasRefused = false;
      this.#guest = this.#nextEnter = undefined;
      this.#closeTunnels();
      if (door === undefined) return this.say({ kind: 'stopped' });
      const { history } = door;
      const { here, there } = this.#binding;
      const signature = door.sign(signableServing({ user, history }, here, there));
      this.say({ kind: 'serving', user, history, signature });
    }
    // A refused device enters again only when it hears that the cause has passed.
    const { code = '', message = '' } = (this.#hasRefused ? door?.obstacle : door?.trouble) ?? {};
    if (code !== this.#troubleTold) this.say({ kind: 'trouble', code, message });
    this.#troubleTold = code;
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
    this.#hasRefused = false;
    this.say({ kind: 'admitted' });
    this.#deputy = undefined;
    this.keepUp();
  }

  #refuse({ code, message }: OxbowError): void {
    this.#guest = undefined;
    this.#hasRefused = true;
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
  record.isPrimary !== true && record.history === history;

const tagOf = (key: string, from: string, to: string): string => hashOf('greet', key, from, to);

const signableServing = (
  { user, history }: Pick<Serving, 'user' | 'history'>, from: string, to: string,
): string => JSON.stringify(['serving', user, history, from, to]);

const viewForged = (): OxbowError => new OxbowError(
  'view-forged',
  "A connected device has sent a view that the group's key has not signed. The view was ignored, and the connection has ended. Remove that member if it happens again.",
);

const removed = (): OxbowError => new OxbowError(
  'group-removed',
  'This device is no member of the group any more. Ask the primary for a new invitation.',
);
