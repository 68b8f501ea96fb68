/**
 * Decides when the calls that wait for the server are done, and when each of them gives up. All
 * calls of `replica.sync` share the search for their work (sync-work.ts), one listener, one timer
 * and their attempts to connect, so that a burst of requests costs little more than a single one.
 */
import type { CallParts, SyncGoal, SyncOptions } from '../../api/features.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { sharedCopy } from '../../model/values/working-copy.js';
import type { OxbowError, RejectedUpdate, SpaceId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { Receipt } from '../../replica/log/receipt.js';
import type { Stall } from '../../replica/primitives/stall.js';
import { Obstacles } from './sync-obstacles.js';
import { SyncWork } from './sync-work.js';

/** Not every kind of progress changes the replica's health, so we also look this often. */
export const LOOK_MS = 250;
/** However many calls come, they cause at most one attempt to connect in this time. */
const ATTEMPT_MS = 1_000;

/** When to give up. A wait that has these limits also ends when a connection fails. */
export interface IdleLimits {
  /** How long the work may stand still. */
  readonly idleMs: number;
  /** The same if the server refuses all spaces in which work is left. */
  readonly refusedMs: number;
}

interface Patience extends SyncOptions {
  readonly idle?: IdleLimits | undefined;
}

/** What has not reached the server when we give up, and why. */
export interface Unfinished {
  readonly updates: number;
  readonly files: number;
  readonly reason: Stall;
}

export interface Waited {
  /** Undefined if everything is done. */
  readonly left: Unfinished | undefined;
  readonly rejected: readonly RejectedUpdate[];
}

interface Call {
  readonly round: number;
  readonly idle: IdleLimits | undefined;
  readonly rejected: Map<Receipt, RejectedUpdate>;
  readonly resolve: (waited: Waited) => void;
  /** How long its work has stood still, counted in timers, which rest while a page is frozen. */
  idleMs: number;
  isLate: boolean;
  /** False until the replica has been told to connect. A failure before that is old news. */
  hasAttempt: boolean;
  error?: OxbowError;
}

/** What exists only while some call waits. */
interface Watch<A extends AppDefinition> {
  readonly work: SyncWork<A>;
  readonly obstacles: Obstacles<A>;
  readonly stop: () => void;
}

export class SyncWaits<A extends AppDefinition> {
  readonly #parts: CallParts<A>;
  readonly #calls = new Set<Call>();
  #watch: Watch<A> | undefined;
  #isLookDue = false;
  #attemptAt = -Infinity;
  /** When an attempt has last started the replica's pauses between attempts from the shortest. */
  #resetAt = -Infinity;

  constructor(parts: CallParts<A>) {
    this.#parts = parts;
  }

  /** Errors: `replica-closed`, the signal's reason. */
  wait(goal: SyncGoal, { signal, timeoutMs = Infinity, idle }: Patience): Promise<Waited> {
    const { clock, closing } = this.#parts;
    return closing.race<Waited>((resolve) => {
      const { work } = this.#watch ??= this.#startWatching();
      // What was rejected before this call is not its result.
      work.dropCommitted();
      const call: Call = {
        round: work.join(goal), idle, resolve, rejected: new Map(),
        idleMs: 0, isLate: false, hasAttempt: false,
      };
      this.#calls.add(call);
      this.#lookSoon();
      const stopTimer = timeoutMs === Infinity ? undefined : clock.after(timeoutMs, () => {
        call.isLate = true;
        this.#look();
      });
      return () => {
        stopTimer?.();
        this.#remove(call);
      };
    }, { signal });
  }

  #startWatching(): Watch<A> {
    const { page, clock } = this.#parts;
    const work = new SyncWork<A>({
      changed: () => this.#lookSoon(),
      committed: (round, space, receipt) => {
        const { id, name, args, outcome } = receipt;
        if (outcome.kind !== 'rejected') return;
        const update = { space, id, name, args: sharedCopy(args), outcome };
        for (const call of this.#calls) if (call.round >= round) call.rejected.set(receipt, update);
      },
      failed: (error, from, to) => {
        for (const call of this.#calls) {
          if (call.round >= from && call.round <= to) call.error ??= error;
        }
      },
    });
    const stopAsking = page.ask((host) => {
      const stops = [work.watch(host), host.machine.onHealthChange(() => this.#look())];
      this.#lookSoon();
      return () => {
        for (const stop of stops) stop();
      };
    });
    const tick = (): void => {
      stopTicks = clock.after(LOOK_MS, tick);
      for (const call of this.#calls) call.idleMs += LOOK_MS;
      this.#look();
    };
    let stopTicks = clock.after(LOOK_MS, tick);
    const stop = (): void => {
      stopTicks();
      stopAsking();
    };
    return { work, obstacles: new Obstacles(() => page.present), stop };
  }

  #remove(call: Call): void {
    if (!this.#calls.delete(call) || this.#calls.size > 0) return;
    this.#watch?.stop();
    this.#watch = undefined;
  }

  #end(call: Call, left: Unfinished | undefined): void {
    call.resolve({ left, rejected: [...call.rejected.values()] });
    this.#remove(call);
  }

  #lookSoon(): void {
    if (this.#isLookDue) return;
    this.#isLookDue = true;
    this.#parts.clock.soon(() => {
      this.#isLookDue = false;
      this.#look();
    });
  }

  #look(): void {
    const { app, page: { present: host } } = this.#parts;
    if (this.#watch === undefined || host.isClosed) return;
    const { work, obstacles } = this.#watch;
    const left = work.advance();
    const files = host.files?.health()?.unsynced;
    const isCounted = ({ round }: Call): boolean =>
      work.isListed(round) && (!app.files || files !== undefined);
    const firstWaiting = files ? 0 : Math.min(...left.values());

    if (this.#maybeConnect(host)) obstacles.forgetAttempts();
    const firstMoved = obstacles.firstWithProgress(left);
    if (obstacles.takeReconnect()) host.goOnline();
    const failedConnection = obstacles.failedConnection();

    const reasonToStop = (call: Call): Stall | undefined => {
      const { idle, idleMs } = call;
      if (call.isLate || idleMs >= (idle?.idleMs ?? Infinity)) {
        return obstacles.likeliest(spacesOf(call, left, host).all);
      }
      if (!isCounted(call)) return undefined;
      const hopeless = call.error ?? obstacles.switchedOff();
      if (hopeless !== undefined || idle === undefined) return hopeless;
      if (failedConnection !== undefined) return call.hasAttempt ? failedConnection : undefined;
      if (idleMs < idle.refusedMs) return undefined;
      const { all, updating } = spacesOf(call, left, host);
      return obstacles.refusalOfAll(all, updating);
    };
    for (const call of this.#calls) {
      if (call.round < firstWaiting && isCounted(call) && call.error === undefined) {
        this.#end(call, undefined);
        continue;
      }
      if (call.round >= firstMoved) call.idleMs = 0;
      const reason = reasonToStop(call);
      if (reason === undefined) continue;
      this.#end(call, { updates: work.updatesOf(call.round), files: files ?? 0, reason });
    }
  }

  /**
   * The replica's own next attempt to connect may be half a minute away, so each call asks for one
   * now. On a live link, this tests the connection. Returns true if it has asked.
   */
  #maybeConnect(host: ReplicaHost<A>): boolean {
    const { machine } = host;
    const now = this.#parts.clock.now();
    if (!machine.isOnline || Math.abs(now - this.#attemptAt) < ATTEMPT_MS) return false;
    const asking = [...this.#calls].filter(({ hasAttempt }) => !hasAttempt);
    if (asking.length === 0) return false;
    for (const call of asking) call.hasAttempt = true;
    this.#attemptAt = now;
    // Short pauses find a server that is just starting, but must not be the rule during an outage.
    const resets = Math.abs(now - this.#resetAt) >= limits.reconnectMsMax;
    if (resets) this.#resetAt = now;
    // Only `goOnline` reaches the leader tab.
    if (resets || !host.isLeaderTab) host.goOnline();
    else {
      machine.turn(host.now, () => {
        for (const session of machine.sessions.withAside) session.hurry(machine.now, true);
      });
    }
    return true;
  }
}

/** The spaces for which a call still waits, and those of them in which it needs more than files. */
function spacesOf<A extends AppDefinition>(
  { round }: Call, left: ReadonlyMap<SpaceId, number>, { files, machine }: ReplicaHost<A>,
): { readonly all: SpaceId[]; readonly updating: SpaceId[] } {
  const updating = [...left].flatMap(([space, first]) => (first <= round ? [space] : []));
  const withFiles = files?.health()?.unsynced
    ? machine.spaceIds.filter((space) => files.health(space)?.unsynced) : [];
  return { all: [...new Set([...updating, ...withFiles])], updating };
}
