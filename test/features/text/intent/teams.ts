/**
 * Editors that share one document, through Oxbow or through y-prosemirror. Nobody sees the edits of
 * the others until `sync`.
 */
import '../dom.js';
import { memory, openReplica, type Space } from '@oxbow/sdk/node';
import { openText, type SharedText, type TextRow } from '@oxbow/sdk/text';
import { docOf, proseMirrorText } from '@oxbow/sdk/text/prosemirror';
import { closeHistory, history, redo, undo } from 'prosemirror-history';
import type { Node } from 'prosemirror-model';
import { EditorState, type Command, type Plugin } from 'prosemirror-state';
import { tableEditing } from 'prosemirror-tables';
import { EditorView } from 'prosemirror-view';
import { redoCommand, undoCommand, ySyncPlugin, yUndoPlugin, yUndoPluginKey } from 'y-prosemirror';
import * as Y from 'yjs';
import { notes } from '../notes-app.js';
import { wikiSchema } from './wiki-schema.js';

export interface Team {
  readonly views: readonly EditorView[];
  readonly undo: Command;
  readonly redo: Command;
  /** The next edit of this editor begins a new step of its undo history. */
  pause(view: EditorView): void;
  /** The editors send their edits in this order, and then all have everything. */
  sync(order: readonly number[]): void;
  /** What a new reader gets, if the team has rows. */
  stored?(): { readonly doc: Node; readonly rows: readonly TextRow[]; readonly errors: readonly unknown[] };
  close(): Promise<void>;
}

const viewWith = (...plugins: Plugin[]): EditorView => new EditorView(document.createElement('div'), {
  state: EditorState.create({ schema: wikiSchema, plugins: [...plugins, tableEditing()] }),
});

/**
 * An open text takes no changes of others while it has edits to write. So texts on one replica are
 * like devices that are offline, and the order in which they write is that of a server.
 */
export async function oxbowTeam(size: number): Promise<Team & { readonly texts: readonly SharedText[]; readonly space: Space<typeof notes> }> {
  const errors: unknown[] = [];
  const replica = await openReplica({ app: notes, storage: memory(), onReport: (error) => errors.push(error) });
  const space = await replica.open('wiki');
  const texts = Array.from({ length: size }, () => openText(space, 'write', 'page'));
  const views = texts.map((text) => viewWith(history({ newGroupDelay: Infinity }), proseMirrorText(text)));
  await Promise.resolve();
  return {
    views, texts, space, undo, redo,
    pause: (view) => view.dispatch(closeHistory(view.state.tr)),
    sync(order) {
      for (const at of order) {
        const outcome = texts[at]?.flush()?.outcome;
        if (outcome?.kind === 'rejected') errors.push(outcome);
      }
      for (const text of texts) text.flush();
    },
    stored() {
      const text = openText(space, 'write', 'page');
      const doc = docOf(text, wikiSchema);
      text.close();
      return { doc, rows: space.query((tx) => tx.body.all()), errors };
    },
    close() {
      for (const view of views) view.destroy();
      return replica.close({ discard: true });
    },
  };
}

/** In Yjs the ids of the clients decide instead of an order, so `isReversed` swaps those. */
export function yjsTeam(size: number, isReversed: boolean): Team {
  const docs = Array.from({ length: size }, (_, at) => Object.assign(new Y.Doc(), { clientID: isReversed ? size - at : at + 1 }));
  const views = docs.map((doc) => viewWith(ySyncPlugin(doc.getXmlFragment('page')), yUndoPlugin()));
  const managerOf = ({ state }: EditorView) => yUndoPluginKey.getState(state)?.undoManager;
  for (const view of views) Object.assign(managerOf(view) ?? {}, { captureTimeout: Infinity });
  return {
    views, undo: undoCommand, redo: redoCommand,
    pause: (view) => managerOf(view)?.stopCapturing(),
    sync() {
      // An editor may answer a change with a repair, which the second pass delivers.
      for (let pass = 0; pass < 2; pass++) {
        const all = new Y.Doc();
        for (const doc of docs) Y.applyUpdate(all, Y.encodeStateAsUpdate(doc));
        for (const doc of docs) Y.applyUpdate(doc, Y.encodeStateAsUpdate(all));
      }
    },
    close() {
      for (const view of views) view.destroy();
      return Promise.resolve();
    },
  };
}
