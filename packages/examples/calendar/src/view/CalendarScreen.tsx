/**
 * The whole screen of the calendar. It decides only which dialogs and lists are open. All data is
 * in the session.
 */
import { takePairingCode } from '@oxbow/sdk/pairing';
import { useEffect, useState, type MouseEvent, type ReactNode } from 'react';
import type { PageUpdate } from '../installed/update.js';
import {
  useColleagues, useManages, useMeetings, useNearby, useRooms, useSync,
} from './status/hooks.js';
import type { Leaving } from '../session/account.js';
import type { Act, Session } from '../session/session.js';
import type { Booking } from '../shapes.js';
import { HOUR_MS } from '../time/clock.js';
import { sharedAddress } from '../stores/address-place.js';
import type { ShownZone } from '../stores/shown-zone.js';
import { AgendaPanel } from './AgendaPanel.js';
import { BoardArea, STRETCHES } from './BoardArea.js';
import { bookingOf } from './basics/focus.js';
import { cancellingOf } from './booking/cancelling.js';
import { exportAll } from './exportAll.js';
import { Here } from './Here.js';
import { Icon } from './basics/icons.js';
import { InspectorButton } from './InspectorButton.js';
import { MyMeetings } from './status/MyMeetings.js';
import { NearbySection } from './nearby/NearbySection.js';
import { NoticePanel, Toasts } from './notices/Notices.js';
import { ScreenDialogs, type Panel } from './dialogs/ScreenDialogs.js';
import { Sidebar } from './Sidebar.js';
import { Banner, SyncStatus } from './status/SyncStatus.js';
import { TopBar } from './TopBar.js';
import { UpdateBar } from './UpdateBar.js';
import { useBack } from './basics/useBack.js';
import { useBoard, type Board } from './board/useBoard.js';
import { proposedStart, useBookingDialog, type BookingDialogState } from './booking/useBookingDialog.js';
import { useClock } from './basics/useClock.js';
import { useCovering, useNarrow } from './basics/useNarrow.js';
import { useNoticeList } from './notices/useNoticeList.js';
import { useNow } from './basics/useNow.js';
import { useOneName } from './useOneName.js';
import type { Place } from './basics/usePlace.js';
import { useShortcuts } from './basics/useShortcuts.js';
import { useWord } from './notices/useWord.js';
import { WordBar } from './notices/WordBar.js';
import { ZonePicker } from './dialogs/ZonePicker.js';

export interface CalendarScreenProps {
  readonly session: Session;
  readonly zone: ShownZone;
  readonly update: PageUpdate;
  /** The name of the calendar in the top bar. Default: that of the space. */
  readonly heading?: string;
  /** The board goes there whenever this is another object. The user can go elsewhere after that. */
  readonly place?: Place;
  /** Opens the agenda of this booking whenever this is another object. Without an id, closes it. */
  readonly agenda?: { readonly bookingId?: string | undefined };
  /** The time at the top of the board when it opens. Default: `06:45`. */
  readonly topTime?: string;
  /** What a calendar without a server shows instead of the parts that are about the server. */
  readonly group?: { readonly section: ReactNode; readonly banner: ReactNode };
  /** Signs the user in again under another name (useOneName.ts). Real sign-in has no such step. */
  onRename?(name: string): void;
  onLeave(how?: Leaving): void;
}

interface PartProps extends CalendarScreenProps {
  readonly board: Board;
  readonly dialog: BookingDialogState;
  readonly now: number;
  readonly act: Act;
  offer(back: () => void): void;
  tell(text: string): void;
  undo(): void;
  open(panel: Panel): void;
  openAgenda(bookingId: string | undefined): void;
}

