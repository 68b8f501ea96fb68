/** Describes why an app cannot be served, for a terminal and for Vite's overlay. */
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import type { BuildFailure } from 'esbuild';
import { SAVE_AS_UTF8 } from './app-module.js';

export interface Mistake {
  readonly message: string;
  /** Lines count from 1, and columns from 0. */
  readonly place?: { readonly file: string; readonly line: number; readonly column: number };
  /** The line of source text with a mark below it, or the calls that led to the error. */
  readonly detail?: string;
}

/** A failed build is repeated, because a missing file or package may have been added. */
export const REBUILD_MS = 1_000;

export const isBuildFailure = (error: unknown): error is BuildFailure =>
  error instanceof Error && 'errors' in error && 'warnings' in error;

export function mistakeOf(error: unknown): Mistake {
  if (!(error instanceof OxbowError)) return { message: errorMessage(error), ...traceOf(error) };
  const message = `${error.message}\ncode: ${error.code} (docs/errors.md)`;
  const { cause } = error;
  if (!isBuildFailure(cause)) return { message, ...(error.code === 'app-invalid' && traceOf(cause)) };
  const location = cause.errors[0]?.location;
  if (location === undefined || location === null) return { message };
  const { file, line, column, lineText } = location;
  // Neither byte of the byte order mark of UTF-16 is valid in UTF-8.
  const isUtf16 = line === 1 && lineText.startsWith('\uFFFD\uFFFD');
  const detail = isUtf16 ? SAVE_AS_UTF8 : `${lineText}\n${' '.repeat(column)}^`;
  return { message, place: { file, line, column }, detail };
}

/** The calls below Node's loader of modules are Oxbow's own. */
const BELOW_LOADER = /\n\s+at [^\n]*node:internal\/modules\/esm\/.*/su;

const traceOf = (error: unknown): Pick<Mistake, 'detail'> => ({
  detail: (error instanceof Error ? error.stack ?? '' : '').replace(BELOW_LOADER, '').split('\n')
    .filter((line) => /^\s+at /u.test(line) && !/[( ]node:/u.test(line)).join('\n'),
});

export function textOf({ message, place, detail = '' }: Mistake): string {
  const where = place === undefined ? '' : `${place.file}:${place.line}:${place.column + 1}`;
  return [message, where, detail].filter((part) => part !== '').join('\n');
}
