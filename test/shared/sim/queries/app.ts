/**
 * The named queries of a run that has them. A result repeats its question, so an answer can be
 * checked by itself. It has only fields that all versions of the app share.
 */
import { unchecked } from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';

interface Placed {
  readonly id: string;
  readonly room: string;
  readonly hour: number;
}

/** Only the parts of the app's `tx` that the queries use. */
interface BookingTx {
  readonly booking: { index(name: 'bySlot'): { get(room: string): { limit(rows: number): Iterable<Placed> } } };
}

export interface Asked {
  readonly room: string;
  readonly limit: number;
}

export interface Found extends Asked {
  readonly name: QueryName;
  readonly user: string | null;
  readonly ids: readonly string[];
}

export const QUERY_NAMES = ['room', 'sharedRoom'] as const;
export type QueryName = (typeof QUERY_NAMES)[number];

const idsIn = (tx: unknown, { room, limit }: Asked): string[] =>
  // reason: each build of the simulated app has this table.
  Array.from((tx as BookingTx).booking.index('bySlot').get(room).limit(limit), ({ id }) => id);

/** The same on all bookings of a space. */
export const plainIds = (bookings: readonly Placed[], { room, limit }: Asked): string[] =>
  bookings.filter((booking) => booking.room === room)
    .sort((a, b) => a.hour - b.hour || (a.id < b.id ? -1 : 1)).slice(0, limit).map(({ id }) => id);

/** `server.authorize` changes its mind with many commits. */
export const isShared = (ids: readonly string[]): boolean => ids.length % 2 === 0;

const named = (name: QueryName, isForWriters: boolean) => query({
  args: unchecked<Asked>(),
  run: (tx, args, { user }): Found => ({ ...args, name, user, ids: idsIn(tx, args) }),
  reduce: (a) => a,
  ...(isForWriters && { server: { authorize: (tx: unknown, args: Asked) => isShared(idsIn(tx, args)) } }),
});

export const QUERIES = { room: named('room', false), sharedRoom: named('sharedRoom', true) };
