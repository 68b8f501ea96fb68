/**
 * The certificates that this replica knows: its own, and those of the authors of updates. They say
 * which key signs for a replica, and what its user may do in a space. They are stored with their
 * space, because they are needed when no server is there.
 */
import {
  decodeCertificate, decodeRevocations, isRevokedBy, OxbowError, profileOf,
  type Certificate, type ReplicaId, type Revocations, type Signed, type SpaceId,
} from '../../../../protocol/index.js';
import * as limits from '../../../../protocol/data/limits.js';
import { certificateKey, certificatePrefix, type Records } from '../../../../replica/disk/store-keys.js';
import type { PersistOp } from '../../../../replica/primitives/outputs.js';
import type { OpenSpace } from '../../../../replica/space/open-space.js';
import { putRecord, recordsOf, saveLater } from './records.js';

export interface Certified {
  readonly certificate: Certificate;
  /** As the server or a voucher has signed it, to be passed on. */
  readonly signed: Signed;
}

interface Known {
  readonly newest: Certified;
  /** The newest one that allows writing. Undefined: there is none. */
  readonly author: Certified | undefined;
}

/** In the keys of records that are about no replica: the server's public keys, and revocations. */
const SERVER = 'server';
const REVOKED = 'revoked';
/** This record says that another server has signed some of the certificates. */
const MIXED = 'mixed';

export class Certificates {
  /** The public keys of the server, as it told them last. */
  serverKeys: readonly string[] = [];
  readonly #bySpace = new Map<SpaceId, Map<ReplicaId, Known>>();
  /** The latest time that the server has signed. Our clock cannot be earlier. */
  #signedMs = 0;
  #revoked: { readonly list: Revocations; readonly signed: Signed } | undefined;
  #isMixed = false;

  /**
   * With only new keys, it is another server, as after the move of a group. The former list might
   * be newer than any of this server, and peers would take it for forged.
   */
  trust(keys: readonly string[]): void {
    if (this.#areForeign(keys)) {
      this.#revoked = undefined;
      this.#isMixed ||= this.serverKeys.length > 0;
    }
    this.serverKeys = keys;
  }

  /** True if the signature needs no check. A former server's certificate must admit nobody. */
  isChecked({ certificate: { space, replica }, signed }: Certified): boolean {
    const known = this.of(space, replica)?.signed;
    return !this.#isMixed && known?.text === signed.text && known.signature === signed.signature;
  }

