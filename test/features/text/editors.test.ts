// The editors need `globalThis.document`, so this file has a process of its own.
import './dom.js';
import { history, undo } from '@codemirror/commands';
import { EditorState } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { destroyStorage, memory } from '@oxbow/sdk';
import { bindTextarea } from '@oxbow/sdk/text';
import { codeMirrorText } from '@oxbow/sdk/text/codemirror';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { expectAll, part, settle, storedOf, type, useServer, type Person } from './world.js';

const newTeam = useServer();

async function pair(text: string): Promise<[Person, Person]> {
  const person = newTeam({ cursors: true });
  const [ann, bob] = [await person('ann'), await person('bob')];
  ann.text.splice(0, 0, text);
  await settle(ann, bob);
  return [ann, bob];
}

/** The next edit throws after its deletion. */
function failOnce({ text }: Person): void {
  vi.spyOn(text.editor, 'insert').mockImplementationOnce(() => {
    throw new Error('broken');
  });
}

async function asReader(user: string, isReadOnly: () => boolean): Promise<void> {
  for (const right of ['r', 'rw'] as const) {
    await newTeam.setRight(user, right);
    await expect.poll(isReadOnly).toBe(right === 'r');
  }
}

describe('a textarea', () => {
  function bound({ text }: Person) {
    const element = document.createElement('textarea');
    onTestFinished(bindTextarea(text, element));
    const fire = (name: string): boolean => element.dispatchEvent(new window.Event(name));
    /** `|` is the cursor. */
    const input = (value: string): void => {
      element.value = value.replace('|', '');
      element.setSelectionRange(value.indexOf('|'), value.indexOf('|'));
      fire('input');
    };
    return { element, fire, input };
  }

  it('knows which of equal letters was typed, and keeps its selection', async () => {
    const [ann, bob] = await pair('aaa bb');
    const { element, input } = bound(bob);
    part(ann, bob);
    type(ann, 2, '-');
    input('aa|aa bb');
    element.setSelectionRange(5, 7, 'backward');
    type(ann, 7, '!');
    await settle(ann, bob);
    expectAll([ann, bob], 'aaa-a bb!');
    expect([element.value, element.selectionStart, element.selectionEnd, element.selectionDirection]).toEqual(['aaa-a bb!', 6, 8, 'backward']);
  });

  it('replaces both halves of an emoji', async () => {
    const [, bob] = await pair('😀🐀');
    const { input } = bound(bob);
    const inserts: string[] = [];
    bob.text.subscribe((changes) => inserts.push(...changes.map(({ insert }) => insert)));
    input('😁|🐀');
    input('😁🀀|');
    expect(inserts).toEqual(['😁', '🀀']);
  });

  it('shows the text again if an edit fails, and is read-only for a reader', async () => {
    const [, bob] = await pair('one');
    const { element, input } = bound(bob);
    failOnce(bob);
    input('two|');
    expect([element.value, bob.text.toString(), bob.reports.length]).toEqual(['one', 'one', 1]);
    await asReader('bob', () => element.readOnly);
  });

  it('lets changes of others wait while an input method composes, and writes on blur', async () => {
    const [ann, bob] = await pair('.');
    const { element, fire, input } = bound(bob);
    fire('compositionstart');
    input('.に|');
    type(ann, 0, 'A');
    await settle(ann, bob);
    expect([element.value, storedOf(bob)]).toEqual(['.に', 'A.に']);
    input('.日本|');
    fire('compositionend');
    fire('blur');
    expect([element.value, storedOf(bob)]).toEqual(['A.日本', 'A.日本']);
    bob.space.close();
    expect(element.readOnly).toBe(true);
  });
});

