/** What tests and `npm run fixtures` share for the data of wiki-app.ts. */
import '../../features/text/dom.js';
import * as sdk from '@oxbow/sdk/node';
import * as text from '@oxbow/sdk/text';
import * as prosemirror from '@oxbow/sdk/text/prosemirror';
import * as workspaces from '@oxbow/sdk/workspaces';
import { EditorState } from 'prosemirror-state';
import { EditorView } from 'prosemirror-view';
import type { ServerOptions } from '../../../packages/server/src/index.js';
import { schema } from '../../features/text/schema.js';
import { decided } from './decided.js';
import { wiki } from './wiki-app.js';

/** The parts of today's SDK that the `client.mjs` of a released build has, too. */
export const today = { ...sdk, ...text, ...prosemirror, ...workspaces, wiki };

export type Pages = sdk.Space<typeof wiki>;

export const WIKI_SERVER: Pick<ServerOptions, 'app' | 'auth'> = {
  app: wiki,
  auth: { authorize: (user = '') => ({ user, spaces: workspaces.workspaceRights(user) }) },
};

/** What a device shows: the order of the pages, a rich text as JSON, and a plain text. */
export interface Shown {
  readonly order: readonly string[];
  readonly rich: unknown;
  readonly plain: string | undefined;
}

/** The contents of `wiki.json`: what the build has made up, and what its own devices showed. */
export interface WikiFacts {
  readonly writtenAt: number;
  readonly workspace: string;
  readonly codes: Readonly<Record<'open' | 'used', string>>;
  readonly onServer: Shown;
  /** Bob's device, with the edits that he has made offline. */
  readonly withWaitingEdits: Shown;
  /** Every device, after Bob has sent these edits. */
  readonly merged: Shown;
}

/** The token is the name of the user. */
export function signIn(
  urls: readonly string[], user: string, { of = today, storage = of.memory(), offline = false }: {
    readonly of?: typeof today; readonly storage?: sdk.Storage; readonly offline?: boolean;
  } = {},
): Promise<sdk.Replica<typeof wiki>> {
  return of.openReplica({
    app: of.wiki, user, storage, offline, fallbackToMemory: false, sync: [of.server(urls, { token: user })],
  });
}

export function shownBy(pages: Pages, of = today): Shown {
  const rich = of.openText(pages, 'write', 'rich');
  const doc: unknown = JSON.parse(JSON.stringify(of.docOf(rich, schema)));
  rich.close();
  return pages.query((tx) => ({
    order: tx.page.index('byRank').all().map(({ id }) => id), rich: doc, plain: of.textOf(tx.body, 'plain'),
  }));
}

/** Opens the rich text in an editor, lets `change` work in it, and closes it again. */
export async function editRich(pages: Pages, change: (view: EditorView) => void, of = today): Promise<void> {
  const rich = of.openText(pages, 'write', 'rich');
  const state = EditorState.create({ schema, plugins: [of.proseMirrorText(rich)] });
  const view = new EditorView(document.createElement('div'), { state });
  // The binding fills the editor in a microtask.
  await Promise.resolve();
  change(view);
  view.destroy();
  rich.close();
}

/** Where these words begin and end in the editor. */
export function rangeOf({ state }: EditorView, words: string): [from: number, to: number] {
  const starts: number[] = [];
  state.doc.descendants((node, position) => {
    if (node.text?.includes(words) === true) starts.push(position + node.text.indexOf(words));
  });
  const [from] = starts;
  if (from === undefined) throw new Error(`The editor does not show '${words}'.`);
  return [from, from + words.length];
}

/** Resolves when the device has sent all its updates, and has all commits of the server. */
export async function synced(pages: Pages): Promise<void> {
  const last = pages.pending().at(-1)?.receipt;
  if (last !== undefined) await decided(last);
  await pages.read(() => undefined, { timeoutMs: 60_000 });
}
