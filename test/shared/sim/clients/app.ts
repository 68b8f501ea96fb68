/**
 * The app of the simulated clients. It is small, and made to reveal faults:
 *
 * - Bookings conflict, and have alternatives.
 * - `firstFree` reads a range.
 * - Counters reveal updates that are lost or applied twice.
 * - `brittle` fails depending on the state.
 * - A pin depends on a booking, and its row notes whether the booking was there. Three mutations
 *   write pins, each with another rule for the case that the booking is rejected.
 * - `give` moves money to other spaces. The sum of all money must stay the same.
 * - `append` appends a value to lists in several spaces, and notes what it has read there.
 * - `post` writes a pin to other spaces, if a booking is there. `answer` depends on such a pin.
 * - `shift` moves a booking to another space. `invite` sets the right of a user to a site.
 * - `write` edits a shared text, which takes no edit while the counter `x` has certain totals.
 * - `moveCard` and `pasteCard` change ordered lists (cards.ts).
 * - Version 2 marks each counter once, and renames the argument `by` of `add` to `amount`.
 */
import { defineApp, mutation, reject, table, unchecked, type PutOptions, type TableOf } from '@oxbow/sdk/internal';
import { textMutation, textTable, type TextTable } from '@oxbow/sdk/text';
import { withBackends, type BackendApp } from '../backends/app.js';
import { CHUNK_BYTES } from '../files/draw.js';
import { append, spacesOf, type AppendArgs, type Found, type List } from '../../checkers/list-workload.js';
import { hasFeature, type Feature } from '../combined.js';
import { withStock } from '../constraints/app.js';
import { withSheets } from '../saves/app.js';
import { withWorkspaces } from '../workspaces/app.js';
import { cardMutations, cardTables } from './cards.js';
import { QUERIES } from '../queries/app.js';
import { undoWishOf } from './wishes.js';

export interface Booking {
  readonly id: string;
  readonly room: string;
  readonly hour: number;
  readonly title: string;
}
export interface Counter {
  readonly id: string;
  readonly total: number;
  /** How often the row was migrated to version 2 of the app. It must never be more than 1. */
  readonly lifts?: number;
}
export interface Pin {
  readonly id: string;
  readonly booking: string;
  readonly isThere: boolean;
}
interface Add {
  readonly id: string;
  readonly by?: number;
  readonly amount?: number;
  readonly wish?: string;
}
interface Slot {
  readonly room: string;
  readonly hour: number;
}
export interface Book extends Booking {
  readonly orElse: readonly Slot[];
}

export const HOURS = 6;
/** The name of the list that each space has. */
export const LIST = 'list';

/** Converts the arguments of `add` from version 1 of the app to version 2. */
const migrated = ({ by = 0, ...args }: Add): Add => ({ ...args, amount: by });

/** Converts arguments to version 2 of the app if they are those of version 1. */
export const presentArgs = (args: unknown): unknown =>
  // reason: only `add` has the field.
  typeof args === 'object' && args !== null && 'by' in args ? migrated(args as Add) : args;

interface PinArgs {
  readonly id: string;
  readonly booking: string;
}
interface PinTx {
  readonly booking: { has(key: string): boolean };
  readonly pin: { put(row: Pin, options: PutOptions): void };
}

function pin(tx: PinTx, { id, booking }: PinArgs): void {
  tx.pin.put({ id, booking, isThere: tx.booking.has(booking) }, { overwrite: true });
}

export interface Post {
  readonly id: string;
  readonly to: readonly string[];
  /** The post is rejected if its home lacks this booking. */
  readonly booking?: string;
}
export interface Answer {
  readonly id: string;
  readonly post: string;
}
/** The mutations that name other spaces. Commits do not keep their arguments. */
export const OVER_SPACES: ReadonlySet<string> =
  new Set(['give', 'append', 'post', 'shift', 'invite', 'deliver', 'saveSheetIn', 'issueThere', 'stampThere']);
/** What the pin of a post has in place of a booking. */
export const POSTED = 'posted';

export interface Purse {
  readonly id: string;
  readonly euros: number;
}
/** How much money each space has in the beginning. */
export const EUROS = 20;
export const moneyIn = (tx: { readonly purse: { get(key: string): Purse | undefined } }): number =>
  tx.purse.get('money')?.euros ?? EUROS;

export type MemberRight = 'none' | 'r' | 'w' | 'rw';
/** A user without such a row has the right `rw`, so that a run is busy from its start. */
export interface Member {
  readonly id: string;
  readonly right: MemberRight;
}
export const siteOf = (space: string): string => space.split('/')[0] ?? space;

const access = {
  tables: ['member'],
  from: siteOf,
  right: (tx: { readonly member: { get(key: string): Member | undefined } }, user: string) => {
    const { right = 'rw' } = tx.member.get(user) ?? {};
    return right === 'none' ? undefined : right;
  },
};

