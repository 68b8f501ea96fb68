/**
 * Files of unsynced updates from replicas with peers. The server and the keys are real, and the
 * replicas use only the public API.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { file, keysFile, openReplica, server } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { createServer } from '@oxbow/server';
import { describe, expect, it, onTestFinished } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { freePort } from '../../shared/bench/free-ports.js';
import { notes } from '../../product/e2e/notes-app.js';

const SIGNED = { signedOnly: true };

async function team() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-peer-files-'));
  addPeersKey(join(folder, 'peers.json'));
  const port = await freePort();
  const serve = (data: string) => createServer({
    app: notes, data: join(folder, data), port, auth: { devAuth: true },
    logger: { log: () => undefined }, peers: { file: join(folder, 'peers.json') },
  });
  let node = serve('data');
  const { url } = await node.listen();
  onTestFinished(async () => {
    await node.close();
    rmSync(folder, { recursive: true });
  });
  return {
    /** `device`: the same name opens the same store again. */
    open: async (user: string | undefined, device: string, offline = false) => {
      const replica = await openReplica({
        app: notes, storage: file(join(folder, device)), ...(user && { user }), offline, onReport: () => undefined,
        sync: [server(url, { token: `dev:${user ?? 'ann'}` }), peers({ keys: keysFile(join(folder, `${device}.keys`)) })],
      });
      onTestFinished(() => replica.close());
      const space = await replica.open('team');
      if (!offline) await expect.poll(() => replica.peers.isCertified).toBe(true);
      const count = (id: string, view: 'tentative' | 'committed' = 'committed') =>
        space.query((tx) => tx.count.get(id)?.value, { view });
      return { replica, space, count };
    },
    /** The server loses all data, so it begins another history. */
    replaceServer: async (hasNewKeys = false) => {
      await node.close();
      if (hasNewKeys) {
        rmSync(join(folder, 'peers.json'));
        addPeersKey(join(folder, 'peers.json'));
      }
      node = serve('other data');
      await node.listen();
    },
  };
}

