/**
 * Links between tabs, over a channel on which every tab receives every message. So each message for
 * one tab names its sender and its receiver. Messages contain only plain data. A tab ignores
 * messages that only a newer or older build of the app knows.
 */
import type { TabChannel } from './tab-driver.js';
import type { LinkEvents } from '../../drivers/transport/transport.js';
import { SDK_VERSION } from '../../protocol/index.js';
import type { Profile } from '../../replica/disk/profile.js';
import type { TabMessage } from './machine/tab-message.js';

/**
 * Increase this when messages change in a way that older code would misread. Tabs with different
 * versions ignore each other.
 */
const WIRE_VERSION = 1;

/** A tab's first messages name its `SDK_VERSION`. Tabs up to 0.11 leave it out. */
interface Greeting {
  readonly sdkVersion?: string;
}

type Message =
  /** Asks which tab is the leader tab. */
  | ({ readonly kind: 'seek' } & Greeting)
  /** The sender is the leader tab. `unsynced`: see `LeaderTabStatus`. */
  | ({ readonly kind: 'lead'; readonly profile: Profile; readonly unsynced: number } & Greeting)
  /** The sender is becoming the leader tab. */
  | { readonly kind: 'rising' }
  /** A user signs out, so the store will be deleted now. */
  | { readonly kind: 'deleted' }
  /** Opens a link. `seat` is the sender's tab number. */
  | ({
      readonly kind: 'connect'; readonly to: string; readonly link: number; readonly seat: number;
    } & Greeting)
  | { readonly kind: 'accept'; readonly to: string; readonly link: number }
  | {
      readonly kind: 'close'; readonly to: string; readonly link: number; readonly reason: string;
    }
  | { readonly kind: 'frame'; readonly to: string; readonly link: number; readonly text: string }
  | {
      readonly kind: 'word'; readonly to: string; readonly link: number; readonly word: TabMessage;
    };

type Envelope = Message & { readonly version: number; readonly from: string };

export interface WireEvents {
  /**
   * Another tab asks which tab has the disk. If it is this one, answer with `lead`. If this tab is
   * just taking over the disk, answer with `rising`.
   */
  sought(): void;
  /**
   * The tab that has the disk, or is about to take it over, has sent something. `profile` is
   * undefined if the message does not name it.
   */
  heard(tab: string, profile?: Profile, unsynced?: number): void;
  /** The store will be deleted now, on purpose. */
  deleted(): void;
  /**
   * Another tab opens a link to this one. Returns our end of the link, or
   * undefined if this tab does not have the disk.
   */
  connected(tabNumber: number, far: FarEnd): NearEnd | undefined;
  /** A message has arrived on the link that this tab has opened. */
  message(message: TabMessage): void;
}

/** The other end of a link that another tab has opened to this one. */
export interface FarEnd {
  send(text: string): void;
  message(message: TabMessage): void;
  close(reason: string): void;
}

/** Our end of a link that another tab has opened. */
export interface NearEnd {
  received(text: string): void;
  message(message: TabMessage): void;
  closed(reason: string): void;
}

/** The link that this tab has opened to the tab with the disk. */
interface Opened {
  readonly to: string;
  readonly link: number;
  readonly events: LinkEvents;
  isOpen: boolean;
}

export class TabWire {
  readonly #self: string;
  readonly #events: WireEvents;
  readonly #channel: TabChannel;
  readonly #soon: (task: () => void) => void;
  /** The id of the tab that has the disk, as far as known. */
  #leader: string | undefined;
  #opened: Opened | undefined;
  #lastLink = 0;
  readonly #accepted = new Map<string, NearEnd>();

  constructor(config: {
    readonly self: string;
    readonly events: WireEvents;
    readonly soon: (task: () => void) => void;
    readonly channel: (received: (message: unknown) => void) => TabChannel;
  }) {
    this.#self = config.self;
    this.#events = config.events;
    this.#soon = config.soon;
    this.#channel = config.channel((message) => this.#received(message));
  }

  seek(): void {
    this.#post({ kind: 'seek', sdkVersion: SDK_VERSION });
  }

  lead(profile: Profile, unsynced = 0): void {
    this.#leader = undefined;
    this.#post({ kind: 'lead', profile, unsynced, sdkVersion: SDK_VERSION });
  }

  rising(): void {
    this.#post({ kind: 'rising' });
  }

