/**
 * Only one tab of a browser uses the disk and the network. The other tabs are connected to it. An
 * object of this class stands for one of those others. It notes what that tab has asked for and
 * what it was told last, and tells it the news at the end of each turn.
 */
import type { AppDefinition } from '../../../model/index.js';
import {
  OxbowError, tabId, type Barrier, type Holder, type SpaceId, type UpdateId,
} from '../../../protocol/index.js';
import { kindNamedIn } from '../../../protocol/wire/frames.js';
import {
  decodeHeadsQuestion, encodeHeadsAnswer, isHeadsQuestion, type HeadsAnswer, type HeadsQuestion,
} from '../../../protocol/wire/heads.js';
import {
  decodeListQuestion, encodeListAnswer, isListQuestion,
} from '../../../protocol/wire/listing.js';
import {
  decodeQuery, decodeUnquery, encodeAnswer, type QueryAnswer, type QueryQuestion,
} from '../../../protocol/wire/queries.js';
import { isReportTask } from '../../../protocol/wire/report-task.js';
import type { UnfinishedSpace } from '../../../replica/health.js';
import { askForNames } from '../../../replica/list-questions.js';
import { NOT_CONNECTED, QueryLines } from '../../../replica/query-lines.js';
import { conflictText, undoText } from '../../../replica/outcomes/conflict-text.js';
import type { ConflictRecord } from '../../../replica/outcomes/conflict.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { Guest } from '../../../replica/links/guest.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { SyncLink } from '../../../replica/links/sync-link.js';
import type { OpenSpace } from '../../../replica/space/open-space.js';
import { appliedAfter } from '../../../replica/space/settled-by-base.js';
import { openWatch, type WatchLine } from '../../../replica/watch-lines.js';
import { isBeingRenamed, issuedAnew, keptOf } from './tab-side.js';
import { statusOf, waitingIn, type StorageStatus, type TabMessage } from './tab-message.js';

/** What the other tab was told last of a space. */
interface Told {
  stages: number;
  conflicts: readonly ConflictRecord[] | undefined;
  unlisted: number;
  overtaken?: readonly UpdateId[];
}

export interface ServedOutputs {
  /** Sends a message to the other end of that link, after the frames sent before. */
  message(link: LinkId, message: TabMessage): void;
  storage(): StorageStatus;
  /** See `ReplicaHealth.unsynced`. */
  unsynced(): number;
  /** A list that changes is replaced. */
  unfinished(): readonly UnfinishedSpace[] | undefined;
}

export interface ServedConfig<A extends AppDefinition> {
  readonly machine: ReplicaMachine<A>;
  readonly guest: Guest;
  readonly tabNumber: number;
  readonly out: ServedOutputs;
}

export class ServedTab<A extends AppDefinition> {
  readonly guest: Guest;
  readonly tabNumber: number;
  peer: SyncLink | undefined;
  /** See `TabMachine.tabGone`. */
  goneUntilMs = 0;
  /** The spaces that the other tab has asked for. */
  readonly wanted = new Set<SpaceId>();
  /**
   * The other tab has asked for the newest commit, and waits for the answer. Each function cancels
   * its question.
   */
  readonly reads = new Map<() => void, Barrier>();
  readonly #config: ServedConfig<A>;
  /** The other tab's watches of heads, by its ids, with their last questions. */
  readonly #watches = new Map<number, readonly [WatchLine, HeadsQuestion]>();
  /** The other tab's named queries, by its ids. */
  readonly #queries = new Map<number, { readonly space: SpaceId; readonly stop: () => void }>();
  readonly #told = new Map<SpaceId, Told>();
  /** The latest text of messages that are sent only when they change. */
  readonly #said = new Map<string, string>();
  #saidUnfinished: readonly UnfinishedSpace[] | undefined;

  constructor(config: ServedConfig<A>) {
    this.#config = config;
    this.guest = config.guest;
    this.tabNumber = config.tabNumber;
  }

