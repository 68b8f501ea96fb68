/**
 * Types for Ann or Ben. The typist has an editor of its own that is not on the page, so it leaves
 * the focus on the demo's button. The agenda in the frame shows the edits like any others.
 */
import { openText } from '@oxbow/sdk/text';
import { agendaIdOf } from '../../agenda-id.js';
import { createEditor } from '../../agenda/editor.js';
import { schema } from '../../agenda/schema.js';
import type { Session } from '../../session/session.js';

export interface Typist {
  /** Replaces the agenda by these paragraphs. */
  begin(lines: readonly string[]): void;
  /** Types at the end of the paragraph with this word. If there is none, at the very end. */
  append(word: string, added: string): Promise<void>;
  deleteLine(word: string): void;
}

const KEY_MS = 35;

export async function typeIn(
  { team }: Session, bookingId: string, act: (typist: Typist) => Promise<void> | void,
): Promise<void> {
  const text = openText(team, 'writeAgenda', agendaIdOf(bookingId));
  const view = createEditor(document.createElement('div'), text);
  const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, KEY_MS));
  const lineWith = (word: string) => {
    const lines: { from: number; to: number; has: boolean }[] = [];
    view.state.doc.descendants((node, from) => {
      if (node.isTextblock)
        lines.push({ from, to: from + node.nodeSize, has: node.textContent.includes(word) });
    });
    return lines.find(({ has }) => has) ?? lines.at(-1) ?? { from: 0, to: 2, has: false };
  };
  try {
    // The editor gets its text a moment after it is made.
    await pause();
    await act({
      begin: (lines) => view.dispatch(view.state.tr.replaceWith(0, view.state.doc.content.size,
        lines.map((line) => schema.nodes.paragraph.create(null, schema.text(line))))),
      append: async (word, added) => {
        for (const char of added) {
          view.dispatch(view.state.tr.insertText(char, lineWith(word).to - 1));
          text.flush();
          await pause();
        }
      },
      deleteLine: (word) => {
        const { from, to, has } = lineWith(word);
        if (has) view.dispatch(view.state.tr.delete(from, to));
      },
    });
  } finally {
    view.destroy();
    text.close();
  }
}
