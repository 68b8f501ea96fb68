/** A form names its mutations and fields, which is how it recognizes its own refused typing. */
import type { AppDefinition, ArgsOf, MutationName, ReadTx } from '../../model/index.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import type { FormShape } from './machine/typing.js';

/**
 * The result of {@link defineForm}. `Row` is what it reads, and `Values` has the fields that it
 * writes.
 */
export interface Form<A extends AppDefinition, Row, Values> extends FormShape {
  /** The app whose mutations the form calls. */
  readonly app: A;
  /** The fields that the user can change in this form. */
  readonly fields: readonly (keyof Values & string)[];
  /** Reads the row with this ID. */
  readonly row: (tx: ReadTx<A>, id: string) => Row | undefined;
}

/** The names of the mutations of `A` whose arguments have at least the properties of `Shape`. */
export type MutationTaking<A, Shape> = {
  [Name in MutationName<A>]: ArgsOf<A, Name> extends Shape ? Name : never;
}[MutationName<A>];

/** The fields that both of a form's mutations take, or its only one. */
export type FormFields<A, Edit extends MutationName<A>, Create extends MutationName<A>> =
  [Edit] extends [never] ? Omit<ArgsOf<A, Create>, 'id'>
    : ArgsOf<A, Edit> extends { to: infer To }
      ? ([Create] extends [never] ? To : Pick<To, keyof To & keyof ArgsOf<A, Create>>)
      : never;

/**
 * Describes a form for `useDraft` or {@link openDraft}. Call it outside your components, and give
 * it `edit`, `create` or both. Errors: `bad-argument`.
 *
 * @example
 * ```ts
 * const jobForm = defineForm(app, {
 *   name: 'job',
 *   row: (tx, id) => tx.job.get(id),
 *   edit: 'edit',
 *   fields: ['title', 'due'],
 * });
 * ```
 */
export function defineForm<
  A extends AppDefinition,
  Row extends object,
  Field extends keyof FormFields<A, Edit, Create> & string,
  Edit extends MutationName<A> = never,
  Create extends MutationName<A> = never,
>(app: A, options: {
  /** Tells the form from the app's other forms, for example in a URL. */
  readonly name: string;
  /** Reads the row with this ID. It must have the form's fields under the same names. */
  readonly row: (tx: ReadTx<A>, id: string) => Row | undefined;
  /** The mutation that changes the row. It takes `{ id, from, to }`. */
  readonly edit?: Edit & MutationTaking<A, { id: string; from: object; to: object }>;
  /** The mutation that is called while there is no row. It takes `{ id, ...fields }`. */
  readonly create?: Create & MutationTaking<A, { id: string }>;
  /** The fields that the user can change. Give each of them an input. */
  readonly fields: readonly Field[];
}): Form<A, Row, Pick<FormFields<A, Edit, Create>, Field>> {
  mustKnowOptions('defineForm', options, {
    name: true, row: true, edit: true, create: true, fields: true,
  });
  const { name, row, edit, create, fields } = options;
  const mutations = [edit, create].filter((mutation) => mutation !== undefined);
  if (mutations.length === 0 || mutations.some((mutation) => !app.definitions.has(mutation))) {
    const cure = explain("Give it `edit`, `create` or both, with the names of the app's mutations.");
    throw new OxbowError('bad-argument', withCure(`The form '${name}' cannot be saved.`, cure));
  }
  return { app, name, row, edit, create, fields };
}
