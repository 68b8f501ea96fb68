/** What a browser does with files that the server sends: it shows them, and runs none. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { cutFile, FileClient, ticketOf } from '../../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { app } from '../../../packages/server/src/drivers/testing/test-app.js';
import { findBrowsers } from '../../../scripts/browsers.mjs';
import { startNode, type Servers } from '../released/servers.js';
import { chromiumFor, launchBrowser, servePage, type PageServer } from './browser.js';

const SCRIPT = '<script>console.log("the upload ran")</script>';
const UPLOADS = {
  'text/html': `<!doctype html><html>${SCRIPT}</html>`,
  'image/svg+xml': `<svg xmlns="http://www.w3.org/2000/svg">${SCRIPT}</svg>`,
};
const DRAWING = '1 0 0 rg 0 0 600 600 re f';
/** One red page. Viewers build the missing table of offsets themselves. */
const PDF = `%PDF-1.4
1 0 obj <</Type/Catalog/Pages 2 0 R>> endobj
2 0 obj <</Type/Pages/Kids[3 0 R]/Count 1>> endobj
3 0 obj <</Type/Page/Parent 2 0 R/MediaBox[0 0 600 600]/Contents 4 0 R>> endobj
4 0 obj <</Length ${DRAWING.length}>> stream
${DRAWING}
endstream endobj
trailer <</Root 1 0 R/Size 5>>
%%EOF`;
const PATIENT = { timeout: 20_000, interval: 200 };

/** Runs in a page. Records a canvas, which is 300 pixels wide, until the video has a frame. */
async function recordVideo(): Promise<number[]> {
  const canvas = document.createElement('canvas');
  const drawing = setInterval(() => canvas.getContext('2d')?.fillRect(0, 0, 9, 9), 10);
  const recorder = new MediaRecorder(canvas.captureStream(), { mimeType: 'video/webm' });
  const parts: Blob[] = [];
  recorder.ondataavailable = ({ data }) => {
    parts.push(data);
    if (new Blob(parts).size > 1_000) recorder.stop();
  };
  recorder.start(50);
  await new Promise((resolve) => (recorder.onstop = resolve));
  clearInterval(drawing);
  return [...new Uint8Array(await new Blob(parts).arrayBuffer())];
}

// The small build without a window has no viewer for PDFs.
const chromium = chromiumFor('files that the server sends') && findBrowsers().Chromium;

describe.runIf(chromium !== undefined)('in Chromium', () => {
  let folder = '';
  let servers: Servers;
  let client: RawClient;
  let files: FileClient;
  let pages: PageServer;
  let browser: Browser;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'oxbow-served-'));
    servers = await startNode(folder, {}, undefined, { app: { ...app, files: {} } });
    const [url = ''] = servers.urls;
    client = await RawClient.connect({ url, replica: 'r', token: 'dev:ann' });
    await client.open('team');
    files = new FileClient(url, await ticketOf(client, 'team'));
    pages = await servePage('');
    browser = await launchBrowser(chromium ?? '');
  });
  afterAll(async () => {
    await browser?.close();
    await pages?.close();
    client?.close();
    await servers?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function uploaded(content: string | Buffer, type: string): Promise<string> {
    const file = cutFile(Buffer.from(content));
    await files.upload(file);
    return files.url({ id: file.id, type });
  }

  async function appPage(): Promise<Page> {
    const page = await browser.newPage({ viewport: { width: 600, height: 600 } });
    await page.goto(pages.url);
    return page;
  }

  const frame = (page: Page, src: string): Promise<void> => page.evaluate((address) =>
    void document.body.append(Object.assign(document.createElement('iframe'), {
      src: address, style: 'position: fixed; inset: 0; width: 100%; height: 100%',
    })), src);

  /** The colour at a point beside the thumbnails of the viewer. */
  async function colourOf(page: Page, reader: Page): Promise<string> {
    const picture = await page.screenshot({ clip: { x: 450, y: 200, width: 1, height: 1 } });
    return reader.evaluate(async (bytes) => {
      const context = new OffscreenCanvas(1, 1).getContext('2d');
      context?.drawImage(await createImageBitmap(new Blob([Uint8Array.from(bytes)])), 0, 0);
      return String(context?.getImageData(0, 0, 1, 1).data.slice(0, 3));
    }, [...picture]);
  }

  test.each(Object.entries(UPLOADS))('an upload of %s runs no script, whatever type its URL claims', async (type, content) => {
    const page = await appPage();
    const said: string[] = [];
    page.on('console', (message) => void said.push(message.text()));
    const url = await uploaded(content, type);
    for (const open of [() => frame(page, url), () => page.evaluate((to) => location.assign(to), url)]) {
      await Promise.all([page.waitForEvent('download'), open()]);
    }
    for (const claimed of ['image/png', 'application/pdf']) await page.goto(await uploaded(content, claimed));
    expect(said).not.toContain('the upload ran');

    // The same bytes do run if they are served plainly.
    await page.route(`${pages.url}plain`, (route) => route.fulfill({ contentType: type, body: content }));
    await page.goto(`${pages.url}plain`);
    await expect.poll(() => said).toContain('the upload ran');
    await page.close();
  });

  test('a PDF is shown in a frame and in a tab', async () => {
    const url = await uploaded(PDF, 'application/pdf');
    const reader = await appPage();
    for (const open of [(page: Page) => frame(page, url), (page: Page) => page.goto(url)]) {
      const page = await appPage();
      await open(page);
      await expect.poll(() => colourOf(page, reader), PATIENT).toBe('255,0,0');
      await page.close();
    }
  });

  test('a video plays in a page and in a tab', async () => {
    const page = await appPage();
    const url = await uploaded(Buffer.from(await page.evaluate(recordVideo)), 'video/webm');
    const width = (): Promise<number | undefined> =>
      page.evaluate(() => document.querySelector('video')?.videoWidth);
    await page.evaluate((src) =>
      document.body.append(Object.assign(document.createElement('video'), { src })), url);
    await expect.poll(width, PATIENT).toBe(300);
    await page.goto(url);
    await expect.poll(width, PATIENT).toBe(300);
  });

  test('a page of another origin can read a range of a file, and the code of a refusal', async () => {
    const url = await uploaded('0123456789', 'video/mp4');
    const answers = await (await appPage()).evaluate((address) => Promise.all([
      fetch(address, { headers: { range: 'bytes=2-4' } }),
      fetch(address.replace('?', '/0?'), { method: 'POST', body: new Uint8Array(2 ** 20) }),
    ].map(async (answer) => (await answer).text())), url);
    expect(answers).toEqual(['234', expect.stringContaining('"ticket-invalid"')]);
  });
});