  /** Opens a link to the tab with the disk, like a transport. `tabNumber` is this tab's. */
  connect(tabNumber: number, events: LinkEvents): () => void {
    const to = this.#leader;
    if (to === undefined) {
      let isAwaited = true;
      this.#soon(() => { if (isAwaited) events.closed('no tab leads at present'); });
      return () => { isAwaited = false; };
    }
    const link = ++this.#lastLink;
    const opened: Opened = { to, link, events, isOpen: false };
    this.#opened = opened;
    this.#post({ kind: 'connect', to, link, seat: tabNumber, sdkVersion: SDK_VERSION });
    return () => this.#abandon(opened);
  }

  /** Sends a message on the link that this tab has opened. */
  message(message: TabMessage): void {
    if (this.#opened === undefined) return;
    const { to, link } = this.#opened;
    this.#post({ kind: 'word', to, link, word: message });
  }

  close(): void {
    if (this.#opened !== undefined) this.#abandon(this.#opened);
    this.#channel.close();
  }

  #abandon(opened: Opened): void {
    if (this.#opened !== opened) return;
    this.#opened = undefined;
    this.#post({ kind: 'close', to: opened.to, link: opened.link, reason: 'closed' });
  }

  #received(message: unknown): void {
    if (!isEnvelope(message) || message.from === this.#self) return;
    if ('to' in message && message.to !== this.#self) return;
    switch (message.kind) {
      case 'seek':
        return this.#events.sought();
      case 'rising':
        return this.#events.heard(message.from);
      case 'deleted':
        return this.#events.deleted();
      case 'lead':
        return this.#onLead(message);
      case 'connect':
        return this.#onConnect(message);
      default:
        // A message of an unknown kind, from another build of the app, also comes here, and is
        // ignored.
        return this.#onLink(message);
    }
  }

  #onLead({ from, profile, unsynced }: Extract<Envelope, { readonly kind: 'lead' }>): void {
    const former = this.#opened;
    this.#leader = from;
    if (former !== undefined && former.to !== from) {
      this.#opened = undefined;
      former.events.closed('another tab leads');
    }
    this.#events.heard(from, profile, unsynced);
  }

  #onConnect(
    { from, link, seat: tabNumber }: Extract<Envelope, { readonly kind: 'connect' }>,
  ): void {
    const key = `${from}/${link}`;
    const near = this.#events.connected(tabNumber, {
      send: (text) => this.#post({ kind: 'frame', to: from, link, text }),
      message: (message) => this.#post({ kind: 'word', to: from, link, word: message }),
      close: (reason) => {
        if (this.#accepted.delete(key)) this.#post({ kind: 'close', to: from, link, reason });
      },
    });
    if (near === undefined) {
      return this.#post({ kind: 'close', to: from, link, reason: 'this tab does not lead' });
    }
    this.#accepted.set(key, near);
    this.#post({ kind: 'accept', to: from, link });
  }

  #onLink(message: Extract<Envelope, { readonly kind: 'accept' | 'frame' | 'word' | 'close' }>): void {
    const { from, link } = message;
    const opened = this.#opened;
    if (opened !== undefined && opened.to === from && opened.link === link) {
      this.#events.heard(from);
      return this.#onOpened(opened, message);
    }
    const near = this.#accepted.get(`${from}/${link}`);
    if (near === undefined) return;
    if (message.kind === 'frame') near.received(message.text);
    else if (message.kind === 'word') near.message(message.word);
    else if (message.kind === 'close') {
      this.#accepted.delete(`${from}/${link}`);
      near.closed(message.reason);
    }
  }

  #onOpened(
    opened: Opened,
    message: Extract<Envelope, { readonly kind: 'accept' | 'frame' | 'word' | 'close' }>,
  ): void {
    const { to, link, events } = opened;
    switch (message.kind) {
      case 'accept':
        if (opened.isOpen) return;
        opened.isOpen = true;
        return events.opened({
          send: (text) => {
            if (this.#opened === opened) this.#post({ kind: 'frame', to, link, text });
          },
          close: () => {
            if (this.#opened !== opened) return;
            this.#abandon(opened);
            this.#soon(() => events.closed('closed'));
          },
        });
      case 'frame':
        return events.received(message.text);
      case 'word':
        return this.#events.message(message.word);
      case 'close':
        this.#opened = undefined;
        return events.closed(message.reason);
    }
  }

  #post(message: Message): void {
    this.#channel.post({ ...message, version: WIRE_VERSION, from: this.#self });
  }
}

/** The message that makes all tabs on the channel release the store. */
export const deletedMessage = (): Envelope =>
  ({ kind: 'deleted', version: WIRE_VERSION, from: '' });

function isEnvelope(message: unknown): message is Envelope {
  if (typeof message !== 'object' || message === null) return false;
  return 'version' in message && message.version === WIRE_VERSION
    && 'from' in message && typeof message.from === 'string' && 'kind' in message;
}
