/**
 * The result of a live query in one space. It comes from the device while the space is open and
 * loaded, and from the server otherwise. When the source changes, the old result stays until the
 * new source has reached its commit, so that no committed row goes back in time.
 */
import { freezeValue, sameResult } from '../../../model/index.js';
import { OxbowError, type SpaceId, type Value } from '../../../protocol/index.js';
import type { EncodedValue } from '../../../protocol/data/value.js';
import {
  decodeQueryValue, type QueryAnswer, type QueryRefusal,
} from '../../../protocol/wire/queries.js';
import { lacksRight, type Stall } from '../../../replica/primitives/stall.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import { DeviceSource } from './device-source.js';
import type { OpenQueries, PartFacts } from './open-queries.js';
import { ServerLine, type QueryTurn } from './server-line.js';

/** What the parts of one query share. */
export interface PartOwner {
  readonly name: string;
  readonly args: EncodedValue;
  /** See `LiveQueryCall`. */
  readonly startsAtServer: boolean;
  /** True while a link is connecting, or leads to a server that can answer. */
  readonly mayAnswer: boolean;
  /** Something that the app can see has changed. */
  changed(): void;
  /** The query has a mistake, which the app's developer should hear of. */
  failed(why: Stall): void;
}

interface Result {
  readonly value: Value;
}

/** These obstacles are part of each change of leader, link or token, and are not worth showing. */
const ROUTINE: ReadonlySet<string> = new Set(['not-connected', 'not-leader', 'token-expired']);
/** Even the largest result arrives over fewer links, unless they are hardly usable. */
const MISSED_LINKS_MAX = 8;
/** How long the value from a page's HTML may hide the device's rows while no answer arrives. */
const FIRST_ANSWER_MS = 2_000;
const NO_PROGRESS = {
  code: 'no-progress',
  message: 'Connections keep breaking before the result has arrived. Try a steadier network, or let the query return less.',
};
const ACCESS_ENDED = { code: 'access-ended', message: 'Your right to this result has ended.' };

/** Includes the waiting updates that were made in another space, and write here with `tx.in`. */
function hasOwnWrites({ unsettledCount, insides: { state } }: SpaceReplica): boolean {
  return unsettledCount > 0 || state.layers.neighbours?.hasOwnWrites === true;
}

export class QueryPart implements PartFacts {
  readonly space: SpaceId;
  stall: Stall | undefined;
  /** True if asking again would not help. */
  isRefused = false;
  isAwaited = true;
  missedLinks = 0;
  readonly #owner: PartOwner;
  #result: Result | undefined;
  #isCurrent = false;
  #device: DeviceSource | undefined;
  /** The result on the waiting updates alone, while the rows of an open space have not arrived. */
  #preview: { readonly device: DeviceSource; result?: Result | undefined } | undefined;
  #line: ServerLine | undefined;
  /** The newest commit that a result has included. */
  #seen = { history: '', csn: 0 };
  #hadResult = false;
  /** Set while the device has rows, but waits for the server's first answer. */
  #patientUntilMs: number | undefined;

  constructor(space: SpaceId, owner: PartOwner) {
    this.space = space;
    this.#owner = owner;
  }

  /** Undefined: there is no result to show. */
  get result(): Result | undefined {
    return this.#preview?.result ?? this.#result;
  }

  /** False while the result is an old or incomplete one, or there is none. */
  get isCurrent(): boolean {
    return this.#isCurrent && this.#preview === undefined;
  }

  get source(): 'device' | 'server' {
    return this.#device === undefined ? 'server' : 'device';
  }

  get csn(): number {
    return this.#seen.csn;
  }

