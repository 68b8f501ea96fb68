/**
 * Today's code opens the workspaces, ranks and texts that released builds have stored, and the
 * last release's client goes on with them beside today's.
 */
// The editors need `globalThis.document`, so this file has a process of its own.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineApp, mutation, unchecked } from '@oxbow/sdk';
import { cleanText, textTable, type TextRow } from '@oxbow/sdk/text';
import { splitBlock } from 'prosemirror-commands';
import { TextSelection } from 'prosemirror-state';
import type { EditorView } from 'prosemirror-view';
import { describe, expect, test } from 'vitest';
import { schema } from '../../features/text/schema.js';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { clientsFor, isBefore, LAST_RELEASE, pathIn, releasedSdk } from './builds.js';
import { decided } from './decided.js';
import { startNode } from './servers.js';
import { editRich, rangeOf, shownBy, signIn, synced, today, WIKI_SERVER, type WikiFacts } from './wiki.js';

const MERGED_BLOCKS = 'doc(paragraph("ONE!"), paragraph("NEW?"), paragraph, heading("SIX"))';

describe.each(buildsWith('wiki.json'))('the wiki that build %s stored:', (build) => {
  async function withServer() {
    const scene = new Scene(build).soonAfter();
    const facts = JSON.parse(readFileSync(scene.stored('wiki.json'), 'utf8')) as WikiFacts;
    const folder = scene.unpack('wiki.gz');
    const { urls } = await scene.running(startNode(join(folder, 'node'), {}, undefined, WIKI_SERVER));
    const released = await releasedSdk<typeof today>();
    const as = async (user: string, options?: Parameters<typeof signIn>[2]) => {
      const replica = await scene.running(signIn(urls, user, options));
      return { replica, pages: () => replica.open(today.workspaceSpace(facts.workspace, 'pages')) };
    };
    return { as, facts, released, bobsStore: join(folder, 'bob') };
  }

  describe.each(clientsFor(build))('%s', (_, isReleased) => {
    test('shows the stored texts and ranks, and commits the edits that wait on a device', async () => {
      const { as, facts, released, bobsStore } = await withServer();
      const of = isReleased ? released : today;
      const annsPages = await (await as('ann', { of })).pages();
      await synced(annsPages);
      expect(shownBy(annsPages, of)).toEqual(facts.onServer);

      const bob = await as('bob', { of, storage: of.file(bobsStore), offline: true });
      const bobsPages = await bob.pages();
      expect(shownBy(bobsPages, of)).toEqual(facts.withWaitingEdits);
      bob.replica.goOnline();
      for (const pages of [bobsPages, annsPages]) {
        await synced(pages);
        expect(shownBy(pages, of)).toEqual(facts.merged);
      }
      expect(bobsPages.conflicts).toEqual([]);
    });

    test('joins by the open invitation, and not by the used one', async () => {
      const { as, facts, released } = await withServer();
      const of = isReleased ? released : today;
      const cem = await as('cem', { of });
      const home = await cem.replica.open(of.homeSpace('cem'));
      const accept = (code: string) => decided(of.acceptInvitation(home, { code, memberName: 'Cem' }).receipt);
      expect(await accept(facts.codes.used)).toMatchObject({ kind: 'rejected', code: 'forbidden' });
      expect(await accept(facts.codes.open)).toEqual({ kind: 'applied' });
      const pages = await cem.pages();
      await synced(pages);
      await expect.poll(() => pages.right, WAIT).toBe('r');
      expect(shownBy(pages, of)).toEqual(facts.onServer);
    });
  });

  if (build !== LAST_RELEASE) return;

  test('a client of that build shows words that today\'s client has deleted and restored, and edits them', async () => {
    const { as, facts, released } = await withServer();
    const [oldPages, freshPages] = [await (await as('ann', { of: released })).pages(), await (await as('bob')).pages()];
    for (const pages of [oldPages, freshPages]) await synced(pages);
    const [old, fresh] = [released.openText(oldPages, 'write', 'rich'), today.openText(freshPages, 'write', 'rich')];
    const [version, words] = [fresh.content(), old.toString()];
    for (const [edit, shown] of [[() => fresh.splice(1, fresh.length - 1), '\n'], [() => fresh.restore(version), words]] as const) {
      edit();
      fresh.flush();
      await expect.poll(() => old.toString(), WAIT).toBe(shown);
    }
    await editRich(oldPages, (view) => view.dispatch(view.state.tr.insertText('old ', rangeOf(view, 'beans')[0])), released);
    for (const pages of [oldPages, freshPages]) await synced(pages);
    expect(JSON.stringify(shownBy(freshPages).rich)).toBe(JSON.stringify(facts.onServer.rich).replace('the beans', 'the old beans'));
  });

  test('a client of that build and today\'s client edit one text and one list at the same time', async () => {
    const { as, facts, released } = await withServer();
    const [old, fresh] = [await as('ann', { of: released }), await as('bob')];
    const [oldPages, freshPages] = [await old.pages(), await fresh.pages()];
    for (const pages of [oldPages, freshPages]) await synced(pages);
    for (const { replica } of [old, fresh]) replica.goOffline();

    await editRich(oldPages, (view) => view.dispatch(view.state.tr.insertText('old ', rangeOf(view, 'beans')[0])), released);
    oldPages.mutate.placePage({ id: 'old', after: 'page-20' });
    await editRich(freshPages, (view) => view.dispatch(view.state.tr.insertText('Then ', rangeOf(view, 'Sow')[0])));
    freshPages.mutate.placePage({ id: 'fresh', after: 'page-10' });
    for (const { replica } of [old, fresh]) replica.goOnline();
    for (const pages of [oldPages, freshPages, oldPages]) await synced(pages);

    const expected = {
      ...facts.onServer,
      order: facts.onServer.order.flatMap((id) => ({ 'page-20': [id, 'old'], 'page-10': [id, 'fresh'] })[id] ?? [id]),
      rich: JSON.parse(JSON.stringify(facts.onServer.rich).replace('Sow the beans', 'Then Sow the old beans')) as unknown,
    };
    expect([shownBy(oldPages, released), shownBy(freshPages)]).toEqual([expected, expected]);
  });

  test.each([['that build', true], ['today', false]])('blocks of that build and of today merge if the page of %s syncs first', async (_, isOldFirst) => {
    const { as, released } = await withServer();
    const [old, fresh] = [await as('ann', { of: released }), await as('bob')];
    const [oldPages, freshPages] = [await old.pages(), await fresh.pages()];
    for (const pages of [oldPages, freshPages]) await synced(pages);
    await editRich(oldPages, ({ state, dispatch }) => dispatch(state.tr.replaceWith(0, state.doc.content.size,
      ['ONE', 'TWO', 'SIX'].map((words) => schema.node('paragraph', null, schema.text(words))))), released);
    for (const pages of [oldPages, freshPages]) await synced(pages);
    for (const { replica } of [old, fresh]) replica.goOffline();

    await editRich(oldPages, (view) => {
      view.dispatch(view.state.tr.insertText('!', rangeOf(view, 'ONE')[1]));
      view.dispatch(view.state.tr.setBlockType(...rangeOf(view, 'SIX'), schema.node('heading').type));
    }, released);
    await editRich(freshPages, rearrangeBlocks);
    const turns = [{ ...old, pages: oldPages }, { ...fresh, pages: freshPages }];
    for (const { replica, pages } of isOldFirst ? turns : turns.toReversed()) {
      replica.goOnline();
      await synced(pages);
    }
    for (const pages of [oldPages, freshPages]) await synced(pages);
    // The old page goes on in rows that today's code has written.
    await editRich(oldPages, (view) => view.dispatch(view.state.tr.insertText('?', rangeOf(view, 'NEW')[1])), released);
    for (const pages of [oldPages, freshPages]) await synced(pages);
    const docs = [shownBy(oldPages, released), shownBy(freshPages)].map(({ rich }) => schema.nodeFromJSON(rich).toString());
    expect(docs).toEqual(Array(2).fill(MERGED_BLOCKS));
  });
});

