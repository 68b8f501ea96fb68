/**
 * Lists the user's changes that did not turn out as they asked. The conflicts alone would not do,
 * because a change that the device refuses stays pending until it has synced, which takes days
 * offline and never ends for a guest.
 */
import type { Conflict } from '../../api/conflict.js';
import type { Replica } from '../../api/replica.js';
import type { PendingUpdate, Space } from '../../api/space.js';
import type { AppDefinition } from '../../model/index.js';
import { explain } from '../../protocol/data/explain.js';
import { conflictsMax } from '../../protocol/data/limits.js';
import { withCure } from '../../protocol/data/with-cure.js';
import { OxbowError, updateKey } from '../../protocol/index.js';
import { mustKnowOptions, type OptionNames } from '../../protocol/data/known-options.js';
import { noteAs, notedAs, onNoted, tellOfNotes } from './drivers/noted-keys.js';
import { isEditOfRow } from './machine/edits.js';
import {
  isRepeatable, kindOfConflict, kindOfPending, type RefusalKind, type SpaceStanding,
} from './machine/refusal-kinds.js';
import { isInRow, typingIn, type FormShape, type Typing } from './machine/typing.js';
import { NONE, onChangeOf, whileOpen, type Watchable } from './while-open.js';

/** One change that did not turn out as the user asked, or can't be saved as things stand. */
export interface Refusal {
  /** Identifies the change, for example as the `key` of a list item. */
  readonly key: string;
  /** What has become of the change. */
  readonly kind: RefusalKind;
  /** The name of the mutation. */
  readonly name: string;
  /** What the user entered: the `to` of an edit, and the arguments of any other change. */
  readonly entered: unknown;
  /** The rule's objection, if a rule has rejected the change on the server or on this device. */
  readonly rejection: { readonly code: string; readonly detail?: unknown } | undefined;
  /** The form that would show this change's typing again, and the ID to open it with. */
  readonly editable: { readonly form: FormShape; readonly id: string } | undefined;
  /** True if that form would show the typing of a later refused change in one of its fields. */
  readonly isSuperseded: boolean;
  /** True if `retry` takes it. */
  readonly canRetry: boolean;
  /** True for a conflict, which `dismiss` takes. A pending update can only be hidden. */
  readonly canDismiss: boolean;
}

/** The refusals in one space, and what the user can do about one or several of them. */
export interface Refusals {
  /** The conflicts and then the pending updates, each oldest first. */
  readonly list: readonly Refusal[];
  /**
   * Sends changes again in their old order. The other refused edits of the same row and form go
   * with them, because they build on each other. Errors: `bad-argument` unless all have `canRetry`,
   * and those of `space.mutate`.
   */
  readonly retry: (chosen: readonly Refusal[]) => void;
  /** Discards conflicts for good. Errors: `bad-argument` unless all have `canDismiss`. */
  readonly dismiss: (chosen: readonly Refusal[]) => void;
  /**
   * Takes `pending` changes off the list, in all tabs. They are still sent, and return as conflicts
   * if the server rejects them too. Errors: `bad-argument` for another kind.
   */
  readonly hide: (chosen: readonly Refusal[]) => void;
}

/** The options of {@link watchRefusals} and `useRefusals`. */
export interface RefusalOptions {
  /** The app's forms. A change is `editable` in the first one that has all of its fields. */
  readonly forms?: readonly FormShape[] | undefined;
  /** The codes of your own rejections after which a change must not be sent again. */
  readonly finalCodes?: readonly string[] | undefined;
}

export const REFUSAL_OPTIONS: OptionNames<RefusalOptions> = { forms: true, finalCodes: true };

const RECOVERY_STALLS: readonly unknown[] = ['history-ahead', 'recovery-waits'];

/**
 * Follows the refusals in a space, without a framework.
 *
 * @example
 * ```ts
 * const refusals = watchRefusals(replica, team, { forms: [jobForm] });
 * const stop = refusals.subscribe(() => render(refusals.get().list));
 * ```
 */
