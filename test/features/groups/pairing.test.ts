/**
 * Pairs real replicas in one process. The camera and real networks are tested in test/product/e2e.
 */
import { createPairing, type Pairing, type PairingOptions } from '@oxbow/sdk/pairing';
import { describe, expect, it } from 'vitest';
import { eventually, newWorld } from './world.js';

async function started(options: PairingOptions): Promise<Pairing> {
  const pairing = createPairing({ page: 'https://rooms.example/', space: 'team', ...options });
  await pairing.start();
  return pairing;
}

const linkOf = ({ state }: Pairing): string => state.link ?? '';

async function pair(inviter: Pairing, other: Pairing): Promise<void> {
  await other.enter(linkOf(inviter));
  expect(other.state.step).toBe('answering');
  await inviter.enter(linkOf(other));
  for (const side of [inviter, other]) {
    await eventually(() => side.state).toMatchObject({ step: 'connected', link: undefined, error: undefined });
  }
}

/** Two members who are not connected, and have both opened the dialog. */
async function twoMembers() {
  const world = newWorld();
  const [first, second] = await world.groupOf('ann', 'bob');
  const [ann, bob] = [await world.reload(first), await world.reload(second)];
  return { world, ann: await started({ peers: ann.replica.peers }), bob: await started({ peers: bob.replica.peers }) };
}

describe('a pairing', () => {
  it('admits a new device to a group', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const joining = await started({ group: (await world.device('bob')).group });
    expect(joining.state).toEqual({ step: 'idle', isScanning: false });
    await pair(await started({ group: ann.group, member: { user: 'bob', spaces: { '*': 'rw' } } }), joining);
    await eventually(() => ann.members).toEqual(['ann', 'bob']);
  });

  it('refuses a text that does not fit, and keeps its invitation valid', async () => {
    const { ann, bob } = await twoMembers();
    const link = linkOf(ann);
    for (const [entered, code] of [
      [link, 'invitation-own'], [linkOf(bob).replace('=team', '=kiln'), 'invitation-other-space'],
      ['https://menu.example/', 'invitation-invalid'], ['a cut off', 'invitation-invalid'], ['', 'invitation-invalid'],
    ] as const) {
      await ann.enter(entered);
      expect(ann.state).toMatchObject({ step: 'inviting', link, entered, error: { code } });
    }
    await pair(ann, bob);
  });

  it('shows a new invitation after the devices have failed to connect', async () => {
    const { world, ann, bob } = await twoMembers();
    const used = linkOf(ann);
    await bob.enter(used);
    world.wires.cut('ann');
    await ann.enter(linkOf(bob));
    expect(ann.state).toMatchObject({ step: 'inviting', error: { code: 'peer-failed' } });
    expect(linkOf(ann)).not.toBe(used);
    await pair(ann, bob);
  });

  it('ends on both sides if the devices were connected already', async () => {
    const { ann, bob } = await twoMembers();
    await pair(ann, bob);
    await Promise.all([ann.start(), bob.start()]);
    await pair(ann, bob);
  });

  it('shows the answer if a code is entered before its own invitation is ready', async () => {
    const { ann, bob } = await twoMembers();
    await Promise.all([bob.start(), bob.enter(linkOf(ann))]);
    expect(linkOf(bob)).toContain('#near=a,');
  });

  it('stays idle if it is stopped while it connects', async () => {
    const { ann, bob } = await twoMembers();
    await bob.enter(linkOf(ann));
    ann.subscribe(() => { if (ann.state.step === 'connecting') ann.stop(); });
    await ann.enter(linkOf(bob));
    expect(ann.state).toEqual({ step: 'idle', isScanning: false });
  });

  it('needs peers or a group', () => {
    expect(() => createPairing({})).toThrow(expect.objectContaining({ code: 'bad-argument' }));
  });
});
