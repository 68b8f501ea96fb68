/** What developers do while Vite runs with the plugin. The clients are replicas in Node. */
import { readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { defineApp, memory, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk/node';
import { oxbow } from '@oxbow/server/vite';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../shared/bench/free-ports.js';
import { appSource, askMark, backendSource, markSource, mustPassFiles, newProject, newVite, startVite } from './project.js';

const write = { args: unchecked<{ id: string }>() };
/** The app of a page that is ahead of the server: it also has `pin`. */
const app = defineApp({
  name: 'notes',
  version: 1,
  tables: { note: table<{ id: string; text: string }>()({ key: 'id' }) },
  mutations: {
    add: mutation({ ...write, apply: (tx, { id }) => tx.note.put({ id, text: 'guess' }, { overwrite: true }) }),
    pin: mutation({ ...write, apply: (tx, { id }) => tx.note.put({ id, text: 'guess' }, { overwrite: true }) }),
  },
});

async function client(url: string) {
  const replica = await openReplica({
    app, storage: memory(), sync: [server(url, { token: 'dev:ann' })], onReport: () => undefined,
  });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open('home');
  const run = (name: 'add' | 'pin', id: string) => space.mutate[name]({ id }).until('decided');
  const notes = () => space.query((tx) => tx.note.all());
  return { run, notes };
}

async function started() {
  const project = newProject();
  const dev = await startVite(project.root);
  const ann = await client(dev.sync);
  await ann.run('add', 'a');
  /** Saves a file, and waits until the terminal shows the text. */
  async function saveAndSee(name: string, source: string, text: string): Promise<string> {
    dev.printed.length = 0;
    project.save(name, source);
    await expect.poll(() => dev.printed.join('\n')).toContain(text);
    return dev.printed.join('\n');
  }
  return { ...project, ...dev, ...ann, saveAndSee };
}

const APPLIED = { kind: 'applied' };

test('an update that is sent right after a save runs with the saved code', async () => {
  const { save, run, notes, saveAndSee } = await started();
  save('app.ts', appSource({ names: ['add', 'pin'] }));
  expect(await run('pin', 'b')).toEqual(APPLIED);

  save('mark.ts', markSource('second'));
  save('mark.ts', markSource('third'));
  await run('add', 'c');
  expect(notes().map(({ text }) => text)).toEqual(['first', 'first', 'third']);

  await saveAndSee('app.ts', appSource({ names: ['pin'] }), "The mutation 'add' is gone");
  expect(await run('add', 'd')).toMatchObject({ kind: 'rejected', code: 'mutation-unknown' });
});

test('a backend ends and starts again at each change, and its mistakes stop no page', async () => {
  const { root, save } = newProject();
  save('backend.ts', backendSource('one'));
  const auth = { authorize: (token?: string) => (token === 'dev:ann' ? { user: 'ann', spaces: ['home'] } : undefined) };
  const { sync, plugin, printed } = await startVite(root, { backend: 'backend.ts', auth });
  const { run, notes } = await client(sync);
  const ids = () => notes().map(({ id }) => id);
  await expect.poll(ids).toEqual(['one starts with first']);

  const first = plugin.api.server;
  for (const [source, message] of [
    ['export default (;', `${join(root, 'backend.ts')}:1:17`],
    ['export const backend = 1;', 'must export a function as default'],
    ['export default () => { throw new Error("no mail server"); };', 'The backend has failed: no mail server'],
  ] as const) {
    save('backend.ts', source);
    await expect.poll(() => printed.join('\n')).toContain(message);
  }
  expect(await run('add', 'a')).toEqual(APPLIED);
  save('backend.ts', backendSource('two'));
  await expect.poll(ids).toContain('two starts with first');
  expect(plugin.api.server).toBe(first);

  save('mark.ts', markSource('second'));
  await expect.poll(ids).toEqual([
    'a', 'one ends with first', 'one starts with first', 'two ends with first', 'two starts with first', 'two starts with second',
  ]);
});

test('a call over HTTP waits for the saved code, or is told of its mistake', async () => {
  const { root, save } = newProject();
  const { sync } = await startVite(root, { calls: true });
  save('mark.ts', 'export const mark = ;');
  expect(await askMark(sync)).toMatchObject({ code: 'app-invalid' });
  save('mark.ts', markSource('second'));
  expect(await askMark(sync)).toMatchObject({ value: ['second'] });
});

test('in middleware mode the plugin serves on its own port, where calls wait for saved code too', async () => {
  const { root, save } = newProject();
  const port = await freePort();
  await newVite(root, { port, calls: true }, { server: { middlewareMode: true, ws: false } });
  const url = `ws://127.0.0.1:${port}/sync`;
  expect(await askMark(url)).toMatchObject({ value: ['first'] });
  expect(await (await client(url)).run('add', 'a')).toEqual(APPLIED);
  save('mark.ts', markSource('second'));
  expect(await askMark(url)).toMatchObject({ value: ['second'] });
});

test("the plugin does nothing in React Router's second Vite, which never configures it", async () => {
  const plugin = oxbow({ app: 'app.ts' });
  delete plugin.configureServer;
  await startVite(newProject().root, {}, { plugins: [plugin] });
  expect(plugin.api.server).toBeUndefined();
});

test('the connection of a caller outlives a restart, because its next call may be on the way', async () => {
  const { root, save } = newProject();
  const port = await freePort();
  const { plugin } = await startVite(root, { port, calls: true });
  const socket = connect(port, '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  let received = '';
  socket.on('data', (bytes) => { received += bytes; });
  const body = '{"spaces":["home"]}';
  const call = [
    'POST /sync/query/mark HTTP/1.1', 'Host: localhost', 'Authorization: Bearer dev:ann',
    'Content-Type: application/json', `Content-Length: ${body.length}`, '', body,
  ].join('\r\n');
  socket.write(call);
  await expect.poll(() => received).toContain('first');

  const first = plugin.api.server;
  save('mark.ts', markSource('second'));
  await expect.poll(() => [undefined, first].includes(plugin.api.server)).toBe(false);
  expect(socket.readyState).toBe('open');
  socket.write(call);
  await expect.poll(() => received).toContain('second');
});

test('files go through Vite, and the routes for operators do not', async () => {
  const { sync, page } = await startVite(newProject().root);
  await mustPassFiles(sync);
  expect((await fetch(`${page}/metrics`)).status).toBe(404);
});

test('each mistake is shown with its place, and updates wait until it is corrected', async () => {
  const { root, save, run, saveAndSee, plugin } = await started();
  await saveAndSee('mark.ts', '\nexport const mark = ;', `${join(root, 'mark.ts')}:2:21`);
  const waiting = run('pin', 'b');
  expect(plugin.api.server).toBeUndefined();
  expect(await saveAndSee('mark.ts', "\n\nthrow new Error('oops');\nexport const mark = '';", 'oops'))
    .toContain(`${join(root, 'mark.ts')}:3:`);
  await saveAndSee('mark.ts', "export { mark } from './later/mark';", 'Could not resolve "./later/mark"');
  save('app.ts', appSource({ version: 0 }));
  await saveAndSee('later/mark.ts', markSource('later'), 'the version of the app must be a positive integer');
  await saveAndSee('app.ts', 'export default 1;', 'it must export what defineApp returns');
  save('app.ts', appSource({ names: ['add', 'pin'] }));
  expect(await waiting).toEqual(APPLIED);
  expect(plugin.api.server).toBeDefined();
});

test('a change that the stored rows do not fit names its cure, and others need nothing', async () => {
  const { saveAndSee, notes } = await started();
  const edit = (parts: Parameters<typeof appSource>[0], text: string) =>
    saveAndSee('app.ts', appSource(parts), text);
  await edit({
    fields: 'due: z.number().optional()', table: "indexes: { byText: ['text'] }",
    tables: "tag: table({ schema: Note, key: 'id' })",
  }, "serves 'notes'");
  await edit({ table: "key: 'text'" }, 'give the table a new name');
  await edit({ fields: 'due: z.number().default(0)' }, "the field 'due' is missing. Raise the app's `version` to 2");
  const fields = 'due: z.number()';
  await edit({ fields }, "the schema refuses 'due'");
  const migrated = (step: string) => ({ fields, version: 2, table: `migrate: { 2: (row) => ${step} }` });
  await edit(migrated('row.not.there'), 'code: bad-migration');
  await edit(migrated('row'), "Correct `migrate` of 'note'");
  await edit(migrated('({ ...row, due: 7 })'), "serves 'notes' version 2");
  await expect.poll(notes).toEqual([{ id: 'a', text: 'first', due: 7 }]);
  await edit({}, 'they belong to version 2, and the app has version 1');
});

test('deleting the data folder begins anew, also for a client that has the old rows', async () => {
  const { root, run, notes, saveAndSee } = await started();
  const deleteData = (): void => rmSync(join(root, '.oxbow'), { recursive: true });
  deleteData();
  expect(await run('add', 'b')).toEqual(APPLIED);
  expect(notes().map(({ id }) => id)).toEqual(['b']);

  await saveAndSee('app.ts', appSource({ fields: 'due: z.number()' }), 'to begin without data');
  deleteData();
  await expect.poll(notes).toEqual([]);
  expect(readFileSync(join(root, '.oxbow/.gitignore'), 'utf8')).toBe('*\n');
});

test('a second dev server on the same folder does not start, but Vite can restart itself', async () => {
  const { root, vite, run } = await started();
  await expect(startVite(root)).rejects.toMatchObject({ code: 'data-in-use' });
  await vite.restart();
  expect(await run('add', 'b')).toEqual(APPLIED);
});

test("Vite's aliases hold for the app, and Vite serves neither the data nor `.env`", async () => {
  const { root, save } = newProject();
  save('mark.ts', "export { mark } from '@/mark';");
  save('src/mark.ts', markSource('aliased'));
  save('.env', 'SECRET=1');
  const { page, sync } = await startVite(root, {}, { resolve: { alias: { '@': join(root, 'src') } } });
  const { run, notes } = await client(sync);
  await run('add', 'a');
  expect(notes()).toEqual([{ id: 'a', text: 'aliased' }]);
  const statusOf = async (path: string) => (await fetch(page + path)).status;
  expect(await Promise.all(['/src/mark.ts', '/.oxbow/app.json', '/.env'].map(statusOf)))
    .toEqual([200, 403, 403]);
});

test('if other machines can reach Vite, development tokens must be asked for', async () => {
  const { root } = newProject();
  const tunnel = { server: { allowedHosts: ['notes.example'] } };
  for (const config of [tunnel, { server: { host: true } }]) {
    // Start only the plugins, so that this test never opens a port for other machines.
    const { vite } = await newVite(root, {}, config);
    await expect(vite.environments.client.pluginContainer.buildStart())
      .rejects.toThrow('Cannot take development tokens');
  }
  const { printed } = await startVite(root, { auth: { devAuth: true } }, tunnel);
  expect(printed.join('\n')).toContain('CAREFUL: other machines can reach this server (notes.example)');
});
