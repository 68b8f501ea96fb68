/**
 * Checks ordered lists. Each move is also applied to plain arrays of ids, which know nothing of
 * ranks. The ranks that its commit has written must sort the cards into the same order.
 */
import { neighboursOf } from '@oxbow/sdk/order';
import type { Card, CardMove, CardTx, Spot } from '../clients/cards.js';
import { canonical, Violation, type Truth } from './checkers.js';

const IN_PLACE = 'a card stands where its author put it, and no other card moves';
const RANK_CHARS_MAX = 32;

export type Columns = Readonly<Record<string, readonly string[]>>;

/** The ids in each column that has cards. */
export function columnsOf(cards: Iterable<Card>): Columns {
  const columns: Record<string, string[]> = {};
  const sorted = [...cards].sort((a, b) => ((a.rank === b.rank ? a.id < b.id : a.rank < b.rank) ? -1 : 1));
  for (const { column, id } of sorted) (columns[column] ??= []).push(id);
  return columns;
}

export function checkLists({ entries }: Truth, space: string): void {
  const cards = new Map<string, Card>();
  for (const { csn, body, effects } of entries) {
    const written = effects.filter(({ table }) => table === 'card');
    if (written.length === 0) continue;
    const before = columnsOf(cards.values());
    for (const { key, row } of written) {
      if (row === null) cards.delete(key);
      // reason: rows of the simulated app's card table.
      else cards.set(key, row as unknown as Card);
    }
    if (body?.name !== 'moveCard') continue;
    // reason: arguments of the simulated app's own mutation.
    const move = body.args as unknown as CardMove;
    const [meant, stored] = [canonical(moved(before, move)), canonical(columnsOf(cards.values()))];
    if (meant !== stored) throw new Violation(IN_PLACE, `${space} at ${csn}, ${canonical(move)}: ${stored} / ${meant}`);
    for (const { key } of written) mustHaveOwnRank(cards.get(key), [...cards.values()], `${space} at ${csn}`);
  }
}

function moved(columns: Columns, { id, to }: CardMove): Columns {
  const lists = new Map(Object.entries(columns).map(([column, ids]) => [column, ids.filter((other) => other !== id)]));
  if (to !== null) {
    const { column, after, before } = to;
    const ids = lists.get(column) ?? [];
    const index = after === null ? 0
      : ids.includes(after) ? ids.indexOf(after) + 1
      : before !== null && ids.includes(before) ? ids.indexOf(before) : ids.length;
    lists.set(column, ids.toSpliced(index, 0, id));
  }
  return Object.fromEntries([...lists].filter(([, ids]) => ids.length > 0));
}

function mustHaveOwnRank(card: Card | undefined, cards: readonly Card[], where: string): void {
  if (card === undefined) return;
  const isShared = cards.some(({ id, column, rank }) => id !== card.id && column === card.column && rank === card.rank);
  if (!isShared && card.rank.length <= RANK_CHARS_MAX) return;
  throw new Violation('`place` gives different ranks of at most 32 characters', `${where}: ${canonical(card)}`);
}

/** Where a card stands, or null if there is none. Checks that `neighboursOf` says the same. */
export function spotOf(tx: CardTx, id: string): Spot | null {
  const column = tx.card.get(id)?.column;
  if (column === undefined) return null;
  const ids = columnsOf(tx.card.all())[column] ?? [];
  const neighbours = { after: ids[ids.indexOf(id) - 1] ?? null, before: ids[ids.indexOf(id) + 1] ?? null };
  const told = canonical(neighboursOf(tx.card, 'byColumn', id));
  if (told !== canonical(neighbours)) throw new Violation(IN_PLACE, `${id} of ${ids.join()} has the neighbours ${told}`);
  return { column, ...neighbours };
}
