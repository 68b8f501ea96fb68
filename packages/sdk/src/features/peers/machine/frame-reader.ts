/**
 * Reads the frames of other replicas, and hands each message to the part that it concerns. The
 * platform checks signatures asynchronously, but a link's frames must take effect in their order,
 * so a link is not read while one of its signatures is being checked.
 */
import {
  decodePeerMessage, isPeerFrame, OxbowError,
  type Ack, type Message, type PeerMessage, type SpaceMessage,
} from '../../../protocol/index.js';
import type { MemberLinks } from '../../../replica/links/member-links.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import type { LinkId } from '../../../replica/primitives/outputs.js';
import type { GroupFrames } from './group-frames.js';
import type { Handshake } from './handshake.js';
import { unsigned } from './intake.js';
import type { Markers } from './markers.js';
import type { Meetings } from './meetings.js';
import type { Membership } from './membership.js';
import type { PeerEnd } from './peer-end.js';
import { onSignal } from './signalling.js';
import type { Proof, Signatures } from './signatures.js';
import type { Talks } from './talks.js';

export interface FrameReaderParts {
  readonly machine: ReplicaMachine;
  readonly ends: ReadonlyMap<LinkId, PeerEnd>;
  readonly signatures: Signatures;
  readonly handshake: Handshake;
  readonly membership: Membership;
  readonly talks: Talks;
  readonly meetings: Meetings;
  readonly markers: Markers;
  readonly members: MemberLinks;
  group(): GroupFrames | undefined;
  /** The links that are not silent. */
  answering(): readonly PeerEnd[];
}

type Of<K extends PeerMessage['kind']> = Extract<PeerMessage, { kind: K }>;

/** Between replicas these messages come with signatures, or not at all. */
const UNSIGNED: ReadonlySet<Message['kind']> =
  new Set(['updates', 'commits', 'transfer', 'page', 'transferred']);

export class FrameReader {
  readonly #parts: FrameReaderParts;
  readonly #machine: ReplicaMachine;
  readonly #membership: Membership;
  readonly #talks: Talks;

  constructor(parts: FrameReaderParts) {
    this.#parts = parts;
    this.#machine = parts.machine;
    this.#membership = parts.membership;
    this.#talks = parts.talks;
  }

  /** Reads the frames of a peer in their order. Stops while a signature is being checked. */
  read(end: PeerEnd): void {
    while (!end.isChecking && this.#parts.ends.has(end.guest.link)) {
      const text = end.take();
      if (text === undefined) return;
      try {
        if (this.#parts.group()?.frame(end.guest.link, text) === true) continue;
        if (isPeerFrame(text)) this.#onPeerFrame(end, text);
        else this.#onUsualFrame(end, text);
      } catch (error) {
        if (!(error instanceof OxbowError)) throw error;
        end.guest.refuse(error);
      }
    }
  }

  /** Ends the link if a signature is not valid. Later frames of the link wait. */
  check(end: PeerEnd, proof: Proof, then: () => void, forged?: OxbowError): void {
    end.isChecking = true;
    this.#parts.signatures.check(proof, (isValid) => {
      end.isChecking = false;
      if (!this.#parts.ends.has(end.guest.link)) return;
      if (!isValid && forged) this.#machine.report(forged);
      if (!isValid) return end.guest.refuse(new OxbowError('forged', 'A signature is not valid.'));
      then();
      this.read(end);
    });
  }

  #onUsualFrame(end: PeerEnd, text: string): void {
    const { guest } = end;
    const message = this.#machine.decoded(guest, text);
    if (message?.kind === 'pong') this.#parts.handshake.endTrial(end);
    if (message === undefined || !guest.onMessage(message, this.#machine.now)) return;
    if (UNSIGNED.has(message.kind)) throw unsigned(message.kind);
    if (message.kind === 'barrier') {
      const { space, id } = message;
      return guest.send({ kind: 'barrier-failed', space, id, code: 'not-primary' });
    }
    if (message.kind === 'open') this.#talks.of(end, message.space)?.onOpen(message.summary);
    // reason: a guest keeps to itself what does not concern spaces.
    this.#machine.toLink(end.peer, message as SpaceMessage | Ack, text.length);
  }

  /** A peer must greet us and prove its key before it may say anything else. */
  #onPeerFrame(end: PeerEnd, text: string): void {
    const message = decodePeerMessage(text);
    if (!end.guest.isLive) throw new OxbowError('unexpected-message', `'${message.kind}' before the greeting.`);
    if (message.kind !== 'prove' && end.key === undefined) throw unsigned(message.kind);
    this.#onPeersMessage(end, message, text.length);
  }

  #onPeersMessage(end: PeerEnd, message: PeerMessage, chars: number): void {
    const { handshake, meetings, markers, members } = this.#parts;
    switch (message.kind) {
      case 'prove':
        return handshake.onProve(end, message);
      case 'members':
        return this.#membership.onMembers(end, message);
      case 'present':
        if (end.memberOf(message.space) === undefined) return;
        return meetings.named(end.guest.link, message);
      case 'signal':
        return onSignal(end, message, {
          machine: this.#machine, meetings, answering: this.#parts.answering(),
        });
      case 'certificate':
        return this.#membership.onCertificate(end, message);
      case 'revocations':
        return this.#membership.onRevocations(end, message);
      case 'hand-over':
        this.#membership.handOverOf(end).onRequest(message);
        return this.#machine.onHealth();
      case 'taken':
        this.#membership.handOverOf(end).onTaken(message);
        this.#talks.withMember(end, message.space)?.onTaken(message);
        return this.#machine.onHealth();
      case 'signed-updates':
      case 'signed-commits':
        return this.#onSigned(end, message, chars);
      case 'signed-presence':
        return members.onPresence?.(end.guest.link, message);
      case 'file-ask':
      case 'file-slice':
        return members.onFile?.(end.guest.link, message);
      case 'marker':
        return markers.onMarker(end, message);
      case 'note':
        return markers.onNote(end, message);
      case 'digests':
        return this.#talks.withMember(end, message.space)?.onDigests(message);
      case 'rival':
        return this.#talks.withMember(end, message.space)?.onRival(message);
      case 'withheld':
        return this.#onWithheld(end, message);
      case 'certify':
      case 'refused':
      case 'unsigned':
      case 'signatures':
      case 'address':
        throw new OxbowError('unexpected-message', `'${message.kind}' is only for servers.`);
    }
  }

  #onSigned(end: PeerEnd, message: Of<'signed-updates' | 'signed-commits'>, chars: number): void {
    const { space } = message;
    const talk = this.#talks.withMember(end, space);
    if (talk === undefined) {
      // The space was closed here in the meantime. The frame must still be acknowledged.
      return this.#machine.toLink(end.peer, { kind: 'updates', space, updates: [] }, chars);
    }
    if (message.kind === 'signed-commits') talk.onCommits(message, chars);
    else talk.onUpdates(message, chars);
  }

  #onWithheld(end: PeerEnd, { space, why }: Of<'withheld'>): void {
    const talk = this.#talks.withMember(end, space);
    if (talk !== undefined) talk.theyWithhold = why;
    this.#machine.onHealth();
  }
}
