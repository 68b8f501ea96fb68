/**
 * Finds the room that the location of an event names. A location often says more than the name, as
 * in "Harbour; Microsoft Teams Meeting" or "HQ-2-Harbour (6) [Screen]", and a name can contain the
 * same separators. So a location can fit several rooms, and only the user knows which is meant.
 */
import type { Room } from '../shapes.js';

export type Match =
  | { readonly kind: 'none' }
  | { readonly kind: 'sure'; readonly room: Room }
  | { readonly kind: 'unsure'; readonly rooms: readonly Room[] };

const SEPARATOR = '[-,;|(\\n]';

/** Pasted text may contain unusual blanks, so each of them becomes an ordinary space. */
const plain = (text: string): string => text.trim().replace(/[^\S\n]/g, ' ').toLowerCase();

/** True if the name stands between separators or the ends of the text, and `next` follows it. */
function hasName(text: string, { name }: Room, next = ` *(?:$|${SEPARATOR})`): boolean {
  const wanted = plain(name);
  if (!text.includes(wanted)) return false;
  const literal = wanted.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');
  return new RegExp(`(?:^|${SEPARATOR}) *${literal}${next}`).test(text);
}

export function matchOf(location: string, rooms: readonly Room[]): Match {
  const text = plain(location);
  const exact = rooms.filter(({ name }) => plain(name) === text.replaceAll('\n', ' '));
  const fitting = exact.length > 0 ? exact : rooms.filter((room) => hasName(text, room));
  const [room, another] = fitting;
  if (room === undefined) return { kind: 'none' };
  // "Harbour-3" may be a room that this calendar doesn't have.
  const isCutShort = hasName(text, room, '-\\S');
  if (another !== undefined || isCutShort) return { kind: 'unsure', rooms: fitting };
  return { kind: 'sure', room };
}
