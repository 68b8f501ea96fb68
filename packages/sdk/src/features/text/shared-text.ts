/**
 * A text, as an editor or a backend uses it. This file decides when things happen: keystrokes are
 * collected and written as one update, and changes of others wait for that update.
 */
import { mustBeFunction } from '../../api/arguments.js';
import type { Receipt } from '../../api/receipt.js';
import type { Clock } from '../../drivers/clock.js';
import { errorMessage, OxbowError } from '../../protocol/index.js';
import type { Report } from '../../replica/primitives/listeners.js';
import { Cursors, type CursorParts, type TextCursor } from './cursors.js';
import type { TextChange, TextRange, TextUpdate } from './machine/changes.js';
import { isCharId } from './machine/edit.js';
import { BEFORE, type Passage } from './machine/passages.js';
import { isContent, restore } from './machine/restore.js';
import {
  BUNCH_CHARS_MAX, bunchOf, idAt, isHighSurrogate, isLowSurrogate, withLineFeeds, type TextContent,
} from './machine/rows.js';
import { INHERITED, type TextEditor } from './machine/text-editor.js';

/** The least time between two updates of one text. Offline, fewer updates make the return quick. */
const ONLINE_PAUSE_MS = 250;
const OFFLINE_PAUSE_MS = 1_000;
/** After this time without an edit, the text is at rest. */
const REST_MS = 3_000;
/** How often changes of others ask whether an input method has finished. */
const HELD_MS = 50;
const PAGE_EVENTS = ['beforeunload', 'pagehide', 'visibilitychange'];

export interface SharedTextParts {
  readonly id: string;
  readonly editor: TextEditor<Receipt>;
  readonly clock: Clock;
  readonly report: Report;
  readonly cursors: CursorParts | undefined;
  readonly onRest: (() => void) | undefined;
  isOnline(): boolean;
  /** False when the space or the replica is closed. */
  isWritable(): boolean;
  /** True if the server has said that the user may only read the space, or has lost access. */
  isReader(): boolean;
  release(): void;
}

/** An editor that shows the text. */
export interface Binding {
  /** Its own edits are not told. `isLatest`: false if the text has changed again already. */
  changed(update: TextUpdate, isLatest: boolean): void;
  /** The cursors of others have moved, or `isEditable` has changed. */
  refresh?(): void;
  /** Changes of others would break off the composition of an input method. */
  isComposing?(): boolean;
}

/** Who makes an edit. */
export interface Author {
  /** It shows the edit already, and is not told of it. */
  readonly binding?: Binding;
  /** True for an undo or a redo of the editor. */
  readonly isUndo?: boolean;
  /** The turns of the edits that it takes back, if the binding knows them. */
  readonly undone?: readonly number[];
}

/** What `openText` returns. Positions count UTF-16 code units, as in JavaScript strings. */
export class SharedText {
  readonly id: string;
  /** @internal */
  readonly editor: TextEditor<Receipt>;
  readonly #parts: SharedTextParts;
  readonly #cursors: Cursors;
  readonly #bindings = new Set<Binding>();
  /** Updates that not all bindings have got yet. A binding may edit while it is told of one. */
  readonly #untold: (readonly [TextUpdate, Binding | undefined])[] = [];
  #writtenAt = -Infinity;
  #cancelFlush: (() => void) | undefined;
  #cancelPull: (() => void) | undefined;
  /** Set from an edit until the text is at rest. */
  #cancelRest: (() => void) | undefined;
  /** The anchor of the last `\r` that ended a `splice`, until its `\n` has followed. */
  #returnAnchor: string | undefined;
  #isClosed = false;

  /** @internal */
  constructor(parts: SharedTextParts) {
    this.id = parts.id;
    this.editor = parts.editor;
    this.#parts = parts;
    this.#cursors = new Cursors(this, parts.cursors, () => this.refresh());
  }

  get length(): number {
    return this.editor.shown.length;
  }

  /** False once the text, its space or the replica has been closed. */
  get isOpen(): boolean {
    return !this.#isClosed && this.#parts.isWritable();
  }

  /**
   * False while the user's right is `r` or has ended, and after `close`. The bindings are read-only
   * then.
   */
  get isEditable(): boolean {
    return this.isOpen && !this.#parts.isReader();
  }

  /** Where the others are in this text. Empty without the option `cursors`. */
  get cursors(): readonly TextCursor[] {
    return this.#cursors.others();
  }

  /**
   * Returns the text as a string. In rich text, a block starts with `\n`, and an inline node is
   * U+FFFC.
   */
  toString(): string {
    return this.slice(0, this.length);
  }

  /** What the text shows, with its blocks and marks, as `contentOf` reads it from rows. */
  content(): TextContent {
    return this.editor.shown.content();
  }

  slice(from: number, to: number): string {
    return this.editor.shown.slice(Math.max(from, 0), to);
  }

