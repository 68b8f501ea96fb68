/**
 * Only the tab that writes to the disk connects with other devices. The other tabs of the browser
 * show what that tab says, and ask it to connect.
 */
import type { EndedAnswer } from '../../api/connected-peers.js';
import type { SpaceNotes } from './machine/space/signed-space.js';
import { OxbowError, type SpaceId } from '../../protocol/index.js';
import type { PeerStatus, WhyAlone } from '../../replica/links/peer-status.js';

/** What all tabs show. */
export interface SharedPeers {
  readonly list: readonly PeerStatus[];
  readonly isCertified: boolean;
  readonly whyAlone?: WhyAlone | undefined;
  /** The user wants connections to be ready. */
  readonly isPrepared: boolean;
  readonly endedAnswer?: EndedAnswer | undefined;
  readonly notes?: Readonly<Record<SpaceId, SpaceNotes>> | undefined;
}

export type PeerCommand =
  | 'prepare' | 'leave' | 'invite' | 'answer' | 'connect' | 'hand-over' | 'vouch'
  | 'write-file' | 'read-file' | 'snapshot';

export interface PeerTabsOwner<State, Command> {
  /** Undefined: another tab has the connections. */
  readonly state: State | undefined;
  /** True in the leader tab, also while it has no space open. */
  hasStore(): boolean;
  told(state: State): void;
  /** `text`: the argument of the command, such as what the other device has shown. */
  run(command: Command, text: string): Promise<string>;
}

type Said<State, Command> =
  | { readonly kind: 'new' }
  | { readonly kind: 'state'; readonly state: State }
  | { readonly kind: 'ask'; readonly id: string; readonly command: Command; readonly text: string }
  | { readonly kind: 'done'; readonly id: string; readonly text: string }
  | { readonly kind: 'failed'; readonly id: string; readonly code: string; readonly message: string };

/** The user may have to allow the connection first. */
const PATIENCE_MS = 60_000;

export class PeerTabs<State = SharedPeers, Command = PeerCommand> {
  readonly #channel: BroadcastChannel;
  readonly #owner: PeerTabsOwner<State, Command>;
  readonly #asked = new Map<string, (said: Said<State, Command>) => void>();
  #isClosed = false;

  /** `name`: that of the store, which all tabs share. */
  constructor(name: string, owner: PeerTabsOwner<State, Command>) {
    this.#owner = owner;
    this.#channel = new BroadcastChannel(`oxbow peers ${name}`);
    // reason: only this class uses the channel.
    this.#channel.onmessage = ({ data }) => this.#heard(data as Said<State, Command>);
    // In Node, an open channel would keep the program running.
    if ('unref' in this.#channel && typeof this.#channel.unref === 'function') this.#channel.unref();
    this.#say({ kind: 'new' });
  }

  tell(state: State): void {
    this.#say({ kind: 'state', state });
  }

  /** Errors: those of the command, and `peer-failed` if no tab answers. */
  ask(command: Command, text: string): Promise<string> {
    const id = crypto.randomUUID();
    return new Promise((done, fail) => {
      const end = (said: Said<State, Command>): void => {
        clearTimeout(timer);
        this.#asked.delete(id);
        if (said.kind === 'done') done(said.text);
        else if (said.kind === 'failed') fail(new OxbowError(said.code, said.message));
      };
      const message = 'The tab that connects with other devices does not answer. Close it, and try again.';
      const timer = setTimeout(() => end({ kind: 'failed', id, code: 'peer-failed', message }), PATIENCE_MS);
      this.#asked.set(id, end);
      this.#say({ kind: 'ask', id, command, text });
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#channel.close();
  }

  #heard(said: Said<State, Command>): void {
    const { state } = this.#owner;
    switch (said.kind) {
      case 'new':
        if (state !== undefined) this.tell(state);
        return;
      case 'state':
        return this.#owner.told(said.state);
      case 'ask':
        if (state !== undefined || (said.command === 'snapshot' && this.#owner.hasStore())) {
          void this.#answer(said.id, said.command, said.text);
        }
        return;
      case 'done':
      case 'failed':
        return this.#asked.get(said.id)?.(said);
    }
  }

  async #answer(id: string, command: Command, given: string): Promise<void> {
    try {
      this.#say({ kind: 'done', id, text: await this.#owner.run(command, given) });
    } catch (error) {
      const { code, message } = error instanceof OxbowError
        ? error : new OxbowError('peer-failed', String(error));
      this.#say({ kind: 'failed', id, code, message });
    }
  }

  #say(said: Said<State, Command>): void {
    if (!this.#isClosed) this.#channel.postMessage(said);
  }
}
