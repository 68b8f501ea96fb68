/**
 * Connects this device directly with those of other people in the calendar. They go on together
 * when the server is away.
 */
import type { OxbowError, Replica } from '@oxbow/sdk';
import type { PairingOptions } from '@oxbow/sdk/pairing';
import type { HandOverStage, WhyAlone, WhyWithheld } from '@oxbow/sdk/peers';
import { rememberStaysTogether, staysTogether } from '../stores/remembered.js';
import type { Calendar } from './reading.js';
import type { Store } from '../stores/store.js';

/** What the dialog needs in which two devices read each other's codes. */
export interface Exchange {
  /** The names of the people whose devices are connected. */
  readonly people: Store<readonly string[]>;
  /** Set if this device or a connected one has never reached the server. */
  readonly handOver: Store<HandOver | undefined>;
  /** Does the next step of `handOver`. Returns the reason, in words for the user, if it fails. */
  goOn(handOver: HandOver): Promise<string | undefined>;
  /** Whether the codes connect peers, admit a device to a group, or both. */
  readonly pairs: Pick<PairingOptions, 'peers' | 'group' | 'member'>;
  /** Puts an error of the pairing into words for the user. */
  explain(error: OxbowError): string;
}

export interface Nearby extends Exchange {
  /** True if others accept this device. The server must have certified it. */
  readonly isAccepted: Store<boolean>;
  /** Why nobody is connected, or not all bookings travel, in words for the user. */
  readonly problem: Store<string | undefined>;
  /** True if the user wants such connections. */
  readonly isOn: Store<boolean>;
  /** Returns the reason, in words for the user, if the browser does not allow it. */
  turnOn(): Promise<string | undefined>;
  turnOff(): void;
}

/** A device that has never reached the server gives its bookings to one that has. */
export type HandOver = { readonly replica: string } & (
  /** This device is the new one. `offer`: the user has not decided yet. */
  | { readonly side: 'giving'; readonly stage: 'offer' | HandOverStage }
  | {
    readonly side: 'taking';
    readonly stage: 'asked' | 'forbidden' | 'taken';
    readonly user: string;
    readonly name: string;
  }
);

export const REASONS: Readonly<Record<string, string>> = {
  'no-address':
    'This browser cannot reach other devices. Is this device on a network? Without the '
    + 'internet, the page may need the camera: allow it in “Connect a device nearby”.',
  'invitation-invalid': 'That didn’t come from the other device. Scan its code, or copy its link.',
  'address-hidden':
    'The devices could not find each other. Browsers hide a device’s address, and some Wi-Fi networks '
    + 'block the search for it. With both on one network, press “Scan with the camera” and allow it, '
    + 'which reveals the address. Then start again with the new code.',
  'peer-failed':
    'The devices could not connect. Both need the same network, and guest Wi-Fi often keeps devices '
    + 'apart. Start again with a new code.',
  'peer-revoked':
    'One of the two devices is no longer allowed to use this calendar. Ask whoever runs the server.',
  'peers-unsupported': 'This browser cannot connect with other devices. Use another one.',
  'not-invited': 'This answer is for an older code. Show the current code to the other device.',
};

const PROBLEMS: Readonly<Record<WhyAlone, string>> = {
  'no-introducer': 'Nobody is connected. Connect with a device nearby.',
  'no-answer': 'The office isn’t responding. Is this device on the office network?',
  revoked: 'Other devices no longer accept this one. Sign in again when the server is back.',
};

const WITHHELD: Readonly<Record<WhyWithheld, string | undefined>> = {
  'not-certified': undefined,
  'certificate-ended': 'One of you has been offline for too long, and won’t get new bookings until the server is back.',
  'other-history': 'The server was restored. You see each other’s bookings again when both have reached it.',
  'too-far-behind': 'One of you has missed too much, and gets no new bookings until the server is back.',
  'app-newer': 'Bookings from the newer version of the calendar wait until the server is back.',
  'right-unknown': 'One of you has not opened this calendar with the server yet. You see each other’s bookings when it is back.',
  'no-right': 'One of you has only limited access to this calendar, so not all bookings are shared.',
  'needs-server': 'Some bookings wait until the server is back.',
};

