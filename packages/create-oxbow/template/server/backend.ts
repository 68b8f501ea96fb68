/** Work that follows a commit. A handler that throws is tried again. */
import { work } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import type { BackendContext } from '@oxbow/server';
import app from '../src/app.ts';
import { OUTBOX } from '../src/base.ts';

export default async function backend({ url, token, signal }: BackendContext): Promise<void> {
  const replica = await openReplica({ app, user: 'backend', storage: memory(), sync: [server(url, { token })] });
  await work(await replica.open(OUTBOX), {
    // This is the place to send a mail, or to call another service.
    announce: (text: string) => console.log('Announcement:', JSON.stringify(text)),
  }, { signal }).finally(() => replica.close());
}
