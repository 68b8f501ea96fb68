/**
 * Fetches the pieces that this member lacks. As in GFS, files with the fewest copies come first. So
 * each file takes two turns: one to count its copies, and one to fetch.
 *
 * Repair also keeps the row of a file true. If no node has some piece, the row goes back to
 * `coming`, and devices that have the file upload it again. If a file is whole but `coming`, it
 * becomes `stored`: an operator has put a folder back, or the uploader left after its last chunk.
 */
import {
  FILE_TABLE, fileKey, fileOfRow, hashOfChunk, hashOfList, type FileRow, type OxbowError,
  type Piece,
} from '@oxbow/sdk/internal';
import { allDone } from '../../clients/all-done.js';
import { folderKey, type Found } from '../chunk-store.js';
import type { PlacedFile } from '../file-copies.js';
import { inTurn } from '../in-turn.js';
import type { OwnCopies } from './own-copies.js';
import { Pause } from './pause.js';
import type { Questions } from './questions.js';
import { Tally, type Quorum } from './quorum.js';
import type { Surroundings } from './surroundings.js';

export interface RepairParts {
  readonly own: OwnCopies;
  readonly questions: Questions;
  readonly quorum: Quorum;
}

interface Job {
  readonly file: PlacedFile;
  readonly pause: Pause;
  /** True if the file is stored, and this node is known to lack a piece. */
  isMissing: boolean;
  /** How many other nodes have the rarest piece. -1: they are not counted yet. */
  copies: number;
  /** The value of `#cuts` when other nodes were last found to have all lacking pieces. */
  foundAt?: number | undefined;
  isRunning: boolean;
  /** True if there was a new reason to look at the file while the job ran. */
  isStale: boolean;
}

/** `again`: at the job's next turn. `later`: after a pause. */
type End = (outcome: 'done' | 'again' | 'later') => void;

const AT_ONCE = 4;

export class Repair {
  readonly #around: Surroundings;
  readonly #parts: RepairParts;
  readonly #jobs = new Map<string, Job>();
  /** The jobs that may run now, by `Job.copies`. */
  readonly #due = new Map<number, Set<Job>>();
  #running = 0;
  /** How often a link has ended. The copies that were counted before may be on that node. */
  #cuts = 0;
  #isStarting = false;
  #isOver = false;
  /** The last problem that was logged. A full disk would fill the log otherwise. */
  #logged: string | undefined;

  constructor(around: Surroundings, parts: RepairParts) {
    this.#around = around;
    this.#parts = parts;
  }

  get missing(): number {
    return [...this.#jobs.values()].filter(({ isMissing }) => isMissing).length;
  }

  /** See `CopiesStatus.stranded`. */
  get stranded(): number {
    return [...this.#jobs.values()]
      .filter(({ isMissing, foundAt }) => isMissing && foundAt !== this.#cuts).length;
  }

  get hasRoom(): boolean {
    return this.#jobs.size <= this.#around.limits.waitingMax / 2;
  }

  /** Looks at the file after the next tick. Returns false if too many files wait. */
  add(file: PlacedFile, isMissing = false): boolean {
    const { limits } = this.#around;
    const known = this.#jobs.get(folderKey(file));
    if (known !== undefined) {
      known.isMissing ||= isMissing;
      known.isStale ||= known.isRunning;
      return true;
    }
    if (this.#jobs.size >= limits.waitingMax) return false;
    const pause = new Pause(limits.pauseTicksMax);
    this.#jobs.set(folderKey(file), {
      file, pause, isMissing, copies: -1, isRunning: false, isStale: false,
    });
    return true;
  }

  /** Call this when a node can be reached again. */
  hurry(): void {
    for (const { pause } of this.#jobs.values()) pause.end();
  }

  cut(): void {
    this.#cuts += 1;
    this.hurry();
  }

  tick(): void {
    for (const job of this.#jobs.values()) {
      if (!job.isRunning && job.pause.tick()) this.#queue(job);
    }
    this.#startJobs();
  }

  stop(): void {
    this.#isOver = true;
  }

  #queue(job: Job): void {
    this.#due.set(job.copies, (this.#due.get(job.copies) ?? new Set<Job>()).add(job));
  }

  #startJobs(): void {
    if (this.#isStarting) return;
    this.#isStarting = true;
    while (this.#running < AT_ONCE && this.#due.size > 0 && !this.#isOver) {
      const fewest = Math.min(...this.#due.keys());
      const jobs = this.#due.get(fewest);
      const [job] = jobs ?? [];
      if (job === undefined) this.#due.delete(fewest);
      else {
        jobs?.delete(job);
        this.#start(job);
      }
    }
    this.#isStarting = false;
  }

  #start(job: Job): void {
    this.#running += 1;
    job.isRunning = true;
    job.isStale = false;
    this.#run(job, (outcome) => {
      this.#running -= 1;
      job.isRunning = false;
      if (outcome === 'again') this.#queue(job);
      else if (outcome === 'later') job.pause.failed();
      else if (!job.isStale) this.#jobs.delete(folderKey(job.file));
      this.#startJobs();
    });
  }

