/**
 * Finds the spaces that a user may read, for `replica.spaces`. Names are spread over the groups by
 * their hashes, so one search has two steps:
 *
 * 1. The leader of each group reads its first names in the ranges. They are merged, up to the first
 *    name at which any leader has stopped.
 * 2. Where the token says `ask`, the leader of the space asks the app's `access`.
 *
 * A search looks at a bounded number of names. Users take turns, and each pauses after a search for
 * as long as it took. So no user has a search running for more than half of the time.
 */
import { LISTED_NAMES_MAX, type SpaceId } from '@oxbow/sdk/internal';
import { allDone } from '../../clients/all-done.js';
import type { Claims, Search, Searched } from '../../clients/outputs.js';
import { asks, rightTo } from '../../clients/rights.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { ServingEngine } from '../../engine/engine.js';
import { includesRead } from '../../space/running/right.js';
import type { NamesFound } from '../../space/store/state-store.js';
import type { NodeQuestions } from './node-questions.js';
import type { NamesOfGroups, Question } from './question-kinds.js';

export interface SpaceSearchParts {
  readonly engine: Pick<ServingEngine, 'storingGroups' | 'groupOf' | 'leaderOf'>;
  readonly questions: Pick<NodeQuestions, 'ask'>;
  readonly clock: Pick<HostClock, 'now' | 'after'>;
  /** True if the app has `access`. */
  readonly hasRule: boolean;
}

type Done = (found: Searched) => void;
/** Work that counts against the time of a user. */
type Task = (ended: () => void) => void;
type User = Claims['user'];

const RUNNING_MAX = 8;
const WAITING_PER_USER_MAX = 16;
const PAUSE_MS = { min: 10, max: 2_000 };
/** Names with the same braces follow each other in one group, so an even share would be too few. */
const NAMES_PER_GROUP_MIN = 32;
const NO_LEADER = { code: 'not-leader' };

export class SpaceSearch {
  readonly #parts: SpaceSearchParts;
  /** The searches that have not begun, of all users who wait, search or pause. */
  readonly #waiting = new Map<User, Task[]>();
  /** The users whose next search may begin, in order. */
  readonly #due: User[] = [];
  #running = 0;

  constructor(parts: SpaceSearchParts) {
    this.#parts = parts;
  }

  search(search: Search, done: Done): void {
    if (search.ranges.length === 0) return done({ names: [], until: undefined });
    const isTaken = this.#enqueue(search.claims.user, (ended) =>
      this.#findNames(search, (found) => {
        ended();
        done(found);
      }));
    if (!isTaken) done({ code: 'server-busy' });
  }

  /**
   * Only the second step, for names that are known. If the token alone decides, `done` is called at
   * once. Undefined: there is no answer now.
   */
  keepReadable(
    claims: Claims, names: readonly SpaceId[],
    done: (readable: ReadonlySet<SpaceId> | undefined) => void,
  ): void {
    const readable = new Set(names.filter((name) => includesRead(rightTo(name, claims))));
    const asked = this.#parts.hasRule
      ? names.filter((name) => !readable.has(name) && asks(name, claims)) : [];
    const next = (): void => {
      if (asked.length === 0) return done(readable);
      const part = { names: asked.splice(0, LISTED_NAMES_MAX) };
      const isTaken = this.#enqueue(claims.user, (ended) =>
        this.#keepReadable(claims, part, (found) => {
          ended();
          if ('code' in found) return done(undefined);
          for (const name of found.names) readable.add(name);
          next();
        }));
      if (!isTaken) done(undefined);
    };
    next();
  }

  /** Returns false if too much of the user waits. */
  #enqueue(user: User, task: Task): boolean {
    const waiting = this.#waiting.get(user);
    if (waiting === undefined) {
      this.#waiting.set(user, [task]);
      this.#due.push(user);
      this.#beginDue();
    } else if (waiting.length < WAITING_PER_USER_MAX) waiting.push(task);
    else return false;
    return true;
  }

  #beginDue(): void {
    const { clock } = this.#parts;
    while (this.#running < RUNNING_MAX) {
      const user = this.#due.shift();
      if (user === undefined) return;
      const task = this.#waiting.get(user)?.shift();
      if (task === undefined) {
        this.#waiting.delete(user);
        continue;
      }
      const beganMs = clock.now();
      this.#running += 1;
      task(() => {
        this.#running -= 1;
        clock.after(Math.min(PAUSE_MS.max, Math.max(PAUSE_MS.min, clock.now() - beganMs)), () => {
          this.#due.push(user);
          this.#beginDue();
        });
        this.#beginDue();
      });
    }
  }

  #findNames({ claims, ranges }: Search, done: Done): void {
    const { storingGroups: all } = this.#parts.engine;
    const share = Math.max(NAMES_PER_GROUP_MIN, Math.ceil(2 * LISTED_NAMES_MAX / all.length));
    const ask = { ranges, max: Math.min(LISTED_NAMES_MAX, share) };
    this.#askLeaders(all, (groups) => ({ what: 'names', groups, ask }), (found) => {
      if (found === undefined) return done(NO_LEADER);
      const [stop] = found.flatMap(({ until }) => until ?? []).sort();
      const names = [...new Set(found.flatMap((one) => one.names))]
        .filter((name) => stop === undefined || name < stop).sort();
      const until = names[LISTED_NAMES_MAX] ?? stop;
      this.#keepReadable(claims, { names: names.slice(0, LISTED_NAMES_MAX), until }, done);
    });
  }

  #keepReadable(claims: Claims, { names, until }: NamesFound, done: Done): void {
    const { engine, hasRule } = this.#parts;
    const { user } = claims;
    const given = new Set(names.filter((name) => includesRead(rightTo(name, claims))));
    if (!hasRule || user === null) return done({ names: [...given], until });
    const asked = new Map<number, SpaceId[]>();
    for (const name of names.filter((one) => !given.has(one) && asks(one, claims))) {
      const group = engine.groupOf(name);
      asked.set(group, [...asked.get(group) ?? [], name]);
    }
    this.#askLeaders([...asked.keys()], (groups) => ({
      what: 'readable', user, groups: groups.map((group) => [group, asked.get(group) ?? []]),
    }), (found) => done(found === undefined
      ? NO_LEADER : { names: [...given, ...found.flatMap((one) => one.names)].sort(), until }));
  }

  /**
   * Asks each node once, for all the groups that it leads. There is no answer if one is missing.
   */
  #askLeaders(
    groups: readonly number[],
    questionFor: (groups: readonly number[]) => Question<'names'> | Question<'readable'>,
    done: (answer: NamesOfGroups | undefined) => void,
  ): void {
    const { engine, questions } = this.#parts;
    const led = new Map<string, number[]>();
    for (const group of groups) {
      const leader = engine.leaderOf(group);
      if (leader === undefined) return done(undefined);
      led.set(leader, [...led.get(leader) ?? [], group]);
    }
    allDone<readonly [string, number[]], NamesOfGroups | undefined>(
      [...led], ([node, own], next) => questions.ask(node, questionFor(own), next),
      (answers) => done(answers.every((one) => one !== undefined) ? answers.flat() : undefined));
  }
}
