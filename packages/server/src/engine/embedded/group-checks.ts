/**
 * Compares this node's copy of a group's state with the copies on other nodes, as
 * engine/embedded/state-checks.ts does for group 0. Each group does so every ten minutes. The
 * groups take turns, so that a node does not wake all its idle groups at once.
 */
import type { OxbowError } from '@oxbow/sdk/protocol';
import { nameOfMember } from '../../cluster/node-name.js';
import type { Logger } from '../../drivers/process/log.js';
import { StateChecks } from './state-checks.js';
import type { CommitLog, CommitLogEvents } from '../../log/commit-log.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import type { Configuration } from '../../paxos/data/configuration.js';
import type { StateStore } from '../../space/state-store.js';
import { checkLimits, type CheckLimits } from '../../snapshots/limits.js';

export interface GroupChecksParts {
  readonly group: number;
  readonly store: StateStore;
  readonly logger: Logger;
  /** A clock in milliseconds that never goes back. */
  readonly now: () => number;
  readonly send: (node: string, frame: Uint8Array) => void;
  /** The state on this node differs from that of the majority. */
  readonly diverged: (error: OxbowError) => void;
}

export class GroupChecks {
  readonly #parts: GroupChecksParts;
  #checks: StateChecks | undefined;
  #configuration: Configuration | undefined;

  constructor(parts: GroupChecksParts) {
    this.#parts = parts;
  }

  /** True: the members have different states, and no majority agrees. Only the leader knows it. */
  get isDisputed(): boolean {
    return this.#checks?.isDisputed === true;
  }

  /**
   * Returns the log for the group's server. The orders to compare the states are carried out here,
   * and the server does not see them.
   */
  watch(log: CommitLog): CommitLog {
    return {
      ...log,
      start: (state, events) => log.start(state, this.#watched(log, events)),
      get inFlightBytes() {
        return log.inFlightBytes;
      },
      get timestampUs() {
        return log.timestampUs ?? 0;
      },
    };
  }

  /** Returns false if the frame does not belong to a comparison. */
  frame(node: string, bytes: Uint8Array): boolean {
    const { voters = [], learners = [] } = this.#configuration ?? {};
    const from = [...voters, ...learners].find(({ name }) => name === node);
    return from !== undefined && this.#checks?.frame(from.id, bytes) === true;
  }

  tick(): void {
    this.#checks?.tick();
  }

  stop(): void {
    this.#checks?.stop();
  }

  #watched(log: CommitLog, events: CommitLogEvents): CommitLogEvents {
    let self: MemberId | undefined;
    return {
      ...events,
      onJoined: (cluster, member) => {
        const { group, send, ...parts } = this.#parts;
        self = member.id;
        this.#checks = new StateChecks({
          ...parts, self,
          limits: limitsOf(group),
          propose: (payload, tag) => log.propose(payload, tag),
          send: (to, frame) => send(nameOfMember(to), frame),
        });
        events.onJoined(cluster, member);
      },
      onChosen: (slot, payload, tag, timestampUs) => {
        const checks = this.#checks;
        const seen = checks === undefined ? payload : checks.seen(slot, payload);
        events.onChosen(slot, seen, tag, timestampUs);
      },
      onConfigured: (configuration) => {
        this.#configuration = configuration;
        this.#checks?.configured(configuration);
        events.onConfigured(configuration);
      },
      onLeadership: (leadership) => {
        this.#checks?.led(leadership.kind === 'leading' ? self : leadership.leader?.id);
        events.onLeadership(leadership);
      },
      onStateReplaced: (slot) => {
        this.#checks?.replaced();
        events.onStateReplaced(slot);
      },
    };
  }
}

/** The fractional parts of its multiples are spread evenly between 0 and 1. */
const GOLDEN = 0.618_033_988_75;

function limitsOf(group: number): CheckLimits {
  const { firstMs, everyMs } = checkLimits;
  return { ...checkLimits, firstMs: firstMs + everyMs * (group * GOLDEN % 1) };
}
