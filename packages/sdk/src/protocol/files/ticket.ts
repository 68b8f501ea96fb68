/**
 * A ticket lets a client use the files of one space over HTTP. It is a key with which the client
 * signs each URL. A token in the URL would open all spaces to whoever copies the address of a
 * video. A signed URL opens one file, until the ticket ends.
 *
 * The client asks over its link, for a space that it has open: a `barrier` with `TICKET_QUESTION`
 * as its `past`. Routers and tabs pass that on. The answers:
 *
 * | answer | meaning |
 * | --- | --- |
 * | `barrier-at` whose `past` is a `Ticket` | here it is |
 * | `barrier-failed` with `files-off` | the app or the server takes no files |
 * | any other `barrier-failed` | ask again soon |
 */
import type { FileId } from './file-id.js';

export const TICKET_QUESTION = { ticket: true } as const;

export const isTicketQuestion = (past: unknown): boolean =>
  typeof past === 'object' && past !== null && 'ticket' in past && past.ticket === true;

export interface Ticket {
  /** Tells the server for whom the ticket was made. Each URL repeats it. It is no secret. */
  readonly grant: string;
  /** The key for HMAC-SHA-256 is this text in UTF-8. */
  readonly key: string;
  readonly right: 'r' | 'rw';
  /** How long the ticket lasts from now. A duration, because the client's clock may be wrong. */
  readonly lastsMs: number;
}

/** Undefined: this is no ticket. */
export function readTicket(past: unknown): Ticket | undefined {
  const { grant, key, right, lastsMs }: Record<string, unknown> = Object(past);
  const isTicket = typeof grant === 'string' && typeof key === 'string' &&
    (right === 'r' || right === 'rw') && typeof lastsMs === 'number';
  return isTicket ? { grant, key, right, lastsMs } : undefined;
}

/** The text whose HMAC, in hex, is the signature of all requests with this method for a file. */
export const signableFile = (method: 'GET' | 'POST', id: FileId): string => `${method} ${id}`;
