/** Checks that connected peers either exchange a space, or tell their apps why they do not. */
import { decodePeerMessage, updateKey } from '@oxbow/sdk/internal';
import type { PeerMachine } from '../../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import type { ExtendedHost } from '../../../../packages/sdk/src/host/host-config.js';
import type { OpenSpace } from '../../../../packages/sdk/src/replica/space/open-space.js';
import type { Process } from '../world/world.js';
import { Violation } from './checkers.js';

interface Peer {
  readonly process: Process;
  readonly host: ExtendedHost;
  readonly peers: PeerMachine;
}

/**
 * A device that has downloaded rows asks for the signatures of the last commits. If its server goes
 * away before it answers, the device has no commits to pass on.
 */
export class SignatureRequests {
  /** By device and space. */
  readonly #unanswered = new Set<string>();

  isUnanswered(device: string, space: string): boolean {
    return this.#unanswered.has(`${device} ${space}`);
  }

  /** Call it for each frame that the device sends to a server, or gets from one. */
  note(device: string, frame: string): void {
    if (!/^\{"kind":"(unsigned|signatures)"/.test(frame)) return;
    const message = decodePeerMessage(frame);
    if (message.kind === 'unsigned') this.#unanswered.add(`${device} ${message.space}`);
    if (message.kind === 'signatures') this.#unanswered.delete(`${device} ${message.space}`);
  }
}

/**
 * Call it when two honest peers have long been connected without a server, and nobody writes.
 * `isOrdinary`: nothing but an unanswered request for signatures could be a reason.
 */
export function checkSilenceExplained(giver: Peer, taker: Peer, isOrdinary: boolean, requests: SignatureRequests): void {
  const entry = taker.peers.list.find(({ replica }) => replica === giver.host.machine.replica);
  if (entry === undefined) return;
  for (const [space, wanted] of taker.host.machine.spaces) {
    const given = giver.host.machine.spaces.get(space);
    const lacking = given && taker.host.owner.isAsked(space) ? firstLacking(given, wanted) : undefined;
    if (lacking === undefined) continue;
    const why = entry.whyBySpace?.[space];
    const what = `${taker.process.name} lacks ${lacking} of ${giver.process.name} in ${space}`;
    if (why === undefined) throw new Violation('peers that do not exchange a space say why', what);
    if (why === 'too-far-behind' && requests.isUnanswered(giver.process.name, space)) continue;
    if (isOrdinary) throw new Violation('peers sync after they were closed while online', `${what}: ${why}`);
  }
}

function firstLacking(given: OpenSpace, wanted: OpenSpace): string | undefined {
  const [ours, theirs] = [given.replica.insides.state, wanted.replica.insides.state];
  if (ours.csn > theirs.csn) return `commit ${theirs.csn + 1}`;
  const entry = ours.layers.log.entries.find(({ own, update: { id } }) =>
    own && theirs.knownSeq(id.replica) < id.seq);
  return entry && updateKey(entry.update.id);
}
