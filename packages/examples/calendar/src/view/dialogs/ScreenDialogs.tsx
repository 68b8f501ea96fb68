/** The dialogs over the calendar. At most one of them is open at a time. */
import { useEffect, useState } from 'react';
import {
  useAgenda, useBooking, useColleagues, usePeople, useRooms, useSeries, useSync,
} from '../status/hooks.js';
import type { Act, Outlook, Session } from '../../session/session.js';
import type { Room } from '../../shapes.js';
import { plural } from '../../time/clock.js';
import { BookingDetails } from '../booking/BookingDetails.js';
import { BookingDialog } from '../booking/BookingDialog.js';
import { cancellingOf } from '../booking/cancelling.js';
import { ExtendDialog } from '../booking/ExtendDialog.js';
import { goToBooking } from '../basics/focus.js';
import { participants, type Draft } from '../booking/form.js';
import { HandOverDialog } from '../booking/HandOverDialog.js';
import { FeedsDialog } from './FeedsDialog.js';
import { ImportDialog } from './ImportDialog.js';
import { KeysDialog } from './KeysDialog.js';
import { LeaveDialog } from './LeaveDialog.js';
import { MembersDialog } from './MembersDialog.js';
import type { NearbyDialogProps } from '../nearby/NearbyDialog.js';
import type { Leaving } from '../../session/account.js';
import { stillBookedText } from '../../session/notices.js';
import { keepsWords } from '../../session/private-words.js';
import { agendaOf } from '../../session/reading.js';
import { provenanceOf } from '../booking/provenance.js';
import { RoomDialog } from './RoomDialog.js';
import { SearchDialog } from './SearchDialog.js';
import type { Board } from '../board/useBoard.js';
import type { BookingDialogState } from '../booking/useBookingDialog.js';
import { useClock } from '../basics/useClock.js';
import { useLoaded } from '../basics/useLoaded.js';
import { Dialog } from '../basics/Dialog.js';
import { newId } from '../../new-id.js';
import { quoted } from '../../quote.js';

/**
 * The open dialog. With `roomId` it is the dialog that changes this room. With `scanned` it is
 * `nearby`, and another device has opened this page. `extendFrom` is a date of a series.
 */
export type Panel =
  | 'import' | 'room' | 'search' | 'keys' | 'leave' | 'nearby' | 'members' | 'feeds'
  | { readonly roomId: string } | { readonly scanned: string } | { readonly extendFrom: string }
  | { readonly handOver: string } | DetailsPanel | undefined;

interface DetailsPanel {
  readonly bookingId: string;
  readonly isCancelling?: boolean;
}

export interface ScreenDialogsProps {
  readonly session: Session;
  readonly board: Board;
  readonly dialog: BookingDialogState;
  readonly now: number;
  readonly panel: Panel;
  readonly act: Act;
  /** Shows a message with a button that opens the closed form again. */
  offer(back: () => void): void;
  undo(): void;
  open(panel: Panel): void;
  openAgenda(bookingId: string): void;
  onLeave(how?: Leaving): void;
}

