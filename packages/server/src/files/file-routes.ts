/**
 * What a node does for a request to the routes for files (protocol/files/routes.ts of the SDK),
 * without HTTP. `admit` decides from the address alone, so that no byte of a stranger's body is
 * kept. Each request may go to another node, except that one node collects the parts of a chunk.
 */
import {
  chunkCount, FILE_STATUS, hashOfList, isCommonCode, pieceBytes, sizeOfFile, type FileRequest,
  type FileRow, type OxbowError, type Piece, type Upload,
} from '@oxbow/sdk/internal';
import { UnfinishedUploads } from '../clients/unfinished-uploads.js';
import type { FileRefusal, Grant } from '../space/file-requests.js';
import type { PlacedFile } from './file-copies.js';
import type { FileParts } from './file-parts.js';
import type { FileService } from './file-service.js';
import { readTarget } from './requests.js';
import type { Tickets } from './tickets.js';
import { UploadShares } from './upload-shares.js';

/** A request with a valid ticket. */
export interface Admitted extends Omit<FileRequest, 'grant'> {
  readonly grant: Grant;
  /** The length that the body must have. Undefined: the request reads. */
  readonly bodyBytes: number | undefined;
}

/** `hash` is the SHA-256 in hex. A driver calculates it while the bytes arrive. */
export interface Body {
  readonly bytes: Uint8Array;
  readonly hash: string;
}

export interface Reply {
  readonly status: number;
  readonly body: Uint8Array;
  readonly isJson?: true;
}

type Replied = (reply: Reply) => void;
type Taken = (why?: FileRefusal) => void;

const MISSING_TOLD_MAX = 1_024;
const FAILURES_LOGGED_MS = 60_000;
const EXPIRY_CHECK_MS = 60_000;
const SHARE_USED = 'This user has uploaded as much lately as is left for all others, or as --user-files-mb ' +
  'allows. Further uploads wait. If they are wanted, give the files more room.';
const TAKEN: Reply = { status: 204, body: new Uint8Array() };

const REFUSALS = {
  'bad-request': 'This is no request for a file.',
  'ticket-invalid': 'The signature does not fit the ticket. Get a new ticket.',
  'ticket-ended': 'The ticket has ended. Get a new one.',
  forbidden: 'You may read the files of this space, but not add any. Ask for the right.',
  'file-missing': 'The server does not have this. A device that has the file uploads it.',
  'file-hash-wrong': 'The bytes do not fit the id of the file. Send them again.',
  'files-quota-used': 'You have uploaded as much lately as this server takes from one user. The file waits on this device.',
  'files-disk-full': 'The server has no room for files. Its operator must free some.',
  'files-unavailable': 'The server cannot reach its files now. Its log says why. Try again.',
} as const;

const refusal = (code: keyof typeof REFUSALS): FileRefusal => ({ code, message: REFUSALS[code] });

export const refused = ({ code, message }: FileRefusal): Reply =>
  json(FILE_STATUS[code], { code, message, ...(isCommonCode(code) && { from: 'oxbow' }) });

/** All our messages are ASCII. */
const json = (status: number, value: object): Reply => ({
  status, isJson: true, body: Uint8Array.from(JSON.stringify(value), (char) => char.charCodeAt(0)),
});

export class FileRoutes {
  readonly #parts: FileParts;
  readonly #service: FileService;
  readonly #tickets: Tickets;
  readonly #shares: UploadShares;
  readonly #loggedAt = new Map<string, number>();
  readonly #begun = new UnfinishedUploads<{ readonly bytes: Uint8Array; have: number }>();
  #cancelExpiry: (() => void) | undefined;

  constructor(parts: FileParts, service: FileService, tickets: Tickets) {
    this.#parts = parts;
    this.#service = service;
    this.#tickets = tickets;
    this.#shares = new UploadShares(parts.limits.userFileBytesMax);
  }

  get chunkBytes(): number {
    return this.#parts.rules.chunkBytes;
  }

  stop(): void {
    this.#cancelExpiry?.();
  }

