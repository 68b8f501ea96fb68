/**
 * Works out what a form shows. It has three layers: the row, the refused typing that belongs to the
 * form, and what the user has typed since it opened. The upper two hold only the fields that were
 * touched, so the others go on following the row.
 */
import { editOf, isEditOfRow, isObject, valueIn } from './edits.js';

/** What identifies a form, and the changes that were made with it. */
export interface FormShape {
  /** Tells the form from the app's other forms. */
  readonly name: string;
  /** The mutation that takes `{ id, from, to }`. */
  readonly edit: string | undefined;
  /** The mutation that takes `{ id, ...fields }`. */
  readonly create: string | undefined;
  /** The fields that the user can change in this form. */
  readonly fields: readonly string[];
  /** Reads the row with this ID. */
  readonly row: (tx: never, id: string) => unknown;
}

export type Fields = Readonly<Record<string, unknown>>;

/** The touched fields, with what the user saw in them and what they made of that. */
export interface Typing {
  readonly from: Fields;
  readonly to: Fields;
}

export const UNTOUCHED: Typing = { from: {}, to: {} };

/**
 * Returns the typing in a call, if the form can show all of it. A form that took only a part would
 * lose the rest, because saving dismisses the whole conflict.
 */
export function typingIn(
  form: FormShape, call: { readonly name: string; readonly args: unknown },
): (Typing & { readonly id: string }) | undefined {
  const { name, args } = call;
  if (!isObject(args)) return undefined;
  const id = valueIn(args, 'id');
  if (typeof id !== 'string') return undefined;
  let typing: Typing;
  if (name === form.edit && isEditOfRow(args)) typing = args;
  else if (name === form.create) typing = { from: {}, to: withoutId(args) };
  else return undefined;
  const touched = Object.keys(typing.to);
  if (touched.some((field) => !form.fields.includes(field))) return undefined;
  return { id, from: pick(typing.from, touched), to: typing.to };
}

/** True if the row has every value that was typed. */
export const isInRow = ({ to }: Typing, row: unknown): boolean =>
  isObject(row) && Object.keys(editOf(row, to).to).length === 0;

const withoutId = (args: object): Fields =>
  Object.fromEntries(Object.entries(args).filter(([field]) => field !== 'id'));

/** An empty field is null in the result. */
export const pick = (fields: object, names: readonly string[]): Fields =>
  Object.fromEntries(names.map((name) => [name, valueIn(fields, name)]));

/** Each field gets its oldest `from` and its newest `to`. */
export const followedBy = (older: Typing, newer: Typing): Typing =>
  ({ from: { ...newer.from, ...older.from }, to: { ...older.to, ...newer.to } });

export interface Layers {
  readonly row: object | undefined;
  /** Takes the place of the row while there is none. */
  readonly initial: object;
  readonly refused: Typing;
  readonly own: Typing;
}

export interface Shown {
  /** The form's fields as the row has them. */
  readonly current: Fields;
  /** The same, as the user saw them when they began to type. */
  readonly seen: Fields;
  readonly values: Fields;
  /** The fields whose values differ from the row's. */
  readonly changed: readonly string[];
  readonly clashes: readonly string[];
  /** The changed fields whose values come from the refused layer, and don't clash. */
  readonly refused: readonly string[];
}

export function shownBy({ fields }: FormShape, { row, initial, refused, own }: Layers): Shown {
  const current = pick(row ?? initial, fields);
  const seen = { ...current, ...refused.from, ...own.from };
  const values = { ...current, ...refused.to, ...own.to };
  const changed = Object.keys(editOf(current, values).to);
  const overtaken = Object.keys(editOf(current, seen).to);
  const clashes = row === undefined ? [] : changed.filter((field) => overtaken.includes(field));
  const untouched = changed.filter((field) => !Object.hasOwn(own.to, field));
  const marked = row === undefined ? [] : untouched.filter((field) => !clashes.includes(field));
  return { current, seen, values, changed, clashes, refused: marked };
}
