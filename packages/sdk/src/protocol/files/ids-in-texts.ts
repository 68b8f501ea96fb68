/**
 * Finds the ids of files in shared texts. An id is longer than a row of a text, so a search of
 * single rows never sees it. Each row names the next one (features/text/machine/rows.ts), and we
 * follow these links from each row that ends with the beginning of an id.
 *
 * Such rows are recognised by their form, because commands read them without the app.
 */
import { fileIdsIn, type FileId } from './file-id.js';

/** What matters here of a row of a text. */
export interface TextLink {
  /** The key of the row. */
  readonly id: string;
  /** The start of the keys of all rows of its text. */
  readonly prefix: string;
  /** The visible characters, with a line feed for each block marker and inline node. */
  readonly shown: string;
  /** The key of the next row. */
  readonly next: string | undefined;
}

/** Returns undefined if the value is not a row of a text. */
export function textLinkOf(row: unknown): TextLink | undefined {
  const { id, parts, next }: Record<string, unknown> = Object(row);
  if (!Array.isArray(parts) || typeof id !== 'string') return undefined;
  const prefix = id.slice(0, id.indexOf('/') + 1);
  if (prefix === '' || (next !== null && typeof next !== 'string')) return undefined;
  let shown = '';
  for (const part of parts) {
    if (typeof part !== 'number') shown += typeof part === 'string' ? part : '\n';
  }
  return { id, prefix, shown, next: next === null ? undefined : prefix + next };
}

const SCHEME = 'oxfile:';
const UNFINISHED = /^oxfile:\d{1,15}(?::[0-9a-f]{0,63})?$/;
const INNER = /^[0-9a-fxil:]{0,86}$/;

/** True if an id could have these characters somewhere behind its first one. */
export const mayBeInsideId = (chars: string): boolean => INNER.test(chars);

/**
 * Returns a function that gives the ids which begin in a row. Call it at most once for each row of
 * a table. It follows no link twice, so even damaged rows with loops take only linear time.
 */
export function textIdReader(
  linkAt: (key: string) => TextLink | undefined,
): (link: TextLink | undefined) => readonly FileId[] {
  const followed = new Set<string>();
  return (link) => {
    // Only the first character of an id is an `o`.
    const start = link?.shown.lastIndexOf('o') ?? -1;
    if (link === undefined || start < 0) return [];
    let { next } = link;
    let chars = link.shown.slice(start);
    while (SCHEME.startsWith(chars) || UNFINISHED.test(chars)) {
      if (next === undefined || followed.has(next)) break;
      followed.add(next);
      const following = linkAt(next);
      chars += following?.shown ?? '';
      next = following?.next;
    }
    return fileIdsIn(chars);
  };
}

/** Finds the ids in texts whose rows come one by one, in any order. */
export class IdsInTexts {
  readonly #tables = new Map<string, Map<string, TextLink>>();

  /** Ignores a row that does not belong to a text. */
  add(table: string, row: unknown): void {
    const link = textLinkOf(row);
    if (link === undefined) return;
    const links = this.#tables.get(table) ?? new Map<string, TextLink>();
    this.#tables.set(table, links.set(link.id, link));
  }

  /** Each id with the row in which it begins. */
  *found(): Generator<{ readonly id: FileId; readonly table: string; readonly key: string }> {
    for (const [table, links] of this.#tables) {
      const idsFrom = textIdReader((key) => links.get(key));
      for (const [key, link] of links) for (const id of idsFrom(link)) yield { id, table, key };
    }
  }

  ids(): FileId[] {
    return Array.from(this.found(), ({ id }) => id);
  }
}
