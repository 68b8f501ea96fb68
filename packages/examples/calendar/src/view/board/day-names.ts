/**
 * The names of days in column headings and in the month view. All functions take a date as midnight
 * in UTC.
 */
const weekday = new Intl.DateTimeFormat(undefined, { weekday: 'short', timeZone: 'UTC' });
const longWeekday = new Intl.DateTimeFormat(undefined, { weekday: 'long', timeZone: 'UTC' });
/** The number follows the calendar of the reader's language, like the title of the board. */
const dayOfMonth = new Intl.DateTimeFormat(undefined, { day: 'numeric', timeZone: 'UTC' });

export const weekdayText = (fields: number): string => weekday.format(fields);
export const longWeekdayText = (fields: number): string => longWeekday.format(fields);

export const dayNumberText = (fields: number): string =>
  dayOfMonth.formatToParts(fields).find(({ type }) => type === 'day')?.value ?? '';
