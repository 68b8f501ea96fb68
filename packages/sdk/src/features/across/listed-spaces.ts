/**
 * Carries out `replica.across`: keeps the spaces of a list open while the list changes, and
 * connects them to one set of live queries. Each space passes its changes on to that set. So a
 * change is compared once with what a query has read, however many spaces there are.
 */
import type { Clock } from '../../drivers/clock.js';
import { keyText, sameValue } from '../../model/index.js';
import type { AcrossTx, AppDefinition, Observed, Reader } from '../../model/index.js';
import { errorMessage, OxbowError, type Value } from '../../protocol/index.js';
import type { Stall } from '../../replica/primitives/stall.js';
import type { View } from '../../replica/space/live.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import type { AcrossParts, ListedSpaces, OpenSpace } from '../../api/across.js';
import { mustBeList } from '../../api/arguments.js';
import type { ConflictOf } from '../../api/conflict.js';
import type { CallParts } from '../../api/features.js';
import type { PendingUpdate, Space } from '../../api/space.js';
import { observeAcross } from './machine/observe-across.js';

/** How often a space that was one too many asks for room again. */
const RETRY_MS = 1_000;

/** One name of the list. While the space is opening, it has neither `space` nor `error`. */
interface Member<A extends AppDefinition> {
  readonly name: string;
  space?: Space<A>;
  error?: OxbowError;
  /** Ends the opening, or closes the space. */
  leave(): void;
}

export function listedSpaces<A extends AppDefinition>(
  call: CallParts<A>, open: OpenSpace<A>, parts: AcrossParts<A>,
): ListedSpaces<A> {
  return new Members(call, open, parts);
}

class Members<A extends AppDefinition> implements ListedSpaces<A> {
  names: readonly string[];
  missing: readonly string[];
  loading: boolean;
  readonly #call: CallParts<A>;
  readonly #open: OpenSpace<A>;
  readonly #parts: AcrossParts<A>;
  /** In the order of the list. */
  #members = new Map<string, Member<A>>();
  readonly #stopList: () => void;
  /** Set only while there are members, so that nothing refers to an idle list. */
  #stopHealth: (() => void) | undefined;
  #cancelRetry: ReturnType<Clock['after']> | undefined;
  #isTellingSoon = false;
  #isClosed = false;
  readonly #pending = new Joined<PendingUpdate>();
  readonly #conflicts = new Joined<ConflictOf<A>>();

  constructor(call: CallParts<A>, open: OpenSpace<A>, parts: AcrossParts<A>) {
    this.#call = call;
    this.#open = open;
    this.#parts = parts;
    this.names = this.missing = parts.names;
    this.loading = parts.names.length > 0;
    this.#stopList = parts.list.subscribe(() => this.#readList());
    this.#readList();
  }

  get pending(): readonly PendingUpdate[] {
    return this.#pending.of(this.#spaces().map((space) => space.pending()));
  }

  get conflicts(): readonly ConflictOf<A>[] {
    return this.#conflicts.of(this.#spaces().map((space) => space.conflicts));
  }

