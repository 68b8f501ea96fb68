/**
 * The state of an open form. Its functions read the present row and typing rather than those of the
 * last render, so that `set` followed by `save` saves the new value.
 */
import type { Conflict } from '../../api/conflict.js';
import type { Space } from '../../api/space.js';
import { sameResult, type AppDefinition, type ReadTx } from '../../model/index.js';
import { invariant, updateKey } from '../../protocol/index.js';
import type { LiveQuery } from '../../replica/space/live.js';
import type { Form } from './define-form.js';
import { notedAs } from './drivers/noted-keys.js';
import { brokenFields, type BrokenCode, type RefusedSave } from './machine/broken-fields.js';
import { isObject, valueIn } from './machine/edits.js';
import { isRepeatable } from './machine/refusal-kinds.js';
import {
  followedBy, pick, shownBy, typingIn, UNTOUCHED, type Fields, type Layers, type Shown, type Typing,
} from './machine/typing.js';
import { tryMutate, type TryResult } from './try-mutate.js';
import { areIdentical, NONE, whileOpen, type Watchable } from './while-open.js';

/** The fields of a form. Any of them can be empty while the user types, and is then null. */
export type DraftValues<Values> = {
  readonly [Field in keyof Values]-?: Exclude<Values[Field], undefined> | null;
};

/** Why the mutation's schema refuses what is in a form. */
export interface FieldProblem {
  /** Undefined if the problem isn't in a single field. */
  readonly field: string | undefined;
  /** The schema's message. */
  readonly message: string;
}

/** The result of `draft.save()`. Only after `accepted` or `unchanged` should the form close. */
export type SaveResult =
  | TryResult
  | { readonly kind: 'unchanged' }
  | { readonly kind: 'clashing'; readonly fields: readonly string[] }
  | { readonly kind: 'invalid'; readonly problems: readonly FieldProblem[] };

/** What an open form shows, and what its inputs and buttons call. */
export interface Draft<Row, Values> {
  /** The row as it is now. It is undefined if the row is gone, or doesn't exist yet. */
  readonly row: Row | undefined;
  /** The values for the inputs. Fields that the user hasn't touched follow the row. */
  readonly values: DraftValues<Values>;
  /** The touched fields that have changed in the row too. The user must choose in each. */
  readonly clashes: readonly (keyof Values & string)[];
  /**
   * The other fields that differ from the row although the user hasn't touched them, because they
   * hold the typing of a rejected change. Saving sends them too, so mark them.
   */
  readonly refused: readonly (keyof Values & string)[];
  /** What the mutation's schema says against the values. */
  readonly problems: readonly FieldProblem[];
  /**
   * The fields that a unique index or a reference has refused, each with the code of the rejection.
   * They come from the last `save`, or from a rejected change whose typing the form shows, and stay
   * until the user changes one of them.
   */
  readonly broken: { readonly [Field in keyof Values & string]?: BrokenCode };
  /** The typing that would be lost if the form closed now, or undefined if there is none. */
  readonly unsaved: Partial<DraftValues<Values>> | undefined;
  /** Changes a field. */
  readonly set: <Field extends keyof Values & string>(
    field: Field, value: DraftValues<Values>[Field],
  ) => void;
  /** Settles a clash in favour of what the user has typed. */
  readonly keepTyped: (field: keyof Values & string) => void;
  /** Settles a clash in favour of the row, or drops a field's `refused` typing. */
  readonly takeCurrent: (field: keyof Values & string) => void;
  /**
   * Calls the form's `edit` with the changed fields, or its `create` if the row is new. A row that
   * was deleted is not new. It works offline, and then dismisses the conflicts whose typing the
   * form has shown. If the device's rows reject the change, nothing is sent or dismissed. Errors:
   * those of `space.mutate`.
   */
  readonly save: () => SaveResult;
}

type AnyForm = Form<AppDefinition, object, Fields>;

/**
 * Opens a form for the row with this ID, without a framework. If the server has rejected changes to
 * that row which fit this form, the draft starts with their typing, and keeps it even if their
 * conflicts are dismissed. `initial` has the values of a new row. A draft needs no closing.
 *
 * @example
 * ```ts
 * const draft = openDraft(team, jobForm, id);
 * const stop = draft.subscribe(() => render(draft.get().values));
 * draft.get().set('title', 'Cake');
 * ```
 */