  #areForeign(keys: readonly string[]): boolean {
    return keys.length > 0 && !keys.some((key) => this.serverKeys.includes(key));
  }

  /**
   * False if the replica is known under another user, so that we could not tell whose its updates
   * are. Also false if a voucher has made more certificates than any honest one does.
   */
  fits({ space, replica, user, vouched }: Certificate): boolean {
    const replicas = this.#bySpace.get(space) ?? new Map<ReplicaId, Known>();
    const known = replicas.get(replica)?.newest.certificate;
    if (known !== undefined || vouched === undefined) return (known?.user ?? user) === user;
    const others = [...replicas.values()]
      .filter(({ newest }) => newest.certificate.vouched?.by.user === vouched.by.user);
    return others.length < limits.vouchedPerUserMax;
  }

  /**
   * The signature must have been checked. Returns false if a certificate is known that is as new.
   */
  #add(known: Certified): boolean {
    const { space, replica, issuedAt } = known.certificate;
    this.#signedMs = Math.max(this.#signedMs, issuedAt);
    const replicas = this.#bySpace.get(space) ?? new Map<ReplicaId, Known>();
    this.#bySpace.set(space, replicas);
    const former = replicas.get(replica);
    const newest = newer(former?.newest, known);
    const author = mayWrite(known) ? newer(former?.author, known) : former?.author;
    if (newest !== known && author !== known) return false;
    replicas.delete(replica);
    replicas.set(replica, { newest, author });
    const [oldest] = replicas.keys();
    if (replicas.size > limits.certificatesMax && oldest !== undefined) replicas.delete(oldest);
    return true;
  }

  /** Adds a checked certificate, and stores it with its space. */
  keep(known: Certified, open: Pick<OpenSpace, 'save'> | undefined): void {
    const ops = this.#commonRecords(known.certificate.space);
    if (this.#add(known)) ops.push(recordOf(known));
    saveLater(open, ops);
  }

  /** The store was replaced by an empty one. */
  saveAll(open: OpenSpace): void {
    const all = [...this.#bySpace.get(open.space)?.values() ?? []]
      .flatMap(({ newest, author = newest }) => [recordOf(author), recordOf(newest)]);
    saveLater(open, [...this.#commonRecords(open.space), ...all]);
  }

  /** Stores the server's keys and its revocations with the space. */
  saveCommon(open: OpenSpace): void {
    saveLater(open, this.#commonRecords(open.space));
  }

  #commonRecords(space: SpaceId): PersistOp[] {
    const ops = [putRecord(certificateKey(space, SERVER), this.serverKeys)];
    if (this.#revoked) ops.push(putRecord(certificateKey(space, REVOKED), this.#revoked.signed));
    if (this.#isMixed) ops.push(putRecord(certificateKey(space, MIXED), []));
    return ops;
  }

  /** The server's list of revoked certificates, to be passed on. */
  get revocations(): Signed | undefined {
    return this.#revoked?.signed;
  }

  /**
   * The signature must have been checked. Returns true if the list is newer than the one that we
   * had. Errors: `bad-message`.
   */
  revoke(signed: Signed): boolean {
    const list = decodeRevocations(signed.text);
    if (this.#revoked !== undefined && this.#revoked.list.madeAt >= list.madeAt) return false;
    this.#revoked = { list, signed };
    return true;
  }

  isRevoked(certificate: Certificate): boolean {
    return this.#revoked !== undefined && isRevokedBy(this.#revoked.list, certificate);
  }

  /** The space was closed. Its certificates stay on disk. */
  forget(space: SpaceId): void {
    this.#bySpace.delete(space);
  }

  /** For what was stored outside of a space. Returns false if it is from another server. */
  readCommon(keys: readonly string[], revocations: Signed | undefined): boolean {
    if (this.#areForeign(keys) && this.serverKeys.length > 0) return false;
    // A space that has long been closed may have stored older keys.
    this.serverKeys = keys;
    if (revocations !== undefined) this.revoke(revocations);
    return true;
  }

  /** `meta`: the stored records of the space. */
  read(space: SpaceId, meta: Records): void {
    const records = recordsOf<Signed | string[]>(meta, certificatePrefix(space));
    const keys = records.flatMap(([, value]) => (Array.isArray(value) ? value : []));
    if (this.serverKeys.length === 0) this.serverKeys = keys;
    this.#isMixed ||= this.#areForeign(keys)
      || records.some(([key]) => key === certificateKey(space, MIXED));
    for (const [key, value] of records) {
      if (Array.isArray(value)) continue;
      try {
        if (key !== certificateKey(space, REVOKED)) {
          this.#add({ certificate: decodeCertificate(value.text), signed: value });
        } else if (!this.#areForeign(keys)) this.revoke(value);
      } catch (error) {
        // A newer build has written it. The server will send another one.
        if (!(error instanceof OxbowError)) throw error;
      }
    }
  }

  /** The newest certificate. `replica`: the id of any tab of the profile. */
  of(space: SpaceId, replica: ReplicaId): Certified | undefined {
    return this.#bySpace.get(space)?.get(profileOf(replica))?.newest;
  }

  /**
   * The certificate that proves updates of the replica. Undefined: its user never had the right to
   * write. If the right was taken away, an older certificate still proves the earlier updates,
   * because others may have built on them.
   */
  authorOf(space: SpaceId, replica: ReplicaId): Certified | undefined {
    return this.#bySpace.get(space)?.get(profileOf(replica))?.author;
  }

  /** Our own certificate for the space, from the server. */
  ownOf({ space, replica: { profile } }: OpenSpace): Certified | undefined {
    const own = this.of(space, profile);
    return own?.certificate.vouched === undefined ? own : undefined;
  }

  /** Whether the replica may be sent data now. A voucher cannot give that right. */
  mayRead(certificate: Certificate, wallMs: number): boolean {
    return certificate.right !== 'w' && certificate.vouched === undefined
      && !this.isRevoked(certificate) && !this.hasEnded(certificate, wallMs);
  }

  /**
   * `wallMs`: the time by our own clock, which may be wrong by a day. A clock that was set back
   * does not make a certificate valid again.
   */
  hasEnded({ endsAt }: Certificate, wallMs: number): boolean {
    return Math.max(wallMs, this.#signedMs) > endsAt + limits.clockErrorMs;
  }
}

/** With `w` alone, a user writes only through mutations that they call in another space. */
export const mayWrite = ({ certificate: { right } }: Certified): boolean => right === 'rw';

/** If the right to write was taken away, both certificates are needed (`authorOf`). */
function recordOf(known: Certified): PersistOp {
  const { space, replica, right } = known.certificate;
  return putRecord(certificateKey(space, mayWrite(known) ? replica : `${replica} ${right}`), known.signed);
}

/**
 * Of two certificates for one replica, the higher one counts. The server's beats a voucher's, and
 * one for the space itself beats a pattern of the same age.
 */
export const rankOf = ({ issuedAt, rank = issuedAt, vouched, pattern }: Certificate): number =>
  rank - (vouched === undefined ? 0 : limits.atMax + 1) - (pattern === undefined ? 0 : 0.5);

const newer = (former: Certified | undefined, next: Certified): Certified =>
  (former !== undefined && rankOf(former.certificate) >= rankOf(next.certificate) ? former : next);
