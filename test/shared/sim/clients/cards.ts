/**
 * The ordered lists of the simulated app: cards in columns, which users move by `place`.
 *
 * Ranks become long only after hundreds of inserts at one place, which no run has time for. So
 * users also paste cards with long and equal ranks, between which `place` must make room.
 */
import { mutation, table, unchecked, type ReadTx } from '@oxbow/sdk/internal';
import { place, type Neighbours } from '@oxbow/sdk/order';
import { undoWishOf } from './wishes.js';

export interface Card {
  readonly id: string;
  readonly column: string;
  readonly rank: string;
}

export interface Spot extends Neighbours<string> {
  readonly column: string;
}

export interface CardMove {
  readonly id: string;
  /** Null: the card is deleted. */
  readonly to: Spot | null;
  /** Where the author saw the card. Null: it did not exist. */
  readonly from: Spot | null;
}

export const cardTables = { card: table<Card>()({ key: 'id', indexes: { byColumn: ['column', 'rank'] } }) };
export type CardTx = Pick<ReadTx<typeof cardTables>, 'card'>;

const define = mutation<typeof cardTables>();

export const cardMutations = {
  moveCard: define({
    args: unchecked<CardMove>(),
    apply: (tx, { id, to }) => {
      if (to === null) return tx.card.delete(id);
      const { column, after, before } = to;
      return tx.card.put({ id, column, rank: place(tx.card, 'byColumn', [column], { id, after, before }) }, { overwrite: true });
    },
    inverse: (a) => ({ name: 'moveCard', args: { id: a.id, to: a.from, from: a.to, wish: undoWishOf(a) } }),
  }),
  pasteCard: define({
    args: unchecked<Card>(),
    apply: (tx, { id, column, rank }) => tx.card.put({ id, column, rank }, { overwrite: true }),
  }),
};
