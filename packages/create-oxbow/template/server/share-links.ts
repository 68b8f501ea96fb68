/** Ends the share links of src/sharing/ after a restore. */
import { randomUUID } from 'node:crypto';
import type { ServerAccess } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import { createLogger, createServer } from '@oxbow/server';
import app from '../src/app/app.ts';
import { limits } from './limits.ts';

/** A backup has links that were revoked later, so a restore ends them all. Returns their number. */
export async function endAllLinks({ url, token }: ServerAccess): Promise<number> {
  const sync = [server(url, { token })];
  const replica = await openReplica({ app, user: 'backend', storage: memory(), sync });

  async function endLinksIn(people: string): Promise<number> {
    const outcome = await replica.transact([people], { id: randomUUID() }, (tx) => {
      const links = tx.in(people).shareLink.all();
      for (const { id } of links) tx.in(people).shareLink.delete(id);
      return links.length;
    });
    if (outcome.kind === 'applied') return outcome.result;
    throw new Error(`The links in ${people} could not be ended: ${JSON.stringify(outcome)}`);
  }

  try {
    let count = 0;
    let after: string | undefined;
    do {
      const { names, next } = await replica.spaces('{*', { after });
      for (const name of names) {
        if (name === membersSpaceOf(name)) count += await endLinksIn(name);
      }
      after = next;
    } while (after !== undefined);
    return count;
  } finally {
    await replica.close();
  }
}

/** Ends the links in restored data, on a server of its own that lets in no visitor meanwhile. */
export async function endAllLinksInFolder(data: string): Promise<number> {
  const token = randomUUID();
  const sync = createServer({
    app,
    data,
    host: '127.0.0.1',
    port: 0,
    auth: { authorize: async () => undefined },
    backendToken: token,
    limits,
    dev: false,
    logger: createLogger({ level: 'silent' }),
    onFailure: (error) => {
      console.error(error.message);
      // The replica would wait for this server for ever.
      process.exit(1);
    },
  });
  try {
    const { url } = await sync.listen();
    return await endAllLinks({ url, token });
  } finally {
    await sync.close();
  }
}
