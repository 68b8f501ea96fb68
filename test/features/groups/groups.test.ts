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
    expect([ann.seen.loads, bob.seen.loads]).toEqual([1, 0]);
  });

  it('refuses a wrong, an ended and a used invitation, and the device keeps its updates', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const [bob, eve] = [await world.device('bob'), await world.device('eve')];
    const waiting = bob.team.mutate.book({ room: 'blue' });
    const invite = (): Promise<string> => ann.group.invite({ user: 'bob', spaces: { '*': 'rw' } });
    const answered = async (text: string, by = bob): Promise<void> =>
      ann.group.admit(await by.group.join(text));

    const first = await invite();
    await expect(bob.group.join(first.slice(0, 90))).rejects.toMatchObject({ code: 'invitation-invalid' });
    expect(bob.group.state.role).toBe('none');
    await expect(answered(first.replace(' bob ', ' ann '))).rejects.toMatchObject({ code: 'invitation-invalid' });
    const second = await invite();
    await expect(answered(first)).rejects.toMatchObject({ code: 'invitation-ended' });
    await answered(second);
    expect((await waiting.until('committed')).kind).toBe('applied');

    await expect(answered(second, eve)).rejects.toMatchObject({ code: 'invitation-used' });
    // The primary also checks an invitation that comes over a connection by hand.
    await world.link(ann, eve);
    await eventually(() => eve.group.state).toMatchObject({ role: 'none', error: { code: 'invitation-used' } });
    expect(ann.group.state.members.map(({ devices }) => devices.length)).toEqual([1, 1]);
    expect(eve.bookings()).toEqual([]);
  });
});