function Side({ session, board, now, zone, group, open, tell, onLeave, onNew }: SideProps) {
  const clock = useClock();
  const copyLink = async (): Promise<void> => {
    const { view, date } = board;
    const { href } = sharedAddress(location.href, { view, date: clock.dateInput(date) });
    try {
      await navigator.clipboard.writeText(href);
      tell('Link copied.');
    } catch {
      // Pages without https have no clipboard, and the browser may deny it to others.
      tell(`Copy this link: ${href}`);
    }
  };
  return (
    <Sidebar
      rooms={useRooms(session)}
      people={useColleagues(session)}
      me={session.me}
      hasRoles={session.hasRoles}
      manages={useManages(session)}
      view={board.view}
      meetings={
        <MyMeetings
          meetings={useMeetings(session, board.stretch)}
          when={STRETCHES[board.view]}
          isHere={(id) => session.booking(id) !== undefined}
          onOpen={(bookingId) => open({ bookingId })}
        />
      }
      hidden={board.hidden}
      onToggleRoom={board.toggleRoom}
      onOnlyRoom={board.onlyRoom}
      onLeave={() => {
        const isWaiting = [session.team, session.own].some((space) => space.pending().length > 0);
        if (isWaiting || session.hasRoles) open('leave');
        else onLeave();
      }}
      onNew={onNew}
      onAddRoom={() => open('room')}
      onEditRoom={(roomId) => open({ roomId })}
      onMembers={() => open('members')}
      onSubscribe={() => open('feeds')}
      onImport={() => open('import')}
      onExport={() => exportAll(session)}
      onCopyLink={() => void copyLink()}
      onKeys={() => open('keys')}
      inspector={<InspectorButton session={session} />}
    >
      <ZonePicker zone={zone} now={now} />
      {group?.section ?? (session.nearby && (
        <NearbySection nearby={session.nearby} onConnect={() => open('nearby')} />
      ))}
    </Sidebar>
  );
}

type SideProps = PartProps & { onNew(): void };

interface Moves {
  add(): void;
  today(): void;
}

function useMoves(board: Board, dialog: BookingDialogState, now: number): Moves {
  const clock = useClock();
  const start = proposedStart(board.date, now, clock);
  return {
    add: () => dialog.openNew({ start, end: start + HOUR_MS }),
    today: () => board.goToDay(now),
  };
}

interface KeyTargets extends Pick<PartProps, 'session' | 'board' | 'dialog' | 'open'> {
  readonly moves: Moves;
  readonly said: ReturnType<typeof useWord>;
  inbox(): void;
  offline(): void;
}

/** The keyboard shortcuts. KeysDialog lists them for the user. */
function useKeys({ session, board, dialog, open, moves, said, inbox, offline }: KeyTargets): void {
  const search = (): void => open('search');
  /** For somebody else's booking, the details say who may change it, and offer to decline. */
  const onChangeable = (action: (booking: Booking) => void) => (): void => {
    const focused = session.booking(bookingOf(document.activeElement) ?? '')?.booking;
    if (focused === undefined) return;
    if (session.mayChange(focused)) action(focused);
    else open({ bookingId: focused.id });
  };
  useShortcuts({
    c: moves.add,
    n: moves.add,
    e: onChangeable(({ id }) => dialog.openExisting(id)),
    delete: onChangeable((booking) => {
      const { mustAsk, cancel } = cancellingOf(session, booking, said.act);
      if (mustAsk) open({ bookingId: booking.id, isCancelling: true });
      else cancel();
    }),
    t: moves.today,
    d: () => board.setView('day'),
    w: () => board.setView('week'),
    m: () => board.setView('month'),
    j: () => board.turn(1),
    k: () => board.turn(-1),
    p: () => board.turn(-1),
    g: () => document.getElementById('go-to-day')?.focus(),
    i: inbox,
    o: offline,
    '/': search,
    'ctrl+k': search,
    'ctrl+z': said.undo,
    'ctrl+y': said.redo,
    'ctrl+shift+z': said.redo,
    '?': () => open('keys'),
  });
}

/**
 * On a narrow screen the sidebar covers the calendar, and closes when the user chooses something
 * there.
 */
function useDrawer() {
  const [isOpen, setOpen] = useState(false);
  useBack(isOpen, () => setOpen(false));
  const onClick = ({ target, currentTarget }: MouseEvent<HTMLElement>): void => {
    const isAction = target instanceof Element && target.closest('[data-closes-menu]') !== null;
    if (target === currentTarget || isAction) setOpen(false);
  };
  // Listen on the whole document: if the user opened the sidebar with the keyboard, the focus is
  // still on the button.
  useEffect(() => {
    if (!isOpen) return;
    const onKey = ({ key }: KeyboardEvent): void => {
      if (key === 'Escape' && document.querySelector('dialog[open]') === null) setOpen(false);
    };
    document.addEventListener('keydown', onKey);
    return () => document.removeEventListener('keydown', onKey);
  }, [isOpen]);
  return { isOpen, onClick, toggle: () => setOpen(!isOpen) };
}

function scannedPanel(): Panel {
  const scanned = takePairingCode();
  return scanned === undefined ? undefined : { scanned };
}

/** The open dialog. The link of a device nearby opens one. */
function usePanel() {
  const [panel, open] = useState(scannedPanel);
  // If the link is opened in a tab that shows its calendar, the browser does not load the page.
  useEffect(() => {
    const onLink = (): void => {
      const linked = scannedPanel();
      if (linked !== undefined) open(linked);
    };
    addEventListener('hashchange', onLink);
    return () => removeEventListener('hashchange', onLink);
  }, []);
  return [panel, open] as const;
}

