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
import { withCure } from '../../protocol/data/with-cure.js';
import { OxbowError, updateKey, type Value } from '../../protocol/index.js';
import { mustKnowOptions, type OptionNames } from '../../protocol/data/known-options.js';
import { noteAs, notedAs, onNoted, tellOfNotes } from './drivers/noted-keys.js';
import { isEditOfRow } from './machine/edits.js';
import { filesIn, type EnteredFile } from './machine/entered-files.js';
import {
  isRepeatable, kindOfConflict, kindOfPending, type RefusalKind, type SpaceStanding,
} from './machine/refusal-kinds.js';
import { typingIn, type FormShape } from './machine/typing.js';
import { redundantIn, type RefusedTyping, type SavedEdit } from './redundant.js';
import { sentencesOf, type Said, type Wording } from './sentences.js';
import { textEditedBy, wordsIn } from './text-changes.js';
import { areIdentical, NONE, whileOpen, type Watchable } from './while-open.js';

/**
 * One change that did not turn out as the user asked, or can't be saved as things stand. All edits
 * of one collaborative text that have the same `kind` count as one change.
 */
export interface Refusal {
  /** Identifies the change, for example as the `key` of a list item. */
  readonly key: string;
  /** The keys of the updates that make up the change. Only a text has several. */
  readonly keys: readonly string[];
  /** What has become of the change. */
  readonly kind: RefusalKind;
  /** The name of the mutation. */
  readonly name: string;
  /** What the user entered: the `to` of an edit, and the arguments of any other change. */
  readonly entered: unknown;
  /**
   * What the change was meant to do, in the words of the option `sentences`. It is undefined if
   * they lack the mutation, or if another release has made the change with other arguments.
   */
  readonly sentence: string | undefined;
  /** For a text: what the user has typed, which is empty if they have only deleted or formatted. */
  readonly words: string | undefined;
  /** The files in what the user entered. */
  readonly files: readonly EnteredFile[];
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
   * Sends changes again in their old order. The other refused edits of the same text, or of the
   * same row and form, go with them, because they build on each other. Errors: `bad-argument`
   * unless all have `canRetry`, and those of `space.mutate`.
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
export interface RefusalOptions<A extends AppDefinition = AppDefinition> extends Wording<A> {
  /** The app's forms. A change is `editable` in the first one that has all of its fields. */
  readonly forms?: readonly FormShape[] | undefined;
  /** The codes of your own rejections after which a change must not be sent again. */
  readonly finalCodes?: readonly string[] | undefined;
}

export const REFUSAL_OPTIONS: OptionNames<RefusalOptions> = {
  forms: true, finalCodes: true, sentences: true, nameOf: true,
};

/** A single update, which may be only a part of a change. */
interface RefusedUpdate extends Omit<Refusal, 'keys' | 'sentence' | 'words' | 'files'> {
  readonly args: Value;
}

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
  replica: Replica<A>, space: Space<A>, options?: NoInfer<RefusalOptions<A>>,
): Watchable<Refusals>;
export function watchRefusals(
  replica: Replica<AppDefinition>, space: Space<AppDefinition>, options: RefusalOptions = {},
): Watchable<Refusals> {
  mustKnowOptions('watchRefusals', options, REFUSAL_OPTIONS);
  let last:
    { from: readonly unknown[]; held: readonly PendingUpdate[]; refusals: Refusals } | undefined;
  let checked: { from: readonly unknown[]; keys: string } | undefined;
  let lastPending: readonly PendingUpdate[] = NONE;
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
    const keys = keysOf(chosen);
    const ties = new Set(all.filter(({ key }) => keys.has(key)).flatMap(tiesOf));
    for (const one of all) {
      if (keys.has(one.key) || tiesOf(one).some((tie) => ties.has(tie))) one.conflict.retry();
    }
  }

  function dismiss(chosen: readonly Refusal[]): void {
    const cure = explain(
      'A pending update is sent whatever you do, so dismiss only what has `canDismiss`.');
    mustAll(chosen, ({ canDismiss }) => canDismiss, cure);
    const keys = keysOf(chosen);
    const conflicts = readConflicts().filter(({ id }) => keys.has(updateKey(id)));
    for (const conflict of conflicts) conflict.dismiss();
  }

  function hide(chosen: readonly Refusal[]): void {
    const cure = explain("Hide only refusals of the kind 'pending'.");
    mustAll(chosen, ({ kind }) => kind === 'pending', cure);
    const hidden = new Set(notedAs('hidden', space.id).split('\n'));
    for (const key of keysOf(chosen)) hidden.add(key);
    const stillPending = readPending().map(({ id }) => updateKey(id));
    noteAs('hidden', space.id, stillPending.filter((key) => hidden.has(key)));
    tellOfNotes();
  }

  /** Looks at the rows only if the answer can have changed, which a local write doesn't do. */
  function readRedundant(typings: readonly RefusedTyping[], saved: readonly SavedEdit[]): string {
    const { history, csn } = space.summary();
    const from = [typings, history, csn, space.health.loaded, notedAs('redundant', space.id)];
    if (checked === undefined || saved.length > 0 || !areIdentical(checked.from, from)) {
      checked = { from, keys: redundantIn(space, typings, saved).join('\n') };
    }
    return checked.keys;
  }

  function get(): Refusals {
    const conflicts = readConflicts();
    const pending = readPending();
    const standing = whileOpen(space, () => standingOf(replica, space), undefined);
    const hidden = notedAs('hidden', space.id);
    if (typed?.of !== conflicts) typed = { of: conflicts, list: typingOf(conflicts, options) };
    const { list: typings } = typed;
    const isPendingNew = pending !== lastPending;
    const mayHaveSaved = typings.length > 0 && isPendingNew;
    const saved = mayHaveSaved ? savedSince(lastPending, pending, conflicts) : NONE;
    lastPending = pending;
    const redundant = whileOpen(space, () => readRedundant(typings, saved), '');
    const from = [conflicts, standing?.isLost, standing?.isRecovering, hidden, redundant];
    const unchanged = last && areIdentical(last.from, from) ? last : undefined;
    if (unchanged && !isPendingNew) return unchanged.refusals;

    const sentences = options.sentences
      && sentencesOf(replica, space, [...conflicts, ...pending.filter(({ own }) => own)], options);
    const held = pending.filter(({ own, outcome }) =>
      own && standing && kindOfPending(outcome, standing) !== undefined);
    // Most changes to a space concern no refusal, and shouldn't cause a render.
    const isCurrent = ({ key, sentence }: Refusal) => sentence === sentences?.get(key)?.sentence;
    const isHeldSame = unchanged && areIdentical(unchanged.held, held);
    if (isHeldSame && unchanged.refusals.list.every(isCurrent)) return unchanged.refusals;

    const hiddenKeys = new Set(hidden.split('\n'));
    const redundantKeys = new Set(redundant.split('\n'));
    const supersededKeys = supersededIn(typings.filter(({ key }) => !redundantKeys.has(key)));
    const updates = [
      ...conflicts.map((conflict): RefusedUpdate => {
        const one = ofConflict(conflict, options);
        return redundantKeys.has(one.key)
          ? { ...one, kind: 'redundant', editable: undefined, canRetry: false }
          : { ...one, isSuperseded: supersededKeys.has(one.key) };
      }),
      ...held.flatMap((update) => (standing && ofPending(update, standing)) ?? [])
        .filter(({ kind, key }) => kind !== 'pending' || !hiddenKeys.has(key)),
    ];
    const list = changesOf(updates, sentences);
    const isStillEmpty = list.length === 0 && last?.refusals.list.length === 0;
    const refusals = last && isStillEmpty ? last.refusals : { list, retry, dismiss, hide };
    last = { from, held, refusals };
    return refusals;
  }

  function subscribe(fn: () => void): () => void {
    const sources = [space, space.withdrawal, space.health, replica.health];
    const stops = whileOpen(space, () => sources.map((source) => source.subscribe(fn)), []);
    stops.push(onNoted(fn));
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
  return { key: updateKey(id), name, args, entered, rejection, isSuperseded: false };
}

