/** Background tasks that run after a commit, or that need more rights than a user has. */
import { eraseUser, maintainWorkspaces, work, type ServerAccess } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import type { BackendContext } from '@oxbow/server';
import app from '../src/app/app.ts';
import { OUTBOX, ROLES } from '../src/app/base.ts';
import { handlersFor } from '../src/app/tasks.ts';

function connect({ url, token }: ServerAccess) {
  return openReplica({
    app,
    user: 'backend',
    storage: memory(),
    sync: [server(url, { token })],
    onReport(problem) {
      // The backend deletes spaces itself, so there is no need to warn about that.
      if (problem.code !== 'space-deleted') console.warn(`Backend: ${problem.message}`);
    },
  });
}

/** Runs alongside the server until `context.signal` aborts. */
export default async function backend(context: BackendContext): Promise<void> {
  const replica = await connect(context);
  try {
    const outbox = await replica.open(OUTBOX);
    await Promise.all([
      work(outbox, handlersFor(replica), { signal: context.signal }),
      // This erases deleted workspaces, and keeps each user's list of workspaces up to date.
      maintainWorkspaces(replica, context),
    ]);
  } finally {
    // A task whose end the server hasn't heard of runs again, so this is no reason to fail.
    await replica.close().catch((problem: Error) => console.warn(`Backend: ${problem.message}`));
  }
}

/** Called when a user deletes their account. If your app stores more user data, erase it here. */
export async function eraseData(access: ServerAccess, user: string): Promise<void> {
  const replica = await connect(access);
  try {
    await eraseUser(replica, user, { ...access, roles: ROLES });
  } finally {
    await replica.close();
  }
}
