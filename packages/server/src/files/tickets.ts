/**
 * Makes and checks tickets (protocol/files/ticket.ts of the SDK). No node remembers them: the key
 * of a ticket is the HMAC of its grant, so each node with the same secret can calculate it again.
 */
import { invariant, signableFile, type FileRequest, type Ticket } from '@oxbow/sdk/internal';
import type { Grant } from '../space/file-requests.js';

/** HMAC-SHA-256 of UTF-8, in hex. */
export type Hmac = (key: string, text: string) => string;

export class Tickets {
  readonly #secrets: () => readonly string[];
  readonly #hmac: Hmac;

  /**
   * The first of `secrets` makes tickets, and all check them. Two apps may have the same secret,
   * and spaces with the same names.
   */
  constructor(secrets: () => readonly string[], app: string, hmac: Hmac) {
    this.#secrets = () => secrets().map((secret) => hmac(secret, `oxbow file tickets of ${app}`));
    this.#hmac = hmac;
  }

  issue(granted: Grant, now: number): Ticket {
    const { space, user, right, endsAt, csn } = granted;
    const grant = JSON.stringify([space, user, right, endsAt, csn]);
    const [secret] = this.#secrets();
    invariant(secret !== undefined, 'tickets have a secret');
    return { grant, key: this.#hmac(secret, grant), right, lastsMs: endsAt - now };
  }

  /** Undefined: the signature is wrong. The caller checks time and right. */
  grantOf(method: 'GET' | 'POST', { id, grant, signature }: FileRequest): Grant | undefined {
    const fits = (secret: string): boolean =>
      areEqual(this.#hmac(this.#hmac(secret, grant), signableFile(method, id)), signature);
    if (!this.#secrets().some(fits)) return undefined;
    // reason: the signature proves that `issue` has written this text.
    const [space, user, right, endsAt, csn] = JSON.parse(grant) as
      [Grant['space'], Grant['user'], Grant['right'], number, number];
    return { space, user, right, endsAt, csn };
  }
}

/** In constant time. */
function areEqual(wanted: string, given: string): boolean {
  let difference = wanted.length ^ given.length;
  for (let at = 0; at < wanted.length; at++) {
    difference |= wanted.charCodeAt(at) ^ given.charCodeAt(at);
  }
  return difference === 0;
}
