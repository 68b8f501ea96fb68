/**
 * The copies of files on a node with a disk. Each member of a space's group has all files of the
 * space. A single server is a group of one, and runs the same code.
 *
 *   FileService ── put, get, missing ──► Quorum ──► Questions ◄──► the replicators of all nodes
 *                                          ▲            ▲                   │
 *   commits, ticks ──► Rounds ──┬──────► Repair      Handover ──────►   OwnCopies
 *                               └──────► Scrub ─────────────────────►
 *
 * This file joins the parts, and answers the questions of other nodes.
 */
import {
  FILE_TABLE, fileKey, fileOfRow, type OxbowError, type Piece, type SpaceId,
} from '@oxbow/sdk/internal';
import { allDone } from '../../clients/all-done.js';
import type { CommandResult } from '../../cluster/command.js';
import type { SpaceEntries } from '../../space/store/state-store.js';
import { folderKey, type Done, type Found } from '../chunk-store.js';
import type { FileCopies, PlacedFile } from '../file-copies.js';
import { Handover } from './handover.js';
import type { Answer, CopiesStatus, Question } from './message.js';
import { OwnCopies } from './own-copies.js';
import { NO_BYTES, Questions, type Answered } from './questions.js';
import { Quorum } from './quorum.js';
import { refusedRemoval, refusedRemovalOfDead, type NodeCopies } from './removal.js';
import { Repair } from './repair.js';
import { Rounds } from './rounds.js';
import { Scrub } from './scrub.js';
import type { ReplicatorEvents, Surroundings } from './surroundings.js';

/** How long `remove` waits for rounds and repairs before it is refused. */
const REMOVAL_TICKS = 10;

export class FileReplicator implements FileCopies, ReplicatorEvents {
  readonly #around: Surroundings;
  readonly #own: OwnCopies;
  readonly #questions: Questions;
  readonly #quorum: Quorum;
  readonly #repair: Repair;
  readonly #handover: Handover;
  readonly #scrub: Scrub;
  readonly #rounds: Rounds;
  /** The files that have got a piece since the last tick, by the keys of their folders. */
  readonly #written = new Map<string, PlacedFile>();
  #arrangement = '';
  #ticks = 0;
  /** The tick at which a read last caused a round. */
  #suspectedAt = -Infinity;
  #cancelTick: (() => void) | undefined;

  constructor(around: Surroundings) {
    const own = new OwnCopies(around, (file) => this.#look(file));
    const questions = new Questions(around, (...asked) => this.#answer(...asked));
    this.#around = around;
    this.#own = own;
    this.#questions = questions;
    this.#quorum = new Quorum(around, questions);
    this.#repair = new Repair(around, { own, questions, quorum: this.#quorum });
    this.#handover = new Handover(around, own, questions);
    this.#scrub = new Scrub(around, own);
    this.#rounds = new Rounds(around, {
      own, repair: this.#repair, handover: this.#handover, scrub: this.#scrub,
    });
  }

