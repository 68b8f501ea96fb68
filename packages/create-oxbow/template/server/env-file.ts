/**
 * Reads the file .env. Node's parser alone skips whatever it doesn't understand, so a mistake in
 * the line with DATA would start the app with an empty folder somewhere else.
 */
import { parseEnv } from 'node:util';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';

const BLANKS = /[^\S\n]*/.source;
const QUOTED = /"[^"]*"|'[^']*'|`[^`]*`/.source;
/** Programs disagree on whether a # right behind a value begins a comment. */
const BARE = /(?![^\S\n]*["'`])[^#\n]*?(?=\n|[^\S\n]+#)/.source;
const SETTING = `(?:export )?${BLANKS}(?<name>[\\w.-]+)${BLANKS}=${BLANKS}(?<value>${QUOTED}|${BARE})`;
const LINE = `${BLANKS}(?:${SETTING})?${BLANKS}(?:#[^\\n]*)?\\n`;

/** An error names a line only by its number, because it may contain a secret. */
export function readEnvFile(bytes: Uint8Array): NodeJS.Dict<string> {
  // This follows the byte order mark, which some editors and Windows PowerShell write.
  const text = `${legacyHookDecode(bytes).replace(/\r\n?/g, '\n')}\n`;
  const settings = {};
  const lines = new RegExp(LINE, 'y');
  while (lines.lastIndex < text.length) {
    const number = text.slice(0, lines.lastIndex).split('\n').length;
    const line = lines.exec(text);
    const { name, value = '' } = line?.groups ?? {};
    if (line === null || value.includes('\uFFFD')) {
      throw new Error(
        `Line ${number} cannot be read. Save the file as UTF-8, and write NAME=value. If the ` +
          'value contains a # or begins with a quote, put one pair of quotes around all of it.',
      );
    }
    if (name !== undefined) Object.assign(settings, parseEnv(`${name}=${value}`));
  }
  return settings;
}