// The server has the paragraphs ONE, TWO and SIX. Ann's store has a pending edit, which adds a `!`
// to the first one and makes the last one a heading.
describe.each(buildsWith('wiki-blocks.gz'))('blocks that build %s has left in a store merge with today\'s', (build) => {
  test.each(['ann', 'bob'])('if %s syncs first', async (first) => {
    const scene = new Scene(build).soonAfter();
    const facts: WikiFacts = JSON.parse(readFileSync(scene.stored('wiki.json'), 'utf8'));
    const folder = scene.unpack('wiki-blocks.gz');
    const { urls } = await scene.running(startNode(join(folder, 'node'), {}, undefined, WIKI_SERVER));
    const ann = await scene.running(signIn(urls, 'ann', { storage: today.file(join(folder, 'ann')), offline: true }));
    const bob = await scene.running(signIn(urls, 'bob'));
    const name = today.workspaceSpace(facts.workspace, 'pages');
    const annsPages = await ann.open(name);
    const bobsPages = await bob.open(name);
    expect(annsPages.pending()).toHaveLength(1);
    await synced(bobsPages);
    bob.goOffline();
    await editRich(bobsPages, rearrangeBlocks);

    for (const replica of first === 'ann' ? [ann, bob] : [bob, ann]) {
      replica.goOnline();
      await synced(await replica.open(name));
    }
    await synced(annsPages);
    await editRich(annsPages, (view) => view.dispatch(view.state.tr.insertText('?', rangeOf(view, 'NEW')[1])));

    for (const pages of [annsPages, bobsPages]) {
      await synced(pages);
      expect(schema.nodeFromJSON(shownBy(pages).rich).toString()).toBe(MERGED_BLOCKS);
    }
  });
});