function Booking({ session, dialog, board, now, act, offer, openAgenda }: ScreenDialogsProps) {
  const rooms = useRooms(session);
  const people = usePeople(session);
  const colleagues = useColleagues(session);
  const clock = useClock();
  const agenda = useAgenda(session, dialog.open?.draft.bookingId);
  if (dialog.open === undefined) return null;
  const { draft, form } = dialog.open;
  const close = (): void => {
    const back = dialog.close();
    if (back !== undefined) offer(back);
  };
  const booking = session.booking(draft.bookingId ?? '')?.booking;
  const author = booking?.by ?? session.me;
  const closeAndAct: Act = (...step) => {
    dialog.close();
    act(...step);
  };
  return (
    <BookingDialog
      draft={draft}
      form={form}
      onChange={dialog.type}
      cancelling={booking && cancellingOf(session, booking, closeAndAct)}
      provenance={provenanceOf(session, draft.bookingId, clock)}
      series={session.changeableWith(draft.bookingId ?? '', now)}
      seriesRow={session.seriesRow(booking?.seriesId)}
      known={{
        rooms,
        now,
        me: session.me,
        bookingsBetween: session.obstaclesBetween,
        // A guest who was removed from the team is still listed, so that they can be uninvited.
        others: people.filter(({ id }) => id !== author
          && (draft.invited?.includes(id) || colleagues.some((one) => one.id === id))),
        people: participants(author, form.invited),
        personName: (id) => people.find((p) => p.id === id)?.name ?? id,
      }}
      hasAgenda={(id) => session.team.query((tx) => agendaOf(tx, id)).trim() !== ''}
      onSubmit={(submission, together) => {
        const did = draft.bookingId === undefined ? 'booked' : 'changed';
        const dates = [...submission.dates, ...together];
        const words = onDates(`${quoted(submission.title)} ${did}`, dates);
        const id = draft.bookingId ?? formerId(session, draft) ?? newId();
        act(words, () => dialog.submit({ submission, newId: id, together }));
        // Show the booking where it is now, which may be an alternative.
        const standing = session.booking(id)?.booking;
        board.reveal(standing ?? submission.slot);
        if (standing !== undefined) goToBooking(id);
      }}
      agenda={agenda}
      keepsWords={keepsWords(session)}
      onAgenda={(id) => {
        close();
        openAgenda(id);
      }}
      onClose={close}
    />
  );
}

const onDates = (words: string, dates: readonly unknown[]): string =>
  dates.length === 0 ? words : `${words} on ${plural(dates.length, 'date')}`;

/**
 * When the user books a refused or cancelled booking again, it keeps its id. But if the booking
 * belongs to somebody else who has not read yet that it was cancelled, the note about that is
 * stored under the id. Then the new booking needs another id.
 */
function formerId({ team, me }: Session, { refusedId = '' }: Draft): string | undefined {
  const by = team.query((tx) => tx.cancelled.get(refusedId)?.by) ?? me;
  return by === me && refusedId !== '' ? refusedId : undefined;
}

function Details(props: ScreenDialogsProps & DetailsPanel) {
  const { session, dialog, now, act, open, openAgenda, bookingId, isCancelling = false } = props;
  const booking = useBooking(session, bookingId);
  useEffect(() => {
    if (booking === undefined) open(undefined);
  }, [booking, open]);
  return booking && (
    <BookingDetails
      {...{ session, booking, now, act, isCancelling }}
      onEdit={dialog.openExisting}
      onAgenda={openAgenda}
      onExtend={(extendFrom) => open({ extendFrom })}
      onHandOver={(handOver) => open({ handOver })}
      onShow={(other) => open({ bookingId: other })}
      onClose={() => open(undefined)}
    />
  );
}

function Extend(props: ScreenDialogsProps & { readonly extendFrom: string }) {
  const { session, now, act, open, extendFrom } = props;
  const booking = useBooking(session, extendFrom);
  const close = (): void => open(undefined);
  const series = useSeries(session, booking?.seriesId);
  return booking && series
    && <ExtendDialog {...{ session, booking, series, now, act }} onClose={close} />;
}

function HandOver(props: ScreenDialogsProps & { readonly handOver: string }) {
  const { session, act, open, handOver } = props;
  const booking = useBooking(session, handOver);
  const close = (): void => open(undefined);
  return booking && <HandOverDialog {...{ session, booking, act }} onClose={close} />;
}

function Search({ session, board, now, open }: ScreenDialogsProps) {
  return (
    <SearchDialog
      session={session}
      now={now}
      onClose={() => open(undefined)}
      onGo={(booking) => {
        open(undefined);
        board.goTo(booking);
        goToBooking(booking.id);
      }}
    />
  );
}

function Import({ session, now, open, undo }: ScreenDialogsProps) {
  return (
    <ImportDialog
      session={session}
      rooms={useRooms(session)}
      now={now}
      warning={useSync(session).warning}
      onClose={() => open(undefined)}
      onUndo={() => {
        open(undefined);
        undo();
      }}
    />
  );
}

