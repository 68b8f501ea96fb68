/** Test helpers: a workspace with the members ann, bob and cid, under the app's real rights. */
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import { testServer, type Devices } from '@oxbow/server/testing';
import { onTestFinished } from 'vitest';
import app from './app.ts';
import { rightsOf, teamSpace } from './base.ts';

export const PEOPLE = workspaceSpace('test');
export const TEAM = teamSpace('test');

export async function addMembers(devices: Devices<typeof app>) {
  const backend = await devices.backend();
  await backend.transact([PEOPLE], { id: 'members' }, (tx) => {
    for (const user of ['ann', 'bob', 'cid']) {
      tx.in(PEOPLE).member.put({ user, name: user, role: 'member' });
    }
  });
}

/** Starts a server and three devices. `settle()` waits until all online devices have synced. */
export async function startTeam() {
  const server = await testServer({ app, rights: rightsOf });
  onTestFinished(server.close);
  await addMembers(server);

  async function device(user: string) {
    const replica = await server.device(user);
    return { replica, team: await replica.open(TEAM) };
  }

  return {
    ann: await device('ann'),
    bob: await device('bob'),
    stranger: await device('eve'),
    settle: server.settle,
  };
}
