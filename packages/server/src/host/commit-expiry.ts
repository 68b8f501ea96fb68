/**
 * Deletes old commits from this node's stores. New commits push the oldest ones out, but a space
 * that has become quiet would keep thousands for ever, which can be many times its rows.
 *
 * Each node does this by itself, because nodes need not keep the same commits. But a store deletes
 * only commits whose outcomes are in the rows (space/ledger/outcomes.ts). So it names the spaces
 * that lack those, their leader writes them, and all nodes delete the commits in their next round.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { NodeLimits } from '../clients/limits.js';
import { OpenQuestions } from '../cluster/open-questions.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { Logger } from '../drivers/process/log.js';
import { IMPORT_MS, type TaskSteps } from '../group/tasks/file-tasks.js';
import type { GroupHost } from './loop/group-host.js';

export interface CommitExpiryParts {
  readonly clock: HostClock;
  readonly logger: Logger;
  readonly limits: Pick<NodeLimits, 'keptMs' | 'historyMs'>;
  readonly hosts: ReadonlyMap<number, GroupHost>;
}

const ROUND_EVERY_MS = 6 * 3_600_000;
/** The first round comes sooner, because some servers never run for hours. */
const FIRST_ROUND_MS = 10 * 60_000;
/** To free less than this is not worth a new commit, which all devices would have to fetch. */
const UNCOVERED_CHARS_MIN = 8 * 1024;

export class CommitExpiry {
  readonly #parts: CommitExpiryParts;
  readonly #covering: OpenQuestions<void>;
  #cancel: (() => void) | undefined;
  #isStopped = false;

  constructor(parts: CommitExpiryParts) {
    this.#parts = parts;
    this.#covering = new OpenQuestions(parts.clock);
  }

  start(delayMs = FIRST_ROUND_MS): void {
    if (this.#isStopped) return;
    const { clock, limits } = this.#parts;
    this.#cancel = clock.after(Math.min(delayMs, limits.keptMs), () =>
      this.round(() => this.start(ROUND_EVERY_MS)));
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancel?.();
    this.#covering.answerAll();
  }

  /** Looks at every space once. */
  round(done: () => void): void {
    const { clock, logger, hosts, limits: { keptMs, historyMs } } = this.#parts;
    const beforeMs = (clock.date?.() ?? clock.now()) - Math.max(keptMs, historyMs);
    let commits = 0;
    const expire = (host: GroupHost, ended: () => void, from?: SpaceId): void =>
      host.expireCommits({ beforeMs, from, uncoveredCharsMin: UNCOVERED_CHARS_MIN }, (expired) => {
        if (expired === undefined) return ended();
        const { uncovered, next } = expired;
        commits += expired.commits;
        this.#oneByOne(uncovered, (space, covered) => this.#cover(host, space, covered), () =>
          (next === undefined ? ended() : expire(host, ended, next)));
      });
    this.#oneByOne([...hosts.values()], expire, () => {
      if (commits > 0) logger.log('info', 'commits-expired', { commits });
      done();
    });
  }

  #oneByOne<T>(
    [item, ...rest]: readonly T[], work: (item: T, next: () => void) => void, done: () => void,
  ): void {
    if (item === undefined || this.#isStopped) return done();
    // The answer may come from within a step of a machine.
    work(item, () => this.#parts.clock.soon(() => this.#oneByOne(rest, work, done)));
  }

  /** Does nothing unless this node leads. If the space is refused, the next round tries again. */
  #cover(host: GroupHost, space: SpaceId, done: () => void): void {
    if (space === MAP_SPACE) return done();
    // A group that stops meanwhile never answers.
    const number = this.#covering.ask(done, { ms: IMPORT_MS, answer: undefined });
    host.request(
      ({ group }, answer) => group.files.beginImport(space, coverSteps, answer),
      () => this.#covering.answer(number));
  }
}

const coverSteps: TaskSteps<void> = function* (actor, { untilWritable, add, now }) {
  yield* untilWritable(actor);
  add(actor, actor.coverCommits(now()));
};
