/** `openText`: connects a text editor to a space. */
import { INSIDES } from '../../api/insides.js';
import type { Receipt } from '../../api/receipt.js';
import type { Space } from '../../api/space.js';
import type { AppDefinition, ArgsOf, MutationName, PresenceOf } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions, type OptionNames } from '../../protocol/data/known-options.js';
import { ChangedRows } from '../watch/machine/changed-rows.js';
import type { CursorOptions, CursorParts } from './cursors.js';
import type { TextDefinition } from './machine/definition.js';
import { isTextId, TEXT_ID_CHARS_MAX, type TextEdit } from './machine/edit.js';
import { prefixOf } from './machine/rows.js';
import { TextEditor } from './machine/text-editor.js';
import { SharedText } from './shared-text.js';

/** The names of the app's mutations that `textMutation` has made. */
export type TextMutationName<A> = string extends MutationName<A> ? string
  : { [N in MutationName<A>]: ArgsOf<A, N> extends TextEdit ? N : never }[MutationName<A>];

/** The options of {@link openText}. */
export interface OpenTextOptions<A> {
  /** Shows the cursors of others, and this user's to them. The app must declare `presence`. */
  readonly cursors?: boolean | CursorOptions<PresenceOf<A>> | undefined;
  /**
   * Called after this user's edits are written: three seconds after the last one, or earlier on
   * blur, on `close` and when the page ends. Call a mutation here that reads the whole text.
   */
  readonly onRest?: (() => void) | undefined;
  /** Replaces the random start of new ids, so that the fuzzer can repeat a history. @hidden */
  readonly session?: string;
}

export const TEXT_OPTIONS: OptionNames<OpenTextOptions<AppDefinition>> = {
  cursors: { show: true, read: true, look: true }, onRest: true, session: 'internal',
};

/** The characters of a bunch's name. Eight of them have 48 random bits. */
const DIGITS = '-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz';

/**
 * Opens the text with this ID for editing. `mutation` is the name of a `textMutation`. You don't
 * need to create a text first, because it starts out empty or with its `initial` content. Close the
 * text when the editor unmounts.
 *
 * Errors: `bad-argument`, `presence-missing`, `too-many-queries`, `space-not-open`.
 *
 * @example
 * ```ts
 * const body = openText(space, 'write', noteId);
 * bindTextarea(body, document.querySelector('textarea'));
 * ```
 */
export function openText<A extends AppDefinition>(
  space: Space<A>, mutation: TextMutationName<A>, id: string, options: OpenTextOptions<A> = {},
): SharedText {
  mustKnowOptions('openText', options, TEXT_OPTIONS);
  const name = String(mutation);
  const definition: TextDefinition | undefined =
    Object(space)[INSIDES]?.parts.app.definitions.get(name);
  if (definition?.text === undefined || !isTextId(id)) {
    throw new OxbowError(
      'bad-argument',
      `openText takes a space, the name of a textMutation, and an id of 1 to ${TEXT_ID_CHARS_MAX} chars.`,
    );
  }
  const { table, initial } = definition.text;
  const { parts, untilClosed } = space[INSIDES];
  const { clock, closing, report } = parts;
  const cursors = options.cursors ? cursorsOf(space, `${name} ${id}`, options.cursors) : undefined;
  const prefix = prefixOf(id);

  // The editor reads the rows itself, and needs only the keys of those that have changed.
  const changed = new ChangedRows({
    lives: parts.replica.lives, readers: () => new Map(), table, startsWith: prefix,
    view: 'tentative',
  });
  const first = initial
    && space.live((tx) => (Object(tx)[table].has(prefix) ? undefined : initial(tx, id)));
  const release = (): void => {
    changed.close();
    first?.close();
  };
  let editor: TextEditor<Receipt>;
  try {
    editor = new TextEditor({
      text: id, table, changed, rows: (view) => parts.replica.rows(view),
      initial: () => first?.get(),
      session: options.session
        ?? Array.from(crypto.getRandomValues(new Uint8Array(8)), (byte) => DIGITS[byte & 63]).join(''),
      mutate: Object(space.mutate)[name],
    });
  } catch (error) {
    release();
    throw error;
  }

  // A space that was never readable may be waiting for the update that makes the user a member.
  let hadRight = false;
  const isReader = (): boolean => {
    const { right, health } = space;
    hadRight ||= right !== undefined;
    return right === 'r' || health.reloadRequired
      || (hadRight && health.stalled?.code === 'access-ended');
  };
  const text = new SharedText({
    id, editor, clock, report, cursors, isReader, onRest: options.onRest,
    isOnline: () => space.health.online,
    isWritable: () => closing.isOpen && parts.isOpen(),
    release: () => {
      release();
      stopWatching();
      stopWithdrawal();
      closing.drafts.delete(text.rest);
      forget();
    },
  });
  const forget = untilClosed(() => text.close());
  const stopWithdrawal = closing.withdrawal.subscribe(() => text.withdraw());
  closing.drafts.add(text.rest);
  let wasReader = isReader();
  const stopWatching = space.health.subscribe(() => {
    if (isReader() === wasReader) return;
    wasReader = !wasReader;
    text.refresh();
  });
  for (const source of [changed, first]) source?.subscribe(() => text.pull());
  return text;
}

function cursorsOf<A extends AppDefinition>(
  space: Space<A>, text: string, given: true | CursorOptions<PresenceOf<A>>,
): CursorParts {
  const { presence } = space;
  // reason: the values that `read` and `look` get are those of this app's presence.
  const options = (given === true ? {} : given) as CursorOptions<unknown>;
  return {
    text, others: () => presence.others, subscribe: (fn) => presence.subscribe(fn),
    show: options.show ?? ((cursor) => presence.set(Object(cursor && { cursor }))),
    read: options.read ?? ((value) => Object(value).cursor),
    look: options.look ?? (() => ({})),
  };
}
