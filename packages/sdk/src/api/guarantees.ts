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
 * Lets a user continue on another device without seeing older data. One replica creates a token
 * that describes what the user has written and seen, and the other waits until it has caught up.
 *
 * @example
 * ```ts
 * // Send the token any way you like, such as in a link or a QR code.
 * const token = phone.session().token();
 *
 * await laptop.session().waitFor(token, { timeoutMs: 5_000 });
 * // The laptop now shows what the phone showed.
 * ```
 */
export class Session {
  readonly #parts: SessionParts;
  readonly #features: Features;

  constructor(parts: SessionParts, features: Features) {
    this.#parts = parts;
    this.#features = features;
  }

  /**
   * Returns a string that describes everything in this replica's open spaces, including its own
   * updates. It also covers the most recently closed spaces, up to 256 spaces in total. The token
   * contains no secrets.
   *
   * Occasionally a replica has to change its ID and send an update again, while the token still has
   * the old ID. Another replica can then find the update only for as long as it stores that commit.
   * After that, its `waitFor` fails with `session-behind`.
   */
  token(): string {
    return JSON.stringify({ oxbow: 'session', spaces: Object.fromEntries(this.#parts.seen()) });
  }

  /**
   * Resolves once the guarantees hold on this replica for everything that the token describes. The
   * token's spaces are kept open in the meantime. Offline, all it can do is wait.
   *
   * Errors: `session-behind` after the timeout, `bad-session-token`, `part-unavailable`,
   * `replica-closed`, the signal's reason, and the errors of `open`.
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