export function openDraft<A extends AppDefinition, Row, Values>(
  space: Space<A>, form: Form<A, Row, Values>, id: string, initial?: NoInfer<Partial<Values>>,
): Watchable<Draft<Row, Values>>;
export function openDraft(
  space: Space<AppDefinition>, form: AnyForm, id: string, initial: object = {},
): Watchable<Draft<object, Fields>> {
  const listeners = new Set<() => void>();
  let own = UNTOUCHED;
  /** The refused typing that the draft has shown, oldest first and by the key of its conflict. */
  const adopted = new Map<string, Typing & { readonly mutation: string }>();
  /** The form goes on showing these values if the row is deleted. */
  let lastRow: object | undefined;
  /** Open while there are listeners, so that a change to another row costs nothing. */
  let live: LiveQuery<object | undefined> | undefined;
  let refusedSave: RefusedSave | undefined;
  let last: { from: readonly unknown[]; draft: Draft<object, Fields> } | undefined;

  const query = (tx: ReadTx<AppDefinition>) => form.row(tx, id);
  const readRow = () => whileOpen(space, () => (live ? live.get() : space.query(query)), undefined);
  const readConflicts = () => whileOpen<AppDefinition, readonly Conflict[]>(
    space, () => space.conflicts, NONE);

  /** Most forms have no refused typing, and can ignore the conflicts that come and go. */
  const isConcernedBy = (conflicts: readonly Conflict[]): boolean =>
    adopted.size > 0 || conflictsByRow(conflicts).has(id);

  /** What the draft is made from, apart from its row. */
  function inputs(): readonly unknown[] {
    const conflicts = readConflicts();
    return [own, refusedSave, space.withdrawal.hasBegun, isConcernedBy(conflicts) && conflicts];
  }

  function look(row = readRow()) {
    const taken = refusedTyping(form, id, readConflicts());
    for (const { conflict, typing } of taken) {
      adopted.set(updateKey(conflict.id), { ...typing, mutation: conflict.name });
    }
    const redundant = adopted.size > 0 ? notedAs('redundant', space.id).split('\n') : [];
    for (const key of redundant) adopted.delete(key);
    const refused = [...adopted.values()].reduce(followedBy, UNTOUCHED);
    lastRow = space.withdrawal.hasBegun ? undefined : row ?? lastRow;
    const layers: Layers = { row, initial: lastRow ?? initial, refused, own };
    const shown = shownBy(form, layers);
    const isNew = row === undefined && !hasExisted();
    return { ...shown, taken, call: callFor(form, id, isNew, shown) };
  }

  /** A row whose creation was refused has existed only on this device. */
  function hasExisted(): boolean {
    const refused = [...adopted.values()].map(({ mutation }) => mutation);
    if (refused.some((mutation) => mutation === form.create)) return false;
    return lastRow !== undefined || refused.length > 0;
  }

  function setOwn(typing: Typing): void {
    own = typing;
    notify();
  }

  function notify(): void {
    for (const listener of listeners) listener();
  }

  function change(field: string, from: unknown, to: unknown): void {
    setOwn({ from: { ...own.from, [field]: from }, to: { ...own.to, [field]: to ?? null } });
  }

  function save(): SaveResult {
    const { values, clashes, call, taken } = look();
    if (clashes.length > 0) return { kind: 'clashing', fields: clashes };
    const problems = problemsOf(form, call);
    if (problems.length > 0) return { kind: 'invalid', problems };
    // reason: `defineForm` has matched the names of the mutations with their arguments.
    const send = tryMutate as (of: typeof space, name: string, args: Fields) => TryResult;
    const result: SaveResult = call ? send(space, call.name, call.args) : { kind: 'unchanged' };
    refusedSave = result.kind === 'rejected' ? { ...result, values } : undefined;
    if (result.kind === 'rejected') {
      notify();
      return result;
    }
    for (const { conflict } of taken) conflict.dismiss();
    adopted.clear();
    setOwn(UNTOUCHED);
    return result;
  }

  const actions = {
    save,
    set(field: string, value: unknown) {
      const { current, seen, changed } = look();
      // Once the row has caught up with the typing, the user starts from the row again.
      change(field, (changed.includes(field) ? seen : current)[field], value);
    },
    keepTyped(field: string) {
      const { current, values } = look();
      change(field, current[field], values[field]);
    },
    takeCurrent(field: string) {
      const { current } = look();
      change(field, current[field], current[field]);
    },
  };

  function get(): Draft<object, Fields> {
    const row = readRow();
    const isSame = last && areIdentical(last.from, inputs());
    if (last && isSame && sameResult(last.draft.row, row)) return last.draft;
    const { current, values, clashes, refused, changed, taken, call } = look(row);
    const listed = new Set(taken.map(({ conflict }) => updateKey(conflict.id)));
    const hasOnlyCopy = [...adopted.keys()].some((key) => !listed.has(key));
    const hasTyping = changed.some((field) => hasOnlyCopy || Object.hasOwn(own.to, field));
    const unsaved = hasTyping ? pick(values, changed) : undefined;
    const problems = problemsOf(form, call);
    const saves = taken.map(({ rejection, typing }) =>
      ({ ...rejection, values: { ...current, ...typing.to } }));
    const broken = brokenFields(refusedSave ? [...saves, refusedSave] : saves, id, values);
    const draft = { row, values, clashes, refused, unsaved, problems, broken, ...actions };
    last = { from: inputs(), draft };
    return draft;
  }

  function subscribe(fn: () => void): () => void {
    const listener = (): void => fn();
    live ??= whileOpen(space, () => space.live(query), undefined);
    let conflicts = readConflicts();
    function onSpaceChange(): void {
      const before = conflicts;
      conflicts = readConflicts();
      if (conflicts !== before && (isConcernedBy(before) || isConcernedBy(conflicts))) fn();
    }
    const stops = whileOpen(space, () => [
      live?.subscribe(fn), space.subscribe(onSpaceChange), space.withdrawal.subscribe(fn),
    ], []);
    listeners.add(listener);
    return () => {
      for (const stop of stops) stop?.();
      listeners.delete(listener);
      if (listeners.size > 0) return;
      live?.close();
      live = undefined;
    };
  }

  return { get, subscribe };
}

