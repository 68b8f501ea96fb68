/** Binds a shared text to ProseMirror, and so to Tiptap. */
import type { Node, Schema } from 'prosemirror-model';
import {
  Plugin, PluginKey, TextSelection, type EditorState, type PluginView, type Transaction,
} from 'prosemirror-state';
import { Mapping } from 'prosemirror-transform';
import { Decoration, DecorationSet, type EditorView } from 'prosemirror-view';
import { cursorElement, selectionAttributes } from '../cursor-look.js';
import type { TextUpdate } from '../machine/changes.js';
import type { Binding, SharedText } from '../shared-text.js';
import { build } from './build.js';
import { imageProps, type ImageFiles } from './images.js';
import { show, type Shown } from './show.js';
import { countOf, indexAt, posAt } from './tokens.js';
import { spareOthersInUndo } from './undo.js';
import { writeChange, writeRepairs } from './write.js';

export interface RichTextOptions {
  /**
   * `files(space)`. An `image` may then have the id of a file as its `src`, and pictures that the
   * user pastes or drops become files.
   */
  readonly files?: ImageFiles | undefined;
  /**
   * Called with true when the text has a node, a mark or an attribute that the schema lacks, and
   * with false when that is gone. The editor shows the rest. Ask the user to reload.
   */
  readonly onUnknown?: ((isUnknown: boolean) => void) | undefined;
}

/** The text as a document of this schema, to render it without an editor. */
export function docOf(text: SharedText, schema: Schema): Node {
  const empty = schema.topNodeType.create();
  return empty.copy(build(text.editor.shown.spans(0, text.length), empty).content);
}

/**
 * A plugin that shows the text in the editor, and writes what the user does there. The editor's own
 * `history()` undoes only this user's edits. The plugin replaces the document that the editor has.
 *
 * @example
 * const state = EditorState.create({ schema, plugins: [history(), proseMirrorText(body)] });
 */
export function proseMirrorText(text: SharedText, options: RichTextOptions = {}): Plugin {
  const key = new PluginKey<DecorationSet>('oxbow-text');
  const shared: Shared = { text, key, options, made: new WeakMap(), bound: undefined };
  return new Plugin<DecorationSet>({
    key,
    state: {
      init: () => DecorationSet.empty,
      apply: (tr, cursors) => {
        if (tr.docChanged && tr.getMeta(key) === undefined) shared.made.set(tr.doc, tr);
        return tr.getMeta(key) ?? cursors.map(tr.mapping, tr.doc);
      },
    },
    filterTransaction: (tr) => {
      spareOthersInUndo(tr);
      return !tr.docChanged || tr.getMeta(key) !== undefined || shared.bound?.takesEdits !== false;
    },
    props: {
      ...(options.files && imageProps(options.files, (error) => text.report(error))),
      editable: () => shared.bound?.isEditable !== false,
      decorations: (state) => key.getState(state),
      handleDOMEvents: {
        focus: () => queueMicrotask(() => shared.bound?.select()),
        blur: () => queueMicrotask(() => {
          text.rest();
          shared.bound?.select();
        }),
      },
    },
    view: (view) => (shared.bound = new Bound(view, shared)),
  });
}

/** What the plugin and its view share. */
interface Shared {
  readonly text: SharedText;
  readonly key: PluginKey<DecorationSet>;
  readonly options: RichTextOptions;
  /** The transaction that has made a document, until that is written. */
  readonly made: WeakMap<Node, Transaction>;
  bound: Bound | undefined;
}

class Bound implements PluginView, Binding {
  readonly #view: EditorView;
  readonly #shared: Shared;
  #shown: Shown;
  #unbind: (() => void) | undefined;
  #isShowing = false;
  /** True if `#shown` has changes of which this binding was not told yet. */
  #isAhead = false;

