/**
 * What the demo knows of one person's device, and what it can do there. Each device is a frame with
 * the calendar and a replica of its own (main.tsx). Bookings never pass through this interface from
 * one device to the other: they travel through the server, or over WebRTC.
 */
import type { FinalOutcome } from '@oxbow/sdk';
import type { Who } from '../../sample/people.js';
import type { Slot } from '../../shapes.js';
import type { Place } from '../../view/basics/usePlace.js';
import type { Typist } from './typist.js';

/**
 * The user's id on the server. It differs for each visit, because a personal calendar belongs to
 * its user in all teams. With one id, Ben would be busy with the meetings of another tab.
 */
export const userOf = (visit: string, who: Who): string => `${who}-${visit}`;
export const spaceOf = (visit: string): string => `demo-${visit}`;
export const storeOf = (visit: string, who: Who): string => `oxbow-demo-${visit}-${who}`;

/** The ids of the bookings that the acts make begin with this. The visitor's own ones do not. */
export const ACT_PREFIX = 'act-';

/** The event that a device sends to its `<iframe>`, with a `Device`, whenever it has changed. */
export const DEVICE_EVENT = 'device';

export interface Wanted extends Slot {
  readonly title: string;
  readonly guest?: Who;
}

export interface Booked {
  readonly id: string;
  readonly title: string;
  /** Resolves when the server has decided. */
  readonly outcome: Promise<FinalOutcome>;
}

/** A booking or meeting of an act, as one device has it. */
export interface Seen {
  readonly id: string;
  readonly roomName: string;
  readonly isFinal: boolean;
}

/** The agenda that a device shows. */
export interface SeenAgenda {
  readonly lines: readonly string[];
  /** True if this user is told that their words have lost their place. */
  readonly isTold: boolean;
}

export interface Device {
  /** True while the sample week is on its way. The frame is empty until then. */
  readonly isLoading: boolean;
  /** False until the sample has arrived, and again if the server's data was deleted. */
  readonly hasSample: boolean;
  /** True if the user has chosen to work offline. */
  readonly isOffline: boolean;
  readonly hasServer: boolean;
  /** True if the device has the server, has all its data, and no change is waiting. */
  readonly isInSync: boolean;
  readonly hasPeer: boolean;
  /** From the team's calendar. */
  readonly bookings: readonly Seen[];
  /** From the personal calendar of the user. */
  readonly meetings: readonly Seen[];
  readonly agenda: SeenAgenda;
  show(place: Place): void;
  /** Opens the agenda of this booking, or closes the one that is open. */
  showAgenda(bookingId: string | undefined): void;
  /** Edits the agenda of this booking, as a user would. */
  write(bookingId: string, act: (typist: Typist) => Promise<void> | void): Promise<void>;
  setOffline(isOffline: boolean): void;
  setServer(isUp: boolean): void;
  /** Resolves with the reason, in words for the visitor, if the browser has no way to peers. */
  preparePeers(): Promise<string | undefined>;
  /** Books as the form does, with any free room as the alternative. */
  book(wanted: Wanted): Booked;
  /** Cancels what this user has booked in earlier acts. */
  tidy(): void;
  dismissNotices(): void;
}
