/** Binds a shared text to CodeMirror 6. */
import {
  Annotation, EditorState, StateEffect, StateField, Text, Transaction, type Extension,
} from '@codemirror/state';
import {
  Decoration, EditorView, ViewPlugin, WidgetType, type DecorationSet, type PluginValue,
  type ViewUpdate,
} from '@codemirror/view';
import { cursorElement, selectionAttributes } from './cursor-look.js';
import type { TextCursor } from './cursors.js';
import { changeOf, type TextChange, type TextUpdate } from './machine/changes.js';
import type { Binding, SharedText } from './shared-text.js';

/**
 * Returns a CodeMirror extension that shows the text and saves what the user types. The editor's
 * own `history()` undoes only this user's edits. Either leave out the editor's `doc` or pass
 * `text.toString()`.
 *
 * @example
 * ```ts
 * new EditorView({ parent, extensions: [history(), codeMirrorText(body)] });
 * ```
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

  /** Follows `text.isEditable` with each transaction, and `refresh` makes one. */
  const isLocked = StateField.define<boolean>({
    create: () => !text.isEditable,
    update: () => !text.isEditable,
    provide: (field) =>
      EditorState.readOnly.computeN([field], (state) => (state.field(field) ? [true] : [])),
  });

  class Bound implements PluginValue, Binding {
    readonly #view: EditorView;
    #unbind: (() => void) | undefined;
    #isDestroyed = false;
    /**
     * False while the editor has other content than the text, so that its positions are useless.
     */
    #isInStep = false;

    constructor(view: EditorView) {
      this.#view = view;
      this.#showAllSoon();
    }

    update(update: ViewUpdate): void {
      const { transactions, view, state, selectionSet, focusChanged, docChanged } = update;
      if (!text.isOpen) return;
      for (const transaction of transactions) {
        if (!transaction.docChanged || transaction.annotation(shared)) continue;
        if (!this.#isInStep || !text.isEditable || !this.#write(transaction)) this.#showAllSoon();
      }
      if (this.#isInStep && (selectionSet || focusChanged || docChanged)) {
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
      if (this.#isInStep) this.#show(changes, isLatest);
      else this.#showAllSoon();
    }

    refresh(): void {
      if (this.#isInStep && !this.isComposing()) this.#show([]);
    }

    /** Returns false unless the text has taken the changes as they are. */
    #write(transaction: Transaction): boolean {
      const changes: TextChange[] = [];
      transaction.changes.iterChanges((...[from, to, , , insert]) => {
        changes.push({ from, to, insert: insert.toString() });
      });
      const isUndo = transaction.isUserEvent('undo') || transaction.isUserEvent('redo');
      try {
        text.replace(changes, { binding: this, isUndo });
        return text.editor.shown.length === transaction.newDoc.length;
      } catch (error) {
        text.report(error);
        return false;
      }
    }

    /** An editor takes no transaction while it is being made or updated. */
    #showAllSoon(): void {
      this.#isInStep = false;
      queueMicrotask(() => {
        if (this.#isDestroyed || this.#isInStep) return;
        const [shown, stored] = [this.#view.state.doc.toString(), text.toString()];
        this.#unbind ??= text.bind(this);
        this.#isInStep = true;
        try {
          this.#dispatch(shown === stored ? [] : [changeOf(shown, stored, stored.length)], true);
        } catch (error) {
          this.#isInStep = false;
          text.report(error);
        }
      });
    }

    #show(changes: readonly TextChange[], hasCursors = true): void {
      try {
        this.#dispatch(changes, hasCursors);
      } catch (error) {
        this.#showAllSoon();
        throw error;
      }
    }

    #dispatch(changes: readonly TextChange[], hasCursors: boolean): void {
      this.#view.dispatch({
        // CodeMirror would split a string at the editor's own `lineSeparator`.
        changes: changes.map((change) => ({ ...change, insert: Text.of(change.insert.split('\n')) })),
        filter: false,
        effects: hasCursors ? setCursors.of(decorationsOf(text.cursors)) : [],
        annotations: [
          shared.of(true), Transaction.remote.of(true), Transaction.addToHistory.of(false),
        ],
      });
    }
  }

  const filter = EditorState.changeFilter.of(() => text.isEditable);
  return [cursors, isLocked, ViewPlugin.fromClass(Bound), filter];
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