  /** A whole request for a piece. `target` is the result of `fileTarget`. */
  handle(method: string, target: string, bytes: Uint8Array | undefined, done: Replied): void {
    const request = this.admit(method, target);
    if ('code' in request) return done(refused(request));
    this.answer(request, bytes && { bytes, hash: this.#parts.sha256(bytes) }, done);
  }

  admit(method: string, target: string): Admitted | FileRefusal {
    const { clock, store, rules: { bytesMax, chunkBytes } } = this.#parts;
    const request = readTarget(target);
    if (request === undefined || (method !== 'GET' && method !== 'POST')) return refusal('bad-request');
    const grant = this.#tickets.grantOf(method, request);
    if (grant === undefined) return refusal('ticket-invalid');
    if (grant.endsAt <= clock.now()) return refusal('ticket-ended');
    const { id, piece, part } = request;
    if (typeof piece === 'number' && piece >= chunkCount(id, chunkBytes)) return refusal('bad-request');
    if (part && part[1] > pieceBytes(id, piece ?? 0, chunkBytes)) return refusal('bad-request');
    if (method === 'GET') return { ...request, grant, bodyBytes: undefined };
    if (piece === undefined) return refusal('bad-request');
    if (grant.right !== 'rw') return refusal('forbidden');
    if (sizeOfFile(id) > bytesMax) {
      const message = `The file has ${sizeOfFile(id)} bytes, and the app allows ${bytesMax} (files.bytesMax).`;
      return { code: 'file-too-large', message };
    }
    if (!this.#shares.hasRoom(grant.user, store.freeBytes, clock.now())) {
      if (this.#isNews('files-share-used')) {
        this.#parts.log('warn', 'files-share-used', { user: grant.user, message: SHARE_USED });
      }
      return refusal('files-quota-used');
    }
    const bodyBytes = part ? part[1] - part[0] : pieceBytes(id, piece, chunkBytes);
    return { ...request, grant, bodyBytes };
  }

  /** Answers a request for a piece. */
  answer(request: Admitted, body: Body | undefined, done: Replied): void {
    const { piece, part, bodyBytes } = request;
    const refuse = (why: FileRefusal): void => done(refused(why));
    if (piece === undefined) return refuse(refusal('bad-request'));
    if (bodyBytes === undefined) {
      return this.find(request, refuse, (file) => this.read(file, piece, refuse, (bytes) =>
        done({ status: 200, body: part ? bytes.subarray(...part) : bytes })));
    }
    if (body?.bytes.length !== bodyBytes) return refuse(refusal('file-hash-wrong'));
    if (piece === 'list') {
      return this.#takeList(request, body, refuse, (upload) => done(json(200, upload)));
    }
    const whole = part ? this.#collect(request, piece, part[0], body.bytes) : body;
    if ('have' in whole) return done(json(202, whole));
    this.#takeChunk(request, piece, whole, (why) => done(why ? refused(why) : TAKEN));
  }

  /** Takes a piece of an import, which needs no ticket, and may fill a space that was deleted. */
  takeFromOperator(
    { space, id }: Omit<PlacedFile, 'place'>, piece: Piece, body: Body, done: Replied,
  ): void {
    const { chunkBytes } = this;
    if (piece !== 'list' && piece >= chunkCount(id, chunkBytes)) {
      return done(refused(refusal('bad-request')));
    }
    const never = Number.MAX_SAFE_INTEGER;
    const grant: Grant = { space, user: null, right: 'rw', endsAt: never, csn: never };
    const bodyBytes = pieceBytes(id, piece, chunkBytes);
    this.answer({ id, piece, grant, signature: '', bodyBytes }, body, done);
  }

  /** Returns the chunk if this part completes it. A part that would leave a gap is dropped. */
  #collect(
    { id, grant: { space, user } }: Admitted, chunk: number, from: number, part: Uint8Array,
  ): Body | { readonly have: number } {
    const name = `${id} ${chunk} ${space}`;
    const known = this.#begun.get(user, name);
    const have = known?.have ?? 0;
    if (from > have || from + part.length <= have) return { have };
    const size = pieceBytes(id, chunk, this.chunkBytes);
    const upload = known ?? { bytes: new Uint8Array(size), have };
    upload.bytes.set(part, from);
    upload.have = from + part.length;
    const isWhole = upload.have === size;
    const { clock, sha256 } = this.#parts;
    this.#begun.set(name, { user, upload, size: isWhole ? 0 : size, atMs: clock.now() });
    this.#expireLater();
    return isWhole ? { bytes: upload.bytes, hash: sha256(upload.bytes) } : { have: upload.have };
  }

  #expireLater(): void {
    const { clock } = this.#parts;
    if (this.#begun.isEmpty) return;
    this.#cancelExpiry ??= clock.after(EXPIRY_CHECK_MS, () => {
      this.#cancelExpiry = undefined;
      this.#begun.expire(clock.now());
      this.#expireLater();
    });
  }

  find(
    { id, grant: { space } }: Admitted, refuse: (why: FileRefusal) => void,
    then: (file: PlacedFile) => void,
  ): void {
    this.#parts.ask(space, { kind: 'find', id }, (answer) => {
      if ('code' in answer) return refuse(answer);
      const [row] = answer.files;
      if (row === undefined) refuse(refusal('file-missing'));
      else then({ space, id, place: row.place });
    });
  }

  read(
    file: PlacedFile, piece: Piece, refuse: (why: FileRefusal) => void,
    then: (bytes: Uint8Array) => void,
  ): void {
    this.#service.read(file, piece, (bytes, error) =>
      (bytes === undefined ? refuse(this.#failure(error)) : then(bytes)));
  }

  #takeList(
    { id, grant: { space, user, csn } }: Admitted, { bytes, hash }: Body,
    refuse: (why: FileRefusal) => void, then: (upload: Upload) => void,
  ): void {
    if (hash !== hashOfList(id)) return refuse(refusal('file-hash-wrong'));
    const { ask, random } = this.#parts;
    ask(space, { kind: 'begin', id, user, random: random(), knownCsn: csn }, (answer) => {
      if ('code' in answer) return refuse(answer);
      const [row] = answer.files;
      if (row?.state !== 'coming') return then({ state: 'stored', missing: [] });
      const file = { space, id, place: row.place };
      const complete = (mayPut: boolean): void => this.#service.complete(file, (missing, error) => {
        if (missing === undefined) return refuse(this.#failure(error));
        if (mayPut && missing[0] === 'list') {
          return this.#put(file, 'list', { user, bytes }, (why) =>
            (why ? refuse(why) : complete(false)));
        }
        const state: FileRow['state'] = missing.length === 0 ? 'stored' : 'coming';
        then({ state, missing: missing.filter((one) => one !== 'list').slice(0, MISSING_TOLD_MAX) });
      });
      complete(true);
    });
  }

  #takeChunk(request: Admitted, chunk: number, { bytes, hash }: Body, done: Taken): void {
    this.find(request, done, (file) => this.#service.hashOf(file, chunk, (wanted, error) => {
      if (wanted === undefined) return done(this.#failure(error));
      if (hash !== wanted) return done(refusal('file-hash-wrong'));
      this.#put(file, chunk, { user: request.grant.user, bytes }, done);
    }));
  }

  /** The row may be deleted and its folder swept during the put, which makes the folder again. */
  #put(
    file: PlacedFile, piece: Piece, { user, bytes }: Pick<Grant, 'user'> & Pick<Body, 'bytes'>,
    done: Taken,
  ): void {
    const { space, id, place } = file;
    this.#service.copies.put(file, piece, bytes, (error) => {
      if (error === undefined) this.#shares.add(user, bytes.length, this.#parts.clock.now());
      this.#parts.ask(space, { kind: 'find', id }, (answer) => {
        if ('code' in answer) done(answer);
        else if (answer.files[0]?.place === place) done(error && this.#failure(error));
        else this.#service.sweep(space, () => done(refusal('file-missing')));
      });
    });
  }

  /** The message of a store may name paths and hosts, so it goes only into the log. */
  #failure(error: OxbowError | undefined): FileRefusal {
    if (error === undefined) return refusal('file-missing');
    const { code, message } = error;
    if (code === 'not-leader' || code === 'server-busy') return { code, message };
    if (code === 'file-missing') return refusal(code);
    if (this.#isNews(code)) this.#parts.log('error', 'files-failed', { code, message });
    return refusal(code === 'files-disk-full' ? code : 'files-unavailable');
  }

  /** False if this kind of failure was logged a short time ago. */
  #isNews(kind: string): boolean {
    const now = this.#parts.clock.now();
    if (Math.abs(now - (this.#loggedAt.get(kind) ?? -Infinity)) < FAILURES_LOGGED_MS) return false;
    this.#loggedAt.set(kind, now);
    return true;
  }
}
