/**
 * Reads the file .env. Node's parser drops whatever it doesn't understand, so a misspelt DATA would
 * open an empty calendar, and a list with quotes around each entry would lose all but the first.
 */
import { parseEnv } from 'node:util';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { SETTING_NAMES, type Environment } from './settings.js';

/** A name, a value that is either quoted as a whole or has no `#`, and perhaps a comment. */
const ASSIGNMENT =
  /^(?:export )?(?<name>\w+)\s*=(?:\s*"[^"]*"|\s*'[^']*'|(?!\s*["'`])[^#]*)(?:\s+#.*)?$/;

/** The `oxbow` command may read the same file, and its variables begin with `OXBOW_`. */
const isKnown = (name: string): boolean =>
  name.startsWith('OXBOW_') || SETTING_NAMES.some((known) => known === name);

/** Throws an error that lists the faulty lines, only by number because they may have a secret. */
export function readEnvFile(bytes: Uint8Array): Environment {
  const assignments = new Map<string, string>();
  const problems: string[] = [];
  // Windows PowerShell saves a file as UTF-16, and some editors add a byte order mark.
  const text = legacyHookDecode(bytes);
  for (const [index, untrimmed] of text.split(/\r\n?|\n/).entries()) {
    const line = untrimmed.trim();
    if (line === '' || line.startsWith('#')) continue;
    const name = ASSIGNMENT.exec(line)?.groups?.['name'];
    const place = `Line ${index + 1}`;
    if (name === undefined) {
      problems.push(`${place} cannot be read. Write NAME=value, or NAME="value" with one pair of quotes around the whole value, which it needs if it has a #.`);
    } else if (!isKnown(name)) {
      problems.push(`${place} has an unknown name. The settings are ${SETTING_NAMES.join(', ')}.`);
    } else if (assignments.has(name)) {
      problems.push(`${place} sets ${name} a second time. Keep one of the two lines.`);
    } else {
      assignments.set(name, line);
    }
  }
  if (problems.length > 0) throw new Error(`Correct the file .env:\n  ${problems.join('\n  ')}`);
  return parseEnv([...assignments.values()].join('\n'));
}
