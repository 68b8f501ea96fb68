/**
 * Compares this node's folders with the rows of `.file`, one space at a time (anti-entropy). A
 * *round* takes all spaces: at the start, after a change of members, and hourly. In between,
 * commits name the spaces and files that need a look.
 *
 * | folder | row | what happens |
 * | --- | --- | --- |
 * | lacks pieces | yes | repair.ts fetches them |
 * | yes | no | it is deleted |
 * | yes | in a group without this node | handover.ts deletes it when the members have it |
 *
 * Rows come from the node's own state, so a round wakes no group and opens no space. That state may
 * be behind or damaged, so only the leader's word deletes a folder.
 */
import {
  FILE_TABLE, fileOfRow, type FileId, type FileRow, type SpaceId,
} from '@oxbow/sdk/internal';
import { inTurn } from '../in-turn.js';
import type { Handover } from './handover.js';
import type { OwnCopies } from './own-copies.js';
import { Pause } from './pause.js';
import type { Repair } from './repair.js';
import type { Scrub } from './scrub.js';
import type { Surroundings } from './surroundings.js';

export interface RoundsParts {
  readonly own: OwnCopies;
  readonly repair: Repair;
  readonly handover: Handover;
  readonly scrub: Scrub;
}

/**
 * Each visit of a space deletes its unused folders. For a `round`, it also looks into each of the
 * others, and for a `scrub` it has some of them read.
 */
type Reason = 'round' | 'scrub';

interface Visit {
  readonly reasons: Set<Reason>;
  readonly pause: Pause;
}

type Ended = (isDone: boolean) => void;

export class Rounds {
  readonly #around: Surroundings;
  readonly #parts: RoundsParts;
  /** The spaces that wait for a visit. */
  readonly #visits = new Map<SpaceId, Visit>();
  /** Those of them whose pause is over. */
  readonly #due = new Set<SpaceId>();
  #visit: Visit | undefined;
  #isStarting = false;
  /** The reasons for the next round. Empty: none is due. */
  #wanted = new Set<Reason>(['round', 'scrub']);
  #isListing = false;
  readonly #listingPause: Pause;
  /** Files that the last round found incomplete, and for which repair had no room. */
  #unqueued = 0;
  /**
   * For each space, the first file for which repair had no room. The next round begins with these,
   * the longest waiting first. Otherwise, files that stay lost would take all room in every round.
   */
  readonly #resumeAt = new Map<SpaceId, FileId>();
  readonly #lost = new Map<SpaceId, number>();
  readonly #leaving = new Map<SpaceId, number>();
  #isOver = false;

  constructor(around: Surroundings, parts: RoundsParts) {
    this.#around = around;
    this.#parts = parts;
    this.#listingPause = new Pause(around.limits.pauseTicksMax);
  }

  get missing(): number {
    return this.#parts.repair.missing + this.#unqueued;
  }

  get stranded(): number {
    return this.#parts.repair.stranded + this.#unqueued;
  }

