/**
 * Checks commits against what their authors did. The log of one space cannot show these faults: it
 * does not say in which order an author made updates in different spaces, or what the author knew
 * of the other spaces. So the clients report each update here when they make it.
 */
import { updateKey, type CommitEntry, type UpdateId } from '@oxbow/sdk/internal';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import type { Answer, Post } from '../clients/app.js';
import type { Setting } from '../setting.js';
import type { Swarm } from '../swarm.js';
import { userNamed } from '../world/network.js';
import type { World } from '../world/world.js';
import { Violation, type Truth } from './checkers.js';

interface Made {
  readonly home: string;
  readonly receipt: Receipt;
  /** The same text for the update and for its commit, even under a new id. */
  readonly name: string;
  /** When the update was made, in virtual ms. */
  readonly madeMs: number;
  /** The spaces of which the author had commits then. */
  readonly known: readonly string[];
  /** Counts the updates of the author. */
  readonly number: number;
  /** The updates from this number on need not follow this one: the author may have lost it. */
  forgottenAt: number;
}

/** A commit of an update in one of its spaces. */
interface Placed {
  readonly made: Made;
  readonly entry: CommitEntry;
}

/** The server gives these rejections without running the update. */
const UNRUN: ReadonlySet<string> = new Set(['forbidden', 'space-deleted', 'replica-cloned', 'overtaken', 'maybe-applied', 'already-retried']);

export class Authors {
  readonly #world: World;
  readonly #truths: ReadonlyMap<string, Truth>;
  /** The updates of each program or tab, in the order in which it made them. */
  readonly #made = new Map<string, Made[]>();

  constructor(world: World, truths: ReadonlyMap<string, Truth>) {
    this.#world = world;
    this.#truths = truths;
  }

