/** What the screens need from a shared calendar. `open.ts` implements it with a replica. */
import type { Replica } from '@oxbow/sdk';
import type {
  BookInput, Booking, BookSeriesInput, EditInput, EditRoomInput, Person, Relocation, Role, Room,
  Series, SeriesEnd,
} from '../shapes.js';
import type { Nearby } from './nearby.js';
import type { PointingStore } from './pointing.js';
import type { Calendar, Team } from './reading.js';
import type { Steps } from './steps.js';

/**
 * `committed` has only what the server has confirmed. `tentative` also has the changes that still
 * wait for the server.
 */
export type View = 'tentative' | 'committed';

/** Who makes changes final. In a calendar without a server, it is one of the devices. */
export type Decider = 'server' | 'confirming device';

/** What a change does, judged by the data on this device. The server decides in the end. */
export interface Outlook {
  readonly kind: 'applied' | 'alternative' | 'merged' | 'rejected';
  /** One sentence that says why the change, or a part of it, is refused. */
  readonly reason: string | undefined;
  /** A sentence to append if an alternative has fewer seats than the first choice. */
  readonly caveat?: string;
  /** True if the change was not even saved, so the server will never see it. */
  readonly isUnwritten?: true;
}

/**
 * Combines the results of several changes that were made at once. Each of them may succeed or fail
 * alone.
 */
export function outlookOfAll(outlooks: readonly Outlook[]): Outlook {
  const refused = outlooks.find(({ kind }) => kind === 'rejected');
  const done = outlooks.find(({ kind }) => kind !== 'rejected');
  if (done === undefined) return refused ?? { kind: 'applied', reason: undefined };
  return refused === undefined ? done : { kind: 'merged', reason: refused.reason };
}

/**
 * Runs `act` as one step that can be undone, and shows a message unless nothing was done. `words`
 * describes the step, for example: "Planning" booked. `stuck` is set if the step cannot be undone,
 * and says why.
 */
export type Act = (words: string, act: () => Outlook | undefined, stuck?: string) => void;

/** The result when the user undoes or redoes a step. */
export interface Turning {
  /** What the step had done, for example: "Planning" booked. */
  readonly words: string;
  /**
   * The reason if the step could not be undone or redone, or if the server will probably refuse it.
   */
  readonly refused: string | undefined;
  /** The reason if a part of the step will probably be refused. */
  readonly except: string | undefined;
  /** The bookings that were changed by undoing or redoing the step, as they are now. */
  readonly bookings: readonly Booking[];
}

/** The result when the user does again what a notice is about. */
export interface Repeated {
  /** For example: "Planning" moved back. */
  readonly words: string;
  readonly outlook: Outlook;
  /** True for edits of an agenda. They are no step that `undo` could take back. */
  readonly isTyping: boolean;
}

export interface Session {
  readonly space: string;
  readonly me: string;
  readonly decider: Decider;
  /** True with real sign-in, where rights.ts applies. Otherwise everybody may do everything. */
  readonly hasRoles: boolean;
  /** The data of the team's calendar. The screens read it through hooks.ts. */
  readonly team: Team;
  /** The personal calendar of the user, with the meetings of all teams. */
  readonly own: Team;
  readonly replica: Replica<Calendar>;
  /** Undefined if this browser cannot connect with other devices directly. */
  readonly nearby: Nearby | undefined;
  readonly pointing: PointingStore;
  /**
   * The present rooms. Like the next methods, this reads the data once and does not follow its
   * changes.
   */
  rooms(): readonly Room[];
  people(): readonly Person[];
  bookingsBetween(from: number, to: number): readonly Booking[];
  /**
   * Everything that could be in the way of a booking in this time: the bookings of the team, and
   * the user's meetings in other teams.
   */
  obstaclesBetween(from: number, to: number): readonly Booking[];
  booking(id: string): { readonly booking: Booking; readonly committed: boolean } | undefined;

  /** False if the server would not let the user move, edit or cancel the booking. */
  mayChange(booking: Booking): boolean;
  nameOf(user: string): string;

  /** `book`, `bookSeries`, `edit` and `retry` keep the words of a private booking from the team. */
  book(booking: BookInput): Outlook;
  bookSeries(series: BookSeriesInput): Outlook;
  /**
   * Sends only the parts of the place that differ from the present one. Somebody else may have
   * changed the rest meanwhile.
   */
  move(to: Relocation): Outlook;
  /**
   * Prepares to move several bookings together. Pass the returned id to each of the moves that
   * follow. Then these bookings do not block each other.
   */
  beginMove(ids: readonly string[]): string;
  /** Records that the dates `ids` of a series are about to move. Without `end`, its end stays. */
  moveSeries(series: Series, end: SeriesEnd | undefined, ids: readonly string[]): void;
  edit(change: EditInput): Outlook;
  cancel(id: string): Outlook;
  /** Cancels a booking because its file no longer has it. A later file can bring it back. */
  withdraw(id: string): Outlook;
  /** Makes a colleague the organiser. With `stays`, the old organiser becomes a guest. */
  handOver(id: string, to: string, stays: boolean): Outlook;
  /** Invites people to a booking that exists. */
  invite(id: string, people: readonly string[]): Outlook;
  uninvite(id: string, people: readonly string[]): Outlook;
  /**
   * The bookings of the same series, whoever organises them, in order: from the given one on, or
   * from `now` on if that is earlier. Empty if the booking belongs to no series.
   */
  series(id: string, now: number): readonly Booking[];
  /** Those of `series` that have the same organiser, and so can be changed together. */
  changeableWith(id: string, now: number): readonly Booking[];
  /** The rule and the end of a series. */
  seriesRow(seriesId: string | undefined): Series | undefined;
  cancelSeries(ids: readonly string[]): Outlook;
  addRoom(room: Room): Outlook;
  editRoom(change: EditRoomInput): Outlook;
  removeRoom(id: string): Outlook;
  setRole(user: string, role: Role): Outlook;
  /** Makes a secret address for the bookings of a room, or else for the user's meetings. */
  addFeed(room: string | undefined): Outlook;
  removeFeed(id: string): Outlook;
  /** Records what the user does as steps that can be undone. */
  readonly steps: Pick<Steps, 'group' | 'begin'>;
  /**
   * Undoes the last step. Undefined if there is none. `redo` repeats the step that was undone last.
   */
  undo(): Turning | undefined;
  redo(): Turning | undefined;
  /** Removes a notice for good. */
  dismiss(noticeId: string): void;
  dismissAll(): void;
  /** Accepts what the server has decided, and removes the notice. */
  accept(noticeId: string): void;
  /**
   * Tries the change of a notice again with other arguments. The notice disappears. Undefined if it
   * is gone already.
   */
  retry(noticeId: string, args: BookInput | Relocation): Outlook | undefined;
  /**
   * Tries the changes of these notices again, exactly as before. The notices disappear. Undefined
   * if they are gone already.
   */
  repeat(noticeIds: readonly string[]): Repeated | undefined;

  goOffline(): void;
  goOnline(): void;
  close(options?: { readonly discard?: boolean }): Promise<void>;
}
