/**
 * Where a page notes that it has a store (store-witness.ts): in `localStorage`, and in a cookie.
 * Firefox and Safari evict all storage of a site at once, `localStorage` with IndexedDB, but no
 * cookies. Browsers send cookies to the page's server with each request. So the cookie exists only
 * while some update is unsynced, which is mostly while the user is offline, or has a conflict.
 */
export type WitnessPlace = Pick<globalThis.Storage, 'getItem' | 'setItem' | 'removeItem'>;

/** The maximum length of the cookie. Servers refuse requests whose headers are long. */
const COOKIE_UNITS_MAX = 1_000;
const YEAR_S = 31_536_000;

/** Node has no `window`, and prints a warning if a program reads its global `localStorage`. */
export const besideTheStore: WitnessPlace = {
  getItem: (key) => window.localStorage.getItem(key) ?? readCookie(cookieName(key)),
  setItem: (key, value) => {
    window.localStorage.setItem(key, value);
    writeCookie(cookieName(key), value);
  },
  removeItem: (key) => {
    window.localStorage.removeItem(key);
    writeCookie(cookieName(key), '[]');
  },
};

/**
 * The port is part of the name. Pages on different ports of a host have different stores, but share
 * their cookies.
 */
const cookieName = (key: string): string => encodeURIComponent(`${key}:${location.port}`);

function readCookie(name: string): string | null {
  const pair = document.cookie.split('; ').find((cookie) => cookie.startsWith(`${name}=`));
  return pair === undefined ? null : decodeURIComponent(pair.slice(name.length + 1));
}

/**
 * `value`: names of spaces as JSON. Names that do not fit are left out. If there are no names, the
 * cookie is removed. The other notes are not lists of names, so they get no cookie either.
 */
function writeCookie(name: string, value: string): void {
  const list: unknown = JSON.parse(value);
  const names = Array.isArray(list) ? list.filter((space) => space !== '') : [];
  let text = '';
  for (let count = 1; count <= names.length; count++) {
    const longer = encodeURIComponent(JSON.stringify(names.slice(0, count)));
    if (longer.length > COOKIE_UNITS_MAX) break;
    text = longer;
  }
  const age = text === '' ? 0 : YEAR_S;
  const secure = location.protocol === 'https:' ? ';secure' : '';
  document.cookie = `${name}=${text};path=/;max-age=${age};samesite=strict${secure}`;
}
