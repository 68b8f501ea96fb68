/**
 * Asks a server for rows as they were at a moment in the past. Each answer has some of the rows of
 * one space. If the connection is lost, the question is lost, too, and the caller asks again. Few
 * pages read the past, so this file is loaded on demand.
 */
import { readPastPage } from '../../../protocol/wire/past.js';
import type { PastPage, PastQuestion, SpaceId } from '../../../protocol/index.js';
import { readsOf, type ReadingMachine } from '../../../replica/links/reads.js';

export type PastAnswer =
  /** `chars`: the length of the rows as text. */
  | (PastPage & { readonly kind: 'rows'; readonly chars: number })
  /** `since`: from when on the past is known, or the answer to `PastQuestion.isNow`. */
  | { readonly kind: 'failed'; readonly code: string; readonly since?: number };

/** Calls `answered` once, perhaps before it returns. The returned function cancels that. */
export function askPast(
  machine: ReadingMachine, space: SpaceId,
  question: PastQuestion, answered: (answer: PastAnswer) => void,
): () => void {
  let isCancelled = false;
  const tell = (answer: PastAnswer): void => {
    if (!isCancelled) answered(answer);
  };
  const fail = (code: string): void => tell({ kind: 'failed', code });
  const open = machine.spaces.get(space);
  if (open === undefined) fail('space-not-open');
  else {
    readsOf(machine).ask(open, (answer, history) => {
      if (answer === undefined) return fail('not-connected');
      const { past } = answer;
      if (answer.kind === 'barrier-failed') {
        const since = typeof past === 'number' ? { since: past } : {};
        return tell({ kind: 'failed', code: answer.code, ...since });
      }
      const page = readPastPage(past);
      if (page === undefined) fail('bad-message');
      else tell({ kind: 'rows', ...page, history: page.history ?? history });
    }, question);
  }
  return () => {
    isCancelled = true;
  };
}
