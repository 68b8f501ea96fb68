/**
 * Only one tab of a browser writes to the disk. When another tab takes over the disk, it merges
 * what it has in memory with what is on disk. Each may have what the other lacks. The disk may have
 * updates of other tabs, and commits that the former tab wrote but did not send to this one. Memory
 * may have commits that the former tab sent but did not write, and updates of this tab that had not
 * reached it yet. The merge is the normal exchange between two replicas, but in one program, so it
 * needs no messages. Afterwards both have the same.
 */
import type { AppDefinition } from '../../../model/index.js';
import {
  invariant, isForeign, realHistory, type CommitEntry, type ReceivedBase, type Update,
} from '../../../protocol/index.js';
import type { SpaceReading } from '../../../replica/disk/layout-reading.js';
import { ownIn, placed, withoutRows } from '../../../replica/identity/own-commits.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { appliedAfter } from '../../../replica/space/settled-by-base.js';
import { SpaceReplica } from '../../../replica/space/space.js';
import { toldApplied } from './tab-side.js';

/**
 * Creates a temporary replica with what the disk has of a space. `memory`: the same space, as it is
 * open in this tab.
 */
export function diskOf<A extends AppDefinition>(
  { app, dev, identity, out }: ReplicaMachine<A>, memory: SpaceReplica<A>, reading: SpaceReading,
): SpaceReplica<A> {
  return new SpaceReplica<A>({
    app, dev, space: memory.insides.state.space, user: identity.user, tabNumber: undefined,
    isLeaderTab: false, replica: reading.stored?.head.replica ?? memory.profile,
    stored: reading.stored,
    owner: {
      changes: reading.layout, endTurnSoon: () => undefined, identityLost: () => undefined,
      report(error) {
        // This replica has no other spaces, so `tx.in` fails here. `memory` reports real failures.
        if (error.code !== 'mutation-failed') out.report(error);
      },
    },
  });
}

/** Gives `memory` everything that only `disk` has. */
export function fromDisk<A extends AppDefinition>(
  memory: SpaceReplica<A>, disk: SpaceReplica<A>,
): void {
  // What the former leader tab has told of outcomes is not true of commits that it saved later.
  toldApplied(memory, disk.conflicts(), appliedAfter(disk.insides.state));
  const [ours, theirs] = [memory.summary(), disk.summary()];
  // The server was restored from a backup, and only one side has heard of that. Trust the disk,
  // because the tab that wrote it had accepted its rows from a server.
  if (isForeign(ours.history, theirs.history)) {
    // Or one side has dropped the rows. Then the side with more commits has the later word.
    const isAhead = realHistory(ours.history) === realHistory(theirs.history)
      && ours.csn > theirs.csn;
    if (!isAhead) memory.receiveBase(baseOf(disk));
  } else if (theirs.csn > ours.csn) catchUp(memory, disk);
  // A restore can leave a space without commits, and then nothing has told this tab the history.
  // Its updates need it to notice the next restore (test/servers/recovery/emptied-space.test.ts).
  else if (ours.history === '' && theirs.history !== '') memory.receiveBase(baseOf(disk));
  give(disk, memory);
}

/** Gives `disk` everything that only `memory` has. Returns the updates that it lacked. */
export function toDisk<A extends AppDefinition>(
  memory: SpaceReplica<A>, disk: SpaceReplica<A>,
): readonly Update[] {
  if (memory.summary().csn > disk.summary().csn) catchUp(disk, memory);
  const { state, settler } = disk.insides;
  // If a record on disk is damaged, its updates are missing in the middle of a replica's sequence.
  // Nothing can fill such a gap later. So remove the later updates of that replica from the disk,
  // and write the whole sequence again from there.
  for (const { id } of memory.tentative) {
    if (state.held(id) !== undefined || id.seq >= state.knownSeq(id.replica)) continue;
    settler.forget(state.layers.log.from(id));
  }
  const given = give(memory, disk);
  const isThere = ({ id }: Update): boolean =>
    state.held(id) !== undefined || id.seq <= state.settledSeq(id.replica);
  invariant(given.every(isThere), 'the disk takes all that memory holds');
  return given;
}

/**
 * Gives `memory` the own commits that only `disk` has, because this tab has opened the space later.
 * Otherwise they would be deleted from the disk with the next old commits. Both must have the same
 * last commit.
 */
export function takeOlderCommits<A extends AppDefinition>(
  memory: SpaceReplica<A>, disk: SpaceReplica<A>,
): void {
  const { kept, csn, history } = memory.insides.state;
  const stored = disk.insides.state;
  if (stored.history !== history) return;
  // Commits reach other tabs without their places.
  for (const recent of kept.since(0)) {
    const entry = stored.kept.at(recent.entry.csn);
    if (entry?.body?.context.was) recent.entry = entry;
  }
  const firstCsn = kept.entries()[0]?.csn ?? csn + 1;
  const lacking = ownIn(stored, stored.kept.entries()).filter((entry) => entry.csn < firstCsn);
  kept.older = [...lacking.map((entry) => withoutRows(placed(stored, entry))), ...kept.older];
}

/** Gives `behind` the commits that only `ahead` has. Both must have the same history. */
export function catchUp<A extends AppDefinition>(
  behind: SpaceReplica<A>, ahead: SpaceReplica<A>,
): void {
  const entries = ahead.entriesAfter(behind.summary().csn, Infinity);
  const isTaken = entries !== 'trimmed' && take(behind, ahead.summary().history, entries);
  if (!isTaken) behind.receiveBase(baseOf(ahead));
}

function take<A extends AppDefinition>(
  behind: SpaceReplica<A>, history: string, entries: readonly CommitEntry[],
): boolean {
  return behind.receiveCommits(history, entries).kind === 'ok';
}

function give<A extends AppDefinition>(
  from: SpaceReplica<A>, to: SpaceReplica<A>,
): readonly Update[] {
  const { state } = to.insides;
  const offered = from.insides.state.layers.log.inCausalOrder.map(({ update }) => update);
  const lacking = offered.filter(({ id }) =>
    state.held(id) === undefined && id.seq > state.settledSeq(id.replica));
  to.receiveUpdates(lacking);
  // The exchange stops where an update is missing. Later updates that were made in this browser are
  // kept all the same, and get new ids.
  const left = lacking.filter(({ id: { replica, seq } }) =>
    state.ids.isOurs(replica) && replica !== state.ids.replica && seq > state.knownSeq(replica));
  if (left.length > 0) {
    to.insides.settler.insert(left);
    to.receiveUpdates(lacking);
  }
  return lacking;
}

function baseOf<A extends AppDefinition>(space: SpaceReplica<A>): ReceivedBase {
  const { pages, ...head } = space.snapshot();
  const all: ReceivedBase['pages'][number][] = [];
  const next = pages();
  for (let page = next.next(); page.done !== true; page = next.next()) all.push(page.value);
  return { ...head, pages: all };
}
