/**
 * Reads what a space has after a cursor, with the ordinary exchange: it opens the space with the
 * cursor as its summary, takes the commits or all rows, and leaves. It keeps and stores nothing.
 *
 * It has a link of its own, over the replica's transports. A link has one exchange for each space,
 * and the app may have the same space open. Also, a large transfer must not delay a lock's renewal.
 */
import type { Clock } from '../../../drivers/clock.js';
import type { HostConfig } from '../../../host/host-config.js';
import { HostLinks } from '../../../host/host-links.js';
import { SteadyClock } from '../../../host/steady-clock.js';
import * as limits from '../../../protocol/data/limits.js';
import {
  decodeMessage, droppedHistory, LinkExchanges, OxbowError, type Ack, type CommitEntry, type Holder,
  type LastCommits, type ReceivedBase, type ReplicaId, type SpaceId, type SpaceMessage,
  type Summary,
} from '../../../protocol/index.js';
import { SessionPool } from '../../../replica/links/session-pool.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { seededRandom } from '../../../replica/primitives/seeded-random.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';

export interface ReaderHost {
  readonly config: Pick<HostConfig, 'app' | 'clock' | 'entropy' | 'transports'>;
  /** Default: all transports. */
  readonly serverTransports?: HostConfig['transports'];
  readonly machine: Pick<ReplicaMachine, 'isOnline' | 'refusalOf' | 'report'>;
}

export interface Place {
  readonly space: SpaceId;
  readonly history: string;
  readonly csn: number;
  /** Undefined if only a stored cursor is known, which goes back together with the server. */
  readonly last?: LastCommits | undefined;
}

export type Read =
  /** There may be none. */
  | { readonly kind: 'commits'; readonly entries: readonly CommitEntry[] }
  | { readonly kind: 'rows'; readonly base: ReceivedBase }
  /** `isPassing`: the cause ends by itself. */
  | { readonly kind: 'refused'; readonly code: string; readonly isPassing: boolean };

interface Reading {
  readonly holder: Holder;
  readonly done: (read: Read) => void;
  /** Set when all has arrived. */
  result: Read | undefined;
  heardMs: number;
}

const TICK_MS = limits.ackDelayMs;
/** A server cannot send all rows while a transaction holds the space, which may last. */
const SILENT_MS = 30_000;
const OK = { kind: 'ok' } as const;

export class SpaceReader {
  readonly #host: ReaderHost;
  readonly #clock: Clock;
  readonly #steady: SteadyClock;
  readonly #sessions: SessionPool;
  readonly #readings = new Map<SpaceId, Reading>();
  /** With several transports, the one that was live first. */
  #live: { readonly link: LinkId; readonly exchanges: LinkExchanges } | undefined;
  #beatMs = 0;
  #cancelTick = (): void => undefined;
  #isStopped = false;

