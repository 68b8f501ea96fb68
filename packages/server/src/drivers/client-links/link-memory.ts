/**
 * Bounds the memory that links over HTTP take. What waits on a socket is mostly in the kernel, but
 * here it is all in the process: the frames that wait for a poll, the beginning of an upload, and
 * the headers and bodies of open requests. Clients without a valid token have a room of their own,
 * so that they can't push out users.
 */
import type { IncomingMessage } from 'node:http';
import { FairMemory, type Tenant } from '../../clients/fair-memory.js';

/** A link, or one of its requests. */
export interface Holder extends Tenant {
  /** Undefined until the client has shown a valid token. */
  readonly user: string | null | undefined;
  /** A later link has a higher number. */
  readonly linkNumber: number;
}

/** For the objects of a link, or of a request with its socket. */
export const OBJECTS_BYTES = 6 * 1024;
/** What a string takes in addition to its characters. */
export const STRING_BYTES = 48;
/** This is room for about 3,000 clients that wait for their welcome at the same time. */
const STRANGERS_BYTES_MAX = 64 * 1024 * 1024;
/** A holder that takes more is in the middle of a transfer. */
const TRANSFER_BYTES_MIN = 64 * 1024;
/** A user who takes more than this part of the room is the first to give way. */
const USER_SHARE = 1 / 8;

export const bytesOfRequest = ({ url = '', rawHeaders }: IncomingMessage): number =>
  rawHeaders.reduce((sum, text) => sum + text.length + STRING_BYTES, OBJECTS_BYTES + url.length);

export class LinkMemory {
  readonly #strangers: StrangerRoom;
  readonly #users: UserRoom;

  /** Users share `bytesMax`, and strangers get up to half as much in addition. */
  constructor(bytesMax: number) {
    this.#strangers = new StrangerRoom(Math.min(STRANGERS_BYTES_MAX, bytesMax / 2));
    this.#users = new UserRoom(bytesMax);
  }

  /** Notes what a holder takes now. It may have to give way itself before this returns. */
  weigh(holder: Holder, bytes: number): void {
    (holder.user === undefined ? this.#strangers : this.#users).weigh(holder, bytes);
  }

  /** A holder must also call this before its `user` changes. */
  leave(holder: Holder): void {
    (holder.user === undefined ? this.#strangers : this.#users).leave(holder);
  }
}

/** The oldest strangers give way, because a real client shows its token at once. */
class StrangerRoom {
  readonly #bytesMax: number;
  /** The oldest holder first. */
  readonly #held = new Map<Holder, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  weigh(holder: Holder, bytes: number): void {
    this.#bytes += bytes - (this.#held.get(holder) ?? 0);
    this.#held.set(holder, bytes);
    if (this.#bytes <= this.#bytesMax) return;
    for (const oldest of this.#held.keys()) {
      if (this.#bytes <= this.#bytesMax) return;
      oldest.giveWay();
    }
  }

  leave(holder: Holder): void {
    this.#bytes -= this.#held.get(holder) ?? 0;
    this.#held.delete(holder);
  }
}

/**
 * The transfer of the newest link gives way. Devices that load a space all take about the same, so
 * if the largest gave way, each newcomer would end an earlier load, and none would finish.
 */
class UserRoom extends FairMemory {
  readonly #transfers = new Set<Holder>();

  override weigh(holder: Holder, bytes: number): void {
    if (bytes > TRANSFER_BYTES_MIN) this.#transfers.add(holder);
    else this.#transfers.delete(holder);
    super.weigh(holder, bytes);
  }

  override leave(holder: Holder): void {
    this.#transfers.delete(holder);
    super.leave(holder);
  }

  protected override nextToGiveWay(ofLargestUser: Tenant, usersBytes: number): Tenant {
    const isOverShare = usersBytes > USER_SHARE * this.bytesMax;
    let newest: Holder | undefined;
    for (const holder of this.#transfers) {
      if (isOverShare && holder.user !== ofLargestUser.user) continue;
      if (newest === undefined || holder.linkNumber > newest.linkNumber) newest = holder;
    }
    return newest ?? ofLargestUser;
  }
}