  start(): void {
    const { clock, limits } = this.#around;
    this.#cancelTick = clock.after(limits.tickMs, () => {
      this.start();
      this.#tick();
    });
  }

  stop(): void {
    this.#cancelTick?.();
    this.#cancelTick = undefined;
    for (const part of [this.#rounds, this.#repair, this.#scrub, this.#questions]) part.stop();
  }

  #tick(): void {
    this.#noteArrangement();
    if (++this.#ticks % this.#around.limits.roundTicks === 0) {
      this.#scrub.nextSlice();
      this.#rounds.wantRound('scrub');
    }
    for (const file of this.#written.values()) this.#mustHaveRow(file);
    this.#written.clear();
    this.#rounds.tick();
    this.#repair.tick();
  }

  #noteArrangement(): void {
    const { arrangement } = this.#around.engine;
    if (arrangement !== this.#arrangement) this.#rounds.wantRound();
    this.#arrangement = arrangement;
  }

  /** A piece may arrive after its row was deleted, or after this node has left the group. */
  #mustHaveRow({ space, id, place }: PlacedFile): void {
    this.#around.engine.readTable({ space, table: FILE_TABLE, key: fileKey(id) }, (rows) => {
      if (fileOfRow(rows?.[0])?.place !== place) this.#rounds.want(space);
    });
  }

  /** Call this when commits are in the state. Undefined: a snapshot has replaced a state. */
  saved(batches: readonly SpaceEntries[] | undefined): void {
    if (batches === undefined) return this.#rounds.wantRound();
    for (const { space, entries, erasure } of batches) {
      if (erasure !== undefined) this.#rounds.want(space);
      for (const { effects } of entries) {
        for (const { table, row } of effects) {
          if (table !== FILE_TABLE) continue;
          const file = fileOfRow(row);
          const mayCountAsLost = file?.isLost === true || this.#rounds.hasLost(space);
          if (row === null || mayCountAsLost) this.#rounds.want(space);
          if (file === undefined || (file.state === 'coming' && file.isLost !== true)) continue;
          this.#look({ space, id: file.id, place: file.place });
        }
      }
    }
  }

  #look(file: PlacedFile): void {
    if (!this.#repair.add(file)) this.#rounds.want(file.space, 'round');
  }

  // For the service.

  put(file: PlacedFile, piece: Piece, bytes: Uint8Array, done: Done): void {
    this.#quorum.put(file, piece, bytes, done);
  }

  get(file: PlacedFile, piece: Piece, hash: string, done: Found<Uint8Array>): void {
    this.#own.get(file, piece, hash, (own, failure) => {
      if (own !== undefined) return done(own);
      this.#quorum.fetch(file, piece, hash, (bytes, error) => {
        if (bytes === undefined) return done(undefined, error ?? failure);
        if (this.#isMember(file)) this.#suspect(file);
        done(bytes);
      });
    });
  }

  /** A piece should be here, and is not. Then the whole folder of files may be gone. */
  #suspect(file: PlacedFile): void {
    this.#look(file);
    if (this.#ticks - this.#suspectedAt < this.#around.limits.pauseTicksMax) return;
    this.#suspectedAt = this.#ticks;
    this.#rounds.wantRound();
  }

  missing(file: PlacedFile, done: Found<readonly Piece[]>): void {
    this.#quorum.missing(file, false, done);
  }

  sweep(space: SpaceId, done: Done): void {
    this.#around.store.places(space, (places, error) => {
      if (places === undefined) return done(error);
      this.#own.deleteUnused(space, places, done);
    });
  }

  /** A space whose files are all lost has only rows. */
  spaces(done: Found<readonly SpaceId[]>): void {
    const { engine, store } = this.#around;
    engine.spacesWith(FILE_TABLE, (withRows) => store.spaces((withFolders = [], error) =>
      done([...new Set([...withRows, ...withFolders])], error)));
  }

  // For other nodes.

  linked(node: string): void {
    this.#questions.linked(node);
    this.#rounds.hurry();
    this.#repair.hurry();
  }

  cut(node: string): void {
    this.#questions.cut(node);
    this.#repair.cut();
  }

  frame(node: string, bytes: Uint8Array): void {
    this.#questions.frame(node, bytes);
  }

  #answer(question: Question, bytes: Uint8Array, done: Answered): void {
    const own = this.#own;
    if (question.kind === 'status') return done({ status: this.status() }, NO_BYTES);
    const { file } = question;
    if (question.kind === 'get') {
      const { piece, hash } = question;
      return own.get(file, piece, hash, (found, error) =>
        done(error ? this.#failure(error) : { pieces: found ? [piece] : [] }, found ?? NO_BYTES));
    }
    const isMember = this.#isMember(file);
    if (isMember || question.kind === 'put') this.#handover.keep(file);
    const tell: Found<readonly Piece[]> = (pieces, error) =>
      done(error ? this.#failure(error) : { pieces, isMember }, NO_BYTES);
    switch (question.kind) {
      case 'put':
        return own.put(file, question.piece, bytes, (error) => {
          this.#handover.keep(file);
          this.#written.set(folderKey(file), file);
          tell(undefined, error);
        });
      case 'has':
        if (question.isWanted && isMember) this.#repair.add(file);
        return own.pieces(file, tell);
      case 'check':
        return own.check(file, question.pieces, tell);
    }
  }

  #isMember({ space }: PlacedFile): boolean {
    return this.#around.engine.holdersOf(space)?.isMember === true;
  }

  #failure({ code, message }: OxbowError): Answer {
    const isFull = code === 'files-disk-full';
    return { failure: { isFull, message: `At '${this.#around.name}': ${message}` } };
  }

  // For operators.

  isLinked(node: string): boolean {
    return this.#questions.isLinked(node);
  }

  status(): CopiesStatus {
    this.#noteArrangement();
    const { missing, stranded, lost, leaving } = this.#rounds;
    const { hasPartitions } = this.#around.engine;
    return { missing, stranded, lost, leaving, hasPartitions, isChecked: this.#rounds.isChecked };
  }

  /**
   * Asks this node and all that are linked. Once this node has stopped, it is listed without a
   * status, because an empty list would mean that no node lacks a file.
   */
  statusOfAll(done: (nodes: readonly NodeCopies[]) => void): void {
    const { name, engine } = this.#around;
    const asked = (engine.nodes ?? [name]).filter((node) => node === name || this.isLinked(node));
    allDone<string, NodeCopies>(asked, (node, next) => {
      this.#questions.ask(node, { kind: 'status' }, ({ status }) => next({ node, status }));
    }, done);
  }

  mayRemove(
    node: string, isUp: boolean, done: (refusal: CommandResult | undefined) => void, ticks = 0,
  ): void {
    const { clock, limits } = this.#around;
    const isRunning = isUp || this.isLinked(node);
    this.statusOfAll((nodes) => {
      const refusal = (isRunning ? refusedRemoval : refusedRemovalOfDead)(node, nodes);
      const isLast = ticks >= REMOVAL_TICKS || this.#cancelTick === undefined;
      if (refusal === undefined || isLast || !refusal.mayPass) return done(refusal?.result);
      clock.after(limits.tickMs, () => this.mayRemove(node, isRunning, done, ticks + 1));
    });
  }
}