  #run(job: Job, end: End): void {
    const { engine } = this.#around;
    const { file } = job;
    if (engine.holdersOf(file.space)?.isMember === false) return end('done');
    engine.readTable({ space: file.space, table: FILE_TABLE, key: fileKey(file.id) }, (rows) => {
      if (rows === undefined) return end('later');
      const row = fileOfRow(rows[0]);
      if (row?.place !== file.place) return end('done');
      this.#parts.own.lacking(file, (lacking, error) => {
        if (lacking === undefined) return this.#failed(file, error, end);
        job.isMissing = row.state === 'stored' && lacking.length > 0;
        if (lacking.length > 0) this.#mend(job, row.state, lacking, end);
        else if (row.state === 'coming') this.#maybeStore(file, end);
        else end('done');
      });
    });
  }

  #mend(job: Job, state: FileRow['state'], lacking: readonly Piece[], end: End): void {
    const cuts = this.#cuts;
    this.#count(job.file, lacking, (tally, haveAllAnswered) => {
      const isFirstTurn = job.copies < 0;
      job.copies = lacking.reduce<number>((least, piece) => Math.min(least, tally.of(piece)), 99);
      job.foundAt = job.copies > 0 ? cuts : undefined;
      if (isFirstTurn) return end('again');
      const there = lacking.filter((piece) => tally.of(piece) > 0);
      // Without the list, no chunk can be checked.
      const hasList = lacking[0] !== 'list' || there[0] === 'list';
      if (hasList && there.length > 0) this.#fetch(job.file, there, end);
      else if (!haveAllAnswered) end('later');
      else if (state === 'coming') end('done');
      else {
        const { space, id } = job.file;
        this.#around.log('error', 'file-lost', { space, file: id, piece: lacking[0] });
        this.#set(job.file, 'coming', end);
      }
    });
  }

  /** Asks the voters for their pieces, and all other nodes if that is not enough. */
  #count(
    file: PlacedFile, lacking: readonly Piece[],
    done: (tally: Tally, haveAllAnswered: boolean) => void,
  ): void {
    const { name, engine } = this.#around;
    const { nodes } = engine;
    const { voters = [] } = engine.holdersOf(file.space) ?? {};
    const tally = new Tally();
    let haveAllAnswered = nodes !== undefined;
    const rest = (nodes ?? []).filter((node) => !voters.includes(node));
    // The voters come again, because a node that has left may have handed its copy over meanwhile.
    const turns = rest.length === 0 ? [voters] : [voters, rest, voters];
    inTurn<readonly string[], boolean>(turns, (asked, next) => {
      allDone(asked.filter((node) => node !== name), (node, answered) => {
        this.#parts.questions.ask(node, { kind: 'has', file, isWanted: false }, ({ pieces }) => {
          tally.add(pieces ?? []);
          haveAllAnswered &&= pieces !== undefined;
          answered(undefined);
        });
      }, () => next(lacking.every((piece) => tally.of(piece) > 0)));
    }, () => done(tally, haveAllAnswered));
  }

  #fetch(file: PlacedFile, pieces: readonly Piece[], end: End): void {
    const { own, quorum } = this.#parts;
    const copy = (piece: Piece, hash: string, done: Found<Uint8Array>): void =>
      quorum.fetch(file, piece, hash, (bytes, error) => {
        if (bytes === undefined) done(undefined, error);
        else own.put(file, piece, bytes, (failure) => done(failure ? undefined : bytes, failure));
      });
    const withList: Found<Uint8Array> = (list, error) => {
      if (list === undefined) return this.#failed(file, error, end);
      inTurn(pieces.filter((piece) => piece !== 'list'), (chunk, next) => {
        copy(chunk, hashOfChunk(list, chunk), (bytes, failure) => {
          if (bytes === undefined || this.#isOver) this.#failed(file, failure, end);
          else next();
        });
      }, () => {
        this.#logged = undefined;
        const fields = { space: file.space, file: file.id, pieces: pieces.length };
        this.#around.log('debug', 'file-fetched', fields);
        end('again');
      });
    };
    (pieces[0] === 'list' ? copy : own.get.bind(own, file))('list', hashOfList(file.id), withList);
  }

  #maybeStore(file: PlacedFile, end: End): void {
    this.#parts.quorum.missing(file, true, (missing) => {
      if (missing?.length === 0) this.#set(file, 'stored', end);
      else end('later');
    });
  }

  #set({ space, id, place }: PlacedFile, state: FileRow['state'], end: End): void {
    this.#around.ask(space, { kind: 'set', id, place, state }, (answer) =>
      end('code' in answer ? 'later' : 'done'));
  }

  #failed({ space, id }: PlacedFile, error: OxbowError | undefined, end: End): void {
    if (error !== undefined && error.code !== this.#logged && !this.#isOver) {
      this.#logged = error.code;
      const { code, message } = error;
      this.#around.log('warn', 'file-not-fetched', { space, file: id, code, message });
    }
    end('later');
  }
}
