/** The bar at the top: the shown time, the views, and the connection to the server. */
import type { ReactNode } from 'react';
import { GoToDay } from './GoToDay.js';
import { Icon } from './basics/icons.js';
import { Mark } from './pages.js';
import type { BoardView } from './basics/usePlace.js';

export interface TopBarProps {
  readonly space: string;
  readonly title: string;
  readonly date: number;
  readonly view: BoardView;
  readonly noticeCount: number;
  readonly noticesOpen: boolean;
  /** True if the sidebar covers the calendar on a narrow screen. */
  readonly menuOpen: boolean;
  readonly here: ReactNode;
  readonly sync: ReactNode;
  onView(view: BoardView): void;
  onStep(by: -1 | 1): void;
  onDate(ms: number): void;
  onToday(): void;
  onSearch(): void;
  onNotices(): void;
  onMenu(): void;
}

/** The names are split after their first letter, because a phone has space only for that letter. */
const VIEWS = [['day', 'D', 'ay'], ['week', 'W', 'eek'], ['month', 'M', 'onth']] as const;

function Navigation({ title, date, view, onStep, onDate, onToday, onView }: TopBarProps) {
  return (
    <div className="nav">
      <button type="button" onClick={onToday} data-testid="today">
        Today
      </button>
      <div className="joined">
        <button
          type="button"
          aria-label={`Previous ${view}`}
          onClick={() => onStep(-1)}
          data-testid="previous"
        >
          <Icon name="left" />
        </button>
        <button
          type="button"
          aria-label={`Next ${view}`}
          onClick={() => onStep(1)}
          data-testid="next"
        >
          <Icon name="right" />
        </button>
      </div>
      <label className="title-date">
        <h1 aria-live="polite">{title}</h1>
        <GoToDay date={date} onDate={onDate} />
      </label>
      <div className="joined views" role="group" aria-label="View">
        {VIEWS.map(([each, initial, rest]) => (
          <button
            key={each}
            type="button"
            aria-label={initial + rest}
            aria-pressed={view === each}
            onClick={() => onView(each)}
            data-testid={`view-${each}`}
          >
            {/* As two items of the button's layout, these would count as two words. */}
            <span>{initial}<span className="rest">{rest}</span></span>
          </button>
        ))}
      </div>
    </div>
  );
}

export function TopBar(props: TopBarProps) {
  const { space, noticeCount, noticesOpen, sync, onSearch, onNotices, onMenu } = props;
  return (
    <header className="topbar">
      <div className="brand">
        <button
          type="button"
          className="quiet only-narrow"
          aria-label="Rooms, people and files"
          aria-expanded={props.menuOpen}
          onClick={onMenu}
          data-testid="menu"
        >
          <Icon name="menu" />
        </button>
        <Mark />
        <span className="space-name" data-testid="space">
          {space}
        </span>
      </div>
      <Navigation {...props} />
      <div className="status">
        {props.here}
        {sync}
        <button
          type="button"
          className="quiet"
          aria-label="Search"
          aria-keyshortcuts="/ Control+K"
          title="Search ( / )"
          onClick={onSearch}
          data-testid="open-search"
        >
          <Icon name="search" />
        </button>
        <button
          type="button"
          className="quiet bell"
          aria-expanded={noticesOpen}
          onClick={onNotices}
          data-testid="bell"
          data-count={noticeCount}
          aria-label={`Notifications: ${noticeCount}`}
        >
          <Icon name="bell" />
          {noticeCount > 0 && (
            <span className="badge" aria-hidden="true">
              {noticeCount > 99 ? '99+' : noticeCount}
            </span>
          )}
        </button>
      </div>
    </header>
  );
}
