/** What a first load, a catch-up and a busy space send over the link. */
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { zlibReader } from '../../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { socketTransport } from '../../../../packages/sdk/src/drivers/transport/transport-websocket.js';
import { PATIENT, put, type Site } from '../site.js';

const CARDS = 100;

export function bytes(site: Site): void {
  it('compresses commits for a client that can inflate them, and for no other', async () => {
    const writer = await site.device('ann');
    const bytesOf = async (canInflate: boolean): Promise<number> => {
      const name = site.own(canInflate ? 'inflated' : 'plain');
      let sum = 0;
      const open = (to: string, protocol: string): WebSocket =>
        new WebSocket(to, protocol).on('message', (data: Buffer | ArrayBuffer) => (sum += data.byteLength));
      const reader = await site.device('bob', {
        around: (transport) => ({
          ...transport, ...socketTransport(transport.addresses ?? [], {}, open, canInflate ? zlibReader : undefined),
        }),
      });
      // A new device would get the rows instead of the commits.
      await put(reader, name, 'first');
      const space = await reader.open(name);
      reader.goOffline();
      await Promise.all(Array.from({ length: CARDS }, (_, at) => put(writer, name, `card-${at}`, `Card number ${at}`)));
      sum = 0;
      reader.goOnline();
      await expect.poll(() => space.query((tx) => tx.card.all().length), PATIENT).toBe(CARDS + 1);
      return sum;
    };
    expect(await bytesOf(true) / await bytesOf(false)).toBeLessThan(0.25);
  });

  it('compresses the commits of a busy space against those before them, until it is erased', async () => {
    const name = site.own('busy');
    const binary: Uint8Array[] = [];
    const open = (to: string, protocol: string): WebSocket =>
      new WebSocket(to, protocol).on('message', (data: Buffer | ArrayBuffer, isBinary) => {
        if (isBinary) binary.push(new Uint8Array(data));
      });
    const writer = await site.device('ann');
    const reader = await site.device('bob', {
      around: (transport) => ({ ...transport, ...socketTransport(transport.addresses ?? [], {}, open, zlibReader) }),
    });
    const space = await reader.open(name);
    const count = (): number => space.query((tx) => tx.card.all().length);
    // How many commits make a space busy depends on the speed of the machine.
    let cards = 0;
    const writeUntilCompressed = async (): Promise<void> => {
      binary.length = 0;
      while (binary.filter(({ length }) => length > 1 && length < 130).length < 5 && cards < 400) {
        await put(writer, name, `card-${cards++}`);
      }
      expect(cards).toBeLessThan(400);
      await expect.poll(count, PATIENT).toBe(cards);
    };
    await writeUntilCompressed();

    await site.must('space', 'delete', name, '--yes', ...site.door());
    await expect.poll(count, PATIENT).toBe(0);
    expect(binary.at(-1), 'the frame that ends the past').toEqual(Uint8Array.of(0));
    await expect.poll(async () => (await writer.open(name)).query((tx) => tx.card.all().length), PATIENT).toBe(0);
    cards = 0;
    await writeUntilCompressed();
  }, 120_000);
}