describe('a file of unsynced updates from a replica with peers', () => {
  it('lets a colleague bring the updates to the server, each once', async () => {
    const { open } = await team();
    const [ann, bob] = [await open('ann', 'laptop'), await open('bob', 'phone')];
    ann.replica.goOffline();
    const written = ann.space.mutate.write({ id: 'a', text: 'by Ann' });
    const bytes = await ann.replica.exportUnsynced();
    for (let i = 0; i < 2; i++) expect(await bob.replica.importUnsynced(bytes, SIGNED)).toEqual({ team: [] });
    await expect.poll(() => bob.count('a')).toBe(1);
    ann.replica.goOnline();
    await written.until('decided');
    expect([written.outcome.kind, ann.count('a')]).toEqual(['applied', 1]);
  });

  it('has the updates of others on which the own ones build', async () => {
    const { open } = await team();
    const [ann, bob] = [await open('ann', 'laptop'), await open('bob', 'phone')];
    for (const { replica } of [ann, bob]) replica.goOffline();
    ann.space.mutate.write({ id: 'a', text: 'question' });
    await bob.replica.importUnsynced(await ann.replica.exportUnsynced(), SIGNED);
    bob.space.mutate.write({ id: 'b', text: 'answer' });
    const next = await open('bob', 'next phone');
    const { team: receipts = [] } = await next.replica.importUnsynced(await bob.replica.exportUnsynced(), { signedOnly: false });
    expect(receipts.map(({ args }) => args)).toEqual([{ id: 'b', text: 'answer' }]);
    await receipts[0]?.until('decided');
    expect([next.count('a'), next.count('b')]).toEqual([1, 1]);
  });

  for (const user of ['ann', undefined]) {
    it(`is accepted from a replica that never met the server and whose user was ${user ?? 'not known'}`, async () => {
      const { open } = await team();
      const lost = await open(user, 'laptop', true);
      lost.space.mutate.write({ id: 'a', text: 'by Ann' });
      const next = await open('ann', 'next laptop');
      const { team: receipts = [] } = await next.replica.importUnsynced(await lost.replica.exportUnsynced(), { signedOnly: false });
      await receipts[0]?.until('decided');
      expect(next.count('a')).toBe(1);
    });
  }

  it('is refused for another user if nothing in it is signed', async () => {
    const { open } = await team();
    const lost = await open('ann', 'laptop', true);
    lost.space.mutate.write({ id: 'a', text: 'by Ann' });
    const bob = await open('bob', 'phone');
    const bytes = await lost.replica.exportUnsynced();
    await expect(bob.replica.importUnsynced(bytes, { signedOnly: false })).rejects.toMatchObject({ code: 'bundle-other-user' });
    // It does not help to write another name into the file.
    const renamed = new TextEncoder().encode(new TextDecoder().decode(bytes).replace('"user":"ann"', '"user":"bob"'));
    await expect(bob.replica.importUnsynced(renamed, SIGNED)).rejects.toMatchObject({ code: 'bad-bundle' });
    expect(bob.space.pending()).toEqual([]);
  });

  it('is not taken for the own one by a device that learns its user only from the server', async () => {
    const { open } = await team();
    const bob = await open('bob', 'phone');
    bob.replica.goOffline();
    bob.space.mutate.write({ id: 'b', text: 'by Bob' });
    const ann = await open(undefined, 'laptop', true);
    const importing = ann.replica.importUnsynced(await bob.replica.exportUnsynced(), { signedOnly: false });
    ann.replica.goOnline();
    await expect(importing).rejects.toMatchObject({ code: 'bundle-other-user' });
  });

  it('rescues the own updates although the server has new keys', async () => {
    const { open, replaceServer } = await team();
    const lost = await open('ann', 'laptop');
    lost.replica.goOffline();
    lost.space.mutate.write({ id: 'a', text: 'by Ann' });
    const bytes = await lost.replica.exportUnsynced();
    await replaceServer(true);
    const next = await open('ann', 'next laptop');
    const { team: receipts = [] } = await next.replica.importUnsynced(bytes, { signedOnly: false });
    await receipts[0]?.until('decided');
    expect(next.count('a')).toBe(1);
  });

  it('does no harm if its writer imports it after signing in', async () => {
    const { open } = await team();
    const [ann, bob] = [await open(undefined, 'laptop', true), await open('bob', 'phone')];
    ann.space.mutate.write({ id: 'a', text: 'by Ann' });
    await ann.replica.importUnsynced(await ann.replica.exportUnsynced(), { signedOnly: false });
    ann.replica.goOnline();
    bob.replica.goOffline();
    bob.space.mutate.write({ id: 'b', text: 'by Bob' });
    await ann.replica.importUnsynced(await bob.replica.exportUnsynced(), SIGNED);
    await expect.poll(() => [ann.count('a'), ann.count('b')]).toEqual([1, 1]);
  });

  it('is refused if somebody has changed a signed update', async () => {
    const { open } = await team();
    const [ann, bob] = [await open('ann', 'laptop'), await open('bob', 'phone')];
    ann.replica.goOffline();
    ann.space.mutate.write({ id: 'a', text: 'yes' });
    const text = new TextDecoder().decode(await ann.replica.exportUnsynced());
    const changed = text.replace(/(?<="waiting".*)yes(?=\\+")/, 'no');
    expect(changed).not.toBe(text);
    await expect(bob.replica.importUnsynced(new TextEncoder().encode(changed), SIGNED))
      .rejects.toMatchObject({ code: 'bad-bundle' });
    expect(bob.space.pending()).toEqual([]);
  });

  it('gives an author who has lost the device the updates that a colleague carried when the server was restored', async () => {
    const { open, replaceServer } = await team();
    const ann = await open('ann', 'laptop');
    let bob = await open('bob', 'phone');
    await ann.space.mutate.write({ id: 'old', text: 'committed before' }).until('decided');
    await expect.poll(() => bob.count('old')).toBe(1);
    for (const { replica } of [ann, bob]) replica.goOffline();
    ann.space.mutate.write({ id: 'a', text: 'by Ann' });
    await bob.replica.importUnsynced(await ann.replica.exportUnsynced(), SIGNED);
    await ann.replica.close({ discard: true });

    await replaceServer();
    const next = await open('ann', 'next laptop');
    await next.space.mutate.write({ id: 'new', text: 'begins the new history' }).until('decided');
    bob.replica.goOnline();
    await expect.poll(() => bob.count('new')).toBe(1);
    expect(bob.count('a', 'tentative')).toBeUndefined();
    await bob.replica.close({ discard: true });
    bob = await open('bob', 'phone');

    const bytes = await bob.replica.exportUnsynced();
    const cleo = await open('cleo', 'tablet');
    expect(await cleo.replica.importUnsynced(bytes, SIGNED)).toEqual({ team: [] });
    const { team: receipts = [] } = await next.replica.importUnsynced(bytes, SIGNED);
    expect(receipts).toHaveLength(1);
    await receipts[0]?.until('decided');
    // The lost device turns up again, and sends the same update.
    const found = await open('ann', 'laptop');
    await expect.poll(() => [found.count('new'), found.space.pending().length]).toEqual([1, 0]);
    expect(found.count('a')).toBe(1);
    // Bob has seen the author in the new history, and keeps the update no longer.
    await expect.poll(async () => new TextDecoder().decode(await bob.replica.exportUnsynced())).not.toContain('by Ann');
  });
});
