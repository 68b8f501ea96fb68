/**
 * Decides when the garbage of which space is collected. In each round, a node goes through the
 * spaces that it leads and that have files, one at a time. It leaves out those that have not
 * changed and have no mark that is due, because a search must load the whole space.
 *
 * A search also reports the files that rows name and the space lacks. A row from another space may
 * have left its file behind, so a space without files is searched, too, if a commit names one.
 */
import {
  encodeEntry, fileIdsIn, type CommitEntry, type OxbowError, type SpaceId,
} from '@oxbow/sdk/internal';
import type { SpaceEntries } from '../space/store/state-store.js';
import type { FileParts } from './file-parts.js';
import type { FileService } from './file-service.js';
import { inTurn } from './in-turn.js';

/** The first round comes early, or a server that is restarted each night would never have one. */
const FIRST_ROUND_SHARE = 1 / 24;
/** A node misses the commits of a space while another one has it. */
const QUIET_ROUNDS_MAX = 7;

export class Collector {
  readonly #parts: FileParts;
  readonly #service: FileService;
  readonly #hasAppFiles: boolean;
  /** The spaces that have not changed since their search began, and until when they can wait. */
  #quiet = new Map<SpaceId, number>();
  #cancel: (() => void) | undefined;
  /** The spaces with files that this node led in the last round. */
  #led = new Set<SpaceId>();
  /** Other spaces whose commits have lately named files. */
  readonly #receivers = new Set<SpaceId>();
  #cancelReceivers: (() => void) | undefined;

  constructor(parts: FileParts, service: FileService, hasAppFiles: boolean) {
    this.#parts = parts;
    this.#service = service;
    this.#hasAppFiles = hasAppFiles;
  }

  start(): void {
    const { clock, limits: { fileSearchMs } } = this.#parts;
    this.#cancel = clock.after(Math.ceil(fileSearchMs * FIRST_ROUND_SHARE), () => this.#round());
  }

  stop(): void {
    this.#cancelReceivers?.();
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** Call this with all commits that the node learns. */
  committed(batches: readonly SpaceEntries[]): void {
    const { clock, store, isLeaderOf } = this.#parts;
    for (const { space, entries, erasure } of batches) {
      this.#quiet.delete(space);
      const isOverlooked = this.#hasAppFiles && !this.#led.has(space) && isLeaderOf(space);
      if (isOverlooked && entries.some(namesFile)) this.#searchSoon(space);
      if (erasure?.what !== 'space' || (store.isShared && !isLeaderOf(space))) continue;
      clock.after(0, () => {
        if (this.#cancel) this.#service.sweep(space, (error) => this.#report(error, space));
      });
    }
  }

  #searchSoon(space: SpaceId): void {
    const { clock, isLeaderOf, limits: { fileSearchMs } } = this.#parts;
    if (this.#cancel === undefined || this.#receivers.has(space)) return;
    if (this.#receivers.add(space).size > 1) return;
    this.#cancelReceivers = clock.after(Math.ceil(fileSearchMs * FIRST_ROUND_SHARE), () => {
      const due = [...this.#receivers].filter(isLeaderOf);
      this.#receivers.clear();
      inTurn(due, (one, next) => this.#collect(one, next), () => undefined);
    });
  }

  #round(): void {
    const { clock, isLeaderOf, limits: { fileSearchMs } } = this.#parts;
    this.#service.copies.spaces((spaces = [], error) => {
      this.#report(error);
      const led = this.#led = new Set(spaces.filter(isLeaderOf));
      this.#quiet = new Map([...this.#quiet]
        .filter(([space, until]) => led.has(space) && until > clock.now()));
      const due = [...led].filter((space) => !this.#quiet.has(space)).sort();
      inTurn(due, (space, next) => this.#collect(space, next), () => {
        if (this.#cancel) this.#cancel = clock.after(fileSearchMs, () => this.#round());
      });
    });
  }

  #collect(space: SpaceId, next: () => void): void {
    if (this.#cancel === undefined) return;
    const { clock, limits: { fileSearchMs } } = this.#parts;
    this.#quiet.set(space, 0);
    this.#service.collect(space, false, (dueAt = 0, error) => {
      this.#report(error, space);
      const until = Math.min(dueAt, clock.now() + QUIET_ROUNDS_MAX * fileSearchMs);
      if (this.#quiet.has(space)) this.#quiet.set(space, until);
      next();
    });
  }

  #report(error: OxbowError | undefined, space?: SpaceId): void {
    if (error === undefined || this.#cancel === undefined) return;
    this.#parts.log('warn', 'files-not-collected', { space, code: error.code, message: error.message });
  }
}

/** The arguments count, because they have the whole id that was pasted into a text. */
const namesFile = (entry: CommitEntry): boolean => fileIdsIn(encodeEntry(entry)).length > 0;