const loadNearby = () => import('../nearby/NearbyDialog.js');

/** The code loads before the dialog opens, because people open it when the internet is gone. */
function Nearby({ isOpen, ...props }: NearbyDialogProps & { readonly isOpen: boolean }) {
  const { onClose } = props;
  const loaded = useLoaded(loadNearby);
  if (!isOpen) return null;
  if (loaded !== 'failed') return loaded && <loaded.NearbyDialog {...props} />;
  return (
    <Dialog small title="Connect a device nearby" testId="nearby-dialog" onClose={onClose} onSubmit={onClose}>
      <p role="alert">
        This dialog could not be loaded. Connect to the internet and reload the page once your
        changes are saved.
      </p>
    </Dialog>
  );
}

function NewRoom({ session, act, open }: ScreenDialogsProps) {
  return (
    <RoomDialog
      rooms={useRooms(session)}
      onClose={() => open(undefined)}
      onSave={(room) => {
        const add = (): Outlook => session.addRoom({ id: `room-${newId()}`, ...room });
        act(`${quoted(room.name)} added`, add);
        open(undefined);
      }}
    />
  );
}

/**
 * Saves only what the user has changed, because somebody else may have changed the rest meanwhile.
 */
function ChangeRoom({ session, act, open, now, roomId }: ChangeRoomProps) {
  const rooms = useRooms(session);
  const [room] = useState(() => rooms.find(({ id }) => id === roomId));
  const save = ({ name, colour, capacity }: Omit<Room, 'id'>): void => {
    open(undefined);
    const change = {
      ...(name === room?.name ? {} : { name }),
      ...(colour === room?.colour ? {} : { colour }),
      ...(capacity === room?.capacity ? {} : { capacity }),
    };
    if (Object.keys(change).length === 0) return;
    act(`${quoted(name)} changed`, () => session.editRoom({ id: roomId, ...change }));
  };
  const remove = (): string | undefined => {
    const coming = session.bookingsBetween(now, Number.MAX_SAFE_INTEGER)
      .filter((booking) => booking.room === roomId);
    if (coming.length > 0) return stillBookedText({ count: coming.length });
    open(undefined);
    act(`${quoted(room?.name ?? '')} removed`, () => session.removeRoom(roomId));
    return undefined;
  };
  const close = (): void => open(undefined);
  return <RoomDialog {...{ rooms, room }} onClose={close} onSave={save} onRemove={remove} />;
}

type ChangeRoomProps = ScreenDialogsProps & { readonly roomId: string };

export function ScreenDialogs(props: ScreenDialogsProps) {
  const { panel, open, session, onLeave } = props;
  const { nearby, space } = session;
  const roomId = typeof panel === 'object' && 'roomId' in panel ? panel.roomId : undefined;
  const scanned = typeof panel === 'object' && 'scanned' in panel ? panel.scanned : undefined;
  return (
    <>
      <Booking {...props} />
      {typeof panel === 'object' && 'bookingId' in panel && <Details {...props} {...panel} />}
      {typeof panel === 'object' && 'extendFrom' in panel && <Extend {...props} {...panel} />}
      {typeof panel === 'object' && 'handOver' in panel && <HandOver {...props} {...panel} />}
      {panel === 'members' && <MembersDialog session={session} onClose={() => open(undefined)} />}
      {panel === 'feeds' && <FeedsDialog session={session} onClose={() => open(undefined)} />}
      {panel === 'search' && <Search {...props} />}
      {panel === 'import' && <Import {...props} />}
      {panel === 'room' && <NewRoom {...props} />}
      {roomId !== undefined && <ChangeRoom {...props} roomId={roomId} />}
      {panel === 'leave' && (
        <LeaveDialog {...{ session, onLeave }} onClose={() => open(undefined)} />
      )}
      {nearby && (
        <Nearby
          {...{ nearby, space, scanned }}
          isOpen={panel === 'nearby' || scanned !== undefined}
          onClose={() => open(undefined)}
        />
      )}
      {panel === 'keys' && <KeysDialog onClose={() => open(undefined)} />}
    </>
  );
}
