/** Two Tiptap editors on one replica, which see each other's edits only when they sync. */
// The editors need `globalThis.document`, so this file has a process of its own.
import { EXTENSIONS, type } from './pairs/everyday.js';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica } from '@oxbow/sdk/node';
import { openText, type TextEdit } from '@oxbow/sdk/text';
import { anchorAtPos, posOfAnchor, proseMirrorText, setDoc } from '@oxbow/sdk/text/prosemirror';
import { Editor, Extension, Node, type Extensions } from '@tiptap/core';
import Image from '@tiptap/extension-image';
import { TableKit } from '@tiptap/extension-table';
import StarterKit from '@tiptap/starter-kit';
import { closeHistory, history, redo, undo } from 'prosemirror-history';
import { Plugin } from 'prosemirror-state';
import { describe, expect, it, onTestFinished } from 'vitest';
import { notes } from './notes-app.js';

async function page(html: string, anns: Extensions = EXTENSIONS, bobs = anns) {
  const reports: Error[] = [];
  const replica = await openReplica({ app: notes, storage: memory(), onReport: (error) => reports.push(error) });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('wiki');
  const person = (extensions: Extensions) => {
    const text = openText(space, 'write', 'n');
    const shared = Extension.create({ name: 'oxbow', addProseMirrorPlugins: () => [history(), proseMirrorText(text, { files: files(space) })] });
    const editor = new Editor({ element: document.createElement('div'), extensions: [...extensions, shared] });
    onTestFinished(() => editor.destroy());
    return Object.assign(editor, { text });
  };
  const [ann, bob] = [person(anns), person(bobs)];
  /** Returns the outcomes of the edits. */
  const sync = (isAnnFirst = true) => (isAnnFirst ? [ann, bob, ann] : [bob, ann, bob]).flatMap(({ text }) => text.flush()?.outcome?.kind ?? []);
  await Promise.resolve();
  ann.chain().setMeta('addToHistory', false).setContent(html).run();
  sync();
  for (const one of [ann, bob]) one.commands.setTextSelection(one.state.doc.content.size - 1);
  const expectBoth = (shown: string): void =>
    expect([...[ann, bob].map((one) => one.getHTML().replaceAll('<p></p>', '')), reports]).toEqual([shown, shown, []]);
  return { ann, bob, space, reports, sync, expectBoth };
}

function find({ state }: Editor, words: string): { from: number; to: number } {
  let from = -1;
  state.doc.descendants(({ text = '' }, pos) => void (text.includes(words) && (from = pos + text.indexOf(words))));
  return { from, to: from + words.length };
}

const undoIn = ({ view }: Editor): boolean => undo(view.state, view.dispatch);
const items = (...all: string[]): string => all.map((words) => `<li><p>${words}</p></li>`).join('');
const kit = (options: Parameters<typeof StarterKit.configure>[0] = {}) => StarterKit.configure({ undoRedo: false, ...options });

