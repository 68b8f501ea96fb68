/**
 * The sidebar: rooms to show or hide, people, and the buttons to import and export calendar files.
 */
import { useState, type ReactNode } from 'react';
import type { Person, Room } from '../shapes.js';
import { Icon } from './basics/icons.js';
import { roomColour } from './basics/colour.js';
import type { BoardView } from './basics/usePlace.js';

export interface SidebarProps {
  readonly rooms: readonly Room[];
  readonly people: readonly Person[];
  readonly me: string;
  /** True with real sign-in. */
  readonly hasRoles: boolean;
  /** True if the user may manage the rooms, and with real sign-in also the members. */
  readonly manages: boolean;
  readonly view: BoardView;
  readonly hidden: ReadonlySet<string>;
  onToggleRoom(id: string): void;
  onOnlyRoom(id: string): void;
  onNew(): void;
  onAddRoom(): void;
  onEditRoom(id: string): void;
  onMembers(): void;
  onSubscribe(): void;
  onImport(): void;
  onExport(): void;
  onCopyLink(): void;
  onKeys(): void;
  onLeave(): void;
  /** Shown between the rooms and the people. */
  readonly meetings: ReactNode;
  /** Shown between the people and the files. */
  readonly children: ReactNode;
  /** The button at the end. */
  readonly inspector: ReactNode;
}

export const initials = (name: string): string =>
  name
    .replace(/ \(.*/, '')
    .split(/\s+/)
    .slice(0, 2)
    .map((part) => [...part][0] ?? '')
    .join('')
    .toUpperCase();

export function Avatar({ person }: { readonly person: Pick<Person, 'name' | 'colour'> }) {
  return (
    <span className="avatar" style={roomColour(person.colour)} aria-hidden="true">
      {initials(person.name)}
    </span>
  );
}

/** In a large office, whole lists would push everything below them out of sight. */
const LISTED_MAX = 6;

/** Returns the items to show, and a button that shows or hides the rest, if there are more. */
function useShortList<Item>(items: readonly Item[], what: 'rooms' | 'people') {
  const [isWhole, setWhole] = useState(false);
  const button = items.length > LISTED_MAX && (
    <button
      type="button"
      className="only"
      aria-expanded={isWhole}
      onClick={() => setWhole(!isWhole)}
      data-testid={`all-${what}`}
    >
      {isWhole ? `Show fewer ${what}` : `Show all ${items.length} ${what}`}
    </button>
  );
  return { shown: isWhole ? items : items.slice(0, LISTED_MAX), button };
}

function RoomButtons({ room, manages, onOnlyRoom, onEditRoom }: RoomButtonsProps) {
  return (
    <span className="room-buttons">
      <button
        type="button"
        className="only"
        aria-label={`only ${room.name}`}
        onClick={() => onOnlyRoom(room.id)}
      >
        only
      </button>
      {manages && (
        <button
          type="button"
          className="only"
          aria-label={`edit ${room.name}`}
          onClick={() => onEditRoom(room.id)}
          data-testid={`edit-${room.id}`}
          data-closes-menu
        >
          edit
        </button>
      )}
    </span>
  );
}

type RoomButtonsProps =
  Pick<SidebarProps, 'manages' | 'onOnlyRoom' | 'onEditRoom'> & { readonly room: Room };

function RoomList(props: SidebarProps) {
  const { rooms, hidden, manages, onToggleRoom, onOnlyRoom, onAddRoom, onEditRoom } = props;
  const { shown, button } = useShortList(rooms, 'rooms');
  return (
    <section aria-labelledby="rooms-heading">
      <header className="side-head">
        <h2 id="rooms-heading">Rooms</h2>
        {manages && (
          <button
            type="button"
            className="quiet"
            aria-label="Add a room"
            onClick={onAddRoom}
            data-testid="add-room"
            data-closes-menu
          >
            <Icon name="plus" />
          </button>
        )}
      </header>
      <ul className="rooms">
        {shown.map((room) => (
          <li key={room.id}>
            <label className="room" style={roomColour(room.colour)}>
              <input
                type="checkbox"
                checked={!hidden.has(room.id)}
                onChange={() => onToggleRoom(room.id)}
                data-testid={`room-${room.id}`}
              />
              <span className="grow one-line" title={room.name}>
                {room.name}
              </span>
              <span className="hint" title={`${room.capacity} seats`}>
                {room.capacity}
              </span>
            </label>
            <RoomButtons {...{ room, manages, onOnlyRoom, onEditRoom }} />
          </li>
        ))}
      </ul>
      {button}
    </section>
  );
}

function PeopleList({ people, me, hasRoles, manages, onMembers, onLeave }: SidebarProps) {
  const { shown, button } = useShortList(people, 'people');
  // The user is always listed, because the button to change names is in their entry.
  const listed = people.filter((person) => person.id === me || shown.includes(person));
  return (
    <section aria-labelledby="people-heading">
      <header className="side-head">
        <h2 id="people-heading">People</h2>
        {hasRoles && manages && (
          <button type="button" className="only" onClick={onMembers} data-testid="members" data-closes-menu>
            manage
          </button>
        )}
      </header>
      <ul className="people" data-testid="people">
        {listed.map((person) => (
          <li key={person.id}>
            <Avatar person={person} />
            <span className="grow one-line" title={person.name}>
              {person.name}
            </span>
            {person.id === me && !hasRoles && (
              <button
                type="button"
                className="only"
                onClick={onLeave}
                data-testid="not-you"
                data-closes-menu
              >
                not you?
              </button>
            )}
          </li>
        ))}
      </ul>
      {button}
    </section>
  );
}

export function Sidebar(props: SidebarProps) {
  return (
    <div className="sidebar">
      <button
        type="button"
        className="primary wide"
        onClick={props.onNew}
        data-testid="new-booking"
        data-closes-menu
        disabled={props.rooms.length === 0}
      >
        <Icon name="plus" />
        New booking <kbd>C</kbd>
      </button>
      <div className="side-lists">
        <RoomList {...props} />
        {props.meetings}
        <PeopleList {...props} />
      </div>
      {props.children}
      <div className="side-tools">
        <button
          type="button"
          className="field-wide"
          onClick={props.onCopyLink}
          data-testid="copy-link"
          data-closes-menu
        >
          Copy link to this {props.view}
        </button>
        <button
          type="button"
          onClick={props.onImport}
          data-testid="import"
          data-closes-menu
          disabled={props.rooms.length === 0}
        >
          Import .ics
        </button>
        <button type="button" onClick={props.onExport} data-testid="export">
          Export .ics
        </button>
        <button type="button" onClick={props.onKeys} data-testid="keys" data-closes-menu>
          Keyboard <kbd>?</kbd>
        </button>
        {props.inspector}
        {props.hasRoles && (
          <>
            <button type="button" onClick={props.onSubscribe} data-testid="subscribe" data-closes-menu>
              Subscribe
            </button>
            <button type="button" onClick={props.onLeave} data-testid="sign-out" data-closes-menu>
              Sign out
            </button>
          </>
        )}
      </div>
    </div>
  );
}