  wrote(author: string, home: string, receipt: Receipt, { spaces }: ReplicaMachine): void {
    const all = this.#made.get(author) ?? [];
    this.#made.set(author, all);
    const name = nameOf(home, receipt.id, receipt);
    const known = [...spaces].filter(([, { replica }]) => knowsCommits(replica)).map(([space]) => space);
    all.push({ home, receipt, name, known, madeMs: this.#world.now, number: all.length, forgottenAt: Infinity });
  }

  /** `keepsSaved`: the author will find all updates again that were reported as saved. */
  crashed(author: string, keepsSaved: boolean): void {
    const all = this.#made.get(author) ?? [];
    for (const made of all) {
      if (!keepsSaved || made.receipt.stage === 'local') made.forgottenAt = Math.min(made.forgottenAt, all.length);
    }
  }

  /** Call this at the end of the run. */
  check({ swarm, rights }: Pick<Setting, 'swarm' | 'rights'>): void {
    const isOrdered = keepsOrder(swarm);
    const commits = this.#commitsByName();
    for (const [author, all] of this.#made) {
      for (const [space, truth] of this.#truths) {
        const placed = all.flatMap((made) => {
          const whole = commits.get(made.name);
          const hasLostPart = made.home !== space && this.#truths.get(made.home)?.reportedHalves.has(whole?.csn ?? 0);
          return hasLostPart === true ? [] : placeIn(space, truth, made, whole) ?? [];
        });
        if (isOrdered) mustKeepOrder(placed, `${space}, by ${author}`);
        for (const one of placed) mustNotOutliveDeletion(one, space, truth, hasRightClocks(swarm));
      }
      if (isOrdered) mustFollowPosts(all, commits, (space) => rights.wasLimited(userNamed(author), space));
    }
  }

  /**
   * The first commit of each update in its home. An update that a restored server has lost is left
   * out: a file may bring it again at any time.
   */
  #commitsByName(): ReadonlyMap<string, CommitEntry> {
    const commits = new Map<string, CommitEntry>();
    for (const [space, { entries, formers }] of this.#truths) {
      const named = (entry: CommitEntry): string => nameOf(space, entry.body?.formerly ?? entry.id, entry.body);
      for (const entry of entries.toReversed()) if (entry.of === undefined) commits.set(named(entry), entry);
      for (const entry of formers.flatMap(({ truth }) => truth.entries)) {
        if (entries[entry.csn - 1] !== entry) commits.delete(named(entry));
      }
    }
    return commits;
  }
}

/**
 * False if the order across spaces is not promised (docs/internals/guarantees.md). An update names
 * those before it by their numbers, which a copy or a program without power uses twice. And after a
 * restore, the updates of a file get new numbers behind those that the replica has already.
 */
function keepsOrder({ programs, restore, mesh, sharing, members }: Swarm): boolean {
  const { count, isCopied, powerLoss, files } = programs;
  // A liar signs two updates under one number, as a copy does.
  const reusesNumbers = isCopied || powerLoss > 0 || (mesh?.liars ?? 0) > 0;
  // A file or a peer may have an update from before it was marked as overtaken.
  const doRightsEnd = members !== undefined || (sharing?.revokeEveryMs ?? 0) > 0;
  if (doRightsEnd && (files.everyMs > 0 || mesh !== undefined)) return false;
  return count === 0 || (!reusesNumbers && (restore === undefined || files.everyMs === 0));
}

/** A former reader whose rows were dropped is like any other author who may only write. */
function knowsCommits({ head, insides: { state } }: SpaceReplica): boolean {
  const { neighbours = {} } = state.layers;
  const isForbidden = 'isForbidden' in neighbours && neighbours.isForbidden === true;
  return head.csn > 0 && !(isForbidden && state.isDropped);
}

/** If an author has no commit of a space, clocks tell if an update is older than a deletion. */
const hasRightClocks = ({ programs, servers }: Swarm): boolean =>
  programs.skewMs === 0 && !programs.isCopied && servers.wallJumpEveryMs === 0 && !servers.hasClocks;

const nameOf = (home: string, first: UpdateId, call: Pick<Receipt, 'name' | 'at'> | undefined): string =>
  `${call?.name} ${updateKey(first)} of ${home} at ${call?.at}`;

const codeOf = ({ outcome }: CommitEntry): string | undefined =>
  (outcome.kind === 'rejected' ? outcome.code : undefined);

/** `whole`: the commit in the update's home. Undefined if the update did not run in `space`. */
function placeIn(space: string, truth: Truth, made: Made, whole: CommitEntry | undefined): Placed | undefined {
  if (whole === undefined || UNRUN.has(codeOf(whole) ?? '')) return undefined;
  const parts: Readonly<Record<string, number>> = whole.parts ?? {};
  const entry = made.home === space ? whole : truth.entries[(parts[space] ?? 0) - 1];
  return entry && { made, entry };
}

/** `placed`: the updates of one author in one space, in the order in which they were made. */
function mustKeepOrder(placed: readonly Placed[], where: string): void {
  placed.forEach((first, index) => {
    const overtaker = placed.slice(index + 1).find(({ made, entry }) =>
      made.number < first.made.forgottenAt && entry.csn < first.entry.csn);
    if (overtaker === undefined) return;
    throw new Violation("an author's updates take effect in their order in every space",
      `${where}: ${first.made.name} has csn ${first.entry.csn}, the later ${overtaker.made.name} has ${overtaker.entry.csn}`);
  });
}

function mustNotOutliveDeletion(
  { made, entry }: Placed, space: string, { deletions }: Truth, areClocksRight: boolean,
): void {
  if (entry.effects.length === 0) return;
  const isKnown = made.known.includes(space);
  const deletion = deletions.find(({ csn, at, chosenMs }) =>
    csn < entry.csn && (isKnown ? made.madeMs < chosenMs : areClocksRight && made.receipt.at < at));
  if (deletion === undefined) return;
  throw new Violation('a deleted space gets no rows from older updates',
    `${made.name} was made before commit ${deletion.csn} deleted ${space}, and wrote commit ${entry.csn} there`);
}

/**
 * An answer must be rejected for its post if that post was rejected. Otherwise it must not, unless
 * the author has lost the right to the post's home, and so could not learn the outcome.
 */
function mustFollowPosts(
  all: readonly Made[], commits: ReadonlyMap<string, CommitEntry>, wasLimited: (space: string) => boolean,
): void {
  const posts = new Map<string, Made>();
  for (const made of all) {
    const { name, args } = made.receipt;
    // reason: arguments of the simulated app's own mutations.
    const { id, post = '' } = args as unknown as Post & Partial<Answer>;
    if (name === 'post') posts.set(id, made);
    const needed = name === 'answer' ? posts.get(post) : undefined;
    if (needed === undefined) continue;
    const [ofPost, ofAnswer] = [commits.get(needed.name), commits.get(made.name)];
    if (ofPost === undefined || ofAnswer === undefined) continue;
    const code = codeOf(ofAnswer) ?? '';
    if (UNRUN.has(code) || code === 'dependency-unknown') continue;
    if (code === 'dependency-refused' && wasLimited(needed.home)) continue;
    if ((code === 'dependency-refused') === (codeOf(ofPost) !== undefined)) continue;
    throw new Violation('an update that depends on a rejected one of another space is rejected, and no other',
      `${needed.name} is ${JSON.stringify(ofPost.outcome)}, ${made.name} is ${JSON.stringify(ofAnswer.outcome)}`);
  }
}
