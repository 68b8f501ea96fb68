/** A backend process of three-backends.long.test.ts. Its parent is the mail service. */
import { work } from '@oxbow/sdk/backend';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { app, type Booking } from './rooms-app.js';

export type Told =
  | { readonly call: number; readonly key: string; readonly booking: Booking; readonly token: number }
  | { readonly lateWrite: unknown };
/** `isLate`: write under the lock now, whatever has become of it. */
export interface Answer {
  readonly call: number;
  readonly isLate: boolean;
}

const [url = '', token = ''] = process.argv.slice(2);
const tell = (told: Told): unknown => process.send?.(told);
const waiting = new Map<number, (isLate: boolean) => void>();
process.on('message', ({ call, isLate }: Answer) => waiting.get(call)?.(isLate));
process.on('disconnect', () => process.exit());

const replica = await openReplica({ app, storage: memory(), sync: [server(url, { token })], onReport: () => undefined });
const team = await replica.open('team');
await work(await replica.open('jobs/mail'), {
  confirm: async (booking: Booking, { key, lock }) => {
    const call = waiting.size;
    const answer = new Promise<boolean>((resolve) => waiting.set(call, resolve));
    tell({ call, key, booking, token: lock.token });
    if (!await answer) return;
    const write = team.mutate.guarded({ id: 'late', locks: 'jobs/mail', ticket: lock.ticket });
    tell({ lateWrite: await write.until('decided') });
  },
}, { leaseMs: 1_500, pauseMs: 100 });