describe('CodeMirror', () => {
  async function bound({ text }: Person): Promise<EditorView> {
    const view = new EditorView({ parent: document.body, extensions: [history(), codeMirrorText(text)] });
    onTestFinished(() => view.destroy());
    await Promise.resolve();
    return view;
  }

  it('writes several changes at once, keeps its cursor, and undoes only its own edits', async () => {
    const [ann, bob] = await pair('one\ntwo\nthree');
    const view = await bound(bob);
    part(ann, bob);
    view.dispatch({ changes: [{ from: 0, to: 3, insert: '1' }, { from: 7, insert: '\r\nand a half' }], selection: { anchor: 16 } });
    ann.text.splice(4, 0, 'or ');
    ann.text.splice(16, 0, '!');
    await settle(ann, bob);
    expectAll([ann, bob], '1\nor two\nand a half\nthree!');
    expect(view.state.sliceDoc(0, view.state.selection.main.head)).toBe('1\nor two\nand a half');
    undo(view);
    await settle(bob, ann);
    expectAll([ann, bob], 'one\nor two\nthree!');
    expect(view.state.doc.toString()).toBe('one\nor two\nthree!');
  });

  it('breaks the lines of the text although it has another line separator', async () => {
    const [ann] = await pair('one\ntwo');
    const view = new EditorView({ extensions: [EditorState.lineSeparator.of('\r\n'), codeMirrorText(ann.text)] });
    onTestFinished(() => view.destroy());
    await Promise.resolve();
    expect(view.state.sliceDoc()).toBe('one\r\ntwo');
  });

  it('gives words their ids back when it undoes their replacement', async () => {
    const [ann, bob] = await pair('one two three');
    const view = await bound(bob);
    const anchors = [ann.text.anchorAt(4, 'right'), ann.text.anchorAt(7)];
    view.dispatch({ changes: { from: 2, to: 9, insert: 'X' } });
    await settle(bob, ann);
    undo(view);
    await settle(bob, ann);
    expectAll([ann, bob], 'one two three');
    expect(anchors.map((anchor) => ann.text.positionOf(anchor))).toEqual([4, 7]);
  });

  it.each([['deleted', ''], ['replaced', 'X']])('does not double %s words that a restored version has brought back', async (_, insert) => {
    const [ann, bob] = await pair('one two three');
    const [view, version] = [await bound(bob), bob.text.content()];
    view.dispatch({ changes: { from: 4, to: 8, insert } });
    bob.text.restore(version);
    undo(view);
    await settle(bob, ann);
    expectAll([ann, bob], 'one two three');
    expect(view.state.doc.toString()).toBe('one two three');
  });

  it('brings words back once if two people undo deletions that overlap', async () => {
    const people = await pair('one two three four');
    const views = [await bound(people[0]), await bound(people[1])] as const;
    part(...people);
    views[0].dispatch({ changes: { from: 0, to: 8 } });
    views[1].dispatch({ changes: { from: 4, to: 14 } });
    for (const view of views) {
      await settle(...people);
      undo(view);
    }
    await settle(...people.toReversed());
    expectAll(people, 'one two three four');
    expect(views.map(({ state }) => state.doc.toString())).toEqual(['one two three four', 'one two three four']);
  });

  it('shows the text again if an edit fails, goes on, and is read-only for a reader', async () => {
    const [ann, bob] = await pair('one two');
    const view = await bound(bob);
    failOnce(bob);
    view.dispatch({ changes: { from: 0, to: 3, insert: 'a lot of' } });
    await Promise.resolve();
    expect([view.state.doc.toString(), bob.reports.splice(0).length]).toEqual(['one two', 1]);
    view.dispatch({ changes: { from: 4, to: 7, insert: '2' } });
    await settle(bob, ann);
    expectAll([ann, bob], 'one 2');
    await asReader('bob', () => view.state.readOnly);
  });

  it('draws the selection of another user, and takes no edit when the text is closed', async () => {
    const [ann, bob] = await pair('one two');
    const view = await bound(bob);
    ann.text.select({ anchor: 4, head: 7 });
    await expect.poll(() => ['selection', 'cursor'].map((name) => view.dom.querySelector(`.oxbow-${name}`)?.textContent)).toEqual(['two', 'ann']);
    bob.text.close();
    view.dispatch({ changes: { from: 0, insert: 'x' } });
    expect([view.state.doc.toString(), view.dom.querySelector('.oxbow-cursor')]).toEqual(['one two', null]);
  });
});

it('a logout empties and locks the editors, and deletes nothing for the others', async () => {
  const [person, storage] = [newTeam({ cursors: true }), memory()];
  const [ann, bob] = [await person('ann', { storage }), await person('bob')];
  const element = document.createElement('textarea');
  onTestFinished(bindTextarea(ann.text, element));
  const view = new EditorView({ parent: document.body, extensions: [codeMirrorText(ann.text)] });
  onTestFinished(() => view.destroy());
  type(ann, 0, 'secret');
  bob.text.select({ anchor: 0, head: 0 });
  await settle(ann, bob);
  const shown = () => [element.value, view.state.doc.toString(), element.readOnly, view.state.readOnly];
  await ann.replica.close({ discard: true });
  expect(shown().slice(0, 2)).toEqual(['secret', 'secret']);
  await destroyStorage(storage);
  expect(shown()).toEqual(['', '', true, true]);
  await settle(bob);
  expect([storedOf(bob), ann.reports]).toEqual(['secret', []]);
});
