/** Checks that no two updates draw the same `tx.id()`, whichever spaces they are made in. */
import { firstIdOf, Violation, type Truth } from './checkers.js';

/** The mutations of the simulated apps that write `tx.id()` into a row, and into which field. */
const FIELDS: Readonly<Record<string, string>> = { firstFree: 'title', order: 'number' };

export function checkUniqueIds(truths: ReadonlyMap<string, Truth>): void {
  const drawnBy = new Map<unknown, string>();
  for (const [space, { entries }] of truths) {
    for (const entry of entries) {
      const field = FIELDS[entry.body?.name ?? ''];
      const id = field && entry.effects.map(({ row }) => row?.[field]).find((value) => value !== undefined);
      if (id === undefined) continue;
      const update = `${firstIdOf(entry)} in ${space}`;
      const other = drawnBy.get(id) ?? update;
      if (other !== update) throw new Violation('`tx.id()` is unique', `${other} and ${update} have drawn ${JSON.stringify(id)}`);
      drawnBy.set(id, update);
    }
  }
}
