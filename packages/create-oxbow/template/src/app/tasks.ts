/**
 * The handlers for the tasks that mutations put into the outbox. They run on the server, at least
 * once, and a handler that throws is tried again. To delay a task such as a reminder, pass
 * `{ at: new Date(…) }` as the last argument of `enqueue`.
 */
import type { Replica } from '@oxbow/sdk';
import type app from './app.ts';

export function handlersFor(replica: Replica<typeof app>) {
  return {
    async announce({ space, id }: { space: string; id: string }) {
      // `read` has the server's newest rows, while `query` may still lack the latest commits.
      const job = await replica.read([space], (tx) => tx.in(space).job.get(id));
      if (!job?.owner) return;
      // This is the place to send an email or to call another service.
      console.log(`Announcement: the job ${JSON.stringify(id)} in ${space} is taken.`);
    },
  };
}
