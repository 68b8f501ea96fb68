/** Programs in Node get certificates, connect by WebRTC, and go on while the server is away. */
import { keysFile } from '@oxbow/sdk/node';
import { peers as withPeers } from '@oxbow/sdk/peers';
import { RTCPeerConnection } from 'node-datachannel/polyfill';
import { expect, it } from 'vitest';
import { endsOf, PATIENT, put, titlesIn, type Site } from '../site.js';

/** A connection that uses only this machine. */
const connection = (): RTCPeerConnection =>
  new RTCPeerConnection({ iceServers: [], ...{ bindAddress: '127.0.0.1' } });

export function peers(site: Site): void {
  it('devices sync with each other while the server is away, and it commits their work afterwards', async () => {
    const name = site.own('team');
    const backlog = site.own('backlog');
    const open = async (user: string) => {
      const keys = keysFile(site.path(site.own(`keys-${user}`)));
      const device = await site.device(user, { sync: [withPeers({ connection, keys })] });
      return { device, team: await device.open(name), backlog: await device.open(backlog) };
    };
    const [ann, bob] = [await open('ann'), await open('bob')];
    await put(ann.device, name, 'by Ann');
    await expect.poll(() => bob.team.query((tx) => tx.card.has('by Ann')), PATIENT).toBe(true);
    await put(bob.device, backlog, 'obsolete');
    await expect.poll(() => ann.backlog.query((tx) => tx.card.has('obsolete')), PATIENT).toBe(true);
    await Promise.all([ann.device.peers.prepare(), bob.device.peers.prepare()]);
    // An attempt to connect may take 15 seconds, and on a busy machine the first one may fail.
    await expect.poll(() => ann.device.peers.list.map(({ user }) => user), { timeout: 90_000 })
      .toEqual([site.own('bob')]);

    await site.stop();
    const written = bob.team.mutate.put({ id: 'by Bob', title: 'by Bob' });
    await expect.poll(() => ann.team.query((tx) => tx.card.has('by Bob')), PATIENT).toBe(true);
    expect(written.stage).not.toBe('committed');
    // The stores are in memory, so neither copy counts.
    const { devices } = await ann.device.peers.snapshot({ timeoutMs: 30_000 });
    expect(devices.map(({ user, onlyCount }) => [user, onlyCount]))
      .toEqual([[site.own('ann'), 1], [site.own('bob'), 1]]);

    // The deletion must follow the move, although the two have different homes.
    bob.backlog.mutate.move({ id: 'obsolete', to: name });
    await expect.poll(() => ann.team.query((tx) => tx.card.has('obsolete')), PATIENT).toBe(true);
    const deletion = ann.team.mutate.remove({ id: 'obsolete' });

    // Only Ann can bring the updates to the server, which must accept Bob's certificate.
    await bob.device.close({ discard: true });
    await site.resume();
    expect(await endsOf([deletion])).toEqual(['applied']);
    const cal = await site.device('cal');
    await expect.poll(() => titlesIn(cal, name), PATIENT).toEqual(['by Ann', 'by Bob']);
    expect(await titlesIn(cal, backlog)).toEqual([]);
    expect(await endsOf([ann.team.mutate.rename({ id: 'by Bob', title: 'seen' })])).toEqual(['applied']);
  }, 240_000);
}
