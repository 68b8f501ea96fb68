/** `keepOffline`: makes spaces available offline without opening them. */
import type { LiveNames } from '../../api/across.js';
import { INSIDES } from '../../api/insides.js';
import type { Replica } from '../../api/replica.js';
import type { Waiting } from '../../host/closing.js';
import { badSpace } from '../../host/host-errors.js';
import { sameValue, type AppDefinition } from '../../model/index.js';
import { errorMessage, isSpaceId, OxbowError, type SpaceId } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import { Downloader, type OfflineProgress } from './downloader.js';
import type { OfflineState } from './machine/download-plan.js';

/** The options of {@link keepOffline}. */
export interface OfflineOptions {
  /**
   * Also download the files that the committed rows name, and keep them whatever the budget of the
   * cache. Default: false.
   */
  readonly files?: boolean;
}

/**
 * The spaces that {@link keepOffline} keeps on this device. You can pass its functions as
 * callbacks.
 */
export interface OfflineSpaces {
  /** Returns the same object until the progress has changed. */
  readonly get: () => OfflineProgress;
  /**
   * Calls `fn`, at most ten times a second, when the progress or the state of a space may have
   * changed. Returns a function that unsubscribes.
   */
  readonly subscribe: (fn: () => void) => () => void;
  /** Undefined if the name is not in the list. */
  readonly stateOf: (name: string) => OfflineState | undefined;
  /**
   * Waits until each space is either refused, or on disk with everything that the server had
   * committed before this call. Offline it waits for a connection. Errors: `offline-stopped`,
   * `replica-closed`, and the reason of the signal.
   */
  readonly whenCurrent: (waiting?: Waiting) => Promise<OfflineProgress>;
  /** Ends the downloads. The copies stay on the device until `replica.forget` deletes them. */
  readonly stop: () => void;
}

/** The plan keeps a few hundred bytes for each name. */
const NAMES_MAX = 50_000;

/**
 * Downloads spaces to the device without opening them, and keeps them up to date in the background.
 * The list may be a live query. Call this every time your app starts; it fetches only what is
 * missing or has changed.
 *
 * Errors: `bad-argument`, `bad-space`, `too-many-spaces`, `replica-closed`. If a live query later
 * fails or returns an invalid name, that is reported, and the other spaces are still kept.
 *
 * @example
 * ```ts
 * const names = tree.live((tx) => tx.page.all().map(({ id }) => `page/${id}`));
 * const pages = keepOffline(replica, names);
 *
 * pages.subscribe(() => {
 *   const { available, total } = pages.get();
 *   show(`${available} of ${total}`);
 * });
 * ```
 */
export function keepOffline<A extends AppDefinition>(
  replica: Replica<A>, names: readonly string[] | LiveNames, options: OfflineOptions = {},
): OfflineSpaces {
  const parts = replica?.[INSIDES];
  if (parts === undefined || !(Array.isArray(names) || isLive(names))) {
    throw new OxbowError('bad-argument', 'Call keepOffline(replica, names) with a list of names or a live query of one.');
  }
  mustKnowOptions('keepOffline', options, { files: true });
  const { page, closing, report } = parts;
  closing.check();
  const live = isLive(names) ? names : undefined;
  let spaces = spacesIn(live ? live.get() : names, live ? report : raise);

  const listeners = newListeners();
  const waits = new Set<(error: OxbowError) => void>();
  let isStopped = false;
  let downloader: Downloader<A>;
  let progress: OfflineProgress | undefined;
  const look = (): OfflineProgress => {
    const now = downloader.progress;
    return progress = progress !== undefined && sameValue(progress, now) ? progress : now;
  };
  const changed = (): void => {
    look();
    listeners.call(report);
  };

  // A page that returns from the back/forward cache has a new host.
  const stopDownloads = page.ask((host) => {
    const own = downloader = new Downloader(host, { withFiles: options.files === true, changed });
    own.setNames(spaces);
    return () => own.stop();
  });
  const stopNames = live?.subscribe(() => {
    try {
      spaces = spacesIn(live.get(), report);
    } catch (cause) {
      return report(cause instanceof OxbowError ? cause : queryFailed(cause));
    }
    downloader.setNames(spaces);
  });

  let forgetEnd = (): void => undefined;
  const stop = (): void => {
    if (isStopped) return;
    isStopped = true;
    stopNames?.();
    stopDownloads();
    forgetEnd();
    for (const reject of waits) reject(stopped());
  };
  // No timer may outlive the replica, or a program in Node would not end.
  void closing.race<void>((resolve) => {
    forgetEnd = resolve;
    return stop;
  }, { atEnd: () => ({ value: undefined }) });

  return {
    get: () => progress ?? look(),
    subscribe: (fn) => listeners.add(fn),
    stateOf: (name) => (isSpaceId(name) ? downloader.stateOf(name) : undefined),
    whenCurrent: (waiting) => closing.race<OfflineProgress>((resolve, reject) => {
      mustKnowOptions('whenCurrent', waiting, { signal: true });
      if (isStopped) throw stopped();
      waits.add(reject);
      const stopWaiting = page.ask(() => downloader.whenCurrent((result) => {
        if (result.ok) resolve(look());
        else reject(result.error);
      }));
      return () => {
        waits.delete(reject);
        stopWaiting();
      };
    }, waiting),
    stop,
  };
}

const isLive = (names: unknown): names is LiveNames =>
  typeof Object(names).get === 'function' && typeof Object(names).subscribe === 'function';

/** Errors: `bad-argument`, `too-many-spaces`. `onBad` gets the error for the first bad name. */
function spacesIn(names: unknown, onBad: (error: OxbowError) => void): ReadonlySet<SpaceId> {
  if (!Array.isArray(names)) {
    throw new OxbowError('bad-argument', 'The query of keepOffline must return a list of names.');
  }
  const bad = names.findIndex((name) => !isName(name));
  if (bad >= 0) onBad(isSpaceId(names[bad]) ? noPattern(names[bad]) : badSpace(names[bad]));
  const spaces = new Set<SpaceId>(names.filter(isName));
  if (spaces.size <= NAMES_MAX) return spaces;
  throw new OxbowError('too-many-spaces', `One list can keep ${NAMES_MAX} spaces offline, not ${spaces.size}. Name fewer.`);
}

const isName = (name: unknown): name is SpaceId => isSpaceId(name) && !name.endsWith('*');

const noPattern = (name: string): OxbowError => new OxbowError(
  'bad-space', `keepOffline takes no pattern such as '${name}'. List the names with replica.spaces().`,
);

function raise(error: OxbowError): never {
  throw error;
}

const queryFailed = (cause: unknown): OxbowError => new OxbowError(
  'bad-argument',
  `The query of keepOffline threw: ${errorMessage(cause)}. Its last list is still kept.`, { cause },
);

const stopped = (): OxbowError => new OxbowError(
  'offline-stopped', 'This list is no longer kept offline. Call keepOffline again.',
);
