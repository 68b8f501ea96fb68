/**
 * A leader's part in watching a list of names (host/questions/list-watch.ts). Devices are many, so
 * they cannot each search the journal. Instead, a commit finds the lists that name its space.
 *
 * 1. A name is registered before its head is read from the store, so no commit falls between.
 * 2. A right is found as for an open space, but only what the rule has read stays in memory, and
 *    not the rule space. A write to those rows *unsettles* the name until the rule has run again.
 * 3. Nothing is told about an unsettled name, and a mark waits for it.
 * 4. A space that the user may not read looks like one without commits.
 */
import { HEADS_PER_ANSWER_MAX, type SpaceAndCsn, type SpaceId } from '@oxbow/sdk/internal';
import { onlyName } from '../../clients/listing.js';
import { isMap } from '../../clients/rights.js';
import { ACCESS_FAILED } from '../../space/running/access-rule.js';
import { includesRead } from '../../space/running/right.js';
import type { GroupContext } from '../parts/config.js';
import {
  RightWatch, type RightWatches, type RuleReader, type RuleReads,
} from '../rights/right-watches.js';
import type { Barriers } from '../reads/barriers.js';

export interface ListAsk {
  /** No other list in the cluster has this name. */
  readonly list: string;
  readonly user: string | null;
  /** How many questions came before. A question is answered at the latest when the next comes. */
  readonly turn: number;
  /** `asks`: the app's `access` decides whether the user may read the space. */
  readonly add?: readonly (readonly [space: SpaceId, asks: boolean])[];
  readonly drop?: readonly SpaceId[];
  /** "Repeat this number when I have every commit from before you first saw it." */
  readonly mark?: number;
  readonly ends?: boolean;
}

export interface ListFound {
  readonly history: string;
  readonly heads: readonly SpaceAndCsn[];
  readonly mark?: number | undefined;
}

/** Undefined: the leader does not have the list, so it must be begun again. */
export type ListDone = (found: ListFound | undefined) => void;

export interface ListedHeadsParts {
  readonly node: GroupContext;
  readonly barriers: Pick<Barriers, 'ask'>;
  readonly rights: () => RightWatches | undefined;
  readonly heldSpaces: () => readonly SpaceId[];
  /** See `GroupTransactions.readWaitsFor`. */
  readonly readWaitsFor: (space: SpaceId) => string | undefined;
}

interface Name {
  readonly list: List;
  readonly space: SpaceId;
  readonly asks: boolean;
  head: SpaceAndCsn | undefined;
  /** Undefined until the space has a commit, so that made-up names load no rule space. */
  mayRead: boolean | undefined;
  ground: Ground | undefined;
}

/** The names of one list for which the rule has read the same rows. */
interface Ground extends RuleReader, RuleReads {
  readonly key: string;
  readonly names: Set<Name>;
}

interface Mark {
  readonly serial: number;
  /** Set once the log has confirmed this leader: transactions that may be committed elsewhere. */
  held?: readonly (readonly [space: SpaceId, transaction: string | undefined])[];
  /** Set once those are decided: the names that were unsettled then, and still are. */
  awaited?: Set<Name>;
}

class List {
  readonly names = new Map<SpaceId, Name>();
  readonly grounds = new Map<string, Ground>();
  readonly unsettled = new Set<Name>();
  /** The unsettled names that wait for a lookup. */
  readonly due = new Set<Name>();
  /** The names whose lookups have failed, with the time of the next attempt. */
  readonly failed = new Map<Name, number>();
  readonly untold = new Map<SpaceId, SpaceAndCsn>();
  turn = 0;
  answerAtMs = 0;
  done: ListDone | undefined;
  mark: Mark | undefined;

  constructor(readonly id: string, readonly user: string | null) {}
}

/** Finds the heads of some names of one list, and then the rights to them. */
interface Lookup {
  readonly open: Map<Name, RightWatch | undefined>;
  /** Undefined while the store reads. */
  giveUpAtMs?: number;
}