describe.each([['Ann', true], ['Bob', false]])('if %s reaches the server first,', (_, isAnnFirst) => {
  const inOrder = (anns: string, bobs: string): string => (isAnnFirst ? anns + bobs : bobs + anns);

  it('two photos on one empty line both stay, and nobody gets a conflict', async () => {
    const { ann, bob, sync, expectBoth } = await page('<p>Damage</p><p></p>');
    ann.commands.setImage({ src: 'roof' });
    bob.commands.setImage({ src: 'cellar' });
    expect(sync(isAnnFirst)).toEqual(['applied', 'applied']);
    expectBoth(`<p>Damage</p>${inOrder('<img src="roof">', '<img src="cellar">')}`);
  });

  it('two sections that begin on one empty line stay apart, and nobody gets a conflict', async () => {
    const { ann, bob, sync, expectBoth } = await page('<p>Log</p><p></p>');
    type(ann, '## Monday\nFine.');
    type(bob, '## Tuesday\nLeaks.');
    expect(sync(isAnnFirst)).toEqual(['applied', 'applied']);
    expectBoth(`<p>Log</p>${inOrder('<h2>Monday</h2><p>Fine.</p>', '<h2>Tuesday</h2><p>Leaks.</p>')}`);
  });

  const [line, set] = [{ block: [{ type: 'paragraph' }], keep: 0 }, { block: [{ type: 'image', attrs: { src: 'cellar' } }], keep: 0 }];
  it.each<[string, (id: string) => TextEdit['ops'], string]>([
    ['a photo of 0.5', (id) => [{ id, set, was: line }], '<img src="cellar">'],
    ['a photo of 0.4', (id) => [{ id, set }], '<img src="cellar">'],
    ['a word of 0.4', (after) => [{ id: 'older/000', add: 'Wet', after }], '<p>Wet</p>'],
  ])('%s stays beside a photo on the same empty line', async (_name, opsOf, html) => {
    const { ann, bob, space, sync, expectBoth } = await page('<p>Damage</p><p></p>');
    const ops = opsOf(bob.text.anchorAt(bob.text.length));
    ann.commands.setImage({ src: 'roof' });
    if (isAnnFirst) sync();
    space.mutate.write({ text: 'n', ops });
    sync();
    expectBoth(`<p>Damage</p>${html}<img src="roof">`);
  });

  it.each(['before', 'after'])('corrections survive a stray deletion that is undone %s the sync', async (when) => {
    const { ann, bob, sync, expectBoth } = await page('<p>We do not pay 900 euros.</p><img src="bill"><p>Regards</p>');
    ann.chain().selectAll().deleteSelection().run();
    if (when === 'before') undoIn(ann);
    bob.chain().setNodeSelection(find(bob, 'euros.').to + 1).deleteSelection().run();
    bob.commands.deleteRange(find(bob, 'do not '));
    bob.commands.setTextSelection(find(bob, '900'));
    type(bob, '50');
    sync(isAnnFirst);
    if (when === 'after') undoIn(ann);
    sync();
    expectBoth('<p>We pay 50 euros.</p><p>Regards</p>');
  });

  it.each([0, 1, 2])('a list that becomes numbered stays one list with a new item at %i', async (index) => {
    const { ann, bob, sync, expectBoth } = await page(`<ul>${items('one', 'two')}</ul><p></p>`);
    ann.chain().setTextSelection(3).toggleOrderedList().run();
    bob.commands.insertContentAt(1 + index * 7, { type: 'listItem', content: [{ type: 'paragraph', content: [{ type: 'text', text: 'new' }] }] });
    sync(isAnnFirst);
    expectBoth(`<ol>${items(...['one', 'two'].toSpliced(index, 0, 'new'))}</ol>`);
  });
});

it('a restored version brings back words that two people have deleted', async () => {
  const { ann, bob, sync, expectBoth } = await page('<p>one two</p>');
  const version = ann.text.content();
  for (const one of [ann, bob]) one.commands.deleteRange(find(one, 'two'));
  sync();
  ann.text.restore(version);
  sync();
  expectBoth('<p>one two</p>');
});

it('undo gives words their anchors back after their emptied line has become a heading', async () => {
  const { ann, sync, expectBoth } = await page('<p>one</p><p>two</p><p>end</p>');
  const range = find(ann, 'two');
  const anchors = [anchorAtPos(ann.state, range.from, 'right'), anchorAtPos(ann.state, range.to)];
  ann.chain().setTextSelection(range).deleteSelection().run();
  ann.view.dispatch(closeHistory(ann.state.tr));
  ann.commands.toggleHeading({ level: 2 });
  while (undoIn(ann)) sync();
  expectBoth('<p>one</p><p>two</p><p>end</p>');
  expect(anchors.map((anchor) => posOfAnchor(ann.state, anchor))).toEqual([range.from, range.to]);
});

it.each([
  ['## ', '<h2>here</h2>'], ['- ', `<ul>${items('here')}</ul>`], ['> ', '<blockquote><p>here</p></blockquote>'],
])('a cursor on an empty line stays there when another person types "%s" on it', async (keys, html) => {
  const { ann, bob, sync, expectBoth } = await page('<p>one</p><p></p><p>end</p>');
  bob.commands.setTextSelection(6);
  ann.commands.setTextSelection(6);
  type(ann, keys);
  sync();
  type(bob, 'here');
  sync(false);
  expectBoth(`<p>one</p>${html}<p>end</p>`);
});

it.each([
  ['addRowBefore', 'one', '<p>end</p>'], ['addRowAfter', 'one', '<p>end</p>'], ['addRowAfter', 'two', '<p>end</p>'], ['addRowAfter', 'two', ''],
] as const)('two typists fill up a short row only once, after %s at "%s" in a table before "%s"', async (addRow, word, rest) => {
  const html = `<table><tr><td>one</td></tr><tr><td>two</td></tr></table>${rest}`;
  const { ann, bob, sync, reports } = await page(html, [kit({ trailingNode: false }), TableKit]);
  ann.chain().setTextSelection(find(ann, 'one').to).addColumnAfter().run();
  ann.commands.addColumnAfter();
  bob.chain().setTextSelection(find(bob, word).to)[addRow]().run();
  sync();
  for (const isAnnFirst of [true, false]) {
    for (const one of [ann, bob]) type(one, '!');
    sync(isAnnFirst);
    expect(ann.state.doc.child(0).children.map(({ childCount }) => childCount)).toEqual([3, 3, 3]);
    expect([bob.getJSON(), reports]).toEqual([ann.getJSON(), []]);
  }
});