test.each(buildsWith('wiki-deleted-link.json'))('`cleanText` removes a deleted link from the rows that build %s has written, and nothing else', async (build) => {
  const rows: TextRow[] = JSON.parse(readFileSync(pathIn(build, 'wiki-deleted-link.json'), 'utf8'));
  const app = defineApp({
    name: 'cleaning', version: 1, tables: { body: textTable() },
    mutations: {
      load: mutation({ args: unchecked<readonly TextRow[]>(), apply: (tx, all) => all.forEach((row) => tx.body.put(row)) }),
      clean: mutation({ args: unchecked<string>(), apply: (tx, id) => void expect(cleanText(tx.body, id)).toBe(true) }),
    },
  });
  const replica = await today.openReplica({ app, storage: today.memory() });
  const space = await replica.open('copy');
  space.mutate.load(rows);
  expect(space.mutate.clean('rich').outcome).toEqual({ kind: 'applied' });
  const cleaned = space.query((tx) => tx.body.all());
  await replica.close({ discard: true });
  // Later clients remove the link themselves.
  expect([rows, cleaned].map((all) => JSON.stringify(all).includes('secret'))).toEqual([isBefore('0.5.0', build), false]);
  const isDeleted = ({ parts }: TextRow): boolean => parts.every((part) => typeof part === 'number');
  expect(cleaned).toEqual(rows.map((row) => (isDeleted(row) ? { ...row, marks: undefined } : row)));
});

/** Deletes the paragraph TWO, adds NEW after ONE, and presses Enter in front of SIX. */
function rearrangeBlocks(view: EditorView): void {
  const [from, to] = rangeOf(view, 'TWO');
  view.dispatch(view.state.tr.delete(from - 1, to + 1));
  pressEnter(view, rangeOf(view, 'ONE')[1]);
  view.dispatch(view.state.tr.insertText('NEW'));
  pressEnter(view, rangeOf(view, 'SIX')[0]);
}

function pressEnter(view: EditorView, at: number): void {
  view.dispatch(view.state.tr.setSelection(TextSelection.create(view.state.doc, at)));
  splitBlock(view.state, view.dispatch);
}