const LOOKUPS_MAX = 32;
const NAMES_PER_LOOKUP_MAX = 128;
/** A rule space that takes longer to load, or stays held, must not keep other names waiting. */
const LOOKUP_MS = 2_000;
const BROKEN_RULE_MS = 30_000;
const SWEEP_MS = 500;
/** A list is dropped if its next question is this late. */
const UNASKED_MS = 10_000;

/** A question is answered after this time even without news, so that a lost one is noticed. */
export function listWaitMs({ add, mark, ends }: ListAsk): number {
  if (add !== undefined || ends === true) return 0;
  return mark === undefined ? 10_000 : 1_000;
}

export class ListedHeads {
  readonly #parts: ListedHeadsParts;
  readonly #lists = new Map<string, List>();
  readonly #bySpace = new Map<SpaceId, Set<Name>>();
  /** The lists with due names, which take turns. */
  readonly #waiting = new Set<List>();
  /** Each user has at most one. */
  readonly #lookups = new Map<List['user'], Lookup>();
  /** The lists that may have an answer. A turn looks at no others. */
  readonly #stirred = new Set<List>();
  #sweptMs = 0;

  constructor(parts: ListedHeadsParts) {
    this.#parts = parts;
  }

  // What happens in the group.

  chosen(head: SpaceAndCsn): void {
    for (const name of this.#bySpace.get(head[0]) ?? []) {
      raise(name, head);
      const { list, mayRead, ground } = name;
      if (mayRead === false || list.unsettled.has(name)) continue;
      // Another group may have committed the end of the right already.
      const voted = ground && this.#parts.rights()?.parts.votedEffects(ground.ruleSpace);
      if (mayRead === undefined || voted !== undefined) this.#unsettle(name);
      else this.#settle(name, true);
    }
  }

  changedInStore(space: SpaceId): void {
    for (const name of this.#bySpace.get(space) ?? []) this.#unsettle(name);
    this.#parts.rights()?.changedInStore(space);
  }

  forget(): void {
    for (const list of this.#lists.values()) this.#end(list);
    this.#lookups.clear();
  }

  // Questions.

  ask(ask: ListAsk, done: ListDone): void {
    const { config, turn: { elapsedMs } } = this.#parts.node;
    const { add = [], drop = [], mark } = ask;
    const list = this.#lists.get(ask.list) ?? new List(ask.list, ask.user);
    const isForeign = add.some(([space]) =>
      config.hasSpace?.(space) === false && !isMap(space, config));
    if (ask.ends === true || ask.turn !== list.turn || isForeign) {
      this.#end(list);
      return done(undefined);
    }
    this.#lists.set(list.id, list);
    this.#answer(list);
    list.turn += 1;
    list.done = done;
    list.answerAtMs = elapsedMs + listWaitMs(ask);
    for (const space of drop) this.#drop(list, space);
    for (const [space, asks] of add) this.#add(list, space, asks);
    if (mark !== list.mark?.serial) list.mark = mark === undefined ? undefined : { serial: mark };
    if (list.mark !== undefined && list.mark.held === undefined) this.#confirm(list, list.mark);
    this.#stirred.add(list);
  }

  #add(list: List, space: SpaceId, asks: boolean): void {
    this.#drop(list, space);
    const name = { list, space, asks, head: undefined, mayRead: undefined, ground: undefined };
    list.names.set(space, name);
    this.#bySpace.set(space, (this.#bySpace.get(space) ?? new Set<Name>()).add(name));
    this.#unsettle(name);
  }

  #drop(list: List, space: SpaceId): void {
    const name = list.names.get(space);
    if (name === undefined) return;
    this.#detach(name);
    const others = this.#bySpace.get(space);
    for (const set of [others, list.unsettled, list.due, list.mark?.awaited]) set?.delete(name);
    if (others?.size === 0) this.#bySpace.delete(space);
    list.names.delete(space);
    list.untold.delete(space);
  }

