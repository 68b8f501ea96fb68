/** Copies spaces from the LMDB state of group 0 into the states of partitions (division.ts). */
import type { Logger } from '../drivers/process/log.js';
import { GroupCopies } from './group-copies.js';
import type { StateFile } from '../store/lmdb/state-file.js';
import type { LmdbStore } from '../store/lmdb/lmdb-store.js';
import { findOldCopies, hasSpaces, measureSpaces } from './moving-spaces.js';
import { inSlices, Pace } from '../store/records/pace.js';
import type { MovingSpaces } from './division.js';

export function movingSpaces(
  zero: LmdbStore, states: StateFile, logger: Logger,
): MovingSpaces {
  const copies = new GroupCopies(zero, states);
  /** An error is only logged here. If a state cannot be read, its own server reports that, too. */
  const answer = <T>(found: Promise<T>, done: (value?: T) => void): void => {
    found.then(done, (error: unknown) => {
      logger.log('warn', 'spaces-not-moved', { error });
      done();
    });
  };
  return {
    prepare: (partitions, done) => answer(copies.prepare(partitions).then(() => true), done),
    copy: (groups, done) => answer(copies.copy(groups)
      .then(({ copied, gone }) => new Set([...copied, ...gone])), done),
    measure: (done) => answer(
      zero.read(measureSpaces, (reading) => inSlices(reading, Pace.calm())), done),
    hasSpaces: (done) => answer(zero.read(hasSpaces), done),
    findOld: (done) => answer(zero.read(findOldCopies), done),
    stored: (done) => answer(states.stored().then((groups) => new Set(groups)), done),
  };
}
