/**
 * Checks the rows of the shared text. The edits are also applied to a plain list with one entry for
 * each character. That list shares no code with the product, and must give the same text.
 */
import type { TextEdit, TextRow } from '@oxbow/sdk/text';
import { prefixOf, type BlockMarker, type Part } from '../../../../packages/sdk/src/features/text/machine/rows.js';
import { FIRST_TEXT, TEXT } from '../clients/app.js';
import { canonical, rowsAfter, Violation, type RowsByTable, type Truth } from './checkers.js';

export interface Char {
  readonly id: string;
  /** Empty if it is deleted. */
  readonly text: string;
  /** Set if the character begins a block. */
  readonly marker?: BlockMarker;
  /** How many deletions of it stand besides the first. */
  readonly drops?: number;
}

const idsFrom = (id: string, count: number): string[] => Array.from({ length: count }, (_, at) =>
  id.slice(0, -3) + (parseInt(id.slice(-3), 36) + at).toString(36).padStart(3, '0'));

export function charsFrom(id: string, parts: readonly Part[]): Char[] {
  const chars = parts.flatMap((part): Omit<Char, 'id'>[] => {
    if (typeof part === 'object') return ['block' in part ? { text: '\n', marker: part } : { text: '\ufffc' }];
    return (typeof part === 'number' ? Array<string>(part).fill('') : [...part]).map((text) => ({ text }));
  });
  return idsFrom(id, chars.length).map((one, at) => ({ id: one, text: '', ...chars[at] }));
}

/** Checks that the chain reaches each row once, and that no id occurs twice. */
export function charsIn({ body = [] }: RowsByTable, text: string, where: string): Char[] | undefined {
  const prefix = prefixOf(text);
  const left = new Map((body as [string, TextRow][]).filter(([key]) => key.startsWith(prefix)));
  if (left.size === 0) return undefined;
  const chars: Char[] = [];
  for (let next: string | null = ''; next !== null;) {
    const row: TextRow | undefined = left.get(prefix + next);
    if (row === undefined) throw new Violation('the chain of a text reaches each row once', `${where}: ${next} is missing`);
    left.delete(row.id);
    const { parts, drops } = row;
    chars.push(...charsFrom(next, parts).map((char) => ({ ...char, ...(drops && { drops }) })));
    next = row.next;
  }
  if (left.size > 0) throw new Violation('the chain of a text reaches each row once', `${where}: not ${[...left.keys()].join()}`);
  if (new Set(chars.map(({ id }) => id)).size < chars.length) throw new Violation('no id of a character occurs twice', where);
  return chars;
}

export function checkText(truth: Truth, space: string): void {
  let chars: Char[] | undefined;
  for (const { csn, body, effects, outcome } of truth.present) {
    if (!effects.some(({ table }) => table === 'body')) continue;
    if (body?.name !== 'write') {
      // An import has written the rows of another history.
      chars = charsIn(rowsAfter(truth.entries.slice(0, csn)), TEXT, space);
      continue;
    }
    const edit = body.args as unknown as TextEdit;
    if (edit.text !== TEXT) continue;
    const isDisplaced = applyEdit(chars ??= charsFrom('0/000', [FIRST_TEXT]), edit);
    if (isDisplaced !== (outcome.kind === 'merged')) {
      throw new Violation('an author is told exactly if the place of an insert is gone', `${space} at ${csn}: ${outcome.kind}`);
    }
  }
  const [meant, stored] = [canonical(chars), canonical(charsIn(rowsAfter(truth.entries), TEXT, space))];
  if (meant === stored) return;
  throw new Violation('a character is visible in its place unless an applied edit has deleted it', `${space}: ${stored} / ${meant}`);
}

/** Returns true if the author has typed behind a character that was not visible before the edit. */
export function applyEdit(chars: Char[], { ops }: TextEdit): boolean {
  const visible = new Set(chars.flatMap(({ id, text }) => (text === '' ? [] : id)));
  const indexOf = (id: string): number => {
    const at = chars.findIndex((char) => char.id === id);
    if (at < 0) throw new Violation('an applied edit names only characters that the text has', id);
    return at;
  };
  let isDisplaced = false;
  for (const op of ops) {
    if ('drop' in op) {
      for (const id of idsFrom(op.id, op.drop)) {
        const { text, drops = 0 } = chars[indexOf(id)] ?? {};
        chars[indexOf(id)] = { id, text: '', ...(text === '' && { drops: drops + 1 }) };
      }
    } else if ('revive' in op) {
      for (const char of charsFrom(op.id, [op.revive])) {
        const { drops = 0 } = chars[indexOf(char.id)] ?? {};
        chars[indexOf(char.id)] = op.isUndo && drops > 0 ? { id: char.id, text: '', ...(drops > 1 && { drops: drops - 1 }) } : char;
        visible.add(char.id);
      }
    } else if ('add' in op) {
      const [added, seen] = [charsFrom(op.id, [op.add]), op.seen ?? op.after];
      isDisplaced ||= seen !== null && !visible.has(seen);
      chars.splice(op.after === null ? 0 : indexOf(op.after) + 1, 0, ...added);
      for (const { id } of added) visible.add(id);
    }
  }
  return isDisplaced;
}