  #end(list: List): void {
    for (const space of list.names.keys()) this.#drop(list, space);
    this.#lists.delete(list.id);
    this.#waiting.delete(list);
    list.done?.(undefined);
    list.done = undefined;
  }

  #confirm(list: List, mark: Mark): void {
    const { barriers, heldSpaces, readWaitsFor } = this.#parts;
    barriers.ask({
      then: () => {
        const held = heldSpaces().filter((space) => readWaitsFor(space) !== undefined);
        const grounds = held.length > 0 ? [...list.grounds.values()] : [];
        const ruleSpaces = new Set(grounds.map(({ ruleSpace }) => ruleSpace));
        mark.held ??= held.filter((space) => list.names.has(space) || ruleSpaces.has(space))
          .map((space) => [space, readWaitsFor(space)]);
        this.#stirred.add(list);
      },
    });
  }

  /** Call this at the end of each turn, after the barriers were answered. */
  told(): void {
    const { node: { turn: { elapsedMs } }, readWaitsFor } = this.#parts;
    if (elapsedMs - this.#sweptMs >= SWEEP_MS) this.#sweep(elapsedMs);
    for (const list of this.#stirred) {
      const { mark, untold, answerAtMs, done } = list;
      const isHeld = mark?.held?.some(([space, by]) => readWaitsFor(space) === by);
      if (mark !== undefined && isHeld === false) mark.awaited ??= new Set(list.unsettled);
      if (isHeld !== true || done === undefined) this.#stirred.delete(list);
      const isNews = untold.size > 0 || mark?.awaited?.size === 0;
      if (isNews || elapsedMs >= answerAtMs) this.#answer(list);
    }
    for (const list of this.#waiting) {
      if (this.#lookups.size >= LOOKUPS_MAX) break;
      if (!this.#lookups.has(list.user)) this.#lookUp(list);
    }
  }

  #sweep(nowMs: number): void {
    this.#sweptMs = nowMs;
    for (const { open, giveUpAtMs = Infinity } of this.#lookups.values()) {
      if (nowMs >= giveUpAtMs) for (const name of open.keys()) this.#unsettle(name);
    }
    for (const list of this.#lists.values()) {
      for (const [name, atMs] of list.failed) if (nowMs >= atMs) this.#unsettle(name);
      if (nowMs >= list.answerAtMs + UNASKED_MS) this.#end(list);
      else if (nowMs >= list.answerAtMs) this.#stirred.add(list);
    }
  }

  #answer(list: List): void {
    const { done, untold, mark } = list;
    if (done === undefined) return;
    list.done = undefined;
    const heads = takeFrom(untold, HEADS_PER_ANSWER_MAX);
    const isReached = mark?.awaited?.size === 0 && untold.size === 0;
    const { history } = this.#parts.node.config;
    done({ history, heads, mark: isReached ? mark.serial : undefined });
  }

  // Heads and rights.

  #unsettle(name: Name): void {
    this.#detach(name);
    name.list.unsettled.add(name);
    name.list.due.add(name);
    this.#waiting.add(name.list);
  }

  #lookUp(list: List): void {
    const { config, outputs, turn } = this.#parts.node;
    const names = takeFrom(list.due, NAMES_PER_LOOKUP_MAX);
    this.#waiting.delete(list);
    if (list.due.size > 0) this.#waiting.add(list);
    if (names.length === 0) return;
    const lookup: Lookup = { open: new Map(names.map((name) => [name, undefined])) };
    this.#lookups.set(list.user, lookup);
    const ranges = names.map(({ space }) => space).sort().map(onlyName);
    outputs.readHeads({ ranges, max: ranges.length }, (found) => {
      if (this.#lookups.get(list.user) !== lookup) return;
      lookup.giveUpAtMs = turn.elapsedMs + LOOKUP_MS;
      if (lookup.open.size === 0) this.#lookups.delete(list.user);
      const stored = new Map(found?.heads?.map((head) => [head[0], head]));
      for (const name of lookup.open.keys()) {
        raise(name, stored.get(name.space));
        if (found?.heads === undefined) this.#retry(name, 0);
        else if (isMap(name.space, config)) this.#settle(name, false);
        else if (!name.asks) this.#settle(name, true);
        else if (name.head === undefined) this.#settle(name, undefined);
        else this.#askRule(name, lookup);
      }
    });
  }

  #askRule(name: Name, lookup: Lookup): void {
    const [rights, { user }] = [this.#parts.rights(), name.list];
    if (rights === undefined || user === null) return this.#settle(name, false);
    const answered = (): void => {
      const { reads } = watch;
      if (reads === undefined || watch.mayBeChanging()) return;
      this.#noteGround(name, reads);
      this.#settle(name, includesRead(watch.right));
    };
    const watch: RightWatch = new RightWatch(rights, name.space, {
      user, given: 'none', rightChanged: answered, doubtEnded: answered,
      failed: (code, _message, isPassing) => {
        if (isPassing && code !== ACCESS_FAILED) return this.#retry(name, 0);
        // The device then asks for the space itself, and hears the reason.
        this.#settle(name, false);
        this.#retry(name, BROKEN_RULE_MS);
      },
    });
    lookup.open.set(name, watch);
    watch.start();
  }

  #noteGround(name: Name, reads: RuleReads): void {
    const { grounds } = name.list;
    const key = JSON.stringify([reads.ruleSpace, ...reads.rows]);
    const ground: Ground = grounds.get(key) ?? {
      ...reads, key, names: new Set(),
      runRule: () => { for (const one of ground.names) this.#unsettle(one); },
    };
    if (!grounds.has(key)) this.#parts.rights()?.note(ground.ruleSpace, ground, [], ground.rows);
    grounds.set(key, ground);
    ground.names.add(name);
    name.ground = ground;
  }

  #settle(name: Name, mayRead: boolean | undefined): void {
    const { list, space, head } = name;
    this.#leaveLookup(name);
    name.mayRead = mayRead;
    list.unsettled.delete(name);
    list.mark?.awaited?.delete(name);
    list.untold.set(space, mayRead === true && head !== undefined ? head : [space, 0]);
    this.#stirred.add(list);
  }

  #retry(name: Name, afterMs: number): void {
    this.#leaveLookup(name);
    name.list.failed.set(name, this.#parts.node.turn.elapsedMs + afterMs);
  }

  /** Ends everything that could settle or unsettle the name later. */
  #detach(name: Name): void {
    const { list, ground } = name;
    this.#leaveLookup(name);
    list.failed.delete(name);
    name.ground = undefined;
    ground?.names.delete(name);
    if (ground?.names.size !== 0) return;
    list.grounds.delete(ground.key);
    this.#parts.rights()?.note(ground.ruleSpace, ground, ground.rows, []);
  }

  /** A lookup keeps its place while the store reads, so that ended lists cannot pile up reads. */
  #leaveLookup(name: Name): void {
    const { user } = name.list;
    const { open, giveUpAtMs } = this.#lookups.get(user) ?? {};
    open?.get(name)?.end();
    open?.delete(name);
    if (open?.size === 0 && giveUpAtMs !== undefined) this.#lookups.delete(user);
  }
}

/** The store's answer may be older than a commit that was chosen while it read. */
function raise(name: Name, head: SpaceAndCsn | undefined): void {
  if (head !== undefined && head[1] > (name.head?.[1] ?? 0)) name.head = head;
}

/** Removes the first values from a set or a map, and returns them. */
export function takeFrom<Key, Value>(
  all: { entries(): Iterable<[Key, Value]>; delete(key: Key): unknown }, max: number,
): Value[] {
  const taken: Value[] = [];
  for (const [key, value] of all.entries()) {
    all.delete(key);
    if (taken.push(value) === max) break;
  }
  return taken;
}
