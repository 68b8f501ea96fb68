/**
 * The client's side of slices (protocol/exchange/slices.ts). Slicing costs a server some time for
 * each reader, so a client asks for it only after a link that did not last. The core does not
 * import this file: it joins a machine when the page has started.
 */
import type { SpaceId } from '../protocol/index.js';
import {
  SLICE_CHARS_MAX, SLICE_KEPT_MS, SLICED, SliceReceiver, SliceSender,
} from '../protocol/exchange/slices.js';
import { SLICES } from '../protocol/wire/message.js';
import type { Session } from './links/session.js';
import type { Extension, ReplicaMachine } from './machine.js';
import type { LinkId } from './primitives/outputs.js';
import type { OpenSpace } from './space/open-space.js';

/** The place of the last slice of a frame. */
const END = Infinity;

/** How far a long frame has got in one direction, over all links. */
class Headway {
  #furthest = 0;

  /** Returns true if this is progress. */
  reached(place: number): boolean {
    if (place <= this.#furthest) return false;
    this.#furthest = place === END ? 0 : place;
    return true;
  }
}

/** The slices of one session. */
interface Line {
  readonly receiver: SliceReceiver;
  readonly down: Headway;
  readonly up: Headway;
  /** The other fields are about the latest link. */
  readonly link: LinkId;
  readonly sender: SliceSender;
  /** The slices that the server has not answered yet. */
  readonly sent: { readonly space: SpaceId; readonly place: number }[];
  /** If the link ends before this time, the next one asks for slices. */
  readonly steadyAtMs: number;
  isSteady: boolean;
}

export class SlicedLinks implements Extension {
  readonly frames = {
    slices: this.#handler(({ sender }, _, frame) => sender.onAsked(frame)),
    slice: this.#handler((line, session, frame) => this.#onSlice(line, session, frame)),
    sliced: this.#handler((line) => this.#onSliced(line)),
  };
  deadlineMs = Infinity;
  readonly #machine: ReplicaMachine;
  readonly #lines = new WeakMap<Session, Line>();

  constructor(machine: ReplicaMachine) {
    this.#machine = machine;
    // The first extension that answers `onWelcome` hides it from the others.
    machine.extensions.unshift(this);
    machine.sendSliced = (session, frame) => this.#send(session, frame);
    for (const session of machine.sessions.all) {
      if (session.link !== undefined) this.onWelcome(session, session.link);
    }
  }

  onWelcome(session: Session, link: LinkId): undefined {
    if (!session.has(SLICES)) return;
    const { now, out } = this.#machine;
    const before = this.#lines.get(session);
    const { receiver, down, up } =
      before ?? { receiver: new SliceReceiver(), down: new Headway(), up: new Headway() };
    this.#lines.set(session, {
      receiver, down, up, link, sender: new SliceSender(), sent: [],
      steadyAtMs: now + SLICE_KEPT_MS, isSteady: false,
    });
    const isNeeded = before && (!before.isSteady || before.sent.length + receiver.chars > 0);
    if (isNeeded) out.send(link, receiver.ask());
  }

  #send(session: Session, frame: string): boolean {
    const line = this.#lines.get(session);
    if (line === undefined || line.link !== session.link) return false;
    const sliced = line.sender.slice(frame);
    if (sliced === undefined) return false;
    const { space, frames } = sliced;
    this.#machine.syncLinks.get(line.link)?.window.onSliced(SLICE_CHARS_MAX);
    for (const [index, slice] of frames.entries()) {
      line.sent.push({ space, place: index + 1 < frames.length ? index + 1 : END });
      this.#machine.out.send(line.link, slice);
    }
    return true;
  }

  #onSliced({ link, sent, up }: Line): void {
    const slice = sent.shift();
    if (slice) this.#moved(link, up.reached(slice.place) ? slice.space : undefined);
  }

  #handler(handle: (line: Line, session: Session, frame: string) => void) {
    return (link: LinkId, frame: string): boolean => {
      const session = this.#machine.sessions.byLink(link);
      const line = session && this.#lines.get(session);
      if (session === undefined || line?.link !== link) return false;
      session.heard(this.#machine.now);
      handle(line, session, frame);
      return true;
    };
  }

  #onSlice(line: Line, session: Session, frame: string): void {
    const machine = this.#machine;
    const { link, receiver } = line;
    const reception = receiver.take(frame, machine.now);
    if (reception.kind === 'gap') return session.cut('a slice is missing', machine.now);
    this.deadlineMs = machine.now + SLICE_KEPT_MS;
    machine.out.send(link, SLICED);
    if (reception.kind === 'begun') {
      const isProgress = line.down.reached(reception.chars);
      return this.#moved(link, isProgress ? reception.space : undefined);
    }
    line.down.reached(END);
    machine.frame(link, reception.frame, machine.now);
  }

  /** A slice has crossed the link. `space`: set if that is progress for a space. */
  #moved(link: LinkId, space: SpaceId | undefined): void {
    const { syncLinks, spaces, now } = this.#machine;
    syncLinks.get(link)?.window.onBusy(now);
    const open = space && spaces.get(space);
    if (!open) return;
    open.moved(now);
    this.#machine.onHealth();
  }

  onRowsDropped({ space }: OpenSpace): void {
    for (const session of this.#machine.sessions.all) {
      this.#lines.get(session)?.receiver.forget(space);
    }
  }

  tick(): void {
    const { sessions, now } = this.#machine;
    if (now >= this.deadlineMs) this.deadlineMs = Infinity;
    for (const session of sessions.all) {
      const line = this.#lines.get(session);
      if (line === undefined) continue;
      line.receiver.expire(now);
      line.isSteady ||= line.link === session.link && now >= line.steadyAtMs;
    }
  }
}