  /**
   * Replaces `count` characters at a position with `text`. This object shows the change
   * immediately, and the space follows within 250 ms, or within a second if it is offline. `\r\n`
   * becomes `\n`, even if it is split over two calls, and a range that covers half of a surrogate
   * pair is extended to cover all of it.
   *
   * Errors: `bad-argument`, `live-closed`.
   */
  splice(at: number, count: number, text = ''): void {
    const isWithin = Number.isInteger(at) && Number.isInteger(count)
      && at >= 0 && count >= 0 && at + count <= this.length;
    if (!isWithin || typeof text !== 'string') {
      throw new OxbowError(
        'bad-argument', `Cannot splice ${count} at ${at}: give a text, and a range within 0 to ${this.length}.`,
      );
    }
    const isAfterReturn = text.startsWith('\n') && this.#returnAnchor === this.anchorAt(at);
    const insert = withLineFeeds(isAfterReturn ? text.slice(1) : text);
    const change = this.#withWholePairs({ from: at, to: at + count, insert });
    this.replace([change]);
    if (text.endsWith('\r')) this.#returnAnchor = this.anchorAt(change.from + change.insert.length);
    else if (isAfterReturn) this.#returnAnchor = undefined;
  }

  /**
   * Makes the text equal to what `content` or `contentOf` gave earlier. This is an ordinary edit.
   * Characters that were deleted since then get their ids back, so anchors find them again. Errors:
   * `bad-argument`, `live-closed`, `value-too-large`.
   */
  restore(content: TextContent): void {
    if (!isContent(content)) {
      throw new OxbowError('bad-argument', 'restore takes what content() or contentOf() has returned.');
    }
    this.edit(() => this.editor.compared(() => restore(this.editor, content)));
  }

  /**
   * Writes the collected edits now, and returns the receipt of their update, or undefined if there
   * were none. A very long paste is split into several updates, in which case you get the last
   * receipt.
   *
   * Errors: the same as for `mutate`.
   */
  flush(): Receipt | undefined {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    if (this.editor.hasDraft) this.#writtenAt = this.#parts.clock.now();
    try {
      return this.editor.write();
    } finally {
      this.pull();
      this.#cursors.show();
    }
  }

  /**
   * Calls `fn` after each change, including your own `splice`. Returns a function that
   * unsubscribes.
   */
  subscribe(fn: (changes: readonly TextChange[]) => void): () => void {
    mustBeFunction(fn, 'text.subscribe((changes) => …)');
    return this.bind({ changed: ({ changes }) => changes.length > 0 && fn(changes) });
  }

  /**
   * Returns a short string that identifies a position on every device, however the text is edited
   * later. You can store it in a row to attach a comment. The anchor sticks to the character on its
   * left, unless `side` says otherwise. `position` is an index into `toString()`; for a ProseMirror
   * or Tiptap position, use `anchorAtPos`.
   */
  anchorAt(position: number, side: 'left' | 'right' = 'left'): string {
    const at = Math.min(position, this.length);
    const isRight = side === 'right' && at < this.length;
    const from = isRight ? at : at - 1;
    const [span] = this.editor.shown.spans(from, from + 1);
    return span === undefined ? '' : (isRight ? BEFORE : '') + idAt(bunchOf(span.node.id), span.offset);
  }

  /** Where the anchor is now. Undefined if its character has not arrived here. */
  positionOf(anchor: string): number | undefined {
    if (anchor === '') return 0;
    const id = String(anchor).replace(BEFORE, '');
    return isCharId(id) ? this.editor.shown.positionOf(id, id === anchor ? 1 : 0) : undefined;
  }

  /** Where a displaced passage is now, with all that its author has typed on from there. */
  rangeOf({ kind, anchor }: Pick<Passage, 'kind' | 'anchor'>): TextRange | undefined {
    if (kind !== 'displaced' || anchor === undefined) return undefined;
    const from = this.positionOf(anchor);
    const to = this.positionOf(idAt(bunchOf(anchor.slice(1)), BUNCH_CHARS_MAX - 1));
    return from === undefined || to === undefined ? undefined : { from, to: Math.max(from, to) };
  }

  /** Shows this user's selection to the others, or none. The bindings call it themselves. */
  select(selection: { readonly anchor: number; readonly head: number } | undefined): void {
    this.#cursors.select(selection);
    if (!this.editor.hasDraft) this.#cursors.show();
  }