  constructor(host: ReaderHost) {
    const { app, clock, entropy } = host.config;
    const transports = host.serverTransports ?? host.config.transports;
    this.#host = host;
    this.#clock = clock;
    this.#steady = new SteadyClock(clock);
    const links = new HostLinks(transports, {
      opened: (link) => this.#sessions.byLink(link)?.linkOpened(this.#now),
      received: (link, frame) => this.#onFrame(link, frame),
      closed: (link, reason) => this.#sessions.byLink(link)?.cut(reason, this.#now),
    });
    const nothing = (): undefined => undefined;
    let lastNumber = 0;
    this.#sessions = new SessionPool({
      app, random: seededRandom(entropy.seed()), nextNumber: () => ++lastNumber,
      transports: transports.map(({ name, token, addresses = [], preferFirst, features }) =>
        ({ name, addresses, preferFirst, features, hasToken: token !== undefined })),
      out: {
        askToken: (transport, ask) => transports[transport]?.token?.((token, error) => {
          for (const session of this.#sessions.all) {
            if (error === undefined) session.tokenFor(ask, token, this.#now);
            else session.tokenFailed(ask, error, this.#now);
          }
        }),
        connect: (transport, link, address) => links.connect(transport, link, address),
        send: (link, frame) => links.send(link, frame),
        cut: (link, _reason, isSilent) => links.cut(link, isSilent),
        report: (error) => host.machine.report(error),
      },
      owner: {
        refusalOf: (user) => host.machine.refusalOf(user),
        onLive: (_session, link) => this.#onLive(link, (frame) => links.send(link, frame)),
        onDown: (link) => {
          if (this.#live?.link === link) this.#live = undefined;
        },
        isWaiting: () => this.#readings.size > 0,
        isFetching: () => [...this.#readings.keys()]
          .some((space) => this.#live?.exchanges.isTransferring(space)),
        onReplicaRefused: nothing, onHealth: nothing,
      },
    });
    // reason: a UUID is a replica id. This one never writes.
    this.#sessions.ensure(entropy.id() as ReplicaId, this.#now);
    this.#tick();
  }

  /** Without `after`, reads all rows. One call for a space at a time. `done` is called once. */
  read(space: SpaceId, after: Place | undefined, done: (read: Read) => void): void {
    const holder = holderAfter(after, (result) => void (reading.result ??= result));
    const reading: Reading = { holder, done, result: undefined, heardMs: this.#now };
    this.#readings.set(space, reading);
    this.#live?.exchanges.open(space, { holder, wants: 'all' });
  }

  /** Connects again with a fresh token. The reads that are under way go on there. */
  renew(): void {
    if (this.#live !== undefined) this.#sessions.byLink(this.#live.link)?.renew(this.#now);
  }

  /** No `done` is called after this. */
  stop(): void {
    this.#isStopped = true;
    this.#cancelTick();
    this.#readings.clear();
    this.#sessions.goOffline();
  }

  get #now(): number {
    return this.#steady.now();
  }

  #onLive(link: LinkId, send: (frame: string) => void): void {
    if (this.#live !== undefined) return;
    const exchanges: LinkExchanges = new LinkExchanges({
      send,
      // The server has asked for our updates before it got our `leave`.
      wanted: (space) => exchanges.onMessage({ kind: 'leave', space }, 0, this.#now),
      failed: ({ space, code, retryMs }) => {
        if (!exchanges.has(space)) return;
        this.#end(space, { kind: 'refused', code, isPassing: retryMs !== undefined });
      },
      refused: ({ space, code }) => this.#end(space, { kind: 'refused', code, isPassing: false }),
      left: (space) => this.#end(space, { kind: 'refused', code: 'not-leader', isPassing: true }),
      // `#onFrame` always pumps.
      pumpSoon: () => undefined,
    });
    this.#live = { link, exchanges };
    for (const [space, { holder }] of this.#readings) {
      exchanges.open(space, { holder, wants: 'all' });
    }
  }

  #onFrame(link: LinkId, frame: string): void {
    const [session, now] = [this.#sessions.byLink(link), this.#now];
    let message: ReturnType<typeof decodeMessage>;
    try {
      message = decodeMessage(frame);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return session?.refuse(error, now);
    }
    const isForSpaces = session?.onMessage(message, now) === true;
    if (!isForSpaces || this.#live?.link !== link || message.kind.startsWith('barrier')) return;
    const { exchanges } = this.#live;
    // reason: the session has handled all other messages.
    const ofSpace = message as SpaceMessage | Ack;
    exchanges.onMessage(ofSpace, frame.length, now);
    const reading = ofSpace.kind === 'ack' ? undefined : this.#readings.get(ofSpace.space);
    if (reading !== undefined && ofSpace.kind !== 'ack') {
      reading.heardMs = now;
      if (reading.result !== undefined) this.#end(ofSpace.space, reading.result);
    }
    exchanges.pump(now);
  }

  #end(space: SpaceId, read: Read): void {
    const reading = this.#readings.get(space);
    this.#readings.delete(space);
    this.#live?.exchanges.leave(space);
    // The caller may open the same space again, which the running exchange must not see.
    this.#clock.soon(() => {
      if (!this.#isStopped) reading?.done(read);
    });
  }

  #tick(): void {
    const [now, sessions] = [this.#now, this.#sessions];
    this.#cancelTick = this.#clock.after(this.#live ? TICK_MS : TICK_MS / 10, () => this.#tick());
    if (!this.#host.machine.isOnline) sessions.goOffline();
    else if (!sessions.isOnline) sessions.goOnline(now);
    for (const session of sessions.all) {
      // A live link that is not in use would never say so again.
      if (this.#live === undefined && session.isLive) session.cut('another link was in use', now);
      if (this.#readings.size > 0) session.wanted(now);
    }
    sessions.tick(now);
    const live = this.#live;
    if (live?.exchanges.tick(now) === 'stalled') sessions.byLink(live.link)?.cut('stalled', now);
    if (now - this.#beatMs >= limits.pingIntervalMs) {
      this.#beatMs = now;
      this.#live?.exchanges.beat(now);
    }
    for (const [space, { heardMs }] of this.#readings) {
      if (now - heardMs < SILENT_MS) continue;
      this.#end(space, { kind: 'refused', code: 'link-stalled', isPassing: true });
    }
  }
}

/** How the server can later recognize the last commit of a read. */
export function lastOf(read: Read & { kind: 'commits' | 'rows' }): LastCommits | undefined {
  const at = read.kind === 'rows' ? read.base.at : read.entries.at(-1)?.at;
  const ids = read.kind === 'commits' ? read.entries.map(({ id }) => id)
    : [...read.base.ledger].sort((a, b) => (a.lamport ?? 0) - (b.lamport ?? 0));
  const id = ids.findLast(({ replica }) => replica !== 'lifter');
  return at === undefined ? undefined : { at, seqs: id ? { [id.replica]: id.seq } : {} };
}

/** A holder without rows or updates. It calls `found` when it has what the server first named. */
function holderAfter(after: Place | undefined, found: (read: Read) => void): Holder {
  // A history that no server has makes it send all rows.
  let summary: Summary =
    { history: after?.history ?? droppedHistory(''), csn: after?.csn ?? 0, vector: {} };
  let wantedCsn = Infinity;
  const entries: CommitEntry[] = [];
  const maybeEnd = (): void => {
    if (summary.csn >= wantedCsn) found({ kind: 'commits', entries });
  };
  return {
    summary: () => summary,
    lastCommits: () => lastOf({ kind: 'commits', entries }) ?? after?.last,
    learned: ({ summary: { history, csn } }) => {
      if (history === summary.history) wantedCsn = Math.min(wantedCsn, csn);
      maybeEnd();
    },
    receiveCommits: (history, fresh) => {
      entries.push(...fresh);
      summary = { history, csn: summary.csn + fresh.length, vector: {} };
      maybeEnd();
      return OK;
    },
    receiveBase: (base) => {
      found({ kind: 'rows', base });
      return OK;
    },
    receiveUpdates: () => OK,
    havePages: () => [],
    pageByHash: () => undefined,
    settledSeq: () => 0,
    entriesAfter: () => [],
    tentativeAfter: (cursor) => ({ updates: [], cursor }),
    snapshot: () => undefined,
  };
}
