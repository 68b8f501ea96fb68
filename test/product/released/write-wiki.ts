/**
 * The part of `npm run fixtures` that uses wiki-app.ts: a workspace with an open invitation, ranks,
 * and a rich and a plain text, for which a device has edits that the server has not seen.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { file } from '@oxbow/sdk/node';
import { openText } from '@oxbow/sdk/text';
import { acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { joinBackward } from 'prosemirror-commands';
import type { Node } from 'prosemirror-model';
import { sinkListItem, splitListItem } from 'prosemirror-schema-list';
import { TextSelection, type Command } from 'prosemirror-state';
import { schema } from '../../features/text/schema.js';
import { packFolder } from './packed-folder.js';
import { startNode } from './servers.js';
import { editRich, rangeOf, shownBy, signIn, synced, WIKI_SERVER, type Pages, type WikiFacts } from './wiki.js';

/** `folder` is for temporary files. */
export async function writeWiki(folder: string, into: string): Promise<void> {
  const [data, store] = [join(folder, 'wiki', 'node'), join(folder, 'wiki', 'bob')];
  const node = await startNode(data, {}, undefined, WIKI_SERVER);
  const ann = await signIn(node.urls, 'ann');
  const founded = foundWorkspace(await ann.open(homeSpace('ann')), { name: 'Garden', memberName: 'Ann' });
  await founded.receipt.until('decided');
  const workspace = founded.id;
  const members = await ann.open(workspaceSpace(workspace));
  await synced(members);
  const [used, open] = [createInvitation(members, 'member'), createInvitation(members, 'viewer')];
  await open.receipt.until('decided');
  const annsPages = await ann.open(workspaceSpace(workspace, 'pages'));
  await fill(annsPages);

  const bob = await signIn(node.urls, 'bob', { storage: file(store) });
  await acceptInvitation(await bob.open(homeSpace('bob')), { code: used.code, memberName: 'Bob' }).receipt.until('decided');
  const bobsPages = await bob.open(workspaceSpace(workspace, 'pages'));
  await synced(bobsPages);
  bob.goOffline();
  await editOffline(bobsPages);
  const withWaitingEdits = shownBy(bobsPages);

  await editRich(annsPages, (view) => view.dispatch(view.state.tr.insertText('first ', rangeOf(view, 'Dig')[0])));
  await synced(annsPages);
  const onServer = shownBy(annsPages);
  for (const one of [ann, bob, node]) await one.close({ discard: true });
  packFolder(join(folder, 'wiki'), join(into, 'wiki.gz'));

  const facts: WikiFacts = {
    writtenAt: Date.now(), workspace, codes: { open: open.code, used: used.code },
    onServer, withWaitingEdits, merged: await merge(data, store, workspace),
  };
  writeFileSync(join(into, 'wiki.json'), `${JSON.stringify(facts)}\n`);
}

const node = (type: string, ...content: readonly (Node | string)[]): Node =>
  schema.node(type, null, content.map((one) => (typeof one === 'string' ? schema.text(one) : one)));

const link = (words: string, href: string): Node => schema.text(words, [schema.mark('link', { href })]);

async function fill(pages: Pages): Promise<void> {
  for (const id of ['rich', 'plain', 'last']) pages.mutate.placePage({ id });
  // So many pages at one place make their ranks long, and then `place` spreads them out.
  for (let number = 0; number < 40; number++) pages.mutate.placePage({ id: `page-${number}`, after: 'rich' });

  const plain = openText(pages, 'write', 'plain');
  plain.splice(0, 0, 'Buy seeds 🌱\nand old gloves');
  plain.flush();
  plain.splice(17, 4);
  plain.close();

  const row = (...cells: readonly string[]): Node =>
    node('table_row', ...cells.map((words) => node('table_cell', node('paragraph', words))));
  await editRich(pages, (view) => view.dispatch(view.state.tr.replaceWith(0, view.state.doc.content.size, [
    schema.node('heading', { level: 2 }, schema.text('The plan')),
    node('paragraph', 'Ask ', link('the council', '/council'), ' or ', link('the neighbour', '/deleted'), ' about it.'),
    node('bullet_list', ...['Dig the beds', 'Sow the beans'].map((words) => node('list_item', node('paragraph', words)))),
    node('table', row('Crop', 'Rows'), row('Beans', '12')),
    node('paragraph', 'A sketch: ', schema.node('image', { src: '/sketch.png' }), schema.text(' Not final.', [schema.mark('em')])),
  ])));
  await editRich(pages, (view) => view.dispatch(view.state.tr.delete(rangeOf(view, ' or ')[0], rangeOf(view, 'the neighbour')[1])));
  await synced(pages);
}

/** Makes each kind of edit: it inserts, deletes, formats, splits a block and changes its type. */
async function editOffline(pages: Pages): Promise<void> {
  pages.mutate.placePage({ id: 'last', after: null });
  const plain = openText(pages, 'write', 'plain');
  plain.splice(4, 0, 'more ');
  plain.close();
  await editRich(pages, (view) => {
    view.dispatch(view.state.tr.insertText(' deep', rangeOf(view, 'the beds')[1]));
    view.dispatch(view.state.tr.addMark(...rangeOf(view, 'Sow'), schema.mark('strong')));
  });
  await editRich(pages, (view) => {
    view.dispatch(view.state.tr.delete(...rangeOf(view, ' about it')));
    view.dispatch(view.state.tr.split(rangeOf(view, ' Not final')[0]));
    view.dispatch(view.state.tr.setNodeAttribute(0, 'level', 1));
  });
  await editBlocks(pages);
  await pages.pending().at(-1)?.receipt?.until('saved');
}

/** Splits and nests items of a list, joins two blocks, and deletes a block and restores it. */
async function editBlocks(pages: Pages): Promise<void> {
  const runBefore = (words: string, command: Command): Promise<void> => editRich(pages, (view) => {
    view.dispatch(view.state.tr.setSelection(TextSelection.create(view.state.doc, rangeOf(view, words)[0])));
    if (!command(view.state, view.dispatch)) throw new Error(`The command does nothing before '${words}'.`);
  });
  const item = node('list_item', node('paragraph')).type;
  await runBefore('the beans', splitListItem(item));
  await runBefore('the beans', sinkListItem(item));
  await runBefore('Ask', joinBackward);

  const rich = openText(pages, 'write', 'rich');
  const version = rich.content();
  await editRich(pages, (view) => {
    const [from, to] = rangeOf(view, ' Not final.');
    view.dispatch(view.state.tr.delete(from - 1, to + 1));
  });
  rich.restore(version);
  rich.close();
}

async function merge(data: string, store: string, workspace: string): Promise<WikiFacts['merged']> {
  const server = await startNode(data, {}, undefined, WIKI_SERVER);
  const bob = await signIn(server.urls, 'bob', { storage: file(store) });
  const pages = await bob.open(workspaceSpace(workspace, 'pages'));
  await synced(pages);
  const merged = shownBy(pages);
  for (const one of [bob, server]) await one.close({ discard: true });
  return merged;
}
