/**
 * The leader's side of the handoff (keep/handoff.ts): a node brings the signed updates that it has
 * kept while the space could not commit. They take the same way as those that a device carries for
 * a colleague, so they run under the rights in their authors' certificates, and once.
 *
 * The node deletes what the answer does not list as waiting. So the answer comes only when the
 * commits are chosen, and in doubt an update waits.
 */
import {
  decodeUpdate, isForeign, OxbowError, type KeptFile, type ReplicaId, type SignedUpdate,
  type SpaceId, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import type { Certifier } from '../clients/certifier.js';
import { isTooDeep } from '../clients/nesting.js';
import type { SpaceActor } from '../space/actor.js';
import { SPACE_DELETED } from '../space/store/erasure.js';
import { AwaitedSpaces } from './awaited-spaces.js';
import type { GroupContext } from './parts/config.js';
import type { Group } from './group.js';
import { CertifiedClient } from './peers/certified-client.js';
import { UPDATE_WAITS } from './predecessors.js';
import type { Guest } from './spaces/space-directory.js';
import { SpaceFeed } from './space-feed.js';

export interface BringRequest {
  readonly kind: 'bring';
  readonly space: SpaceId;
  readonly file: KeptFile;
}

/** Some updates of the file, and the reason for the first of them. */
interface Listed {
  readonly indexes: number[];
  code?: string;
}

/** All other updates of the file have commits. */
export interface Brought {
  /** What waits builds on the commits up to this one, which have the settled updates. */
  readonly csn: number;
  readonly waiting: Listed;
  /** No server can ever settle these. */
  readonly dropped: Listed;
}

/** Undefined: the node must ask again. */
export type BroughtDone = (brought?: Brought) => void;

/** The code of updates whose file names a commit that the leader does not have. */
export const CONTEXT_AHEAD = 'context-ahead';

/** After this time the leader gives up. The next attempt skips what is committed by then. */
export const BRING_MS = 10_000;
const FILES_MAX = 32;
/** Checking a signature takes as long as executing a few updates. */
const UPDATES_PER_TURN = 32;

// reason: it has the form of an id. It owns no update, because each has its author.
const NODE = 'keeping-node' as ReplicaId;

export class KeptUpdates {
  readonly #node: GroupContext;
  readonly #group: Group;
  readonly #files = new Set<BroughtFile>();

  constructor(node: GroupContext, group: Group) {
    this.#node = node;
    this.#group = group;
  }

  /** True if another turn should follow at once. */
  get isDue(): boolean {
    if (this.#files.size === 0 || this.#group.isFull) return false;
    return [...this.#files].some((file) => file.canGoOn);
  }

  begin(request: BringRequest, done: BroughtDone): void {
    const { certifier } = this.#node.config;
    if (certifier === undefined || this.#files.size >= FILES_MAX) return done();
    const parts = { node: this.#node, group: this.#group, certifier };
    const file: BroughtFile = new BroughtFile(parts, request, (brought) => {
      if (this.#files.delete(file)) done(brought);
    });
    this.#files.add(file);
    this.#group.spaces.want(request.space, file);
  }

  /** Call it in each turn, before the group proposes. */
  step(): void {
    for (const file of this.#files) file.step();
  }

  forget(): void {
    for (const file of this.#files) file.end();
  }
}

interface FileParts {
  readonly node: GroupContext;
  readonly group: Group;
  readonly certifier: Certifier;
}

class BroughtFile implements Guest {
  readonly user = null;
  readonly #parts: FileParts;
  readonly #request: BringRequest;
  readonly #done: BroughtDone;
  readonly #untilMs: number;
  readonly #awaited: AwaitedSpaces;
  readonly #certified: CertifiedClient;
  #open: { readonly actor: SpaceActor; readonly feed: SpaceFeed } | undefined;
  /** The index of the next update, and that update if its signature was checked. */
  #next = 0;
  #checked: Update | undefined;
  #isGivenBack = false;
  /** The executed updates whose commits may not be chosen yet. */
  #executed: UpdateId[] = [];
  readonly #brought: Omit<Brought, 'csn'> = { waiting: { indexes: [] }, dropped: { indexes: [] } };

  constructor(parts: FileParts, request: BringRequest, done: BroughtDone) {
    const { node, group, certifier } = parts;
    this.#parts = parts;
    this.#request = request;
    this.#done = done;
    this.#untilMs = node.turn.elapsedMs + BRING_MS;
    this.#awaited = new AwaitedSpaces(group.spaces, () => null, node.config.limits.retryMs);
    this.#certified = new CertifiedClient(node, certifier, {
      replica: NODE, claims: { user: null, spaces: {} }, send: () => undefined,
      hasWritten: (_space, replica, user) =>
        this.#open?.actor.admission.hasWritten(replica, user) === true,
    });
  }

  get canGoOn(): boolean {
    return this.#open !== undefined && this.#next < this.#request.file.updates.length
      && !this.#awaited.isWaiting;
  }

  spaceReady(actor: SpaceActor): void {
    const { node, group } = this.#parts;
    const { space, file } = this.#request;
    const certified = this.#certified;
    const feed = new SpaceFeed(actor, group, node, {
      author: () => ({ replica: NODE, user: null, mayWrite: false }), awaited: this.#awaited,
      right: () => 'r', isInDoubt: () => false, isCertified: () => false,
      authorOf: (update) => certified.authorOf(update),
      owns: (replica, user) => certified.owns(space, replica, user),
      giveBack: () => (this.#isGivenBack = true), takesRowsFirst: false,
    });
    this.#open = { actor, feed };
    const { waiting, dropped } = this.#brought;
    if (isForeign(node.config.history, file.history)) this.#listRest(dropped, 'history-changed');
    else if (file.csn < actor.deletedCsn) this.#listRest(dropped, SPACE_DELETED);
    // Another node may be the leader by now. Then updates would seem to build on nothing.
    else if (file.csn > actor.chosenCsn) this.#listRest(waiting, CONTEXT_AHEAD);
    else {
      for (const signed of file.certificates) {
        unlessMalformed(() => certified.show({ kind: 'certificate', ...signed }));
      }
    }
  }

  step(): void {
    const { node: { turn }, group } = this.#parts;
    const { updates, csn } = this.#request.file;
    if (turn.elapsedMs >= this.#untilMs) return this.end();
    for (let left = UPDATES_PER_TURN; left > 0 && this.canGoOn && !group.isFull; left--) {
      const signed = updates[this.#next];
      if (signed === undefined || !this.#take(signed)) break;
      this.#next += 1;
      this.#checked = undefined;
    }
    const { actor } = this.#open ?? {};
    if (actor === undefined || this.#next < updates.length) return;
    this.#executed = this.#executed.filter(({ replica, seq }) => actor.chosenSeq(replica) < seq);
    if (this.#executed.length > 0) return;
    // A file from before a deletion must stay recognisable as one.
    const newest = csn < actor.deletedCsn ? csn : Math.max(csn, actor.chosenCsn);
    this.end({ ...this.#brought, csn: newest });
  }

  /** Returns false if the update must be tried again in a later turn. */
  #take(signed: SignedUpdate): boolean {
    const update = this.#checked ??= this.#check(signed);
    if (update === undefined) return true;
    const { feed } = this.#open ?? {};
    const { waiting, dropped } = this.#brought;
    this.#isGivenBack = false;
    const reception = feed?.receiveUpdates([update]);
    if (feed === undefined || reception === undefined) return false;
    if (feed.takeLeftOver().length > 0) return false;
    this.#awaited.letGo();
    if (reception.kind === 'ok') this.#executed.push(update.id);
    else if (reception.kind === 'refused') this.#list(waiting, reception.code);
    else if (this.#isGivenBack) this.#list(waiting, UPDATE_WAITS);
    // A file has everything that its updates build on. So the missing update waits or is dropped.
    else this.#list(waiting.indexes.length > 0 ? waiting : dropped, 'context-missing');
    return true;
  }

  /** Undefined: the update has a commit, or is listed. */
  #check(signed: SignedUpdate): Update | undefined {
    const { actor } = this.#open ?? {};
    const { text } = signed;
    const id = isTooDeep(text) ? undefined : unlessMalformed(() => decodeUpdate(text).id);
    if (actor === undefined || (id !== undefined && id.seq <= actor.chosenSeq(id.replica))) {
      return undefined;
    }
    let listed = this.#brought.dropped;
    const frame = { kind: 'signed-updates', space: actor.space, updates: [signed] } as const;
    const { message: { updates: [update] } } = this.#certified.read(frame, (one, author) => {
      if (!actor.admission.cannotSettle(one, author)) return false;
      // The app may get a newer version, and the space room for more replicas.
      if (!actor.admission.isAnothers(author)) listed = this.#brought.waiting;
      return true;
    });
    if (update === undefined) this.#list(listed, 'carried-refused');
    return update;
  }

  #list(listed: Listed, code: string): void {
    listed.indexes.push(this.#next);
    listed.code ??= code;
  }

  #listRest(listed: Listed, code: string): void {
    for (; this.#next < this.#request.file.updates.length; this.#next++) this.#list(listed, code);
  }

  end(brought?: Brought): void {
    this.#open = undefined;
    this.#awaited.letGo();
    this.#parts.group.spaces.leave(this.#request.space, this);
    this.#done(brought);
  }

  spaceRefused(): void {
    this.end();
  }
}

/** The nodes do not read what they keep, so a device may have put anything into its file. */
function unlessMalformed<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof OxbowError && error.code !== 'invariant') return undefined;
    throw error;
  }
}
