/**
 * A leader's part in watching heads (host/questions/head-watch.ts). The leader has one journal of
 * its recent commits, and each question brings a cursor into that journal. A cursor that does not
 * fit begins again, with the list of all heads from the store:
 *
 * 1. The cursor is placed before the list is read, so no commit falls between the two.
 * 2. A journal belongs to one leadership and one share of the partitions. Whenever other nodes may
 *    have made commits in its spaces, a new journal begins.
 * 3. A mark is answered after the list, under the conditions of past-reads.ts. It does not wait for
 *    transactions or erasures, but names their spaces.
 * 4. Every question is answered in time, however slow the store is. The next question then waits
 *    for the same read, because a new one would be just as late.
 * 5. A watch ends with its link, which may be sooner than a slow read. So the leader keeps such a
 *    page for the next watch, and adds the commits that the journal has got since the read began.
 *
 * The lists of devices (listed-heads.ts) hear of the same commits, and end with the journal.
 */
import type { SpaceAndCsn, SpaceId } from '@oxbow/sdk/internal';
import { isMap } from '../../clients/rights.js';
import { onlyName } from '../../clients/listing.js';
import { WHOLE_RING, type Share } from '../../cluster/placement/space-hash.js';
import type { NameRange, NamesFound } from '../../space/store/state-store.js';
import { isDate } from '../../time/timestamps.js';
import { ListedHeads, type ListAsk, type ListDone, type ListedHeadsParts } from './listed-heads.js';
import type { PastReadsParts } from '../reads/past-reads.js';

export interface HeadsCursor {
  readonly journal: string;
  /** How many commits of the journal are told. */
  readonly told: number;
  /** The list goes on with this name. Undefined: it is complete. */
  readonly listFrom?: string | undefined;
}

export interface HeadsAsk {
  /** Names the watch. Its new question ends the one that waits. */
  readonly watch: string;
  readonly ranges: readonly NameRange[];
  /** The most heads of the list in one answer. */
  readonly max: number;
  readonly cursor?: HeadsCursor | undefined;
  /** A timestamp in microseconds, or the question for one. */
  readonly mark?: number | 'now' | undefined;
}

export interface HeadsFound {
  readonly history: string;
  readonly heads: readonly SpaceAndCsn[];
  readonly cursor: HeadsCursor;
  /** Set if this answer completes the list, or reaches the mark: for which partitions. */
  readonly share?: Share | undefined;
  /** Set if the mark is reached. */
  readonly held?: readonly SpaceId[] | undefined;
  /** The answer to `'now'`. */
  readonly presentUs?: number | undefined;
  /** Why the mark cannot be reached now. */
  readonly obstacle?: 'moment-ahead' | 'date-wrong' | undefined;
}

/** Undefined: this node cannot answer for the group now. */
export type HeadsDone = (found: HeadsFound | undefined) => void;

export interface HeadChangesParts extends Omit<PastReadsParts, 'outputs'>, ListedHeadsParts {
  /** Undefined: this node does not lead, or does not know yet which spaces are held. */
  readonly term: () => string | undefined;
}

interface Journal {
  readonly name: string;
  readonly share: Share;
  /** How many commits were dropped from the start of `commits`. */
  dropped: number;
  readonly commits: SpaceAndCsn[];
  /** Spaces that have changed in the store, and whose heads are being read. */
  readonly unread: SpaceId[];
  /** By watch. */
  readonly pages: Map<string, Page>;
  /** By what was asked of the store, as JSON. */
  readonly slowPages: Map<string, SlowPage>;
  askedMs: number;
}

/** A part of the list that the store reads for a watch. */
interface Page {
  /** See `HeadsCursor.listFrom`. */
  readonly from: string;
  readonly sinceMs: number;
  /** Set once the store has answered. `found` is undefined if it has failed. */
  read?: { readonly found: NamesFound | undefined; readonly atMs: number };
}

/** A page whose read took longer than a question waits. */
interface SlowPage {
  readonly found: NamesFound;
  /** The end of the journal when the read began. */
  readonly told: number;
  usedMs: number;
}

