/**
 * Signed texts. With them, replicas can exchange data while the server is away: whoever passes a
 * text on, its receiver can check who wrote it.
 *
 * | text | signed by | what it says |
 * | --- | --- | --- |
 * | `update` | the replica that made the update | this user asks for it, in this space |
 * | `commit` | the server | this is the commit with that number |
 * | `certificate` | the server | this key belongs to that user, who has this right to the space |
 * | `pattern` | the server | the same for each space whose name fits this entry of the token |
 * | `certificate` | a voucher | this key belongs to that user; here is my own certificate |
 * | `consent` | a replica | it wants a voucher to say that about its key |
 * | `revocations` | the server | older certificates of these users and replicas are void |
 * | `key` | a replica | its key belongs to the user of the link, and to nobody else |
 * | `presence` | a replica | its tabs show these values in this space |
 * | `note` | a replica | it has these updates in this space, for this snapshot |
 * | `link` | both ends of a link between peers | nobody sits in between |
 *
 * A *voucher* is a certified replica that vouches for one that has never reached the server.
 *
 * Texts are passed on unchanged. A receiver that encoded them again might drop fields that it does
 * not know, and the signature would no longer fit.
 */
import {
  BadField, fieldsOf, integer, list, name, replicaId, spaceId, text, type Fields,
} from '../data/check.js';
import type { ReplicaId, SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { parsed } from './record-codec.js';
import { signable } from './signable.js';

export interface Signed {
  readonly text: string;
  readonly signature: string;
}

/** Checks a signature. `key`: the public key of the signer. */
export interface SignatureCheck extends Signed {
  readonly key: string;
  /** If this is set, the key must also be the one from which this id was made. */
  readonly replica?: ReplicaId | undefined;
}

/** Where an update or a commit belongs. */
export interface SignedPlace {
  readonly app: string;
  readonly space: SpaceId;
  /**
   * For an update: the history of the commits that its author had seen, or '' if there were none.
   */
  readonly history: string;
}

/** `afterAt`: see `SignedUpdate`. */
export const signableUpdate = (
  { app, space, history: of, afterAt }: SignedPlace & { readonly afterAt?: number | undefined },
  user: string, content: string,
): string =>
  signable('update', [app, space, of, user, ...(afterAt === undefined ? [] : [`${afterAt}`])], content);

export const signableCommit = (
  { app, space, history: of }: SignedPlace, content: string,
): string => signable('commit', [app, space, of], content);

export const signableNote = (app: string, space: SpaceId, id: string, content: string): string =>
  signable('note', [app, space, id], content);

export const signableCertificate = (content: string): string =>
  signable('certificate', [], content);

export const signableRevocations = (content: string): string =>
  signable('revocations', [], content);

/** `user`: as the server has verified the user. Null: nobody is signed in. */
export const signableKey = ({ app, replica, user }: {
  readonly app: string; readonly replica: ReplicaId; readonly user: string | null;
}): string => signable('key', [app, replica, user]);

export const signableConsent = (
  { app, space, replica, user }: Pick<Certificate, 'app' | 'space' | 'replica' | 'user'>,
): string => signable('consent', [app, space, replica, user]);

/** The fingerprints of the two ends of a link, as one end sees them. */
export interface LinkBinding {
  readonly here: string;
  readonly there: string;
}

/**
 * `replica`: the one that signs. `binding`: as that replica sees the link. The two ends sign
 * different texts, so nobody can pass as a replica by sending its own signature back.
 */
export const signableLink = (
  app: string, replica: ReplicaId, { here, there }: LinkBinding,
): string => signable('link', [app, replica, here, there]);

/**
 * The id of the replica that has this key, so that nobody can claim the id of another replica.
 * `hash`: the SHA-256 of the raw public key, as hex digits. The id is a UUID of version 8, which is
 * for values that come neither from a clock nor from chance (RFC 9562 §5.8).
 */
export function replicaOfKeyHash(hash: string): ReplicaId {
  const variant = (Number.parseInt(hash.charAt(16), 16) & 3) + 8;
  const last = `${variant.toString(16)}${hash.slice(17, 20)}-${hash.slice(20, 32)}`;
  // reason: this is where the ids of certified replicas come from.
  return `${hash.slice(0, 8)}-${hash.slice(8, 12)}-8${hash.slice(13, 16)}-${last}` as ReplicaId;
}

/** The id was made from a key, so whoever uses it can prove that he holds the key. */
export const isOfKey = (replica: ReplicaId): boolean =>
  // The server asks several times for each commit, and one char rules out most ids.
  replica[14] === '8' && /^[0-9a-f]{8}-[0-9a-f]{4}-8/.test(replica);

export type CertifiedRight = 'r' | 'w' | 'rw';

/** What the server says about the key of a replica, for one space. */
export interface Certificate {
  readonly app: string;
  readonly space: SpaceId;
  /** The profile's id. The certificate holds for all of its tabs. */
  readonly replica: ReplicaId;
  /** The public key of the replica. */
  readonly key: string;
  readonly user: string;
  readonly right: CertifiedRight;
  /**
   * The user's rights to other spaces, encrypted by the server for itself. Updates can write to
   * several spaces, but peers must not learn the names of the others.
   */
  readonly rights: string;
  /** The version of the app that the server ran. It can settle updates up to this version. */
  readonly appVersion: number;
  /** By the server's clock, ms since 1970. */
  readonly issuedAt: number;
  readonly endsAt: number;
  /**
   * Of two certificates for one replica, the one with the higher rank is newer. The default is
   * `issuedAt`, which is too low after the server's clock was set back.
   */
  readonly rank?: number | undefined;
  /** The operator lets this user vouch for the devices of other users. Default: false. */
  readonly mayVouch?: boolean | undefined;
  /** The nodes keep updates while the space cannot commit (keep.ts). Default: false. */
  readonly isKept?: boolean | undefined;
  /** Set if the server has certified this entry of the token, and not the space itself. */
  readonly pattern?: string | undefined;
  /**
   * Set if a voucher has made the certificate. Then all fields but `replica`, `key` and `user` are
   * those of the voucher's own certificate.
   */
  readonly vouched?: Vouched | undefined;
}

export interface Vouched {
  /** The voucher's own certificate, and that certificate as the server has signed it. */
  readonly by: Certificate;
  readonly signed: Signed;
  /** The signature of `signableConsent`. Without it, a voucher could claim anybody's key. */
  readonly consent: string;
}

/** One entry of a token. The signature is that of `signablePattern`. */
export interface CertifiedPattern {
  /** The name of a space, or the beginning of names with a `*` behind it. */
  readonly pattern: string;
  readonly right: CertifiedRight;
  readonly signature: string;
}

/** Each entry is signed by itself, so that a peer learns only the one for the common space. */
export interface CertifiedPatterns {
  /** The text of a certificate without `space` and `right`. */
  readonly holder: string;
  readonly entries: readonly CertifiedPattern[];
}

type PatternEntry = Pick<CertifiedPattern, 'pattern' | 'right'>;

/** A certificate that was made from a pattern consists of these two texts. The second is signed. */
const spacePart = (space: SpaceId): string => `{"space":${JSON.stringify(space)},`;
const patternPart = ({ pattern, right }: PatternEntry, holder: string): string =>
  `"pattern":${JSON.stringify(pattern)},"right":"${right}",${holder.slice(1)}`;

export const signablePattern = (entry: PatternEntry, holder: string): string =>
  signable('pattern', [], patternPart(entry, holder));

const covers = (pattern: string, space: SpaceId): boolean =>
  (pattern.endsWith('*') ? space.startsWith(pattern.slice(0, -1)) : space === pattern);

/** Makes a certificate for the space from the best entry that covers it, if there is one. */
export function certifiedByPattern(
  space: SpaceId, { holder, entries }: CertifiedPatterns,
): Signed | undefined {
  const covering = entries.filter(({ pattern }) => covers(pattern, space));
  const best = covering.find(({ right }) => right === 'rw') ?? covering[0];
  return best && { text: spacePart(space) + patternPart(best, holder), signature: best.signature };
}

/** Each user may vouch for their own devices. */
export const mayVouchFor = (by: Certificate, user: string): boolean =>
  by.right === 'rw' && by.vouched === undefined && (by.user === user || by.mayVouch === true);

/** The text of a certificate that a voucher makes. `voucher`: its own certificate. */
export const encodeVouched = (
  voucher: Signed,
  { replica, key, user }: Pick<Certificate, 'replica' | 'key' | 'user'>, consent: string,
): string => JSON.stringify({ voucher, replica, key, user, consent });

/**
 * The signatures that make a certificate valid. One of the server's keys must have signed
 * `byServer`, and all of `others` must hold.
 */
export function proofOf(certificate: Certificate, signed: Signed): {
  readonly byServer: Signed; readonly others: readonly SignatureCheck[];
} {
  const { vouched, key, replica, space, pattern } = certificate;
  const { text: whole, signature } = vouched?.signed ?? signed;
  const byServer = {
    signature,
    text: pattern === undefined
      ? signableCertificate(whole) : signable('pattern', [], whole.slice(spacePart(space).length)),
  };
  if (vouched === undefined) return { byServer, others: [] };
  return {
    byServer,
    others: [
      { text: signableCertificate(signed.text), signature: signed.signature, key: vouched.by.key },
      { text: signableConsent(certificate), signature: vouched.consent, key, replica },
    ],
  };
}

export const encodeCertificate = (certificate: Certificate): string => JSON.stringify(certificate);

/** Errors: `bad-message`. */
export const decodeCertificate = (string: string): Certificate =>
  parsed(string, 'certificate', limits.certificateCharsMax, (value) => {
    const fields = fieldsOf(value, '');
    return fields.voucher === undefined ? readCertificate(fields, string) : readVouched(fields);
  });

function readVouched(fields: Fields): Certificate {
  const signed = readSigned(fields.voucher, limits.certificateCharsMax);
  const by = parsed(signed.text, 'voucher', limits.certificateCharsMax, (value) =>
    readCertificate(fieldsOf(value, ''), signed.text));
  const holder = readHolder(fields);
  if (!mayVouchFor(by, holder.user)) throw new BadField('voucher', 'may not vouch for that user');
  const consent = text(fields.consent, 'consent', limits.signatureCharsMax);
  return { ...by, ...holder, mayVouch: false, vouched: { by, signed, consent } };
}

const readHolder = (fields: Fields): Pick<Certificate, 'replica' | 'key' | 'user'> => ({
  replica: replicaId(fields.replica, 'replica'),
  key: text(fields.key, 'key', limits.publicKeyCharsMax),
  user: text(fields.user, 'user', limits.userCharsMax),
});

function readRight({ right }: Fields): CertifiedRight {
  if (right === 'r' || right === 'w' || right === 'rw') return right;
  throw new BadField('right', 'is not a right');
}

const readPattern = ({ pattern }: Fields): string => text(pattern, 'pattern', limits.spaceCharsMax);

export function readPatterns(value: unknown): CertifiedPatterns {
  const { holder, entries } = fieldsOf(value, 'patterns');
  return {
    holder: text(holder, 'holder', limits.certificateCharsMax),
    entries: list(entries, 'entries', limits.certifiedPatternsMax, (one) => {
      const entry = fieldsOf(one, '');
      const signature = readSignature(entry);
      return { pattern: readPattern(entry), right: readRight(entry), signature };
    }),
  };
}

/** `whole`: the text from which the fields were parsed. */
function readCertificate(fields: Fields, whole: string): Certificate {
  const right = readRight(fields);
  const space = spaceId(fields.space, 'space');
  const pattern = fields.pattern === undefined ? undefined : readPattern(fields);
  // The holder may add nothing but the name of the space to what the server has signed.
  if (pattern !== undefined && !(covers(pattern, space) && whole.startsWith(spacePart(space)))) {
    throw new BadField('pattern', 'does not cover the space');
  }
  return {
    app: name(fields.app, 'app', limits.nameCharsMax),
    space,
    ...(pattern !== undefined && { pattern }),
    ...readHolder(fields),
    right,
    rights: text(fields.rights, 'rights', limits.certificateCharsMax),
    appVersion: integer(fields.appVersion, 'appVersion'),
    issuedAt: integer(fields.issuedAt, 'issuedAt', 0, limits.atMax),
    endsAt: integer(fields.endsAt, 'endsAt', 0, limits.atMax),
    ...(fields.rank !== undefined && { rank: integer(fields.rank, 'rank', 0, limits.atMax) }),
    mayVouch: fields.mayVouch === true,
    ...(fields.isKept === true && { isKept: true }),
  };
}

/** Certificates of this user, or of this replica, no longer count if they were issued before. */
export interface Revocation {
  readonly user?: string | undefined;
  readonly replica?: string | undefined;
  /** By the server's clock, ms since 1970. */
  readonly before: number;
}

/** What the operator has revoked. Of several lists, the newest one counts. */
export interface Revocations {
  readonly madeAt: number;
  readonly revoked: readonly Revocation[];
}

export function isRevokedBy(
  list: Revocations, certificate: Pick<Certificate, 'user' | 'replica' | 'issuedAt' | 'vouched'>,
): boolean {
  const { user, replica, issuedAt, vouched } = certificate;
  if (vouched !== undefined && isRevokedBy(list, vouched.by)) return true;
  // Only the server can give a revoked user a new certificate. Another user cannot.
  const isByOther = vouched !== undefined && vouched.by.user !== user;
  return list.revoked.some((one) =>
    (isByOther || issuedAt < one.before) && (one.user === user || one.replica === replica));
}

/** Errors: `bad-message`. */
export const decodeRevocations = (string: string): Revocations =>
  parsed(string, 'revocations', limits.revocationsCharsMax, readRevocations);

function readRevocations(value: unknown): Revocations {
  const fields = fieldsOf(value, '');
  return {
    madeAt: integer(fields.madeAt, 'madeAt', 0, limits.atMax),
    revoked: list(fields.revoked, 'revoked', limits.revocationsMax, (one) => {
      const { user, replica, before } = fieldsOf(one, '');
      return {
        user: user === undefined ? undefined : text(user, 'user', limits.userCharsMax),
        replica: replica === undefined ? undefined : text(replica, 'replica', limits.nameCharsMax),
        before: integer(before, 'before', 0, limits.atMax),
      };
    }),
  };
}

export function readSigned(value: unknown, charsMax: number): Signed {
  const fields = fieldsOf(value, '');
  return {
    text: text(fields.text, 'text', charsMax), signature: readSignature(fields),
  };
}

export const readSignature = (fields: Fields): string =>
  text(fields.signature, 'signature', limits.signatureCharsMax);
