/** Dates and refusals in the words of the user. */
const format = (options: Intl.DateTimeFormatOptions) => new Intl.DateTimeFormat('en-GB', options);
const DAY = format({ weekday: 'short', day: 'numeric', month: 'short', timeZone: 'UTC' });
const MONTH = format({ month: 'long', year: 'numeric', timeZone: 'UTC' });
const MOMENT = format({ dateStyle: 'medium', timeStyle: 'short' });

export const dayName = (day: string): string => DAY.format(new Date(day));
export const monthName = (month: string): string => MONTH.format(new Date(month));
export const momentName = (at: number): string => MOMENT.format(at);

const REASONS: Record<string, string> = {
  'not-open': 'The inspection was already finished.',
  'not-finished': 'The inspection was not waiting for approval.',
  'approved': 'The inspection was already approved.',
  'no-such-answer': 'Its answer was undone.',
  'note-too-long': 'The note has become too long.',
  'note-replaced': 'A colleague has replaced the note.',
  'changed-meanwhile': 'A colleague has changed the same thing in the meantime.',
  'answers-missing': 'Some questions had no answer.',
};

export const reasonOf = (code: string): string => REASONS[code] ?? `The server says: ${code}.`;
