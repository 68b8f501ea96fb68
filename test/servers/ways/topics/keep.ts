/** Nodes keep the updates of a device that reaches no leader, and hand them to the log. */
import type { Transport } from '@oxbow/sdk';
import { keysFile } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { isKeepHello } from '@oxbow/sdk/internal';
import { expect, it } from 'vitest';
import { PATIENT, put, titlesIn, type Site } from '../site.js';

const connection = (): never => {
  throw new Error('the device of this test connects with no other');
};

export function keep(site: Site): void {
  if (site.way.database !== undefined) {
    it('--keep is refused, because the nodes have no disks', async () => {
      const { code, out } = await site.oxbow(
        'serve', '--app', site.path('cards-server.mjs'), '--engine', site.engine ?? '', '--port', '0',
        '--dev-auth', '--peers', site.path('peers.json'), '--keep', 'n=3');
      expect([code, out]).toEqual([1, expect.stringContaining('Cannot use --keep: a node on a database has no disk')]);
    });
    return;
  }

  it('an update that a device could only give to a keeping node is committed', async () => {
    const name = site.own('team');
    let isCutOff = false;
    /** From `isCutOff` on, each link but a keep link ends with the device's next frame. */
    const around = (transport: Transport): Transport => ({
      ...transport,
      connect: (events, address) => transport.connect({
        received: (frame) => events.received(frame), closed: (reason) => events.closed(reason),
        opened: (link) => {
          let isKeepLink: boolean | undefined;
          events.opened({
            close: () => link.close(),
            send: (frame) => {
              isKeepLink ??= isKeepHello(frame);
              if (isKeepLink || !isCutOff) return link.send(frame);
              link.close();
              queueMicrotask(() => events.closed('cut off'));
            },
          });
        },
      }, address),
    });
    const ann = await site.device('ann', { around, sync: [peers({ connection, keys: keysFile(site.path(site.own('keys'))) })] });
    await put(ann, name, 'first');
    await expect.poll(() => ann.peers.isCertified, PATIENT).toBe(true);
    isCutOff = true;
    const receipt = (await ann.open(name)).mutate.put({ id: 'kept', title: 'kept' });
    await receipt.until('shared');
    const bob = await site.device('bob');
    await expect.poll(() => titlesIn(bob, name), PATIENT).toEqual(['first', 'kept']);
    expect(receipt.stage).toBe('shared');
  }, 180_000);
}
