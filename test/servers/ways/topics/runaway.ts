/** Code of the app that does not end. */
import { expect, it } from 'vitest';
import { isAtLength } from '../../../chance.js';
import { endsOf, PATIENT, put, titlesIn, type Site } from '../site.js';

/** Other users must be served again within this time. */
const AGAIN_MS = 10_000;

export function runaway(site: Site): void {
  const linesOf = (event: string): unknown[] => site.nodes.logs.flatMap((log) => log.split('\n'))
    .filter((line) => line.startsWith('{') && line.includes(`"event":"${event}"`))
    .map((line) => JSON.parse(line) as unknown);

  async function users() {
    const [ann, bob] = await Promise.all([site.device('ann'), site.device('bob')]);
    const own = site.own('ann');
    const others = await Promise.all([own, site.own('one'), site.own('two')].map((name) => bob.open(name)));
    await put(ann, own, 'before');
    return { ann, bob, own, others, space: await ann.open(own) };
  }

  it.each(isAtLength ? ['loop', 'allocation', 'regexp'] : ['loop'])('stops an endless %s, rejects its update, and serves the others', async (title) => {
    const { bob, own, others, space } = await users();
    const receipts = [space.mutate.misbehave({ id: 'bad', title }), space.mutate.put({ id: 'later', title: 'later' })];
    await Promise.all(others.map(({ mutate }) =>
      mutate.put({ id: 'other', title: 'other' }).until('decided', { signal: AbortSignal.timeout(AGAIN_MS) })));
    expect(await endsOf(receipts)).toEqual(['limit-exceeded', 'applied']);
    expect(await receipts[0]?.until('decided'))
      .toMatchObject({ detail: { message: expect.stringContaining('was stopped') as string } });
    expect(await titlesIn(bob, own)).toEqual(['before', 'later', 'other']);
    expect(linesOf('app-code-stopped')).toContainEqual(
      expect.objectContaining({ user: site.own('ann'), space: own, name: 'misbehave' }));
    expect(site.nodes.numbers.every((node) => site.nodes.isRunning(node))).toBe(true);
  });

  // Each node that gets the update ends once, which takes seconds.
  if (!isAtLength) return;

  it('ends if a function of V8 cannot be stopped, and refuses that update after its restart', async () => {
    const { bob, own, others, space } = await users();
    const supervisor = setInterval(() => site.spawn(), 200);
    try {
      const receipts = [space.mutate.misbehave({ id: 'bad', title: 'builtin' }), space.mutate.put({ id: 'later', title: 'later' })];
      expect(await endsOf(receipts)).toEqual(['limit-exceeded', 'applied']);
      await endsOf(others.map(({ mutate }) => mutate.put({ id: 'other', title: 'other' })));
      // A node that has taken the space over may still hang, and end only after the rejection.
      await site.nodes.ready();
    } finally {
      clearInterval(supervisor);
    }
    expect(await titlesIn(bob, own)).toEqual(['before', 'later', 'other']);
    const named = expect.objectContaining({ user: site.own('ann'), space: own, name: 'misbehave' }) as unknown;
    await expect.poll(() => linesOf('app-code-stopped'), PATIENT).toContainEqual(named);
    expect(linesOf('app-code-ends-process')).toContainEqual(named);
    for (const log of site.nodes.logs) {
      expect(log.split('app-code-ends-process').length - 1).toBeLessThanOrEqual(site.way.partitionedOver ?? 1);
    }
  });
}
