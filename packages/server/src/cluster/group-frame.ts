/**
 * Copies the state of a group from one member to another. A member needs such a copy if it is so
 * far behind that the others have deleted the log entries that it lacks. The frames of all groups
 * share the bulk links, so each begins with the number of its group.
 */
import type { OxbowError } from '@oxbow/sdk/protocol';
import { nameOfMember } from './node-name.js';
import type { Logger } from '../drivers/process/log.js';
import { StateTravel } from '../engine/embedded/state-travel.js';
import type { PaxosLog } from '../log/paxos-log.js';
import { baseFromText, baseToText, timestampIn } from '../paxos/codec/base-text.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { StateStore } from '../space/state-store.js';
import type { TransferLimits } from '../snapshots/limits.js';
import type { TimedLog } from '../time/timed-log.js';

/** Frames of group 0 never begin with this byte. */
const GROUP_FRAME = 0xff;
const HEAD_BYTES = 5;

export interface GroupFrame {
  readonly group: number;
  readonly frame: Uint8Array;
}

/** Undefined: the frame belongs to group 0. */
export function groupOfBulk(bytes: Uint8Array): GroupFrame | undefined {
  if (bytes[0] !== GROUP_FRAME || bytes.length < HEAD_BYTES) return undefined;
  const group = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(1, true);
  return { group, frame: bytes.subarray(HEAD_BYTES) };
}

/** Every frame of a group begins with this. */
export function groupHead(group: number): Uint8Array {
  const head = new Uint8Array(HEAD_BYTES);
  head[0] = GROUP_FRAME;
  new DataView(head.buffer).setUint32(1, group, true);
  return head;
}

export interface GroupTravelParts {
  readonly group: number;
  readonly cluster: string;
  readonly incarnation: string;
  readonly store: StateStore;
  readonly log: PaxosLog;
  /** The same log with timestamps. */
  readonly timed: TimedLog;
  readonly now: () => number;
  readonly logger: Logger;
  readonly limits?: TransferLimits;
  readonly send: (node: string, ...parts: readonly Uint8Array[]) => boolean;
  readonly damaged: (error: OxbowError) => void;
}

export class GroupTravel {
  readonly #parts: GroupTravelParts;
  readonly #travel: StateTravel;

  constructor(parts: GroupTravelParts) {
    const {
      group, cluster, incarnation, store, log, timed, now, logger, limits, send, damaged,
    } = parts;
    const head = groupHead(group);
    this.#parts = parts;
    this.#travel = new StateTravel({
      store, cluster, incarnation, now, logger, ...(limits && { limits }),
      baseAt: (slot) => {
        const base = log.baseAt(slot);
        return base === undefined ? undefined : baseToText(base, timed.timestampUs);
      },
      hold: (slot) => log.hold(slot),
      send: (node, frame) => send(node, head, frame),
    }, {
      fetched: (from, base, why) => {
        logger.log(base === undefined ? 'warn' : 'info', 'state-fetched', { group, from, why });
        if (base !== undefined) timed.noteTimestamp(timestampIn(base));
        if (why !== 'cancelled') log.installed(base === undefined ? undefined : baseFromText(base));
      },
      damaged,
    });
  }

  /** This member has lost its state, or lacks log entries that are deleted everywhere. */
  fetch(from: MemberId): void {
    const { log, group, logger } = this.#parts;
    logger.log('info', 'state-fetch', { group, from });
    const { chosenSlot = 0, lacksState = false } = log.member ?? {};
    // If the state is lost, the others may have nothing newer, because nobody writes to the group.
    this.#travel.fetch(nameOfMember(from), lacksState ? chosenSlot : chosenSlot + 1);
  }

  linked(node: string): void {
    this.#travel.linked(node);
  }

  cut(node: string): void {
    this.#travel.cut(node);
  }

  frame(node: string, frame: Uint8Array): void {
    this.#travel.frame(node, frame);
  }

  tick(): void {
    this.#travel.tick();
  }

  stop(): void {
    this.#travel.stop();
  }
}
