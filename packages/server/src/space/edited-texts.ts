/**
 * Finds the ids of files that a commit completes in shared texts. One keystroke can do that, in a
 * row far behind the one in which the id begins, and rows name only their successors. To avoid
 * reading a whole text for each keystroke, we keep the backward links of the texts that are edited.
 */
import {
  keyText, mayBeInsideId, OxbowError, textIdReader, textLinkOf, type Effect, type FileId,
  type KeyText, type Tables, type TextLink,
} from '@oxbow/sdk/internal';

export class EditedTexts {
  readonly #tables: Tables;
  /** For each text, by its table and prefix: the key of the row before each row. */
  readonly #previous = new Map<string, Map<string, string>>();

  constructor(tables: Tables) {
    this.#tables = tables;
  }

  /** The ids that the texts would show in and around the rows that these effects write. */
  idsAfter(effects: readonly Effect[]): FileId[] {
    const byTable = new Map<string, Map<string, TextLink>>();
    for (const { table, row } of effects) {
      const link = textLinkOf(row);
      if (link === undefined) continue;
      byTable.set(table, (byTable.get(table) ?? new Map<string, TextLink>()).set(link.id, link));
    }
    return [...byTable].flatMap(([table, links]) => {
      for (const link of [...links.values()]) this.#addRowsBefore(table, link, links);
      const idsFrom = textIdReader((key) => links.get(key) ?? textLinkIn(this.#tables, table, key));
      return [...links.values()].flatMap(idsFrom);
    });
  }

  /** Call this before the row is changed. */
  change({ table, key, row }: Effect): void {
    if (this.#previous.size === 0) return;
    const [old, link] = [textLinkOf(this.#tables.row(table, key)), textLinkOf(row)];
    const text = `${table} ${(link ?? old)?.prefix}`;
    const previous = this.#previous.get(text);
    if (link === undefined) this.#previous.delete(text);
    if (old?.next !== undefined && previous?.get(old.next) === old.id) previous.delete(old.next);
    if (link?.next !== undefined) previous?.set(link.next, link.id);
  }

  /** Frees the memory. The links are read again when they are needed. */
  forget(): void {
    if (this.#previous.size > 0) this.#previous.clear();
  }

  /** Goes back to the row in which an id would have to begin if it reached into `written`. */
  #addRowsBefore(table: string, written: TextLink, links: Map<string, TextLink>): void {
    for (let link = written, chars = link.shown.slice(0, 1); mayBeInsideId(chars);) {
      const key = this.#previousIn(table, link.prefix).get(link.id);
      const before = key === undefined ? undefined : textLinkIn(this.#tables, table, key);
      if (before === undefined || links.has(before.id)) return;
      links.set(before.id, link = before);
      chars = before.shown + chars;
    }
  }

  #previousIn(table: string, prefix: string): ReadonlyMap<string, string> {
    const known = this.#previous.get(`${table} ${prefix}`);
    if (known !== undefined) return known;
    const previous = new Map<string, string>();
    const from = keyOf(prefix);
    if (from === undefined) return previous;
    for (const { row } of this.#tables.scan(table, '', { from, to: undefined }, false)) {
      const link = textLinkOf(row);
      if (link?.prefix !== prefix) break;
      if (link.next !== undefined) previous.set(link.next, link.id);
    }
    if (previous.size > 0) this.#previous.set(`${table} ${prefix}`, previous);
    return previous;
  }
}

export function textLinkIn(tables: Tables, table: string, id: string): TextLink | undefined {
  const key = keyOf(id);
  return key === undefined ? undefined : textLinkOf(tables.row(table, key));
}

/** A row that only looks like one of a text may name something that is too long to be a key. */
function keyOf(id: string): KeyText | undefined {
  try {
    return keyText(id);
  } catch (error) {
    if (error instanceof OxbowError) return undefined;
    throw error;
  }
}