export const TEXT = 'note/1';
export const FIRST_TEXT = 'Once upon a time';
export const RICH_TEXT = 'page';
const TASK = [{ type: 'list' }, { type: 'task' }, { type: 'paragraph' }];
export const FIRST_BLOCKS = [
  { block: [{ type: 'heading' }], keep: 0 }, 'Plan', { block: TASK, keep: 0 }, 'pack', { block: TASK, keep: 1 }, 'go',
];

const write = textMutation<{ body: TextTable; counter: TableOf<Counter, Counter, 'id', object> }>()({
  table: 'body',
  allow: (tx) => (tx.counter.get('x')?.total ?? 0) % 5 !== 4 || reject('signed'),
  initial: (_, id) => (id === RICH_TEXT ? FIRST_BLOCKS : FIRST_TEXT),
});

function makeApp(version: 1 | 2, hasAccess = false) {
  const fresh = version === 1 ? {} : { lifts: 1 };
  /**
   * The number to add. Version 1 of the app calls this argument `by`, version 2 calls it `amount`.
   */
  const amountOf = ({ by, amount }: Add): number => (version === 1 ? by : amount) ?? NaN;
  return defineApp({
    name: 'simulated',
    version,
    minVersion: 1,
    ...(hasAccess && { access }),
    tables: {
      booking: table<Booking>()({ key: 'id', indexes: { bySlot: ['room', 'hour'] } }),
      counter: table<Counter>()({
        key: 'id',
        migrate: version === 1 ? {} : {
          2: (row: Counter) => ({ ...row, lifts: (row.lifts ?? 0) + 1 }),
        },
      }),
      pin: table<Pin>()({ key: 'id' }),
      purse: table<Purse>()({ key: 'id' }),
      list: table<List>()({ key: 'id' }),
      found: table<Found>()({ key: 'id' }),
      member: table<Member>()({ key: 'id' }),
      body: textTable(),
      ...cardTables,
    },
    mutations: {
      book: mutation({
        args: unchecked<Book>(),
        check: (tx, a) => tx.booking.index('bySlot').get(a.room, a.hour).none(),
        apply: (tx, a) => tx.booking.put({ id: a.id, room: a.room, hour: a.hour, title: a.title }, { overwrite: true }),
        alternatives: (a) => a.orElse.map((slot) => ({ ...a, ...slot })),
        merge: (_tx, a) => reject('room-taken', { room: a.room, hour: a.hour }),
        inverse: (a) => ({ name: 'cancel', args: { id: a.id, wish: undoWishOf(a) } }),
      }),
      firstFree: mutation({
        args: unchecked<{ id: string; room: string }>(),
        apply: (tx, a) => {
          let hour = 0;
          for (const taken of tx.booking.index('bySlot').get(a.room)) {
            if (taken.hour > hour) break;
            hour = taken.hour + 1;
          }
          if (hour >= HOURS) return reject('room-full', { room: a.room });
          tx.booking.put({ id: a.id, room: a.room, hour, title: tx.id() }, { overwrite: true });
          return undefined;
        },
      }),
      move: mutation({
        args: unchecked<{ id: string; room: string; hour: number }>(),
        check: (tx, a) =>
          tx.booking.has(a.id) && tx.booking.index('bySlot').get(a.room, a.hour).none(),
        apply: (tx, a) => tx.booking.update(a.id, { room: a.room, hour: a.hour }),
        merge: (tx, a) => {
          if (!tx.booking.has(a.id)) return reject('gone', { id: a.id });
          tx.booking.update(a.id, { title: `wanted ${a.room} at ${a.hour}` });
          return undefined;
        },
      }),
      cancel: mutation({
        args: unchecked<{ id: string }>(),
        apply: (tx, a) => tx.booking.delete(a.id),
        inverse: (a, { before }) => {
          const row = before.booking.get(a.id);
          return row && { name: 'book', args: { ...row, orElse: [], wish: undoWishOf(a) } };
        },
      }),
      add: mutation({
        args: unchecked<Add>(),
        version,
        upgrade: version === 1 ? {} : {
          1: migrated,
        },
        apply: (tx, a) => {
          const { total = 0, ...row } = tx.counter.get(a.id) ?? {};
          tx.counter.put({ ...row, ...fresh, id: a.id, total: total + amountOf(a) });
        },
        inverse: (a) => ({
          name: 'add',
          args: { id: a.id, [version === 1 ? 'by' : 'amount']: -amountOf(a), wish: undoWishOf(a) },
        }),
      }),
      pin: mutation({ args: unchecked<PinArgs>(), apply: pin, ifNeededIsRefused: 'reject' }),
      pinOrAsk: mutation({ args: unchecked<PinArgs>(), apply: pin, ifNeededIsRefused: 'review' }),
      pinAnyhow: mutation({ args: unchecked<PinArgs>(), apply: pin }),
      give: mutation({
        args: unchecked<{ to: readonly string[]; euros: number }>(),
        spaces: ({ to }) => to,
        check: (tx, { to, euros }) => moneyIn(tx) >= euros * to.length || reject('poor'),
        apply: (tx, { to, euros }) => {
          tx.purse.put({ id: 'money', euros: moneyIn(tx) - euros * to.length });
          for (const space of to) {
            const other = tx.in(space);
            other.purse.put({ id: 'money', euros: moneyIn(other) + euros });
          }
        },
      }),
      append: mutation({ args: unchecked<AppendArgs>(), spaces: spacesOf, apply: (tx, args) => append(tx, args) }),
      post: mutation({
        args: unchecked<Post>(),
        spaces: ({ to }) => to,
        check: (tx, { booking }) => booking === undefined || tx.booking.has(booking) || reject('gone'),
        apply: (tx, { id, to }) => {
          for (const space of to) tx.in(space).pin.put({ id, booking: POSTED, isThere: true }, { overwrite: true });
        },
      }),
      answer: mutation({
        args: unchecked<Answer>(),
        apply: (tx, { id, post }) => tx.pin.put({ id, booking: post, isThere: tx.pin.has(post) }, { overwrite: true }),
        ifNeededIsRefused: 'reject',
      }),
      shift: mutation({
        args: unchecked<{ id: string; to: string }>(),
        spaces: ({ to }) => [to],
        apply: (tx, { id, to }) => {
          const row = tx.booking.get(id);
          if (row === undefined) return reject('gone');
          const { booking } = tx.in(to);
          if (!booking.index('bySlot').get(row.room, row.hour).none()) return reject('room-taken');
          tx.booking.delete(id);
          booking.put(row, { overwrite: true });
          return undefined;
        },
      }),
      invite: mutation({
        args: unchecked<Member & { site: string }>(),
        spaces: ({ site }, { space }) => (site === space ? [] : [site]),
        apply: (tx, { id, right, site }, { space }) =>
          (site === space ? tx : tx.in(site)).member.put({ id, right }, { overwrite: true }),
        server: { authorize: () => true },
      }),
      write,
      ...cardMutations,
      brittle: mutation({
        args: unchecked<{ id: string }>(),
        apply: (tx, a) => {
          tx.counter.put({ ...fresh, id: `${a.id}-seen`, total: tx.random() }, { overwrite: true });
          if ((tx.counter.get(a.id)?.total ?? 0) % 3 === 0) throw new Error('not on a multiple of three');
        },
      }),
    },
  });
}

