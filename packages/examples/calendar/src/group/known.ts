/**
 * Remembers the calendars without a server that this browser has. No server could list them, so a
 * user who has lost the address finds them only here.
 */
import * as z from 'zod';
import { withStorage } from '../stores/browser-storage.js';

const Known = z.object({
  /** A random name, so that the calendar meets no other one when it moves to a server. */
  space: z.string(),
  title: z.string(),
  me: z.string(),
  /** The URLs of the server to which this device has moved. */
  servers: z.array(z.string()).optional(),
  isRemoved: z.boolean().optional(),
});
export type Known = z.infer<typeof Known>;

const PREFIX = 'oxbow-calendar.group ';

const attempt = <T>(use: (kept: Storage) => T): T | undefined =>
  withStorage(() => localStorage, use);

export function knownAt(space: string): Known | undefined {
  const text = attempt((kept) => kept.getItem(PREFIX + space));
  return text ? Known.safeParse(JSON.parse(text)).data : undefined;
}

export const allKnown = (): readonly Known[] =>
  (attempt((kept) => Object.keys(kept)) ?? [])
    .flatMap((key) => (key.startsWith(PREFIX) ? knownAt(key.slice(PREFIX.length)) ?? [] : []))
    .sort((a, b) => a.title.localeCompare(b.title));

export const remember = (known: Known): void =>
  attempt((kept) => kept.setItem(PREFIX + known.space, JSON.stringify(known)));

export const forget = (space: string): void => attempt((kept) => kept.removeItem(PREFIX + space));

/** Calls `fn` when another tab has changed what is known about this calendar. */
export function watchKnown(space: string, fn: () => void): () => void {
  const onStorage = ({ key }: StorageEvent): void => {
    if (key === PREFIX + space) fn();
  };
  addEventListener('storage', onStorage);
  return () => removeEventListener('storage', onStorage);
}

export const linkTo = ({ space, title }: Pick<Known, 'space' | 'title'>): string =>
  `?${new URLSearchParams({ group: title, space }).toString()}`;
