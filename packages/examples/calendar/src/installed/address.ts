/**
 * Remembers which calendar the installed app should open. The icon of the app always opens the
 * fixed address in the manifest, which names no calendar. So we remember the address of the last
 * visit, but not the days that it showed.
 */
import { placeIn, withPlace } from '../stores/address-place.js';
import { withStorage } from '../stores/browser-storage.js';

const KEY = 'oxbow-calendar.address';
/** The parameter in the manifest's `start_url`. It shows that the page was opened from the icon. */
const FROM_ICON = 'app';

/** The address of the page, or the last remembered one if the app was opened from its icon. */
export function addressOf(page: URL, store: () => Storage): URL {
  const remembered = withStorage(store, (kept) => kept.getItem(KEY));
  if (!page.searchParams.has(FROM_ICON) || page.searchParams.has('space') || !remembered) {
    withStorage(store, (kept) => kept.setItem(KEY, withPlace(page.href, {}).search));
    return page;
  }
  const address = new URL(page);
  address.search = remembered;
  return withPlace(address.href, placeIn(page.href));
}
