/** Ends the share links of src/sharing/ after a restore that `npm run restore` hasn't made. */
import { randomUUID } from 'node:crypto';
import type { ServerAccess } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import app from '../src/app/app.ts';

/** A backup has links that were revoked later, so a restore ends them all. Returns their number. */
export async function endAllLinks({ url, token }: ServerAccess): Promise<number> {
  const sync = [server(url, { token })];
  const replica = await openReplica({ app, user: 'backend', storage: memory(), sync });

  const closed: string[] = [];

  async function endLinksIn(people: string): Promise<number> {
    const space = await replica.open(people);
    const { stalled } = space.health;
    space.close();
    // A space that doesn't open, as during an import, must not keep the links of others alive.
    if (stalled) {
      closed.push(`${people} (${stalled.code})`);
      return 0;
    }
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
    if (closed.length === 0) return count;
    throw new Error(`Run this again once these spaces open: ${closed.join(', ')}`);
  } finally {
    await replica.close();
  }
}