describe.each([['a block', false], ['inline', true]])('if an image is %s,', (_, inline) => {
  const extensions = [kit(), Image.configure({ inline })];
  const image = (attrs: string): string => (inline ? `<p><img ${attrs}></p>` : `<img ${attrs}>`);
  const change = (one: Editor, attrs: object) => one.chain().setNodeSelection(Number(inline)).updateAttributes('image', attrs);

  it('undo and redo of its description keep the width that another person has set', async () => {
    const { ann, bob, sync, expectBoth } = await page(`${image('src="roof"')}<p></p>`, extensions);
    change(ann, { alt: 'Leak' }).run();
    sync();
    change(bob, { width: 40 }).run();
    sync();
    undoIn(ann);
    sync();
    expectBoth(image('src="roof" width="40"'));
    redo(ann.state, ann.view.dispatch);
    sync();
    expectBoth(image('src="roof" alt="Leak" width="40"'));
  });

  it('undo removes it after an upload has changed its address outside of the history', async () => {
    const { ann, sync, expectBoth } = await page('<p></p><p>end</p>', extensions);
    ann.chain().setTextSelection(1).setImage({ src: 'preview' }).run();
    change(ann, { src: 'roof' }).setMeta('addToHistory', false).run();
    undoIn(ann);
    sync();
    expectBoth('<p>end</p>');
    redo(ann.state, ann.view.dispatch);
    sync();
    expectBoth(`${image('src="roof"')}<p>end</p>`);
  });
});

it('blocks and marks keep their attributes in an editor with other defaults', async () => {
  const withDefaults = (defaultLanguage: string, target: string) => [kit({ codeBlock: { defaultLanguage }, link: { HTMLAttributes: { target } } })];
  const { ann, bob } = await page('<pre>let a</pre><p><a href="/a">link</a></p>', withDefaults('js', '_top'), withDefaults('sql', '_self'));
  expect(bob.getHTML()).toMatch(/language-js.*_top/);
  expect(bob.getJSON()).toEqual(ann.getJSON());
});

it('a mark on a block and an attribute of the document are each reported once', async () => {
  const top = Node.create({ name: 'doc', topNode: true, content: 'block+', marks: '_', addAttributes: () => ({ lang: { default: 'en' } }) });
  const { ann, bob, reports } = await page('<p>one</p>', [kit({ document: false }), top]);
  const expected = ['"lang"', '"bold" on the block "paragraph"'].map((what) => ({ code: 'text-not-stored', message: expect.stringContaining(what) }));
  ann.view.dispatch(ann.state.tr.setDocAttribute('lang', 'de').addNodeMark(0, ann.schema.mark('bold')));
  type(ann, ' and more');
  expect(reports.splice(0)).toMatchObject(expected);
  setDoc(bob.text, ann.state.doc);
  expect(reports).toMatchObject(expected);
});

it('a resizable image shows its stored picture through all changes, and the document keeps the id', async () => {
  const { ann, bob, space, sync } = await page('<p></p>', [kit(), Image.configure({ resize: { enabled: true } })]);
  const address = () => bob.view.dom.querySelector('img')?.getAttribute('src') ?? '';
  const shows = (bytes: string) => expect.poll(async () => address().startsWith('blob:') && (await fetch(address())).text()).toBe(bytes);
  const [roof, cellar] = [await files(space).add(new Blob(['roof'])), await files(space).add(new Blob(['cellar']))];
  ann.commands.setImage({ src: roof });
  sync();
  await shows('roof');
  bob.chain().setNodeSelection(0).updateAttributes('image', { width: 40 }).run();
  await shows('roof');
  bob.registerPlugin(new Plugin({}));
  await shows('roof');
  bob.commands.updateAttributes('image', { src: cellar });
  await shows('cellar');
  sync(false);
  expect(ann.state.doc.firstChild?.attrs).toMatchObject({ src: cellar, width: 40 });
});

it('the step with an edit of another person covers its block, which code highlighting asks for', async () => {
  const { ann, bob, sync } = await page('<p>one</p>');
  const steps: unknown[] = [];
  bob.on('transaction', ({ transaction }) => steps.push(...transaction.steps));
  type(ann, '!');
  sync();
  expect(steps).toMatchObject([{ from: 0, to: 5 }]);
});
