// Servers log JSON for machines, but a person is reading the terminal of a demo.
import { readFileSync } from 'node:fs';

const manual = readFileSync(new URL('../docs/reference/log-events.md', import.meta.url), 'utf8');
/** What each event means, without the links of the manual. Not every event has a message. */
const MEANINGS = new Map([...manual.matchAll(/^\| `([\w-]+)` \|[^|]*\| (.*) \|\r?$/gm)].map(([, event, meaning]) =>
  [event, meaning.replace(/ \[How to fix it\].*/, '').replace(/\[([^\]]*)\]\([^)]*\)/g, '$1')]));
/** Users choose some of the logged texts, and a terminal would obey these characters in them. */
const UNSAFE = /[\p{Cc}\p{Bidi_Control}\p{Zl}\p{Zp}]/gu;

/**
 * Turns a line of a server's log into one line of text, and returns any other line as it is.
 * @param {string} line
 * @returns {string}
 */
export function readable(line) {
  if (!/^\{"level":.*\}$/.test(line)) return line;
  const { level, event, message = MEANINGS.get(event), ...fields } = JSON.parse(line);
  const details = Object.entries(fields).filter(([key]) => key !== 'time').map(([key, value]) => `${key} ${textOf(value)}`);
  const text = `${level}: ${event}${details.length > 0 ? ` (${details.join(', ')})` : ''}${message ? `. ${message}` : ''}`;
  return text.replace(UNSAFE, (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/**
 * @param {unknown} value
 * @returns {string}
 */
function textOf(value) {
  if (typeof value !== 'object' || value === null) return String(value);
  if ('stack' in value && 'message' in value) return String(value.message);
  if (Array.isArray(value)) return value.map(textOf).join(' and ');
  return Object.entries(value).map(([key, inner]) => `${key} ${textOf(inner)}`).join(' and ');
}
