/** Each browser engine gets a first load and a busy space compressed, and inflates them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { expect, onTestFinished, test } from 'vitest';
import { bundleForPage } from './browser.js';
import { ENGINES } from './engines/engines.js';
import { SceneServer } from './engines/scene-server.js';
import { notes } from './notes-app.js';

const NOTES = 200;
/** A browser inflates in pieces, which end within these characters of several bytes. */
const TEXT = '€😀 ж'.repeat(100);

/** Starts a server that has the notes, and returns its URL. */
async function serverWithNotes(data: string): Promise<string> {
  const node = createServer({ app: notes, data, port: 0, auth: { devAuth: true }, logger: { log: () => undefined } });
  onTestFinished(() => node.close());
  const { url } = await node.listen();
  const writer = await openReplica({ app: notes, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
  const space = await writer.open('team');
  await Promise.all(Array.from({ length: NOTES }, (_, at) => space.mutate.write({ id: `n${at}`, text: TEXT }).until('decided')));
  await writer.close({ discard: true });
  return url;
}

for (const engine of ENGINES) {
  test.runIf(engine.isHere)(`${engine.name} reads the compressed frames of a first load and of a busy space`, async () => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-compression-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
    const url = await serverWithNotes(join(folder, 'data'));
    const pages = await SceneServer.start(await bundleForPage(new URL('compression.page.ts', import.meta.url)));
    onTestFinished(() => pages.close());

    const heard = pages.hears();
    onTestFinished(await engine.show(join(folder, 'profile'), `${pages.url}?server=${encodeURIComponent(url)}`));
    const { firstLoad: { binaryFrames, ...rows }, againstPast, ...busy } = JSON.parse(await heard);
    expect(rows).toEqual({ count: NOTES + 1, texts: ['from the page', TEXT] });
    expect(binaryFrames).toBeGreaterThan(0);
    expect(againstPast).toBeGreaterThanOrEqual(80);
    // One socket of the writer and one of the leader tab: no frame has made them connect again.
    expect(busy).toEqual({ isSame: true, sockets: 2 });
  });
}
