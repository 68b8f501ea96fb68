/**
 * Tells users which of their bookings did not go as planned, or were moved or cancelled by others.
 * Each notice stays in the list until the user dismisses it. A new notice also appears on the
 * screen for a few seconds.
 */
import { useEffect, useRef, useState, type KeyboardEvent } from 'react';
import { rememberFocus } from '../basics/focus.js';
import type { ListedNotice } from '../status/gathered.js';
import { Icon } from '../basics/icons.js';
import { useClock } from '../basics/useClock.js';

export interface NoticeActions {
  onTryAgain(id: string): void;
  /** Tries the same change again. */
  onRepeat(id: string): void;
  onShow(id: string): void;
  onAccept(id: string): void;
  onDismiss(id: string): void;
  onDismissAll(): void;
}

/**
 * A large import may cause thousands of notices. Only this many are listed. The others follow when
 * the first ones are dismissed.
 */
const LISTED_MAX = 50;

const AGAIN = { cancelled: 'Book it again', moved: 'Move it back', refused: 'Do it again' } as const;
const ALL_AGAIN = {
  cancelled: 'Book all again', moved: 'Move all back', refused: 'Retry all',
} as const;

function NoticeButtons({
  id,
  notice,
  dates,
  isPart = false,
  isInAgenda = false,
  actions,
}: NoticeButtonsProps) {
  const moved = notice.kind === 'moved' && !notice.isNews;
  return (
    <div className="row">
      {notice.isUndone && notice.kind !== 'invited' && (
        <button
          type="button"
          className="primary"
          data-testid="notice-repeat"
          onClick={() => actions.onRepeat(id)}
        >
          {(dates === undefined ? AGAIN : ALL_AGAIN)[notice.kind]}
        </button>
      )}
      {notice.wanted !== undefined && !notice.isUndone && (
        <button
          type="button"
          className={moved ? '' : 'primary'}
          data-testid="notice-retry"
          onClick={() => actions.onTryAgain(id)}
        >
          {moved ? 'Find another time' : 'Try another time'}
        </button>
      )}
      {(notice.got ?? notice.wanted) !== undefined && (
        <button type="button" onClick={() => actions.onShow(id)}>
          Show
        </button>
      )}
      {notice.passage?.hasAgenda === true && !isInAgenda && (
        <button type="button" data-testid="notice-agenda" onClick={() => actions.onShow(id)}>
          Open the agenda
        </button>
      )}
      {!isPart && (
        <button type="button" data-testid="notice-dismiss" onClick={() => (moved ? actions.onAccept(id) : actions.onDismiss(id))}>
          {moved ? (dates === undefined ? 'Keep it' : 'Keep all') : 'Dismiss'}
        </button>
      )}
    </div>
  );
}

interface NoticeButtonsProps extends ListedNotice {
  /** True for one date of a series. It can be dismissed only together with the other dates. */
  readonly isPart?: boolean;
  /** True if the notice stands above the agenda that it is about. */
  readonly isInAgenda?: boolean;
  readonly actions: NoticeActions;
}

/** The notices for the single dates of a series. The user can try again or show each date alone. */
function Dates({ dates, actions }: DatesProps) {
  const clock = useClock();
  return (
    <details data-testid="notice-dates">
      <summary>Show all dates</summary>
      <ul>
        {dates.slice(0, LISTED_MAX).map(({ id, ids, notice }) => (
          <li key={id}>
            <p>
              {notice.slot !== undefined && <strong>{clock.slotText(notice.slot)}: </strong>}
              {notice.got === undefined || notice.kind === 'invited' ? notice.text : notice.headline}
            </p>
            <NoticeButtons {...{ id, notice, actions }} isPart={ids !== undefined} />
          </li>
        ))}
      </ul>
      {dates.length > LISTED_MAX && (
        <p className="hint">and {dates.length - LISTED_MAX} later ones</p>
      )}
    </details>
  );
}

interface DatesProps {
  readonly dates: readonly ListedNotice[];
  readonly actions: NoticeActions;
}

/**
 * Focuses the heading when the list opens, and when the notice that had the focus disappears.
 * Otherwise nothing would have the focus, and keyboard users would start at the top of the page.
 */
