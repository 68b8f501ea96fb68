/**
 * The note on a fault is a shared text, so several people can write in it, also offline. The field
 * `note` of its answer is the content until the first edit. After that the field is a copy for the
 * word index, which cannot read a text.
 */
import { mutation, reject, type ReadTx, type Tx } from '@oxbow/sdk';
import { textMutation, textOf } from '@oxbow/sdk/text';
import * as z from 'zod';
import type { Answer, Tables } from './tables.js';

/** An index takes at most so many words of one row. */
export const NOTE_CHARS_MAX = 2_000;

type NoteTx = Pick<ReadTx<Tables>, 'noteText'>;

/** Edits name characters of the first content. So another first content needs another text. */
export const textIdOf = ({ id, revision = 0 }: Answer): string => `${id}#${revision}`;
const answerOf = (tx: ReadTx<Tables>, text: string) => tx.answer.get(text.replace(/#\d+$/, ''));

export const isEdited = (tx: NoteTx, answer: Answer): boolean =>
  textOf(tx.noteText, textIdOf(answer)) !== undefined;

export const noteOf = (tx: NoteTx, answer: Answer): string =>
  textOf(tx.noteText, textIdOf(answer)) ?? answer.note;

export const writeNote = textMutation<Tables>()({
  table: 'noteText',
  allow: (tx, text) => {
    const answer = answerOf(tx, text);
    if (answer === undefined) return reject('no-such-answer');
    if (tx.inspection.get(answer.inspection)?.state === 'approved') return reject('approved');
    return text === textIdOf(answer) || reject('note-replaced');
  },
  initial: (tx, text) => answerOf(tx, text)?.note,
});

export function copyNotes(tx: Tx<Tables>, inspection: string): void {
  for (const answer of tx.answer.index('byInspection').get(inspection).all()) {
    const note = noteOf(tx, answer).slice(0, NOTE_CHARS_MAX);
    if (note !== answer.note) tx.answer.update(answer.id, { note });
  }
}

/** The page calls this when the user rests. It needs no check, because it changes no text. */
export const indexNotes = mutation<Tables>()({
  args: z.object({ inspection: z.string().max(64) }),
  apply: (tx, { inspection }) => copyNotes(tx, inspection),
});
