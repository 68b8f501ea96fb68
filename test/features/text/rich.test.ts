// The editors need `globalThis.document`, so this file has a process of its own.
import './dom.js';
import { destroyStorage, memory } from '@oxbow/sdk';
import { docOf, proseMirrorText, type RichTextOptions } from '@oxbow/sdk/text/prosemirror';
import { openText, paragraphsOf, passagesOf, type TextContent } from '@oxbow/sdk/text';
import { Editor, Extension } from '@tiptap/core';
import StarterKit from '@tiptap/starter-kit';
import { joinBackward, joinUp, lift, setBlockType, splitBlock, toggleMark, wrapIn } from 'prosemirror-commands';
import { closeHistory, history, redo, undo } from 'prosemirror-history';
import { Schema, type Node } from 'prosemirror-model';
import { liftListItem, sinkListItem, splitListItem, wrapInList } from 'prosemirror-schema-list';
import { EditorState, TextSelection, type Command, type Plugin, type Transaction } from 'prosemirror-state';
import { addColumnAfter, addRowAfter, tableEditing } from 'prosemirror-tables';
import { EditorView } from 'prosemirror-view';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runs, seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';
import { schema } from './schema.js';
import { part, settle, storedOf, useServer, type Person } from './world.js';

const newTeam = useServer();
const nodeType = (name: string) => schema.nodes[name] ?? schema.topNodeType;
const mark = (name: string, attrs?: Record<string, string>) => schema.mark(name, attrs);
const node = (name: string, ...content: (Node | string)[]): Node =>
  schema.node(name, null, content.map((one) => (typeof one === 'string' ? schema.text(one) : one)));

interface Writer extends Person {
  readonly view: EditorView;
  change(make: (tr: Transaction) => Transaction): void;
  run(command: Command, from?: number, to?: number): void;
}

async function writer(person: Person, own: { schema?: Schema; plugins?: Plugin[] } & RichTextOptions = {}): Promise<Writer> {
  const { schema: ownSchema = schema, plugins = [], ...options } = own;
  const state = EditorState.create({ schema: ownSchema, plugins: [history(), proseMirrorText(person.text, options), ...plugins] });
  const view = new EditorView(document.createElement('div'), { state });
  onTestFinished(() => view.destroy());
  await Promise.resolve();
  const change: Writer['change'] = (make) => view.dispatch(make(view.state.tr));
  const run: Writer['run'] = (command, from, to = from) => {
    if (from !== undefined) change((tr) => tr.setSelection(TextSelection.between(tr.doc.resolve(from), tr.doc.resolve(to ?? from))));
    command(view.state, view.dispatch);
  };
  return { ...person, view, change, run };
}

async function pair(content: Node[], plugins: () => Plugin[] = () => []): Promise<[Writer, Writer]> {
  const person = newTeam();
  const [ann, bob] = [await writer(await person('ann'), { plugins: plugins() }), await writer(await person('bob'), { plugins: plugins() })];
  ann.change((tr) => tr.replaceWith(0, tr.doc.content.size, content).setMeta('addToHistory', false));
  await settle(ann, bob);
  part(ann, bob);
  return [ann, bob];
}

function expectAll(people: readonly Writer[], doc: string): void {
  expect(people.map(({ view }) => view.state.doc.toString())).toEqual(people.map(() => doc));
  expect(people.flatMap(({ reports }) => reports)).toEqual([]);
}

