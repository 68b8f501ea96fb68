// The editors need `globalThis.document`, so this file has a process of its own.
import './dom.js';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { contentOf, openText, textMutation, textTable } from '@oxbow/sdk/text';
import {
  anchorAtPos, contentOfDoc, docOf, posOfAnchor, proseMirrorText, setDoc, type RichTextOptions,
} from '@oxbow/sdk/text/prosemirror';
import { testServer } from '@oxbow/server/testing';
import { history, redo, undo } from 'prosemirror-history';
import type { Node } from 'prosemirror-model';
import { EditorState, Plugin, type Transaction } from 'prosemirror-state';
import { EditorView } from 'prosemirror-view';
import { describe, expect, it, onTestFinished } from 'vitest';
import { runs, seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';
import { schema } from './schema.js';
import { part, settle, useServer, type Person } from './world.js';

const newTeam = useServer();
const failing = (code: string): unknown => expect.objectContaining({ code });
const node = (name: string, ...content: (Node | string)[]): Node =>
  schema.node(name, null, content.map((one) => (typeof one === 'string' ? schema.text(one) : one)));
const paragraphs = (...lines: string[]): Node => node('doc', ...lines.map((line) => node('paragraph', line)));
const stored = ({ space }: Person): Node => docOf(space.query((tx) => contentOf(tx.body, 'n')), schema);

async function pair(doc: Node): Promise<[Person, Person]> {
  const person = newTeam();
  const [ann, bob] = [await person('ann'), await person('bob')];
  setDoc(ann.text, doc);
  await settle(ann, bob);
  return [ann, bob];
}

async function editorOf({ text }: Pick<Person, 'text'>, given: RichTextOptions & { plugins?: Plugin[] } = {}) {
  const { plugins = [], ...options } = given;
  // By default, a pause of half a second between two edits would begin a new step of undo.
  const undoing = history({ newGroupDelay: Infinity });
  const state = EditorState.create({ schema, plugins: [undoing, proseMirrorText(text, options), ...plugins] });
  const view = new EditorView(document.createElement('div'), { state, handleScrollToSelection: () => true });
  onTestFinished(() => view.destroy());
  await Promise.resolve();
  const find = (words: string): [number, number] => {
    let from = -1;
    view.state.doc.descendants(({ text: its = '' }, pos) => void (its.includes(words) && (from = pos + its.indexOf(words))));
    return [from, from + words.length];
  };
  return {
    view, find,
    change: async (make: (tr: Transaction) => Transaction): Promise<void> => view.dispatch(make(view.state.tr)),
    comment: (words: string): string[] => find(words).map((pos, at) => anchorAtPos(view.state, pos, at === 0 ? 'right' : 'left')),
  };
}

function quoted(state: EditorState, anchors: readonly string[]): string {
  const [from = 0, to = 0] = anchors.map((anchor) => posOfAnchor(state, anchor));
  return state.doc.textBetween(from, to, '|');
}

describe('a document without an editor', () => {
  const bold = schema.text('bold', [schema.mark('strong')]);
  const rich = node('doc', node('heading', 'Plan'), node('bullet_list', node('list_item', node('paragraph', 'Be ', bold))));

  it('is set with its blocks and marks, and read in a query', async () => {
    const [ann, bob] = await pair(rich);
    expect(stored(bob).toJSON()).toEqual(rich.toJSON());
    setDoc(ann.text, rich);
    expect([ann.text.flush(), docOf(undefined, schema).toString()]).toEqual([undefined, 'doc(paragraph)']);
  });

  it('is the initial content of a text, which two people edit without doubling it', async () => {
    const [ann, bob] = await pair(node('doc', node('paragraph')));
    ann.space.mutate.put({ id: 'n', draft: contentOfDoc(rich) as never });
    await settle(ann, bob);
    expect(docOf(bob.text, schema).toJSON()).toEqual(rich.toJSON());
    part(ann, bob);
    ann.text.splice(5, 0, 's');
    bob.text.splice(bob.text.length, 0, 'er');
    await settle(ann, bob);
    expect(stored(ann).toString()).toBe('doc(heading("Plans"), bullet_list(list_item(paragraph("Be ", strong("bolder")))))');
  });

  it('keeps comments, and words that are typed offline, in the blocks and sentences that stay', async () => {
    const [ann, bob] = await pair(paragraphs('Pump', 'Check the valve first', 'Then oil the old wheel twice', 'Rest'));
    const { view, change, find, comment } = await editorOf(bob);
    const comments = ['Check', 'wheel'].map(comment);
    part(ann, bob);
    await change((tr) => tr.insertText(' red', find('Check the')[1]));
    setDoc(ann.text, paragraphs('Big pump', 'Check this', 'Check the valve first', 'Now oil the new wheel once', 'Rest!'));
    await settle(ann, bob);
    expect(view.state.doc.eq(paragraphs('Big pump', 'Check this', 'Check the red valve first', 'Now oil the new wheel once', 'Rest!'))).toBe(true);
    expect(comments.map((anchors) => posOfAnchor(view.state, anchors[0] ?? ''))).toEqual([find('Check the')[0], find('wheel')[0]]);
    expect(bob.space.conflicts).toEqual([]);
  });

  it('keeps what people have changed since its base was read', async () => {
    const [ann, bob] = await pair(paragraphs('Teh first line', 'A second one'));
    const base = ann.text.content();
    bob.text.splice(bob.text.length, 0, ', and more');
    bob.text.splice(5, 6);
    await settle(bob, ann);
    setDoc(ann.text, node('doc', node('heading', 'The first line'), node('paragraph', 'A second one'), node('paragraph', 'End')), { base });
    await settle(ann, bob);
    expect(stored(bob).toString()).toBe('doc(heading("The line"), paragraph("A second one, and more"), paragraph("End"))');
  });

  it('gets the blocks that the schema demands', async () => {
    const item = schema.nodes['list_item']?.create(null, node('code_block', 'x'));
    const [, bob] = await pair(schema.topNodeType.create(null, schema.nodes['bullet_list']?.create(null, item)));
    stored(bob).check();
    expect(stored(bob).textContent).toBe('x');
  });

  it('is refused if it is none, or if its base is from another text', async () => {
    const [ann] = await pair(paragraphs('Fine'));
    for (const doc of [rich.toJSON() as Node, node('paragraph'), undefined as never]) {
      expect(() => setDoc(ann.text, doc)).toThrow(failing('bad-argument'));
    }
    expect(() => setDoc(openText(ann.space, 'write', 'other'), rich, { base: ann.text.content() })).toThrow(failing('bad-argument'));
    expect(() => docOf(rich.toJSON() as never, schema)).toThrow(failing('bad-argument'));
  });

  it.each(seeds(runs(40)))('is exactly what was set or restored last (seed %i)', async (seed) => {
    const random = new Random(seed);
    const some = <T>(most: number, make: () => T): T[] => Array.from({ length: random.int(1, most + 1) }, make);
    const inline = (): Node => (random.chance(0.1) ? schema.node('image', { src: random.pick(['a', 'b']) })
      : schema.text(random.pick(['one ', 'two ', '😀', '😁', 'a rather long phrase ']), random.chance(0.3) ? [schema.mark('em')] : []));
    const paragraph = (): Node => node('paragraph', ...some(4, inline).slice(random.int(0, 2)));
    const block = (depth = 0): Node => random.pick([
      paragraph, paragraph, () => node('heading', ...some(2, inline)), () => node('horizontal_rule'),
      ...depth > 1 ? [] : [
        () => node('blockquote', ...some(2, () => block(depth + 1))),
        () => node('bullet_list', ...some(3, () => node('list_item', paragraph(), ...some(2, () => block(depth + 1)).slice(1)))),
      ],
    ])();
    const [ann, bob] = await pair(paragraphs('Start'));
    const { view } = await editorOf(ann);
    const versions = [{ doc: view.state.doc, content: ann.text.content() }];
    for (let round = 0; round < 25; round++) {
      const blocks = view.state.doc.children.flatMap((one) => random.pick([[one], [one], [], [block()], [block(), one]]));
      const version = random.chance(0.3) ? random.pick(versions) : undefined;
      const doc = version?.doc ?? node('doc', ...blocks, block());
      if (version === undefined) setDoc(ann.text, doc);
      else ann.text.restore(version.content);
      expect(view.state.doc.toJSON()).toEqual(doc.toJSON());
      versions.push({ doc, content: ann.text.content() });
      if (random.chance(0.5)) ann.text.flush();
    }
    await settle(ann, bob);
    expect([stored(bob).toJSON(), ann.space.conflicts, ann.reports]).toEqual([view.state.doc.toJSON(), [], []]);
  });
});

describe('anchors of an editor', () => {
  const nested = node('doc', node('heading', 'Plan'), node('bullet_list', ...['one two', 'three four'].map((words) => node('list_item', node('paragraph', words)))));

  it('enclose the same words on another device, also in the decorations of an edit that is not written yet', async () => {
    const [ann, bob] = await pair(nested);
    const anchors = (await editorOf(ann)).comment('three');
    const seen = new Set<string>();
    const spy = new Plugin({ props: { decorations: (state) => void seen.add(quoted(state, anchors)) } });
    const { view, change, find } = await editorOf(bob, { plugins: [spy] });
    seen.clear();
    await change((tr) => tr.insertText('>', find('three')[0]).insertText('Big ', 1));
    await change((tr) => tr.insertText('<', find('three')[1]));
    expect([...seen]).toEqual(['three']);
    expect(() => anchorAtPos(view.state, 1_000)).toThrow(failing('bad-argument'));
    expect(() => anchorAtPos(EditorState.create({ schema }), 0)).toThrow(failing('bad-argument'));
  });

  it.each<[string, (find: (words: string) => [number, number]) => [number, number][]]>([
    ['its words', (find) => [find('two')]],
    ['several blocks', (find) => [[find('lan')[0], find('three')[1]]]],
    ['the whole list', () => [[6, nested.content.size]]],
    ['letter by letter', (find) => [0, 1, 2, 3].map((at) => [find('two')[1] - at - 1, find('two')[1] - at])],
  ])('find their words again after undo, redo and undo of deleting %s', async (_, rangesOf) => {
    const [ann, bob] = await pair(nested);
    const [anns, bobs] = [await editorOf(ann), await editorOf(bob)];
    const anchors = bobs.comment('two');
    for (const range of rangesOf(anns.find)) await anns.change((tr) => tr.delete(...range));
    for (const [command, words] of [[undo, 'two'], [redo, ''], [undo, 'two']] as const) {
      command(anns.view.state, anns.view.dispatch);
      await settle(ann, bob);
      expect(quoted(bobs.view.state, anchors)).toBe(words);
    }
    expect(bobs.view.state.doc.toJSON()).toEqual(nested.toJSON());
  });
});

describe('ProseMirror', () => {
  it('takes back a paste that is too large, and the next edit changes the right words', async () => {
    const [ann, bob] = await pair(paragraphs('Intro', 'Pay 100 euros'));
    const { view, change, find } = await editorOf(ann);
    await change((tr) => tr.insertText('!', 6));
    await change((tr) => tr.replaceWith(1, 3, [schema.text('Pasted'), schema.node('image', { src: 'A'.repeat(1_200_000) })]));
    await change((tr) => tr.insertText('250', ...find('100')));
    await settle(ann, bob);
    expect([view.state.doc, stored(bob)].map(String)).toEqual(Array(2).fill(String(paragraphs('Intro!', 'Pay 250 euros'))));
    expect(ann.reports).toEqual([failing('value-too-large')]);
  });

  it('takes no edit while the app keeps a change of others out, and never takes that change back', async () => {
    const [ann, bob] = await pair(paragraphs('one'));
    let isFiltering = false;
    const { view, change } = await editorOf(bob);
    view.setProps({ dispatchTransaction: (tr) => void (isFiltering || view.updateState(view.state.apply(tr))) });
    isFiltering = true;
    ann.text.splice(1, 0, 'Only ');
    await settle(ann, bob);
    isFiltering = false;
    await change((tr) => tr.insertText('?', 4));
    await change((tr) => tr.insertText('!', 9));
    await settle(bob, ann);
    expect([view.state.doc, stored(ann)].map(String)).toEqual(Array(2).fill('doc(paragraph("Only one!"))'));
  });

  it('shows the edits of others although a plugin limits the length, which still holds for the user', async () => {
    const [ann, bob] = await pair(paragraphs('Too long'));
    const limit = new Plugin({ filterTransaction: ({ doc, before }) => doc.textContent.length <= Math.max(before.textContent.length, 5) });
    const { view, change, find } = await editorOf(bob, { plugins: [limit] });
    expect(view.state.doc.textContent).toBe('Too long');
    ann.text.splice(9, 0, ' by far');
    await settle(ann, bob);
    await change((tr) => tr.insertText('no', 1));
    await change((tr) => tr.delete(...find('Too ')));
    await settle(bob, ann);
    expect([view.state.doc, stored(ann)].map(String)).toEqual(Array(2).fill('doc(paragraph("long by far"))'));
  });

  it('makes one line feed of a line end that is split over two edits, while somebody else types', async () => {
    const [ann, bob] = await pair(node('doc', node('code_block', '>')));
    const [{ view, change }, bobs] = [await editorOf(ann), await editorOf(bob)];
    for (const piece of ['a\r', '\nb\r', '\n', '\n', 'c\r', '\r', '\n\r', 'd']) {
      await change((tr) => tr.insertText(piece, tr.doc.content.size - 1));
      await bobs.change((tr) => tr.insertText('-', 1));
      await settle(ann, bob);
    }
    expect([view.state.doc.textContent, stored(bob).textContent]).toEqual(Array(2).fill('-------->a\nb\n\nc\n\n\nd'));
  });

  it('makes one line feed of each line end, in an edit and in a document that is set', async () => {
    const code = (lines: string): Node => node('doc', node('code_block', lines));
    const [ann, bob] = await pair(code('a\r\nb\rc'));
    const { view, change } = await editorOf(ann);
    expect(view.state.doc.textContent).toBe('a\nb\nc');
    await change((tr) => tr.insertText('\r\nd\re\r\n', 6));
    await settle(ann, bob);
    expect([view.state.doc.textContent, stored(bob).textContent]).toEqual(Array(2).fill('a\nb\nc\nd\ne\n'));
    undo(view.state, view.dispatch);
    expect(view.state.doc.textContent).toBe('a\nb\nc');
  });

  it('reports an edit that comes before it shows the text', async () => {
    const [ann] = await pair(paragraphs('one'));
    const view = new EditorView(document.createElement('div'), { state: EditorState.create({ schema, plugins: [proseMirrorText(ann.text)] }) });
    onTestFinished(() => view.destroy());
    view.dispatch(view.state.tr.insertText('early'));
    await Promise.resolve();
    expect([view.state.doc.textContent, ann.reports]).toEqual(['one', [failing('editor-not-ready')]]);
  });

  it('stores no empty block that only a plugin has changed while the rows had not arrived', async () => {
    const person = newTeam();
    const [ann, bob] = [await person('ann'), await person('bob')];
    part(bob);
    setDoc(ann.text, paragraphs('one'));
    await settle(ann);
    const heading = schema.nodes['heading'];
    const preparing = new Plugin({
      appendTransaction: (_, __, { doc, tr }) => (doc.firstChild?.type === heading ? null : tr.setNodeMarkup(0, heading)),
    });
    const { view, change } = await editorOf(bob, { plugins: [preparing] });
    await change((tr) => tr.setMeta('focus', true));
    await change((tr) => tr.setNodeMarkup(0, heading).setMeta('addToHistory', false));
    await settle(bob, ann);
    expect([view.state.doc, stored(ann)].map(String)).toEqual(Array(2).fill('doc(paragraph("one"))'));
  });

  it('writes nothing while the view is not editable or the user may only read, and shows the edits of others', async () => {
    const person = newTeam();
    const [ann, eve] = [await person('ann'), await person('eve')];
    const { view, change } = await editorOf(eve);
    view.setProps({ editable: () => false });
    await change((tr) => tr.insertText('no'));
    view.setProps({ editable: () => true });
    await newTeam.setRight('eve', 'r');
    await expect.poll(() => view.editable).toBe(false);
    await change((tr) => tr.insertText('no'));
    setDoc(ann.text, paragraphs('Yes'));
    await settle(ann, eve);
    expect([view.state.doc.textContent, eve.space.pending(), eve.space.conflicts]).toEqual(['Yes', [], []]);
    await newTeam.setRight('eve', 'rw');
    await expect.poll(() => view.editable).toBe(true);
  });

  it('copies the file of a picture from a space that is closed, also offline, and reports one that is nowhere', async () => {
    const [ann, bob] = await pair(paragraphs('Look'));
    part(ann);
    const other = await ann.replica.open('other');
    const bytes = Uint8Array.from({ length: 1_100_000 }, (_, at) => at % 251);
    const src = await files(other).add(bytes);
    other.close();
    const { change } = await editorOf(ann, { files: files(ann.space) });
    await change((tr) => tr.insert(5, [src, `oxfile:1:${'0'.repeat(64)}`].map((one) => schema.node('image', { src: one }))));
    await expect.poll(() => files(ann.space).state(src).hereBytes).toBe(bytes.length);
    await settle(ann, bob);
    await files(bob.space).stored(src);
    expect(Buffer.from(await (await files(bob.space).blob(src)).arrayBuffer()).equals(bytes)).toBe(true);
    expect(ann.reports).toEqual([failing('file-missing')]);
  });
});

it('an editor is read-only from the end of the right until its return', async () => {
  const app = defineApp({
    name: 'members', version: 1,
    tables: { body: textTable(), banned: table<{ id: string }>()({ key: 'id' }) },
    mutations: {
      write: textMutation<{ body: ReturnType<typeof textTable> }>()({ table: 'body', allow: () => true }),
      ban: mutation({
        args: unchecked<boolean>(), apply: (tx, is) => void (is ? tx.banned.put({ id: 'bob' }, { overwrite: true }) : tx.banned.delete('bob')),
        server: { authorize: () => true },
      }),
    },
    access: { tables: ['banned'], from: (space) => space, right: (tx, user) => (tx.banned.has(user) ? undefined : 'rw') },
  });
  const server = await testServer({ app, rights: () => ({ '*': 'ask' }) });
  onTestFinished(server.close);
  const [anns, bobs] = [await (await server.device('ann')).open('page'), await (await server.device('bob')).open('page')];
  const { view } = await editorOf({ text: openText(bobs, 'write', 'n') });
  await server.settle();
  for (const isBanned of [true, false]) {
    anns.mutate.ban(isBanned);
    await expect.poll(() => view.editable, { timeout: 30_000 }).toBe(!isBanned);
  }
});

it('`allow` reads a lock in another space', async () => {
  const tables = { page: table<{ id: string; isLocked: boolean }>()({ key: 'id' }), body: textTable() };
  const app = defineApp({
    name: 'wiki', version: 1, tables,
    mutations: {
      put: mutation({ args: unchecked<{ id: string; isLocked: boolean }>(), apply: (tx, page) => tx.page.put(page, { overwrite: true }) }),
      write: textMutation<typeof tables>()({
        table: 'body', spaces: (id, { space }) => [space.replace(id, 'tree')],
        allow: (tx, id) => tx.in('wiki/tree').page.get(id)?.isLocked === false || reject('locked'),
      }),
    },
  });
  const server = await testServer({ app, rights: () => ({ 'wiki/*': 'rw' }) });
  onTestFinished(() => server.close());
  const [ann, bob] = [await server.device('ann'), await server.device('bob')];
  const [tree, text] = [await ann.open('wiki/tree'), openText(await bob.open('wiki/home'), 'write', 'home')];
  await bob.open('wiki/tree');
  for (const isLocked of [false, true]) {
    await server.settle();
    bob.goOffline();
    await tree.mutate.put({ id: 'home', isLocked }).until('decided');
    text.splice(0, 0, 'Words');
    bob.goOnline();
    expect(await text.flush()?.until('decided')).toMatchObject(isLocked ? { code: 'locked' } : { kind: 'applied' });
  }
  await expect.poll(() => text.toString()).toBe('Words');
});
