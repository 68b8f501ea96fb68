/**
 * `openReplica` puts a replica together: the core, the features, the app, the storage, the
 * transports, and the platform's clock and random numbers. The core imports no feature, so this is
 * also where features are loaded on demand.
 */
import { mustBeApp } from './model/index.js';
import type { AppDefinition } from './model/index.js';
import type { Clock, Entropy } from './drivers/clock.js';
import { reportOnConsole } from './drivers/console-report.js';
import { onNetworkHint } from './drivers/page/network-hints.js';
import { mustHaveBuiltIns } from './drivers/platform.js';
import { systemClock } from './drivers/system-clock.js';
import { systemEntropy } from './drivers/system-entropy.js';
import type { Storage } from './drivers/storage/storage.js';
import type { Transport } from './drivers/transport/transport.js';
import { OxbowError } from './protocol/index.js';
import { explain } from './protocol/data/explain.js';
import { mustKnowOptions } from './protocol/data/known-options.js';
import { Closing, throwIfAborted, type Waiting } from './host/closing.js';
import { withdrawOnDeletion } from './host/withdrawal.js';
import { loaded, loadedPart, sharedLoad, whenLoaded } from './host/on-demand.js';
import { PageHost } from './features/page-cache/page-host.js';
import type { AcrossFeature } from './api/across.js';
import { mustBeList, mustBeOptions } from './api/arguments.js';
import type { Features } from './api/features.js';
import type { NewPresence } from './api/presence.js';
import { INSIDES } from './api/insides.js';
import { Replica } from './api/replica.js';
import type { Group } from './features/group/group.js';
import type { HostConfig } from './host/host-config.js';
import type { OpenedPeers, Peers } from './features/peers/peers.js';
import { ReplicaHost } from './host/replica-host.js';
import type { Tabs } from './features/tabs/tabs.js';

/** The options of {@link openReplica}. */
export interface OpenOptions<A extends AppDefinition> extends Waiting {
  /** Your app, as {@link defineApp} returned it. */
  readonly app: A;
  /**
   * Where the data is stored: `indexedDb(name)`, `memory()`, `file(path)` from `@oxbow/sdk/node`,
   * or `sqlite(db)` from `@oxbow/sdk/sqlite`. Use a separate store for each signed-in user.
   */
  readonly storage: Storage;
  /**
   * The connections to servers and other tabs, such as `[server(url, { token }), tabs()]`. If you
   * leave this out, nothing is synced.
   */
  readonly sync?: readonly (Transport | Tabs | Peers | Group)[];
  /**
   * The user's ID, as the server will verify it. Passing it lets mutations see `tx.user` before the
   * server has answered.
   */
  readonly user?: string | null;
  /**
   * Turns on development mode, which checks more and explains mistakes in more detail. See
   * docs/reference/development.md. By default, it is on if `process.env.NODE_ENV` is set to
   * anything but `production`. Bundlers and test runners set that variable for you.
   */
  readonly dev?: boolean;
  /** If true, the replica doesn't connect until you call `goOnline()`. Default: false. */
  readonly offline?: boolean;
  /**
   * Whether to keep working in memory if the store cannot be used, which `health.storage` then
   * shows. Default: true, but a `file` or `sqlite` store that cannot be opened is an error unless
   * you pass true.
   */
  readonly fallbackToMemory?: boolean;
  /**
   * Receives the errors that the replica has handled itself. It is also called once for each reason
   * why the server refuses this replica or cannot be reached, although browsers report an
   * unreachable server only in development mode. By default, a warning is printed to the console.
   */
  readonly onReport?: (error: OxbowError) => void;
  /**
   * Only for the fuzzer of `@oxbow/server/testing`, which runs replicas in virtual time.
   * @hidden
   */
  readonly virtual?: { readonly clock: Clock; readonly entropy: Entropy };
}

