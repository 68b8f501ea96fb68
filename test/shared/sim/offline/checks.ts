/** Compares what the traveller's disk has with the commits that the servers have chosen. */
import { LEDGER_TABLE, type ReplicaId, type SpaceId } from '@oxbow/sdk/internal';
import type { OfflineState } from '../../../../packages/sdk/src/features/offline/machine/download-plan.js';
import { hasRows, type Position } from '../../../../packages/sdk/src/features/stored-spaces/stored.js';
import { readSpace } from '../../../../packages/sdk/src/replica/disk/layout-reading.js';
import { readPage } from '../../../../packages/sdk/src/replica/disk/pages.js';
import { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { rowsAfter, Violation, type RowsByTable, type Truth } from '../checks/checkers.js';
import { committedRows } from '../checks/oracle.js';
import { appOf } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import type { ProfileDisk } from '../clients/profile-disk.js';
import { truthOf, type Setting } from '../setting.js';

// reason: the copy that is read here makes no updates, so any id will do.
const READER = 'reader' as ReplicaId;
/** A deletion of the store reaches the tabs within this time. */
const NEWS_MS = 1_000;

export class OfflineChecks {
  readonly #setting: Setting;
  readonly #user: string;
  readonly #disk: ProfileDisk;
  /** For each space, until when its copy may have been deleted on purpose. */
  readonly #deletedUntil = new Map<string, number>();

  constructor(setting: Setting, user: string, disk: ProfileDisk) {
    this.#setting = setting;
    this.#user = user;
    this.#disk = disk;
  }

  deleted(): void {
    for (const space of this.#setting.swarm.spaces) this.#excuse(space, NEWS_MS);
  }

  /** The space was deleted to make room for the user's work. */
  evicted(space: string): void {
    this.#excuse(space, NEWS_MS);
  }

  /** Returns the function to call when `forget` has answered. A tab that crashes never calls it. */
  forgetting(space: string): () => void {
    const before = this.#deletedUntil.get(space) ?? 0;
    this.#deletedUntil.set(space, Infinity);
    return () => {
      if (before < Infinity) this.#deletedUntil.set(space, this.#setting.world.now + NEWS_MS);
    };
  }

  /** Call it when the app begins to wait, and the result when the wait has ended. */
  awaiting(names: ReadonlySet<SpaceId>): (stateOf: (space: SpaceId) => OfflineState | undefined) => void {
    const setting = this.#setting;
    const sinceMs = setting.world.now;
    const then = [...names].map((space) => {
      const truth = truthOf(setting, space);
      return { space, truth, csn: truth.entries.length };
    });
    return (stateOf) => {
      for (const { space, truth, csn } of then) {
        const isLimited = setting.rights.wasLimited(this.#user, space);
        if (stateOf(space) === 'refused' && isLimited) continue;
        if (truth !== truthOf(setting, space) || sinceMs < (this.#deletedUntil.get(space) ?? 0)) continue;
        const head = this.#headOf(space);
        // The right may have ended since the space was downloaded.
        if (head === undefined && isLimited) continue;
        if (csnIn(truth, head) >= csn) continue;
        throw new Violation('a finished download has all earlier commits on disk',
          `${space} has ${JSON.stringify(head)}, and not ${csn}`);
      }
    };
  }

  /** True if the user may read the space, and it has commits. */
  mustHave(space: string): boolean {
    const mayRead = ['r', 'all'].includes(this.#setting.rights.of(this.#user, space));
    return mayRead && truthOf(this.#setting, space).entries.length > 0;
  }

  /** Undefined if the disk has all rows that the user may read, and none whose right has ended. */
  faultAtRest(): Violation | undefined {
    const setting = this.#setting;
    for (const space of setting.swarm.spaces) {
      if (['r', 'all'].includes(setting.rights.of(this.#user, space))) {
        const truth = truthOf(setting, space);
        const head = this.#headOf(space);
        const [ours, theirs] = [keysOf(this.#rowsOf(space)), keysOf(rowsAfter(truth.entries))];
        if (csnIn(truth, head) === truth.entries.length && ours === theirs) continue;
        return new Violation('a space that is kept offline becomes current',
          `${space} has ${JSON.stringify(head)}, and not ${truth.entries.length}: ${ours} for ${theirs}`);
      }
      // A token that lacks a right deletes nothing.
      if (setting.access === undefined) continue;
      const pages = this.#disk.records('pages', space)
        .filter(([, record]) => readPage(0, record)?.slot.table !== LEDGER_TABLE);
      if (pages.length + this.#disk.records('entries', space).length === 0) continue;
      return new Violation('a stored copy goes when its right ends', space);
    }
    return undefined;
  }

  /** The last commit of each stored space that the user may read, as text. */
  storedHeads(): Map<string, string> {
    return new Map(this.#setting.swarm.spaces.filter((space) => this.mustHave(space))
      .map((space) => [space, JSON.stringify(this.#headOf(space))]));
  }

  #excuse(space: string, forMs: number): void {
    const untilMs = this.#setting.world.now + forMs;
    this.#deletedUntil.set(space, Math.max(untilMs, this.#deletedUntil.get(space) ?? 0));
  }

  #read(space: string): ReturnType<typeof readSpace> {
    const of = (collection: 'meta' | 'updates' | 'entries' | 'pages') => this.#disk.records(collection, space);
    const records = { meta: of('meta'), updates: of('updates'), entries: of('entries'), pages: of('pages') };
    return readSpace(space, records, { replica: READER });
  }

  #headOf(space: string): Position | undefined {
    const head = this.#read(space).stored?.head;
    return head && hasRows(head) ? { history: head.history, csn: head.csn } : undefined;
  }

  /** The rows with which the space would open offline. */
  #rowsOf(space: string): RowsByTable {
    const { stored, layout } = this.#read(space);
    const ignore = (): void => undefined;
    return committedRows(new SpaceReplica({
      app: appOf(this.#setting.swarm, 1), space: spaceId(space), stored, dev: false, user: this.#user,
      replica: stored?.head.replica ?? READER, tabNumber: undefined, isLeaderTab: false,
      owner: { changes: layout, endTurnSoon: ignore, identityLost: ignore, report: ignore },
    }));
  }
}

/** How many commits of this history the copy has. Negative if it is of an earlier history. */
function csnIn({ formers }: Truth, head: Position | undefined): number {
  return formers.some(({ history }) => history === head?.history) ? -1 : head?.csn ?? 0;
}

/** The keys of the bookings. Their fields may differ, because rows are migrated lazily. */
const keysOf = (rows: RowsByTable): string => (rows['booking'] ?? []).map(([key]) => key).sort().join();
