/** What a first load and a catch-up send over the link. */
import { inflateSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { socketTransport } from '../../../packages/sdk/src/drivers/transport/transport-websocket.js';
import { PATIENT, put, type Site } from '../site.js';

const CARDS = 100;

export function bytes(site: Site): void {
  it('compresses commits for a client that can inflate them, and for no other', async () => {
    const name = site.own('bytes');
    const writer = await site.device('ann');
    await Promise.all(Array.from({ length: CARDS }, (_, at) => put(writer, name, `card-${at}`, `Card number ${at}`)));
    const bytesOf = async (canInflate: boolean): Promise<number> => {
      let sum = 0;
      const open = (to: string, protocol: string): WebSocket =>
        new WebSocket(to, protocol).on('message', (data: Buffer | ArrayBuffer) => (sum += data.byteLength));
      const inflate = canInflate ? (data: ArrayBuffer) => inflateSync(data).toString() : undefined;
      const reader = await site.device('bob', {
        around: (transport) => ({
          ...transport, ...socketTransport(transport.addresses ?? [], {}, open, inflate),
        }),
      });
      const space = await reader.open(name);
      await expect.poll(() => space.query((tx) => tx.card.all().length), PATIENT).toBe(CARDS);
      return sum;
    };
    expect(await bytesOf(true) / await bytesOf(false)).toBeLessThan(0.25);
  });
}
