/**
 * Connects the open spaces of a replica, so that an update can write to several of them
 * (joint-space.ts). Only pages with an app that has such updates load this file and its imports.
 */
import type { EditedRow, SpaceId } from '../../../protocol/index.js';
import { CommitsTogether } from './commits-together.js';
import type { Neighbour } from './joint-log.js';
import { JointSpace } from './joint-space.js';
import type { LogEntry } from '../../../replica/log/log.js';
import type { JoinSpaces } from '../../../replica/machine.js';
import { lacksRight } from '../../../replica/primitives/stall.js';
import { PeerUpdates } from './peer-updates.js';
import type { Placed } from './placed.js';
import { Predecessors } from './predecessors.js';
import { SendOrder } from './send-order.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import type { SpaceReplica } from '../../../replica/space/space.js';

export const joinSpaces: JoinSpaces = (machine) => {
  const { spaces } = machine;
  const pending = (isAwaited: boolean): Placed[] => [...spaces].flatMap(([home, { replica }]) =>
    replica.insides.state.layers.log.entries.flatMap((entry) =>
      (entry.isAwaited === isAwaited && !entry.removed ? [{ home, entry }] : [])));
  const ofPeers = new PeerUpdates(
    () => pending(false), (space) => spaces.get(space)?.replica.insides.state.layers,
  );
  const predecessors = new Predecessors(() => pending(true), ofPeers);
  const sending = new SendOrder(machine, predecessors);
  const find = (space: SpaceId): Neighbour | undefined => {
    const replica = spaces.get(space)?.replica;
    const joint = replica && jointOf(replica);
    return joint && neighbour(joint, replica);
  };
  const forEach = (what: (joint: JointSpace, replica: SpaceReplica) => void): void => {
    for (const { replica } of spaces.values()) {
      const joint = jointOf(replica);
      if (joint !== undefined) what(joint, replica);
    }
  };
  const insertsAtRisk = (history: string, except: SpaceId): EditedRow[] =>
    [...spaces].flatMap(([space, { replica }]) =>
      (space === except ? [] : replica.insides.settler.historyChange.insertsAtRisk(history)));
  return {
    newTogether: (csnOf, receivers) => new CommitsTogether(csnOf, receivers),
    neighboursOf: (space) => new JointSpace(
      space, find, { predecessors, sending }, (history) => insertsAtRisk(history, space)),
    opened: (space) => {
      // An app may open many spaces offline, so this must not go through all logs each time.
      if (spaces.get(space)?.replica.insides.state.layers.log.size) predecessors.spacesChanged();
      const due = new Map<JointSpace, readonly LogEntry[]>();
      forEach((joint) => {
        if (joint.space === space || joint.mayUse(space)) due.set(joint, joint.addLackingParts());
      });
      forEach((joint, { insides }) => joint.rerun(due.get(joint) ?? [], insides.settler.change));
    },
    closed: (space) => {
      predecessors.spacesChanged();
      sending.closed(space);
      forEach((joint, { insides: { settler } }) => {
        joint.closed(space, settler.change);
        if (!joint.mayUse(space)) return;
        joint.rerun(joint.log.entries.filter(({ partsIn }) => partsIn?.has(space)), settler.change);
      });
    },
    isNeeded: (space) => hasWaitingPart(spaces.get(space))
      || [...spaces.values()].some((other) => hasWaitingPart(other, space)),
    endTurn: (tabs) => {
      const peers = machine.extension('peers');
      for (const { space, replica, forbidden, right } of spaces.values()) {
        // Peers bring commits while no server can repeat its refusal of a reopened space.
        const wasRefused = right.value === undefined && peers?.isForbidden(space) === true;
        const isForbidden = wasRefused || lacksRight(forbidden ?? tabs?.stallOf(space));
        const joint = jointOf(replica);
        const { change } = replica.insides.settler;
        joint?.setForbidden(isForbidden, change);
        joint?.dropLostAnnouncements(change);
      }
      sending.endTurn();
    },
    order: sending,
  };
};

/**
 * True if the space shows what an update of this replica has done there, and the commit is still to
 * come. `madeIn`: count only updates that were made in that space.
 */
function hasWaitingPart(open: OpenSpace | undefined, madeIn?: SpaceId): boolean {
  const parts = (open && jointOf(open.replica)?.log.parts) ?? [];
  return parts.some(({ whole, home }) => whole.isAwaited && (madeIn ?? home) === home);
}

function jointOf({ insides: { state } }: SpaceReplica): JointSpace | undefined {
  const { neighbours } = state.layers;
  return neighbours instanceof JointSpace ? neighbours : undefined;
}

function neighbour(joint: JointSpace, { insides, isLoaded }: SpaceReplica): Neighbour {
  const { state, settler } = insides;
  const { layers, csn, at, history, clock, kept } = state;
  return {
    joint, layers, csn, at, history, clock, isLoaded, isForbidden: joint.isForbidden,
    committed: (of) => kept.since(of - 1).find(({ entry }) => entry.csn === of),
    arriving: (of) => kept.arriving.get(of),
    writtenAfter: (of) => kept.writtenAfter(of),
    wrote: (changes) => {
      for (const change of changes) insides.onWrite(change);
      insides.changed();
    },
    rebased: (rebased) => {
      settler.tell(rebased);
      insides.changed();
    },
  };
}
