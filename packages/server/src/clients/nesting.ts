/**
 * Finds messages with more nested brackets than any valid message has. `JSON.parse` would take
 * seconds for millions of open brackets, and the server could do nothing else meanwhile. This check
 * is much faster than parsing, because it skips strings.
 */
import { limits } from '@oxbow/sdk/internal';

/**
 * Values in a message may be nested up to `valueDepthMax`. In JSON, one level of such a value can
 * take two levels of brackets, since some types are written with their name. The rest is for the
 * message around the value.
 */
const DEPTH_MAX = 4 * limits.valueDepthMax;
/** Shorter messages are parsed without this check. */
const SHORT_CHARS = 4 * 1024;

const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** The character codes of `[` and `{` differ only in this bit, and so do those of `]` and `}`. */
const BRACE_BIT = 0x20;
const OPENING = 0x7b;
const CLOSING = 0x7d;

export function isTooDeep(frame: string): boolean {
  if (frame.length <= SHORT_CHARS) return false;
  let depth = 0;
  for (let at = 0; at < frame.length; at++) {
    const char = frame.charCodeAt(at);
    if (char === QUOTE) {
      at = endOfString(frame, at);
      if (at < 0) return false;
    } else if ((char | BRACE_BIT) === OPENING) {
      depth += 1;
      if (depth > DEPTH_MAX) return true;
    } else if ((char | BRACE_BIT) === CLOSING) {
      depth -= 1;
    }
  }
  return false;
}

/** Returns the index of the closing quote, or -1 if there is none. */
function endOfString(frame: string, start: number): number {
  let end = frame.indexOf('"', start + 1);
  while (end > 0 && isEscaped(frame, end)) end = frame.indexOf('"', end + 1);
  return end;
}

function isEscaped(frame: string, at: number): boolean {
  let first = at;
  while (frame.charCodeAt(first - 1) === BACKSLASH) first -= 1;
  return (at - first) % 2 === 1;
}
