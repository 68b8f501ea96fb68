/**
 * A user who cancels a booking by mistake and undoes that at once, while teammates move the same
 * booking. Whenever the device is cut off, the undo brings back a row that is out of date. The
 * server's commits show whether that has erased an edit, and then the user must have been told.
 */
import { updateKey, type CommitEntry, type Effect, type ReadTx } from '@oxbow/sdk/internal';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import { canonical, Violation } from '../checks/checkers.js';
import { forgetsNothing, type Swarm } from '../swarm.js';
import type { Random } from '../world/random.js';
import { HOURS, type app } from './app.js';
import type { OpenSpace } from './open-space.js';
import type { UndoingClient } from './undoer.js';
import { unlessImpossible } from './workload.js';

const TOLD = "an undo that erases a teammate's edit is a conflict, which has the erased row";
const SILENT = 'an undo that erases nothing is no conflict';

interface Slip {
  readonly open: OpenSpace;
  readonly cancel: Receipt;
  readonly undo: Receipt;
  /** The booking as the user saw it, and the last commit that the device had. */
  readonly seen: Effect;
  readonly seenCsn: number;
}

export class Slips {
  readonly #client: UndoingClient;
  readonly #swarm: Swarm;
  readonly #random: Random;

  constructor(client: UndoingClient, swarm: Swarm, random: Random) {
    this.#client = client;
    this.#swarm = swarm;
    this.#random = random;
  }

  act(): void {
    const random = this.#random;
    const [open] = this.#client.spaces();
    if (open === undefined || random.chance(0.5)) return;
    // Everybody takes the first booking, so that they get in each other's way.
    const [booking] = open.replica.query((tx: ReadTx<typeof app>) => tx.booking.all(), { view: 'committed' });
    if (booking === undefined) return;
    const args = { id: booking.id, wish: random.uint32() };
    if (random.chance(0.5)) this.#slip(open, args);
    else this.#client.write(open, { name: 'move', args: { ...args, room: random.pick(this.#swarm.rooms), hour: random.int(0, HOURS) } });
  }

  #slip(open: OpenSpace, args: object): void {
    const { replica } = open;
    const cancel = this.#client.write(open, { name: 'cancel', args });
    const undo = unlessImpossible(() => this.#client.undo(open, cancel.id));
    const seen = undo && replica.insides.state.layers.log.get(undo.id)?.attempt[0];
    if (undo === undefined || seen === undefined) return;
    const slip = { open, cancel, undo, seen, seenCsn: replica.csn };
    this.#atCommit(open, cancel, (commit) => checkTold(slip, commit));
    this.#atCommit(open, undo, (commit) => checkSilent(slip, commit));
  }

  /** Checks in the turn of the commit, before the user can dismiss a conflict. */
  #atCommit(open: OpenSpace, receipt: Receipt, check: (commit: CommitEntry) => void): void {
    if (!forgetsNothing(this.#swarm) || this.#swarm.restore !== undefined) return;
    const stop = receipt.onChange(() => {
      if (receipt.stage !== 'committed') return;
      stop();
      const commit = commitOf(open, receipt);
      const isWatched = this.#client.spaces().includes(open) && !open.truth.wasErased;
      if (isWatched && commit && commit.outcome.kind !== 'rejected') check(commit);
    });
  }
}

function checkTold({ open, cancel, undo, seen, seenCsn }: Slip, commit: CommitEntry): void {
  const { by, row } = lastWrite(open, seen, commit.csn - 1);
  const isTeammates = by !== undefined && by.csn > seenCsn && by.id.replica !== commit.id.replica;
  if (!isTeammates || canonical(row) === canonical(seen.row)) return;
  const isRedone = open.replica.insides.state.undoOf(undo.id) !== undefined || open.truth.isUndone(undo.id);
  const staysDeleted = row === null && commitOf(open, undo)?.outcome.kind === 'rejected';
  if (isRedone || staysDeleted) return;
  const conflict = conflictOf(open, cancel);
  // Only a device that has received a snapshot in place of the commit may lack the row.
  const isKnown = conflict?.csn === commit.csn && commit.body?.formerly === undefined;
  if (conflict === undefined || (isKnown && canonical(conflict.overwritten?.[0]?.row) !== canonical(row))) {
    throw new Violation(TOLD, `${updateKey(commit.id)} in ${open.name} has replaced ${canonical(row)}, and its conflict is ${canonical(conflict)}`);
  }
}

function checkSilent({ open, cancel, seen }: Slip, commit: CommitEntry): void {
  const conflict = conflictOf(open, cancel);
  if (conflict?.overwritten === undefined) return;
  const before = canonical(lastWrite(open, seen, conflict.csn - 1).row);
  if (before === canonical(lastWrite(open, seen, commit.csn).row)) {
    throw new Violation(SILENT, `${updateKey(commit.id)} in ${open.name} has brought back ${before}`);
  }
}

const commitOf = ({ truth }: OpenSpace, { id }: Receipt): CommitEntry | undefined =>
  truth.entries[(truth.csnByUpdate.get(updateKey(id)) ?? Infinity) - 1];

const conflictOf = ({ replica }: OpenSpace, { id }: Receipt) =>
  replica.conflicts().find((one) => one.changed === 'undo' && updateKey(one.id) === updateKey(id));

/** The row after the commit `csn`, and the commit that has written it. */
function lastWrite({ truth }: OpenSpace, { table, key }: Effect, csn: number) {
  const isIt = (one: Effect): boolean => one.table === table && one.key === key;
  const by = truth.entries.slice(0, csn).findLast(({ effects }) => effects.some(isIt));
  return { by, row: by?.effects.find(isIt)?.row ?? null };
}
