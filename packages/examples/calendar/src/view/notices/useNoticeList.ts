/** The list of notices about the user's bookings: whether it is open, and what its buttons do. */
import { useEffect, useRef, useState } from 'react';
import { useNotices } from '../status/hooks.js';
import type { Repeated, Session } from '../../session/session.js';
import { goToBooking, scrollToBooking } from '../basics/focus.js';
import type { ListedNotice } from '../status/gathered.js';
import type { NoticeActions } from './Notices.js';
import type { Board } from '../board/useBoard.js';
import type { BookingDialogState } from '../booking/useBookingDialog.js';

interface NoticeListOptions {
  readonly session: Session;
  readonly board: Board;
  readonly dialog: BookingDialogState;
  /** True if the list covers the calendar. */
  readonly covering: boolean;
  onRepeated(done: Repeated): void;
  openAgenda(bookingId: string): void;
}

/** Shows the number of notices on the icon of the installed app, where the platform can do that. */
function useAppBadge(count: number): void {
  useEffect(() => {
    if (!('setAppBadge' in navigator)) return;
    // Platforms without badges reject this. The number is then only on the page.
    navigator.setAppBadge(count).catch(() => undefined);
  }, [count]);
}

/** When the user is told that a booking has moved, the board scrolls to its new place. */
function useScrollToMoved(notices: readonly ListedNotice[]): void {
  const known = useRef(notices);
  useEffect(() => {
    const ids = new Set(known.current.map(({ id }) => id));
    known.current = notices;
    const { bookingId, got } = notices.find(({ id, notice }) =>
      !ids.has(id) && notice.kind === 'moved' && notice.got !== undefined)?.notice ?? {};
    if (bookingId !== undefined && got !== undefined) scrollToBooking(bookingId, got);
  }, [notices]);
}

export function useNoticeList(options: NoticeListOptions) {
  const { session, board, dialog, covering, onRepeated, openAgenda } = options;
  const notices = useNotices(session);
  const [isOpen, setOpen] = useState(false);
  useAppBadge(notices.length);
  useScrollToMoved(notices);
  const find = (id: string): ListedNotice | undefined =>
    notices.flatMap((each) => [each, ...(each.dates ?? [])]).find((each) => each.id === id);
  const allOf = (id: string): readonly string[] => find(id)?.ids ?? [id];
  const actions: NoticeActions = {
    onTryAgain(id) {
      const listed = find(id);
      if (listed !== undefined) dialog.openRetry(listed);
    },
    onRepeat(id) {
      const done = session.repeat(allOf(id));
      if (done !== undefined) onRepeated(done);
    },
    onShow(id) {
      const notice = find(id)?.notice;
      if (notice?.passage !== undefined && notice.bookingId !== undefined) {
        setOpen(false);
        return openAgenda(notice.bookingId);
      }
      const slot = notice?.got ?? notice?.wanted;
      if (slot !== undefined) board.goTo(slot);
      if (notice?.bookingId !== undefined) goToBooking(notice.bookingId);
      if (covering) setOpen(false);
    },
    onAccept: (id) => allOf(id).forEach(session.accept),
    onDismiss: (id) => allOf(id).forEach(session.dismiss),
    onDismissAll: session.dismissAll,
  };
  return { notices, isOpen, setOpen, actions };
}
