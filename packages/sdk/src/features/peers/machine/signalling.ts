/**
 * Replicas introduce each other when no server does: each tells its peers to which others it is
 * connected, and relays their offers and answers. `Meetings` decides whom to call.
 */
import { profileOf, type Signal, type SpaceId } from '../../../protocol/index.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { nearestTo, type Meetings } from './meetings.js';
import type { PeerEnd } from './peer-end.js';
import type { Talk } from './talk.js';

/** Tells each member of the space about the others, if that has changed. */
export function introduce(
  space: SpaceId, members: readonly PeerEnd[], talkWith: (end: PeerEnd) => Talk,
  isPrimary: (end: PeerEnd) => boolean,
): void {
  for (const end of members) {
    const others = members.filter((one) => one !== end);
    const ids = others.map(({ guest }) => profileOf(guest.replica));
    const replicas = nearestTo(profileOf(end.guest.replica), ids);
    const ofPrimary = others.find(isPrimary);
    const primary = ofPrimary && profileOf(ofPrimary.guest.replica);
    const text = [...replicas, ...primary === undefined ? [] : [primary]].join(' ');
    const talk = talkWith(end);
    if (talk.introduced === text) continue;
    talk.introduced = text;
    end.say({ kind: 'present', space, replicas, primary });
  }
}

interface Relay {
  readonly machine: Pick<ReplicaMachine, 'now' | 'replica'>;
  readonly meetings: Meetings;
  /** The links that are not silent. */
  readonly answering: readonly PeerEnd[];
}

/** The message is for us, or for a replica to which we are connected. */
export function onSignal(end: PeerEnd, signal: Signal, relay: Relay): void {
  const { machine: { now, replica }, meetings, answering } = relay;
  const { space, to } = signal;
  if (end.memberOf(space) === undefined) return;
  if (to === replica) return meetings.onSignal(end.guest.link, signal, now);
  if (!end.signals.take(now)) return;
  const far = answering.find((one) => one.isLiveAs(to) && one.memberOf(space));
  far?.say({ ...signal, from: profileOf(end.guest.replica) });
}