  constructor(view: EditorView, shared: Shared) {
    this.#view = view;
    this.#shared = shared;
    this.#shown = { doc: view.state.doc, forced: [], isExact: false, isKnown: true };
    const { text } = shared;
    // An editor that has the right document takes edits at once. Tiptap makes this view anew for
    // each plugin that it adds.
    const mayFit = countOf(view.state.doc) >= text.length;
    const first = mayFit ? show(text.editor.shown, this.#shown) : undefined;
    if (first?.step === undefined && first?.shown.isKnown === true) {
      this.#shown = first.shown;
      this.#unbind = text.bind(this);
    }
    // An editor takes no transaction while it is being made.
    queueMicrotask(() => {
      if (shared.bound !== this) return;
      if (this.#unbind !== undefined) return this.refresh();
      this.#unbind = text.bind(this);
      this.#show(undefined);
    });
  }

  get isEditable(): boolean {
    return this.#shared.text.isOpen;
  }

  /**
   * Other plugins may answer a change with one of their own, such as one that fills up a table. If
   * each device did that for the same change of another one, they would answer each other for ever.
   */
  get takesEdits(): boolean {
    return this.isEditable && this.#unbind !== undefined && !this.#isShowing;
  }

  isComposing(): boolean {
    return this.#view.composing;
  }

  update({ state }: EditorView, before: EditorState): void {
    const { text, made } = this.#shared;
    const { doc, isExact } = this.#shown;
    if (!this.takesEdits) return;
    if (state.doc !== doc) {
      const transactions: Transaction[] = [];
      for (let tr = made.get(state.doc); tr && tr.doc !== doc; tr = made.get(tr.before)) {
        made.delete(tr.doc);
        transactions.unshift(tr);
      }
      const mapping = new Mapping(transactions.flatMap((tr) => tr.mapping.maps));
      this.#shown = { ...this.#shown, doc: state.doc, forced: [], isExact: true };
      if (!isExact) text.edit(() => writeRepairs(text.editor, doc), { binding: this });
      text.edit(() => writeChange(text.editor, doc, state.doc, mapping), { binding: this });
    }
    if (state.doc !== before.doc || !state.selection.eq(before.selection)) this.select();
  }

  destroy(): void {
    const { text } = this.#shared;
    if (this.#shared.bound === this) this.#shared.bound = undefined;
    this.#unbind?.();
    text.rest();
    text.select(undefined);
  }

  select(): void {
    const { doc, forced } = this.#shown;
    const { state } = this.#view;
    if (state.doc !== doc) return;
    const [anchor = 0, head = 0] = [state.selection.anchor, state.selection.head].map((pos) => {
      const index = indexAt(doc, pos);
      return index - forced.filter((at) => at < index).length;
    });
    this.#shared.text.select(this.#view.hasFocus() ? { anchor, head } : undefined);
  }

  changed(update: TextUpdate, isLatest: boolean): void {
    this.#show(isLatest && !this.#isAhead ? update : undefined);
    this.#isAhead = !isLatest;
  }

  refresh(): void {
    if (!this.isComposing()) this.#dispatch(this.#view.state.tr);
  }

  #show(update: TextUpdate | undefined): void {
    const { text, options } = this.#shared;
    const { tr, doc, selection, storedMarks } = this.#view.state;
    const before = this.#shown;
    const { shown, step } = doc === before.doc ? show(text.editor.shown, before, update)
      : show(text.editor.shown, { ...before, doc, forced: [], isExact: false });
    this.#shown = shown;
    if (step !== undefined) {
      tr.step(step);
      if (selection instanceof TextSelection) {
        // The selection does not grow, and a cursor stays behind the user's own last character.
        const to = tr.mapping.map(selection.to, -1);
        const from = Math.min(tr.mapping.map(selection.from, 1), to);
        const [anchor, head] = selection.anchor <= selection.head ? [from, to] : [to, from];
        const mapped = TextSelection.between(tr.doc.resolve(anchor), tr.doc.resolve(head));
        if (!mapped.eq(tr.selection)) tr.setSelection(mapped);
      }
      if (storedMarks !== null) tr.setStoredMarks(storedMarks);
    }
    this.#dispatch(tr);
    if (shown.isKnown !== before.isKnown) options.onUnknown?.(!shown.isKnown);
  }

  #dispatch(tr: Transaction): void {
    this.#isShowing = true;
    try {
      const cursors = this.#cursorsIn(tr.doc);
      this.#view.dispatch(tr.setMeta(this.#shared.key, cursors).setMeta('addToHistory', false));
    } finally {
      this.#isShowing = false;
    }
  }

  #cursorsIn(doc: Node): DecorationSet {
    const posOf = (position: number): number =>
      posAt(doc, this.#shown.forced.reduce((index, at) => index + Number(at <= index), position));
    return DecorationSet.create(doc, this.#shared.text.cursors.flatMap((cursor) => {
      const [anchor, head] = [posOf(cursor.anchor), posOf(cursor.head)];
      const [from, to] = [Math.min(anchor, head), Math.max(anchor, head)];
      const key = `${cursor.id} ${cursor.name} ${cursor.color}`;
      return [
        Decoration.widget(head, () => cursorElement(cursor), { key, side: 1 }),
        Decoration.inline(from, to, selectionAttributes(cursor)),
      ];
    }));
  }
}
