/**
 * Reads the files that operators write: secrets, keys, certificates and JSON. All of them pass
 * through here, because editors and shells save the same text as different bytes. For example, `>`
 * of Windows PowerShell 5 writes UTF-16. A file may hold secrets, so an error names the line and
 * never quotes it. The path `env:NAME` stands for an environment variable, because that is where
 * hosting services put secrets.
 */
import { isUtf8 } from 'node:buffer';
import { readFileSync, statSync } from 'node:fs';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';

export interface SettingsFile {
  readonly path: string;
  /** What the file is for, as in "the JWT secret file". */
  readonly what: string;
}

/** A larger file was named by mistake, such as a backup. */
const BYTES_MAX = 16 * 1024 * 1024;

export function unusable({ path, what }: SettingsFile, why: string, line?: number): OxbowError {
  const place = line === undefined ? '' : `, line ${line}`;
  return new OxbowError('config-invalid', `Cannot use the ${what} file '${path}'${place}: ${why}`);
}

/** The number of the line in which `text` ends. */
export const lastLineOf = (text: string): number => text.split(/\r\n?|\n/).length;

/**
 * Reads UTF-8, or UTF-16 with a byte order mark. Other encodings are refused, because a wrong guess
 * would change names and secrets without a word. Errors: `config-invalid`.
 */
export function readText(file: SettingsFile): string {
  const { text, badAt } = decoded(file);
  if (badAt === undefined) return text;
  throw unusable(file, 'this is not UTF-8 text. Save the file as UTF-8.', lastLineOf(text.slice(0, badAt)));
}

/** Reads a secret without the blanks and line ends around it. Errors: `config-invalid`. */
export const readSecret = (path: string, what: string): string => readText({ path, what }).trim();

/**
 * Like `readSecret`, but the file may also hold random bytes. Only Oxbow reads this secret, so it
 * is enough that all nodes read it alike. Errors: `config-invalid`.
 */
export const readClusterSecret = (path: string): string =>
  decoded({ path, what: 'cluster secret' }).text.trim();

/**
 * Returns the PEM blocks of a file (RFC 7468) in their strict form. OpenSSL skips a block that is
 * indented or follows a byte order mark, so an authority in a joined file would be missing without
 * a word. Text between the blocks may have any encoding. Errors: `config-invalid`.
 */
export function readPem(path: string, what: string): string {
  const file = { path, what };
  const { text } = decoded(file);
  const blocks = [...text.matchAll(/-----BEGIN ([A-Z0-9 ]+)-----/g)].map((begin) => {
    const end = `-----END ${begin[1]}-----`;
    const from = begin.index + begin[0].length;
    const to = text.indexOf('-----', from);
    const body = text.slice(from, to).replace(/\s+/g, '');
    if (text.startsWith(end, to) && /^[A-Za-z0-9+/]+=*$/.test(body)) {
      return `${begin[0]}\n${body.replace(/.{1,64}/g, '$&\n')}${end}\n`;
    }
    const why = body.includes('ENCRYPTED')
      ? 'this key has a passphrase. Save it without one.'
      : 'this PEM block is cut off or damaged. Copy it again, from BEGIN to END.';
    throw unusable(file, why, lastLineOf(text.slice(0, begin.index)));
  });
  if (blocks.length > 0) return blocks.join('');
  throw unusable(file, 'it has no line `-----BEGIN …-----`. Save it as PEM, in UTF-8.');
}

/**
 * A text that changes when the file changes. It contains the size, because a half-written file and
 * the complete one may have the same modification time.
 */
export function stampOf(path: string): string {
  try {
    const { mtimeMs, ctimeMs, size } = statSync(path);
    return `${mtimeMs} ${ctimeMs} ${size}`;
  } catch (error) {
    // The stamp changes, so the caller reads the file and reports the error then.
    return errorMessage(error);
  }
}

/** `badAt`: the first character that shows that the file is in another encoding, or is no text. */
function decoded(file: SettingsFile): { readonly text: string; readonly badAt?: number } {
  const bytes = bytesOf(file);
  // This follows the byte order mark, and puts U+FFFD in place of bytes that it cannot read.
  const text = legacyHookDecode(bytes);
  const badAt = text.search(isUtf8(bytes) ? /\0/ : /[\0\uFFFD]/);
  return badAt < 0 ? { text } : { text, badAt };
}

function bytesOf(file: SettingsFile): Buffer {
  const variable = /^env:(.+)$/su.exec(file.path)?.[1];
  if (variable !== undefined) {
    const text = process.env[variable];
    if (text) return Buffer.from(text);
    // The shell turns `env:$NAME` into the secret itself, which must not reach a log.
    if (!/^[A-Z_][A-Z\d_]{0,30}$/u.test(variable)) {
      throw unusable({ ...file, path: 'env:…' }, 'there is no such environment variable. Write its name without a $.');
    }
    throw unusable(file, `the environment variable ${variable} is empty or missing. Set it.`);
  }
  try {
    if (statSync(file.path).size <= BYTES_MAX) return readFileSync(file.path);
  } catch (cause) {
    const message = `Cannot read the ${file.what} file '${file.path}': ${errorMessage(cause)}.`;
    throw new OxbowError('config-invalid', message, { cause });
  }
  throw unusable(file, `it has more than ${BYTES_MAX} bytes. Is it the right file?`);
}
