/**
 * Connects the code that compares the data of all servers (snapshots/state-check.ts) with the
 * log, the database and the connections of one server. If this server's data differs from that of
 * the majority, it is set aside, and the others send a copy, as after any other damage.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { Logger } from '../../../drivers/process/log.js';
import type { CommitLog } from '../../../log/commit-log.js';
import type { MemberId } from '../../../paxos/data/ballot.js';
import type { Configuration } from '../../../paxos/data/configuration.js';
import type { StateStore } from '../../../space/store/state-store.js';
import { checkLimits, type CheckLimits } from '../../../snapshots/limits.js';
import { decodeCheckMessage, encodeCheckMessage } from '../../../snapshots/state-check-message.js';
import { StateCheck } from '../../../snapshots/state-check.js';
import {
  CONTROL_TAG, decodeCheckEntry, encodeCheckEntry, isCheckEntry,
} from '../../../snapshots/check-entry.js';
import { isBadMessage } from '../../../snapshots/state-message.js';

export interface StateChecksParts {
  readonly self: MemberId;
  readonly store: StateStore;
  readonly logger: Logger;
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
  readonly limits?: CheckLimits;
  readonly propose: CommitLog['propose'];
  send(to: MemberId, frame: Uint8Array): void;
  /**
   * Called if this server's data differs from that of the majority. The error has the code
   * `state-diverged`.
   */
  diverged(error: OxbowError): void;
}

export class StateChecks {
  readonly #parts: StateChecksParts;
  readonly #check: StateCheck;
  #isStopped = false;

  constructor(parts: StateChecksParts) {
    this.#parts = parts;
    const { self, limits = checkLimits, logger } = parts;
    this.#check = new StateCheck({ self, limits }, {
      propose: () => this.#propose(),
      takeDigest: (slot) => this.#takeDigest(slot),
      send: (to, message) => parts.send(to, encodeCheckMessage(message)),
      diverged: (from) => parts.diverged(diverged(from)),
      log: (level, event, fields) => logger.log(level, event, fields),
    });
  }

  get isDisputed(): boolean {
    return this.#check.isDisputed;
  }

  /**
   * Call this for each committed log entry. If the entry asks to compare the data, it is
   * handled here, and the result is undefined. Otherwise the result is the same entry.
   */
  seen(slot: number, payload: Uint8Array | undefined): Uint8Array | undefined {
    if (payload === undefined || !isCheckEntry(payload)) return payload;
    const entry = decodeCheckEntry(payload);
    if (entry?.kind === 'check-state') this.#check.chosen(slot, this.#parts.now());
    return undefined;
  }

  led(leader: MemberId | undefined): void {
    this.#check.led(leader, this.#parts.now());
  }

  configured(configuration: Configuration): void {
    this.#check.configured(configuration);
  }

  replaced(): void {
    this.#check.replaced();
  }

  frame(from: MemberId, bytes: Uint8Array): void {
    try {
      this.#check.received(from, decodeCheckMessage(bytes), this.#parts.now());
    } catch (error) {
      if (!isBadMessage(error)) throw error;
      this.#parts.logger.log('warn', 'state-frame-unreadable', { from, error });
    }
  }

  tick(): void {
    this.#check.tick(this.#parts.now());
  }

  stop(): void {
    this.#isStopped = true;
  }

  #propose(): void {
    try {
      this.#parts.propose(encodeCheckEntry(), CONTROL_TAG);
    } catch (error) {
      // If the log is full or another server has become the leader, leave this comparison out. The
      // next one comes after a while.
      if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    }
  }

  #takeDigest(slot: number): void {
    this.#parts.store.exportAt(slot, (snapshot, error) => {
      if (snapshot === undefined) return this.#digested(slot, undefined, error);
      snapshot.sharedDigest((hex, why) => {
        snapshot.close();
        this.#digested(slot, hex, why);
      });
    });
  }

  #digested(slot: number, hex: string | undefined, error: Error | undefined): void {
    if (this.#isStopped) return;
    const isDamage = error instanceof OxbowError && error.code === 'store-damaged';
    // There is no result if the database already included later entries, or was closed meanwhile.
    if (hex !== undefined || isDamage) this.#check.digested(slot, hex, this.#parts.now());
  }
}

function diverged(from: MemberId): OxbowError {
  return new OxbowError(
    'state-diverged',
    `The state of this node differs from that of the others at the same slot (compared with ${from}). ` +
      'It is set aside, and the others send theirs. Check the memory and the disk of this machine.',
  );
}
