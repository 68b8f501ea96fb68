/**
 * What the passenger wants to get done on a ride. Each errand is prepared in the office, and moves
 * more data than fits between two tunnels.
 */
import type { FileId } from '@oxbow/sdk/internal';
import { Downloader } from '../../../../packages/sdk/src/features/offline/downloader.js';
import { LiveNamedQuery } from '../../../../packages/sdk/src/features/queries/machine/live-query.js';
import { encodedArgs } from '../../../../packages/sdk/src/features/queries/query-call.js';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import type { Random } from '../world/random.js';
import type { World } from '../world/world.js';
import { app, awaited, type Device, type Note } from './cast.js';
import type { ErrandName } from './draw.js';

export interface Office {
  readonly world: World;
  readonly random: Random;
  readonly passenger: Device;
  readonly teammate: Device;
  /** From now on, the passenger is on the train. */
  readonly depart: () => void;
}

export interface Errand {
  /** How much must cross the line. */
  readonly bytes: number;
  isDone(): boolean;
  /** Why it is stuck, if the app does not learn that from `health` or from a report. */
  stalled?(): string | undefined;
  /** What has arrived, and what should have. */
  results(): readonly [unknown, unknown];
}

export const TEAM = 'team0';
const NOTE_CHARS = 1_000;
const CHUNK_BYTES = 1_048_576;

function bytesOf(random: Random, length: number): Buffer {
  const words = new Uint32Array(Math.ceil(length / 4)).map(() => random.uint32());
  return Buffer.from(words.buffer, 0, length);
}

const noteOf = (random: Random, chars: number): Note =>
  ({ id: random.uint32().toString(36), text: bytesOf(random, Math.ceil(chars * 0.75)).toString('base64') });

const spacesUpTo = (count: number): string[] => Array.from({ length: count }, (_, at) => `team${at}`);

/** Spreads notes with so many bytes in all over the spaces, and returns how many each one has. */
function fill({ world, random, teammate }: Office, spaces: readonly string[], bytes: number, batch = 100): number {
  const count = Math.ceil(bytes / spaces.length / NOTE_CHARS);
  for (const space of spaces) {
    for (let left = count; left > 0; left -= batch) {
      teammate.put(space, Array.from({ length: Math.min(batch, left) }, () => noteOf(random, NOTE_CHARS)));
    }
  }
  world.run(world.now + 1_000);
  return count;
}

/** The teammate changes a random note once a second, which leaves its text as it is. */
function keepWorking({ random, teammate }: Office, spaces: readonly string[]): void {
  const { clock } = teammate.host.config;
  const notes = spaces.map((name) => teammate.open(name))
    .flatMap((space) => space.query((tx) => tx.note.all()).map(({ id }) => ({ space, id })));
  const work = (): void => {
    const { space, id } = random.pick(notes);
    space.mutate('like', id, clock.now());
    clock.after(1_000, work);
  };
  work();
}

/** Both devices have the team's space, in which the teammate works. */
function share(office: Office): void {
  office.passenger.open(TEAM);
  fill(office, [TEAM], 1);
  keepWorking(office, [TEAM]);
}

const textsIn = ({ passenger, teammate }: Office, spaces: readonly string[]) => () =>
  [spaces.map((space) => passenger.texts(space)), spaces.map((space) => teammate.texts(space))] as const;

function load(office: Office, spaces: readonly string[]): Errand {
  const { passenger } = office;
  const bytes = 3e6;
  const rows = fill(office, spaces, bytes);
  keepWorking(office, spaces);
  office.depart();
  for (const space of spaces) passenger.open(space);
  const isLoaded = (space: string): boolean => {
    const { arriving = 0, isLoaded = false } = passenger.host.facts(spaceId(space)) ?? {};
    // The server adds a few rows of its own, with the outcomes of the newest updates.
    if (arriving > rows + 50) throw new Violation('`arriving` counts each row once', `${arriving} of ${rows} rows`);
    return isLoaded;
  };
  return { bytes, isDone: () => spaces.every(isLoaded), results: textsIn(office, spaces) };
}

/** `write` makes what the passenger misses. A commit has each text as argument and as row. */
function catchUp(office: Office, bytes: number, write: () => void): Errand {
  const { world, passenger, teammate } = office;
  share(office);
  passenger.host.goOffline();
  write();
  world.run(world.now + 1_000);
  const [{ csn }, space] = [teammate.open(TEAM), passenger.open(TEAM)];
  office.depart();
  passenger.host.goOnline();
  return { bytes, isDone: () => space.csn >= csn, results: textsIn(office, [TEAM]) };
}

