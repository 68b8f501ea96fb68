/**
 * Stores the outcomes of updates as rows of the committed state. Usually an author learns the
 * outcome of an update from its commit. But an author that was offline for long gets all rows
 * instead of the commits, and would not learn the outcomes of its own updates. So the server keeps
 * each outcome other than `applied` in a table that no app can name, until the author has seen it.
 * If an update is settled and has no such row, it was applied.
 */
import { updateKey } from '../../protocol/index.js';
import type { Effect, KeyText, Outcome, ReplicaId, Row, UpdateId } from '../../protocol/index.js';
import { keyText } from '../values/key.js';

/**
 * The table with the stored outcomes. No app can have this table, because names of tables contain
 * no dot.
 */
export const OUTCOME_TABLE = '.outcome';
/** The table of run/transacted-ids.ts, whose name a page needs without that code. */
export const TRANSACTED_TABLE = '.transacted';

export interface SettledOutcome {
  /** The number of the commit that decided the update. */
  readonly csn: number;
  readonly outcome: Outcome;
  /**
   * The author's clock when the update was made. It distinguishes the update from another one with
   * the same id.
   */
  readonly madeAt?: number | undefined;
  /** The history in which the update has run. Set only if it may also have run in a lost one. */
  readonly history?: string | undefined;
  /** Set if `madeAt` is stored because a peer has brought the update, and not a file. */
  readonly isFromPeer?: true | undefined;
}

const keyOf = (id: UpdateId): KeyText => keyText(updateKey(id));

export const outcomeEffect = (
  id: UpdateId, { csn, outcome, madeAt, history, isFromPeer }: SettledOutcome,
): Effect & { readonly row: Row } => ({
  table: OUTCOME_TABLE,
  key: keyOf(id),
  row: {
    csn, replica: id.replica, ...(madeAt === undefined ? {} : { madeAt }),
    ...(history === undefined ? {} : { history }), ...(isFromPeer && { isFromPeer }), ...outcome,
  },
});

/**
 * Reads the stored outcome of an update. Returns undefined if there is none, or if the row does not
 * have the form that servers write.
 */
export function outcomeIn(
  rows: { row(table: string, key: KeyText): Row | undefined }, id: UpdateId,
): SettledOutcome | undefined {
  const { csn, madeAt: at, history, isFromPeer, ...said } =
    rows.row(OUTCOME_TABLE, keyOf(id)) ?? {};
  const outcome = outcomeOf(said);
  if (typeof csn !== 'number' || outcome === undefined) return undefined;
  return {
    csn, outcome, madeAt: typeof at === 'number' ? at : undefined,
    history: typeof history === 'string' ? history : undefined,
    isFromPeer: isFromPeer === true || undefined,
  };
}

/**
 * The key of the row that says up to which number the updates of a replica were committed under
 * new ids. A replica that has them under their first ids, from a bundle, would otherwise learn that
 * only from the commits. No id of an update contains a space, so no outcome has this key.
 */
export const reissuedKey = (replica: ReplicaId): KeyText => keyText(`${replica} reissued`);

/** The number in that row. 0 if there is none. */
export function reissuedSeqIn(
  rows: { row(table: string, key: KeyText): Row | undefined }, replica: ReplicaId,
): number {
  const { seq } = rows.row(OUTCOME_TABLE, reissuedKey(replica)) ?? {};
  return typeof seq === 'number' ? seq : 0;
}

function outcomeOf({ kind, index, code, detail }: Row): Outcome | undefined {
  if (kind === 'merged' || kind === 'applied') return { kind };
  if (kind === 'alternative' && typeof index === 'number') return { kind, index };
  if (kind !== 'rejected' || typeof code !== 'string') return undefined;
  return detail === undefined ? { kind, code } : { kind, code, detail };
}
