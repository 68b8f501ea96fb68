/**
 * What the user can undo with a click or the keyboard. The SDK's undo stack keeps the steps, and
 * app.ts defines the inverse of each update. This file adds the calendar's special cases, and the
 * words for a step that cannot be undone.
 */
import { OxbowError } from '@oxbow/sdk';
import type { Receipt, Replica } from '@oxbow/sdk';
import { undoStack, type UndoStack } from '@oxbow/sdk/undo';
import type { Calendar, Team } from './reading.js';

interface Label {
  /** For example: "Planning" booked. */
  readonly words: string;
  /** The reason if the step can never be undone, and this is known when it is recorded. */
  readonly stuck?: string | undefined;
}

export type Steps = UndoStack<Label>;

/** The result of undoing or redoing a step. */
export interface Turned {
  readonly words: string;
  /** The updates that undid or redid the step. */
  readonly receipts: readonly Receipt[];
  /** The reason if the step could not be undone. */
  readonly refused: string | undefined;
}

const REASONS: Readonly<Record<string, string>> = {
  'undo-unknown': 'This change is too old, or there is nothing left to undo.',
  'mutation-unknown': 'This change was made with a newer version of this page. Reload the page once your changes are saved.',
};

const reasonOf = ({ code }: OxbowError): string => REASONS[code] ?? 'This cannot be done here.';

/** The stack covers the personal calendar too, which has the words of private bookings. */
export const stepsOf = (replica: Replica<Calendar>): Steps => undoStack<Calendar, Label>(replica, {
  record: 'groups',
  undo: (receipt, label, error) => {
    if (label?.stuck !== undefined) throw new OxbowError('undo-unknown', label.stuck);
    if (error !== undefined) throw error;
    return receipt.undo();
  },
});

/** Undoes or redoes the last step that the server has not refused. Undefined if there is none. */
export function turn(team: Team, steps: Steps, by: 'undo' | 'redo'): Turned | undefined {
  const { label } = (by === 'undo' ? steps.nextUndo : steps.nextRedo) ?? {};
  if (label === undefined) return undefined;
  const { words, stuck } = label;
  try {
    const { receipts = [], left = [] } = steps[by]() ?? {};
    const staying = left.filter(({ error }) => error.code !== 'undo-rejected');
    if (receipts.length === 0) {
      const refused = stuck ?? (staying[0] && reasonOf(staying[0].error));
      return refused === undefined ? turn(team, steps, by) : { words, receipts, refused };
    }
    // The notice about a refused update no longer matters when the rest of its step is undone.
    for (const { receipt: { id }, error } of left) {
      if (error.code !== 'undo-rejected') continue;
      team.conflicts.find(({ id: its }) => its.seq === id.seq && its.replica === id.replica)
        ?.dismiss();
    }
    return { words, receipts, refused: undefined };
  } catch (error) {
    if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    return { words, receipts: [], refused: reasonOf(error) };
  }
}
