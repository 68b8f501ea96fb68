/**
 * Reads which kind of message a frame contains, and for which space. Our own clients and leaders
 * write these two fields first, so the rest need not be decoded. Other programs may write the
 * fields in another order. Their frames are decoded completely.
 */
import {
  decodeCertificate, decodeMessage, decodePeerMessage, decodePresence, isPeerFrame, isPresenceFrame,
  limits,
} from '@oxbow/sdk/protocol';
import type { Message, SpaceId } from '@oxbow/sdk/protocol';

export interface FrameHead {
  readonly kind: string;
  /** Undefined: the message is about the whole link, not about a space. */
  readonly space: SpaceId | undefined;
}

const HEAD = /^\{"kind":"([a-z-]+)"(?:,"space":"([^"\\]+)")?/;
const OF_LINK: ReadonlySet<string> =
  new Set<Message['kind']>(['hello', 'welcome', 'ping', 'pong', 'ack']);

/** What clients and leaders send most. The receiver of such a frame decodes it. */
const OF_SPACE: ReadonlySet<string> = new Set<Message['kind'] | 'presence'>([
  'open', 'held', 'updates', 'have', 'leave', 'barrier', 'opened', 'commits', 'page', 'presence',
]);

/**
 * The same for messages that exist only where replicas are certified (peer-message.ts). Undefined:
 * the frame contains another message. Errors: `bad-message`, `message-too-large`.
 */
export function peerHeadOf(frame: string): FrameHead | undefined {
  if (!isPeerFrame(frame)) return undefined;
  const [, kind = '', space] = HEAD.exec(frame) ?? [];
  if (space !== undefined && space.length <= limits.spaceCharsMax) {
    // reason: the group that gets the frame checks the name.
    return { kind, space: space as SpaceId };
  }
  const message = decodePeerMessage(frame);
  if (message.kind === 'certificate') return { kind, space: decodeCertificate(message.text).space };
  return { kind, space: 'space' in message ? message.space : undefined };
}

/** Errors: `bad-message`, `message-too-large`. */
export function headOf(frame: string): FrameHead {
  const [, kind, space] = HEAD.exec(frame) ?? [];
  if (kind !== undefined && OF_LINK.has(kind)) return { kind, space: undefined };
  const isForwarded = kind !== undefined && OF_SPACE.has(kind);
  if (isForwarded && space !== undefined && space.length <= limits.spaceCharsMax) {
    // reason: the group that gets the frame checks the name.
    return { kind, space: space as SpaceId };
  }
  if (isPresenceFrame(frame)) return { kind: 'presence', space: decodePresence(frame).space };
  const message = decodeMessage(frame);
  return { kind: message.kind, space: 'space' in message ? message.space : undefined };
}
