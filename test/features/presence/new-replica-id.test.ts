/**
 * The leader tab lists the tabs of its browser under a new replica id at once, but the other tabs
 * take that id only when they have all updates that were made under the old one.
 */
import { expect, test } from 'vitest';
import { SpacePresence } from '../../../packages/sdk/src/features/presence/machine/space-presence.js';
import { replicaId } from '../../../packages/sdk/src/replica/testing/one-space.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { PresenceWorld } from './world.js';

test('a tab that hears of its entry under a new replica id drops it when it takes that id', () => {
  const { machine } = new PresenceWorld().online('ann').member;
  const space = spaceOf('team');
  const open = machine.spaces.get(space);
  const [link] = machine.syncLinks.keys();
  if (open === undefined || link === undefined) throw new Error('The space is not online.');
  const presence = new SpacePresence(machine, space, undefined);
  let seen: unknown;
  presence.watch((entries, more) => {
    seen = { users: [...entries.values()].map(([, , user]) => user), more };
  }, '"A1"');
  presence.endTurn(open);

  const newId = replicaId('new');
  presence.onOthers(link, {
    space, version: 1, more: 5, isWhole: true,
    entries: [[newId, open.tabNumber, 'ann', '"A1"'], [replicaId('other'), 0, 'bob', '"B2"']],
  }, 0);
  presence.endTurn(open);
  open.replica.reissue(newId);
  presence.endTurn(open);

  expect(seen).toEqual({ users: ['bob'], more: 5 });
});
