/** What an app puts into its definition for shared text, and how its rules read a text. */
import { reject, Rejection } from '../../../model/index.js';
import type {
  CheckTx, MergeContext, MutationContext, MutationDefinition, MutationOf, MutationOptions,
  NoIndexes, ReadTx, TableOf, TableReadTx, TableTx, Tx,
} from '../../../model/index.js';
import { table } from '../../../model/define/table.js';
import type { ServerRulesOf } from '../../../model/define/inference.js';
import { OxbowError } from '../../../protocol/index.js';
import { mustKnowOptions } from '../../../protocol/data/known-options.js';
import { applyOperation, firstRows, fits, type InitialText } from './apply.js';
import { editSchema, type EditSchema, type TextEdit } from './edit.js';
import { bunchOf, HEAD, idAt, isMarker, offsetOf, plainOf, prefixOf, sizeOf } from './rows.js';
import type { Piece, Run, TextContent, TextRow, TextRows } from './rows.js';

/** The type of a table that {@link textTable} defines. */
export type TextTable = TableOf<TextRow, TextRow, 'id', NoIndexes>;
type Reading = TableReadTx<TextRow, 'id', NoIndexes>;
type Writing = TableTx<TextRow, TextRow, 'id', NoIndexes>;

/** A table for any number of texts. Only `textMutation` and `deleteText` may write its rows. */
export const textTable = (): TextTable => table<TextRow>()({ key: 'id' });

/** The options of {@link textMutation}. `T` is the type of the app's tables. */
export interface TextOptions<T> {
  /** The name of a `textTable`. */
  readonly table: { [N in keyof T]: T[N] extends TextTable ? N : never }[keyof T] & string;
  /** Whether the text with this id takes edits. `false` rejects them with `forbidden`. */
  readonly allow: (tx: CheckTx<T>, id: string, context: MutationContext) => boolean | Rejection;
  /** The other spaces that `allow` and the `server` rules read through `tx.in(space)`. */
  readonly spaces?: (id: string, context: MutationContext) => readonly string[];
  /**
   * The content before the first edit, such as a template, or a field that the app has used so far.
   * If it changes, waiting edits of the former content are rejected with `text-initial-changed`.
   */
  readonly initial?: (tx: ReadTx<T>, id: string) => InitialText | undefined;
  /** There is no `check`, because an edit that fails a check is merged. */
  readonly server?: Omit<ServerRulesOf<T, EditSchema>, 'check'>;
}

/** A mutation that `textMutation` has made. An editor needs its options. */
export interface TextDefinition extends MutationDefinition {
  readonly text?: {
    readonly table: string;
    readonly initial?: (tx: unknown, id: string) => InitialText | undefined;
  };
}

/**
 * Defines the mutation that edits the texts in a table. You call it through `openText`. If the
 * author typed into a passage that someone else has deleted, their words are kept and the outcome
 * is `merged`.
 *
 * @example
 * ```ts
 * const tables = { note: table({ schema: Note, key: 'id' }), body: textTable() };
 *
 * const write = textMutation<typeof tables>()({
 *   table: 'body',
 *   allow: (tx, id) => tx.note.get(id)?.isSigned === false || reject('signed'),
 * });
 * ```
 */
export function textMutation<T>(): (options: TextOptions<T>) => MutationOf<T, EditSchema> {
  return (text) => {
    const { table: name, allow, spaces, initial, server } = text;
    if (typeof name !== 'string' || typeof allow !== 'function' || 'check' in (server ?? {})) {
      throw new OxbowError('bad-app', 'textMutation takes `table` and `allow`, and no `server.check`.');
    }
    mustKnowOptions('textMutation', text, {
      table: true, allow: true, spaces: true, initial: true, server: { authorize: true,
      after: true },
    }, 'bad-app');
    const refusal = (
      tx: CheckTx<T>, id: string, context: MutationContext,
    ): Rejection | undefined => {
      const verdict = allow(tx, id, context);
      if (verdict === true) return undefined;
      return verdict instanceof Rejection ? verdict : reject('forbidden');
    };
    const apply = (tx: Tx<T>, edit: TextEdit): Rejection | undefined => {
      const { text: id, ops } = edit;
      const rows = rowsIn(Object(tx)[name], id);
      const head = rows.get(HEAD);
      if (head?.isDeleted === true) return reject('text-deleted');
      if (head === undefined) {
        // reason: a transaction that writes can also read.
        firstRows(rows.prefix, initial?.(tx as ReadTx<T>, id) ?? '').forEach(rows.put);
      }
      // Any initial content has the same ids, so in another one they would name other words.
      const stored = (head ?? rows.get(HEAD))?.initial;
      if (edit.initial !== undefined && stored !== undefined && edit.initial !== stored) {
        return reject('text-initial-changed');
      }
      for (const op of ops) {
        const rejection = applyOperation(rows, op);
        if (rejection !== undefined) return rejection;
      }
      return undefined;
    };
    const fitsText = (tx: unknown, { text: id, ops }: TextEdit): boolean =>
      fits(rowsIn(Object(tx)[name], id), ops);
    const options = {
      text, server, args: editSchema(), apply,
      spaces: spaces && ((edit: TextEdit, context: MutationContext) => spaces(edit.text, context)),
      check: (tx: CheckTx<T>, edit: TextEdit, context: MutationContext) =>
        refusal(tx, edit.text, context) ?? fitsText(tx, edit),
      // If the edit fits, a constraint has refused it.
      merge: (tx: Tx<T> & CheckTx<T>, edit: TextEdit, context: MergeContext) =>
        refusal(tx, edit.text, context)
          ?? (fitsText(tx, edit) ? context.rejection : apply(tx, edit)),
    };
    // reason: `Tx<T>` is the `tx` of these tables, which the compiler cannot see while `T` is open.
    return () => options as unknown as MutationOptions<T, EditSchema>;
  };
}