  get dueMs(): number {
    return Math.min(this.#line?.dueMs ?? Infinity, this.#patientUntilMs ?? Infinity);
  }

  /** Chooses the source. Only at the end of a turn, when `turn` is given, is the server asked. */
  look(queries: OpenQueries, turn?: QueryTurn): void {
    const { machine } = queries;
    const known = machine.spaces.get(this.space);
    const isUsable = known?.isDetached === false && !queries.isBarred(known) &&
      (machine.isAsked(this.space) || this.#mayUseClosed(known.replica));
    const open = isUsable ? known : undefined;
    // A page that the user has left has no session either, but its dropped rows are no result.
    const isHere = open !== undefined && (open.replica.isLoaded ||
      (machine.sessions.all.length === 0 && !open.replica.insides.state.isDropped));
    const replica = isHere ? open.replica : undefined;
    const device = this.#device;
    if (device !== undefined && (device.replica !== replica || device.user !== machine.user)) {
      this.#leaveDevice();
    }
    const isOverdue = machine.now >= (this.#patientUntilMs ?? Infinity);
    if (!this.#device && replica && this.#mayTakeOver(replica, isOverdue)) {
      this.#line?.end();
      this.#line = undefined;
      this.#device = this.#newSource(replica, machine.user);
    }
    if (this.#device || !replica || this.#hadResult) this.#patientUntilMs = undefined;
    else if (turn) this.#patientUntilMs ??= machine.now + FIRST_ANSWER_MS;
    this.#lookAtPreview(isHere ? undefined : open?.replica, machine.user);
    if (this.#device !== undefined) return this.#readDevice(this.#device);
    if (turn === undefined) return;
    const { name, args } = this.#owner;
    this.#line ??= new ServerLine(
      this.#owner, { space: this.space, name, args, isLive: true }, queries.newBackoff(),
      (answer) => this.#onAnswer(answer));
    this.#line.look(turn);
  }

  /**
   * A closed space is also in memory while it is downloaded, or open in another tab. A query that
   * moved there each time would freeze the page while it builds its indexes.
   */
  #mayUseClosed(replica: SpaceReplica): boolean {
    return this.#device?.replica === replica || replica.unsettledCount > 0 ||
      !this.#owner.mayAnswer;
  }

  #newSource(replica: SpaceReplica, user: string | null): DeviceSource {
    const { name, args } = this.#owner;
    const call = { name, user, space: this.space, args: decodeQueryValue(args) };
    return new DeviceSource(replica, call);
  }

  /** A user who begins a space offline must find what they write there. */
  #lookAtPreview(unloaded: SpaceReplica | undefined, user: string | null): void {
    const hasServerRows = this.#isCurrent && this.#seen.csn > 0;
    const isUseful = unloaded !== undefined && hasOwnWrites(unloaded) &&
      !unloaded.insides.state.isDropped && !this.isRefused && !hasServerRows;
    if (!isUseful || this.#preview?.device.replica !== unloaded) this.#endPreview();
    if (!isUseful) return;
    const preview = this.#preview ??= { device: this.#newSource(unloaded, user) };
    const read = preview.device.read();
    // The function may count on rows that have not arrived, so its failure says nothing yet.
    const result = read instanceof OxbowError ? undefined : read;
    if (Object.is(result?.value, preview.result?.value) && !result === !preview.result) return;
    preview.result = result;
    this.#owner.changed();
  }

  #endPreview(): void {
    if (this.#preview === undefined) return;
    this.#preview.device.end();
    this.#preview = undefined;
    this.#owner.changed();
  }

  #mayTakeOver(replica: SpaceReplica, isOverdue: boolean): boolean {
    const { history, csn } = this.#seen;
    if (this.#owner.startsAtServer && !this.#hadResult) {
      // Without a server, the page may have come from a cache, and be much older than the rows.
      const isHopeless = isOverdue || !this.#owner.mayAnswer || this.stall !== undefined;
      return isHopeless || hasOwnWrites(replica);
    }
    // A replica without links cannot get back the rows that it has dropped.
    if (csn === 0 || (this.#result === undefined && !replica.isLoaded)) return true;
    const own = replica.summary();
    // After a restore the numbers say nothing. A server that answers knows the present history.
    if (own.history !== history && own.history !== '') return !this.#isCurrent;
    // A user who writes offline must see those writes, even on older rows.
    return own.csn >= csn || (!this.#isCurrent && hasOwnWrites(replica));
  }

  #readDevice(device: DeviceSource): void {
    const read = device.read();
    const { replica: { csn, insides: { state: { history } } } } = device;
    this.#seen = { history, csn };
    if (read instanceof OxbowError) this.#refuse(read);
    else this.#show(read.value);
  }

  #leaveDevice(): void {
    // The rows are dropped when the right ends, and the result goes with them.
    if (this.#device?.replica.isLoaded === false) this.#result = undefined;
    this.#device?.end();
    this.#device = undefined;
    this.#wait(undefined);
    this.#owner.changed();
  }

  #onAnswer(answer: QueryAnswer): void {
    const isCut = 'code' in answer && answer.code === 'not-connected';
    if (!isCut) this.missedLinks = 0;
    else if (this.#line?.isUnanswered) this.missedLinks += 1;
    if ('code' in answer) return this.#onRefusal(answer);
    const { history, csn } = answer;
    // Networks may repeat frames.
    if (history === this.#seen.history && csn < this.#seen.csn) return;
    const value = decodeQueryValue(answer.value);
    this.#seen = { history, csn };
    this.#show(freezeValue(value));
  }

  #onRefusal({ code, message, isPassing }: QueryRefusal): void {
    if (this.missedLinks > MISSED_LINKS_MAX) return this.#wait(NO_PROGRESS);
    if (isPassing === true) return this.#wait(ROUTINE.has(code) ? undefined : { code, message });
    const stall = { code, message };
    this.#refuse(lacksRight(stall) && this.#hadResult ? ACCESS_ENDED : stall);
  }

  #show(value: Value): void {
    this.isAwaited = false;
    const isSame = this.#result !== undefined && sameResult(this.#result.value, value);
    if (isSame && this.#isCurrent) return;
    if (!isSame) this.#result = { value };
    this.#hadResult = this.#isCurrent = true;
    this.isRefused = false;
    this.stall = undefined;
    this.#owner.changed();
  }

  /** The last result stays, and so does the last refusal. */
  #wait(stall: Stall | undefined): void {
    this.isAwaited = stall?.code !== 'too-many-queries';
    if (this.isRefused || (!this.#isCurrent && stall?.code === this.stall?.code)) return;
    this.#isCurrent = false;
    this.stall = stall;
    this.#owner.changed();
  }

  #refuse(stall: Stall): void {
    this.isAwaited = false;
    if (this.isRefused && stall.message === this.stall?.message) return;
    this.#result = undefined;
    this.#isCurrent = false;
    this.isRefused = true;
    this.stall = stall;
    this.#owner.changed();
    if (!lacksRight(stall)) this.#owner.failed(stall);
  }

  /** The first answer to a new question includes every commit up to then. */
  askAgain(): void {
    if (this.#line === undefined) return;
    this.#line.end();
    this.#line = undefined;
    this.isAwaited = true;
  }

  /** Gives up both sources. The result stays for the next `look`. */
  rest(): void {
    this.#patientUntilMs = undefined;
    this.#endPreview();
    if (this.#device !== undefined) this.#leaveDevice();
    this.#line?.end();
    this.#line = undefined;
    this.#wait(undefined);
  }
}