describe('while Bob types in a paragraph, and Ann', () => {
  it.each<[string, (tr: Transaction) => Transaction, string, string, number]>([
    ['makes it a heading', (tr) => tr.setBlockType(1, 1, nodeType('heading')), 'heading("One two. Three NEW four.")', 'heading("One two. Three four.")', 0],
    ['splits it', (tr) => tr.split(10), 'paragraph("One two. "), paragraph("Three NEW four.")', 'paragraph("One two. "), paragraph("Three four.")', 0],
    ['deletes his sentence', (tr) => tr.delete(10, 21), 'paragraph("One two.  NEW")', 'paragraph("One two. ")', 1],
    ['makes it bold', (tr) => tr.addMark(1, 21, mark('strong')), 'paragraph(strong("One two. Three NEW four."))', 'paragraph(strong("One two. Three four."))', 0],
    [
      'puts it into a list', (tr) => tr.wrap(tr.doc.resolve(1).blockRange() as never, ['bullet_list', 'list_item'].map((name) => ({ type: nodeType(name) }))),
      'bullet_list(list_item(paragraph("One two. Three NEW four.")))', 'bullet_list(list_item(paragraph("One two. Three four.")))', 0,
    ],
  ])('%s, he keeps his word, his cursor and his undo', async (_, change, merged, undone, told) => {
    const [ann, bob] = await pair([node('paragraph', 'One two. Three four.')]);
    ann.change(change);
    bob.run((state, dispatch) => Boolean(dispatch?.(state.tr.insertText(' NEW'))), 15);
    await settle(ann, bob);
    expectAll([ann, bob], `doc(${merged})`);
    const { doc, selection: { head } } = bob.view.state;
    expect(doc.textBetween(head - 4, head)).toBe(' NEW');
    expect(passagesOf(bob.space.conflicts)).toHaveLength(told);
    bob.run(undo);
    await settle(bob, ann);
    expectAll([ann, bob], `doc(${undone})`);
    bob.run(redo);
    expect(bob.view.state.doc.textContent).toContain(' NEW');
  });
});

