/**
 * Deletes downloaded spaces because the user's own work finds no room. `forget` would wait behind
 * the write that fails, so the records are also deleted directly. That is safe only for a space
 * in which this device has never written, of which nothing needs to stay.
 */
import type { Done, Store } from '../../drivers/storage/storage.js';
import { succeeded } from '../../drivers/storage/store-queue.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import type { SpaceId } from '../../protocol/index.js';
import { spaceRange, type StoredRecords } from '../../replica/disk/store-keys.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { PIECE_BYTES } from './reserve.js';
import { readSummaries } from './stored.js';

export class Eviction<A extends AppDefinition> {
  readonly #host: ReplicaHost<A>;
  readonly #store: Store;
  /** The space that is being loaded, and the size of its records. */
  #loading: { readonly space: SpaceId; chars: number } | undefined;
  #chars = 0;
  #fileBytes = 0;

  constructor(host: ReplicaHost<A>, store: Store) {
    this.#host = host;
    this.#store = store;
  }

  /**
   * Deletes about a megabyte: first what is left of unfinished downloads, then the spaces that have
   * been unchanged longest. The answer is true if that has made room.
   */
  run(done: Done<boolean>): void {
    readSummaries(this.#host, (read) => {
      if (!read.ok) return done(read);
      const spaces = [...read.value]
        .filter(([, { hasData, conflicts, hasOwnCommits }]) =>
          hasData && conflicts === 0 && !hasOwnCommits)
        .sort(([, a], [, b]) => (b.rows?.at ?? 0) - (a.rows?.at ?? 0))
        .map(([space]) => space);
      this.#usage((before) => this.#evictNext(spaces, (evicted) => {
        if (!evicted.ok) return done(evicted);
        // LevelDB gives the room of small records back only later, so deleting more is in vain.
        this.#usage((after) => done(succeeded(after < before || this.#fileBytes > 0)));
      }));
    });
  }

  onOpened(space: SpaceId, { meta, entries, pages }: StoredRecords): void {
    if (this.#loading?.space !== space) return;
    for (const { 1: value, rest } of [...meta, ...entries, ...pages]) {
      this.#loading.chars += value.length + (rest?.length ?? 0);
    }
  }

  #usage(done: (bytes: number) => void): void {
    if (this.#store.condition === undefined) return done(0);
    this.#store.condition((condition) => done(condition.ok ? condition.value.usageBytes ?? 0 : 0));
  }

  #evictNext(spaces: SpaceId[], done: Done<void>): void {
    const host = this.#host;
    const { machine } = host;
    let space = spaces.pop();
    while (space !== undefined && machine.spaces.has(space)) space = spaces.pop();
    const isEnough = this.#chars + this.#fileBytes >= PIECE_BYTES;
    if (space === undefined || isEnough || !this.#isOurs) return done(succeeded(undefined));
    const loading = this.#loading = { space, chars: 0 };
    host.want(space, (opened) => {
      if (!opened.ok) return done(opened);
      const open = machine.spaces.get(loading.space);
      const mayGo = open !== undefined && this.#isOurs && this.#isOnlyDownload(open);
      if (!mayGo) return this.#evictNext(spaces, done);
      this.#chars += loading.chars;
      this.#fileBytes += host.files?.health(open.space)?.hereBytes ?? 0;
      machine.release(open, host.now);
      machine.dropRows(open, () => undefined);
      this.#store.free?.(spaceRange(open.space), (freed) =>
        (freed.ok ? this.#evictNext(spaces, done) : done(freed)));
    });
  }

  /** True while a space is loaded, which must not leave the memory before it is judged. */
  isLoading(space: SpaceId): boolean {
    return this.#loading?.space === space;
  }

  get #isOurs(): boolean {
    return this.#host.store === this.#store && !this.#host.isClosed;
  }

  #isOnlyDownload(open: OpenSpace<A>): boolean {
    const host = this.#host;
    const { ids, ledger, recoverableCommits } = open.replica.insides.state;
    this.#loading = undefined;
    return !isUsed(host, open) && !host.machine.isNeeded(open)
      && recoverableCommits.length + ids.former.length === 0 && ids.lost === undefined
      && !ledger.lines().some(({ replica }) => ids.wasOurs(replica))
      && (host.files?.health(open.space)?.unsynced ?? 0) === 0;
  }
}

/** True if the app has the space open in some tab, or if it holds updates or conflicts. */
export const isUsed = <A extends AppDefinition>(
  host: ReplicaHost<A>, { space, replica }: OpenSpace<A>,
): boolean => host.isAsked(space) || host.isAskedElsewhere?.(space) === true
  || replica.tentative.length + replica.conflicts().length > 0;