function useScreen(props: CalendarScreenProps) {
  const { session } = props;
  const now = useNow();
  const narrow = useNarrow();
  const sync = useSync(session);
  const board = useBoard(session, narrow, now);
  useEffect(() => {
    if (props.place !== undefined) board.show(props.place);
  }, [props.place]);
  const rooms = useRooms(session);
  const offered = board.shownRooms.length > 0 ? board.shownRooms : rooms;
  const dialog = useBookingDialog({ session, now, clock: useClock(), rooms: offered });
  const [panel, open] = usePanel();
  const said = useWord(session, !sync.byChoice && sync.link === 'online', board.follow);
  const covering = useCovering();
  const [agenda, openAgenda] = useState<string>();
  useEffect(() => openAgenda(props.agenda?.bookingId), [props.agenda]);
  useBack(covering && agenda !== undefined, () => openAgenda(undefined));
  const list =
    useNoticeList({ session, board, dialog, covering, openAgenda, onRepeated: said.repeated });
  const isBusy = dialog.open !== undefined || agenda !== undefined || list.notices.length > 0;
  useOneName(session, isBusy, props.onRename);
  useBack(covering && list.isOpen, () => list.setOpen(false));
  const moves = useMoves(board, dialog, now);
  const offline = sync.byChoice ? session.goOnline : session.goOffline;
  const inbox = (): void => list.setOpen(!list.isOpen);
  useKeys({ session, board, dialog, open, moves, said, inbox, offline });
  const { act, offer, tell, undo } = said;
  const part: PartProps =
    { ...props, board, dialog, now, act, offer, tell, undo, open, openAgenda };
  return { part, narrow, sync, rooms, panel, list, said, moves, offline, inbox, agenda };
}

export function CalendarScreen(props: CalendarScreenProps) {
  const { session, update } = props;
  const screen = useScreen(props);
  const { part, narrow, sync, panel, list, moves, agenda } = screen;
  const { board, open } = part;
  const drawer = useDrawer();
  const nearby = useNearby(session);
  const aboutAgenda = list.notices.filter(({ notice }) =>
    agenda !== undefined && notice.passage !== undefined && notice.bookingId === agenda);
  return (
    <div className="screen" data-drawer={drawer.isOpen} data-notices={list.isOpen}>
      <TopBar
        space={props.heading ?? session.space}
        title={board.title}
        date={board.date}
        view={board.view}
        noticeCount={list.notices.length}
        noticesOpen={list.isOpen}
        menuOpen={drawer.isOpen}
        here={<Here session={session} place={board} onShow={board.show} />}
        sync={<SyncStatus state={sync} onToggle={screen.offline} />}
        onView={board.setView}
        onStep={board.turn}
        onDate={board.goToDay}
        onToday={moves.today}
        onSearch={() => open('search')}
        onNotices={screen.inbox}
        onMenu={drawer.toggle}
      />
      <div className="columns">
        <div className="side" onClick={drawer.onClick}>
          <Side {...part} onNew={moves.add} />
        </div>
        <main className="main">
          <BoardArea
            {...part}
            narrow={narrow}
            onOpen={(bookingId) => open({ bookingId })}
            onAddRoom={() => open('room')}
          />
        </main>
        {agenda !== undefined && (
          <AgendaPanel
            key={agenda}
            session={session}
            bookingId={agenda}
            notices={list.isOpen ? [] : aboutAgenda}
            actions={list.actions}
            onClose={() => part.openAgenda(undefined)}
          />
        )}
        {list.isOpen && (
          <NoticePanel
            notices={list.notices}
            actions={list.actions}
            onClose={() => list.setOpen(false)}
          />
        )}
        <button
          type="button"
          className="fab only-narrow"
          aria-label="New booking"
          disabled={screen.rooms.length === 0}
          onClick={moves.add}
        >
          <Icon name="plus" />
        </button>
        <div className="messages">
          <Toasts
            notices={list.notices}
            inSight={list.isOpen ? list.notices : aboutAgenda}
            onOpen={() => list.setOpen(true)}
          />
          <WordBar {...screen.said} />
        </div>
      </div>
      {/* These two bars appear and disappear. Above the board, they would move it while somebody
          points at it. */}
      <UpdateBar update={update} safe={sync.isKept || sync.waiting.length === 0} />
      {props.group?.banner ?? <Banner state={sync} nearby={nearby} />}
      <ScreenDialogs {...part} panel={panel} />
    </div>
  );
}
