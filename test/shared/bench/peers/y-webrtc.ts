/**
 * Yjs with y-webrtc, and with y-indexeddb, so that the data survives a reload as with Oxbow. No
 * address of the internet is used: by default, y-webrtc asks public servers.
 */
import { IndexeddbPersistence } from 'y-indexeddb';
import { WebrtcProvider } from 'y-webrtc';
import { Doc } from 'yjs';
import type { Member } from './member.js';

class YMember implements Member {
  readonly #doc = new Doc();
  readonly #items = this.#doc.getMap<string>('item');
  readonly #listeners: (() => void)[] = [];
  #introducer = '';
  #provider: WebrtcProvider | undefined;

  async open(name: string, introducer: string): Promise<void> {
    this.#introducer = introducer;
    await new IndexeddbPersistence(name, this.#doc).whenSynced;
    this.write(name, 'I am here.');
  }

  async seek(): Promise<void> {
    this.#provider = new WebrtcProvider('team', this.#doc, {
      signaling: [this.#introducer], peerOpts: { config: { iceServers: [] } },
    });
    this.#provider.on('synced', () => this.#changed());
    this.#provider.awareness.on('change', () => this.#changed());
    await new Promise<void>((resolve) => this.#provider?.on('status', () => resolve()));
  }

  get links(): number {
    return [...this.#provider?.room?.webrtcConns.values() ?? []].filter(({ connected }) => connected).length;
  }

  write(id: string, text: string): void {
    this.#items.set(id, text);
  }

  has(id: string): boolean {
    return this.#items.has(id);
  }

  show(value: number): void {
    this.#provider?.awareness.setLocalState({ value });
  }

  sees(value: number): boolean {
    return [...this.#provider?.awareness.getStates() ?? []]
      .some(([client, state]) => client !== this.#doc.clientID && state.value === value);
  }

  get size(): number {
    return this.#items.size;
  }

  onChange(fn: () => void): void {
    this.#listeners.push(fn);
    this.#items.observeDeep(fn);
  }

  #changed(): void {
    for (const fn of this.#listeners) fn();
  }
}

export const member: Member = new YMember();
