/**
 * How far a feed has come. These rows are in the feed's own space, so a restore sets them back
 * together with the data. A *round* is one pass in which the handler gets all spaces, and then
 * their commits. A cursor counts only in its round, so a new round need not delete the old ones.
 */
import { reject, table } from '../../../model/index.js';
import { backendMutation } from './backend-mutation.js';
import { holds, LOCK_LOST, type TicketTables } from './tickets.js';

export const ROUND_ID = 'round';

/** @hidden */
export interface RoundRow {
  readonly id: typeof ROUND_ID;
  readonly number: number;
  /** If one of these five changes, the next round begins. */
  readonly history: string;
  readonly appVersion: number;
  readonly pattern: string;
  /** The tables whose rows the handler gets (`fedTables`). Version 0.3 did not store them. */
  readonly tables?: string;
  /** The option of `feed`. Earlier versions did not store it. */
  readonly revision?: string;
  /** False until `onRestore` has returned. */
  readonly isBegun: boolean;
}

export const cursorTables = {
  oxbowRound: table<RoundRow>()({ key: 'id' }),
  /** `id` is a space. The handler has had all its commits up to `csn`. */
  oxbowCursor: table<{ readonly id: string; readonly round: number; readonly csn: number }>()({
    key: 'id',
  }),
};

/** @hidden */
export interface SavedCursors {
  readonly ticket: string;
  /** It is always written, because a restore may have set it back since the last call. */
  readonly round: RoundRow;
  /** The csn 0 deletes a cursor. */
  readonly cursors: readonly (readonly [space: string, csn: number])[];
}

export const cursorMutations = {
  oxbowSaveCursors: backendMutation<TicketTables & typeof cursorTables>()<SavedCursors>(
    (tx, saved) => {
      if (!holds(tx, saved)) return reject(LOCK_LOST);
      tx.oxbowRound.put(saved.round);
      for (const [id, csn] of saved.cursors) {
        if (csn === 0) tx.oxbowCursor.delete(id);
        else tx.oxbowCursor.put({ id, csn, round: saved.round.number });
      }
      return undefined;
    }),
};
