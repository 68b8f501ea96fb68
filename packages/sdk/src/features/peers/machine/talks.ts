/**
 * Keeps one `Talk` for each pair of a link and an open space. A talk is made when it is first
 * needed, and goes with its link or its space.
 */
import { invariant, type SpaceId } from '../../../protocol/index.js';
import type { PeerEnd } from './peer-end.js';
import type { SignedSpace } from './space/signed-space.js';
import { Talk, type TalkParts } from './talk.js';

export interface TalksParts {
  readonly talkParts: TalkParts;
  readonly spaces: ReadonlyMap<SpaceId, SignedSpace>;
  /** The spaces that no server serves now. */
  readonly alone: ReadonlySet<SpaceId>;
}

export class Talks {
  readonly #parts: TalksParts;
  readonly #talks = new WeakMap<SignedSpace, WeakMap<PeerEnd, Talk>>();

  constructor(parts: TalksParts) {
    this.#parts = parts;
  }

  /** Undefined: the space is not open here, or the server has refused it. */
  of(end: PeerEnd, space: SpaceId): Talk | undefined {
    const signed = this.#parts.spaces.get(space);
    if (signed === undefined || signed.isForbidden) return undefined;
    const ofSpace = this.#talks.get(signed) ?? new WeakMap<PeerEnd, Talk>();
    const talk = ofSpace.get(end) ?? new Talk(this.#parts.talkParts, end, signed);
    this.#talks.set(signed, ofSpace.set(end, talk));
    return talk;
  }

  /** The same, if the other side is a member of the space. */
  withMember(end: PeerEnd, space: SpaceId): Talk | undefined {
    return end.memberOf(space) && this.of(end, space);
  }

  needed(end: PeerEnd): readonly Talk[] {
    return end.certificates.filter(({ space }) => this.isNeeded(end, space))
      .flatMap(({ space }) => this.of(end, space) ?? []);
  }

  open(end: PeerEnd, space: SpaceId): Talk {
    const talk = this.of(end, space);
    invariant(talk, 'only open spaces are exchanged');
    return talk;
  }

  /** A space is exchanged only while one side has no server for it. */
  isNeeded(end: PeerEnd, space: SpaceId): boolean {
    return this.#parts.alone.has(space) || end.isAloneIn(space);
  }
}
