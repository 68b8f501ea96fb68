/** Readers get neither the arguments of other users, nor rows that were deleted earlier. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { file, keysFile } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { RTCPeerConnection } from 'node-datachannel/polyfill';
import { expect, it } from 'vitest';
import { post } from '../../../features/calls/shop.js';
import { holds } from '../../cluster/files-with-text.js';
import { endsOf, PATIENT, put, type Site } from '../site.js';

const WORDS = ['REFUSED', 'STRIPPED', 'UNSTORED', 'DELETED', 'PRESENT', 'LATER'];

/** A connection that uses only this machine. */
const connection = (): RTCPeerConnection =>
  new RTCPeerConnection({ iceServers: [], ...{ bindAddress: '127.0.0.1' } });

export function readers(site: Site): void {
  /** A read-only device. `words` closes it, and returns the marked words that have reached it. */
  async function viewerOf(name: string, user: string, hasPeers: boolean) {
    const folder = site.path(site.own(user));
    mkdirSync(folder);
    const frames: string[] = [];
    const device = await site.device(user, {
      rights: { [name]: 'r' }, storage: file(join(folder, 'store')), onFrame: (frame) => frames.push(frame),
      sync: hasPeers ? [peers({ connection, keys: keysFile(join(folder, 'keys')) })] : [],
    });
    const space = await device.open(name);
    if (hasPeers) await device.peers.prepare();
    async function words(): Promise<Record<'frames' | 'store', string[]>> {
      await expect.poll(() => space.query((tx) => tx.card.has('later')), PATIENT).toBe(true);
      await device.close();
      return {
        frames: WORDS.filter((word) => frames.some((frame) => frame.includes(word))),
        store: WORDS.filter((word) => holds(folder, word).length > 0),
      };
    }
    return { words };
  }

  it.each([
    ['', false], [' with peers', true],
  ])('a viewer%s gets no refused update, stripped field or row that was deleted before they came', async (_, hasPeers) => {
    const name = site.own('team');
    const ann = await site.device('ann');
    const team = await ann.open(name);
    const early = await viewerOf(name, 'early', hasPeers);

    // A device strips the field before it sends an update, so only a call brings it to the server.
    const args = { id: 'present', title: 'PRESENT', pin: 'UNSTORED', password: 'STRIPPED' };
    const answer = await post(site.nodes.http(0, '/sync/call/post'), await site.token('ann'), { space: name, args });
    expect(answer.body).toMatchObject({ outcome: { kind: 'applied' } });
    await put(ann, name, 'deleted', 'DELETED');
    const receipts = [
      team.mutate.remove({ id: 'deleted' }),
      team.mutate.post({ id: 'refused', title: 'REFUSED', pin: 'wrong' }),
    ];
    expect(await endsOf(receipts)).toEqual(['applied', 'wrong-pin']);
    expect(receipts[1]?.outcome).toMatchObject({ detail: { title: 'REFUSED' } });

    const late = await viewerOf(name, 'late', hasPeers);
    expect(await endsOf([team.mutate.post({ id: 'later', title: 'LATER', pin: 'UNSTORED' })])).toEqual(['applied']);

    expect(await late.words()).toEqual({ frames: ['PRESENT', 'LATER'], store: ['PRESENT', 'LATER'] });
    const seen = await early.words();
    expect(seen.frames).toEqual(['DELETED', 'PRESENT', 'LATER']);
    expect(seen.frames).toEqual(expect.arrayContaining(seen.store));
    const bundle = new TextDecoder().decode(await team.exportBundle());
    expect(WORDS.filter((word) => bundle.includes(word))).toEqual(['PRESENT', 'LATER']);
  }, 120_000);
}
