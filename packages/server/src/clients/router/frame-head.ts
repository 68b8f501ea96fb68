/**
 * Reads which kind of message a frame contains, and for which space. Our own clients and leaders
 * write these two fields first, so the rest need not be decoded. Other programs may write the
 * fields in another order. Their frames are decoded completely.
 */
import {
  decodeCertificate, decodeMessage, decodePeerMessage, isSpaceId, limits, OxbowError, ruleOf,
  type FrameKind, type SpaceId,
} from '@oxbow/sdk/internal';

export interface FrameHead {
  readonly kind: FrameKind;
  /** Undefined: the message is about the whole link, not about a space. */
  readonly space: SpaceId | undefined;
}

const SPACE = /^\{"kind":"[a-z-]+","space":"([^"\\]+)"/;

/** `kind`: see `kindOf`. Errors: `bad-message`, `message-too-large`. */
export function headOf(frame: string, kind: FrameKind | undefined): FrameHead {
  const { of, feature } = ruleOf(kind);
  if (kind !== undefined && of === 'link') return { kind, space: undefined };
  const space = of === 'space' || feature !== undefined ? SPACE.exec(frame)?.[1] : undefined;
  if (kind !== undefined && space !== undefined && space.length <= limits.spaceCharsMax) {
    // reason: the group that gets the frame checks the name.
    return { kind, space: space as SpaceId };
  }
  if (kind !== undefined && feature !== undefined && feature !== 'peers') {
    return { kind, space: spaceIn(frame) };
  }
  const message = feature === 'peers' ? decodePeerMessage(frame) : decodeMessage(frame);
  const named = message.kind === 'certificate' ? decodeCertificate(message.text) : message;
  return { kind: message.kind, space: 'space' in named ? named.space : undefined };
}

/** Reads the space of a frame whose decoder the router does not know. */
function spaceIn(frame: string): SpaceId {
  try {
    const { space }: { readonly space?: unknown } = JSON.parse(frame);
    if (isSpaceId(space)) return space;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw new OxbowError('bad-message', 'Cannot read frame: it names no space.');
}
