/**
 * A lock that lets only one process use a folder. Two processes that write the same log or store
 * would destroy each other's data.
 *
 * The process that holds the lock listens on a local socket in the folder. The kernel closes that
 * socket when the process ends, also after `kill -9`, and after a reboot nobody listens. This works
 * between containers on one machine. The other ways do not:
 * - Node has no `flock`.
 * - A file with a process id says nothing in another container, where ids start at 1 again.
 * - LMDB's table of readers goes by process id, too. When one of two processes with the same id
 *   closes the database, it also removes the other one's readers.
 * - A file that is touched every second makes the next start wait until it is old.
 *
 * A socket on a network volume is seen by other machines, but does not answer them. So the folder
 * has to be on a local disk, as LMDB demands anyway.
 *
 * The socket of a dead process cannot be replaced in one atomic step. So sockets are numbered, and
 * the highest number counts. A new holder takes the next number with `link`, which only one process
 * can win. The highest number is never removed, so numbers only grow.
 */
import { hash, randomBytes } from 'node:crypto';
import * as fs from 'node:fs';
import * as net from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { ensureSubfolder } from './folder.js';
import { removePath } from './held-files.js';

export interface FolderLock {
  release(): Promise<void>;
}

/**
 * Another process holds the lock. `holder` is its process id as text, or `unknown` if it does not
 * answer.
 */
export interface FolderInUse {
  readonly holder: string;
}

const ANSWER_MS = 1_000;
/**
 * How often to try the next number. An attempt fails only if another process takes the same number
 * at the same moment.
 */
const ATTEMPTS_MAX = 5;
/**
 * The maximum length of a socket's path. This is the limit of macOS, the lowest of all systems.
 * Node cuts longer paths without an error.
 */
const PATH_BYTES_MAX = 103;
const NAME_BYTES_MAX = 24;

/**
 * Takes the lock whose sockets are in `path`, a folder that is created if it is missing. Rejects
 * with the system's error where no local socket can be made.
 */
export async function lockFolder(
  path: string, platform: NodeJS.Platform = process.platform,
): Promise<FolderLock | FolderInUse> {
  if (platform === 'win32') return listenOnPipe(path);
  const folder = openFolder(path, platform);
  const server = await listen(folder.socket(`new-${randomBytes(6).toString('hex')}`)).catch((error: unknown) => {
    folder.close();
    throw error;
  });
  try {
    const name = server.address();
    if (typeof name !== 'string') throw new Error('no local sockets here');
    const holder = await takeNextNumber(folder, name);
    if (holder === undefined) return { release: () => release(server, folder) };
    await release(server, folder);
    return { holder };
  } catch (error) {
    await release(server, folder);
    throw error;
  }
}

/** Tries to lock the folder. If another process holds the lock, returns that process's id. */
async function takeNextNumber(folder: Folder, mine: string): Promise<string | undefined> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const highest = Math.max(0, ...folder.numbers());
    const holder = highest === 0 ? undefined : await askHolder(folder.socket(String(highest)));
    if (holder !== undefined) return holder;
    if (!maybeLink(mine, folder.socket(String(highest + 1)))) continue;
    if (isHighest(folder, highest + 1)) return undefined;
  }
  return 'unknown';
}

/**
 * True if our number is the highest, so that we hold the lock. Then removes the older sockets. If
 * another process has taken a higher number since we listed the folder, removes ours.
 */
function isHighest(folder: Folder, mine: number): boolean {
  const numbers = folder.numbers();
  const wins = numbers.every((number) => number <= mine);
  const obsolete = wins ? numbers.filter((number) => number < mine) : [mine];
  for (const number of obsolete) folder.remove(number);
  return wins;
}

/**
 * Gives our socket its number as a second name. Returns false if another process has taken that
 * number. A socket that has only its first name (`new-…`) does not count as a lock.
 */
function maybeLink(from: string, to: string): boolean {
  try {
    fs.linkSync(from, to);
    return true;
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false;
    throw error;
  }
}

interface Folder {
  socket(name: string): string;
  numbers(): readonly number[];
  /**
   * Removes the socket with this number. A killed process also leaves the first name of its socket
   * (`new-…`), so removes that name, too.
   */
  remove(number: number): void;
  close(): void;
}

