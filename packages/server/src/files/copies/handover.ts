/**
 * A node that has left a group keeps each file until a majority of the present voters has it. A
 * move of the log takes seconds, and that of the files may take hours, so Paxos does not wait.
 *
 * Two nodes with old maps could each rely on the other, and both delete. So only an answer as a
 * member counts, and a node that gives such an answer begins its own handover of that file anew.
 * Then each deletion relies on copies whose own deletion was decided later.
 */
import type { Piece } from '@oxbow/sdk/internal';
import { allDone } from '../../clients/all-done.js';
import { folderKey, type Folder } from '../chunk-store.js';
import type { PlacedFile } from '../file-copies.js';
import { inTurn } from '../in-turn.js';
import type { Question } from './message.js';
import type { OwnCopies } from './own-copies.js';
import type { Questions } from './questions.js';
import { majorityOf, Tally } from './quorum.js';
import type { Surroundings } from './surroundings.js';

/** A member reads this many pieces for one question, well within the time for an answer. */
const CHECKED_MAX = 32;

export class Handover {
  readonly #around: Surroundings;
  readonly #own: OwnCopies;
  readonly #questions: Questions;
  /** The key of the folder that is being handed over. Undefined: none, or it must stay. */
  #leaving: string | undefined;

  constructor(around: Surroundings, own: OwnCopies, questions: Questions) {
    this.#around = around;
    this.#own = own;
    this.#questions = questions;
  }

  /** Call this when another node may begin to count on the folder. */
  keep(folder: Folder): void {
    if (this.#leaving === folderKey(folder)) this.#leaving = undefined;
  }

  /** Deletes the file here if the members have it. Run only one at a time. */
  run(file: PlacedFile, done: (isGone: boolean) => void): void {
    this.#leaving = folderKey(file);
    this.#own.pieces(file, (pieces) => {
      if (pieces === undefined) return done(false);
      // First the cheap question. Then the members read their copies, which may be damaged.
      const steps: [Question, readonly Piece[]][] = [[{ kind: 'has', file, isWanted: true }, pieces]];
      for (let at = 0; at < pieces.length; at += CHECKED_MAX) {
        const some = pieces.slice(at, at + CHECKED_MAX);
        steps.push([{ kind: 'check', file, pieces: some }, some]);
      }
      inTurn<(typeof steps)[number], boolean>(steps, ([question, some], next) => {
        this.#ask(file, question, some, (hasMajority) => next(!hasMajority));
      }, (isShort = false) => {
        const isMember = this.#around.engine.holdersOf(file.space)?.isMember !== false;
        if (isShort || isMember || this.#leaving !== folderKey(file)) return done(false);
        this.#own.deleteFolder(file, (error) => done(error === undefined));
      });
    });
  }

  #ask(
    { space }: Folder, question: Question, needed: readonly Piece[],
    done: (hasMajority: boolean) => void,
  ): void {
    const { voters = [] } = this.#around.engine.holdersOf(space) ?? {};
    const tally = new Tally();
    allDone(voters, (node, next) => {
      this.#questions.ask(node, question, ({ pieces = [], isMember }) => {
        if (isMember === true) tally.add(pieces);
        next(undefined);
      });
    }, () => done(needed.every((piece) => tally.of(piece) >= majorityOf(voters))));
  }
}