/**
 * Opens the replica, which is the local copy of your data in this browser profile or process. You
 * can use it immediately, even offline, and it connects in the background. See
 * docs/build/replica.md.
 *
 * If you abort the `signal`, the call rejects with the signal's reason, and a replica that finishes
 * opening afterwards is closed again.
 *
 * Errors: `platform-unsupported`, `bad-argument`, `bad-app`, `storage-missing`, `store-in-use`,
 * `store-newer`, `store-damaged`, `bad-server-url` for a path outside a web page, and
 * `store-unavailable` (see `fallbackToMemory`).
 *
 * @example
 * ```ts
 * const replica = await openReplica({
 *   app,
 *   user,
 *   storage: indexedDb(`rooms-${user}`),
 *   sync: [server('wss://sync.example/sync', { token: fetchToken }), tabs()],
 * });
 * const team = await replica.open('team-42');
 * ```
 */
export async function openReplica<A extends AppDefinition>(
  options: OpenOptions<A>,
): Promise<Replica<A>> {
  mustHaveBuiltIns();
  const usage = explain('openReplica({ app, storage, sync: [server(url)] })');
  mustBeOptions(options, usage);
  mustKnowOptions('openReplica', options, {
    app: true, storage: true, sync: true, user: true, dev: true, offline: true,
    fallbackToMemory: true, onReport: true, signal: true, virtual: true,
  });
  const { app, storage, sync = [], user, offline, fallbackToMemory, signal } = options;
  const { dev = isDevelopment() } = options;
  const { clock = systemClock, entropy = systemEntropy } = options.virtual ?? {};
  const onReport = outdatedOnce(throwingLater(options.onReport ?? reportOnConsole, clock));
  mustBeApp(app);
  mustBeList(sync, usage);
  // Programs in plain JavaScript may forget this option.
  if (!storage) {
    throw new OxbowError('storage-missing', explain('The storage option is missing. Use indexedDb(name) or memory().'));
  }
  if (typeof storage.open !== 'function') {
    throw new OxbowError('bad-argument', explain('Pass a storage, such as sqlite(db). If you have a promise of one, await it.'));
  }
  const transports = sync.filter((way): way is Transport => !isTabs(way) && !isPeers(way));
  for (const transport of transports) transport.check?.();
  const isJoint = [...app.definitions.values()].some(({ spaces }) => spaces);
  const loadingPresence = app.presence && presenceOr(onReport);
  const near = sync.find(isPeers);
  const peers = near && await near.open(storage, onReport, entropy);
  const group = sync.find(isGroup);
  const wholeApp = group?.prepare(app, transports, peers) ?? app;
  const [presence, noteWrite, joint, files, passing] = await Promise.all([
    loadingPresence,
    dev ? frameWatchOr(clock, onReport) : undefined,
    isJoint ? loaded('several spaces', import('./parts/several-spaces.js')) : undefined,
    app.files && loaded('files', import('./parts/files.js')),
    app.files && peers && loaded('files', import('./parts/files-with-peers.js')),
  ]);
  const config: HostConfig<A> = {
    app: wholeApp,
    storage, user, offline, fallbackToMemory, signal, transports, clock,
    entropy: peers?.entropy ?? entropy,
    extend: (host) => {
      peers?.extend?.(host);
      presence?.extend?.(host);
    },
    dev, joinSpaces: joint?.joinSpaces, onReport,
  };
  // Check the signal first, because a tab contacts other tabs as soon as its host is created.
  throwIfAborted(signal);
  const tabs = sync.find(isTabs);
  const page = new PageHost(
    config, (of) => tabs?.host(of) ?? new ReplicaHost(of),
    () => offlinePart('the code that resumes this page'),
  );
  await new Closing().race<void>((resolve, reject) => {
    page.start((started) => {
      if (!started.ok) reject(started.error);
      else if (signal?.aborted === true) page.close(() => undefined);
      else resolve();
    });
    return () => undefined;
  }, { signal });
  const features = { ...featuresWith(peers), newPresence: presence?.newPresence };
  let stopChecks: (() => void) | undefined;
  const dropChecks = page.chores.add(() => {
    stopChecks = whenLoaded(() => offlinePart('the checks'), clock, (part) => {
      part.reportStalls(page, clock, { onReport, dev, app });
      return page.ask((host) => part.tendStoredSpaces(host));
    });
  });
  const stopFiles = files?.openFiles(page, passing?.newPeerFiles);
  const stopGroup = group && await group.start(page);
  const stopHints = onNetworkHint(() => page.present.hurry());
  const onClose = (): void => {
    stopHints();
    stopMark?.();
    stopFiles?.();
    stopGroup?.();
    dropChecks();
    stopChecks?.();
    peers?.close();
  };
  const replica = new Replica({ app, page, features, peers, clock, onClose, onReport });
  if (noteWrite) replica[INSIDES].writeListeners.add((_space, { name }) => noteWrite(name));
  const stopMark = tabs?.markUnsaved(storage, replica.health);
  withdrawOnDeletion(storage, replica[INSIDES].closing.withdrawal, onReport);
  return replica;
}

