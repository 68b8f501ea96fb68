/**
 * Sends commits to a peer that wants them: one after the other, or all committed rows at once
 * (transfer-sender.ts) if the commits that the peer lacks are no longer kept. Only servers and tabs
 * have commits to send, so pages without tabs do not load this code.
 */
import { invariant } from '../data/error.js';
import type { HolderSource } from '../wire/holder.js';
import { isForeign, type ReplicaId, type SpaceId, type Summary } from '../data/ids.js';
import * as limits from '../data/limits.js';
import type { Have, SpaceMessage } from '../wire/message.js';
import { bareEntry, encodeEntry } from '../wire/record-codec.js';
import { TransferSender } from './transfer-sender.js';
import type { CommitEntry } from '../data/update.js';

/** What the peer will have when everything that was sent has arrived. */
export interface PeerState {
  history: string;
  csn: number;
  /**
   * For each replica, the number of its newest update that the peer has. Updates that are among the
   * commits up to `csn` need no entry here.
   */
  readonly seqs: Map<ReplicaId, number>;
}

interface From {
  readonly space: SpaceId;
  readonly holder: HolderSource;
  readonly isAuthority: boolean;
  readonly messageChars: number;
  readonly out: (message: SpaceMessage) => number;
}

/** How many commits are read from the `Holder` at a time. */
const ITEMS_AT_ONCE = 256;

export class CommitSender {
  readonly #from: From;
  readonly #peer: PeerState;
  #transfer: TransferSender | undefined;
  #begunCsn: number | undefined;

  /** `begunCsn`: see `Open.begunCsn`. */
  constructor(from: From, peer: PeerState, begunCsn?: number) {
    this.#begunCsn = begunCsn;
    this.#from = from;
    this.#peer = peer;
  }

  get isTransferring(): boolean {
    return this.#transfer !== undefined;
  }

  onHave(have: Have): void {
    this.#transfer?.onHave(have);
  }

  /** Repeats messages that may have been lost. Returns true while all rows are being sent. */
  beat(): boolean {
    if (this.#transfer?.isOverdue === true) this.#beginTransfer();
    else this.#transfer?.beat();
    return this.isTransferring;
  }

  /**
   * Sends one message and returns its chars, or 0 if nothing can be sent now. Undefined: the peer
   * has all commits.
   */
  step(summary: Summary): number | undefined {
    if (this.#transfer !== undefined) return this.#stepTransfer(this.#transfer);
    const { history, csn } = this.#peer;
    const isBehind = isForeign(summary.history, history) || summary.csn > csn;
    return isBehind ? this.#stepCommits(summary) : undefined;
  }

  #stepTransfer(transfer: TransferSender): number {
    const sent = transfer.step();
    if (transfer.isDone) {
      const { history, csn } = transfer.snapshot;
      // The peer now takes over another history, and decides itself which of its updates it keeps.
      // So forget which updates it had.
      if (isForeign(history, this.#peer.history)) this.#peer.seqs.clear();
      this.#peer.history = history;
      this.#peer.csn = csn;
      this.#transfer = undefined;
    }
    return sent;
  }

  #stepCommits(summary: Summary): number {
    if (summary.history === '') return 0;
    const { isAuthority, holder } = this.#from;
    const { history, csn } = this.#peer;
    if (isForeign(summary.history, history)) {
      // Only a server knows which of two histories is right. Two other replicas wait until one of
      // them has met the server. But a replica that reaches the server only through us takes over
      // our history (`decidesHistory`).
      return isAuthority || holder.decidesHistory === true ? this.#beginTransfer() : 0;
    }
    if (csn === 0 && summary.csn > limits.transferBehindEntries) {
      const sent = this.#beginTransfer();
      if (sent > 0) return sent;
    }
    const kept = holder.entriesAfter(csn, ITEMS_AT_ONCE);
    return kept === 'trimmed' ? this.#beginTransfer() : this.#sendCommits(summary.history, kept);
  }

  /**
   * Begins to send all committed rows. Returns 0 if the `Holder` cannot take a snapshot now. It
   * calls `changed` when it can.
   */
  #beginTransfer(): number {
    const { space, holder, out, messageChars } = this.#from;
    const { history, csn } = this.#peer;
    // The peer refuses rows that are not newer than its own.
    const isPast = history === holder.summary().history && (this.#begunCsn ?? 0) <= csn;
    if (isPast) this.#begunCsn = undefined;
    const snapshot = holder.snapshot(history, this.#begunCsn);
    if (snapshot === undefined) return 0;
    this.#transfer = new TransferSender(space, snapshot, out, messageChars);
    return this.#transfer.offer();
  }

  #sendCommits(history: string, kept: readonly CommitEntry[]): number {
    const { seqs, csn } = this.#peer;
    const { holder, messageChars } = this.#from;
    const entries: CommitEntry[] = [];
    let chars = 0;
    for (const full of kept) {
      const isHeld = (seqs.get(full.id.replica) ?? 0) >= full.id.seq;
      const entry = isHeld ? holder.shortened?.(full) ?? bareEntry(full) : full;
      chars += encodeEntry(entry).length + 1;
      if (entries.length > 0 && chars > messageChars) break;
      entries.push(entry);
    }
    const last = entries.at(-1);
    if (last === undefined) return 0;
    invariant(entries[0]?.csn === csn + 1, 'a holder gives entries without a gap');
    this.#peer.history = history;
    this.#peer.csn = last.csn;
    this.#forgetSettled(entries);
    return this.#from.out({ kind: 'commits', space: this.#from.space, history, entries });
  }

  /**
   * Removes updates from the map when their commits are sent. The peer then knows from the commits
   * that they have outcomes. Without this, the map would grow with every replica that ever wrote.
   */
  #forgetSettled(entries: readonly CommitEntry[]): void {
    const { seqs } = this.#peer;
    if (seqs.size <= SETTLED_KEPT) return;
    for (const { id } of entries) {
      const seq = seqs.get(id.replica);
      if (seq !== undefined && seq <= id.seq) seqs.delete(id.replica);
    }
  }
}

/**
 * The map may keep this many updates whose commits were sent. A map that is emptied again and again
 * is costly.
 */
const SETTLED_KEPT = 4;

