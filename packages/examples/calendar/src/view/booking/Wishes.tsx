/**
 * The list of alternatives in the booking form. The user can add, change, reorder and remove them.
 */
import { WISHES_MAX, type Slot } from '../../shapes.js';
import { HOUR_MS } from '../../time/clock.js';
import { fillsDay, type Span } from '../../zone.js';
import { Availability, RoomSelect, type Known } from './fields.js';
import { moved, oddityOf, slotOfWish, wishText, type WishText } from './form.js';
import { Icon } from '../basics/icons.js';
import { proposal } from './proposals.js';
import { useClock } from '../basics/useClock.js';

let nextKey = 0;
const freshKey = (): string => `wish-${nextKey++}`;

interface WishRowProps {
  readonly wish: WishText;
  readonly place: number;
  readonly last: boolean;
  /**
   * The time of the first choice. While that is incomplete, one hour, because an alternative is as
   * long as the first choice.
   */
  readonly first: Span;
  readonly self: string | undefined;
  readonly known: Known;
  onChange(wish: WishText): void;
  onMove(by: -1 | 1): void;
  onRemove(): void;
}

function WishRow(props: WishRowProps) {
  const { wish, place, last, first, self, known, onChange, onMove, onRemove } = props;
  const clock = useClock();
  const name = `Alternative ${place}`;
  const isDay = fillsDay(first, clock.zone);
  const oddity = isDay ? undefined : oddityOf(wish.date, wish.from, clock);
  return (
    <li className="wish" data-testid="wish">
      <span className="wish-place" aria-hidden="true">
        {place}
      </span>
      <div className="wish-fields">
        <RoomSelect
          rooms={known.rooms}
          value={wish.room}
          label={`${name}: room`}
          onChange={(room) => onChange({ ...chosen(wish), room })}
        />
        <input
          type="date"
          required
          aria-label={`${name}: day`}
          value={wish.date}
          onChange={(e) => onChange({ ...chosen(wish), date: e.target.value })}
        />
        {!isDay && (
          <input
            type="time"
            required
            aria-label={`${name}: from`}
            value={wish.from}
            onChange={(e) => onChange({ ...chosen(wish), from: e.target.value })}
          />
        )}
      </div>
      <div className="wish-buttons">
        <button
          type="button"
          className="quiet"
          disabled={place === 1}
          aria-label={`${name}: move up`}
          onClick={() => onMove(-1)}
        >
          <Icon name="up" />
        </button>
        <button
          type="button"
          className="quiet"
          disabled={last}
          aria-label={`${name}: move down`}
          onClick={() => onMove(1)}
        >
          <Icon name="down" />
        </button>
        <button
          type="button"
          className="quiet"
          aria-label={`${name}: remove`}
          data-testid="wish-remove"
          onClick={onRemove}
        >
          <Icon name="close" />
        </button>
      </div>
      {oddity !== undefined && <span className="hint is-taken">{oddity.text}</span>}
      <Availability slot={slotOfWish(wish, first, clock)} self={self} known={known} />
    </li>
  );
}

/** The user has changed this alternative, so it no longer follows the first choice (`kind`). */
const chosen = ({ kind: _, ...wish }: WishText): WishText => wish;

export interface WishesProps {
  readonly wishes: readonly WishText[];
  /** The first choice. Undefined while it is incomplete. */
  readonly first: Slot | undefined;
  /** The id of the booking that is changed, if there is one. It does not block itself. */
  readonly self: string | undefined;
  readonly known: Known;
  readonly anyRoom: boolean;
  onChange(wishes: readonly WishText[]): void;
  onAnyRoom(isWanted: boolean): void;
}

function AddWish({ kind, list }: { readonly kind: 'room' | 'time'; readonly list: WishesProps }) {
  const { wishes, first, onChange } = list;
  const clock = useClock();
  const add = (): void => {
    if (first === undefined) return;
    const wish = wishText(proposal(kind, first, list, clock), freshKey(), clock);
    onChange([...wishes, { ...wish, kind }]);
  };
  return (
    <button
      type="button"
      data-testid={`add-${kind}-wish`}
      disabled={wishes.length >= WISHES_MAX || first === undefined}
      onClick={add}
    >
      <Icon name="plus" />
      {kind === 'room' ? 'Another room' : 'Another time'}
    </button>
  );
}

export function Wishes(props: WishesProps) {
  const { wishes, first, self, known, anyRoom, onChange, onAnyRoom } = props;
  return (
    <fieldset className="wishes">
      <legend>If this is taken, book one of these instead</legend>
      <ol>
        {wishes.map((wish, index) => (
          <WishRow
            key={wish.key}
            wish={wish}
            place={index + 1}
            last={index === wishes.length - 1}
            first={first ?? { start: 0, end: HOUR_MS }}
            self={self}
            known={known}
            onChange={(changed) => onChange(wishes.with(index, changed))}
            onMove={(by) => onChange(moved(wishes, index, by))}
            onRemove={() => onChange(wishes.filter((w) => w !== wish))}
          />
        ))}
      </ol>
      <label className="tick">
        <input
          type="checkbox"
          checked={anyRoom}
          data-testid="any-room"
          onChange={(e) => onAnyRoom(e.target.checked)}
        />
        Any free room
      </label>
      {wishes.length === 0 && !anyRoom && (
        <p className="hint">Without an alternative, you won’t get a room if someone else books this one first.</p>
      )}
      <div className="row">
        <AddWish kind="room" list={props} />
        <AddWish kind="time" list={props} />
      </div>
    </fieldset>
  );
}
