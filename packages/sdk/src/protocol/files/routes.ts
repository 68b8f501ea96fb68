/**
 * The HTTP routes for files. They lie below the address of the link: `/sync/files/`. Any node
 * answers. Requests need no header, so browsers send no preflight.
 *
 * | request | body | answer |
 * | --- | --- | --- |
 * | `POST ID/list` | the list | 200, an `Upload` as JSON |
 * | `POST ID/N` | chunk N | 204 when a majority of the servers has it on disk |
 * | `GET ID/list`, `GET ID/N` | | 200, the bytes |
 * | `GET ID` | | 200 or 206, the file or a `Range` of it, for `<video>` and links |
 * | `GET ID/N?part=A-B` | | 200, the bytes of the chunk from A to before B |
 * | `POST ID/N?part=A-B` | these bytes | 202, `{ have }`: where to go on. At the end, 204 |
 *
 * Parts are for links that break before a whole chunk has crossed.
 *
 * To upload, post the list, then the missing chunks, and repeat both until the answer is `stored`.
 * A refusal has one of `FILE_STATUS`, and `{ code, message }` as JSON.
 */
import type { FileId, Piece } from './file-id.js';

export interface FileRequest {
  readonly id: FileId;
  /** Undefined: the whole file. */
  readonly piece?: Piece | undefined;
  /** Only these bytes of the chunk. */
  readonly part?: readonly [from: number, to: number] | undefined;
  readonly grant: string;
  /** See `signableFile`. */
  readonly signature: string;
  /** For a whole file: its media type (see `safeType`), and the name under which it is saved. */
  readonly type?: string | undefined;
  readonly name?: string | undefined;
}

export interface Upload {
  readonly state: 'coming' | 'stored';
  /** The first of the chunks that the server lacks, in order. */
  readonly missing: readonly number[];
}

/** The HTTP status of each refusal. */
export const FILE_STATUS = {
  'bad-request': 400,
  /** Get a new ticket. */
  'ticket-ended': 401,
  'ticket-invalid': 401,
  /** The ticket is only for reading. */
  forbidden: 403,
  'origin-refused': 403,
  /** The server lacks the file, or this piece. After a chunk was posted: post the list again. */
  'file-missing': 404,
  'file-too-large': 413,
  'range-invalid': 416,
  'file-hash-wrong': 422,
  /** The app has no `files`, or the server has no store or no key for them. */
  'files-off': 501,
  /** Try again soon. */
  'not-leader': 503,
  'server-busy': 503,
  'nodes-outdated': 503,
  'files-unavailable': 503,
  /** Try again much later. */
  'files-quota-used': 507,
  'files-disk-full': 507,
} as const;

export type FileCode = keyof typeof FILE_STATUS;

/** The address below which the routes lie, for the URL of a link. */
export const filesUrlOf = (linkUrl: string): string =>
  `${linkUrl.replace(/^ws/, 'http').replace(/\/?(?:[?#].*)?$/, '')}/files/`;

/** The rest of the address. */
export function fileTarget(request: FileRequest): string {
  const { id, piece, grant, signature, type, name } = request;
  const part = request.part?.join('-');
  const query = Object.entries({ grant, signature, type, name, part }).flatMap(([key, value]) =>
    (value === undefined ? [] : `${key}=${encodeURIComponent(value.replace(LONE, '_'))}`));
  return `${id}${piece === undefined ? '' : `/${piece}`}?${query.join('&')}`;
}

/** `encodeURIComponent` throws at half of a surrogate pair. */
const LONE = /[\uD800-\uDFFF]/gu;

export const OCTET_STREAM = 'application/octet-stream';
/** Images without SVG, videos and sounds, under the names that browsers and phones give them. */
const SAFE = [
  /^(image\/(jpeg|png|gif|webp|avif|hei[cf](-sequence)?)|application\/pdf)$/,
  /^((video|audio)\/(mp4|webm|ogg|3gpp2?)|video\/(quicktime|x-m4v))$/,
  /^audio\/(mpeg|amr|(x-)?(m4a|aac|wav|flac|caf))$/,
];

/**
 * The type with which a browser may be given a file. Any user can have written it, so it must be
 * of a type that runs no script. That holds for `blob:` URLs, too: they have the app's origin.
 */
export function safeType(type = ''): string {
  const bare = type.replace(/;.*/s, '').trim().toLowerCase();
  return SAFE.some((pattern) => pattern.test(bare)) ? bare : OCTET_STREAM;
}
