import { describe, expect, it } from 'vitest';
import { eventually, newWorld } from './world.js';

describe('a group without a server', () => {
  it('commits the updates of its founder and of a member, and only the primary loads the server', async () => {
    const world = newWorld();
    const ann = await world.device('ann');
    const early = ann.team.mutate.book({ room: 'red' });
    await ann.group.found({ user: 'ann' });
    expect((await early.until('committed')).kind).toBe('applied');

    const bob = await world.admit(ann, await world.device('bob'));
    expect([await bob.book('blue'), await bob.book('red')]).toEqual(['applied', 'rejected']);
    await eventually(() => ann.bookings()).toEqual(['blue: bob', 'red: ann']);
    expect(ann.group.state).toMatchObject({ role: 'primary', user: 'ann', primary: 'ann', isReached: true });
    expect(bob.group.state).toMatchObject({ role: 'member', user: 'bob', primary: 'ann', error: undefined });
    expect(bob.members).toEqual(['ann', 'bob']);
    expect([ann.seen, bob.seen]).toEqual([{ loads: 1, reports: [] }, { loads: 0, reports: [] }]);
  });
});