const grouped = new WeakMap<readonly Conflict[], ReadonlyMap<unknown, readonly Conflict[]>>();

/** Groups each list once for all forms, by the `id` in the arguments. */
function conflictsByRow(conflicts: readonly Conflict[]): ReadonlyMap<unknown, readonly Conflict[]> {
  const known = grouped.get(conflicts);
  if (known !== undefined) return known;
  const byRow = new Map<unknown, Conflict[]>();
  for (const conflict of conflicts) {
    const id = isObject(conflict.args) && valueIn(conflict.args, 'id');
    const ofRow = byRow.get(id) ?? [];
    ofRow.push(conflict);
    byRow.set(id, ofRow);
  }
  grouped.set(conflicts, byRow);
  return byRow;
}

function refusedTyping(form: AnyForm, id: string, conflicts: readonly Conflict[]) {
  return (conflictsByRow(conflicts).get(id) ?? []).flatMap((conflict) => {
    const { outcome } = conflict;
    if (outcome.kind !== 'rejected' || !isRepeatable(conflict)) return [];
    const typing = typingIn(form, conflict);
    return typing ? [{ conflict, rejection: outcome, typing }] : [];
  });
}

interface Call {
  readonly name: string;
  readonly args: Fields;
}

/** Returns undefined if there is nothing to save. */
function callFor(form: AnyForm, id: string, isNew: boolean, shown: Shown): Call | undefined {
  const { seen, values, changed } = shown;
  const { create, edit } = form;
  if (create !== undefined && isNew) return { name: create, args: { id, ...values } };
  if (changed.length === 0) return undefined;
  if (edit !== undefined) {
    return { name: edit, args: { id, from: pick(seen, changed), to: pick(values, changed) } };
  }
  invariant(create !== undefined, 'A form has a mutation.');
  // The app decides what it means to create a row that exists, or has existed.
  return { name: create, args: { id, ...values } };
}

/** The user can't correct `id` or `from`, so `mutate` is left to throw about those. */
function problemsOf(form: AnyForm, call: Call | undefined): readonly FieldProblem[] {
  if (call === undefined) return NONE;
  const result = form.app.definitions.get(call.name)?.args?.['~standard'].validate(call.args);
  if (result === undefined || 'then' in result) return NONE;
  return (result.issues ?? []).flatMap(({ path = [], message }) => {
    const keys = path.map((part) => String(typeof part === 'object' ? part.key : part));
    const isEdit = call.name === form.edit;
    if (keys[0] === 'id' || (isEdit && keys[0] === 'from')) return [];
    return [{ field: keys[isEdit ? 1 : 0], message }];
  });
}