function rowsIn(rows: Writing, text: string): TextRows {
  const prefix = prefixOf(text);
  return {
    prefix,
    get: (id) => rows.get(prefix + id),
    last: (id) => rows.scan().between([`${prefix}${bunchOf(id)}/`], [`${prefix}${id}!`]).reverse().first(),
    put: (row) => rows.put(row, { overwrite: true }),
  };
}

/**
 * Returns the content of a text with its blocks and marks, or undefined if the text was never
 * edited or is deleted. Call it in a query or a mutation, and note that it reads all of the text's
 * rows. Pass the result to `docOf` to render it, or keep it as a version for `SharedText.restore`.
 */
export function contentOf(rows: Reading, id: string): TextContent | undefined {
  const prefix = prefixOf(id);
  const byKey = new Map(rows.scan().startsWith(prefix).all().map((row) => [row.id, row]));
  let row = byKey.get(prefix);
  if (row === undefined || row.isDeleted === true) return undefined;
  const runs: Run[] = [];
  // Each row is used once, so that damaged rows cause no endless loop.
  for (; row !== undefined && byKey.delete(row.id); row = byKey.get(`${prefix}${row.next}`)) {
    const { parts, marks } = row;
    const bunch = bunchOf(row.id.slice(prefix.length));
    let offset = offsetOf(row.id);
    for (const piece of parts) {
      if (typeof piece !== 'number') runs.push({ id: idAt(bunch, offset), piece, ...(marks && { marks }) });
      offset += sizeOf(piece);
    }
  }
  return runs;
}

/**
 * Returns a text as a plain string, with one line for each block of rich text, or undefined if the
 * text was never edited or is deleted. Call it in a query or a mutation, and note that it reads all
 * of the text's rows.
 */
export function textOf(rows: Reading, id: string): string | undefined {
  return contentOf(rows, id)?.map(({ piece }, at) => {
    if (typeof piece === 'string') return piece;
    if (isMarker(piece)) return at === 0 ? '' : plainOf(piece);
    return /break/i.test(piece.inline.type) ? '\n' : ' ';
  }).join('');
}

/** Half of what one update may write. */
const DELETED_ROWS_MAX = 5_000;

/**
 * Deletes a text. Call it in a mutation. Because one update can only write so many rows, it returns
 * false if some are left. The text then appears empty and accepts no edits, and you should call
 * this again in further updates. To delete several texts in one update, or to stay within the
 * limits of `transact`, lower `rowsMax` from its default of 5,000.
 */
export function deleteText(rows: Writing, id: string, rowsMax = DELETED_ROWS_MAX): boolean {
  const most = Math.max(rowsMax, 1);
  const prefix = prefixOf(id);
  const found = rows.scan().startsWith(prefix).limit(most + 1).all();
  for (const row of found) rows.delete(row.id);
  if (found.length <= most) return true;
  rows.put({ id: prefix, parts: [], next: null, isDeleted: true }, { overwrite: true });
  return false;
}

/** Turns each line into a paragraph of a rich text, for `initial`. */
export const paragraphsOf = (text: string): Piece[] =>
  text.split(/\r\n?|\n/).flatMap((line) => [{ block: [{ type: 'paragraph' }], keep: 0 }, line]);
