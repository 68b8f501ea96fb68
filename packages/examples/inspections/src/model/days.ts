/** Days are texts like `2026-12-24`, and months like `2026-12`. They sort as time does. */
const twoDigits = (number: number): string => String(number).padStart(2, '0');

export const monthOf = (day: string): string => day.slice(0, 7);
export const dayIn = (month: string, day: number): string => `${month}-${twoDigits(day)}`;

/** By the clock and time zone of this machine, so it is not for mutations. */
export function today(now = new Date()): string {
  return dayIn(`${now.getFullYear()}-${twoDigits(now.getMonth() + 1)}`, now.getDate());
}

export function addMonths(month: string, count: number): string {
  const first = new Date(`${month}-01T00:00Z`);
  first.setUTCMonth(first.getUTCMonth() + count);
  return monthOf(first.toISOString());
}

export function lastDayOf(month: string): string {
  const lastMoment = Date.parse(`${addMonths(month, 1)}-01T00:00Z`) - 1;
  return dayIn(month, new Date(lastMoment).getUTCDate());
}
