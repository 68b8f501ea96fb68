/**
 * Remembers in this browser who used it last, which rooms are hidden, and which users work
 * offline. The page may reload by itself for a new version. If it forgot that the user works
 * offline, it would then send changes that the user wants to hold back. In browsers that store
 * nothing, the calendar works all the same and asks again next time.
 */
import { withStorage } from './browser-storage.js';

const NAME = 'oxbow-calendar.me';
const OFFLINE = 'oxbow-calendar.offline';
const TOGETHER = 'oxbow-calendar.together';

let isRemembering = true;

/** From now on, this page neither reads nor changes what the browser has remembered. */
export function rememberNothing(): void {
  isRemembering = false;
}

const attempt = <T>(use: (kept: Storage) => T): T | undefined =>
  (isRemembering ? withStorage(() => localStorage, use) : undefined);

export const rememberedName = (): string | null => attempt((store) => store.getItem(NAME)) ?? null;
export const rememberName = (name: string): void => attempt((store) => store.setItem(NAME, name));
export const forgetName = (): void => attempt((store) => store.removeItem(NAME));

const offlineKey = (user: string): string => `${OFFLINE} ${user}`;

export const rememberOffline = (user: string, isOffline: boolean): void =>
  attempt((store) => {
    if (isOffline) store.setItem(offlineKey(user), 'yes');
    else store.removeItem(offlineKey(user));
  });

/** Older pages store the choice without a name. It goes to the user who opens the calendar next. */
export const worksOffline = (user: string): boolean => attempt((store) => {
  if (store.getItem(OFFLINE) === 'yes') {
    store.removeItem(OFFLINE);
    rememberOffline(user, true);
    return true;
  }
  return store.getItem(offlineKey(user)) === 'yes';
}) ?? false;

/** Whether this device connects with those of others, to go on together without the server. */
export const staysTogether = (): boolean => attempt((store) => store.getItem(TOGETHER)) === 'yes';
export const rememberStaysTogether = (isSo: boolean): void =>
  attempt((store) => (isSo ? store.setItem(TOGETHER, 'yes') : store.removeItem(TOGETHER)));

const hiddenIn = (space: string): string => `oxbow-calendar.hidden ${space}`;
export const rememberedHidden = (space: string): readonly string[] =>
  attempt((store) => store.getItem(hiddenIn(space)))?.split('\n') ?? [];
/** `hidden` contains room ids. */
export const rememberHidden = (space: string, hidden: ReadonlySet<string>): void =>
  attempt((store) => {
    if (hidden.size === 0) store.removeItem(hiddenIn(space));
    else store.setItem(hiddenIn(space), [...hidden].join('\n'));
  });
