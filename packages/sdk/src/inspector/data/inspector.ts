/**
 * Shows as plain data what one replica holds and does. It reads the live state on each call. It
 * stores only the newest rebase steps (which updates ran again after a change, and why), from the
 * first `inspect` until `close`.
 */
import { INSPECTION, type Inspection, type SeenPresence } from '../../api/inspection.js';
import type { FileMachine } from '../../features/files/machine/file-machine.js';
import type { ConnectionView, LeaderTabView } from '../../features/tabs/leader-tab-view.js';
import type { KeyText, SpaceId } from '../../protocol/index.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { SpaceFacts } from '../../replica/health.js';
import { connectionsOf, isLeaderTab } from './connections.js';
import { filesOf, type FileView } from './files.js';
import type { InspectedState } from './inspected-state.js';
import { peersOf, type PeersView } from './peers.js';
import { queriesOf, type QueryView } from './queries.js';
import { rowPair, rowsOf, tablesOf, type FoundRows, type RowPair, type RowSearch } from './rows.js';
import { RebaseRecorder, type RebaseStep } from './steps.js';
import { contentsOf, storageOf, type StorageView, type StoreContents } from './storage-view.js';
import {
  entriesOf, reach, rowsAt, type EntryView, type RowsThen, type RowsThenSearch,
} from './travel.js';
import { updatesOf, type UpdateView } from './updates.js';

/** What you can inspect: a `Replica` of any app. */
export interface Inspected {
  readonly [INSPECTION]: unknown;
}

interface Watched {
  readonly state: InspectedState;
  readonly recorder: RebaseRecorder;
  readonly stop: () => void;
  /** Set from the first look at the presence of the space. */
  listening?: { readonly to: SeenPresence; readonly stop: () => void };
}

/** The tab that has the disk and the network is asked at most this often. */
const ASK_MS = 1_000;

const inspectors = new WeakMap<object, Inspector>();

/**
 * Returns the inspector of a replica, which stays the same object until you close it. From the
 * first call on, it records which updates run again after a change, and why (the rebase steps).
 *
 * @example
 * ```ts
 * const inspector = inspect(replica);
 * console.table(inspector.updates('team-42'));
 *
 * // What ran again in the latest rebase, and why:
 * console.log(inspector.steps('team-42')[0]?.runs);
 *
 * // The rows as they were after commit 17:
 * console.log(inspector.rowsAt('team-42', 17).rows);
 *
 * inspector.close();
 * ```
 */
export function inspect(replica: Inspected): Inspector {
  let inspector = inspectors.get(replica);
  if (inspector === undefined) {
    // reason: the API's types hide what this symbol leads to.
    const inspection = replica[INSPECTION] as Inspection;
    inspector = new Inspector(inspection, () => inspectors.delete(replica));
    inspectors.set(replica, inspector);
  }
  return inspector;
}

/** Gives your code the data that the inspector panel shows. {@link inspect} returns it. */
export class Inspector {
  readonly #inspection: Inspection;
  readonly #onClose: () => void;
  readonly #watched = new Map<SpaceId, Watched>();
  readonly #listeners = new Set<() => void>();
  readonly #stopHealth: () => void;
  #isClosed = false;
  /**
   * The last answer of the tab that has the disk and the network. Undefined if this is that tab.
   */
  #seen: LeaderTabView | undefined;
  #askedMs = -Infinity;
  /**
   * Whether the tab with the disk and the network has answered our latest question. A frozen tab
   * does not.
   */
  #isAnswered = false;
  #lookAgain: ReturnType<typeof setTimeout> | undefined;