export function watchRefusals<A extends AppDefinition>(
  replica: Replica<A>, space: Space<A>, options?: RefusalOptions,
): Watchable<Refusals>;
export function watchRefusals(
  replica: Replica<AppDefinition>, space: Space<AppDefinition>, options: RefusalOptions = {},
): Watchable<Refusals> {
  mustKnowOptions('watchRefusals', options, REFUSAL_OPTIONS);
  let last: { from: readonly unknown[]; refusals: Refusals } | undefined;
  let typed: { of: readonly Conflict[]; list: readonly RefusedTyping[] } | undefined;

  const readConflicts = () => whileOpen<AppDefinition, readonly Conflict[]>(
    space, () => space.conflicts, NONE);
  const readPending = () => whileOpen(space, () => space.pending(), NONE);

  function retry(chosen: readonly Refusal[]): void {
    const cure = explain('Retry only the refusals that have `canRetry`.');
    mustAll(chosen, ({ canRetry }) => canRetry, cure);
    const redundant = new Set(notedAs('redundant', space.id).split('\n'));
    const all = readConflicts()
      .map((conflict) => ({ conflict, ...ofConflict(conflict, options) }))
      .filter(({ key }) => !redundant.has(key));
    const wanted = new Set([...chosen.map(({ key }) => key), ...chosen.flatMap(tiesOf)]);
    for (const one of all) {
      if (wanted.has(one.key) || tiesOf(one).some((tie) => wanted.has(tie))) one.conflict.retry();
    }
  }

  function dismiss(chosen: readonly Refusal[]): void {
    const cure = explain(
      'A pending update is sent whatever you do, so dismiss only what has `canDismiss`.');
    mustAll(chosen, ({ canDismiss }) => canDismiss, cure);
    const keys = new Set(chosen.map(({ key }) => key));
    const conflicts = readConflicts().filter(({ id }) => keys.has(updateKey(id)));
    for (const conflict of conflicts) conflict.dismiss();
  }

  function hide(chosen: readonly Refusal[]): void {
    const cure = explain("Hide only refusals of the kind 'pending'.");
    mustAll(chosen, ({ kind }) => kind === 'pending', cure);
    const hidden = new Set(notedAs('hidden', space.id).split('\n'));
    for (const { key } of chosen) hidden.add(key);
    const stillPending = readPending().map(({ id }) => updateKey(id));
    noteAs('hidden', space.id, stillPending.filter((key) => hidden.has(key)));
    tellOfNotes();
  }

  function get(): Refusals {
    const conflicts = readConflicts();
    const pending = readPending();
    const standing = whileOpen(space, () => standingOf(replica, space), undefined);
    const hidden = notedAs('hidden', space.id);
    if (typed?.of !== conflicts) typed = { of: conflicts, list: typingOf(conflicts, options) };
    const { list: typings } = typed;
    const redundant = whileOpen(space, () => redundantIn(space, typings), []);
    const from = [
      conflicts, pending, standing?.isLost, standing?.isRecovering, hidden, redundant.join('\n'),
    ];
    if (last?.from.every((part, at) => part === from[at])) return last.refusals;

    const hiddenKeys = new Set(hidden.split('\n'));
    const redundantKeys = new Set(redundant);
    const supersededKeys = supersededIn(typings.filter(({ key }) => !redundantKeys.has(key)));
    const list = [
      ...conflicts.map((conflict): Refusal => {
        const one = ofConflict(conflict, options);
        return redundantKeys.has(one.key)
          ? { ...one, kind: 'redundant', editable: undefined, canRetry: false }
          : { ...one, isSuperseded: supersededKeys.has(one.key) };
      }),
      ...pending.flatMap((update) => (standing && ofPending(update, standing)) ?? [])
        .filter(({ kind, key }) => kind !== 'pending' || !hiddenKeys.has(key)),
    ];
    // Most changes to a space concern no refusal, and shouldn't cause a render.
    const isStillEmpty = list.length === 0 && last?.refusals.list.length === 0;
    const refusals = last && isStillEmpty ? last.refusals : { list, retry, dismiss, hide };
    last = { from, refusals };
    return refusals;
  }

  function subscribe(fn: () => void): () => void {
    const ofHealth = () => [space.health.subscribe(fn), replica.health.subscribe(fn)];
    const stops = [...onChangeOf(space, fn), ...whileOpen(space, ofHealth, []), onNoted(fn)];
    return () => stops.forEach((stop) => stop());
  }

  return { get, subscribe };
}

function standingOf(replica: Replica<AppDefinition>, space: Space<AppDefinition>): SpaceStanding {
  const { recovery, stalled } = space.health;
  return {
    isLost: replica.unfinished?.some((one) => one.space === space.id && one.lost) ?? false,
    isRecovering: recovery !== undefined || RECOVERY_STALLS.includes(stalled?.code),
  };
}

