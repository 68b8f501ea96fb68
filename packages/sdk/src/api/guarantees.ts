/**
 * The four session guarantees (Terry et al., PDIS'94) for a user who moves to another replica. For
 * example, the user sees there what he or she has written here. `Guarantee` in session-wait.ts
 * lists all four. Within one replica they hold anyway: writes are visible at once, nothing that was
 * seen disappears except by the final order, and updates travel in causal order.
 *
 * A token carries the guarantees to the other replica. It says what the first replica held (the
 * paper's read vector) and what the session wrote (the write vector). The other replica waits until
 * it has what the requested guarantees need. Two of them also need a write to be ordered after
 * everything that its replica held. That is always so (protocol/exchange/exchange-receiver.ts).
 */
import { realHistory, type ReplicaId } from '../protocol/index.js';
import type { Features } from './features.js';
import type { Covering, Seen, SessionParts, WaitOptions } from './session-wait.js';

/**
 * What the user has written and seen on this replica, as a token for another replica.
 *
 * @example
 * // Send the token in any way: over a link, as a QR code.
 * const token = phone.session().token();
 * await laptop.session().waitFor(token, { timeoutMs: 5_000 });
 * // The laptop now shows what the phone showed.
 */
export class Session {
  readonly #parts: SessionParts;
  readonly #features: Features;

  constructor(parts: SessionParts, features: Features) {
    this.#parts = parts;
    this.#features = features;
  }

  /**
   * Describes everything that the open spaces of this replica hold now, including the replica's own
   * updates. It also describes the spaces that were closed last, up to 256 spaces in all. The text
   * contains no secrets.
   *
   * Sometimes this replica must change its id and send an update again. The token still has the old
   * id. Another replica finds the update by it only as long as it stores that commit. Later its
   * `waitFor` fails with `session-behind`.
   */
  token(): string {
    return JSON.stringify({ oxbow: 'session', spaces: Object.fromEntries(this.#parts.seen()) });
  }

  /**
   * Resolves when the guarantees hold here for everything that the token describes. Opens its
   * spaces meanwhile. Offline it can only wait. Rejects with `session-behind` after the timeout,
   * with `bad-session-token`, `part-unavailable`, `replica-closed`, the reason of the signal, and
   * those of `open`.
   */
  async waitFor(token: string, options: WaitOptions = {}): Promise<void> {
    const { waitForSeen } = await this.#features.sessionWait();
    await waitForSeen(this.#parts, token, options);
  }
}

export function seenIn(replica: Covering): Seen {
  const { history, csn } = replica.summary();
  const vector: Record<ReplicaId, number> = {};
  const wrote: Record<ReplicaId, number> = {};
  for (const { replica: author, seq } of replica.ledger()) {
    if (replica.wasOurs(author)) wrote[author] = seq;
  }
  for (const { id, own } of replica.pending()) {
    vector[id.replica] = Math.max(vector[id.replica] ?? 0, id.seq);
    if (own) wrote[id.replica] = Math.max(wrote[id.replica] ?? 0, id.seq);
  }
  return { read: { history: realHistory(history), csn, vector }, wrote };
}
