/**
 * Combines notices that belong together. If the room of a whole series is taken, each date is
 * refused alone, but the user should read about it once. The same is true if somebody cancels a
 * booking that the user has just moved.
 */
import { plural } from '../../time/clock.js';
import { datesText, type Notice, type Today } from '../../session/notices.js';

export interface ListedNotice {
  readonly id: string;
  readonly notice: Notice;
  /**
   * The ids of all notices that disappear when the user answers this one, including its own. A
   * single date of a series has the ids of the whole series here.
   */
  readonly ids?: readonly string[];
  /** If this notice is about a series: one notice for each date, in order. */
  readonly dates?: readonly ListedNotice[];
}

/** `listed` has the newest notice first. A combined notice takes the place of its newest part. */
export function gathered(
  listed: readonly ListedNotice[], today: Today,
): readonly ListedNotice[] {
  const groups = new Map<string, ListedNotice[]>();
  for (const each of withMoves(listed)) {
    const id = seriesOf(each) ?? each.id;
    const group = groups.get(id);
    if (group === undefined) groups.set(id, [each]);
    else group.push(each);
  }
  return [...groups].flatMap(([id, group]) => {
    const [newest, ...others] = group;
    if (newest === undefined || others.length === 0) return group.map((one) => dated(one, today));
    const ids = [...new Set(group.flatMap((each) => each.ids ?? each.id))];
    return [{ id, ids, ...seriesNotice(newest.notice, group, today) }];
  });
}

/**
 * If the user's move failed because somebody had cancelled the booking, there is a notice about
 * each. Keeps the one about the move, because it knows where the booking should have gone.
 */
function withMoves(listed: readonly ListedNotice[]): readonly ListedNotice[] {
  const find = (isWanted: (notice: Notice) => boolean, { bookingId }: Notice) =>
    listed.find(({ notice }) => notice.bookingId === bookingId && isWanted(notice));
  const isMove = ({ again }: Notice): boolean => again === 'move';
  const isCancelled = ({ kind, isNews }: Notice): boolean => kind === 'cancelled' && !isNews;
  return listed.flatMap((each) => {
    const { id, notice } = each;
    if (isCancelled(notice) && find(isMove, notice) !== undefined) return [];
    const cancelled = isMove(notice) ? find(isCancelled, notice) : undefined;
    if (cancelled === undefined) return [each];
    const text = `${cancelled.notice.headline}.`;
    return [{ id, notice: { ...notice, text }, ids: [id, cancelled.id] }];
  });
}

/** Without its date, a notice about one date of a series reads as if it were about all of them. */
function dated(listed: ListedNotice, today: Today): ListedNotice {
  const { seriesId, slot, what, headline } = listed.notice;
  // A headline with a new place has a date already.
  if (seriesId === undefined || slot === undefined || what !== undefined) return listed;
  const notice = { ...listed.notice, headline: `${headline} on ${datesText([slot.start], today)}` };
  return { ...listed, notice };
}

const whatOf = ({ what, headline }: Notice): string => what ?? headline;

/**
 * Notices for which this gives the same text say the same about one series, and are combined.
 * Undefined for notices that stand alone.
 */
const seriesOf = ({ notice }: ListedNotice): string | undefined =>
  notice.seriesId && notice.slot && `${notice.kind} ${notice.seriesId} ${whatOf(notice)}`;

function seriesNotice(newest: Notice, group: readonly ListedNotice[], today: Today) {
  const start = ({ notice }: ListedNotice): number => notice.slot?.start ?? 0;
  const dates = group.toSorted((a, b) => start(a) - start(b));
  const starts = [...new Set(dates.map(start))];
  const hasOneReason = newest.kind === 'refused'
    && group.every(({ notice }) => notice.text === newest.text);
  const notice: Notice = {
    ...newest,
    headline: `${whatOf(newest)} on ${plural(starts.length, 'date')}`,
    text: `${datesText(starts, today)}.${hasOneReason ? ` ${newest.text}` : ''}`,
    isUndone: dates.some(({ notice }) => notice.isUndone),
    bookingId: undefined, wanted: undefined, got: undefined, again: undefined,
  };
  return { notice, dates };
}
