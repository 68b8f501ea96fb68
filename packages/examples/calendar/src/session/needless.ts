/**
 * Finds refused changes about which the user need not be told, or no longer.
 *
 * - With the arrow keys a booking moves a quarter of an hour at a time. If all these steps are
 *   refused, only the last one matters, because it shows where the booking should have gone.
 * - If a file was imported twice and the room was taken both times, one notice is enough.
 * - If the booking is in the calendar by now, no notice is needed.
 * - Nor is one needed if somebody else has made the same change first.
 */
interface Refusable {
  readonly name: string;
  readonly args: object;
  readonly outcome: { readonly kind: string; readonly code?: string };
}

/** `conflicts` must be sorted, oldest first. */
export function needlessOf<C extends Refusable>(
  conflicts: readonly C[], isBooked: (id: string) => boolean,
): readonly C[] {
  const told = new Set<string>();
  return conflicts.toReversed().filter(({ name, args, outcome }) => {
    if (outcome.kind !== 'rejected') return false;
    const id = 'id' in args ? String(args.id) : '';
    const what = `${name} ${id}`;
    const isTold = told.has(what) && (name === 'move' || name === 'book');
    const isDone = outcome.code === 'done-already' || (name === 'book' && isBooked(id));
    told.add(what);
    return isTold || isDone;
  });
}
