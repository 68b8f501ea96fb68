/**
 * Each edit that was refused or displaced is a conflict, and typing makes hundreds of edits. A user
 * wants to hear of the sentence. So this file types the edits again, and joins those that follow
 * each other.
 */
import type { Value } from '../../../protocol/index.js';
import type { FinalOutcome, Obstacle } from '../../../replica/outcomes/conflict.js';
import { isEdit, isInsert, type Operation } from './edit.js';
import { bunchOf, idAt, isMarker, offsetOf, plainOf, type CharId } from './rows.js';

/** What `passagesOf` needs of a conflict. */
export interface EditConflict {
  readonly name: string;
  readonly args: Value;
  readonly outcome: FinalOutcome;
  readonly obstacles: readonly Obstacle[];
  dismiss(): void;
}

/** Words of this user that did not get into a text as they were typed. */
export interface Passage<C = EditConflict> {
  /** The name of the mutation, and the id of the text. */
  readonly name: string;
  readonly id: string;
  /**
   * `refused`: the words are not in the text. `displaced`: they are, but what they followed is
   * deleted.
   */
  readonly kind: 'refused' | 'displaced';
  /** The code of the rejection, or `rolled-back` after a restore of the server. */
  readonly code: string | undefined;
  /**
   * Empty if the edits have only deleted or formatted. Of a displaced passage, this is only the
   * start, because later edits fit again. `SharedText.rangeOf` finds all of it.
   */
  readonly text: string;
  /** The anchor before the first character. */
  readonly anchor: string | undefined;
  /** The users whose edits were in the way. */
  readonly by: readonly string[];
  readonly conflicts: readonly C[];
  /** Removes the conflicts from the list. */
  accept(): void;
}

/** An anchor with this sign stands before its character, and others behind theirs. */
export const BEFORE = '^';

interface Typed<C> {
  readonly about: Pick<Passage, 'name' | 'id' | 'kind' | 'code'>;
  readonly chars: { readonly id: CharId; text: string }[];
  readonly conflicts: Set<C>;
}

/**
 * Groups the conflicts of text edits into passages, oldest first. Conflicts of other mutations are
 * left out.
 *
 * @example
 * ```ts
 * for (const { kind, text, accept } of passagesOf(space.conflicts)) {
 *   showNotice(kind, text, accept);
 * }
 * ```
 */
export function passagesOf<C extends EditConflict>(conflicts: readonly C[]): Passage<C>[] {
  const all: Typed<C>[] = [];
  /** For each text and kind: its passages by their bunches, and under '' the latest one. */
  const groups = new Map<string, Map<string, Typed<C>>>();
  for (const conflict of conflicts) {
    const { name, args, outcome } = conflict;
    if (!isEdit(args)) continue;
    const kind = outcome.kind === 'merged' ? 'displaced' : 'refused';
    const code = outcome.kind === 'rejected' ? outcome.code : kind === 'refused' ? outcome.kind : undefined;
    const key = JSON.stringify([name, args.text, kind]);
    const group = groups.get(key) ?? new Map<string, Typed<C>>();
    groups.set(key, group);
    const begin = (): Typed<C> => {
      const about = { name, id: args.text, kind, code } as const;
      const typed: Typed<C> = { about, chars: [], conflicts: new Set() };
      all.push(typed);
      return typed;
    };
    // What was typed on from refused words is refused because those are missing.
    const known = (bunch: string): Typed<C> | undefined => {
      const typed = group.get(bunch);
      return typed?.about.code === code || code === 'text-missing' ? typed : undefined;
    };
    for (const one of args.ops) {
      const op = 'revive' in one ? { id: one.id, add: one.revive, after: null } : one;
      let typed = known(bunchOf(op.id));
      if (isInsert(op)) typed ??= known(bunchOf(op.after ?? op.id)) ?? begin();
      if (typed === undefined) continue;
      group.set(bunchOf(op.id), typed).set('', typed);
      typed.conflicts.add(conflict);
      retype(typed, op);
    }
    const latest = known('') ?? begin();
    group.set('', latest);
    latest.conflicts.add(conflict);
  }
  return all.map(({ about, chars, conflicts: its }) => {
    const list = [...its];
    const users = list.flatMap(({ obstacles }) => obstacles.flatMap(({ user }) => user ?? []));
    return {
      ...about, conflicts: list, by: [...new Set(users)],
      text: chars.map(({ text }) => text).join('').replace(/^\n+/, ''),
      anchor: chars[0] && BEFORE + chars[0].id,
      accept: () => list.forEach((conflict) => conflict.dismiss()),
    };
  });
}

function retype<C>({ chars }: Typed<C>, op: Operation): void {
  const [bunch, first] = [bunchOf(op.id), offsetOf(op.id)];
  if (isInsert(op)) {
    const text = typeof op.add === 'string' || isMarker(op.add) ? plainOf(op.add) : ' ';
    const at = chars.findLastIndex(({ id }) => id === op.after);
    const rest = at < 0 ? [] : chars.splice(at + 1);
    for (let i = 0; i < text.length; i++) {
      chars.push({ id: idAt(bunch, first + i), text: text.charAt(i) });
    }
    for (const char of rest) chars.push(char);
  } else if ('drop' in op) {
    const last = idAt(bunch, first + op.drop - 1);
    // Most deletions are near the end.
    for (let at = chars.length - 1; at >= 0; at--) {
      const char = chars[at];
      if (char !== undefined && op.id <= char.id && char.id <= last) char.text = '';
      if (char?.id === op.id) break;
    }
  }
}