interface Question {
  readonly ask: HeadsAsk;
  readonly journal: Journal;
  readonly done: HeadsDone;
  readonly sinceMs: number;
  cursor: HeadsCursor;
  /** `news`: it waits for a commit. `store`, `log`: it waits for their answers. */
  awaits: 'news' | 'store' | 'log' | { readonly added: number; readonly held: readonly SpaceId[] };
}

/** A question is answered after this time even without news, so that a lost one is noticed. */
const HEADS_WAIT_MS = 2_000;
/** A page that the store has read is dropped if its watch does not ask for it within this time. */
const UNCLAIMED_MS = 5_000;
/** Operators are told of a page that takes longer than this, at most once a minute. */
const SLOW_PAGE_MS = 4_000;
const SLOW_LOG_MS = 60_000;
const SLOW = 'The store is slow to list the heads of spaces, so new feeds and reports start late. Check the load of ' +
  'the disk or the database.';
const JOURNAL_MAX = 64 * 1_024;
/** A journal or a slow page for which nobody has asked for this long is dropped. */
const UNUSED_MS = 30_000;
const QUESTIONS_MAX = 4_096;
const SLOW_PAGES_MAX = 256;
const CHANGES_PER_ANSWER_MAX = 4_096;

export class HeadChanges {
  readonly #parts: HeadChangesParts;
  /** By watch. */
  readonly #questions = new Map<string, Question>();
  readonly #lists: ListedHeads;
  #journal: Journal | undefined;
  #journals = 0;
  #slowLoggedMs = -Infinity;

  constructor(parts: HeadChangesParts) {
    this.#parts = parts;
    this.#lists = new ListedHeads(parts);
  }

  /** True while `told` must be called from time to time. */
  get isWatched(): boolean {
    return this.#journal !== undefined;
  }

  // What happens in the group.

  chosen(...head: SpaceAndCsn): void {
    const journal = this.#journal;
    if (journal === undefined) return;
    this.#lists.chosen(head);
    if (journal.commits.push(head) < JOURNAL_MAX) return;
    journal.dropped += journal.commits.splice(0, JOURNAL_MAX / 2).length;
  }

