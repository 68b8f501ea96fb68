/**
 * Exports unsynced updates to a file, and imports them into another replica. This is the last
 * resort when a disk fails, a server is gone, or the user gives up a browser. Updates keep their
 * ids, and the server accepts a user's updates from any replica of that user. So each update
 * happens once, whether it arrives from the file, from its former replica or from both.
 *
 * With `peers()`, the file also has signed updates of all authors (peers/signed-file.ts).
 */
import type { AppDefinition } from '../../model/index.js';
import type { Clock } from '../../drivers/clock.js';
import { updatesIn } from '../../protocol/bundle.js';
import { OxbowError, updateKey, type SpaceId, type Update, type UpdateId } from '../../protocol/index.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { CarriedUpdate } from './carried-update.js';
import type { Closing, Waiting } from '../closing.js';
import type { SpaceHealth } from '../api/health.js';
import { Receipt, type ReceiptParts } from '../api/receipt.js';
import { refusalWatch } from '../api/refusal-watch.js';
import type { OpenedPeers } from '../peers/peers.js';
import { ownReceiptOf, takeSigned, takeUnsynced, unsyncedIn } from './rescued-space.js';
import { decodeUnsynced, encodeUnsynced, type UnsyncedSpace } from './unsynced-file.js';

/**
 * These parts are loaded together with this file, because the network may be down when they are
 * needed.
 */
export { moveLocks } from '../../drivers/page/moved-locks.js';
export { comeBack } from './page-return.js';

interface Opened<A extends AppDefinition> {
  readonly replica: SpaceReplica<A>;
  readonly space: {
    readonly health: Pick<SpaceHealth, 'stalled' | 'storage' | 'subscribe'>;
    receipt(id: UpdateId): Receipt | undefined;
  };
}

export interface RescueParts<A extends AppDefinition> {
  readonly app: A;
  readonly user: string | null;
  readonly clock: Pick<Clock, 'after'>;
  readonly closing: Closing;
  readonly open: (space: SpaceId, waiting?: Waiting) => Promise<Opened<A>>;
  readonly report: (error: OxbowError) => void;
  readonly peers?: Pick<OpenedPeers, 'files'> | undefined;
}

export interface ImportOptions extends Waiting {
  /** How long to wait for the data that the updates build on. Default: 30,000. */
  readonly timeoutMs?: number;
  /**
   * Called for each space that could not be imported. The result contains the others. Without this
   * function, the first such error is thrown after the others were imported.
   */
  readonly onFailed?: (space: string, error: unknown) => void;
}

/**
 * A receipt for each imported update, by space. The updates were written by another replica. So
 * their receipts go from `local` to `committed` in one step, the updates never appear in
 * `conflicts`, and only that replica can undo them. Importing the same file again, also after a
 * restart, gives receipts for the same updates.
 */
export type Imported = Readonly<Record<string, readonly Receipt[]>>;

/**
 * `spaces` names all spaces that may have unsynced updates, open or not. A space that cannot be
 * read is reported and left out.
 */
export async function exportUnsynced<A extends AppDefinition>(
  { app, user, open, report, peers }: RescueParts<A>, spaces: readonly SpaceId[],
): Promise<Uint8Array<ArrayBuffer>> {
  const failures: OxbowError[] = [];
  const attempts = spaces.map(async (space) => {
    try {
      const { replica } = await open(space);
      // The own updates must be saved even if the tab with the signatures does not answer.
      const signed = await peers?.files?.write(space).catch((cause: unknown) => {
        report(new OxbowError('peer-failed', `The file lacks the signed updates of '${space}'. Export it again.`, { cause }));
        return undefined;
      });
      return unsyncedIn(space, replica, signed);
    } catch (cause) {
      failures.push(leftOut(space, cause));
      return undefined;
    }
  });
  const found = (await Promise.all(attempts)).filter((one) => one !== undefined);
  // Throw instead of returning an empty file, which would look as if nothing were unsynced.
  if (found.length === 0 && failures[0] !== undefined) throw failures[0];
  failures.forEach(report);
  return encodeUnsynced({ app: app.name, user, spaces: found });
}

