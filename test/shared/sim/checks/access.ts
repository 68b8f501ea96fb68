/**
 * Checks rights that come from rows against the chosen log.
 *
 * A frame may leave a node long after its leader has made it, because other nodes pass it on. So
 * the right at the moment of sending says nothing. Instead, there must be a moment at which the
 * frame was true: for data, since its newest commit was chosen; for `access-ended`, since the link
 * began. Moments are counted in events of the world, because the commits of a slot count at once.
 */
import { decodeMessage, updateKey, type CommitEntry } from '@oxbow/sdk/internal';
import { siteOf, type Member, type MemberRight } from '../clients/app.js';
import { OWNER } from '../members.js';
import type { World } from '../world/world.js';
import { Violation } from './checkers.js';
import { isRepeatOf } from './repeats.js';

interface Change {
  readonly event: number;
  readonly csn: number;
  readonly right: MemberRight;
}

const CHECKED_FRAMES = /^\{"kind":"(commits|transfer|page|fail)"/;

export const mayRead = (right: MemberRight): boolean => right.includes('r');

export class AccessChecks {
  readonly #world: World;
  /** By user and site, the oldest first. */
  readonly #changes = new Map<string, Change[]>();
  /** For each space, the event in which each commit was chosen, by csn. */
  readonly #events = new Map<string, number[]>();
  /** For each space, the commits of its present history. */
  readonly #commits = new Map<string, CommitEntry[]>();
  /** The users and spaces for which a device had a reason to drop rows. */
  readonly #excused = new Set<string>();

  constructor(world: World) {
    this.#world = world;
  }

  /** Call this for each new commit. */
  chosen(space: string, entry: CommitEntry): void {
    const event = this.#world.events;
    const events = this.#events.get(space) ?? [];
    this.#events.set(space, events);
    events[entry.csn] = event;
    for (const { table, row } of entry.effects) {
      if (table !== 'member') continue;
      // reason: rows of the simulated app's member table, which no mutation deletes.
      const { id, right } = row as unknown as Member;
      this.#world.trace(`${id} has the right '${right}' to ${space}`);
      const change = { event, csn: entry.csn, right };
      this.#changes.set(`${id} ${space}`, [...this.#changesOf(id, space), change]);
    }
    const commits = this.#commits.get(space) ?? [];
    this.#commits.set(space, commits);
    const isRepeat = isRepeatOf(commits, entry);
    commits.push(entry);
    if (isRepeat) return;
    // The slot may have further commits.
    this.#world.soon(() => this.#checkAuthor(space, entry, event));
  }

  /** The space has lost the rows of its members. After a restore, its commits come again. */
  emptied(space: string, csn: number): void {
    if (csn === 0) this.#commits.delete(space);
    for (const [key, changes] of this.#changes) {
      if (key.endsWith(` ${space}`)) this.#changes.set(key, [...changes, { event: this.#world.events, csn, right: 'rw' }]);
    }
  }

  /** The right that the chosen log gives. */
  rightOf(user: string, space: string): MemberRight {
    return this.#changesOf(user, space).at(-1)?.right ?? 'rw';
  }

  wasLimited(user: string, space: string): boolean {
    return this.#changesOf(user, space).some(({ right }) => right !== 'rw');
  }

  /** Call this when a link begins. The result must get each frame that the server sends on it. */
  watch(user: string): (frame: string) => void {
    const begun = this.#world.events;
    return (frame) => {
      if (user === OWNER || !CHECKED_FRAMES.test(frame)) return;
      const message = decodeMessage(frame);
      if (message.kind === 'commits') this.#sent(user, message.space, message.entries.at(-1)?.csn);
      if (message.kind === 'transfer' || message.kind === 'page') {
        this.#sent(user, message.space, message.csn);
      }
      if (message.kind !== 'fail' || message.space === undefined) return;
      if (message.code === 'access-failed') throw new Violation('a sound rule answers', frame);
      if (message.code !== 'access-ended') return;
      this.excuse(user, message.space);
      if (!this.#rightsIn(user, message.space, begun, Infinity).every(mayRead)) return;
      throw new Violation('no member is told that the right has ended',
        `${user} in ${message.space}`);
    };
  }

  /** From now on, devices of the user may drop the rows of the space. */
  excuse(user: string, space: string): void {
    this.#excused.add(`${user} ${space}`);
  }

  isExcused(user: string, space: string): boolean {
    return this.#excused.has(`${user} ${space}`);
  }

  /** All rights that the user has had since this commit of the space was chosen. */
  rightsSince(user: string, space: string, csn: number): readonly MemberRight[] {
    return this.#rightsIn(user, space, this.#events.get(space)?.[csn] ?? 0, Infinity);
  }

  #sent(user: string, space: string, csn = 0): void {
    if (this.rightsSince(user, space, csn).some(mayRead)) return;
    throw new Violation('a link gets data only while its user has the right',
      `${user} gets csn ${csn} of ${space}`);
  }

  /** The place of an update over several spaces is that of the commit in its home. */
  #checkAuthor(home: string, entry: CommitEntry, event: number): void {
    const { user, outcome, of, parts = {}, csn } = entry;
    if (user === null || of !== undefined || outcome.kind === 'rejected') return;
    for (const space of [home, ...Object.keys(parts)]) {
      // A slot does not say in which order the commits of different spaces were made.
      const rights = siteOf(space) === home
        ? [this.#changesOf(user, home).findLast((change) => change.csn < csn)?.right ?? 'rw']
        : this.#rightsIn(user, space, event - 1, event);
      if (rights.some((right) => right === 'rw' || (right === 'w' && space !== home))) continue;
      throw new Violation('an applied update had the right at its place',
        `${updateKey(entry.id)} of ${user} in ${home} has '${rights.join()}' to ${space}`);
    }
  }

  /** The right at the end of the event `from`, and all later ones up to the event `to`. */
  #rightsIn(user: string, space: string, from: number, to: number): readonly MemberRight[] {
    const changes = this.#changesOf(user, space);
    const later = changes.filter(({ event }) => from < event && event <= to);
    const first = changes.findLast(({ event }) => event <= from)?.right ?? 'rw';
    return [first, ...later.map(({ right }) => right)];
  }

  #changesOf(user: string, space: string): readonly Change[] {
    return this.#changes.get(`${user} ${siteOf(space)}`) ?? [];
  }
}
