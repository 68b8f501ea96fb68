/** The watches of heads that the clients of this node have begun, and the limits for them. */
import type { HeadsAnswer, HeadsQuestion } from '@oxbow/sdk/internal';
import { watchedRanges } from '../../clients/listing.js';
import type { NodeLimits } from '../../clients/limits.js';
import type { Claims, ClientWatches } from '../../clients/outputs.js';
import { Shares } from '../../clients/shares.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import { HeadWatch, type HeadWatchParts } from './head-watch.js';
import { ListWatch, type ListRequest } from './list-watch.js';

export interface HeadWatchesParts extends HeadWatchParts {
  readonly clock: Pick<HostClock, 'after' | 'soon'>;
  readonly limits: Pick<NodeLimits, 'spacesBytesMax'>;
  /** This node's name. */
  readonly name: string;
  /** True if the app has `access`. */
  readonly hasRule: boolean;
  /** See `HeadsNews.lacksPast`. */
  readonly lacksPast?: boolean;
}

/** Each watch of a pattern costs every leader some work for each commit. */
const PER_USER_MAX = 64;
const ALL_MAX = 512;
/** If lists have to take turns, each keeps its place for at least this long. */
const TURN_MS = 10_000;
/**
 * A question outlives its watch: the store still reads the list, and the leader waits up to two
 * seconds for news. A user with so many open questions for each group begins no further watch.
 */
const QUESTIONS_PER_USER_MAX = 512;
/** Each has up to two open questions for a group. */
const LISTS_PER_USER_MAX = QUESTIONS_PER_USER_MAX / 2;
/** A list costs only memory. A node watches one name for so many bytes of its memory for spaces. */
const BYTES_PER_NAME = 4_096;
/** Even a small node has room for the longest list, with as many names that have left it. */
const NAMES_MIN = 100_000;

export class HeadWatches {
  readonly #parts: HeadWatchesParts;
  /** With their users. */
  readonly #all = new Map<HeadWatch, Claims['user']>();
  readonly #shares = new Shares<HeadWatch>(1);
  readonly #lists = new Map<ListWatch, { readonly user: Claims['user']; isServed: boolean }>();
  readonly #listShares = new Shares<ListWatch>();
  /** How many names the lists have: those of each user, and all. */
  readonly #namesOf = new Map<Claims['user'], number>();
  #names = 0;
  /** How many questions to leaders are open for each user. */
  readonly #open = new Map<Claims['user'], number>();
  #begun = 0;

  constructor(parts: HeadWatchesParts) {
    this.#parts = parts;
  }

  /** Returns the watches of one connection. */
  of(claims: Claims, send: (id: number, answer: HeadsAnswer) => void): ClientWatches {
    const own = new Map<number, HeadWatch | ListWatch>();
    const parts = { ...this.#parts, questions: this.#countedFor(claims.user) };
    let highestId = -1;
    const begin = (id: number, question: HeadsQuestion): HeadWatch | ListWatch | undefined => {
      const { turn, pattern } = question;
      const isNew = turn === 0 && id > highestId;
      highestId = Math.max(highestId, id);
      if (!isNew) return void send(id, { code: 'watch-ended' });
      if (!this.#makeRoomFor(claims.user, question)) return void send(id, { code: 'server-busy' });
      const name = `${this.#parts.name} ${++this.#begun}`;
      if (question.list !== undefined) {
        const list = this.#beginList(parts, {
          name, claims, send: (answer) => send(id, answer), ended: () => own.delete(id),
        });
        own.set(id, list);
        return list;
      }
      const { ranges, asks, isPartial } = watchedRanges(claims, pattern);
      const { lacksPast } = this.#parts;
      const caveats = { ...(isPartial && { isPartial }), ...(lacksPast && { lacksPast }) };
      const watch: HeadWatch = new HeadWatch(parts, {
        claims, ranges, asks: asks && this.#parts.hasRule, name,
        send: (answer) => send(id, 'code' in answer ? answer : { ...answer, ...caveats }),
        ended: () => {
          own.delete(id);
          this.#all.delete(watch);
          this.#shares.delete(claims.user, watch);
        },
      });
      own.set(id, watch);
      this.#all.set(watch, claims.user);
      this.#shares.add(claims.user, watch);
      return watch;
    };
    return {
      ask: (id, question) => {
        if (question.ends === true) own.get(id)?.end();
        else (own.get(id) ?? begin(id, question))?.ask(question);
      },
      end: (code) => {
        for (const watch of [...own.values()]) watch.end(code);
      },
    };
  }

