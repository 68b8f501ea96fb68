/** A page with one editor on a shared text: `?user=ann&editor=rich&space=a&server=ws://…`. */
import { history as codeHistory, historyKeymap } from '@codemirror/commands';
import { EditorView as CodeView, keymap as codeKeymap } from '@codemirror/view';
import { indexedDb, openReplica, server, tabs } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { bindTextarea, openText } from '@oxbow/sdk/text';
import { codeMirrorText } from '@oxbow/sdk/text/codemirror';
import { proseMirrorText } from '@oxbow/sdk/text/prosemirror';
import { baseKeymap, toggleMark } from 'prosemirror-commands';
import { history, redo, undo } from 'prosemirror-history';
import { keymap } from 'prosemirror-keymap';
import { EditorState, TextSelection } from 'prosemirror-state';
import { EditorView } from 'prosemirror-view';
import { notes } from '../../features/text/notes-app.js';
import { schema } from '../../features/text/schema.js';

const { user = '', editor, space: name = '', server: url = '' } = Object.fromEntries(new URLSearchParams(location.search));
const reports: string[] = [];
const replica = await openReplica({
  app: notes, user, storage: indexedDb(user), sync: [server(url, { token: `dev:${user}` }), tabs()],
  offline: sessionStorage.getItem('offline') !== null, onReport: ({ message }) => reports.push(message),
});
const space = await replica.open(name, { wait: false });
const text = openText(space, 'write', 'n', { cursors: true });
addEventListener('error', ({ message }) => reports.push(message));

interface Shown {
  content(): string;
  /** Selects the first such words, or with `isBehind` puts the cursor behind them. */
  select(words: string, isBehind?: boolean): void;
  selected(): string;
}

function rich(): Shown {
  const keys = keymap({ ...baseKeymap, 'Mod-z': undo, 'Mod-y': redo, 'Mod-b': toggleMark(schema.mark('strong').type) });
  const plugins = [history({ newGroupDelay: 3_600_000 }), keys, proseMirrorText(text, { files: files(space) })];
  const view = new EditorView(document.body, { state: EditorState.create({ schema, plugins }), attributes: { style: 'white-space:pre-wrap' } });
  view.focus();
  return {
    content: () => (view.state.doc.check(), view.state.doc.toString()),
    select: (words, isBehind) => view.state.doc.descendants((node, pos) => {
      const at = node.text?.indexOf(words) ?? -1;
      const [from, to] = [pos + at, pos + at + words.length];
      if (at >= 0) view.dispatch(view.state.tr.setSelection(TextSelection.create(view.state.doc, isBehind ? to : from, to)));
    }),
    selected: () => view.state.doc.textBetween(view.state.selection.from, view.state.selection.to),
  };
}

function plain(value: () => string, select: (from: number, to: number) => void, selected: () => string): Shown {
  return {
    content: value, selected,
    select: (words, isBehind) => select(value().indexOf(words) + (isBehind ? words.length : 0), value().indexOf(words) + words.length),
  };
}

function code(): Shown {
  const view = new CodeView({ parent: document.body, extensions: [codeHistory(), codeKeymap.of(historyKeymap), codeMirrorText(text)] });
  view.focus();
  return plain(
    () => view.state.doc.toString(), (anchor, head) => view.dispatch({ selection: { anchor, head } }),
    () => view.state.sliceDoc(view.state.selection.main.from, view.state.selection.main.to),
  );
}

function textarea(): Shown {
  const element = document.body.appendChild(document.createElement('textarea'));
  bindTextarea(text, element);
  element.focus();
  return plain(() => element.value, (from, to) => element.setSelectionRange(from, to), () => element.value.slice(element.selectionStart, element.selectionEnd));
}

const page = {
  ...(editor === 'rich' ? rich() : editor === 'code' ? code() : textarea()), reports, text, space,
  setOnline(isOnline: boolean): void {
    if (isOnline) sessionStorage.removeItem('offline');
    else sessionStorage.setItem('offline', '');
    replica[isOnline ? 'goOnline' : 'goOffline']();
  },
};
export type TextPage = typeof page;
Object.assign(globalThis, { page });
