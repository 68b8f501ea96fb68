/**
 * The message that tells clients whose certificates and which of the server's keys no longer count.
 * The operator can change both at any time, and many links ask for the message in one tick. So it
 * is looked up once per turn, and signed once per change.
 */
import { signableRevocations, type RevocationsMessage } from '@oxbow/sdk/internal';
import type { Certifier } from '../../clients/certifier.js';

export class RevocationList {
  #message: RevocationsMessage | undefined;
  #lookedMs = 0;
  #announced: RevocationsMessage | undefined;

  /** Returns true once after each change, if any client has asked for the list. */
  takeChange(certifier: Certifier): boolean {
    if (this.#message === undefined) return false;
    const former = this.#announced;
    this.#announced = this.#lookUp(certifier);
    return this.#announced !== former;
  }

  /** Returns the same object until something has changed. */
  of(certifier: Certifier, elapsedMs: number): RevocationsMessage {
    if (this.#message !== undefined && elapsedMs === this.#lookedMs) return this.#message;
    this.#lookedMs = elapsedMs;
    return this.#lookUp(certifier);
  }

  #lookUp(certifier: Certifier): RevocationsMessage {
    const known = this.#message;
    const { revocations, publicKeys: keys } = certifier;
    const text = JSON.stringify(revocations);
    if (known?.text === text && known.keys?.join() === keys.join()) return known;
    const signature = certifier.sign(signableRevocations(text));
    this.#message = { kind: 'revocations', text, signature, keys: [...keys] };
    return this.#message;
  }
}