function useListFocus(notices: readonly ListedNotice[]) {
  const heading = useRef<HTMLHeadingElement>(null);
  const hasFocus = useRef(false);
  useEffect(() => {
    const giveBack = rememberFocus();
    heading.current?.focus();
    return giveBack;
  }, []);
  useEffect(() => {
    if (hasFocus.current && document.activeElement === document.body) heading.current?.focus();
  }, [notices]);
  const watch = {
    onFocus: () => void (hasFocus.current = true),
    onBlur: () => void (hasFocus.current = false),
  };
  return { heading, watch };
}

export function NoticeItem(props: NoticeButtonsProps) {
  const { notice, dates, actions } = props;
  return (
    <li
      className={`notice is-${notice.kind}`}
      data-testid="notice"
      data-kind={notice.kind}
      data-booking-id={notice.bookingId}
    >
      <Icon name={notice.kind} />
      <div>
        <h3>{notice.headline}</h3>
        <p>{notice.text}</p>
        {notice.passage?.words && (
          <blockquote dir="auto" tabIndex={0} data-testid="notice-words">{notice.passage.words}</blockquote>
        )}
        <NoticeButtons {...props} />
        {dates !== undefined && <Dates dates={dates} actions={actions} />}
      </div>
    </li>
  );
}

export function NoticePanel({
  notices,
  actions,
  onClose,
}: {
  readonly notices: readonly ListedNotice[];
  readonly actions: NoticeActions;
  onClose(): void;
}) {
  const { heading, watch } = useListFocus(notices);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Escape') onClose();
  };
  return (
    <aside
      className="notices"
      aria-label="Notifications"
      data-testid="notices"
      onKeyDown={onKeyDown}
      {...watch}
    >
      <header className="panel-head">
        <h2 ref={heading} tabIndex={-1}>
          Notifications
        </h2>
        <button type="button" className="quiet" aria-label="Close the list" onClick={onClose}>
          <Icon name="close" />
        </button>
      </header>
      {notices.length === 0 && (
        <p className="hint">
          Nothing new. You’ll be notified here when you are invited, when a guest declines, or when
          one of your bookings or meetings is moved, refused or cancelled.
        </p>
      )}
      <ul>
        {notices.slice(0, LISTED_MAX).map((each) =>
          <NoticeItem key={each.id} {...each} actions={actions} />)}
      </ul>
      {notices.length > LISTED_MAX && (
        <p className="hint">and {notices.length - LISTED_MAX} older ones</p>
      )}
      {notices.length > 3 && (
        <button type="button" data-testid="dismiss-all" onClick={actions.onDismissAll}>
          Dismiss all {notices.length}
        </button>
      )}
    </aside>
  );
}

const TOAST_MS = 8_000;

/** Shows new notices for a while, except for those that are `inSight` elsewhere. */
export function Toasts({
  notices,
  inSight,
  onOpen,
}: {
  readonly notices: readonly ListedNotice[];
  readonly inSight: readonly ListedNotice[];
  onOpen(): void;
}) {
  const [seen, setSeen] = useState<ReadonlySet<string>>(() => new Set(notices.map((n) => n.id)));
  const fresh = notices.filter((n) => !seen.has(n.id));
  const freshIds = fresh.map((n) => n.id);
  useEffect(() => {
    if (freshIds.length === 0) return;
    const timer = setTimeout(() => setSeen((old) => new Set([...old, ...freshIds])), TOAST_MS);
    return () => clearTimeout(timer);
  // The array is a new one at each rendering, so compare its contents.
  }, [freshIds.join('\n')]);
  const shown = inSight === notices ? [] : fresh.filter((n) => !inSight.includes(n)).slice(-3);
  return (
    <div className="toasts" role="status" aria-live="polite" data-testid="toasts">
      {shown.map(({ id, notice }) => (
        <button
          key={id}
          type="button"
          className={`toast is-${notice.kind}`}
          onClick={onOpen}
          data-testid="toast"
        >
          <Icon name={notice.kind} />
          <span>
            <strong>{notice.headline}</strong>
            <span>{notice.text}</span>
          </span>
        </button>
      ))}
    </div>
  );
}