/** Errors: `bad-bundle`, `bundle-other-user`, `bundle-other-app`, `bundle-gap`, those of `open`. */
export async function importUnsynced<A extends AppDefinition>(
  parts: RescueParts<A>, bytes: Uint8Array, options: ImportOptions,
): Promise<Imported> {
  const { app, user, spaces } = decodeUnsynced(bytes);
  if (app !== parts.app.name) {
    throw new OxbowError('bundle-other-app', `The file belongs to the app '${app}', not to '${parts.app.name}'.`);
  }
  const isOthers = user !== null && parts.user !== null && user !== parts.user;
  const signedOnes = parts.peers?.files === undefined ? [] : spaces.filter(({ signed }) =>
    signed !== undefined && signed.waiting.length + signed.left.length > 0);
  if (isOthers && signedOnes.length === 0) {
    throw new OxbowError('bundle-other-user', `The file belongs to '${user}', not to '${parts.user}'. Sign in as '${user}'.`);
  }
  const attempts = (isOthers ? signedOnes : spaces).map(async (one) => {
    try {
      return [[one.space, await importSpace(parts, one, isOthers, options)] as const];
    } catch (error) {
      if (options.onFailed === undefined) throw error;
      options.onFailed(one.space, error);
      return [];
    }
  });
  // Wait for all spaces, so that one failure does not stop the others.
  await Promise.allSettled(attempts);
  return Object.fromEntries((await Promise.all(attempts)).flat());
}

/** How often to try again whether the signed updates of a file can be read. */
const AGAIN_MS = 250;

/**
 * Imports the updates as soon as the data that they build on has arrived from the server.
 * `isOthers`: another user has written the file, so only its signed updates count.
 */
async function importSpace<A extends AppDefinition>(
  { open, closing, clock, peers }: RescueParts<A>, one: UnsyncedSpace, isOthers: boolean,
  { signal, timeoutMs = 30_000 }: ImportOptions,
): Promise<readonly Receipt[]> {
  const { replica, space } = await open(one.space, { signal });
  /** Repeats `step` while it fails with `bundle-gap`. `when` says when to try again. */
  const whenPossible = <T>(
    step: () => T | Promise<T>, when: (attempt: () => void) => () => void,
  ): Promise<T> => closing.race<T>((resolve, reject) => {
    let lack: unknown;
    let stop: (() => void) | undefined;
    let isOver = false;
    const failed = (error: unknown): void => {
      lack = error;
      if (!isGap(error)) reject(error);
      else if (!isOver) stop = when(attempt);
    };
    const attempt = (): void => {
      stop?.();
      try {
        const result = step();
        if (result instanceof Promise) result.then(resolve, failed);
        else resolve(result);
      } catch (error) {
        failed(error);
      }
    };
    // A large file may take longer to check, although nothing is missing.
    const cancel = clock.after(timeoutMs, () => {
      isOver = true;
      if (lack !== undefined) reject(lack);
    });
    attempt();
    return () => {
      isOver = true;
      stop?.();
      cancel();
    };
  }, { signal });

  const updates: Update[] = [];
  const { files } = peers ?? {};
  const { signed } = one;
  if (files !== undefined && signed !== undefined) {
    const own = await whenPossible(
      () => files.read(one.space, signed), (again) => clock.after(AGAIN_MS, again));
    for (const update of takeSigned(own, replica)) updates.push(update);
  }
  if (!isOthers) {
    await whenPossible(() => takeUnsynced(one, replica), (again) => replica.subscribe(again));
  }
  const all = new Map([...(isOthers ? [] : updatesIn(one.bundle)), ...updates]
    .map((update) => [`${updateKey(update.id)} ${update.at}`, update]));
  const parts: ReceiptParts = {
    closing,
    undo: () => { throw writtenElsewhere(); },
    health: space.health,
    onRefused: refusalWatch({
      refusal: () => space.health.stalled, onChange: (fn) => space.health.subscribe(fn),
    }),
  };
  return [...all.values()].map((update) =>
    ownReceiptOf(update, (id) => space.receipt(id))
      ?? new Receipt(new CarriedUpdate(update, replica), parts));
}

function leftOut(space: SpaceId, cause: unknown): OxbowError {
  if (!(cause instanceof OxbowError)) throw cause;
  return new OxbowError(cause.code, `The file lacks the unsynced updates of '${space}': ${cause.message}`, { cause });
}

const writtenElsewhere = (): OxbowError => new OxbowError(
  'undo-unknown',
  'Another replica made this update. Undo it there, or make an update that reverses it.',
);

const isGap = (error: unknown): boolean =>
  error instanceof OxbowError && error.code === 'bundle-gap';
