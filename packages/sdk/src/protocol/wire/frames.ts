/**
 * Every kind of frame on a client's link. Those who only pass frames on, such as the router, need
 * nothing but this table. The fields and the decoder of a kind stay with its feature, so that a
 * page loads only those that it uses.
 */

export interface FrameRule {
  /**
   * What the frame is about. One about a `space` names it in its second field. `either`: only the
   * decoded frame tells.
   */
  readonly of: 'link' | 'space' | 'either';
  /**
   * A program ends the link at an unknown frame. So this one goes only to a side whose welcome
   * has announced the feature. Undefined: `decodeMessage` reads it.
   */
  readonly feature?: string;
  /** Flow control counts the kinds that can be large. All others may always be sent. */
  readonly isCounted?: true;
}

const LINK = { of: 'link' } as const;
const SPACE = { of: 'space' } as const;
const DATA = { of: 'space', isCounted: true } as const;
/** A welcome announces this feature by its `keys`. */
const PEERS = { of: 'either', feature: 'peers' } as const;
const SIGNED = { of: 'space', feature: 'peers', isCounted: true } as const;
const PRESENCE = { of: 'space', feature: 'presence' } as const;
/** A welcome announces this feature by `lists`. */
const LISTS = { of: 'link', feature: 'lists' } as const;
const HEADS = { of: 'link', feature: 'heads' } as const;
const QUERY = { of: 'space', feature: 'queries' } as const;
const KEEP = { of: 'link', feature: 'keep' } as const;
const SLICES = { of: 'link', feature: 'slices' } as const;
const CALLS = { of: 'space', feature: 'calls' } as const;

export const FRAMES = {
  // message.ts
  'hello': LINK, 'welcome': LINK, 'ping': LINK, 'pong': LINK, 'ack': LINK, 'fail': { of: 'either' },
  'open': SPACE, 'opened': SPACE, 'held': SPACE, 'leave': SPACE, 'updates': DATA, 'commits': DATA,
  'transfer': SPACE, 'have': SPACE, 'page': DATA, 'transferred': SPACE,
  'barrier': SPACE, 'barrier-at': SPACE, 'barrier-failed': SPACE,
  // ../exchange/slices.ts
  'slices': SLICES, 'slice': SLICES, 'sliced': SLICES,
  // calls.ts
  'call': CALLS, 'called': CALLS,
  // peer-message.ts
  'certify': PEERS, 'certificate': PEERS, 'revocations': PEERS, 'signed-updates': SIGNED,
  'signed-commits': SIGNED, 'refused': PEERS, 'unsigned': PEERS, 'signatures': PEERS, 'prove': PEERS,
  'members': PEERS, 'withheld': PEERS, 'digests': PEERS, 'rival': PEERS, 'hand-over': PEERS,
  'taken': PEERS, 'present': PEERS, 'signal': PEERS, 'address': PEERS, 'signed-presence': PEERS,
  'file-ask': PEERS, 'file-slice': PEERS, 'marker': PEERS, 'note': PEERS,
  // ../presence/frames.ts, listing.ts, heads.ts, keep.ts
  'presence': PRESENCE, 'others': PRESENCE, 'list': LISTS, 'listed': LISTS,
  'watch': HEADS, 'heads': HEADS, 'keep': KEEP, 'keep-find': KEEP, 'kept': KEEP,
  // queries.ts
  'query': QUERY, 'unquery': QUERY, 'answer': { of: 'space', feature: 'queries', isCounted: true },
} as const satisfies Readonly<Record<string, FrameRule>>;

export type FrameKind = keyof typeof FRAMES;

const KIND_AT = 9;
const isKind = (name: string): name is FrameKind => Object.hasOwn(FRAMES, name);

/**
 * Reads only the beginning, because our programs write the kind first. Empty: another program has
 * written it elsewhere. A page that needs no more than this does not load the table.
 */
export const kindNamedIn = (frame: string): string =>
  (frame.startsWith('{"kind":"') ? frame.slice(KIND_AT, frame.indexOf('"', KIND_AT)) : '');

/** Undefined: the kind is unknown, or not at the beginning. `decodeMessage` finds out which. */
export function kindOf(frame: string): FrameKind | undefined {
  const name = kindNamedIn(frame);
  return isKind(name) ? name : undefined;
}

/** An undefined kind is left to `decodeMessage`. */
export const ruleOf = (kind: FrameKind | undefined): FrameRule => FRAMES[kind ?? 'fail'];
