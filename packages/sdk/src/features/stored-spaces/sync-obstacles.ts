/**
 * Tells a wait for the server (sync-waits.ts) whether its work still moves, and if not, why. A
 * replica retries everything for ever, so only this file says which failures end such a wait.
 */
import type { ReplicaHost } from '../../host/replica-host.js';
import { REFUSALS } from '../../host/stall-report.js';
import type { AppDefinition } from '../../model/index.js';
import type { SpaceId } from '../../protocol/index.js';
import type { LinkHealth } from '../../replica/links/session.js';
import type { Stall } from '../../replica/primitives/stall.js';

/** The stalls of a space that last until a person does something. Others may pass by themselves. */
const LASTING: ReadonlySet<string> = new Set([
  ...REFUSALS, 'access-ended', 'history-ahead', 'store-full', 'store-failed',
]);

/** How a server closes the connections that arrive before it is ready. */
const STARTING = 'code 4000: server-starting';

/** A pause that a server has asked for is no failure, and neither is its start. */
const isPausing = ({ state, requested, reason }: LinkHealth): boolean =>
  state === 'waiting' && !requested && reason !== STARTING;

const NO_SERVER: Stall = {
  code: 'not-connected', message: 'This replica has no server. Add server(url) to its sync option.',
};
const OFFLINE: Stall = { code: 'offline', message: 'The app went offline. Call goOnline() first.' };
const NO_PROGRESS: Stall = {
  code: 'no-progress', message: 'The server has not answered in time. Check the connection, or wait longer.',
};

interface Mark {
  readonly csn: number;
  readonly wasBehind: boolean;
  /** Changes when any data of the space moves. */
  readonly moved: string;
  /** Changes when our own updates move. */
  readonly own: string;
}

export class Obstacles<A extends AppDefinition> {
  readonly #host: () => ReplicaHost<A>;
  readonly #marks = new Map<SpaceId, Mark>();
  #filesMark = '';
  /** True once an attempt to connect was seen, until a link is live. */
  #hasTried = false;
  /** True if the work has moved on the latest link. */
  #wasLinkUseful = false;

  constructor(host: () => ReplicaHost<A>) {
    this.#host = host;
  }

  /**
   * The first round whose work has made progress since the last call, or Infinity. `left`: the
   * first round that waits for each space. All rounds wait for the files.
   */
  firstWithProgress(left: ReadonlyMap<SpaceId, number>): number {
    const { files, machine } = this.#host();
    const { unsynced, unsyncedBytes } = files?.health() ?? {};
    const filesMark = unsynced ? `${unsynced} ${unsyncedBytes} ${files?.partsMoved}` : '';
    let first = filesMark === this.#filesMark ? Infinity : 0;
    this.#filesMark = filesMark;
    for (const [space, round] of left) if (this.#hasMoved(space)) first = Math.min(first, round);
    this.#wasLinkUseful ||= first < Infinity && machine.links.some(({ state }) => state === 'live');
    return first;
  }

  /**
   * Returns true once after a link that brought progress has broken. The replica pauses longer
   * after each short link, and those pauses would otherwise look like a standstill.
   */
  takeReconnect(): boolean {
    const { links } = this.#host().machine;
    const isDue = this.#wasLinkUseful && links.some(isPausing);
    if (isDue) this.#wasLinkUseful = false;
    return isDue;
  }

  #hasMoved(space: SpaceId): boolean {
    const host = this.#host();
    const open = host.machine.spaces.get(space);
    const facts = host.facts(space);
    if (open === undefined || facts === undefined) return false;
    const { csn, behind = 0, arriving, pending, unsynced } = facts;
    const before = this.#marks.get(space);
    const mark = {
      csn, wasBehind: behind > 0, moved: `${open.movedMs} ${arriving}`, own: `${pending} ${unsynced}`,
    };
    this.#marks.set(space, mark);
    if (mark.own !== before?.own) return true;
    // New commits of others bring us no closer, and in a busy space they never end.
    return csn === before.csn ? mark.moved !== before.moved : before.wasBehind;
  }

  /** Set if nothing can be sent however long we wait. */
  switchedOff(): Stall | undefined {
    const { machine } = this.#host();
    if (!machine.isOnline) return OFFLINE;
    return machine.links.length === 0 ? NO_SERVER : undefined;
  }

  /** Call it when the replica is told to connect, so that only this attempt counts as failed. */
  forgetAttempts(): void {
    this.#hasTried = false;
  }

  /**
   * Set if every server refuses us or cannot be reached. A failure from before the wait doesn't
   * count, and neither does the loss of a link, because the next attempt may succeed.
   */
  failedConnection(): Stall | undefined {
    const host = this.#host();
    const { links, sessions } = host.machine;
    if (links.some(({ state }) => state === 'live')) this.#hasTried = false;
    else if (links.some(({ state }) => state === 'connecting' || state === 'resuming')) {
      this.#hasTried = true;
    }
    // A link shows its last refusal even while it tries again.
    if (host.isLeaderTab && sessions.all.some(({ isTrying }) => isTrying)) return undefined;
    const hasFailed = (link: LinkHealth): boolean =>
      link.state === 'refused' || (this.#hasTried && isPausing(link));
    return links.length > 0 && links.every(hasFailed) ? this.#connectionProblem() : undefined;
  }

  /**
   * Set if all these spaces are refused, so that one refused space doesn't end the wait for the
   * others. The spaces that are not among `updating` wait only for files.
   */
  refusalOfAll(spaces: readonly SpaceId[], updating: readonly SpaceId[]): Stall | undefined {
    const { files, machine } = this.#host();
    if (!machine.links.some(({ state }) => state === 'live')) return undefined;
    let first: Stall | undefined;
    for (const space of spaces) {
      const hasOnlyFiles = !updating.includes(space);
      // A refused move is given up after a few attempts, which each run of a program starts anew.
      if (hasOnlyFiles && files?.isMoving(space) === true) return undefined;
      const areFilesRefused = hasOnlyFiles && !files?.isUploading((one) => one === space);
      const refusal = this.#refusalOf(space) ?? (areFilesRefused ? files?.uploadError : undefined);
      if (refusal === undefined) return undefined;
      first ??= refusal;
    }
    return first;
  }

  #refusalOf(space: SpaceId): Stall | undefined {
    const host = this.#host();
    const stall = host.facts(space)?.stalled;
    // A link asks again after an update that may have given us the right.
    const isAskedAgain = [...host.machine.syncLinks.values()]
      .some((link) => link.refusalOf(space) && !link.freshRefusalOf(space));
    return stall !== undefined && LASTING.has(stall.code) && !isAskedAgain ? stall : undefined;
  }

  /** The best explanation once the time is over. */
  likeliest(spaces: readonly SpaceId[]): Stall {
    const host = this.#host();
    return this.#connectionProblem()
      ?? spaces.map((space) => host.facts(space)?.stalled).find((stall) => stall !== undefined)
      ?? host.files?.uploadError ?? NO_PROGRESS;
  }

  #connectionProblem(): Stall | undefined {
    const { links } = this.#host().machine;
    if (links.some(({ state }) => state === 'live')) return undefined;
    const { code = 'not-connected', reason = 'it has not answered yet' } =
      links.find((link) => link.code !== undefined) ?? links.find((link) => link.reason) ?? {};
    const problem = code === 'not-connected' ? 'cannot be reached' : 'refuses this client';
    return { code, message: `The server ${problem}: ${reason}` };
  }
}
