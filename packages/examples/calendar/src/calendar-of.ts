/**
 * Names the space that is the personal calendar of a user. It lists the user's meetings in all
 * teams, so that the server can refuse an invitation if the user is busy.
 */

/**
 * The name of a space may have at most 128 printable ASCII characters. Long names of people are
 * cut, and end with a hash of the whole name.
 */
const NAME_CHARS_MAX = 100;

export function calendarOf(person: string): string {
  const name = encodeURIComponent(person);
  if (name.length <= NAME_CHARS_MAX) return `person/${name}`;
  return `person/${name.slice(0, NAME_CHARS_MAX - 16)}${hashOf(name)}`;
}

/** Two FNV-1a hashes with different start values, together 16 hexadecimal digits. */
export function hashOf(text: string): string {
  return [0x811c9dc5, 0x01000193].map((start) => {
    let hash = start;
    for (const char of text) hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193);
    return (hash >>> 0).toString(16).padStart(8, '0');
  }).join('');
}