  /** Begins the exchange of a space, if the tab asked for it and it is ready. */
  join(space: SpaceId): void {
    const { spaces, now } = this.#config.machine;
    const open = spaces.get(space);
    if (open === undefined || this.peer === undefined || !this.wanted.has(space)) return;
    if (isBeingRenamed(open.replica)) return;
    const theirs = tabId(open.replica.profile, this.tabNumber);
    // The tab would use numbers again, and its updates would pass for those that are committed.
    const lacksNumbers = open.issuedBy(theirs) > open.replica.insides.state.knownSeq(theirs);
    if (open.replica.lost !== undefined && lacksNumbers) return;
    open.notePageEnd(theirs);
    const { history, csn } = open.replica.head;
    this.#say({ kind: 'kept', space, head: { history, csn }, ...issuedAnew(open.replica) });
    const told: Told = { stages: -1, conflicts: undefined, unlisted: 0 };
    this.#told.set(space, told);
    // The summary of the space, which is sent next, lacks updates that are held back or that a
    // restored server has lost. So first tell the other tab about those.
    this.#tell(space, told);
    this.peer.join(open, now);
  }

  /** The tab has closed the space. If it opens the space again, it is told everything anew. */
  left(space: SpaceId): void {
    this.wanted.delete(space);
    this.#told.delete(space);
    this.#said.delete(space);
    this.peer?.leave(space);
    for (const [stop, { space: of, id, past }] of this.reads) {
      if (of !== space || isReportTask(past)) continue;
      stop();
      this.reads.delete(stop);
      this.guest.send({ kind: 'barrier-failed', space, id, code: 'space-not-open' });
    }
    const { machine } = this.#config;
    machine.closed(space, machine.now);
  }

