/** Which files a device must send, while the server marks and deletes those that no row names. */
import { files } from '@oxbow/sdk/files';
import { memory } from '@oxbow/sdk/node';
import { describe, test, vi, type TestContext } from 'vitest';
import { bytesOf, content, deviceWorld, until, type Device } from './device-world.js';

vi.setConfig({ maxConcurrency: 20 });

async function collectingWorld(context: Pick<TestContext, 'onTestFinished' | 'expect'>) {
  const adminToken = 'a'.repeat(40);
  const world = await deviceWorld(context, { adminToken });
  return Object.assign(world, {
    async deleteUnnamed(): Promise<void> {
      const { status } = await fetch(
        `http://127.0.0.1:${world.node.address?.port}/cluster/files/collect?name=team`,
        { method: 'POST', headers: { authorization: `Bearer ${adminToken}` } },
      );
      context.expect(status).toBe(200);
    },
    /** What a new device gets. */
    async fetched(id: string): Promise<Uint8Array> {
      const { photos } = await world.device({ user: 'reader' });
      await photos.stored(id, { signal: AbortSignal.timeout(30_000) });
      return bytesOf(photos.blob(id, { timeoutMs: 30_000 }));
    },
  });
}

const unsynced = ({ replica }: Device): number | undefined => replica.health.files?.unsynced;

describe.concurrent('a file that the server had before', () => {
  test('is offered again by `add`, which clears its mark', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished }, { limits: { fileSearchMs: 50 } });
    const bob = await world.filled(150);
    await until(() => expect(unsynced(bob)).toBe(0));
    const { csn } = bob.team.health;
    // The first commit removes the row, the second one marks the file, and the third one clears it.
    bob.team.mutate.remove('0');
    await until(() => expect(bob.team.health.csn).toBe(csn + 2));
    world.requests.length = 0;
    await bob.photos.add(bob.contents[0] ?? content(0));
    await until(() => expect([bob.team.health.csn > csn + 2, unsynced(bob)]).toEqual([true, 0]));
    expect(world.requests).toEqual(['POST list']);
  });

  test('waits on the device for its first row, although the server deletes it', async ({ expect, onTestFinished }) => {
    const world = await collectingWorld({ expect, onTestFinished });
    const ann = await world.filled(10);
    const bytes = content(150);
    const photo = await ann.photos.add(bytes);
    await ann.photos.stored(photo);
    await ann.team.mutate.remove('0').until('decided');
    await world.deleteUnnamed();
    // The other file has had its row, so it goes.
    await until(() => expect(ann.replica.health.files).toMatchObject({ unsynced: 0, hereBytes: 150 }));
    expect(ann.photos.state(photo).server).toBe('missing');

    ann.team.mutate.put({ id: 'late', photo });
    expect(unsynced(ann)).toBe(1);
    ann.team.close();
    expect(await world.fetched(photo)).toEqual(bytes);
  });

  test.for(['adds and names', 'only names'])('is sent from a closed space by a device that %s it offline', async (what, { expect, onTestFinished }) => {
    const world = await collectingWorld({ expect, onTestFinished });
    const { ids: [photo = ''], contents: [bytes = content(0)], team } = await world.filled(150);
    const ann = await world.device();
    await ann.photos.blob(photo, { timeoutMs: 30_000 });
    ann.replica.goOffline();
    await team.mutate.remove('0').until('decided');
    await world.deleteUnnamed();

    if (what === 'adds and names') await ann.photos.add(bytes);
    expect(unsynced(ann)).toBe(what === 'adds and names' ? 1 : 0);
    const receipt = ann.team.mutate.put({ id: 'again', photo });
    ann.team.close();
    let pass = (): void => undefined;
    const passed = new Promise<void>((done) => { pass = done; });
    world.meddle = (_what, send) => passed.then(send);
    ann.replica.goOnline();
    await receipt.until('decided');
    expect(unsynced(ann)).toBe(1);
    pass();
    expect(await world.fetched(photo)).toEqual(bytes);
  });
});

describe.concurrent('cancel', () => {
  test('keeps a file that was removed offline from the server, also after a restart', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const storage = memory();
    const before = await world.device({ storage, offline: true });
    const photo = await before.photos.add(content(150));
    const waiting = before.photos.stored(photo).catch((error: unknown) => error);
    for (const id of ['first', 'second']) before.team.mutate.put({ id, photo });
    before.team.mutate.remove('first');
    expect([await before.photos.cancel(photo), unsynced(before)]).toEqual([false, 1]);
    before.team.mutate.remove('second');
    expect([await before.photos.cancel(photo), unsynced(before)]).toEqual([true, 0]);
    expect(await waiting).toMatchObject({ code: 'upload-cancelled' });
    await before.replica.close({ discard: true });

    const ann = await world.device({ storage });
    await until(() => expect(ann.team.pending()).toEqual([]));
    await ann.photos.stored(await ann.photos.add(content(1)));
    expect(ann.photos.state(photo).server).toBe('missing');
    expect(world.requests).toEqual(['POST list', 'POST 0', 'POST list']);
  });

  test('ends an upload that is under way, and frees the bytes', async ({ expect, onTestFinished }) => {
    const world = await deviceWorld({ onTestFinished });
    const ann = await world.device();
    const video = await ann.photos.add(content(2_000));
    world.meddle = async (what, pass) => {
      if (what === 'POST 0') await ann.photos.cancel(video);
      if (what === 'POST 0') await until(() => expect(ann.replica.health.files?.hereBytes).toBe(0));
      return pass();
    };
    await expect(ann.photos.stored(video)).rejects.toMatchObject({ code: 'upload-cancelled' });
    await until(() => expect(ann.replica.health.files).toMatchObject({ unsynced: 0, hereBytes: 0 }));
    await ann.photos.stored(await ann.photos.add(content(0)));
    expect([world.requests.includes('POST 1'), ann.reports]).toEqual([false, []]);
  });

  test('does not keep back a file that a row names in the end', async ({ expect, onTestFinished }) => {
    const world = await collectingWorld({ expect, onTestFinished });
    const storage = memory();
    const ann = await world.device({ storage, offline: true });
    const bytes = content(150);
    const photo = await ann.photos.add(bytes);
    ann.team.mutate.put({ id: 'page', photo });
    const removal = ann.team.mutate.remove('page');
    await ann.photos.cancel(photo);
    await removal.until('saved');
    ann.team.mutate.put({ id: 'page', photo });
    await until(() => expect(unsynced(ann)).toBe(1));
    await ann.replica.close({ discard: true });
    await world.replica({ storage });
    expect(await world.fetched(photo)).toEqual(bytes);
  });
});

test('a file that has become shorter since it was chosen is not added', async ({ expect, onTestFinished }) => {
  const { team } = await (await deviceWorld({ onTestFinished })).device({ offline: true });
  const chosen = Object.defineProperty(new Blob([content(150)]), 'size', { value: 180 });
  await expect(files(team).add(chosen)).rejects.toMatchObject({ code: 'file-unreadable' });
});
