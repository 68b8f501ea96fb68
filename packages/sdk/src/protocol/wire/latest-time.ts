/**
 * A device that was set up from a backup gives its new updates numbers that the server has already
 * settled. Once those commits are gone, only their times can show that these are other updates.
 *
 * The ledger has the time of a replica's last update, but a clock may have been set back. So the
 * server keeps a row with the latest time of each replica whose times have ever decreased. An
 * update that is later than both was never committed, however wrong the clocks were.
 */
import type { ReplicaId } from '../data/ids.js';

/** The key of that row in the table of outcomes. No id of an update contains a space. */
export const latestTimeKey = (replica: ReplicaId): string => `${replica} latest`;

/** The key of the row that says for which commits the table of outcomes is complete. */
export const COVERAGE_KEY = 'coverage';

/** Only whole seconds count, because the times of a busy replica often step back by a few ms. */
export const isLaterTime = (at: number, than: number): boolean =>
  Math.floor(at / 1_000) > Math.floor(than / 1_000);
