/**
 * The QR code for another device is a link to this calendar. So the camera app of that device opens
 * the calendar, which finds in its address what the code says.
 */
import { sharedAddress } from '../../stores/address-place.js';

const MARK = '#near=';

/**
 * The link names the space even if the address of `page` does not. Otherwise the other device would
 * open its default calendar, or the one that its installed app remembers.
 */
export function linkWith(text: string, space: string, page: string): string {
  const url = sharedAddress(page, {});
  url.searchParams.set('space', space);
  // Spaces would make the link and the code longer.
  return `${url.href}${MARK}${text.replaceAll(' ', ',')}`;
}

/**
 * The address of `page` for the calendar of another device's link, which may be one without a
 * server. Nothing else is taken from the link, so it cannot lead to another site or server.
 */
export function pageFor(link: string, page: string): string {
  const url = new URL(page);
  const group = new URL(link).searchParams.get('group');
  if (group === null) url.searchParams.delete('group');
  else url.searchParams.set('group', group);
  return url.href;
}

/** `read`: the whole link, or only the text. */
export function textIn(read: string): string {
  const at = read.indexOf(MARK);
  return (at < 0 ? read : read.slice(at + MARK.length).replaceAll(',', ' ')).trim();
}

/** Undefined for a bare text, and for a link of an older calendar that names no space. */
export function spaceIn(read: string): string | undefined {
  if (!read.includes(MARK) || !URL.canParse(read)) return undefined;
  return new URL(read).searchParams.get('space') || undefined;
}

/** What this page was opened with, if another device has shown it. */
export function takeScanned(): string | undefined {
  const { hash, pathname, search } = location;
  if (!hash.startsWith(MARK)) return undefined;
  history.replaceState(history.state, '', pathname + search);
  return textIn(hash);
}
