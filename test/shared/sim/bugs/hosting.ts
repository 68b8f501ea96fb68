/** Planted bugs in what keeps one customer from stopping the others. */
import { EXPIRY, LONG_TURNS } from '../worlds.js';
import { inScene, type PlantedBug } from './planted-bug.js';
import { onDatabase } from './postgres.js';

const batches = 'packages/server/src/engine/postgres/batches.ts';
const expired = 'packages/server/src/store/records/expired-commits.ts';
const LATE = { statements: { late: 0.3, lateMs: 300, lostAfter: 0.2, runMs: 20 }, mutateEveryMs: 200 };

export const HOSTING_BUGS: readonly PlantedBug[] = [
  ...inScene({ servers: 1, browsers: 0, faults: { indexUnits: 1 } }, [{
    name: 'half-built-index-is-read',
    what: 'a check reads an index that still lacks rows',
    breaks: 'no room is booked twice',
    file: 'packages/server/src/space/running/indexed-rows.ts',
    find: 'if (!index.catchUp()) this.#code.need(index);',
    put: '',
  }]),
  ...inScene({ servers: 1, browsers: 0, faults: EXPIRY }, [{
    name: 'commit-expires-with-its-outcome',
    what: 'a commit expires by its age alone, before the leader has written its outcome to the rows',
    breaks: 'an expired commit has left its outcome and its first id in the rows',
    file: expired,
    find: 'if (first >= seenCsn && !isCovered(rows, commit.entry)) break;',
    put: '',
  }, {
    name: 'young-commit-expires',
    what: 'a commit is deleted as soon as its outcome is in the rows',
    breaks: 'the kept commits reach back to the time of expiry',
    file: expired,
    find: ' || entry.at >= beforeMs',
    put: '',
  }]),
  ...inScene({ servers: 3, browsers: 0, faults: LONG_TURNS }, [{
    name: 'slow-update-unseats-every-leader',
    what: 'followers replace a leader that is busy with a slow update, and the next leader runs it again',
    breaks: 'everything settles once the faults are over',
    file: 'packages/server/src/paxos/group.ts',
    find: 'role.leader === member) this.#patience.excuse(now);',
    put: 'role.leader === member) return;',
  }]),
  {
    name: 'unknown-batch-goes-back-into-the-queue',
    what: 'a batch that may have been written goes back into the queue when the disk is full',
    breaks: 'no fault of its database stops a node',
    file: batches,
    find: 'flight.isUnwritten ? this.#putBack(flight) : this.#giveUp(flight)',
    put: 'this.#putBack(flight)',
    home: onDatabase({ ...LATE, database: { fullEveryMs: 1_000 } }),
  },
  {
    name: 'abandoned-batch-keeps-its-number',
    what: 'the next batch gets the number of one that was given up, of which an attempt may still arrive',
    breaks: 'a node loads a space as it was after one commit',
    file: batches,
    find: 'this.#write({ ...flight, queued: [forget], batch: EMPTY_BATCH }, EMPTY_BATCH, []);',
    put: 'forget.then(); this.#isWriting = false; this.#maybeBegin();',
    // The bug shows when a retry meets a full disk, so the disk fills up often and briefly.
    home: onDatabase({ ...LATE, database: { fullEveryMs: 100, fullMs: 50 } }),
  },
];
