/**
 * Serves one keep link after its welcome (protocol/wire/keep.ts). No leader can say what the user
 * may do, and this node may not even have the rows of the space. So a device needs both: a token
 * that allows it now, and a certificate, which says what a leader has allowed it last. A right from
 * rows may have ended since then, so its user gets the tentative updates of a file, but no commits.
 */
import {
  decodeCertificate, decodeKeepQuestion, encodeKeepFrame, isKeepQuestion, isRevokedBy, limits,
  signableCertificate,
  type Certificate, type FoundFile, type KeepFind, type KeepPut, type Signed,
} from '@oxbow/sdk/internal';
import type { ClientConnection, ClientHandler } from '../clients/connection.js';
import type { Claims } from '../clients/outputs.js';
import { asks, rightTo } from '../clients/rights.js';
import type { Turn } from '../clients/turn.js';
import { includesRead, type Right } from '../space/running/right.js';
import type { SloppyQuorum } from './quorum.js';
import type { KeepAnswer, KeepRefusal, Surroundings } from './surroundings.js';

export interface KeepClientParts extends Pick<Surroundings, 'certifier' | 'sha256' | 'count'> {
  readonly app: string;
  readonly turn: Turn;
  readonly nodes: SloppyQuorum;
}

/** The name of a file is the beginning of a hash. */
const NAME_CHARS = 32;

export class KeepClient implements ClientHandler {
  readonly #connection: ClientConnection;
  readonly #parts: KeepClientParts;
  #claims: Claims;
  #lastId = -1;
  /** The kinds of the questions that have no answer yet. */
  readonly #open = new Set<string>();
  /** The certificates whose signatures were checked, each with the key that has signed it. */
  readonly #signers = new Map<string, string>();

  constructor(connection: ClientConnection, claims: Claims, parts: KeepClientParts) {
    this.#connection = connection;
    this.#claims = claims;
    this.#parts = parts;
  }

  onFrame(frame: string): void {
    const connection = this.#connection;
    if (!isKeepQuestion(frame)) {
      const message = connection.decode(frame);
      return message && connection.onMessage(message);
    }
    try {
      this.#onQuestion(decodeKeepQuestion(frame), frame.length);
    } catch (error) {
      connection.blame(error);
    }
  }

  #onQuestion(question: KeepPut | KeepFind, chars: number): void {
    const { nodes, sha256, count } = this.#parts;
    const { kind, id } = question;
    // Networks may repeat messages.
    if (id <= this.#lastId) return;
    if (this.#open.has(kind)) return this.#connection.unexpected(`second ${kind}`);
    const certificate = decodeCertificate(question.certificate.text);
    this.#lastId = id;
    this.#open.add(kind);
    const answer = ({ refusal, found }: KeepAnswer): void => {
      this.#open.delete(kind);
      if (refusal !== undefined) count('kept_refusals');
      this.#connection.send(encodeKeepFrame({ kind: 'kept', id, refusal, found }));
    };
    const refusal = this.#refusalOf(certificate, question);
    if (refusal !== undefined) return answer({ refusal });
    const { space, user, replica, issuedAt } = certificate;
    const name = sha256(JSON.stringify([user, replica])).slice(0, NAME_CHARS);
    if (question.kind === 'keep') {
      const { version, file } = question;
      const stored = { space, name, version, file, owner: { user, replica, issuedAt } };
      return nodes.put(stored, chars, (why) => answer({ refusal: why }));
    }
    nodes.find(space, [...question.have, [name, Number.MAX_SAFE_INTEGER]], (found) => {
      // The right may have ended meanwhile.
      const since = found && this.#refusalOf(certificate, question);
      answer(since === undefined ? { found: found && this.#shown(found) } : { refusal: since });
    });
  }

  /** Unless the token gives the right, any commit may have followed the user's removal. */
  #shown(found: FoundFile): FoundFile {
    if (includesRead(rightTo(found.space, this.#claims))) return found;
    return { ...found, file: { ...found.file, commits: [] } };
  }

  #refusalOf(certificate: Certificate, question: KeepPut | KeepFind): KeepRefusal | undefined {
    const { app, certifier, turn } = this.#parts;
    const { space, user } = certificate;
    const isValid = certificate.app === app && user === this.#claims.user
      && certificate.vouched === undefined && this.#isSigned(question.certificate)
      && !isRevokedBy(certifier.revocations, certificate);
    if (!isValid) return forbidden(`The certificate for '${space}' is revoked, or is not one of this user.`);
    const given = certifier.rightOf?.(user, space);
    // With `ask`, the certificate has the last answer of the app's `access`.
    const present: readonly Right[] = asks(space, this.#claims)
      ? [] : [rightTo(space, this.#claims), given ?? 'rw'];
    const rights = [certificate.right, ...present];
    if (question.kind === 'keep') {
      return rights.every((right) => right === 'rw') ? undefined : forbidden(`You may not write to '${space}'.`);
    }
    // As between peers, a device whose certificate has ended can still hand over its updates.
    if (turn.now >= certificate.endsAt) return forbidden(`The certificate for '${space}' has ended.`);
    return rights.every(includesRead) ? undefined : forbidden(`You may not read '${space}'.`);
  }

  /** A device shows its certificates again every few seconds. */
  #isSigned({ text, signature }: Signed): boolean {
    const { certifier } = this.#parts;
    const { publicKeys } = certifier;
    const signer = this.#signers.get(text) ?? publicKeys.find((key) =>
      certifier.isSigned({ key, signature, text: signableCertificate(text) }));
    if (signer === undefined) return false;
    if (this.#signers.size >= limits.spacesPerLinkMax) this.#signers.clear();
    this.#signers.set(text, signer);
    return publicKeys.includes(signer);
  }

  changeClaims(claims: Claims): void {
    this.#claims = claims;
  }

  readonly restsUntilMs = Infinity;

  tick(): void {
    // The questions to other nodes have their own timeouts.
  }

  end(): void {
    // A file is stored even if its device has left.
  }
}

const forbidden = (message: string): KeepRefusal => ({ code: 'keep-forbidden', message });
