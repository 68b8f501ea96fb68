/** Makes the changes of an import, each by a mutation of its own, and counts how they went. */
import type { Todo } from '../../ics/again.js';
import type { Outlook, Session } from '../../session/session.js';

export interface Done {
  booked: number;
  moved: number;
  edited: number;
  cancelled: number;
  /** The reason for each change that will probably be refused. */
  readonly refused: (string | undefined)[];
}

interface Progress {
  onProgress(done: number): void;
  isStopped(): boolean;
}

const CHUNK = 40;

export const stepsIn = ({ fresh, moves, edits, gone }: Todo): number =>
  fresh.length + moves.length + edits.length + gone.length;

/** It pauses after every few changes, so that the page keeps responding during a large import. */
export async function carryOut(
  session: Session, { fresh, moves, ends, edits, gone }: Todo, { onProgress, isStopped }: Progress,
): Promise<Done> {
  const done: Done = { booked: 0, moved: 0, edited: 0, cancelled: 0, refused: [] };
  const count = (what: Exclude<keyof Done, 'refused'>, { kind, reason }: Outlook): void => {
    if (kind === 'rejected') done.refused.push(reason);
    else done[what] += 1;
  };
  for (const { ids, series, end } of ends) session.moveSeries(series, end, ids);
  // Edit before moving: a move also stores which title and notes the file has. If the import were
  // stopped between the two, the next import would take the new text for an old one. Cancelling and
  // moving come before booking, because they free rooms.
  const steps = [
    ...edits.map((edit) => () => count('edited', session.edit(edit))),
    ...gone.map((id) => () => count('cancelled', session.withdraw(id))),
    ...moves.map((move) => () => count('moved', session.move(move))),
    ...fresh.map((booking) => () => count('booked', session.book(booking))),
  ];
  for (let at = 0; at < steps.length && !isStopped(); at += CHUNK) {
    for (const step of steps.slice(at, at + CHUNK)) step();
    onProgress(Math.min(at + CHUNK, steps.length));
    await new Promise((resolve) => setTimeout(resolve));
  }
  return done;
}
