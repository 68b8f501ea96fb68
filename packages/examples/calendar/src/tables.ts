/**
 * The tables of the calendar. Every space has all of them, but the team's calendar fills only the
 * first kind, and a personal calendar (calendar-of.ts) only the second.
 */
import { table } from '@oxbow/sdk';
import { textTable } from '@oxbow/sdk/text';
import {
  BookingRow, CancelledDateRow, CancelledRow, EngagementRow, FeedRow, FormerAgendaRow,
  FormerRevisionRow, HandOverRow, MemberRow, MovedRow, NewsRow, PersonRow, PrivateWordsRow,
  RoomRevisionRow, RoomRow, SeriesRow,
} from './shapes.js';

export const tables = {
  // In the team's calendar:
  room: table({ schema: RoomRow, key: 'id' }),
  person: table({ schema: PersonRow, key: 'id' }),
  member: table({ schema: MemberRow, key: 'id' }),
  booking: table({
    schema: BookingRow,
    key: 'id',
    indexes: {
      byRoomStart: ['room', 'start'],
      byStart: ['start'],
      byPerson: ['by', 'start'],
      bySeries: ['seriesId', 'start'],
    },
  }),
  series: table({ schema: SeriesRow, key: 'id' }),
  cancelledDate: table({ schema: CancelledDateRow, key: 'id', indexes: { bySeries: ['seriesId'] } }),
  cancelled: table({
    schema: CancelledRow,
    key: 'id',
    indexes: { byPerson: ['by', 'cancelledAt'] },
  }),
  moved: table({ schema: MovedRow, key: 'id', indexes: { byPerson: ['by', 'movedAt'] } }),
  agenda: textTable(),
  formerAgenda: table({ schema: FormerAgendaRow, key: 'id', indexes: { byAge: ['cancelledAt'] } }),
  formerRevision: table({
    schema: FormerRevisionRow,
    key: 'id',
    indexes: { byAge: ['cancelledAt'] },
  }),
  roomRevision: table({ schema: RoomRevisionRow, key: 'id' }),

  // In a personal calendar:
  engagement: table({ schema: EngagementRow, key: 'id', indexes: { byStart: ['start'] } }),
  news: table({ schema: NewsRow, key: 'id' }),
  handOver: table({ schema: HandOverRow, key: 'id' }),
  privateWords: table({ schema: PrivateWordsRow, key: 'id' }),
  feed: table({ schema: FeedRow, key: 'id' }),
};