describe('a rich text', () => {
  it('keeps a selection, the marks for the next keystroke, and the undo of a block', async () => {
    const [ann, bob] = await pair([node('paragraph', 'one two three'), node('paragraph', 'end')]);
    bob.run(setBlockType(nodeType('heading')), 8, 5);
    ann.change((tr) => tr.insertText('!', 14).insertText('>', 8).insertText('<', 5).split(1));
    await settle(bob, ann);
    const { doc, selection: { anchor, head } } = bob.view.state;
    expect([doc.textBetween(head, anchor), anchor > head]).toEqual(['two', true]);

    bob.run(setBlockType(nodeType('heading')), doc.content.size - 1);
    bob.run(toggleMark(mark('em').type));
    ann.change((tr) => tr.insertText('less', tr.doc.content.size - 1));
    await settle(ann, bob);
    expect([bob.view.state.storedMarks?.map(({ type }) => type.name), bob.view.state.selection.$head.parentOffset]).toEqual([['em'], 3]);
    bob.run(undo);
    expect(bob.view.state.doc.lastChild?.toString()).toBe('paragraph("endless")');
  });

  it('has links, images, breaks and code as the editor has them, and a plain form for queries', async () => {
    const link = schema.text('a link', [mark('link', { href: 'https://example.com/' }), mark('em')]);
    const content = [node('paragraph', link, node('hard_break'), schema.node('image', { src: 'a.png' }), '😀'), node('horizontal_rule'), node('code_block', 'a\nb')];
    const [, bob] = await pair(content);
    expect(bob.view.state.doc.toJSON()).toEqual(node('doc', ...content).toJSON());
    expect(docOf(bob.text, schema).eq(bob.view.state.doc)).toBe(true);
    expect(storedOf(bob)).toBe('a link\n 😀\n\na\nb');
  });

  it('shows plain initial content, and stores its paragraph with the first edit', async () => {
    const ann = await writer(await newTeam()('ann'));
    ann.space.mutate.put({ id: 'n', draft: 'A draft' });
    await settle(ann);
    ann.change((tr) => tr.insertText('!', 8));
    expect([ann.view.state.doc.toString(), ann.text.toString()]).toEqual(['doc(paragraph("A draft!"))', '\nA draft!']);
    ann.space.mutate.put({ id: 'p', draft: paragraphsOf('one\r\n\ntwo') as never });
    expect(docOf(openText(ann.space, 'write', 'p'), schema).toString()).toBe('doc(paragraph("one"), paragraph, paragraph("two"))');
  });

  it.each<[string, (ann: Writer, version: TextContent) => void]>([
    ['restores a version without that block', (ann, version) => ann.text.restore(version)],
    ['joins the block to the first one and deletes both', (ann) => {
      ann.run(joinBackward, 6);
      ann.change((tr) => tr.delete(0, tr.doc.child(0).nodeSize));
    }],
  ])('shows words that have lost their marker in a paragraph, and stores it with the next edit, if Ann %s', async (_, remove) => {
    const [ann, bob] = await pair([node('heading', 'end')]);
    const version = ann.text.content();
    ann.change((tr) => tr.insert(0, [node('paragraph', 'one'), node('paragraph', 'two')]));
    await settle(ann, bob);
    part(ann, bob);

    remove(ann, version);
    bob.change((tr) => tr.insertText('NEW', 9));
    await settle(ann, bob);
    expect(ann.text.content()[0]?.piece).toBe('NEW');
    expectAll([ann, bob], 'doc(paragraph("NEW"), heading("end"))');

    ann.change((tr) => tr.insertText('!', 4));
    await settle(ann, bob);
    expect(bob.text.content()[0]?.piece).toMatchObject({ block: [{ type: 'paragraph' }] });
    expectAll([ann, bob], 'doc(paragraph("NEW!"), heading("end"))');
  });

  it('is the same in two editors of one page', async () => {
    const person = await newTeam()('ann');
    const [left, right] = [await writer(person), await writer(person)];
    left.change((tr) => tr.insertText('one two').split(4));
    right.run(wrapIn(nodeType('blockquote')), 1);
    person.text.splice(1, 0, '>');
    expectAll([left, right], 'doc(blockquote(paragraph(">one")), paragraph(" two"))');
  });

  it('keeps all cells when two people add a row and a column, and the next edit fills the table', async () => {
    const cell = (text: string): Node => node('table_cell', node('paragraph', text));
    const [ann, bob] = await pair([node('table', node('table_row', cell('a')), node('table_row', cell('b')))], () => [tableEditing()]);
    const widths = ({ view }: Writer): number[] => view.state.doc.child(0).children.map(({ childCount }) => childCount);
    ann.run(addColumnAfter, 4);
    bob.run(addRowAfter, 4);
    await settle(ann, bob);
    await settle(ann, bob);
    expect([widths(ann), ann.view.state.doc.textContent]).toEqual([widths(bob), 'ab']);
    expect(widths(ann).reduce((sum, width) => sum + width)).toBe(5);
    ann.change((tr) => tr.insertText('!', 4));
    await settle(ann, bob);
    expect([widths(ann), widths(bob)]).toEqual([[2, 2, 2], [2, 2, 2]]);
  });

  it.each<[string, (tr: Transaction) => Transaction]>([
    ['a block', (tr) => tr.setBlockType(1, 1, nodeType('code_block'))],
    ['a mark', (tr) => tr.addMark(1, 3, mark('code'))],
    ['an inline node', (tr) => tr.insert(2, node('hard_break'))],
    ['an attribute', (tr) => tr.setBlockType(1, 1, nodeType('heading'), { level: 2 })],
  ])('takes edits from an editor whose schema lacks %s, and stays whole', async (_, change) => {
    const older = new Schema({
      nodes: schema.spec.nodes.remove('code_block').remove('hard_break').update('heading', { content: 'inline*', group: 'block', toDOM: () => ['h1', 0] }),
      marks: schema.spec.marks.remove('code'),
    });
    const [person, told] = [newTeam(), [] as boolean[]];
    const [ann, bob] = [await writer(await person('ann')), await writer(await person('bob'), { schema: older, onUnknown: (is) => told.push(is) })];
    ann.change((tr) => tr.insertText('words').setMeta('addToHistory', false));
    ann.change(change);
    const { doc } = ann.view.state.tr.insertText('x', ann.view.state.doc.content.size - 1);
    await settle(ann, bob);
    bob.change((tr) => tr.insertText('x', tr.doc.content.size - 1));
    await settle(bob, ann);
    expect([bob.view.editable, bob.view.state.doc.textContent.replace('\ufffc', ''), ann.view.state.doc.toJSON()]).toEqual([true, 'wordsx', doc.toJSON()]);
    bob.change((tr) => closeHistory(tr).delete(0, tr.doc.content.size));
    bob.run(undo);
    await settle(bob, ann);
    expect(ann.view.state.doc.toJSON()).toEqual(doc.toJSON());
    ann.run(undo);
    await settle(ann, bob);
    expect([bob.view.editable, told]).toEqual([true, [true, false]]);
  });

  it('works in Tiptap, and two editors do not answer each other', async () => {
    const person = newTeam();
    const people = [await person('ann'), await person('bob')];
    const [ann, bob] = people.map(({ text }) => {
      const shared = Extension.create({ name: 'oxbow', addProseMirrorPlugins: () => [proseMirrorText(text)] });
      const editor = new Editor({ element: document.createElement('div'), extensions: [StarterKit, shared] });
      onTestFinished(() => editor.destroy());
      return editor;
    }) as [Editor, Editor];
    ann.commands.setContent('<h2>Plan</h2><ul><li><p>one <a href="https://example.com/">link</a></p></li></ul><blockquote><p>said</p></blockquote>');
    await settle(...people);
    bob.chain().setTextSelection(5).insertContent('s').toggleBold().insertContent('!').run();
    await settle(...people.toReversed());
    expect(bob.getHTML()).toMatch(/^<h2>Plans<strong>!<\/strong><\/h2><ul>.*>link<.*<\/blockquote><p><\/p>$/);
    expect(ann.getJSON()).toEqual(bob.getJSON());
    expect(people.flatMap(({ space, reports }) => [...space.pending(), ...reports])).toEqual([]);
  });
});

