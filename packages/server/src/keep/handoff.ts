/**
 * Hinted handoff: each node gives its kept files to the leaders of their spaces, as soon as there
 * are any. The leader's ledger drops the copies that other nodes and devices bring. A file goes
 * only when the leader has said that none of its updates waits any more, and never by age.
 */
import { isRevokedBy, type SpaceId, type StoredFile } from '@oxbow/sdk/internal';
import { allDone } from '../clients/all-done.js';
import { CONTEXT_AHEAD, type Brought } from '../group/kept-updates.js';
import type { Shelf, Shelved } from './shelf.js';
import type { Surroundings } from './surroundings.js';

interface Pause {
  readonly untilTick: number;
  readonly ticks: number;
  /** The leader has answered, and an update has to wait. */
  readonly isStuck: boolean;
}

export class Handoff {
  readonly #around: Surroundings;
  readonly #shelf: Shelf;
  /** A new or shortened file is another object, so it begins without a pause. */
  readonly #pauses = new WeakMap<Shelved, Pause>();
  #ticks = 0;
  #cancel: (() => void) | undefined;

  constructor(around: Surroundings, shelf: Shelf) {
    this.#around = around;
    this.#shelf = shelf;
  }

  /** How many files have an update that a leader could not settle. */
  get stuck(): number {
    return this.#shelf.all.filter((file) => this.#pauses.get(file)?.isStuck).length;
  }

  start(): void {
    const { clock, limits } = this.#around;
    this.#cancel = clock.after(limits.tickMs, () => {
      this.#ticks += 1;
      const due = this.#shelf.all
        .filter((file) => (this.#pauses.get(file)?.untilTick ?? 0) <= this.#ticks);
      this.#handAll(this.#shelf.isLoaded ? due : [], () => this.#cancel && this.start());
    });
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = undefined;
  }

  /** `done` gets true if no file of the space has anything left that is settled or erased. */
  sweep(space: SpaceId, done: (isSwept: boolean) => void): void {
    if (this.#shelf.isLoaded) this.#handAll(this.#shelf.of(space), done);
    else done(false);
  }

  #handAll(files: readonly Shelved[], done: (areDone: boolean) => void): void {
    if (files.length === 0) return done(true);
    const { limits, leaderOf, certifier: { revocations } } = this.#around;
    const left = files.filter(({ space, owner }) =>
      leaderOf(space) !== undefined || isRevokedBy(revocations, owner));
    let areDone = left.length === files.length;
    const work = (end: () => void): void => {
      const file = left.pop();
      if (file === undefined || this.#cancel === undefined) return end();
      this.#hand(file, (isDone) => {
        areDone &&= isDone;
        work(end);
      });
    };
    const workers = Array.from({ length: limits.handoffsAtOnce });
    allDone(workers, (_, end) => work(end), () => done(areDone));
  }

  #hand(shelved: Shelved, done: (isDone: boolean) => void): void {
    const { ask, certifier, leaderOf, limits, log } = this.#around;
    const { space, owner: { user, replica } } = shelved;
    const giveUp = (): void => {
      this.#pause(shelved, limits.silentTicksMax, this.#pauses.get(shelved)?.isStuck === true);
      done(false);
    };
    this.#shelf.read(shelved, (stored) => {
      if (stored !== undefined && isRevokedBy(certifier.revocations, stored.owner)) {
        return this.#shelf.shrink(stored, undefined, (isDeleted) => {
          if (!isDeleted) return this.#onDiskFailed(shelved, done);
          const updates = stored.file.updates.length;
          log('warn', 'kept-dropped', { space, user, replica, updates, code: 'revoked' });
          done(true);
        });
      }
      const leader = leaderOf(space);
      if (stored === undefined || leader === undefined) return giveUp();
      // The leader has the commits.
      ask(leader, { kind: 'bring', space, file: { ...stored.file, commits: [] } }, (answer) => {
        if (answer?.brought === undefined) giveUp();
        else this.#onBrought(shelved, stored, answer.brought, done);
      });
    });
  }

  #onBrought(
    shelved: Shelved, stored: StoredFile, { csn, waiting, dropped }: Brought,
    done: (isDone: boolean) => void,
  ): void {
    const { log, count, limits } = this.#around;
    const { space, file, owner: { user, replica } } = stored;
    const who = { space, user, replica };
    const updates = waiting.indexes.flatMap((index) => file.updates[index] ?? []);
    // A leader that lacks commits may lack an erasure, too.
    const isDone = waiting.code !== CONTEXT_AHEAD;
    // An operator who erases the history must not leave commits behind in a file that is stuck.
    if (updates.length > 0 && updates.length === file.updates.length && file.commits.length === 0) {
      if (this.#pauses.get(shelved)?.isStuck !== true) {
        log('warn', 'kept-waits', { ...who, updates: updates.length, code: waiting.code });
      }
      this.#pause(shelved, limits.stuckTicksMax, true);
      return done(isDone);
    }
    const rest = updates.length === 0
      ? undefined : { ...stored, file: { ...file, csn, commits: [], updates } };
    this.#shelf.shrink(stored, rest, (isShrunk) => {
      if (!isShrunk) return this.#onDiskFailed(shelved, done);
      const { indexes: { length: lost }, code } = dropped;
      const settled = file.updates.length - updates.length - lost;
      if (settled > 0) log('info', 'kept-handed-off', { ...who, updates: settled });
      if (lost > 0) log('warn', 'kept-dropped', { ...who, updates: lost, code });
      if (rest === undefined) count('kept_handoffs');
      done(isDone);
    });
  }

  /** The shelf has logged the cause. */
  #onDiskFailed(file: Shelved, done: (isDone: boolean) => void): void {
    this.#pause(file, this.#around.limits.stuckTicksMax, this.#pauses.get(file)?.isStuck === true);
    done(false);
  }

  #pause(file: Shelved, ticksMax: number, isStuck: boolean): void {
    const ticks = Math.min(ticksMax, 2 * (this.#pauses.get(file)?.ticks ?? 0.5));
    this.#pauses.set(file, { ticks, isStuck, untilTick: this.#ticks + ticks });
  }
}
