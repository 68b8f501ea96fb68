/** How a served client uses client-calls.ts, which a server in a page does not load. */
import type { CallFrame, Reception, SpaceId, Update } from '@oxbow/sdk/internal';
import type { SpaceActor } from '../../space/actor.js';
import type { Author } from '../../space/ledger/author.js';

/** The connection over which the calls arrive. */
export interface CallsLink {
  readonly user: string | null;
  readonly send: (frame: string) => void;
  /** See `RightWatch.isInDoubt`. */
  readonly isInDoubt: (space: SpaceId) => boolean;
}

/** A space that this connection has open. */
export interface CallTarget {
  readonly actor: SpaceActor;
  receiveCall(update: Update, call: Author['call']): Reception | 'waits';
}

export interface CallsPort {
  decode(frame: string): CallFrame;
  take(call: CallFrame, target: CallTarget): boolean;
  tell(actor: SpaceActor): void;
  close(actor: SpaceActor): void;
}