async function pairWithNote(content: string): Promise<[Writer, Writer]> {
  const withNotes = new Schema({
    nodes: schema.spec.nodes.addToEnd('note', { inline: true, group: 'inline', content, toDOM: () => ['cite', 0] }),
    marks: schema.spec.marks,
  });
  const person = newTeam();
  const [ann, bob] = [await writer(await person('ann'), { schema: withNotes }), await writer(await person('bob'), { schema: withNotes })];
  const words = withNotes.text('see page');
  ann.change((tr) => tr.insert(1, withNotes.node('note', null, content === 'text*' ? words : withNotes.node('paragraph', null, words))));
  await settle(ann, bob);
  part(ann, bob);
  return [ann, bob];
}

it('an inline node keeps a block that one person adds while another types in it', async () => {
  const [ann, bob] = await pairWithNote('paragraph+');
  ann.change((tr) => tr.split(11).insertText('more', 13));
  bob.change((tr) => tr.insertText('s', 11));
  await settle(ann, bob);
  expectAll([ann, bob], 'doc(paragraph(note(paragraph("see pages"), paragraph("more"))))');
});

describe.each(['text*', 'paragraph'])('when two people edit an inline node with the content %s', (content) => {
  const start = content === 'paragraph' ? 3 : 2;
  type Edit = (tr: Transaction) => Transaction;
  const typing = (at: number, chars: string): Edit[] => [...chars].map((char, i) => (tr) => tr.insertText(char, start + at + i));

  it.each<[string, Edit[], Edit[], string]>([
    ['words at different places stay', [...typing(8, ' 12'), ...typing(0, 'Do ')], typing(4, 'that '), '"Do see that page 12"'],
    ['words at the same place stay whole', typing(3, ' banana'), typing(3, ' a nab'), '"see a nab banana page"'],
    ['words in a deleted passage stay', typing(6, 'X'), [(tr) => tr.delete(start + 3, start + 8)], '"seeX"'],
    ['a mark and new words both stay', [(tr) => tr.addMark(start, start + 3, tr.doc.type.schema.mark('em'))], typing(8, 's'), 'em("see"), " pages"'],
  ])('%s', async (_, anns, bobs, merged) => {
    const [ann, bob] = await pairWithNote(content);
    anns.forEach(ann.change);
    bobs.forEach(bob.change);
    await settle(ann, bob);
    expectAll([ann, bob], `doc(paragraph(note(${content === 'paragraph' ? `paragraph(${merged})` : merged})))`);
  });
});