function attach({ world, random }: Office, device: Device): { id: FileId; content: Buffer } {
  const content = bytesOf(random, 2.2e6);
  const id = awaited<FileId>(world, (done) => device.files.add(spaceId(TEAM), {
    size: content.length,
    read: (from, to, read) => world.soon(() => read({ ok: true, value: new Uint8Array(content.subarray(from, to)) })),
  }, done));
  device.put(TEAM, [{ id: 'photo', text: id }]);
  world.run(world.now + 2_000);
  return { id, content };
}

/** Reads a file as `blob()` does. Its timeout outlasts a tunnel, but not the download. */
function read({ files }: Device, id: FileId, size: number, done: (content: Buffer) => void): void {
  const chunks: Uint8Array[] = [];
  const next = (): void => {
    if (chunks.length * CHUNK_BYTES >= size) return done(Buffer.concat(chunks));
    files.read({ space: spaceId(TEAM), id, piece: chunks.length }, 60_000, (got) => {
      if (!got.ok) throw new Violation('a transfer makes progress while the link keeps breaking', got.error.message);
      chunks.push(got.value);
      next();
    });
  };
  next();
}

const contentOn = ({ world }: Office, device: Device, id: FileId, size: number): Buffer =>
  awaited(world, (done) => read(device, id, size, (value) => done({ ok: true, value })));

function ask(office: Office, spaces: readonly string[], bytes: number): Errand {
  const { passenger, teammate } = office;
  fill(office, spaces, bytes);
  office.depart();
  const query = new LiveNamedQuery({
    app, name: 'texts', args: encodedArgs(app, 'texts', undefined), report: (error) => passenger.reports.push(error),
  });
  query.follow(spaces);
  query.join(passenger.host.machine);
  return {
    bytes, isDone: () => query.get().parts.size === spaces.length, stalled: () => query.get().error?.message,
    results: () => [[...query.get().parts.values()], spaces.map((space) => teammate.texts(space))],
  };
}

function keepOffline(office: Office, spaces: readonly string[]): () => boolean {
  office.depart();
  const { host } = office.passenger;
  const download = new Downloader(host, { withFiles: true, changed: () => undefined });
  download.setNames(new Set(spaces.map(spaceId)));
  return () => download.progress.available === spaces.length;
}

export const ERRANDS: Readonly<Record<ErrandName, (office: Office) => Errand>> = {
  'a first load': (office) => load(office, [TEAM]),
  'first loads of several spaces': (office) => load(office, spacesUpTo(6)),

  'a large update': (office) => {
    const { passenger, random } = office;
    share(office);
    office.depart();
    passenger.put(TEAM, [noteOf(random, 950_000)]);
    passenger.put(TEAM, [noteOf(random, 10)]);
    const space = passenger.open(TEAM);
    // The row comes back in the commit, and after a cut the arguments may come with it.
    return { bytes: 2.2e6, isDone: () => space.unsettledCount === 0, results: textsIn(office, [TEAM]) };
  },

  'many missed commits': (office) => catchUp(office, 2e6, () => fill(office, [TEAM], 1e6, 5)),
  'a large missed commit': (office) => catchUp(office, 2e6, () => office.teammate.put(TEAM, [noteOf(office.random, 950_000)])),
  'more missed commits than the server keeps': (office) => catchUp(office, 2.5e6, () => {
    fill(office, [TEAM], 2.5e6);
    keepWorking(office, [TEAM]);
  }),

  'the upload of a file': (office) => {
    const { passenger, teammate } = office;
    share(office);
    office.depart();
    const { id, content } = attach(office, passenger);
    return {
      bytes: content.length, isDone: () => passenger.files.state(spaceId(TEAM), id).server === 'stored',
      results: () => [contentOn(office, teammate, id, content.length), content],
    };
  },

  'the download of a file': (office) => {
    share(office);
    const { id, content } = attach(office, office.teammate);
    office.depart();
    let arrived: Buffer | undefined;
    read(office.passenger, id, content.length, (all) => (arrived = all));
    return { bytes: content.length, isDone: () => arrived !== undefined, results: () => [arrived, content] };
  },

  'a large result': (office) => ask(office, [TEAM], 1e6),
  'many small results': (office) => ask(office, spacesUpTo(120), 1.2e6),

  'spaces for offline use': (office) => {
    const spaces = spacesUpTo(office.random.pick([1, 3, 10]));
    fill(office, spaces, 3e6);
    keepWorking(office, spaces);
    return { bytes: 3e6, isDone: keepOffline(office, spaces), results: textsIn(office, spaces) };
  },

  'a file for offline use': (office) => {
    fill(office, [TEAM], 1);
    const { id, content } = attach(office, office.teammate);
    return {
      bytes: content.length, isDone: keepOffline(office, [TEAM]),
      results: () => [contentOn(office, office.passenger, id, content.length), content],
    };
  },
};
