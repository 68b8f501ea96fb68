/**
 * For tests: records what a replica asks the outside world to do (outputs.ts). The test can check
 * that, and answer.
 */
import { decodeMessage, type Message, type OxbowError, type SpaceId } from '../../protocol/index.js';
import type { LinkId, PersistOp, ReplicaOutputs, Token } from '../primitives/outputs.js';

export type Asked =
  | { readonly kind: 'askToken'; readonly transport: number; readonly ask: Token }
  | {
      readonly kind: 'connect'; readonly transport: number; readonly link: LinkId;
      readonly address: string | undefined;
    }
  | { readonly kind: 'send'; readonly link: LinkId; readonly message: Message }
  | { readonly kind: 'cut'; readonly link: LinkId; readonly reason: string }
  | { readonly kind: 'persist'; readonly ops: readonly PersistOp[]; readonly token: Token }
  | { readonly kind: 'report'; readonly error: OxbowError };

export class Recorder implements ReplicaOutputs {
  #asked: Asked[] = [];
  wakeAtMs: number | undefined;
  isTurnAsked = false;
  /** Spaces with updates that were made here and are not committed yet. */
  readonly unsettledIn = new Set<SpaceId>();

  askToken(transport: number, ask: Token): void {
    this.#asked.push({ kind: 'askToken', transport, ask });
  }

  connect(transport: number, link: LinkId, address: string | undefined): void {
    this.#asked.push({ kind: 'connect', transport, link, address });
  }

  send(link: LinkId, frame: string): void {
    this.#asked.push({ kind: 'send', link, message: decodeMessage(frame) });
  }

  cut(link: LinkId, reason: string): void {
    this.#asked.push({ kind: 'cut', link, reason });
  }

  persist(ops: readonly PersistOp[], token: Token): void {
    this.#asked.push({ kind: 'persist', ops, token });
  }

  wakeAt(atMs: number): void {
    this.wakeAtMs = atMs;
  }

  endTurnSoon(): void {
    this.isTurnAsked = true;
  }

  saved(): void {
    // Only a host keeps notes outside of the store.
  }

  conflicted(): void {
    // See `saved`.
  }

  unsettled(space: SpaceId, isSo: boolean): void {
    if (isSo) this.unsettledIn.add(space);
    else this.unsettledIn.delete(space);
  }

  report(error: OxbowError): void {
    this.#asked.push({ kind: 'report', error });
  }

  /** Everything asked for since the last call. */
  take(): Asked[] {
    const asked = this.#asked;
    this.#asked = [];
    return asked;
  }

  /** Returns the only request of that kind since the last call, and forgets all others. */
  takeOne<K extends Asked['kind']>(kind: K): Extract<Asked, { readonly kind: K }> {
    const all = this.take();
    const found = all.filter((one): one is Extract<Asked, { readonly kind: K }> => one.kind === kind);
    const [only] = found;
    if (only === undefined || found.length > 1) {
      throw new Error(`Expected one '${kind}', got ${JSON.stringify(all)}`);
    }
    return only;
  }
}