/** The first edit of a text speaks for the others, which may fail only because it is missing. */
function changesOf(
  updates: readonly RefusedUpdate[], sentences: ReadonlyMap<string, Said> | undefined,
): Refusal[] {
  const changes = new Map<string, [RefusedUpdate, ...RefusedUpdate[]]>();
  for (const update of updates) {
    const text = textEditedBy(update);
    const change = text === undefined ? update.key : `${update.kind} ${text}`;
    const parts = changes.get(change);
    if (parts === undefined) changes.set(change, [update]);
    else parts.push(update);
  }
  return [...changes.values()].map((parts) => {
    const { args: _args, ...first } = parts[0];
    return {
      ...first,
      keys: parts.map(({ key }) => key),
      sentence: sentences?.get(first.key)?.sentence,
      words: textEditedBy(parts[0]) === undefined ? undefined : wordsIn(parts),
      files: parts.flatMap(({ entered }) => filesIn(entered)),
      canRetry: parts.every(({ canRetry }) => canRetry),
    };
  });
}

const keysOf = (chosen: readonly Refusal[]) => new Set(chosen.flatMap(({ keys }) => keys));

function ofConflict(conflict: Conflict, { forms = [], finalCodes }: RefusalOptions): RefusedUpdate {
  const kind = kindOfConflict(conflict);
  const canRetry = isRepeatable(conflict, finalCodes);
  const [editable] = (kind === 'rejected' && canRetry ? forms : []).flatMap((form) => {
    const typing = typingIn(form, conflict);
    return typing ? [{ form, id: typing.id }] : [];
  });
  return { ...described(conflict), kind, editable, canRetry, canDismiss: true };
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

/** Returns the user's edits that were pending `before`, and have since gone without a conflict. */
function savedSince(
  before: readonly PendingUpdate[], pending: readonly PendingUpdate[],
  conflicts: readonly Conflict[],
): SavedEdit[] {
  const moved = before.filter(({ id, own }, at) => own && id !== pending[at]?.id);
  if (moved.length === 0) return [];
  const keys = new Set([...conflicts, ...pending].map(({ id }) => updateKey(id)));
  return moved.flatMap(({ id, name, args }) =>
    (isEditOfRow(args) && !keys.has(updateKey(id)) ? [{ ...args, name }] : []));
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

function ofPending(update: PendingUpdate, standing: SpaceStanding): RefusedUpdate | undefined {
  const kind = kindOfPending(update.outcome, standing);
  if (kind === undefined) return undefined;
  return { ...described(update), kind, editable: undefined, canRetry: false, canDismiss: false };
}

/**
 * Edits that are tied together must stay in order. If an older one were refused again on its own,
 * it would become the newest, and its typing would replace the newer typing in the form.
 */
function tiesOf(update: RefusedUpdate): string[] {
  const { editable, kind, canRetry } = update;
  const text = textEditedBy(update);
  if (text !== undefined) return canRetry ? [`${kind} ${text}`] : [];
  return editable ? [JSON.stringify([editable.form.name, editable.id])] : [];
}

function mustAll(chosen: readonly Refusal[], fits: (one: Refusal) => boolean, cure: string): void {
  const unfit = chosen.find((one) => !fits(one));
  if (unfit === undefined) return;
  const cause = `The call of '${unfit.name}' is '${unfit.kind}'.`;
  throw new OxbowError('bad-argument', withCure(cause, cure));
}
