/**
 * An invitation to a group is a permit, and the text of a link by hand
 * (peers/machine/invitation.ts). So one QR code both connects the two devices and admits one.
 *
 *   invitation:  g <the group's key> <secret> <user> <offer>
 *   answer:      j <the id of the permit> <answer>
 */
import { OxbowError } from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import { hashOf } from './secrets.js';

/** Admits one device of one user, once. */
export interface Permit {
  /** The public key of the group. The new device accepts only a primary that proves it. */
  readonly key: string;
  readonly user: string;
  readonly secret: string;
}

/** Covers all fields, so the primary does not know a permit in which anything was changed. */
export const idOf = ({ key, user, secret }: Permit): string => hashOf('ticket', key, user, secret);

export const invitationText = ({ key, secret, user }: Permit, offer: string): string =>
  `g ${key} ${secret} ${encodeURIComponent(user)} ${offer}`;

export const answerText = (permit: Permit, answer: string): string => `j ${idOf(permit)} ${answer}`;

/** Errors: `invitation-invalid`. */
export function readInvitation(text: unknown): { permit: Permit; offer: string } {
  const [kind, key = '', secret = '', name = '', ...offer] = wordsOf(text);
  const user = decoded(name);
  if (kind === 'g' && /^[\w-]{43}$/.test(key) && ID.test(secret) && isUser(user)) {
    return { permit: { key, user, secret }, offer: offer.join(' ') };
  }
  throw new OxbowError('invitation-invalid', 'This text is no invitation to a group. Scan or paste the text that the primary shows.');
}

/** Errors: `invitation-invalid`. */
export function readAnswer(text: unknown): { id: string; answer: string } {
  const [kind, id = '', ...answer] = wordsOf(text);
  if (kind === 'j' && ID.test(id)) return { id, answer: answer.join(' ') };
  throw new OxbowError('invitation-invalid', 'This text is no answer to an invitation to a group. Scan or paste the text that the invited device shows.');
}

/** With the flag `u`, the range matches only surrogates that are not part of a pair. */
export const isUser = (user: unknown): user is string => typeof user === 'string'
  && user !== '' && user.length <= limits.userCharsMax && !/[\uD800-\uDFFF]/u.test(user);

const ID = /^[0-9a-f]{32}$/;

const wordsOf = (text: unknown): readonly string[] =>
  (typeof text === 'string' ? text.trim().split(/\s+/) : []);

function decoded(name: string): string | undefined {
  try {
    return decodeURIComponent(name);
  } catch {
    return undefined;
  }
}
