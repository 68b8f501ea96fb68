/**
 * What tests and `npm run fixtures` share for the data of office-app.ts: its spaces, its users, and
 * what their devices do. Never change the names and the photos, because stored data has them.
 */
import * as backend from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import * as sdk from '@oxbow/sdk/node';
import { decided } from './decided.js';
import { office } from './office-app.js';

/** The parts of today's SDK that the `client.mjs` of a released build has, too. */
export const today = { ...sdk, ...backend, files, office };

export type Office = sdk.Replica<typeof office>;

/** The rule space, whose rows name the members. */
export const SITE = '{site}';
export const NOTES = '{site}/notes';
export const JOBS = 'jobs/mail';
export const LEASE_MS = 1_000;
export const FEED = { name: 'search', spaces: '{site}/*', leaseMs: LEASE_MS } as const;
export const DAY = new Date('2026-11-30');

/** What a build has made up while it wrote the data of one server. */
export interface OfficeFacts {
  /** The idempotency key of each job, by the recipient of its mail. */
  readonly jobKeys: Readonly<Record<string, string>>;
  /** The fencing token of the backend that has ended while it held the lock `billing`. */
  readonly lockToken: number;
  /** The last commit in `NOTES` that the feed has got. */
  readonly feedCsn: number;
}

/** The contents of `office.json`. */
export type StoredFacts = Readonly<Record<'node' | 'postgres', OfficeFacts>>;

/** The photo on the server has two chunks. Each photo repeats a text, so it packs well. */
export const photoOf = (name: string): Buffer =>
  Buffer.alloc(name === 'stored' ? 2 ** 20 + 100 : 300, `${name} photo `);

/** The token is the name of the user. */
export function signIn(
  urls: readonly string[], user: string, { of = today, storage = of.memory(), offline = false }: {
    readonly of?: typeof today; readonly storage?: sdk.Storage; readonly offline?: boolean;
  } = {},
): Promise<Office> {
  return of.openReplica({
    app: of.office, storage, offline, fallbackToMemory: false, sync: [of.server(urls, { token: user })],
    // Some jobs fail on purpose, and some users are refused.
    onReport: () => undefined,
  });
}

/** Gets all notes, goes offline, and writes a note with a photo. Closes the replica. */
export async function leaveWaiting(replica: Office, user: string): Promise<void> {
  const notes = await replica.open(NOTES);
  await notes.read(() => undefined, { timeoutMs: 60_000 });
  replica.goOffline();
  const photo = await files(notes).add(photoOf(user));
  await notes.mutate.write({ id: user, photo, day: DAY }).until('saved');
  await replica.close({ discard: true });
}

export interface Waiting {
  readonly updates: number;
  readonly hasPhoto: boolean;
}

/** Looks at what `leaveWaiting` has left in an offline replica, and then sends it. */
export async function sendWaiting(replica: Office, user: string, of = today): Promise<Waiting> {
  const notes = await replica.open(NOTES);
  const photo = notes.query((tx) => tx.note.get(user)?.photo) ?? '';
  const bytes = Buffer.from(await (await of.files(notes).blob(photo)).arrayBuffer());
  const pending = notes.pending();
  replica.goOnline();
  for (const { receipt } of pending) if (receipt) await decided(receipt);
  await of.files(notes).stored(photo);
  return { updates: pending.length, hasPhoto: bytes.equals(photoOf(user)) };
}

/** The ids of the notes that the server has. */
export const notesAt = (replica: Office): Promise<string[]> =>
  replica.read([NOTES], (tx) => tx.in(NOTES).note.all().map(({ id }) => id), { timeoutMs: 60_000 });

/** Whether the server gives the right bytes for the photo of this note. */
export async function hasPhotoAt(replica: Office, note: string, of = today): Promise<boolean> {
  const notes = await replica.open(NOTES);
  const photo = await notes.read((tx) => tx.note.get(note)?.photo ?? '', { timeoutMs: 60_000 });
  const blob = await of.files(notes).blob(photo, { timeoutMs: 60_000 });
  return Buffer.from(await blob.arrayBuffer()).equals(photoOf(note));
}