  /** Writes the collected edits, and ends all subscriptions. Closing the space does that, too. */
  close(): void {
    if (this.#isClosed) return;
    this.rest();
    this.#cancelPull?.();
    this.#cursors.close();
    this.#isClosed = true;
    this.#parts.release();
    this.refresh();
    this.#bindings.clear();
  }

  /** Empties the editors and closes the text, because its user has logged out. @internal */
  withdraw(): void {
    this.rest();
    const update = this.editor.clear();
    if (update !== undefined) this.#tell(update, undefined);
    this.close();
  }

  /** @internal */
  bind(binding: Binding): () => void {
    this.#bindings.add(binding);
    return () => void this.#bindings.delete(binding);
  }

  /** Edits plain text. @internal */
  replace(changes: readonly TextChange[], author: Author = {}): void {
    const { editor } = this;
    const write = (): void => {
      const { length } = editor.shown;
      for (const { from, to, insert } of changes) {
        const shift = editor.shown.length - length;
        const [at, piece] = [from + shift, insert.replaceAll('\r', '\n')];
        editor.delete(at, to + shift);
        if (piece === '' || editor.undo?.undelete(at, [{ piece }])
          || editor.undo?.undeleteRest(at, piece)) continue;
        editor.insert(at, piece, INHERITED);
      }
    };
    this.edit(() => {
      // An undo adds less than its editor expects if some of its words are back already.
      if (author.isUndo === true) return editor.compared(write);
      write();
      return { changes, touched: changes };
    }, author);
  }

  /**
   * `change` uses `editor`, and returns what it has done. If it throws, the text is unchanged, and
   * a binding that shows the edit must show the text anew. @internal
   */
  edit(change: () => TextUpdate, { binding, isUndo = false, undone }: Author = {}): void {
    if (!this.isOpen) throw new OxbowError('live-closed', 'This text was closed. Open it again.');
    const update = this.editor.atomically(change, isUndo ? new Set(undone) : undefined);
    if (this.#cancelFlush === undefined) {
      const { clock, isOnline } = this.#parts;
      const pauseMs = isOnline() ? ONLINE_PAUSE_MS : OFFLINE_PAUSE_MS;
      // The clock may have been set back.
      const delayMs = Math.min(this.#writtenAt + pauseMs - clock.now(), pauseMs);
      this.#cancelFlush = clock.after(delayMs, () => this.#reporting(() => this.flush()));
    }
    if (this.#cancelRest === undefined) {
      this.#listenToPage(globalThis.addEventListener);
      this.#restAfter(REST_MS);
    }
    this.#tell(update, binding);
  }

  /** Takes over the changes of the replica, unless they must wait. @internal */
  pull(): void {
    if (!this.isOpen || this.editor.hasDraft) return;
    for (const binding of this.#bindings) {
      if (binding.isComposing?.() !== true) continue;
      this.#cancelPull ??= this.#parts.clock.after(HELD_MS, () => {
        this.#cancelPull = undefined;
        this.#reporting(() => this.pull());
      });
      return;
    }
    const update = this.editor.pull();
    if (update !== undefined) this.#tell(update, undefined);
  }

  /** The user has stopped editing, or the page may end. @internal */
  readonly rest = (): void => {
    if (this.#cancelRest === undefined) return;
    this.#cancelRest();
    this.#cancelRest = undefined;
    this.#listenToPage(globalThis.removeEventListener);
    this.#reporting(() => this.flush());
    this.#reporting(() => this.#parts.onRest?.());
  };

  /** @internal */
  report(cause: unknown): void {
    this.#parts.report(cause instanceof OxbowError ? cause
      : new OxbowError('listener-failed', `An editor or a subscriber of a text threw: ${errorMessage(cause)}`, { cause }));
  }

  /** @internal */
  refresh(): void {
    for (const binding of this.#bindings) this.#reporting(() => binding.refresh?.());
  }

  /**
   * Keeps a half only if the inserted text brings the other one, as a comparison of strings does.
   */
  #withWholePairs({ from, to, insert }: TextChange): TextChange {
    const charAt = (at: number): string => this.slice(at, at + 1);
    const cuts = (at: number): boolean =>
      isLowSurrogate(charAt(at)) && isHighSurrogate(charAt(at - 1));
    const [cutsStart, cutsEnd] = [cuts(from), cuts(to)];
    const start = cutsStart && isLowSurrogate(insert) ? charAt(from - 1) : '';
    const end = cutsEnd && isHighSurrogate(insert.at(-1)) ? charAt(to) : '';
    if (cutsStart && from === to && start + end === '') return { from: to + 1, to: to + 1, insert };
    return {
      from: from - Number(cutsStart), to: to + Number(cutsEnd), insert: start + insert + end,
    };
  }

  #restAfter(delayMs: number): void {
    const { clock } = this.#parts;
    this.#cancelRest = clock.after(delayMs, () => {
      const leftMs = this.editor.hasDraft ? REST_MS : this.#writtenAt + REST_MS - clock.now();
      if (leftMs > 0 && leftMs <= REST_MS) this.#restAfter(leftMs);
      else this.rest();
    });
  }

  /**
   * A page listens only after an edit, because `beforeunload` may keep it out of the back/forward
   * cache. Capturing listeners run before those of the replica.
   */
  #listenToPage(change: typeof addEventListener | undefined): void {
    if (typeof document === 'undefined') return;
    for (const name of PAGE_EVENTS) change?.call(globalThis, name, this.rest, true);
  }

  #tell(update: TextUpdate, by: Binding | undefined): void {
    const untold = this.#untold;
    if (untold.push([update, by]) > 1) return;
    for (let next = untold[0]; next !== undefined; untold.shift(), next = untold[0]) {
      const [told, author] = next;
      for (const binding of [...this.#bindings]) {
        if (binding !== author) this.#reporting(() => binding.changed(told, untold.length === 1));
      }
    }
  }

  #reporting(task: () => unknown): void {
    try {
      task();
    } catch (error) {
      this.report(error);
    }
  }
}
