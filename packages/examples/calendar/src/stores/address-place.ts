/**
 * The part of the page's address that says what the calendar shows: `?view=week&date=2031-05-14`.
 * The date is a calendar day and not an instant, so a link names the same day in every time zone.
 */
import * as z from 'zod';

const AddressPlace = z.object({
  view: z.enum(['day', 'week', 'month']).optional().catch(undefined),
  date: z.iso.date().refine((day) => day >= '1970' && day < '3000').optional().catch(undefined),
});
type AddressPlace = z.infer<typeof AddressPlace>;

/** Leaves out what it cannot read, so that a damaged link still opens the calendar. */
export const placeIn = (address: string): AddressPlace =>
  AddressPlace.parse(Object.fromEntries(new URL(address).searchParams));

export function withPlace(address: string, place: AddressPlace): URL {
  const url = new URL(address);
  for (const name of ['view', 'date'] as const) {
    const value = place[name];
    if (value !== undefined) url.searchParams.set(name, value);
    // Even deleting a name that is absent would percent-encode the rest of the address.
    else if (url.searchParams.has(name)) url.searchParams.delete(name);
  }
  return url;
}

/** An address to give to somebody else, without the parts that concern only this device. */
export function sharedAddress(address: string, place: AddressPlace): URL {
  const url = withPlace(address, place);
  url.hash = '';
  url.searchParams.delete('app');
  url.searchParams.delete('inspect');
  return url;
}