  observe<R>(fn: (tx: AcrossTx<A>) => R, view: View | undefined): Observed<R> {
    return observeAcross(this.#parts.runner, this.rows(view), fn);
  }

  rows(view: View | undefined): ReadonlyMap<string, Reader> {
    const rows = new Map<string, Reader>();
    for (const member of this.#members.values()) {
      const replica = this.#replicaOf(member);
      if (replica !== undefined) rows.set(member.name, replica.rows(view));
    }
    return rows;
  }

  stalled(name: string): Stall | undefined {
    const member = this.#members.get(name);
    return member?.space?.health.stalled ?? member?.error;
  }

  space(name: string): Space<A> | undefined {
    return this.#members.get(name)?.space;
  }

  spaceOf(table: string, key: Value, view: View | undefined): Space<A> | undefined {
    const text = keyText(key);
    for (const member of this.#members.values()) {
      if (this.#replicaOf(member)?.rows(view).row(table, text) !== undefined) return member.space;
    }
    return undefined;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#stopList();
    this.#cancelRetry?.();
    this.#follow([]);
  }

  /** If the list fails, the spaces of its last result stay. */
  #readList(): void {
    let names = this.names;
    try {
      const given = this.#parts.list.get();
      mustBeList(given, 'replica.across(home.live((tx) => [name, …]))');
      names = [...new Set(given)];
    } catch (cause) {
      const message = `The list of across() threw: ${errorMessage(cause)}.`;
      this.#call.report(new OxbowError('listener-failed', message, { cause }));
    }
    this.#follow(names);
  }

  #follow(names: readonly string[]): void {
    const wanted = new Set(this.#parts.list.isIdle === true ? [] : names);
    const former = this.#members;
    // Close first, to make room for the new spaces.
    for (const member of former.values()) if (!wanted.has(member.name)) member.leave();
    this.#members = new Map();
    for (const name of wanted) {
      const member = former.get(name) ?? { name, leave: () => undefined };
      this.#members.set(name, member);
      if (member.space === undefined && (!former.has(name) || member.error)) this.#bring(member);
    }
    if (wanted.size > 0) {
      this.#stopHealth ??= this.#call.page.ask(({ machine }) =>
        machine.onHealthChange(() => this.#look(false)));
    } else {
      this.#stopHealth?.();
      this.#stopHealth = undefined;
    }
    const isSame = sameValue(this.names, names);
    if (!isSame) this.names = names;
    this.#look(!isSame || former.size !== wanted.size);
  }

  /** Opens the space. The error of an earlier attempt stays until this one succeeds. */
  #bring(member: Member<A>): void {
    member.leave();
    const opening = new AbortController();
    member.leave = () => opening.abort();
    this.#open(member.name, { signal: opening.signal }).then((space) => {
      if (opening.signal.aborted) space.close();
      else this.#opened(member, space);
    }, (error: OxbowError) => {
      if (!opening.signal.aborted) this.#failed(member, error);
    });
  }

  #opened(member: Member<A>, space: Space<A>): void {
    const hadFailed = member.error !== undefined;
    member.space = space;
    delete member.error;
    const followers = this.#replicaOf(member)?.lives.followers.add(this.#parts.lives);
    const stopUpdates = space.subscribe(() => this.#tellSoon());
    member.leave = () => {
      followers?.delete(this.#parts.lives);
      stopUpdates();
      space.close();
    };
    this.#look(true);
    if (hadFailed) this.#retry();
  }

  #failed(member: Member<A>, error: OxbowError): void {
    const isKnown = error.code === 'too-many-spaces'
      ? this.#firstWithoutRoom() !== undefined
      : error.code === member.error?.code || error.code === 'replica-closed';
    if (!isKnown) this.#call.report(error);
    member.error = error;
    if (error.code === 'too-many-spaces') {
      this.#cancelRetry ??= this.#call.clock.after(RETRY_MS, () => this.#retry());
    }
    this.#look(false);
  }

  /** Other code, or another tab, may have closed spaces. Each success tries the next space. */
  #retry(): void {
    this.#cancelRetry?.();
    this.#cancelRetry = undefined;
    const member = this.#firstWithoutRoom();
    if (member !== undefined) this.#bring(member);
  }

  #firstWithoutRoom(): Member<A> | undefined {
    for (const member of this.#members.values()) {
      if (member.error?.code === 'too-many-spaces') return member;
    }
    return undefined;
  }

  /** Updates `missing` and `loading`. `areRowsNew`: a space has joined or left. */
  #look(areRowsNew: boolean): void {
    const missing = this.names.filter((name) =>
      this.#replicaOf(this.#members.get(name))?.isLoaded !== true);
    const loading = missing.some((name) => {
      const { space, error } = this.#members.get(name) ?? {};
      return space === undefined ? error === undefined : space.health.loading;
    });
    const isSame = sameValue(missing, this.missing);
    if (!areRowsNew && isSame && loading === this.loading) return;
    if (!isSame) this.missing = missing;
    this.loading = loading;
    this.#parts.lives.onReplaced();
    this.#tellSoon();
  }

  #tellSoon(): void {
    if (this.#isTellingSoon) return;
    this.#isTellingSoon = true;
    this.#call.clock.soon(() => {
      this.#isTellingSoon = false;
      if (this.#isClosed) return;
      this.#parts.lives.notify(this.#call.report);
      this.#parts.listeners.call(this.#call.report);
    });
  }

  #spaces(): Space<A>[] {
    return [...this.#members.values()].flatMap(({ space }) => space ?? []);
  }

  /** This is another object each time the page has returned from the back/forward cache. */
  #replicaOf(member: Member<A> | undefined): SpaceReplica<A> | undefined {
    return member?.space && this.#call.page.present.machine.space(member.space.id);
  }
}

/** Joins lists, and returns the same array as long as they are the same arrays. */
class Joined<T> {
  #lists: readonly (readonly T[])[] = [];
  #all: readonly T[] = [];

  of(given: readonly (readonly T[])[]): readonly T[] {
    const lists = given.filter(({ length }) => length > 0);
    if (lists.length !== this.#lists.length || lists.some((list, i) => list !== this.#lists[i])) {
      this.#lists = lists;
      this.#all = lists.flat();
    }
    return this.#all;
  }
}