it.each(seeds(runs(60)))('random commands on three devices give one valid document, and lose no character (seed %i)', async (seed) => {
  const random = new Random(seed);
  const person = newTeam();
  const people = [await writer(await person('ann')), await writer(await person('bob')), await writer(await person('cid'))];
  let next = 0x4e00;
  const doing = (make: (tr: Transaction) => Transaction): Command => (state, dispatch) => Boolean(dispatch?.(make(state.tr)));
  const typing = doing((tr) => tr.insertText(String.fromCharCode(next++, next++, next++)));
  const item = nodeType('list_item');
  // In an empty block after a list or a quote, `joinUp` throws, also in a plain editor.
  const join: Command = (state, dispatch) => state.selection.$from.parent.content.size > 0 && joinUp(state, dispatch);
  const commands: Command[] = [
    typing, typing, typing, typing, typing, splitBlock, splitBlock, joinBackward, join, lift, doing((tr) => tr.deleteSelection()),
    toggleMark(mark('strong').type), toggleMark(mark('em').type), toggleMark(mark('link', { href: 'a' }).type, { href: 'a' }),
    setBlockType(nodeType('heading'), { level: 2 }), setBlockType(nodeType('code_block')), setBlockType(nodeType('paragraph')),
    wrapIn(nodeType('blockquote')), wrapInList(nodeType('bullet_list')), wrapInList(nodeType('ordered_list'), { order: 3 }),
    splitListItem(item), sinkListItem(item), liftListItem(item),
    doing((tr) => tr.replaceSelectionWith(node('horizontal_rule'))), doing((tr) => tr.replaceSelectionWith(schema.node('image', { src: 'i' }))),
  ];
  const charsOf = ({ view }: Writer): string[] => view.state.doc.textContent.match(/[\u4e00-\u9fff]/g) ?? [];
  const alive = new Set<string>();
  for (let round = 0; round < 5; round++) {
    // Without a pause, no edit of another device arrives. So a seed always gives the same run.
    part(...people);
    const cursors = people.map((one) => {
      for (let step = 0; step < 10; step++) {
        const { size } = one.view.state.doc.content;
        const from = random.int(0, size + 1);
        const before = new Set(charsOf(one));
        one.run(random.pick(commands), from, Math.min(size, from + (random.chance(0.3) ? random.int(0, 12) : 0)));
        for (const char of charsOf(one)) if (!before.delete(char)) alive.add(char);
        for (const char of before) alive.delete(char);
        expect(docOf(one.text, schema).toJSON()).toEqual(one.view.state.doc.toJSON());
        if (random.chance(0.5)) one.text.flush();
      }
      const { empty, $head } = one.view.state.selection;
      return empty ? $head.nodeBefore?.text?.at(-1) : undefined;
    });
    await settle(...people.map((one) => ({ one, at: random.unit() })).sort((a, b) => a.at - b.at).map(({ one }) => one));
    people.forEach((one, at) => {
      const { doc, selection } = one.view.state;
      doc.check();
      expect(doc.toJSON()).toEqual(docOf(people[0]?.text ?? one.text, schema).toJSON());
      expect([charsOf(one).sort(), one.reports]).toEqual([[...alive].sort(), []]);
      expect(one.space.conflicts.filter(({ outcome }) => outcome.kind !== 'merged')).toEqual([]);
      if (alive.has(cursors[at] ?? '')) expect(selection.$head.nodeBefore?.text?.at(-1)).toBe(cursors[at]);
    });
  }
});

it('a logout empties and locks a rich text editor', async () => {
  const storage = memory();
  const ann = await writer(await newTeam({ cursors: true })('ann', { storage }));
  ann.change((tr) => tr.insertText('secret'));
  await ann.replica.close({ discard: true });
  expect(ann.view.dom.textContent).toBe('secret');
  await destroyStorage(storage);
  ann.run(undo);
  expect([ann.view.dom.textContent, ann.view.editable, ann.reports]).toEqual(['', false, []]);
});
