/** `oxbow reauthorize`, with signed tokens. */
import { expect, it } from 'vitest';
import { nameOf } from '../../cluster/nodes.js';
import { endsOf, PATIENT, put, type Site } from '../site.js';

export function reauthorize(site: Site): void {
  it('changes the rights of open connections on all nodes', async () => {
    const { urls, numbers } = site.nodes;
    const [lost, kept, raised] = [site.own('lost'), site.own('kept'), site.own('raised')];
    const boss = await site.device('boss');
    await put(boss, lost, 'public');
    const rights: Record<string, string> = { [lost]: 'rw', [kept]: 'rw', [raised]: 'r' };
    const frames: string[] = [];
    const devices = await Promise.all(urls.map(async (url) => {
      const ann = await site.device('ann', { rights, urls: [url], onFrame: (frame) => void frames.push(frame) });
      return Promise.all([ann.open(lost), ann.open(kept), ann.open(raised)]);
    }));
    const shown = () => devices.map((spaces) => spaces.map((space) => [space.right, space.query((tx) => tx.card.all().length)]));
    await expect.poll(shown, PATIENT).toEqual(urls.map(() => [['rw', 1], ['rw', 0], ['r', 0]]));

    Object.assign(rights, { [lost]: 'w', [raised]: 'rw' });
    await site.must('reauthorize', site.own('ann'), ...site.door(numbers.at(-1)));
    await put(boss, lost, 'secret');
    await expect.poll(shown, PATIENT).toEqual(urls.map(() => [[undefined, 0], ['rw', 0], ['rw', 0]]));
    for (const [, ...open] of devices) {
      expect(await endsOf(open.map(({ mutate }) => mutate.put({ id: 'new', title: '' })))).toEqual(['applied', 'applied']);
    }
    expect(frames.filter((frame) => frame.includes('secret'))).toEqual([]);
    const greetings = frames.filter((frame) => frame.startsWith('{"kind":"welcome"') && !frame.includes('renewal'));
    expect(greetings).toHaveLength(urls.length);
  });

  // A database forgets a dead node within seconds.
  if (site.way.copies === 1) return;

  it('names the node that is down', async () => {
    await site.nodes.signal(2, 'SIGKILL');
    const { code, out } = await site.oxbow('reauthorize', site.own('ann'), ...site.door());
    expect(code, out).toBe(1);
    expect(out).toContain(`No answer from ${nameOf(2)}:`);
  });
}
