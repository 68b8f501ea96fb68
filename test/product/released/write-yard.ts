/**
 * The part of `npm run fixtures` that uses yard-app.ts: an idempotency key, a plain text that
 * mentions a file, and a device that keeps a space offline and has pending updates with `tx.id()`.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { files } from '@oxbow/sdk/files';
import { file } from '@oxbow/sdk/node';
import { keepOffline } from '@oxbow/sdk/offline';
import { openText } from '@oxbow/sdk/text';
import { packFolder } from './packed-folder.js';
import { startNode } from './servers.js';
import {
  ARCHIVE, imageOf, MANUAL, orderByCall, ordersOn, pageWith, sendOrders, signIn, SITES, YARD_SERVER,
  type Yard, type YardFacts,
} from './yard.js';

/** `folder` is for temporary files. */
export async function writeYard(folder: string, into: string): Promise<void> {
  const [data, store] = [join(folder, 'yard', 'node'), join(folder, 'yard', 'bob')];
  const node = await startNode(data, {}, undefined, YARD_SERVER);
  await orderByCall(node.urls, 'sand');
  const ann = await signIn(node.urls, 'ann');
  const images = await addImages(ann);

  const bob = await signIn(node.urls, 'bob', { storage: file(store) });
  const download = keepOffline(bob, [ARCHIVE], { files: true });
  while (download.get().available === 0 || !download.get().current) await sleep(50);
  await orderOffline(bob);
  const orders = await ordersOn(bob);
  writeFileSync(join(folder, 'yard', 'bob.oxbow'), await bob.exportUnsynced());
  for (const one of [ann, bob, node]) await one.close({ discard: true });
  packFolder(join(folder, 'yard'), join(into, 'yard.gz'));

  const later = await startNode(data, {}, undefined, YARD_SERVER);
  const returned = await signIn(later.urls, 'bob', { storage: file(store) });
  const facts: YardFacts = { images, orders, jobKeys: (await sendOrders(returned)).jobKeys };
  for (const one of [returned, later]) await one.close({ discard: true });
  writeFileSync(join(into, 'yard.json'), `${JSON.stringify(facts, null, 1)}\n`);
}

async function addImages(replica: Yard): Promise<YardFacts['images']> {
  const [archive, manual] = [await replica.open(ARCHIVE), await replica.open(MANUAL)];
  const images = { archive: await files(archive).add(imageOf(ARCHIVE)), manual: await files(manual).add(imageOf(MANUAL)) };
  await archive.mutate.order({ what: images.archive }).until('decided');
  const page = openText(manual, 'write', 'page');
  page.splice(0, 0, pageWith(images.manual));
  await page.flush()?.until('decided');
  page.close();
  await files(archive).stored(images.archive);
  await files(manual).stored(images.manual);
  return images;
}

/** In each site, the second update has the id that the first one drew in its arguments. */
async function orderOffline(replica: Yard): Promise<void> {
  const sites = await Promise.all(SITES.map((name) => replica.open(name)));
  for (const site of sites) await site.read(() => undefined, { timeoutMs: 60_000 });
  replica.goOffline();
  for (const site of sites) {
    site.mutate.order({ what: 'helmets' });
    for (const { id } of site.query((tx) => tx.order.all())) await site.mutate.hurry({ id }).until('saved');
  }
}
