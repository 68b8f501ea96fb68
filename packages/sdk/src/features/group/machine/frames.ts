/**
 * What two devices of a group say on their peer link, beside the frames of the peers. All of it
 * begins with `G`, and those are JSON.
 *
 * | message | from | meaning |
 * | --- | --- | --- |
 * | `greet` | both | I am in the group whose key gives this tag |
 * | `view` | both | a signed view: my own, or a rival (views.ts) |
 * | `serving`, `stopped` | primary | I run the server of this history, or no longer |
 * | `trouble` | primary | why I cannot commit for now; the code is empty when that has passed |
 * | `enter` | member | this is my device, and perhaps an invitation |
 * | `admitted`, `refused` | primary | the answer; `refused` also comes when a user is removed |
 * | `key` | primary | you are the deputy, and this is the group's private key |
 * | `copied` | deputy | I have saved the key, and have so many spaces |
 * | `open` | member | a new tunnel: a connection to the server |
 * | `close` | both | the end of a tunnel |
 *
 * `G<number> <frame>` is a frame of the server's protocol in that tunnel. It is not wrapped in
 * JSON, which would escape each quote in it.
 */
import { OxbowError } from '../../../protocol/index.js';
import { VIEW_CHARS_MAX } from './view.js';

export interface Enter {
  readonly kind: 'enter';
  readonly user: string;
  readonly secret: string;
  readonly invitation?: string | undefined;
}

export interface Serving {
  readonly kind: 'serving';
  readonly user: string;
  readonly history: string;
  /** By the group's key, over the binding of the link. */
  readonly signature: string;
}

export type GroupMessage =
  | { readonly kind: 'greet'; readonly tag: string }
  | { readonly kind: 'view'; readonly text: string; readonly signature: string }
  | { readonly kind: 'key'; readonly secret: string }
  | { readonly kind: 'copied'; readonly spaces: number }
  | Serving
  | { readonly kind: 'stopped' }
  | Enter
  | { readonly kind: 'admitted' }
  | { readonly kind: 'refused'; readonly code: string; readonly message: string }
  | { readonly kind: 'trouble'; readonly code: string; readonly message: string }
  | { readonly kind: 'open'; readonly tunnel: number }
  | { readonly kind: 'close'; readonly tunnel: number }
  | { readonly kind: 'data'; readonly tunnel: number; readonly frame: string };

export const isGroupFrame = (frame: string): boolean => frame.startsWith('G');

export const encodeGroupMessage = (message: GroupMessage): string =>
  (message.kind === 'data' ? `G${message.tunnel} ${message.frame}` : `G${JSON.stringify(message)}`);

/** Undefined: a message of a newer version, which may be ignored. Errors: `bad-frame`. */
export function decodeGroupMessage(frame: string): GroupMessage | undefined {
  const [head, number] = /^G(\d{1,15}) /.exec(frame) ?? [];
  if (head !== undefined) {
    return { kind: 'data', tunnel: Number(number), frame: frame.slice(head.length) };
  }
  const fields = fieldsOf(frame);
  const text = (name: string, charsMax = TEXT_CHARS_MAX): string => {
    const value = fields.get(name);
    if (typeof value === 'string' && value.length <= charsMax) return value;
    throw badFrame(`has no valid '${name}'`);
  };
  const integer = (name: string): number => {
    const value = fields.get(name);
    if (typeof value === 'number' && Number.isSafeInteger(value)) return value;
    throw badFrame(`has no valid '${name}'`);
  };
  const kind = text('kind');
  switch (kind) {
    case 'greet':
      return { kind, tag: text('tag') };
    case 'view':
      return { kind, text: text('text', VIEW_CHARS_MAX), signature: text('signature') };
    case 'key': {
      const secret = text('secret');
      if (/^[0-9a-f]{64}$/.test(secret)) return { kind, secret };
      throw badFrame("has no valid 'secret'");
    }
    case 'copied':
      return { kind, spaces: integer('spaces') };
    case 'serving':
      return { kind, user: text('user'), history: text('history'), signature: text('signature') };
    case 'enter': {
      const invitation = fields.has('invitation') ? text('invitation') : undefined;
      return { kind, user: text('user'), secret: text('secret'), invitation };
    }
    case 'stopped':
    case 'admitted':
      return { kind };
    case 'refused':
    case 'trouble':
      return { kind, code: text('code'), message: text('message') };
    case 'open':
    case 'close':
      return { kind, tunnel: integer('tunnel') };
    default:
      return undefined;
  }
}

const TEXT_CHARS_MAX = 1_024;
const MESSAGE_CHARS_MAX = 64 * 1_024;

function fieldsOf(frame: string): ReadonlyMap<string, unknown> {
  if (frame.length > MESSAGE_CHARS_MAX) throw badFrame('is too long');
  let value: unknown;
  try {
    value = JSON.parse(frame.slice(1));
  } catch {
    throw badFrame('is no JSON');
  }
  if (typeof value !== 'object' || value === null) throw badFrame('is no object');
  return new Map<string, unknown>(Object.entries(value));
}

const badFrame = (problem: string): OxbowError =>
  new OxbowError('bad-frame', `A message of the group ${problem}. Update the other device.`);
