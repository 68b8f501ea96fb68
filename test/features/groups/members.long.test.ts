import { memory, openReplica, server } from '@oxbow/sdk';
import { group } from '@oxbow/sdk/group';
import { peers } from '@oxbow/sdk/peers';
import { describe, expect, it } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { GROUP_SPACE } from '../../../packages/sdk/src/features/group/roster.js';
import { app, Disks, eventually, newWorld, usersNear } from './world.js';

const ALL = { '*': 'rw' } as const;

describe('the members of a group', () => {
  it('are served by peers while they do not reach the primary', async () => {
    const world = newWorld();
    const [ann, bob, cal] = await world.groupOf('ann', 'bob', 'cal');
    await eventually(() => usersNear(cal)).toContain('bob');
    world.wires.keepApart('ann', 'cal');
    await eventually(() => cal.group.state.isReached).toBe(false);
    expect([await ann.book('red'), await cal.book('blue')]).toEqual(['applied', 'applied']);
    await eventually(() => [cal.bookings(), bob.bookings()].flat())
      .toEqual(['blue: cal', 'red: ann', 'blue: cal', 'red: ann']);
    expect(cal.group.state.isReached).toBe(false);
  });

  it('have the rights of their newest invitation, also on a connection that is open', async () => {
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob');
    expect(await bob.book('red')).toBe('applied');
    const phone = await world.device('phone');
    await ann.group.admit(await phone.group.join(await ann.group.invite({ user: 'bob', spaces: { team: 'r' } })));
    await eventually(() => phone.bookings()).toEqual(['red: bob']);

    const outcome = await bob.team.mutate.book({ room: 'blue' }).until('decided');
    expect(outcome).toEqual({ kind: 'rejected', code: 'forbidden' });
    expect(ann.bookings()).toEqual(['red: bob']);
  });

  it('cannot change the members', async () => {
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob');
    await expect(bob.group.invite({ user: 'eve', spaces: ALL })).rejects.toMatchObject({ code: 'group-not-primary' });
    await expect(ann.group.invite({ user: 'eve', spaces: { '*': 'all' } })).rejects.toMatchObject({ code: 'bad-argument' });
    await expect(ann.group.remove('ann')).rejects.toMatchObject({ code: 'bad-argument' });
    // The app's own objects do not have the mutations of the group.
    const roster = bob.replica[INSIDES].page.present.machine.space(GROUP_SPACE);
    const receipt = roster?.mutate('oxbowRemove', { user: 'ann' }, Date.now());
    await eventually(() => receipt?.stage).toBe('committed');
    expect(receipt?.outcome).toMatchObject({ kind: 'rejected', code: 'forbidden' });
  });

  it('get nothing more after their removal, and can be invited again', async () => {
    const world = newWorld();
    const [ann, bob, cal] = await world.groupOf('ann', 'bob', 'cal');
    await eventually(() => usersNear(cal).sort()).toEqual(['ann', 'bob']);
    await ann.group.remove('bob');
    await eventually(() => bob.group.state).toMatchObject({ isReached: false, error: { code: 'group-removed' } });
    await eventually(() => usersNear(cal)).toEqual(['ann']);
    const waiting = bob.team.mutate.book({ room: 'blue' });
    await ann.book('red');
    await eventually(() => [cal.bookings(), cal.members]).toEqual([['red: ann'], ['ann', 'cal']]);
    expect(bob.bookings()).toEqual([]);

    await world.admit(ann, bob);
    expect((await waiting.until('committed')).kind).toBe('applied');
    expect(bob.group.state.error).toBeUndefined();
    // The new certificate counts among peers.
    await world.close(ann);
    await world.link(bob, cal);
    bob.team.mutate.book({ room: 'green' });
    await eventually(() => cal.bookings('tentative')).toContain('green: bob');
  });

  it('cannot join after the time of their invitation', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const bob = await world.device('bob');
    const invitation = await ann.group.invite({ user: 'bob', spaces: ALL, validMs: 1 });
    const answer = await bob.group.join(invitation);
    const made = Date.now();
    await eventually(() => Date.now()).toBeGreaterThan(made + 100);
    await expect(ann.group.admit(answer)).rejects.toMatchObject({ code: 'invitation-ended' });
  });

  it('join although the answer of the primary is lost', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    let bob = await world.device('bob');
    world.wires.tap = (_from, _to, text) => (text.includes('"admitted"') ? undefined : text);
    await ann.group.admit(await bob.group.join(await ann.group.invite({ user: 'bob', spaces: ALL })));
    bob = await world.reload(bob);
    expect(bob.group.state.role).toBe('joining');

    world.wires.tap = (_from, _to, text) => text;
    await world.link(ann, bob);
    expect(await bob.book('blue')).toBe('applied');
    await eventually(() => bob.group.state.role).toBe('member');
  });

  it('show no secret to a device that cannot prove that it is the primary', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const bob = await world.device('bob');
    const said: string[] = [];
    world.wires.tap = (from, _to, text) => {
      if (from === 'bob') said.push(text);
      return text.includes('"serving"') ? text.replace('"user":"ann"', '"user":"eve"') : text;
    };
    await bob.group.join(await ann.group.invite({ user: 'bob', spaces: ALL }));
    await world.link(bob, ann).catch(() => 'the link may end before it is listed');
    await eventually(() => said.join()).toContain('"forged"');
    expect(said.join()).not.toContain('"enter"');
    expect(ann.members).toEqual(['ann']);
  });

  it('tell a stranger nothing, whatever it asks for', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    await ann.book('secret-room');
    const eve = await world.device('eve');
    // Eve has seen an invitation that has ended, so she knows the key of the group.
    await eve.group.join(await ann.group.invite({ user: 'eve', spaces: ALL }));
    await ann.group.invite({ user: 'bob', spaces: ALL });
    const heard: string[] = [];
    world.wires.tap = (from, _to, text) => {
      if (from === 'ann') heard.push(text);
      return text.includes('"enter"') ? '.G{"kind":"open","tunnel":7}' : text;
    };
    await world.link(ann, eve);
    await eventually(() => heard).toContain('.G{"kind":"close","tunnel":7}');
    expect(heard.join()).not.toMatch(/secret-room|team|welcome|"certificate"/);
  });

  it('belong to one group or one server', async () => {
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob');
    const [cal] = await world.groupOf('cal');
    const other = { code: 'group-other' };
    await expect(bob.group.join(await cal.group.invite({ user: 'bob', spaces: ALL }))).rejects.toMatchObject(other);
    await expect(bob.group.found({ user: 'bob' })).rejects.toMatchObject(other);
    await expect(ann.group.found({ user: 'ann' })).rejects.toMatchObject(other);
    await world.link(bob, cal);
    expect([await cal.book('blue'), await bob.book('blue')]).toEqual(['applied', 'applied']);

    const trip = group('trip', { primary: () => import('@oxbow/server/in-page') });
    const near = peers({ keys: new Disks().keys });
    await expect(openReplica({ app, storage: memory(), sync: [trip, near, server('ws://127.0.0.1:1/sync')] }))
      .rejects.toMatchObject({ code: 'bad-argument' });
    await expect(openReplica({ app, storage: memory(), sync: [trip] })).rejects.toMatchObject({ code: 'peers-missing' });
  });

  it('cannot run an app whose rules only a server knows', async () => {
    const sync = [group('trip', { primary: () => import('@oxbow/server/in-page') }), peers({ keys: new Disks().keys })];
    await expect(openReplica({ app: { ...app, needsServerRules: true }, storage: memory(), sync }))
      .rejects.toMatchObject({ code: 'bad-app', message: expect.stringContaining('secret rules') });
  });

  it('may bring a store from before the app used peers', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const disks = new Disks();
    const before = await openReplica({ app, storage: disks.replica });
    (await before.open('team')).mutate.book({ room: 'blue' });
    await before.close({ discard: true });
    await world.admit(ann, await world.device('bob', disks));
    await eventually(() => ann.bookings()).toEqual(['blue: bob']);
  });
});
