/**
 * A user who edits the shared texts of a space with the real editor, and a page that watches its
 * tables. The editor often does not take over the changes of others, as while its user types.
 */
import type { ReadTx } from '@oxbow/sdk/internal';
import { contentOf, textOf, type TextContent, type TextEdit } from '@oxbow/sdk/text';
import type { Watch } from '@oxbow/sdk/watch';
import type { InitialText } from '../../../../packages/sdk/src/features/text/machine/apply.js';
import { restore } from '../../../../packages/sdk/src/features/text/machine/restore.js';
import { prefixOf } from '../../../../packages/sdk/src/features/text/machine/rows.js';
import { idOf } from '../../../../packages/sdk/src/features/text/machine/shown-text.js';
import { INHERITED, TextEditor } from '../../../../packages/sdk/src/features/text/machine/text-editor.js';
import { ChangedRows } from '../../../../packages/sdk/src/features/watch/machine/changed-rows.js';
import type { View } from '../../../../packages/sdk/src/replica/space/live.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { Violation } from '../checks/checkers.js';
import { tentativeRows } from '../checks/oracle.js';
import { charsIn } from '../checks/text.js';
import { WatchedCopy } from '../checks/watched.js';
import type { Random } from '../world/random.js';
import { FIRST_BLOCKS, FIRST_TEXT, RICH_TEXT, TEXT, type app } from './app.js';
import { BlockTypist } from './block-typist.js';
import type { Drawn } from './workload.js';

const WATCHED = (['booking', 'counter', 'purse', 'body'] as const)
  .flatMap((table) => (['tentative', 'committed'] as const).map((view) => ({ table, view })));

interface Shown {
  readonly name: string;
  /** Another one when the page has come back from the back/forward cache. */
  readonly replica: SpaceReplica<typeof app>;
}

export class Typist {
  readonly #client: string;
  readonly #space: Shown;
  readonly #random: Random;
  readonly #slips: Random;
  readonly #editor: TextEditor<TextEdit>;
  readonly #blocks: BlockTypist;
  readonly #copies: readonly WatchedCopy<{ readonly id: string }>[];
  /** What the user sees. It changes only by keystrokes, and by what the editor is told. */
  #screen: string;
  #cursor = 0;
  /** An earlier state, which the user restores now and then. */
  #version: { readonly content: TextContent; readonly screen: string } | undefined;

  constructor(client: string, space: Shown, random: Random) {
    this.#client = client;
    this.#space = space;
    this.#random = random;
    this.#slips = random.fork('slips');
    const watch = (table: string, view: View, startsWith?: string): ChangedRows => new ChangedRows({
      lives: space.replica.lives, readers: () => new Map([[space.name, space.replica.rows(view)]]), table, view, startsWith,
    });
    this.#copies = WATCHED.map(({ table, view }) =>
      new WatchedCopy(`${client} (${table}, ${view})`, watch(table, view) as unknown as Watch<{ id: string }, string>));
    const editorOf = (text: string, initial: InitialText): TextEditor<TextEdit> => new TextEditor({
      text, table: 'body', changed: watch('body', 'tentative', prefixOf(text)), rows: (view) => space.replica.rows(view),
      initial: () => initial, session: random.uuid().slice(0, 8), mutate: (edit) => edit,
    });
    this.#editor = editorOf(TEXT, FIRST_TEXT);
    this.#blocks = new BlockTypist(`${space.name} at ${client}`, editorOf(RICH_TEXT, FIRST_BLOCKS), random.fork('blocks'));
    this.#screen = this.#editor.shown.slice(0, Infinity);
  }

  /** Some keystrokes as one call, which the client must make at once. Undefined: do another one. */
  draw(): Drawn | undefined {
    const random = this.#random;
    if (random.chance(0.3)) return undefined;
    const edit = random.chance(0.5) ? this.#blocks.edit() : this.#editPlainText();
    return edit && { name: 'write', args: { ...edit, wish: random.uint32() } };
  }

  #editPlainText(): TextEdit | undefined {
    const [random, editor] = [this.#random, this.#editor];
    if (this.#slips.chance(0.2)) {
      // The user deletes the start of the text by mistake, and undoes that.
      const spans = editor.shown.spans(0, 30);
      editor.delete(0, 30);
      for (const span of spans) editor.revive(idOf(span), span.piece, span.marks);
    }
    for (let keys = random.int(1, 4); keys > 0; keys--) {
      const { length } = this.#screen;
      const at = random.chance(0.3) ? random.int(0, length + 1) : Math.min(this.#cursor, length);
      const from = Math.max(0, at - random.pick([0, 0, 0, 1, 8]));
      const text = from < at && random.chance(0.7) ? '' : random.uint32().toString(36).slice(-1).repeat(random.pick([1, 1, 2, 5, 66]));
      editor.delete(from, at);
      editor.insert(from, text, INHERITED);
      this.#screen = this.#screen.slice(0, from) + text + this.#screen.slice(at);
      this.#cursor = from + text.length;
    }
    if (random.chance(0.1)) {
      const present = { content: editor.shown.content(), screen: this.#screen };
      restore(editor, (this.#version ?? present).content);
      this.#screen = (this.#version ?? present).screen;
      this.#version = present;
    }
    return editor.write();
  }

  look(): void {
    const { name, replica } = this.#space;
    WATCHED.forEach(({ table, view }, at) => {
      // Changes must also add up rightly.
      if (this.#random.chance(0.5)) return;
      this.#copies[at]?.check([[name, replica.query((tx: ReadTx<typeof app>) => tx[table].all(), { view })]]);
    });
    if (this.#random.chance(0.4)) return;
    for (const { from, to, insert } of this.#editor.pull()?.changes.toReversed() ?? []) {
      this.#screen = this.#screen.slice(0, from) + insert + this.#screen.slice(to);
    }
    if (this.#random.chance(0.1)) {
      const rows = tentativeRows(replica);
      for (const text of [TEXT, RICH_TEXT]) charsIn(rows, text, `${name} at ${this.#client}`);
    }
    const content = replica.query((tx: ReadTx<typeof app>) => contentOf(tx.body, RICH_TEXT));
    this.#blocks.look(content ?? FIRST_BLOCKS.map((piece) => ({ piece })));
    const stored = replica.query((tx: ReadTx<typeof app>) => textOf(tx.body, TEXT)) ?? FIRST_TEXT;
    if (this.#screen === stored && this.#editor.shown.slice(0, Infinity) === stored) return;
    throw new Violation('an editor shows the text of its replica', `${name} at ${this.#client}: ${this.#screen} / ${stored}`);
  }
}