  /** The space has changed without its actor: it was erased, or another node has written it. */
  changedInStore(space: SpaceId): void {
    const journal = this.#journal;
    if (journal === undefined) return;
    this.#lists.changedInStore(space);
    journal.unread.push(space);
    this.#parts.node.outputs.readHeads({ ranges: [onlyName(space)], max: 1 }, (found) => {
      if (journal !== this.#journal) return;
      if (found?.heads === undefined) return this.forget();
      journal.unread.splice(journal.unread.indexOf(space), 1);
      for (const head of found.heads) this.chosen(...head);
    });
  }

  /** Call this when other nodes may make commits in spaces of this group. */
  forget(): void {
    this.#journal = undefined;
    this.#lists.forget();
    for (const question of [...this.#questions.values()]) this.#end(question, undefined);
  }

  // Questions.

  ask(ask: HeadsAsk, done: HeadsDone): void {
    const { elapsedMs } = this.#parts.node.turn;
    const earlier = this.#questions.get(ask.watch);
    if (earlier !== undefined) this.#end(earlier, undefined);
    const journal = this.#presentJournal();
    if (journal === undefined || this.#questions.size >= QUESTIONS_MAX) return done(undefined);
    journal.askedMs = elapsedMs;
    const fits = ask.cursor?.journal === journal.name && ask.cursor.told >= journal.dropped;
    // A page that was begun before the new cursor could lack commits.
    if (!fits) journal.pages.delete(ask.watch);
    const cursor = fits
      ? ask.cursor : { journal: journal.name, told: endOf(journal), listFrom: '' };
    const question: Question = { ask, journal, done, cursor, sinceMs: elapsedMs, awaits: 'news' };
    this.#questions.set(ask.watch, question);
    if (cursor.listFrom !== undefined) this.#list(question, cursor.listFrom);
    else if (ask.mark !== undefined) this.#mark(question, ask.mark);
  }

  askOfList(ask: ListAsk, done: ListDone): void {
    const journal = this.#presentJournal();
    if (journal === undefined) return done(undefined);
    journal.askedMs = this.#parts.node.turn.elapsedMs;
    // A mark says that nothing is missing, which holds only if the group still has the spaces.
    this.#lists.ask(ask, (found) =>
      done(found?.mark === undefined || this.#presentJournal() === journal ? found : undefined));
  }

  #presentJournal(): Journal | undefined {
    const { node: { config, turn }, term } = this.#parts;
    const [leadership, share] = [term(), config.share?.() ?? WHOLE_RING];
    const isSame = this.#journal !== undefined && areEqual(this.#journal.share, share);
    if (leadership === undefined || !isSame) this.forget();
    if (leadership === undefined) return undefined;
    this.#journal ??= {
      name: `${leadership} ${++this.#journals}`, share, dropped: 0, commits: [], unread: [],
      pages: new Map(), slowPages: new Map(), askedMs: turn.elapsedMs,
    };
    return this.#journal;
  }

  #list(question: Question, listFrom: string): void {
    const { ask: { watch, max, ranges: all }, journal } = question;
    const { share, pages, slowPages } = journal;
    const { outputs, turn } = this.#parts.node;
    question.awaits = 'store';
    if (share.served.length === 0) return this.#listed(question, { names: [], heads: [] });
    const ranges = all.filter(({ to }) => to > listFrom)
      .map(({ from, to }) => ({ from: from > listFrom ? from : listFrom, to }));
    const key = JSON.stringify({ ranges, max });
    if (pages.get(watch)?.from === listFrom) return;
    const kept = this.#updatedSlowPage(question, key);
    if (pages.size >= QUESTIONS_MAX) return this.#end(question, undefined);
    const page: Page = { from: listFrom, sinceMs: turn.elapsedMs };
    pages.set(watch, page);
    if (kept !== undefined) {
      page.read = { found: kept, atMs: turn.elapsedMs };
      return;
    }
    const told = endOf(journal);
    outputs.readHeads({ ranges, max }, (found) => {
      const atMs = turn.elapsedMs;
      page.read = { found, atMs };
      const isSlow = atMs - page.sinceMs >= HEADS_WAIT_MS;
      if (isSlow && found?.heads !== undefined && slowPages.size < SLOW_PAGES_MAX) {
        slowPages.set(key, { found, told, usedMs: atMs });
      }
    });
  }

  /** Returns undefined if no such page is kept, or if its changes do not fit into one answer. */
  #updatedSlowPage({ ask, journal }: Question, key: string): NamesFound | undefined {
    const page = journal.slowPages.get(key);
    if (page?.found.heads === undefined) return undefined;
    const since = { ask, journal, cursor: { journal: journal.name, told: page.told } };
    const changes = this.#takeChanges(since);
    if (since.cursor.told < endOf(journal)) {
      journal.slowPages.delete(key);
      return undefined;
    }
    page.usedMs = this.#parts.node.turn.elapsedMs;
    return { ...page.found, heads: [...page.found.heads, ...changes] };
  }

  #listed(question: Question, found: NamesFound | undefined): void {
    if (found?.heads === undefined) return this.#end(question, undefined);
    question.cursor = { ...question.cursor, listFrom: found.until };
    // The store may have spaces of other groups, and old copies.
    const heads = found.heads.filter(([space]) => this.#serves(space));
    const share = found.until === undefined ? question.journal.share : undefined;
    this.#answer(question, { heads, share });
  }

  /** Gives the pages that the store has read to the questions that wait for them. */
  #deliverPages({ pages }: Journal): void {
    const { outputs, turn: { elapsedMs } } = this.#parts.node;
    for (const [watch, { from, sinceMs, read }] of pages) {
      const question = this.#questions.get(watch);
      if (read === undefined) {
        const ms = elapsedMs - sinceMs;
        if (ms < SLOW_PAGE_MS || elapsedMs - this.#slowLoggedMs < SLOW_LOG_MS) continue;
        this.#slowLoggedMs = elapsedMs;
        outputs.log('warn', 'heads-slow', { ms, message: SLOW });
      } else if (question?.cursor.listFrom === from) {
        pages.delete(watch);
        this.#listed(question, read.found);
      } else if (elapsedMs - read.atMs >= UNCLAIMED_MS) {
        pages.delete(watch);
      }
    }
  }

  #mark(question: Question, atUs: number | 'now'): void {
    const { barriers, pipeline, hasPassed, presentUs, isDateAhead, heldSpaces } = this.#parts;
    if (atUs === 'now') {
      const nowUs = presentUs();
      return this.#answer(
        question, nowUs === undefined ? { obstacle: 'moment-ahead' } : { presentUs: nowUs });
    }
    if (isDate(atUs) && isDateAhead()) return this.#answer(question, { obstacle: 'date-wrong' });
    if (!hasPassed(atUs)) return this.#answer(question, { obstacle: 'moment-ahead' });
    // A transaction that takes a space from now on gets a later timestamp.
    const held = [...heldSpaces(), ...question.journal.unread]
      .filter((space) => this.#isWanted(space, question.ask));
    const { added } = pipeline;
    question.awaits = 'log';
    barriers.ask({ then: () => void (question.awaits = { added, held }) });
  }

  /** Call this at the end of each turn, after the barriers were answered. */
  told(): void {
    const { node: { turn: { elapsedMs } }, pipeline } = this.#parts;
    const journal = this.#journal;
    if (journal === undefined) return;
    if (elapsedMs - journal.askedMs >= UNUSED_MS) return this.forget();
    this.#lists.told();
    this.#deliverPages(journal);
    for (const [key, { usedMs }] of journal.slowPages) {
      if (elapsedMs - usedMs >= UNUSED_MS) journal.slowPages.delete(key);
    }
    for (const question of [...this.#questions.values()]) {
      const { awaits, journal: { share }, sinceMs } = question;
      if (typeof awaits === 'object' && pipeline.hasChosen(awaits.added)) {
        this.#answer(question, { share, held: awaits.held });
      } else if (elapsedMs - sinceMs >= HEADS_WAIT_MS) {
        this.#answer(question, {});
      } else if (awaits === 'news') {
        const heads = this.#takeChanges(question);
        if (heads.length > 0) this.#answer(question, { heads });
      }
    }
  }

  /** Adds the changes since the cursor. */
  #answer(question: Question, found: Partial<HeadsFound>): void {
    const { journal } = question;
    if (this.#questions.get(question.ask.watch) !== question) return;
    const isValid = this.#presentJournal() === journal && question.cursor.told >= journal.dropped;
    if (!isValid) return this.#end(question, undefined);
    const heads = [...found.heads ?? [], ...this.#takeChanges(question)];
    const { cursor } = question;
    const isBehind = cursor.told < endOf(journal);
    this.#end(question, {
      ...found, heads, cursor, history: this.#parts.node.config.history,
      held: isBehind ? undefined : found.held,
    });
  }

  /** Moves the cursor. A cursor that has fallen out of the journal stays. */
  #takeChanges(question: Pick<Question, 'ask' | 'journal' | 'cursor'>): SpaceAndCsn[] {
    const { journal: { commits, dropped }, ask } = question;
    const changes = new Map<SpaceId, number>();
    let { told } = question.cursor;
    for (; changes.size < CHANGES_PER_ANSWER_MAX; told++) {
      const commit = commits[told - dropped];
      if (commit === undefined) break;
      const [space, csn] = commit;
      if (this.#isWanted(space, ask)) changes.set(space, Math.max(csn, changes.get(space) ?? 0));
    }
    if (told > question.cursor.told) question.cursor = { ...question.cursor, told };
    return [...changes];
  }

  #end(question: Question, found: HeadsFound | undefined): void {
    if (this.#questions.get(question.ask.watch) !== question) return;
    this.#questions.delete(question.ask.watch);
    question.done(found);
  }

  #isWanted(space: SpaceId, { ranges }: HeadsAsk): boolean {
    return ranges.some(({ from, to }) => from <= space && space < to) &&
      !isMap(space, this.#parts.node.config);
  }

  #serves(space: SpaceId): boolean {
    const { config } = this.#parts.node;
    return config.hasSpace?.(space) !== false && !isMap(space, config);
  }
}

const endOf = ({ dropped, commits }: Journal): number => dropped + commits.length;

const areEqual = (a: Share, b: Share): boolean =>
  a.partitions === b.partitions && a.served.length === b.served.length &&
  a.served.every((partition, at) => partition === b.served[at]);
