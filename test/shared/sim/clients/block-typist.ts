/**
 * A user who edits a rich text with paragraphs, headings and lists of tasks. Each edit is one
 * action, such as a split or a join, so that checks/blocks.ts can tell what its author has meant.
 */
import type { TextContent, TextEdit } from '@oxbow/sdk/text';
import { restore } from '../../../../packages/sdk/src/features/text/machine/restore.js';
import type { BlockMarker } from '../../../../packages/sdk/src/features/text/machine/rows.js';
import type { TextEditor } from '../../../../packages/sdk/src/features/text/machine/text-editor.js';
import { canonical, Violation } from '../checks/checkers.js';
import type { Random } from '../world/random.js';

const ACTIONS = ['type', 'type', 'type', 'split', 'split', 'join', 'add', 'change', 'change', 'remove', 'restore'] as const;

const isTask = (marker: BlockMarker | undefined): boolean => marker?.block[0]?.type === 'list';

/** The same text for equal contents, however they are cut into runs. */
const printed = (content: TextContent): string =>
  content.map(({ piece }) => (typeof piece === 'string' ? piece : canonical(piece))).join('');

export class BlockTypist {
  readonly #where: string;
  readonly #editor: TextEditor<TextEdit>;
  readonly #random: Random;
  /** What the user sees, with a line feed for each marker. */
  #screen: string;
  #cursor = 1;
  #version: TextContent;

  constructor(where: string, editor: TextEditor<TextEdit>, random: Random) {
    this.#where = where;
    this.#editor = editor;
    this.#random = random;
    this.#screen = editor.shown.slice(0, Infinity);
    this.#version = editor.shown.content();
  }

  /** Returns undefined if the action has changed nothing. */
  edit(): TextEdit | undefined {
    this.#editor.atomically(() => (this.#screen.startsWith('\n') ? this.#act() : this.#repairStart()));
    this.#mustShow('an action on blocks does what its author sees', this.#screen, this.#editor.shown.slice(0, Infinity));
    return this.#editor.write();
  }

  /** Takes over the changes of others. `stored` is what the replica has. */
  look(stored: TextContent): void {
    const { shown } = this.#editor;
    for (const { from, to, insert } of this.#editor.pull()?.changes.toReversed() ?? []) this.#put(from, to, insert);
    this.#mustShow('an editor shows the text of its replica', shown.slice(0, Infinity), this.#screen);
    this.#mustShow('an editor shows the text of its replica', printed(stored), printed(shown.content()));
  }

  /**
   * A merge can leave a text without its first marker, as when one person types in a block that
   * another has deleted by a restore. The ProseMirror binding then shows the default block, and
   * stores it before the user's next edit.
   */
  #repairStart(): void {
    this.#editor.insertBlock(0, { block: [{ type: 'paragraph' }], keep: 0 }, 0, true);
    this.#put(0, 0, '\n');
  }

  #act(): void {
    const [editor, random, screen] = [this.#editor, this.#random, this.#screen];
    const near = random.chance(0.5) ? random.int(1, screen.length + 1) : Math.min(this.#cursor, screen.length);
    const [start, end] = [screen.lastIndexOf('\n', near - 1), `${screen}\n`.indexOf('\n', near)];
    const at = this.#cursor = random.pick([near, near, start + 1, end]);
    const [previous, marker] = [editor.markerBefore(start), editor.markerBefore(at)];
    const next = editor.markerBefore(end + 1);
    if (marker === undefined) throw new Violation('an editor finds the marker of the block at its cursor', this.#where);

    switch (random.pick(ACTIONS)) {
      case 'type': {
        const word = random.uint32().toString(36).slice(-3);
        editor.insert(at, word, undefined);
        this.#cursor += word.length;
        return this.#put(at, at, word);
      }
      case 'split':
        return this.#insertBlock(at, { block: marker.block, keep: Number(isTask(marker)) }, next);
      case 'add':
        return this.#insertBlock(end, this.#newMarker(marker), next);
      case 'change':
        if (end === start + 1) return editor.replaceLine(start, this.#newMarker(previous));
        return editor.replaceAtom(start, random.chance(0.3) ? this.#newMarker(previous) : this.#restyled(marker));
      case 'join':
        if (previous === undefined) return;
        editor.delete(start, start + 1);
        return this.#put(start, start + 1, '');
      case 'remove':
        if (previous === undefined) return;
        editor.deleteBlocks(start, end, undefined, Number(isTask(previous) && isTask(next)));
        return this.#put(start, end, '');
      case 'restore':
        return this.#restore();
    }
  }

  #insertBlock(at: number, marker: BlockMarker, next: BlockMarker | undefined): void {
    this.#editor.insertBlock(at, marker, Number(isTask(marker) && isTask(next)));
    this.#put(at, at, '\n');
  }

  #newMarker(previous: BlockMarker | undefined): BlockMarker {
    const types = this.#random.pick([['paragraph'], ['heading'], ['list', 'task', 'paragraph']]);
    return { block: types.map((type) => ({ type })), keep: Number(types.length > 1 && isTask(previous)) };
  }

  /** Changes one attribute of a node that the marker opens. */
  #restyled({ block, keep }: BlockMarker): BlockMarker {
    const depth = this.#random.int(keep, block.length);
    const change = { [this.#random.pick(['indent', 'colour'])]: this.#random.int(0, 100) };
    return { block: block.map((node, at) => (at === depth ? { ...node, attrs: { ...node.attrs, ...change } } : node)), keep };
  }

  #restore(): void {
    const { shown } = this.#editor;
    const version = this.#version;
    this.#version = shown.content();
    restore(this.#editor, version);
    this.#mustShow('a restored version has its blocks again', printed(version), printed(shown.content()));
    this.#screen = shown.slice(0, Infinity);
  }

  #put(from: number, to: number, text: string): void {
    this.#screen = this.#screen.slice(0, from) + text + this.#screen.slice(to);
  }

  #mustShow(promise: string, meant: string, shown: string): void {
    if (shown !== meant) throw new Violation(promise, `${this.#where}: ${shown} / ${meant}`.replaceAll('\n', '¶'));
  }
}