  #beginList(parts: HeadWatchParts, request: Omit<ListRequest, 'resized'>): ListWatch {
    const { user } = request.claims;
    const turn = { user, isServed: false };
    const cancelTurn = parts.clock.after(TURN_MS, () => { turn.isServed = true; });
    const list: ListWatch = new ListWatch(parts, {
      ...request,
      resized: (by) => {
        this.#names += by;
        addTo(this.#namesOf, user, by);
        if (by > 0) this.#makeRoomForNames(list, user);
      },
      ended: () => {
        request.ended();
        this.#lists.delete(list);
        this.#listShares.delete(user, list);
        cancelTurn();
      },
    });
    this.#lists.set(list, turn);
    this.#listShares.add(user, list);
    return list;
  }

  /**
   * On a full node, the users with the most names take turns. Nobody loses a list to a user with
   * more than twice as many names, and nobody has to wait for such a user's turn to end.
   */
  #makeRoomForNames(grown: ListWatch, asker: Claims['user']): void {
    const namesMax = Math.max(NAMES_MIN, this.#parts.limits.spacesBytesMax / BYTES_PER_NAME);
    while (this.#names > namesMax) {
      const own = this.#namesOf.get(asker) ?? 0;
      let [loser, most] = [grown, own / 2];
      for (const [list, { user, isServed }] of this.#lists) {
        const names = this.#namesOf.get(user) ?? 0;
        if (names > most && (isServed || names > 2 * own)) [loser, most] = [list, names];
      }
      loser.end('server-busy');
    }
  }

  #countedFor(user: Claims['user']): HeadWatchParts['questions'] {
    return {
      ask: (node, question, done) => {
        addTo(this.#open, user, 1);
        this.#parts.questions.ask(node, question, (found) => {
          addTo(this.#open, user, -1);
          done(found);
        });
      },
    };
  }

  /** If the node has no room, the user with the most watches loses the newest one. */
  #makeRoomFor(user: Claims['user'], { list }: HeadsQuestion): boolean {
    const groups = Math.max(1, this.#parts.engine.servingGroups.length);
    if ((this.#open.get(user) ?? 0) >= QUESTIONS_PER_USER_MAX * groups) return false;
    if (list !== undefined) return this.#listShares.countOf(user) < LISTS_PER_USER_MAX;
    if (this.#shares.countOf(user) >= PER_USER_MAX) return false;
    if (this.#all.size < ALL_MAX) return true;
    const newest = [...this.#shares.ofMost].at(-1);
    if (newest === undefined || !this.#shares.canSpare(this.#all.get(newest), user)) return false;
    newest.end('server-busy');
    return true;
  }

  /** Call this when a group has a new leader, or partitions have moved. */
  followSoon(): void {
    if (this.#all.size + this.#lists.size === 0) return;
    this.#parts.clock.soon(() => {
      for (const watch of [...this.#all.keys(), ...this.#lists.keys()]) watch.follow();
    });
  }

  stop(): void {
    for (const watch of [...this.#all.keys(), ...this.#lists.keys()]) watch.end();
  }
}

function addTo<Key>(counts: Map<Key, number>, key: Key, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count === 0) counts.delete(key);
  else counts.set(key, count);
}
