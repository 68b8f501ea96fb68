// @vitest-environment happy-dom
/** Hooks whose space is closed under them. An error in a render would fail `show`. */
import { createElement } from 'react';
import { expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { files } from '../entries/files.js';
import { defineApp, memory, mutation, openReplica, table, unchecked, type Space } from '../index.js';
import {
  useAcross, useConflicts, useFile, useHealth, useLive, usePending, usePresence, useRight,
} from './index.js';
import { newPage, probe, settled } from './testing/page.js';

const app = defineApp({
  name: 'notes', version: 1, files: {}, presence: z.string(),
  tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.note.put({ id }) }) },
});
const NOWHERE = `oxfile:1:${'0'.repeat(64)}`;

async function opened() {
  const replica = await openReplica({ app, storage: memory(), offline: true });
  onTestFinished(() => replica.close({ discard: true }));
  const team = await replica.open('team');
  team.mutate.put('a');
  const page = newPage();
  onTestFinished(() => page.unmount());
  return { replica, team, page };
}

function useAll({ space, id = 'a' }: { space: Space<typeof app>; id?: string }) {
  useRight(space);
  useHealth(space);
  return {
    inline: useLive(space, (tx) => tx.note.all().length),
    has: useLive(space, (tx) => tx.note.has(id), [id]),
    lists: [usePending(space).length, useConflicts(space).length, usePresence(space, id).total],
    file: useFile(files(space), NOWHERE).state?.server,
  };
}

it('a component keeps its results when its space is closed, but not for other deps', async () => {
  const { team, page } = await opened();
  const { seen, element } = probe(useAll);
  await page.show(element({ space: team }));
  expect(seen.at(-1)).toEqual({ inline: 1, has: true, lists: [1, 0, 0], file: 'missing' });
  team.close();
  await page.show(element({ space: team }));
  expect(seen.at(-1)).toEqual({ inline: 1, has: true, lists: [0, 0, 0], file: undefined });
  await page.show(element({ space: team, id: 'b' }));
  expect(seen.at(-1)).toMatchObject({ inline: 1, has: false });
});

it('a component that comes after the close sees no rows', async () => {
  const { replica, team, page } = await opened();
  const [names, across] = [team.live(() => ['team']), replica.across(['team'])];
  across.close();
  team.close();
  const { seen, element } = probe(() => ({
    ...useAll({ space: team }),
    across: useLive(across, (tx) => tx.in('team').note.all(), []),
    names: useAcross(replica, names).names,
  }));
  await page.show(element({}));
  expect(seen.at(-1)).toEqual({ inline: 0, has: false, lists: [0, 0, 0], file: undefined, across: [], names: [] });
});

it('a component of a space that leaves useAcross goes, and the page stays', async () => {
  const { replica, team, page } = await opened();
  team.close();
  const Detail = ({ space }: { space: Space<typeof app> }) => useLive(space, (tx) => tx.note.get('a')?.id);
  function Page({ names }: { names: string[] }) {
    const all = useAcross(replica, names);
    const isThere = useLive(all, (tx) => tx.note.has('a'), []);
    return ['page:', isThere && createElement(Detail, { key: 'detail', space: all.spaceOf('note', 'a') })];
  }
  for (const [names, text] of [[['team'], 'page:a'], [[], 'page:']] as const) {
    await page.show(createElement(Page, { names: [...names] }));
    await expect.poll(async () => {
      await settled(() => new Promise((done) => setTimeout(done, 10)));
      return page.text();
    }, { interval: 1 }).toBe(text);
  }
});

it('useFile shows a text that is no id as a file that cannot be had', async () => {
  const { team, page } = await opened();
  const { seen, element } = probe(() => useFile(files(team), 'photo.png'));
  await page.show(element({}));
  expect(seen.at(-1)).toMatchObject({ url: undefined, state: undefined, error: { code: 'bad-argument' } });
});

it('a cleanup can take the tab off the list after the space or the replica was closed', async () => {
  const { replica, team } = await opened();
  const other = await replica.open('other');
  for (const { presence } of [team, other]) presence.set('here');
  team.close();
  team.presence.set(undefined);
  expect(() => team.presence.set('back')).toThrow(expect.objectContaining({ code: 'space-not-open' }));
  await replica.close({ discard: true });
  other.presence.set(undefined);
  expect(() => other.presence.set('back')).toThrow(expect.objectContaining({ code: 'replica-closed' }));
});
