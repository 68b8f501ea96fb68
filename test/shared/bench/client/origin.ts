/**
 * A server inside the web page, so that the benchmark does not measure the network. The benchmark
 * of Replicache has one, too. It sends the messages of Oxbow's protocol. They are written before
 * the measurement starts, because that is the work of a server; only reading them is measured. The
 * server accepts no updates, so those of the page stay unconfirmed.
 */
import { memoryTransport, type CommitEntry, type Transport } from '@oxbow/sdk';
import {
  cutPages, decodeMessage, encodeMessage, ledgerPages, limits,
  type BaseSnapshot, type Message, type ReplicaId, type SnapshotPage, type SpaceId,
} from '@oxbow/sdk/internal';
import type { Event } from './document.js';

// reason: the benchmark uses a fixed text as an id.
const SERVER = '00000000-0000-4000-8000-000000000001' as ReplicaId;
const OTHER = '00000000-0000-4000-8000-000000000002' as ReplicaId;
const HISTORY = 'bench';
const AT = Date.UTC(2026, 0, 1);

export class Origin {
  readonly #space: SpaceId;
  readonly #whenHeld: (() => void)[] = [];
  readonly #csns = new Map<string, number>();
  readonly #bases = new Map<string, readonly string[]>();
  #send: ((frame: string) => void) | undefined;

  constructor(space: string) {
    // reason: the replica has already checked the name of the space.
    this.#space = space as SpaceId;
  }

  readonly transport: Transport = memoryTransport({
    clock: { soon: (task) => queueMicrotask(task) },
    accept: (link) => {
      this.#send = (frame) => link.send(frame);
      return {
        opened: () => undefined,
        received: (frame) => this.#onMessage(decodeMessage(frame)),
        closed: () => undefined,
      };
    },
  });

  /** Prepares the first sync of a new client: all these rows at once. */
  prepareBase(events: readonly Event[], space: string = this.#space): void {
    this.#csns.set(space, 1);
    // reason: the replica checks the name when it opens the space.
    this.#bases.set(space, baseFrames(space as SpaceId, events));
  }

  /** Resolves when the client has confirmed that it has received everything. */
  whenHeld(): Promise<void> {
    return new Promise((resolve) => this.#whenHeld.push(resolve));
  }

  /**
   * Prepares changes by another user, with one commit for each event. The messages have the same
   * size as those of a real server.
   */
  prepareCommits(events: readonly Event[], after: number): readonly string[] {
    const entries = events.map((event, i): CommitEntry => commitOf(event, after + 1 + i));
    const frames: string[] = [];
    let run: CommitEntry[] = [];
    let chars = 0;
    for (const entry of entries) {
      run.push(entry);
      chars += JSON.stringify(entry).length;
      if (chars < limits.messageCharsTarget) continue;
      frames.push(this.#commits(run));
      run = [];
      chars = 0;
    }
    return run.length === 0 ? frames : [...frames, this.#commits(run)];
  }

  say(frames: readonly string[]): void {
    for (const frame of frames) this.#send?.(frame);
  }

  #commits(entries: readonly CommitEntry[]): string {
    return encodeMessage({ kind: 'commits', space: this.#space, history: HISTORY, entries });
  }

  #onMessage(message: Message): void {
    switch (message.kind) {
      case 'hello':
        return this.#answer({ kind: 'welcome', version: message.versions[1], replica: SERVER, user: null, features: [] });
      case 'open': {
        const { space, round, summary } = message;
        const csn = Math.max(this.#csns.get(space) ?? 0, summary.csn);
        this.#csns.set(space, csn);
        this.#answer({
          kind: 'opened', space, round, summary: { history: HISTORY, csn, vector: {} },
          settledSeq: 0, completion: summary.csn === csn ? 1 : 0,
        });
        if (summary.csn === csn) return;
        return this.#answer({ kind: 'transfer', space, history: HISTORY, csn, at: AT, lamport: 1 });
      }
      case 'have':
        return this.say(this.#bases.get(message.space) ?? []);
      case 'held':
        for (const held of this.#whenHeld.splice(0)) held();
        return;
      case 'ping':
        return this.#answer({ kind: 'pong' });
      case 'fail':
        throw new Error(`${message.code}: ${message.message}`);
      default:
    }
  }

  #answer(message: Message): void {
    this.#send?.(encodeMessage(message));
  }
}

function baseFrames(space: SpaceId, events: readonly Event[]): string[] {
  const rows = events.map((event) => [event.id, { ...event }] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  const ledger: BaseSnapshot['ledger'] = [{ replica: OTHER, seq: 1, user: 'ben', lamport: 1, madeAt: AT }];
  const pages: SnapshotPage[] = [...ledgerPages(ledger), ...cutPages('event', rows)];
  const frames = pages.map(({ table, hash, rows: paged }, index) =>
    encodeMessage({ kind: 'page', space, csn: 1, index, table, hash, rows: paged }));
  return [...frames, encodeMessage({ kind: 'transferred', space, csn: 1, pages: pages.length })];
}

function commitOf(event: Event, csn: number): CommitEntry {
  return {
    csn, at: AT + csn, id: { replica: OTHER, seq: csn }, lamport: csn, user: 'ben',
    outcome: { kind: 'applied' }, effects: [{ table: 'event', key: event.id, row: { ...event } }],
    body: {
      context: { csn: csn - 1, vector: {} }, name: 'retitle', version: 1,
      args: { id: event.id, title: event.title }, at: AT + csn,
    },
  };
}
