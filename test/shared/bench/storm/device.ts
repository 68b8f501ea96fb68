/**
 * A device that follows the protocol and reconnects, but keeps no rows. A thousand real replicas
 * would leave the server too little of the machine.
 */
import { randomUUID } from 'node:crypto';
import { inflateSync } from 'node:zlib';
import { decodeMessage, type Message } from '@oxbow/sdk/internal';
import WebSocket from 'ws';
import type { Item } from '../bench-app.js';

/** How far a device has got in a space. */
export interface Position {
  history: string;
  csn: number;
}

const RETRY_MS = 1_000;
const ACK_CHARS = 64 * 1024;
const DATA = /^\{"kind":"(commits|page)","space":"([^"]+)"/u;
const LAST_CSN = /.*\{"csn":(\d+),"at":/su;

export class Device {
  /** The codes with which servers have refused this device or one of its spaces. */
  readonly refusals: string[] = [];
  readonly #urls: readonly string[];
  readonly #replica = randomUUID();
  readonly #positions: ReadonlyMap<string, Position>;
  readonly #seqs = new Map<string, number>();
  /** The updates without a commit. A device writes to one space at a time. */
  #pending: { readonly space: string; readonly updates: readonly object[]; readonly lastSeq: number }[] = [];
  readonly #synced = new Set<string>();
  #socket: WebSocket;
  #attempts = 0;
  #redirect: string | undefined;
  #round = 0;
  #received = 0;
  #acked = 0;
  #isClosed = false;

  constructor(urls: readonly string[], spaces: readonly string[], known?: ReadonlyMap<string, Position>) {
    this.#urls = urls;
    this.#positions = new Map(spaces.map((space) => [space, { history: '', csn: 0, ...known?.get(space) }]));
    this.#socket = this.#connect();
  }

  get isSynced(): boolean {
    return this.#synced.size === this.#positions.size;
  }

  get hasPending(): boolean {
    return this.#pending.length > 0;
  }

  positionIn(space: string): Position {
    const position = this.#positions.get(space);
    if (position === undefined) throw new Error(`The device has not opened '${space}'.`);
    return position;
  }

  /** Sends one update for each list of rows. */
  write(space: string, lists: readonly (readonly Item[])[]): void {
    const { csn } = this.positionIn(space);
    const first = (this.#seqs.get(space) ?? 0) + 1;
    const lastSeq = first + lists.length - 1;
    this.#seqs.set(space, lastSeq);
    const updates = lists.map((items, index) => ({
      id: { replica: this.#replica, seq: first + index }, lamport: csn + first + index,
      context: { csn, vector: {} }, name: 'putAll', version: 1, at: Date.now(), args: { items },
    }));
    this.#pending.push({ space, updates, lastSeq });
    this.#send({ kind: 'updates', space, updates });
  }

  close(): void {
    this.#isClosed = true;
    this.#socket.terminate();
  }

  #connect(): WebSocket {
    const url = this.#redirect ?? this.#urls[this.#attempts++ % this.#urls.length] ?? '';
    const socket = new WebSocket(url, 'oxbow', { handshakeTimeout: 15_000, perMessageDeflate: false });
    [this.#redirect, this.#received, this.#acked] = [undefined, 0, 0];
    socket.on('open', () => this.#send({
      kind: 'hello', versions: [1, 2], app: 'bench', appVersion: 1, replica: this.#replica,
      token: `dev:${this.#replica}`, features: ['quiet', 'deflate', 'rows-first'],
    }));
    socket.on('message', (data: Buffer, isBinary) => this.#onFrame(String(isBinary ? inflateSync(data) : data)));
    socket.on('error', () => this.refusals.push('no-connection'));
    socket.on('close', () => {
      this.#synced.clear();
      setTimeout(() => {
        if (!this.#isClosed) this.#socket = this.#connect();
      }, RETRY_MS);
    });
    return socket;
  }

  #onFrame(frame: string): void {
    const [, kind, space] = DATA.exec(frame) ?? [];
    if (space === undefined) return this.#onMessage(decodeMessage(frame));
    if (kind === 'commits') this.positionIn(space).csn = Number(LAST_CSN.exec(frame)?.[1]);
    // A commit names the update in its id, and a page of the ledger in the line of this replica.
    const own = this.hasPending ? new RegExp(`.*"${this.#replica}",\\{?"seq":(\\d+)`, 'suy').exec(frame) : null;
    if (own !== null) this.#pending = this.#pending.filter(({ lastSeq }) => lastSeq > Number(own[1]));
    this.#received += frame.length;
    if (this.#received - this.#acked >= ACK_CHARS) this.#acknowledge();
  }

  #onMessage(message: Message): void {
    switch (message.kind) {
      case 'welcome':
        if (message.leader === undefined) for (const space of this.#positions.keys()) this.#open(space);
        return;
      case 'open': {
        const { space, round } = message;
        return this.#send({ kind: 'opened', round, completion: 0, ...this.#stateOf(space) });
      }
      case 'opened': {
        const { space, summary, completion } = message;
        this.positionIn(space).history ||= summary.history;
        if (completion === 0) return this.#sendAgain();
        this.#synced.add(space);
        return this.#send({ kind: 'held', space, completion });
      }
      case 'transfer':
        return this.#send({ kind: 'have', space: message.space, csn: message.csn, hashes: [], begun: [] });
      case 'transferred':
        this.positionIn(message.space).csn = message.csn;
        return;
      case 'ping':
        return this.#acknowledge();
      case 'fail': {
        const { code, space, redirect, retryMs = RETRY_MS } = message;
        this.refusals.push(code);
        this.#redirect = redirect;
        if (space === undefined) return this.#socket.terminate();
        this.#synced.delete(space);
        const socket = this.#socket;
        setTimeout(() => socket === this.#socket && this.#open(space), retryMs);
        return;
      }
      default:
    }
  }

  #sendAgain(): void {
    for (const { space, updates } of this.#pending) this.#send({ kind: 'updates', space, updates });
  }

  #open(space: string): void {
    this.#send({ kind: 'open', round: ++this.#round, wants: 'all', ...this.#stateOf(space) });
  }

  #stateOf(space: string): object {
    return { space, summary: { ...this.positionIn(space), vector: {} }, settledSeq: 0 };
  }

  #acknowledge(): void {
    this.#acked = this.#received;
    this.#send({ kind: 'ack', received: this.#received });
  }

  #send(message: object): void {
    if (this.#socket.readyState === WebSocket.OPEN) this.#socket.send(JSON.stringify(message));
  }
}
