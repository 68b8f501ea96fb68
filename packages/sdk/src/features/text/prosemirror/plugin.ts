/** Binds a shared text to ProseMirror, and so to Tiptap. */
import type { Node } from 'prosemirror-model';
import {
  Plugin, PluginKey, TextSelection, type EditorState, type PluginView, type Transaction,
} from 'prosemirror-state';
import { Mapping, ReplaceStep } from 'prosemirror-transform';
import { Decoration, DecorationSet, type EditorView } from 'prosemirror-view';
import { OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { cursorElement, selectionAttributes } from '../cursor-look.js';
import type { TextUpdate } from '../machine/changes.js';
import { exchangeFor } from '../machine/originals.js';
import { isMarker } from '../machine/rows.js';
import type { Binding, SharedText } from '../shared-text.js';
import { copyNewFiles, imageProps, type ImageFiles } from './images.js';
import { mendLineEnds } from './line-ends.js';
import { showFilesIn } from './own-image-views.js';
import { show, type Shown } from './show.js';
import { countOf, indexAt, posAt } from './tokens.js';
import { misleadsHistory, noteTurn, spareOthersInUndo, undoneBy } from './undo.js';
import { reportUnstored } from './unstored.js';
import { writeChange, writeExchange, writeRepairs } from './write.js';

/** The options of {@link proseMirrorText}. */
export interface RichTextOptions {
  /**
   * Pass `files(space)` to store the pictures that the user pastes or drops as files of this space.
   * An `image` can then have a file ID as its `src`.
   */
  readonly files?: ImageFiles | undefined;
  /**
   * Called with true when the text has a node, a mark or an attribute that the schema lacks, and
   * with false when that is gone. The editor shows the rest. Ask the user to reload.
   */
  readonly onUnknown?: ((isUnknown: boolean) => void) | undefined;
}

/**
 * Returns a ProseMirror plugin that shows the text and saves the user's edits. It replaces the
 * editor's current document. The editor's own `history()` undoes only this user's edits.
 *
 * @example
 * ```ts
 * const state = EditorState.create({
 *   schema,
 *   plugins: [history(), proseMirrorText(body)],
 * });
 * ```
 */
export function proseMirrorText(text: SharedText, options: RichTextOptions = {}): Plugin {
  mustKnowOptions('proseMirrorText', options, { files: true, onUnknown: true });
  const key = new PluginKey<DecorationSet>('oxbow-text');
  const shared: Shared = { text, key, options, made: new WeakMap(), bound: undefined };
  const plugin = new Plugin<DecorationSet>({
    key,
    state: {
      init: () => DecorationSet.empty,
      apply: (tr, cursors) => {
        if (tr.doc !== tr.before && tr.getMeta(key) === undefined) shared.made.set(tr.doc, tr);
        return tr.getMeta(key) ?? cursors.map(tr.mapping, tr.doc);
      },
    },
    filterTransaction: (tr, state) => {
      if (misleadsHistory(tr, shared.made.get(tr.before))) return false;
      spareOthersInUndo(tr);
      return !tr.docChanged || tr.getMeta(key) !== undefined
        || shared.bound?.admits(tr, state) !== false;
    },
    appendTransaction: (transactions, before, state) => {
      const isEdit = transactions.some((tr) => tr.docChanged && tr.getMeta(key) === undefined);
      const tr = mendLineEnds(transactions, before.doc, state, isEdit);
      // ProseMirror does not show a plugin's filter its own transaction.
      if (tr !== undefined) spareOthersInUndo(tr);
      return tr;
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
  plugins.set(plugin, shared);
  return plugin;
}

const plugins = new WeakMap<Plugin, Shared>();

/** Translates between the positions of an editor and those of its text. */
export interface Places {
  readonly text: SharedText;
  positionAt(pos: number): number;
  /** `side` -1 stays before what the user has just inserted there. */
  posOf(position: number, side: number): number;
}

/** Undefined unless the state is that of an editor which shows a text. */
export const placesIn = ({ plugins: all, doc }: EditorState): Places | undefined =>
  all.map((plugin) => plugins.get(plugin)).find(Boolean)?.bound?.placesIn(doc);

/** What the plugin and its view share. */
interface Shared {
  readonly text: SharedText;
  readonly key: PluginKey<DecorationSet>;
  readonly options: RichTextOptions;
  /** The transaction that has made a document, until that is written. */
  readonly made: WeakMap<Node, Transaction>;
  bound: Bound | undefined;
}

const mappingOf = (transactions: readonly Transaction[]): Mapping =>
  new Mapping(transactions.flatMap((tr) => tr.mapping.maps));

/** The cells with which `prosemirror-tables` has filled up short rows. */
const fillersOf = (transactions: readonly Transaction[]): Set<Node> => new Set(transactions
  .flatMap((tr) => (tr.getMeta('fix-tables$') === undefined ? [] : tr.steps))
  .flatMap((step) => (step instanceof ReplaceStep ? step.slice.content.content : [])));

const isBlank = (node: Node): boolean => !node.isLeaf && node.content.content.every(isBlank);

/**
 * A plugin that filters transactions, such as a limit of the length, is meant for the user's edits.
 * If it kept out what the text already has, the editor could never catch up. ProseMirror has no
 * option for this, so the one state to which `tr` applies gets its own version of the method that
 * asks the plugins.
 */
function exemptFromFilters(state: EditorState, tr: Transaction): void {
  const { filterTransaction } = Object.getPrototypeOf(state);
  Object.defineProperty(state, 'filterTransaction', {
    configurable: true,
    value: (other: Transaction, ...rest: unknown[]): boolean =>
      other === tr || filterTransaction.call(state, other, ...rest),
  });
}

class Bound implements PluginView, Binding {
  readonly #view: EditorView;
  readonly #shared: Shared;
  readonly #releaseFiles: (() => void) | undefined;
  #shown: Shown;
  #unbind: (() => void) | undefined;
  #isShowing = false;
  /** True if `#shown` has changes of which this binding was not told yet. */
  #isAhead = false;
  /**
   * True while the editor lacks a change of the text, because showing it has failed or the app
   * has not applied it. An edit would then hit other words, or take that change back.
   */
  #isBehind = false;

  constructor(view: EditorView, shared: Shared) {
    this.#view = view;
    this.#shared = shared;
    this.#shown = { doc: view.state.doc, forced: [], isExact: false, isKnown: true };
    const { text, options: { files } } = shared;
    this.#releaseFiles = files && showFilesIn(view, files, (error) => text.report(error));
    // An editor that has the right document takes edits at once. Tiptap makes this view anew for
    // each plugin that it adds.
    const mayFit = countOf(view.state.doc) >= text.length;
    const first = mayFit ? show(text.editor.shown, this.#shown) : undefined;
    if (first?.step === undefined && first?.shown.isKnown === true) {
      this.#shown = first.shown;
      this.#unbind = text.bind(this);
    }
    this.#soon(() => {
      if (this.#unbind !== undefined) return this.refresh();
      this.#unbind = text.bind(this);
      this.#show(undefined);
    });
  }

  get isEditable(): boolean {
    return this.#shared.text.isEditable;
  }

  /** Whether a transaction that changes the document of `state` may be applied. */
  admits(tr: Transaction, state: EditorState): boolean {
    const { text } = this.#shared;
    // Plugins append their transactions, or change attributes outside of the history.
    const isByPlugin = state !== this.#view.state
      || (tr.getMeta('addToHistory') === false && tr.doc.nodeSize === tr.before.nodeSize);
    if (this.#unbind === undefined && !isByPlugin) {
      text.report(new OxbowError(
        'editor-not-ready',
        'An edit was dropped, because the new editor did not show the shared text yet. Edit in '
        + "Tiptap's onCreate, or after `await Promise.resolve()`.",
      ));
    }
    // An empty text may only lack its rows so far. If a plugin prepared its empty blocks, such as
    // by giving them ids, each visit would add these blocks to the real document.
    const isPreparing = isByPlugin && text.length === 0 && tr.before === this.#shown.doc
      && isBlank(tr.doc);
    return !isPreparing && this.#allowsEdit();
  }

  /**
   * Other plugins may answer a change with one of their own, such as one that fills up a table. If
   * each device did that for the same change of another one, they would answer each other for ever.
   */
  #allowsEdit(): boolean {
    if (this.#isBehind && !this.#isShowing) this.#soon(() => this.refresh());
    return this.isEditable && this.#view.editable && this.#unbind !== undefined
      && !this.#isShowing && !this.#isBehind;
  }

  isComposing(): boolean {
    return this.#view.composing;
  }

  update({ state }: EditorView, before: EditorState): void {
    if (this.#isShowing || this.#unbind === undefined) return;
    if (state.doc === this.#shown.doc) {
      // An app may apply transactions later than they are dispatched.
      if (state.doc !== before.doc) this.#isBehind = false;
    } else if (state.doc !== before.doc && !(this.#allowsEdit() && this.#write(state.doc))) {
      this.#isBehind = true;
      this.#soon(() => this.#show(undefined));
    }
    if (state.doc !== before.doc || !state.selection.eq(before.selection)) this.select();
  }

  destroy(): void {
    const { text } = this.#shared;
    if (this.#shared.bound === this) this.#shared.bound = undefined;
    this.#unbind?.();
    this.#releaseFiles?.();
    text.rest();
    text.select(undefined);
  }

  select(): void {
    const { doc, selection } = this.#view.state;
    if (doc !== this.#shown.doc) return;
    const [anchor, head] = [this.#positionAt(selection.anchor), this.#positionAt(selection.head)];
    this.#shared.text.select(this.#view.hasFocus() ? { anchor, head } : undefined);
  }

  changed(update: TextUpdate, isLatest: boolean): void {
    this.#show(isLatest && !this.#isAhead && !this.#isBehind ? update : undefined);
    this.#isAhead = !isLatest;
  }

  refresh(): void {
    if (this.isComposing()) return;
    if (this.#isBehind || this.#view.state.doc !== this.#shown.doc) this.#show(undefined);
    else this.#dispatch(this.#view.state.tr);
  }

  /** Plugins see the document of an edit before the text has that edit. */
  placesIn(doc: Node): Places | undefined {
    const transactions = this.#transactionsTo(doc);
    if (this.#unbind === undefined || (transactions[0]?.before ?? doc) !== this.#shown.doc) {
      return undefined;
    }
    const mapping = mappingOf(transactions);
    return {
      text: this.#shared.text,
      positionAt: (pos) => this.#positionAt(mapping.invert().map(pos)),
      posOf: (position, side) => mapping.map(this.#posOf(position), side),
    };
  }

  /** Returns false if the text has not taken the edit. */
  #write(now: Node): boolean {
    const { text, made, options } = this.#shared;
    const { doc, isExact } = this.#shown;
    const transactions = this.#transactionsTo(now);
    for (const tr of transactions) made.delete(tr.doc);
    const isUndo = transactions.some((tr) => tr.getMeta('history$') !== undefined);
    try {
      if (!isExact) {
        text.edit(() => writeRepairs(text.editor, doc), { binding: this });
        this.#shown = { ...this.#shown, forced: [], isExact: true };
      }
      text.edit(() => {
        const [mapping, fillers] = [mappingOf(transactions), fillersOf(transactions)];
        const update = writeChange(text.editor, doc, now, { mapping, fillers });
        this.#shown = { ...this.#shown, doc: now };
        return update;
      }, { binding: this, isUndo, undone: isUndo ? undoneBy(transactions) : [] });
      noteTurn(transactions, text.editor.deleted.turn);
      if (transactions.some((tr) => tr.getMeta('history$')?.redo === false)) this.#spareOthers();
      this.#exchangeCopies();
    } catch (error) {
      text.report(error);
      return false;
    }
    reportUnstored(text, doc, now);
    if (options.files) copyNewFiles(options.files, doc, now, (error) => text.report(error));
    // Anchors of deleted words have a place again, so decorations must be drawn anew.
    if (isUndo) this.#soon(() => this.refresh());
    return true;
  }

  /**
   * The history knows words only by their positions, and after many merges these can point at the
   * words of others. Their ids tell them apart, so they are put back.
   */
  #spareOthers(): void {
    const { text } = this.#shared;
    const { editor, editor: { undo } } = text;
    // An undo that has made copies may have moved the words.
    if (undo?.copies.size !== 0) return;
    const words = undo.dropped.filter(({ id, piece }) => !isMarker(piece) && !undo.isOwn(id));
    if (words.length === 0) return;
    text.edit(() => editor.compared(() => {
      for (const { id, piece, marks } of words) editor.revive(id, piece, marks);
    }));
  }

  /** The editor is told of this edit like of one by another person. */
  #exchangeCopies(): void {
    const { text } = this.#shared;
    const { editor, editor: { undo } } = text;
    const exchange = undo && undo.copies.size > 0 && exchangeFor(editor.shown, undo);
    if (exchange) text.edit(() => writeExchange(editor, exchange, this.#view.state.schema));
  }

  /** Those that were made since the shown document. */
  #transactionsTo(doc: Node): Transaction[] {
    const { made } = this.#shared;
    const transactions: Transaction[] = [];
    for (let tr = made.get(doc); tr && tr.doc !== this.#shown.doc; tr = made.get(tr.before)) {
      transactions.unshift(tr);
    }
    return transactions;
  }

  /** An editor takes no transaction while it is being made or updated. */
  #soon(task: () => void): void {
    queueMicrotask(() => {
      try {
        if (this.#shared.bound === this) task();
      } catch (error) {
        this.#shared.text.report(error);
      }
    });
  }

  #show(update: TextUpdate | undefined): void {
    const { text, options } = this.#shared;
    const { tr, doc, selection, storedMarks } = this.#view.state;
    const before = this.#shown;
    this.#isBehind = true;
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
        const $head = tr.doc.resolve(head);
        // If a list has replaced the cursor's empty line, the cursor is now behind its last item.
        const bias = $head.nodeAfter === null ? -1 : 1;
        const mapped = TextSelection.between(tr.doc.resolve(anchor), $head, bias);
        if (!mapped.eq(tr.selection)) tr.setSelection(mapped);
      }
      if (storedMarks !== null) tr.setStoredMarks(storedMarks);
    }
    this.#dispatch(tr);
    this.#isBehind = this.#view.state.doc !== this.#shown.doc;
    if (shown.isKnown !== before.isKnown) options.onUnknown?.(!shown.isKnown);
  }

  #dispatch(tr: Transaction): void {
    this.#isShowing = true;
    try {
      const cursors = this.#cursorsIn(tr.doc);
      if (tr.docChanged) exemptFromFilters(this.#view.state, tr);
      this.#view.dispatch(tr.setMeta(this.#shared.key, cursors).setMeta('addToHistory', false));
    } finally {
      this.#isShowing = false;
    }
  }

  #positionAt(pos: number): number {
    const { doc, forced } = this.#shown;
    const index = indexAt(doc, pos);
    return index - forced.filter((at) => at < index).length;
  }

  #posOf(position: number): number {
    const { doc, forced } = this.#shown;
    return posAt(doc, forced.reduce((index, at) => index + Number(at <= index), position));
  }

  #cursorsIn(doc: Node): DecorationSet {
    return DecorationSet.create(doc, this.#shared.text.cursors.flatMap((cursor) => {
      const [anchor, head] = [this.#posOf(cursor.anchor), this.#posOf(cursor.head)];
      const [from, to] = [Math.min(anchor, head), Math.max(anchor, head)];
      const key = `${cursor.id} ${cursor.name} ${cursor.color}`;
      return [
        Decoration.widget(head, () => cursorElement(cursor), { key, side: 1 }),
        Decoration.inline(from, to, selectionAttributes(cursor)),
      ];
    }));
  }
}