  /** The link has ended. */
  gone(): void {
    for (const stop of this.reads.keys()) stop();
    for (const [line, question] of this.#watches.values()) line.end(question);
    this.endQueries();
  }

  /** Frees their share of the link. If the tab is still there, it asks again. */
  endQueries(): void {
    for (const [id, { space, stop }] of [...this.#queries]) {
      stop();
      this.#answer(id, space, { ...NOT_CONNECTED, ends: true });
    }
  }

  /**
   * Passes a question about many spaces on to the server, and the answer back. False: the frame is
   * no such question.
   */
  passOn(frame: string): boolean {
    const kind = kindNamedIn(frame);
    try {
      if (isHeadsQuestion(frame)) this.#watch(...decodeHeadsQuestion(frame));
      else if (kind === 'query') this.#query(...decodeQuery(frame));
      else if (kind === 'unquery') this.#unquery(decodeUnquery(frame));
      else if (isListQuestion(frame)) {
        const [id, question] = decodeListQuestion(frame);
        const { machine } = this.#config;
        askForNames(machine, question, (answer) => this.#send(encodeListAnswer(id, answer)));
      } else return false;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.guest.refuse(error);
    }
    return true;
  }

  #watch(id: number, question: HeadsQuestion): void {
    const [known] = this.#watches.get(id) ?? [];
    this.#watches.delete(id);
    if (question.ends === true) return known?.end(question);
    const answered = (answer: HeadsAnswer): void => this.#send(encodeHeadsAnswer(id, answer));
    const line = known ?? openWatch(this.#config.machine, answered);
    if ('code' in line) return answered(line);
    this.#watches.set(id, [line, question]);
    line.ask(question);
  }

  #query(id: number, question: QueryQuestion): void {
    if (this.#queries.has(id)) return;
    const { space, name, args } = question;
    const asked = QueryLines.of(this.#config.machine).ask(
      `${this.tabNumber} ${name} ${args.json}`, question,
      (answer) => this.#answer(id, space, answer));
    if (typeof asked === 'function') this.#queries.set(id, { space, stop: asked });
    else this.#answer(id, space, { ...asked, ends: true });
  }

  #answer(id: number, space: SpaceId, answer: QueryAnswer): void {
    if (answer.ends === true) this.#queries.delete(id);
    const frame = encodeAnswer(id, space, answer);
    this.peer?.window.onSent(frame.length, this.#config.machine.now);
    this.#send(frame);
  }

  #unquery(id: number): void {
    this.#queries.get(id)?.stop();
    this.#queries.delete(id);
  }

  #send(frame: string): void {
    if (this.guest.isLive) this.#config.machine.out.send(this.guest.link, frame);
  }

  /** Tells the other tab what is new in its spaces, on the disk and on the network. */
  endTurn(news: readonly SpaceId[], isLeaving: boolean): void {
    const { machine, out } = this.#config;
    for (const space of news) this.peer?.changed(space);
    for (const space of this.wanted) if (!this.#told.has(space)) this.join(space);
    this.peer?.pump(machine.now);
    if (!this.guest.isLive) return;
    for (const [space, last] of this.#told) this.#tell(space, last);
    if (isLeaving) return;
    // This goes first, so that a refused update is always counted: as unsynced or as a conflict.
    const spaces = out.unfinished();
    if (spaces && spaces !== this.#saidUnfinished) this.#say({ kind: 'unfinished', spaces });
    this.#saidUnfinished = spaces;
    const status = {
      ...statusOf(machine, out.storage(), [...this.#told.keys()]), unsynced: out.unsynced(),
    };
    const isFirst = !this.#said.has('') && machine.joint !== undefined;
    const waiting = isFirst ? waitingIn(machine) : [];
    this.#sayNew('', { kind: 'status', ...status, ...(waiting.length > 0 && { waiting }) });
  }

  #tell(space: SpaceId, last: Told): void {
    const open = this.#config.machine.spaces.get(space);
    if (open === undefined) return;
    const { replica } = open;
    const { state } = replica.insides;
    this.#sayProfile(open);
    this.#sayKept(open, last);
    const ids = this.#config.machine.joint?.order.overtaking.markedIn(space);
    if (ids !== undefined && ids !== last.overtaken) {
      last.overtaken = ids;
      this.#say({ kind: 'overtaken', space, ids });
    }
    const conflicts = replica.conflicts();
    if (conflicts === last.conflicts && state.unlisted === last.unlisted) return;
    const isFirst = last.conflicts === undefined;
    last.conflicts = conflicts;
    last.unlisted = state.unlisted;
    this.#say({
      kind: 'conflicts', space, records: conflicts.map(conflictText),
      appliedAfter: appliedAfter(state, tabId(replica.profile, this.tabNumber)),
      ...(isFirst && { undos: state.undos.list.map(undoText), pageEnds: state.pageEnds }),
    });
  }

  #sayKept({ space, replica }: OpenSpace<A>, last: Told): void {
    if (replica.stages.raised === last.stages) return;
    last.stages = replica.stages.raised;
    this.#say({ kind: 'kept', space, ...keptOf(replica) });
  }

  #sayProfile({ space, replica: { profile, insides: { state } } }: OpenSpace<A>): void {
    // Nothing was ever committed, or there is no server to get commits from.
    const isEmpty = state.isEmpty || this.#config.machine.sessions.all.length === 0;
    this.#sayNew(space, { kind: 'seat', space, profile, isEmpty });
  }

  #sayNew(about: string, message: TabMessage): void {
    const text = JSON.stringify(message);
    if (this.#said.get(about) === text) return;
    this.#said.set(about, text);
    this.#say(message);
  }

  #say(message: TabMessage): void {
    this.#config.out.message(this.guest.link, message);
  }
}

/**
 * Another tab sees a space through this object. It lacks `learned`, because the other tab has made
 * some of this browser's updates itself. So the updates that it knows do not show that a copy of
 * this replica exists.
 */
export const servedView = (replica: Holder): Holder => ({
  decidesHistory: true,
  summary: () => replica.summary(),
  settledSeq: (of) => replica.settledSeq(of),
  newestOf: (of) => replica.newestOf?.(of),
  heldSeq: (of) => replica.heldSeq?.(of) ?? 0,
  entriesAfter: (csn, max) => replica.entriesAfter(csn, max),
  tentativeAfter: (cursor, max) => replica.tentativeAfter(cursor, max),
  snapshot: () => replica.snapshot(),
  receiveUpdates: (updates) => replica.receiveUpdates(updates),
  receiveCommits: (history, entries) => replica.receiveCommits(history, entries),
  havePages: () => replica.havePages(),
  receiveBase: (base) => replica.receiveBase(base),
  pageByHash: (hash) => replica.pageByHash(hash),
});
