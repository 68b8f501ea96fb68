/** Binds a shared text to CodeMirror 6. */
import {
  Annotation, EditorState, StateEffect, StateField, Transaction, type Extension,
  type TransactionSpec,
} from '@codemirror/state';
import {
  Decoration, EditorView, ViewPlugin, WidgetType, type DecorationSet, type PluginValue,
  type ViewUpdate,
} from '@codemirror/view';
import { cursorElement, selectionAttributes } from './cursor-look.js';
import type { TextCursor } from './cursors.js';
import type { TextChange, TextUpdate } from './machine/changes.js';
import type { Binding, SharedText } from './shared-text.js';

/**
 * An extension that shows the text in the editor, and writes what the user types there. The
 * editor's own `history()` undoes only this user's edits. Give the editor no `doc`, or
 * `text.toString()`.
 *
 * @example
 * new EditorView({ parent, extensions: [history(), codeMirrorText(body)] });
 */
export function codeMirrorText(text: SharedText): Extension {
  const shared = Annotation.define<true>();
  const setCursors = StateEffect.define<DecorationSet>();
  const cursors = StateField.define<DecorationSet>({
    create: () => Decoration.none,
    update: (before, { effects, changes }) =>
      effects.find((effect) => effect.is(setCursors))?.value ?? before.map(changes),
    provide: (field) => EditorView.decorations.from(field),
  });

  class Bound implements PluginValue, Binding {
    readonly #view: EditorView;
    #unbind: (() => void) | undefined;
    #isDestroyed = false;

    constructor(view: EditorView) {
      this.#view = view;
      // An editor takes no transaction while it is being made.
      queueMicrotask(() => {
        if (this.#isDestroyed) return;
        const [{ doc }, insert] = [view.state, text.toString()];
        this.#unbind = text.bind(this);
        this.#show(doc.toString() === insert ? [] : [{ from: 0, to: doc.length, insert }]);
      });
    }

    update(update: ViewUpdate): void {
      const { transactions, view, state, selectionSet, focusChanged, docChanged } = update;
      if (this.#unbind === undefined || !text.isOpen) return;
      for (const transaction of transactions) {
        if (!transaction.docChanged || transaction.annotation(shared)) continue;
        const changes: TextChange[] = [];
        transaction.changes.iterChanges((...[from, to, , , insert]) => {
          changes.push({ from, to, insert: insert.toString() });
        });
        text.replace(changes, this);
      }
      if (selectionSet || focusChanged || docChanged) {
        text.select(view.hasFocus ? state.selection.main : undefined);
      }
      // Writing may bring changes of others, which the editor cannot take during its update.
      if (focusChanged && !view.hasFocus) queueMicrotask(text.rest);
    }

    destroy(): void {
      this.#isDestroyed = true;
      this.#unbind?.();
      text.rest();
      text.select(undefined);
    }

    isComposing(): boolean {
      return this.#view.composing;
    }

    changed({ changes }: TextUpdate, isLatest: boolean): void {
      this.#show(changes, isLatest);
    }

    refresh(): void {
      if (!this.isComposing()) this.#show([]);
    }

    #show(changes: TransactionSpec['changes'] & object, hasCursors = true): void {
      this.#view.dispatch({
        changes, filter: false,
        effects: hasCursors ? setCursors.of(decorationsOf(text.cursors)) : [],
        annotations: [
          shared.of(true), Transaction.remote.of(true), Transaction.addToHistory.of(false),
        ],
      });
    }
  }

  return [cursors, ViewPlugin.fromClass(Bound), EditorState.changeFilter.of(() => text.isOpen)];
}

class Caret extends WidgetType {
  readonly cursor: TextCursor;

  constructor(cursor: TextCursor) {
    super();
    this.cursor = cursor;
  }

  override eq({ cursor: { name, color } }: Caret): boolean {
    return name === this.cursor.name && color === this.cursor.color;
  }

  toDOM(): HTMLElement {
    return cursorElement(this.cursor);
  }
}

const decorationsOf = (cursors: readonly TextCursor[]): DecorationSet => Decoration.set(
  cursors.flatMap((cursor) => {
    const { anchor, head } = cursor;
    const caret = Decoration.widget({ widget: new Caret(cursor), side: 1 }).range(head);
    const mark = Decoration.mark({ attributes: selectionAttributes(cursor) });
    if (anchor === head) return [caret];
    return [caret, mark.range(Math.min(anchor, head), Math.max(anchor, head))];
  }),
  true,
);