  constructor(inspection: Inspection, onClose: () => void) {
    this.#inspection = inspection;
    this.#onClose = onClose;
    this.#stopHealth = inspection.health.subscribe(() => {
      this.#watchAll();
      this.#changed();
    });
    this.#watchAll();
  }

  /** The open spaces. Those of Oxbow itself begin with a dot, and come last. */
  get spaces(): readonly SpaceId[] {
    this.#watchAll();
    return [...this.#watched.keys()].sort((a, b) => Number(a[0] === '.') - Number(b[0] === '.'));
  }

  /**
   * How far the sync of the space has come, the number of waiting updates, and the reason if
   * nothing moves.
   */
  facts(space: string): SpaceFacts | undefined {
    return this.#inspection.host.facts(this.#mustWatch(space).state.space);
  }

  /**
   * Returns the log of updates, newest first: the pending ones, followed by the committed ones that
   * are still kept.
   */
  updates(space: string): readonly UpdateView[] {
    const isInMemoryOnly = this.#inspection.health.storage.status === 'memory';
    return updatesOf(this.#mustWatch(space).state, isInMemoryOnly);
  }

  /** The names of all tables, including those that this version of the app does not know. */
  tables(space: string): readonly string[] {
    return tablesOf(this.#mustWatch(space).state);
  }

  /** The rows, each with its committed and its tentative value. */
  rows(space: string, search?: RowSearch): FoundRows {
    mustKnowOptions('inspector.rows', search, {
      table: true, changedOnly: true, text: true, rowsMax: true,
    });
    return rowsOf(this.#mustWatch(space).state, search);
  }

  /** One row with its committed and its tentative value. `key` is `RowPair.keyText`. */
  row(space: string, table: string, key: KeyText): RowPair | undefined {
    return rowPair(this.#mustWatch(space).state, table, key);
  }

  /** The rebase steps since this inspector was created, newest first. */
  steps(space: string): readonly RebaseStep[] {
    return this.#mustWatch(space).recorder.steps;
  }

  /** The kept commits with the changes that each made, newest first. */
  entries(space: string): readonly EntryView[] {
    return entriesOf(this.#mustWatch(space).state);
  }

  /** The lowest and the highest csn for which `rowsAt` can show the rows. */
  reach(space: string): { readonly from: number; readonly to: number } {
    return reach(this.#mustWatch(space).state);
  }

  /** The committed rows at that csn. Rows that have changed since then come first. */
  rowsAt(space: string, csn: number, search?: RowsThenSearch): RowsThen {
    mustKnowOptions('inspector.rowsAt', search, { table: true, rowsMax: true });
    return rowsAt(this.#mustWatch(space).state, csn, search);
  }

  /**
   * The files that rows name, and those that only the server still has. This reads all rows.
   * Undefined if the app has no `files`.
   */
  files(space: string): readonly FileView[] | undefined {
    const { state } = this.#mustWatch(space);
    const { files } = this.#inspection.host;
    // reason: only `startFiles` sets this field.
    return files && filesOf(state, files as FileMachine);
  }

  /**
   * Who else is in the space. This tab listens from the first call on, as with `space.presence`.
   * Undefined if the app has no `presence`, or has closed the space.
   */
  presence(space: string): Pick<SeenPresence, 'others' | 'total'> | undefined {
    const watched = this.#mustWatch(space);
    const presence = this.#inspection.presence(watched.state.space);
    if (presence === undefined) return undefined;
    if (watched.listening?.to !== presence) {
      watched.listening?.stop();
      watched.listening = { to: presence, stop: presence.subscribe(() => this.#changed()) };
    }
    return { others: presence.others, total: presence.total };
  }

  /** The named queries that are live in this tab, each with the result of each of its spaces. */
  queries(): readonly QueryView[] {
    return queriesOf(this.#inspection);
  }

  /** True if a server answers. The app gets the same value from `health.online`. */
  get online(): boolean {
    return this.#inspection.health.online;
  }

  /**
   * The links to servers and other tabs. If another tab has the network, that tab is asked for its
   * links. Its answer arrives a moment later, and then subscribers are called.
   */
  connections(): readonly ConnectionView[] {
    return connectionsOf(this.#inspection, this.#leaderTabsView());
  }

  /**
   * Takes a snapshot of the peers in this space. It can fail with the errors of `replica.peers` and
   * its `snapshot`.
   */
  peers(space: string): Promise<PeersView> {
    return peersOf(this.#inspection, space);
  }

  /** Pings the live connections, and retries the others immediately. */
  ping(): void {
    this.#inspection.host.hurry();
    this.#askedMs = -Infinity;
    this.#leaderTabsView(true);
  }

  /**
   * The state and the contents of the store. If another tab has the disk, that tab is asked, as in
   * `connections`.
   */
  storage(): StorageView {
    return storageOf(this.#inspection, this.#leaderTabsView());
  }

  /** Counts the records in the store. This reads the whole store. */
  contents(): Promise<StoreContents> {
    return contentsOf(this.#inspection);
  }

  /** Calls `fn` soon after a change. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void {
    this.#listeners.add(fn);
    return () => this.#listeners.delete(fn);
  }

  /** Ends recording and notifications. `inspect` then returns a new inspector. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#onClose();
    this.#stopHealth();
    clearTimeout(this.#lookAgain);
    this.#listeners.clear();
    for (const { state, stop } of this.#watched.values()) {
      stop();
      state.layers.watch = undefined;
    }
    this.#watched.clear();
  }

  /**
   * The newest answer of the tab that has the disk and the network. That tab is asked again only
   * now and then: each answer calls the subscribers, and they call this function again.
   */
  #leaderTabsView(isPinging = false): LeaderTabView | undefined {
    const { host } = this.#inspection;
    if (this.#isClosed || host.askLeaderTab === undefined || isLeaderTab(this.#inspection)) {
      return (this.#seen = undefined);
    }
    const waitMs = this.#askedMs + ASK_MS - host.now;
    if (waitMs > 0) {
      this.#lookAgain ??= setTimeout(() => {
        this.#lookAgain = undefined;
        this.#changed();
      }, waitMs);
      return this.#seen;
    }
    this.#askedMs = host.now;
    if (!this.#isAnswered) this.#seen = undefined;
    this.#isAnswered = false;
    host.askLeaderTab(isPinging, (view) => {
      // reason: features/tabs/leader-tab-view.ts made it in a tab of the same origin.
      this.#seen = view as LeaderTabView;
      this.#isAnswered = true;
      this.#changed();
    });
    return this.#seen;
  }

  #watchAll(): void {
    if (this.#isClosed) return;
    const { spaces } = this.#inspection.host.machine;
    for (const [space, { stop }] of this.#watched) {
      if (spaces.has(space)) continue;
      stop();
      this.#watched.delete(space);
    }
    for (const { space, replica } of spaces.values()) {
      const { state } = replica.insides;
      const known = this.#watched.get(space);
      if (known?.state === state) continue;
      // This happens when the page has returned from the back/forward cache, and got another
      // replica object.
      known?.stop();
      const changed = (): void => this.#changed();
      const recorder = new RebaseRecorder(state, this.#inspection.wallNow, changed);
      state.layers.watch = recorder;
      const stopChanges = replica.subscribe(changed);
      const watched: Watched = {
        state, recorder,
        stop: () => {
          stopChanges();
          watched.listening?.stop();
        },
      };
      this.#watched.set(space, watched);
    }
  }

  #mustWatch(space: string): Watched {
    this.#watchAll();
    for (const [name, watched] of this.#watched) if (name === space) return watched;
    const what = this.#isClosed ? 'the inspector is closed. Inspect anew' : 'it is not open here. Open it first';
    throw new OxbowError('space-not-open', `Cannot look into space '${space}': ${what}.`);
  }

  /** Tells the subscribers that something has changed. Called after a rebase, never during one. */
  #changed(): void {
    for (const fn of this.#listeners) {
      queueMicrotask(() => {
        if (this.#listeners.has(fn)) fn();
      });
    }
  }
}
