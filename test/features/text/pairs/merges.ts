/**
 * Merges every pair of actions on a page, in Oxbow and in y-prosemirror. What a person sends while
 * offline does not depend on the other person. So one editor records each action once, and the
 * thousands of pairs only apply these recordings.
 */
import { ACTIONS, EXTENSIONS, type Action } from './everyday.js';
import { memory, openReplica } from '@oxbow/sdk/node';
import { openText, type TextEdit } from '@oxbow/sdk/text';
import { contentOfDoc, docOf, proseMirrorText } from '@oxbow/sdk/text/prosemirror';
import { createDocument, Editor } from '@tiptap/core';
import { history, undo } from 'prosemirror-history';
import type { Node } from 'prosemirror-model';
import { EditorState, type Command, type Plugin } from 'prosemirror-state';
import { Transform } from 'prosemirror-transform';
import { prosemirrorToYDoc, undoCommand, ySyncPlugin, yUndoPlugin, yXmlFragmentToProseMirrorRootNode } from 'y-prosemirror';
import * as Y from 'yjs';
import { CheckedRows } from '../checked-rows.js';
import { notes } from '../notes-app.js';

export interface Merge {
  readonly name: string;
  readonly base: Node;
  /** The documents of Ann and Bob before they sync. */
  readonly versions: readonly Node[];
  readonly oxbow: Node;
  readonly yjs: Node;
}

interface Recorded {
  readonly name: string;
  readonly doc: Node;
  readonly ops: TextEdit['ops'];
  readonly update: Uint8Array;
}

export const editor = new Editor({ element: document.createElement('div'), extensions: EXTENSIONS, editorProps: { handleScrollToSelection: () => true } });
const { schema, view, state: { plugins } } = editor;

function parsed(html: string): { base: Node; places: number[] } {
  const tr = new Transform(createDocument(html, schema));
  const places: number[] = [];
  tr.doc.descendants(({ text = '' }, pos) => {
    for (const { index } of text.matchAll(/\|/g)) places.push(pos + index - places.length);
  });
  for (const pos of places) tr.delete(pos, pos + 1);
  return { base: tr.doc, places };
}

function yDocOf(...updates: Uint8Array[]): Y.Doc {
  const doc = new Y.Doc();
  for (const update of updates) Y.applyUpdate(doc, update);
  return doc;
}

async function recordAll(base: Node, places: readonly number[], start: Uint8Array, person: string): Promise<Recorded[]> {
  function perform(action: Action, pos: number, binding: Plugin[], undoing: Command): Node {
    view.updateState(EditorState.create({ doc: base, plugins: [...plugins, ...binding] }));
    editor.commands.setTextSelection(pos);
    action(editor, person, () => undoing(view.state, view.dispatch));
    return view.state.doc;
  }
  const reports: unknown[] = [];
  const replica = await openReplica({ app: notes, storage: memory(), onReport: (error) => reports.push(error) });
  const space = await replica.open('wiki');
  const all: Recorded[] = [];
  for (const [place, pos] of places.entries()) {
    for (const [verb, action] of Object.entries(ACTIONS)) {
      const name = `${verb} at ${place + 1}`;
      space.mutate.put({ id: name, draft: contentOfDoc(base) as never });
      const text = openText(space, 'write', name);
      const doc = perform(action, pos, [history(), proseMirrorText(text)], undo);
      if (!docOf(text, schema).eq(doc)) reports.push(`The text differs from the editor after "${name}".`);
      text.close();
      const { ops = [] } = space.pending().at(-1)?.args as Partial<TextEdit>;
      if (ops.length === 0) continue;
      const yDoc = Object.assign(yDocOf(start), { clientID: person.charCodeAt(0) });
      const yVersion = perform(action, pos, [ySyncPlugin(yDoc.getXmlFragment('page')), yUndoPlugin()], undoCommand);
      if (!yVersion.eq(doc)) reports.push(`"${name}" gives ${String(doc)}, but ${String(yVersion)} with Yjs.`);
      all.push({ name, doc, ops, update: Y.encodeStateAsUpdate(yDoc, Y.encodeStateVectorFromUpdate(start)) });
    }
  }
  view.updateState(EditorState.create({ schema, plugins }));
  await replica.close();
  if (reports.length > 0) throw new Error(reports.join('\n'));
  return all;
}

/** Ann always comes first, but both people take every action, so each pair has both orders. */
export async function* mergesOn(html: string): AsyncGenerator<Merge> {
  const { base, places } = parsed(html);
  const [content, start] = [contentOfDoc(base), Y.encodeStateAsUpdate(prosemirrorToYDoc(base, 'page'))];
  const [anns, bobs] = [await recordAll(base, places, start, 'Ann'), await recordAll(base, places, start, 'Bob')];
  for (const ann of anns) {
    for (const bob of bobs) {
      yield {
        name: `${ann.name}, ${bob.name}`, base, versions: [ann.doc, bob.doc],
        oxbow: docOf(new CheckedRows(content).apply([...ann.ops, ...bob.ops]).content(), schema),
        yjs: yXmlFragmentToProseMirrorRootNode(yDocOf(start, ann.update, bob.update).getXmlFragment('page'), schema),
      };
    }
  }
}