export const app = makeApp(1);

const apps = { 1: app, 2: makeApp(2) } as const;
export type Version = keyof typeof apps;

const appsWithAccess = { 1: makeApp(1, true), 2: makeApp(2, true) } as const;
const appsWithWorkspaces = { 1: withWorkspaces(apps[1]), 2: withWorkspaces(apps[2]) } as const;
const appsWithStock = { 1: withStock(apps[1]), 2: withStock(apps[2]) } as const;
const appsWithSheets = { 1: withSheets(apps[1]), 2: withSheets(apps[2]) } as const;

/** What a tab shows to the others in a run with presence. */
export interface Shown {
  readonly tab: string;
  readonly user: string;
  readonly space: string;
  readonly move: string;
}
export const SHOWN = unchecked<Shown>();

type Kinds = Partial<Record<'members' | 'backends' | 'uploads' | 'presence' | 'queries' | 'constraints' | 'saves', unknown>> & {
  readonly features?: readonly Feature[];
};

const plainOf = (kinds: Kinds, version: Version): typeof app =>
  (hasFeature(kinds, 'workspaces') ? appsWithWorkspaces : kinds.members === undefined ? apps : appsWithAccess)[version];

const backendApps = new Map<string, BackendApp>();

export function backendAppOf(kinds: Kinds, version: Version, lacked?: string): BackendApp {
  const key = `${kinds.members === undefined} ${hasFeature(kinds, 'workspaces')} ${version} ${lacked}`;
  const made = backendApps.get(key) ?? withBackends(plainOf(kinds, version), lacked);
  backendApps.set(key, made);
  return made;
}

/** The app with all that a run of this kind needs. */
export function appOf(kinds: Kinds, version: Version): typeof app {
  if (kinds.constraints !== undefined) return appsWithStock[version];
  if (kinds.saves !== undefined) return appsWithSheets[version];
  if (kinds.queries !== undefined) return { ...appOf({ ...kinds, queries: undefined }, version), queries: QUERIES };
  const { backends, uploads, presence } = kinds;
  // reason: it has all tables and mutations of `app`, but its type names only the added mutations.
  const base = backends === undefined ? plainOf(kinds, version) : backendAppOf(kinds, version) as unknown as typeof app;
  if (uploads !== undefined) return { ...base, files: { chunkBytes: CHUNK_BYTES } };
  // reason: only a server reads this field of the app that it was given.
  return presence === undefined ? base : { ...base, presence: SHOWN as unknown as undefined };
}