const offlinePart = (what: string) => loadedPart(what, 'offline', import('./parts/offline.js'));
const onlinePart = (what: string) => loadedPart(what, 'online', import('./parts/online.js'));

export const featuresWith = (peers: OpenedPeers | undefined): Features & AcrossFeature => ({
  across: () => loadedPart('queries over many spaces', 'across', import('./parts/across.js')),
  acrossSpaces: () => onlinePart('several spaces'),
  listing: () => onlinePart('the list of spaces'),
  storedSpaces: () => offlinePart('the stored spaces'),
  bundles: () => offlinePart('bundles'),
  reads: sharedLoad(() => offlinePart('reads')),
  sessionWait: () => offlinePart('the session guarantees'),
  unsyncedFiles: () => offlinePart('the export of unsynced updates')
    .then(({ unsyncedFiles }) => unsyncedFiles(peers?.files)),
});

/**
 * Reports `app-outdated` only once. The server reports its newer version, and so do the rows of
 * each space.
 */
function outdatedOnce(report: (error: OxbowError) => void): typeof report {
  let first: typeof report | undefined = report;
  return (error) => {
    if (error.code !== 'app-outdated') return report(error);
    first?.(error);
    first = undefined;
  };
}

/** Reports are made in the middle of a turn, which must go on to save and send. */
function throwingLater(report: (error: OxbowError) => void, clock: Clock): typeof report {
  return (error) => {
    try {
      report(error);
    } catch (thrown) {
      clock.after(0, () => { throw thrown; });
    }
  };
}

type Way = Transport | Tabs | Peers | Group;
const isTabs = (way: Way): way is Tabs => 'kind' in way && way.kind === 'tabs';
const isPeers = (way: Way): way is Peers => 'kind' in way && way.kind === 'peers';
const isGroup = (way: Way): way is Group => 'kind' in way && way.kind === 'group';

/**
 * Loads the check of development that reports a mutation which is called in every frame. If it
 * cannot be loaded, the app still works, so the failure is only reported.
 */
async function frameWatchOr(
  clock: Clock, report: (error: OxbowError) => void,
): Promise<((mutation: string) => void) | undefined> {
  try {
    const { watchFrames } = await loaded('the checks of development', import('./parts/development.js'));
    return watchFrames(clock, report);
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    report(error);
    return undefined;
  }
}

/** An app works without presence. If its code cannot be loaded, nobody else seems to be there. */
function presenceOr(
  report: (error: OxbowError) => void,
): Promise<Pick<HostConfig, 'extend'> & { readonly newPresence: NewPresence }> {
  return loaded('presence', import('./parts/presence.js')).catch((error: OxbowError) => {
    report(error);
    const ignore = (): void => undefined;
    return { newPresence: () => ({ others: [], total: 0, set: ignore, subscribe: () => ignore }) };
  });
}

function isDevelopment(): boolean {
  try {
    return process.env.NODE_ENV !== undefined && process.env.NODE_ENV !== 'production';
  } catch {
    // Without a bundler, browsers have no `process`.
    return false;
  }
}
