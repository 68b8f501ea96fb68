/**
 * Writes and reads pieces on the voters of a space's group, from any node. Pieces never change and
 * prove themselves by their hashes. So a write needs a majority, but a read needs only one node,
 * and no leader has to order anything.
 */
import { OxbowError, type Piece } from '@oxbow/sdk/internal';
import type { Done, Found } from '../chunk-store.js';
import type { PlacedFile } from '../file-copies.js';
import { inTurn } from '../in-turn.js';
import type { Answer } from './message.js';
import { allPieces } from './own-copies.js';
import type { Questions } from './questions.js';
import type { Surroundings } from './surroundings.js';

type Failure = NonNullable<Answer['failure']>;

export const majorityOf = (voters: readonly string[]): number => Math.floor(voters.length / 2) + 1;

/** Counts the nodes that have each piece. */
export class Tally {
  readonly #copies = new Map<Piece, number>();

  add(pieces: readonly Piece[]): void {
    for (const piece of new Set(pieces)) this.#copies.set(piece, this.of(piece) + 1);
  }

  of(piece: Piece): number {
    return this.#copies.get(piece) ?? 0;
  }
}

export class Quorum {
  readonly #around: Surroundings;
  readonly #questions: Questions;

  constructor(around: Surroundings, questions: Questions) {
    this.#around = around;
    this.#questions = questions;
  }

  put(file: PlacedFile, piece: Piece, bytes: Uint8Array, done: Done): void {
    const { voters } = this.#around.engine.holdersOf(file.space) ?? {};
    if (voters === undefined) return done(starting());
    const majority = majorityOf(voters);
    const failures: Failure[] = [];
    const takeBack: (() => void)[] = [];
    // The caller may change its bytes when a majority has them, but the others still read them.
    const lent = majority < voters.length ? new Uint8Array(bytes) : bytes;
    let copies = 0;
    const end = (error?: OxbowError): void => {
      // A node that is far behind fetches the piece later. Until then it would fill our memory.
      for (const one of takeBack) one();
      done(error);
    };
    for (const node of voters) {
      takeBack.push(this.#questions.ask(node, { kind: 'put', file, piece }, ({ failure }) => {
        if (failure === undefined) {
          if (++copies === majority) end();
        } else if (failures.push(failure) === voters.length - majority + 1) end(tooFew(failures));
      }, lent));
    }
  }

  /** Asks the other nodes. Undefined without an error: none of them has a right copy. */
  fetch(file: PlacedFile, piece: Piece, hash: string, done: Found<Uint8Array>): void {
    const { name, engine, sha256 } = this.#around;
    const { voters } = engine.holdersOf(file.space) ?? {};
    if (voters === undefined || engine.nodes === undefined) return done(undefined, starting());
    const first = piece === 'list' ? 0 : piece % voters.length;
    const members = [...voters.slice(first), ...voters.slice(0, first)];
    const rest = engine.nodes.filter((node) => !voters.includes(node));
    // While we ask, a node that has left the group may hand its copy over to the members.
    const order = rest.length === 0 ? members : [...members, ...rest, ...members];
    let failed: Failure | undefined;
    inTurn(order.filter((node) => node !== name), (node, next) => {
      this.#questions.ask(node, { kind: 'get', file, piece, hash }, (answer, bytes) => {
        const isFound = answer.pieces?.includes(piece) === true;
        if (isFound && sha256(bytes) === hash) return done(bytes);
        failed ??= isFound ? { isFull: false, message: `'${node}' sent other bytes.` } : answer.failure;
        next();
      });
    }, () => done(undefined, failed && unreadable(failed)));
  }

  /** The pieces that no majority has. `isWanted`: the members should fetch them from each other. */
  missing(file: PlacedFile, isWanted: boolean, done: Found<readonly Piece[]>): void {
    const { engine, clock, rules: { chunkBytes }, limits } = this.#around;
    const { voters } = engine.holdersOf(file.space) ?? {};
    if (voters === undefined) return done(undefined, starting());
    const majority = majorityOf(voters);
    const [all, tally] = [allPieces(file.id, chunkBytes), new Tally()];
    const missing = (): readonly Piece[] => all.filter((piece) => tally.of(piece) < majority);
    const failures: Failure[] = [];
    let answers = 0;
    let isDone = false;
    let cancel = (): void => undefined;
    const end = (): void => {
      isDone = true;
      cancel();
      if (answers >= majority) done(missing());
      else done(undefined, tooFew(failures));
    };
    for (const node of voters) {
      this.#questions.ask(node, { kind: 'has', file, isWanted }, ({ pieces, isMember, failure }) => {
        if (isDone) return;
        if (pieces !== undefined && isMember === true) {
          tally.add(pieces);
          // The last voters may have pieces, too. But a hanging disk must not hold up the upload.
          if (++answers === majority) cancel = clock.after(limits.tickMs, end);
        } else failures.push(failure ?? { isFull: false, message: `'${node}' is not in the group.` });
        if (answers + failures.length === voters.length || missing().length === 0) end();
      });
    }
  }
}

const starting = (): OxbowError => new OxbowError(
  'files-unavailable', 'This node does not know yet which nodes have the files of the space. Try again.');

function tooFew(failures: readonly Failure[]): OxbowError {
  const code = failures.some(({ isFull }) => isFull) ? 'files-disk-full' : 'files-unavailable';
  const why = [...new Set(failures.map(({ message }) => message))].join(' ');
  return new OxbowError(code, `Too few nodes can take the file. ${why}`);
}

const unreadable = ({ message }: Failure): OxbowError =>
  new OxbowError('files-unavailable', `No node that answers has this part of the file. ${message}`);