function described({ id, name, args, outcome }: Conflict | PendingUpdate) {
  const rejection = outcome.kind === 'rejected' ? outcome : undefined;
  const entered = isEditOfRow(args) ? args.to : args;
  return { key: updateKey(id), name, entered, rejection, isSuperseded: false };
}

function ofConflict(conflict: Conflict, { forms = [], finalCodes }: RefusalOptions): Refusal {
  const kind = kindOfConflict(conflict);
  const canRetry = isRepeatable(conflict, finalCodes);
  const [editable] = (kind === 'rejected' && canRetry ? forms : []).flatMap((form) => {
    const typing = typingIn(form, conflict);
    return typing ? [{ form, id: typing.id }] : [];
  });
  return { ...described(conflict), kind, editable, canRetry, canDismiss: true };
}

/** The typing of an editable conflict. `forms` would all show it, and `form` is the first. */
interface RefusedTyping extends Typing {
  readonly key: string;
  readonly id: string;
  readonly form: FormShape;
  readonly forms: readonly FormShape[];
}

function typingOf(conflicts: readonly Conflict[], options: RefusalOptions): RefusedTyping[] {
  return conflicts.flatMap((conflict) => {
    const { key, editable } = ofConflict(conflict, options);
    const typing = editable && typingIn(editable.form, conflict);
    if (editable === undefined || typing === undefined) return [];
    const forms = options.forms?.filter((form) => typingIn(form, conflict)) ?? [];
    return [{ ...typing, key, form: editable.form, forms }];
  });
}

/**
 * Returns the keys of the changes whose typing is or has been in their committed row, and notes the
 * new ones, so that a later edit of the row doesn't make them unsaved again. A row's other changes
 * count only all together, because one that takes back an earlier one must stay with it.
 */
function redundantIn(space: Space<AppDefinition>, typings: readonly RefusedTyping[]): string[] {
  if (typings.length === 0) return [];
  const noted = new Set(notedAs('redundant', space.id).split('\n'));
  const open = typings.filter(({ key }) => !noted.has(key));
  const unsavedRows = new Set(space.query((tx) => open
    // reason: the forms are those of this space's app.
    .filter((typing) => !isInRow(typing, typing.form.row(tx as never, typing.id)))
    .map(({ id }) => id), { view: 'committed' }));
  const found = open.filter(({ id }) => !unsavedRows.has(id));
  for (const { key } of found) noted.add(key);
  // Keys that this tab doesn't list stay, because it may be behind another tab.
  if (found.length > 0) noteAs('redundant', space.id, [...noted].slice(-conflictsMax));
  return typings.map(({ key }) => key).filter((key) => noted.has(key));
}

function supersededIn(typings: readonly RefusedTyping[]): Set<string> {
  const superseded = new Set<string>();
  const typedLater = new Set<string>();
  for (const { key, id, to, form, forms } of [...typings].reverse()) {
    const inputsIn = ({ name }: FormShape) =>
      Object.keys(to).map((field) => JSON.stringify([name, id, field]));
    if (inputsIn(form).some((input) => typedLater.has(input))) superseded.add(key);
    for (const input of forms.flatMap(inputsIn)) typedLater.add(input);
  }
  return superseded;
}

function ofPending(update: PendingUpdate, standing: SpaceStanding): Refusal | undefined {
  const kind = update.own ? kindOfPending(update.outcome, standing) : undefined;
  if (kind === undefined) return undefined;
  return { ...described(update), kind, editable: undefined, canRetry: false, canDismiss: false };
}

/**
 * Edits that are tied together must stay in order. If an older one were refused again on its own,
 * it would become the newest, and its typing would replace the newer typing in the form.
 */
function tiesOf({ editable }: Refusal): string[] {
  return editable ? [JSON.stringify([editable.form.name, editable.id])] : [];
}

function mustAll(chosen: readonly Refusal[], fits: (one: Refusal) => boolean, cure: string): void {
  const unfit = chosen.find((one) => !fits(one));
  if (unfit === undefined) return;
  const cause = `The call of '${unfit.name}' is '${unfit.kind}'.`;
  throw new OxbowError('bad-argument', withCure(cause, cure));
}
