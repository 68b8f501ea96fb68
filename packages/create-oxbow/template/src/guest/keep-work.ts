/**
 * Gives a guest's work to the account that has signed in. The guest's store is deleted last, so
 * after a failure or a closed page, this simply runs again.
 */
import { openReplica } from '@oxbow/sdk';
import { homeSpace, workspaceId, workspaceSpace, type WorkspaceRow } from '@oxbow/sdk/workspaces';
import type { Session, Space } from '../account/session.ts';
import app from '../app/app.ts';
import { base, teamSpace } from '../app/base.ts';
import { COPIED_TABLES, copyRows } from '../app/copy.ts';
import { deleteFormerGuest, endGuest, storageOf, storedGuest, type Guest } from './guest.ts';

type Replica = Session['replica'];

/** Rejects with `store-in-use` while another tab shows the guest's work or is copying it. */
export async function keepGuestWork(session: Session): Promise<void> {
  const guest = storedGuest();
  if (guest === null) return;
  if (guest.id === session.user.id) await takeOwnName(session);
  else await copyWorkspaces(guest, session);
  endGuest();
  // If a frozen tab is in the way, the next start deletes the store.
  await deleteFormerGuest(session.user).catch(reportError);
}

/** A new account has the guest's ID and store, so only the name "Guest" has to change. */
async function takeOwnName({ replica, home, user }: Session): Promise<void> {
  await untilSent(home);
  for (const { id } of home.query((tx) => tx.workspace.all())) {
    await withSpace(replica, workspaceSpace(id), async (people) => {
      // The home may list a workspace before its members have arrived, so wait for the server.
      const member = await people.read((tx) => tx.member.get(user.id));
      if (member === undefined || member.name === user.name) return;
      await people.mutate.setMemberName({ name: user.name }).until('saved');
    });
  }
}

async function copyWorkspaces(guest: Guest, session: Session): Promise<void> {
  // Without tabs(), this tab has the store to itself, so nothing can change it during the copy.
  const old = await openReplica({ app, user: guest.id, storage: storageOf(guest.id) });
  try {
    const home = await old.open(homeSpace(guest.id));
    const workspaces = home.query((tx) => tx.workspace.all());
    const deleted = home.query((tx) => tx.formerWorkspace.all());
    const teams = [...workspaces, ...deleted].map(({ id }) => teamSpace(id));
    for (const name of await old.stored()) {
      const copied = teams.includes(name) ? COPIED_TABLES : [];
      const used = await withSpace(old, name, usedTables);
      const missed = used.find((table) => !copied.includes(table));
      if (missed) throw new Error(`src/app/copy.ts does not copy the table “${missed}”.`);
    }
    for (const workspace of workspaces) {
      await withSpace(old, teamSpace(workspace.id), (from) =>
        copyWorkspace(workspace, from, guest, session),
      );
    }
  } finally {
    await old.close();
  }
}

/** The work gets a workspace of its own, so that the account's teammates don't see it. */
async function copyWorkspace(workspace: WorkspaceRow, from: Space, guest: Guest, session: Session) {
  if (usedTables(from).length === 0) return;
  const { replica, home, user } = session;
  // With the same nonce, each attempt arrives at the same workspace.
  const nonce = workspace.id;
  const id = workspaceId(home.id, nonce);
  if (!home.query((tx) => tx.workspace.has(id) || tx.formerWorkspace.has(id))) {
    const name = `${workspace.name.slice(0, 80)} (from guest)`;
    home.mutate.foundWorkspace({ nonce, name, memberName: user.name });
  }
  await untilSent(home);
  // The user has deleted the copy since the last attempt.
  if (home.query((tx) => tx.formerWorkspace.has(id))) return;
  if (!home.query((tx) => tx.workspace.has(id))) throw new Error('The server has refused it.');

  await withSpace(replica, teamSpace(id), async (to) => {
    await copyRows(from, to, (id) => (id === guest.id ? user.id : id));
    await untilSent(to);
    if (to.conflicts.length > 0) throw new Error('The server has refused a part of it.');
    const stale = usedTables(to).find((name) =>
      to.query((tx) => mentions(tx[name].all(), guest.id)),
    );
    if (stale) throw new Error(`src/app/copy.ts leaves the guest’s ID in the table “${stale}”.`);
  });
}

/** Returns the names of the app's own tables that have rows in this space. */
function usedTables(space: Space) {
  // reason: Object.keys forgets the type of the keys.
  const names = Object.keys(app.tables) as (keyof typeof app.tables)[];
  const own = names.filter((name) => !(name in base.tables));
  return space.query((tx) => own.filter((name) => tx[name].all().length > 0));
}

function mentions(value: unknown, id: string): boolean {
  if (typeof value !== 'object' || value === null) return value === id;
  const isCollection = value instanceof Set || value instanceof Map;
  const parts = isCollection ? [...value] : Object.entries(value).flat();
  return parts.some((part) => mentions(part, id));
}

/** Unlike a receipt, this also waits for the updates of an earlier attempt. */
function untilSent(space: Space): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribe = space.health.subscribe(check);
    function check() {
      if (space.pending().length > 0) return;
      unsubscribe();
      resolve();
    }
    check();
  });
}

async function withSpace<T>(replica: Replica, name: string, use: (space: Space) => T | Promise<T>) {
  const space = await replica.open(name);
  try {
    return await use(space);
  } finally {
    space.close();
  }
}
