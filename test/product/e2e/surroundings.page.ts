/** The script of surroundings.browser.long.test.ts, for a page and an extension's worker. */
import { defineApp, defineClient, mutation, table, unchecked } from '@oxbow/sdk';
import { httpQuery } from '@oxbow/sdk/calls';
import { files } from '@oxbow/sdk/files';
import { clearDevice } from '@oxbow/sdk/pages';
import { query } from '@oxbow/sdk/queries';

export const app = defineApp({
  name: 'notes', version: 1, files: {}, tables: { note: table<{ id: string }>()({ key: 'id' }) },
  mutations: { note: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.note.put({ id }, { overwrite: true }) }) },
  queries: { count: query({ description: 'Counts the notes.', run: (tx) => tx.note.all().length }) },
});

const PIXEL = 'R0lGODlhAQABAAAAACH5BAEKAAEALAAAAAABAAEAAAICTAEAOw==';

/** Commits a note and uploads an image. */
async function work(url: string) {
  const client = defineClient({ app, url, token: (user) => user, onReport: () => undefined });
  const team = await (await client.open('ann')).open('team');
  await team.mutate.note('first').until('decided');
  const image = await files(team).add(Uint8Array.from(atob(PIXEL), (char) => char.charCodeAt(0)));
  await files(team).stored(image);
  return { client, team, image, via: team.health.links[0]?.via };
}

export const scene = { app, defineClient, httpQuery, files, clearDevice, work };
Object.assign(globalThis, { scene });