function openFolder(path: string, platform: NodeJS.Platform): Folder {
  ensureSubfolder(path);
  const { way, close } = shortWay(resolve(path), platform);
  const socket = (name: string): string => join(way, name);
  const inode = (name: string): number | undefined =>
    fs.statSync(socket(name), { throwIfNoEntry: false })?.ino;
  return {
    socket,
    numbers: () => fs.readdirSync(path).filter((name) => /^\d+$/.test(name)).map(Number),
    remove: (number) => {
      const gone = inode(String(number));
      const names = fs.readdirSync(path).filter((name) => name.startsWith('new-'));
      for (const name of names.filter((each) => gone !== undefined && inode(each) === gone)) {
        removePath(socket(name));
      }
      removePath(socket(String(number)));
    },
    close,
  };
}

/** A path to the folder that is short enough for the path of a socket. */
function shortWay(path: string, platform: NodeJS.Platform): { way: string; close: () => void } {
  if (platform === 'linux') {
    const descriptor = fs.openSync(path, 'r');
    return { way: `/proc/self/fd/${descriptor}`, close: () => fs.closeSync(descriptor) };
  }
  if (Buffer.byteLength(path) + NAME_BYTES_MAX <= PATH_BYTES_MAX) {
    return { way: path, close: () => undefined };
  }
  const folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-'));
  const way = join(folder, 'way');
  fs.symlinkSync(path, way);
  return { way, close: () => removePath(folder) };
}

/**
 * Takes the lock on Windows, with a named pipe. Pipes are no files and disappear with their
 * process, so they need no numbers.
 */
async function listenOnPipe(folder: string): Promise<FolderLock | FolderInUse> {
  ensureSubfolder(folder);
  const name = hash('sha256', finalPath(folder).toLowerCase());
  const path = `\\\\.\\pipe\\oxbow-${name}`;
  try {
    const server = await listen(path);
    return { release: () => release(server, undefined) };
  } catch (error) {
    const holder = await askHolder(path);
    if (holder === undefined) throw error;
    return { holder };
  }
}

/** The same text for all names of a folder: junctions, `subst` drives and short names. */
function finalPath(folder: string): string {
  try {
    return fs.realpathSync.native(folder);
  } catch {
    // The drivers of some RAM disks cannot tell it. Node can still follow the links by itself.
    return fs.realpathSync(folder);
  }
}

function listen(path: string): Promise<net.Server> {
  return new Promise((listening, reject) => {
    const server = net.createServer((socket) => {
      socket.on('error', () => socket.destroy());
      // A process that is stopped while it asks would otherwise keep us from releasing the lock.
      socket.end(String(process.pid), () => socket.destroy());
    });
    // Later errors are about single connections that could not be accepted. The lock still holds
    // then, because the other process sees that somebody listens.
    server.on('error', reject);
    // Another process asks here who holds the lock. Every user who may use the folder can ask, not
    // only the user of this process.
    server.listen({ path, readableAll: true, writableAll: true }, () => listening(server));
    // The lock alone must not keep the process running.
    server.unref();
  });
}

/**
 * Asks the process that listens on this socket for its id. Returns `unknown` if it may be alive and
 * does not answer, and undefined if nobody listens.
 */
function askHolder(path: string): Promise<string | undefined> {
  return new Promise((resolveHolder) => {
    let answer = '';
    const socket = net.connect(path);
    socket.setEncoding('utf8');
    // The kernel accepts connections even for a process that is stopped (SIGSTOP) and cannot
    // answer.
    socket.setTimeout(ANSWER_MS, () => socket.destroy());
    let isDead = false;
    socket.on('data', (text: string) => (answer = (answer + text).slice(0, 20)));
    // These two errors mean that nobody listens. Any other error, such as EACCES, does not tell.
    socket.on('error', (error) => {
      isDead = 'code' in error && (error.code === 'ECONNREFUSED' || error.code === 'ENOENT');
    });
    socket.on('close', () => {
      if (isDead) resolveHolder(undefined);
      else resolveHolder(/^\d+$/.test(answer) ? answer : 'unknown');
    });
  });
}

/**
 * Closing the server also removes the first name of its socket (`new-…`). The numbered name stays,
 * but nobody listens there any more.
 */
function release(server: net.Server, folder: Folder | undefined): Promise<void> {
  return new Promise((released) => {
    server.close(() => {
      folder?.close();
      released();
    });
  });
}
