/**
 * Makes text safe for a terminal. Users choose their names and the contents of their rows. A
 * terminal obeys the control characters in such text, and U+202E shows the rest of a line
 * backwards. `JSON.stringify` escapes only the characters below U+0020.
 */

const UNSAFE = /(?!\n)[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/**
 * Writes these characters as `\u009b`, and keeps line feeds. JSON still means the same afterwards,
 * because it has them only in strings.
 */
export const printable = (text: string): string =>
  text.replace(UNSAFE, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** A path for a command that the user will paste into a shell. */
export function shellWord(path: string): string {
  if (/^[\w./-]+$/u.test(path)) return path;
  return process.platform === 'win32' ? `"${path}"` : `'${path.replaceAll("'", "'\\''")}'`;
}