  get lost(): number {
    const { isLeaderOf } = this.#around;
    return sum([...this.#lost].map(([space, files]) => (isLeaderOf(space) ? files : 0)));
  }

  get leaving(): number {
    return sum([...this.#leaving.values()]);
  }

  hasLost(space: SpaceId): boolean {
    return this.#lost.has(space);
  }

  /** False until a round has ended. */
  get isChecked(): boolean {
    const visits = [this.#visit, ...this.#visits.values()];
    return this.#wanted.size === 0 && !this.#isListing &&
      !visits.some((visit) => visit?.reasons.has('round'));
  }

  wantRound(...reasons: readonly Reason[]): void {
    for (const reason of ['round', ...reasons] as const) this.#wanted.add(reason);
    this.#listingPause.end();
  }

  /** The visit begins after the next tick. */
  want(space: SpaceId, ...reasons: readonly Reason[]): void {
    const visit = this.#visits.get(space) ??
      { reasons: new Set(), pause: new Pause(this.#around.limits.pauseTicksMax) };
    for (const reason of reasons) visit.reasons.add(reason);
    visit.pause.end();
    this.#visits.set(space, visit);
  }

  hurry(): void {
    this.#listingPause.end();
    for (const { pause } of this.#visits.values()) pause.end();
  }

  tick(): void {
    const isIdle = this.#visit === undefined && this.#due.size === 0;
    if (this.#unqueued > 0 && isIdle && this.#parts.repair.hasRoom) this.wantRound();
    const mayList = this.#listingPause.tick() && !this.#isListing;
    if (mayList && this.#wanted.size > 0) this.#listSpaces();
    for (const [space, { pause }] of this.#visits) if (pause.tick()) this.#due.add(space);
    this.#startVisits();
  }

  stop(): void {
    this.#isOver = true;
  }

  #listSpaces(): void {
    const { engine, store } = this.#around;
    const reasons = this.#wanted;
    this.#wanted = new Set();
    this.#isListing = true;
    engine.spacesWith(FILE_TABLE, (withRows, isWhole) => store.spaces((withFolders) => {
      const spaces = new Set([
        ...this.#resumeAt.keys(), ...withRows, ...withFolders ?? [], ...this.#lost.keys(),
      ]);
      for (const space of spaces) {
        this.want(space, ...reasons);
        this.#due.add(space);
      }
      this.#isListing = false;
      this.#unqueued = 0;
      if (!isWhole || withFolders === undefined) {
        this.#wanted.add('round');
        this.#listingPause.failed();
      } else this.#listingPause.end();
      this.#startVisits();
    }));
  }

  #startVisits(): void {
    if (this.#isStarting) return;
    this.#isStarting = true;
    for (const space of this.#due) {
      if (this.#visit !== undefined || this.#isOver) break;
      const visit = this.#visits.get(space);
      this.#due.delete(space);
      this.#visits.delete(space);
      if (visit !== undefined) this.#start(space, visit);
    }
    this.#isStarting = false;
  }

  #start(space: SpaceId, visit: Visit): void {
    this.#visit = visit;
    this.#look(space, visit.reasons, (isDone) => {
      this.#visit = undefined;
      if (!isDone && this.#visits.has(space)) this.want(space, ...visit.reasons);
      else if (!isDone) {
        visit.pause.failed();
        this.#visits.set(space, visit);
      }
      this.#startVisits();
    });
  }

  /** Takes the reasons that it has dealt with out of `reasons`. */
  #look(space: SpaceId, reasons: Set<Reason>, done: Ended): void {
    const { engine, store } = this.#around;
    const holders = engine.holdersOf(space);
    if (holders === undefined) return done(false);
    store.places(space, (places) => {
      if (places === undefined) return done(false);
      if (!holders.isMember) return this.#leave(space, places, done);
      this.#leaving.delete(space);
      engine.readTable({ space, table: FILE_TABLE }, (rows) => {
        if (rows === undefined) return done(false);
        const files = rows.flatMap((row) => fileOfRow(row) ?? []);
        count(this.#lost, space, files.filter(({ isLost }) => isLost === true).length);
        const used = new Set(files.map(({ place }) => place));
        const suspects = places.filter((place) => !used.has(place));
        this.#parts.own.deleteUnused(space, suspects, (error) => {
          const end = (): void => done(error === undefined);
          if (reasons.has('round')) this.#compare(space, files, reasons, end);
          else end();
        });
      });
    });
  }

  #compare(space: SpaceId, rows: readonly FileRow[], reasons: Set<Reason>, done: () => void): void {
    const { own, repair, scrub } = this.#parts;
    const resumeAt = this.#resumeAt.get(space);
    const first = Math.max(0, rows.findIndex(({ id }) => id === resumeAt));
    let firstUnqueued: FileId | undefined;
    inTurn([...rows.slice(first), ...rows.slice(0, first)], ({ id, place, state }, next) => {
      const file = { space, id, place };
      own.lacking(file, (lacking) => {
        const isMissing = state === 'stored' && lacking?.length !== 0;
        const isQueued = (state === 'stored' && !isMissing) || repair.add(file, isMissing);
        if (!isQueued && isMissing) this.#unqueued += 1;
        if (!isQueued) firstUnqueued ??= id;
        if (this.#isOver) return;
        if (reasons.has('scrub')) scrub.offer(file, next);
        else next();
      });
    }, () => {
      // A space that has had its turn goes to the end of the line.
      if (firstUnqueued !== resumeAt) this.#resumeAt.delete(space);
      if (firstUnqueued !== undefined) this.#resumeAt.set(space, firstUnqueued);
      reasons.delete('round');
      reasons.delete('scrub');
      done();
    });
  }

  /** This node is not in the space's group, so it has no rows, and asks the leader for them. */
  #leave(space: SpaceId, places: readonly string[], done: Ended): void {
    this.#lost.delete(space);
    this.#resumeAt.delete(space);
    count(this.#leaving, space, places.length);
    const { store } = this.#around;
    this.#parts.own.deleteUnused(space, places, (error) => store.places(space, (used) => {
      if (error !== undefined || used === undefined) return done(false);
      const left = new Set(used);
      const handOver = (after: FileId | undefined): void => {
        count(this.#leaving, space, left.size);
        if (left.size === 0) return done(true);
        this.#around.ask(space, { kind: 'list', after }, (answer) => {
          if ('code' in answer || answer.files.length === 0 || this.#isOver) return done(false);
          inTurn(answer.files.filter(({ place }) => left.has(place)), ({ id, place }, next) => {
            this.#parts.handover.run({ space, id, place }, (isGone) => {
              if (isGone) left.delete(place);
              if (!this.#isOver) next();
            });
          }, () => handOver(answer.files.at(-1)?.id));
        });
      };
      handOver(undefined);
    }));
  }
}

function count(counts: Map<SpaceId, number>, space: SpaceId, files: number): void {
  if (files === 0) counts.delete(space);
  else counts.set(space, files);
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