type NameOf = (user: string) => string;

function problemOf({ whyAlone, list }: Peers, nameOf: NameOf): string | undefined {
  const { why, user } = list.find((peer) => peer.why && WITHHELD[peer.why]) ?? {};
  const name = user ? nameOf(user) : 'another device';
  if (why !== undefined) return `Connected with ${name}. ${WITHHELD[why] ?? ''}`;
  return whyAlone && PROBLEMS[whyAlone];
}

/** The newest connection comes last in the list. That is the one that the user has just made. */
function handOverOf({ list, isCertified }: Peers, nameOf: NameOf): HandOver | undefined {
  for (const { replica, asks, why, user, handOver } of list.toReversed()) {
    if (handOver !== undefined || !isCertified) return { replica, side: 'giving', stage: handOver ?? 'offer' };
    const taking = (from: string) => ({ replica, side: 'taking', user: from, name: nameOf(from) }) as const;
    if (asks !== undefined) return { ...taking(asks.user), stage: asks.isAllowed ? 'asked' : 'forbidden' };
    if (why === 'not-certified' && user !== undefined) return { ...taking(user), stage: 'taken' };
  }
  return undefined;
}

export const codeOf = (error: unknown): string =>
  (error instanceof Error && 'code' in error ? String(error.code) : '');

const reasonOf = (error: unknown): string =>
  REASONS[codeOf(error)] ?? 'The devices could not connect. Try again.';

type Peers = Replica<Calendar>['peers'];

/** Undefined if this browser cannot connect with other devices. */
export function nearbyOf(replica: Replica<Calendar>, nameOf: NameOf): Nearby | undefined {
  const peers = peersOf(replica);
  if (peers === undefined) return undefined;
  let isOn = false;
  const watching = new Set<() => void>();
  const become = (next: boolean): void => {
    isOn = next;
    for (const fn of watching) fn();
  };
  const connected = () => ({ list: peers.list, names: usersIn(peers.list).map(nameOf).sort() });
  let last = connected();
  let lastHandOver: HandOver | undefined;
  const turnOn = async (): Promise<string | undefined> => {
    try {
      await peers.prepare();
    } catch (error) {
      return reasonOf(error);
    }
    rememberStaysTogether(true);
    become(true);
    return undefined;
  };
  if (staysTogether()) void turnOn();
  return {
    people: {
      get: () => {
        if (last.list !== peers.list) last = connected();
        return last.names;
      },
      subscribe: (fn) => peers.subscribe(fn),
    },
    isAccepted: { get: () => peers.isCertified, subscribe: (fn) => peers.subscribe(fn) },
    problem: {
      get: () => problemOf(peers, nameOf),
      subscribe: (fn) => peers.subscribe(fn),
    },
    handOver: {
      get: () => {
        const state = handOverOf(peers, nameOf);
        if (JSON.stringify(state) !== JSON.stringify(lastHandOver)) lastHandOver = state;
        return lastHandOver;
      },
      subscribe: (fn) => peers.subscribe(fn),
    },
    goOn: async (shown) => {
      try {
        if (shown.side === 'giving') await peers.handOver(shown.replica);
        else await peers.vouch(shown.replica, shown.user);
        return undefined;
      } catch (error) {
        return reasonOf(error);
      }
    },
    isOn: {
      get: () => isOn,
      subscribe: (fn) => {
        watching.add(fn);
        return () => { watching.delete(fn); };
      },
    },
    turnOn,
    turnOff: () => {
      rememberStaysTogether(false);
      peers.leave();
      become(false);
    },
    pairs: { peers },
    explain: reasonOf,
  };
}

function peersOf(replica: Replica<Calendar>): Peers | undefined {
  try {
    return replica.peers;
  } catch {
    // The page did not come over https, or the browser is too old.
    return undefined;
  }
}

/** A device that only hands over its bookings sees none of ours, so it does not count. */
const usersIn = (list: Peers['list']): readonly string[] =>
  [...new Set(list.flatMap(({ user, why }) => (why === 'not-certified' ? [] : user ?? [])))];
