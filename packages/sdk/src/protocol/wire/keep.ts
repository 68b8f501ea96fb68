/**
 * The frames of a *keep link*: a second link to any node, which needs a token but no leader. While
 * a space cannot commit, a device gives the node its signed updates, and fetches those of
 * colleagues.
 *
 * | frame | from | what it says |
 * | --- | --- | --- |
 * | `hello` | the device | as on any link, but its replica id begins with `KEEP_PREFIX` |
 * | `welcome` | the node | with the feature `keep`, if the node runs with `--keep` |
 * | `keep` | the device | store this file in place of my earlier one |
 * | `keep-find` | the device | give me one file of this space that I do not have |
 * | `kept` | the node | the answer to either |
 *
 * A device has at most one question of each kind open on its link.
 */
import {
  BadField, fieldsOf, history, integer, list, replicaId, spaceId, text,
} from '../data/check.js';
import type { SpaceId } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { kindNamedIn } from './frames.js';
import { readSignedUpdate, type SignedUpdate } from './peer-message.js';
import { parsed } from './record-codec.js';
import { readSigned, type Certificate, type Signed } from './signed.js';

/** With an id of its own, the link does not replace the usual one at a node without `--keep`. */
export const KEEP_PREFIX = 'keep_';
export const KEEP_FEATURE = 'keep';
/** The length of a file as JSON. */
export const KEPT_FILE_CHARS_MAX = 1_000_000;
/** How many files of one space a device fetches. */
export const KEPT_FILES_KNOWN_MAX = 1_024;

/** The tentative updates of one space on one device, with everything that proves them. */
export interface KeptFile {
  /** The commits that the device had. */
  readonly history: string;
  readonly csn: number;
  /** The newest of them, for colleagues who are a little behind. */
  readonly commits: readonly Signed[];
  readonly certificates: readonly Signed[];
  /** In causal order. Each builds only on the commits, and on updates before it. */
  readonly updates: readonly SignedUpdate[];
}

interface Question {
  /** Grows with each question on the link. The answer repeats it. */
  readonly id: number;
  /** The device's own certificate. It names the space. */
  readonly certificate: Signed;
}

export interface KeepPut extends Question {
  readonly kind: 'keep';
  /** A file has all own updates of those with lower versions, unless they are committed. */
  readonly version: number;
  readonly file: KeptFile;
}

/** A file's name stands for its user and replica. */
export type NameAndVersion = readonly [name: string, version: number];

export interface KeepFind extends Question {
  readonly kind: 'keep-find';
  readonly have: readonly NameAndVersion[];
}

export interface FoundFile {
  readonly space: SpaceId;
  readonly name: string;
  readonly version: number;
  readonly file: KeptFile;
}

/** Without `refusal`: the file is on the disks of W nodes, or the search is done. */
export interface KeptAnswer {
  readonly kind: 'kept';
  readonly id: number;
  readonly refusal?: { readonly code: string; readonly message: string } | undefined;
  readonly found?: FoundFile | undefined;
}

const FRAME_CHARS_MAX = KEPT_FILE_CHARS_MAX + limits.envelopeChars;

export const isKeepHello = (frame: string): boolean =>
  kindNamedIn(frame) === 'hello' && frame.includes(`"replica":"${KEEP_PREFIX}`);
export const isKeepQuestion = (frame: string): boolean => kindNamedIn(frame).startsWith('keep');
export const isKeptAnswer = (frame: string): boolean => kindNamedIn(frame) === 'kept';

export const encodeKeepFrame = ({ kind, ...rest }: KeepPut | KeepFind | KeptAnswer): string =>
  JSON.stringify({ kind, ...rest });

/** Errors: `bad-message`, `message-too-large`. */
export const decodeKeepQuestion = (frame: string): KeepPut | KeepFind =>
  parsed(frame, 'frame', FRAME_CHARS_MAX, (value) => {
    const { kind, id, certificate, version, file, have } = fieldsOf(value, 'frame');
    const question = {
      id: integer(id, 'id'), certificate: readSigned(certificate, limits.certificateCharsMax),
    };
    if (kind === 'keep-find') {
      return { kind, ...question, have: list(have, 'have', KEPT_FILES_KNOWN_MAX, readKnown) };
    }
    if (kind !== 'keep') throw new BadField('kind', 'is unknown');
    const read = readFile(file);
    if (JSON.stringify(read).length > KEPT_FILE_CHARS_MAX) throw new BadField('file', 'is too long');
    return { kind, ...question, version: integer(version, 'version'), file: read };
  });

/** Errors: `bad-message`, `message-too-large`. */
export const decodeKeptAnswer = (frame: string): KeptAnswer =>
  parsed(frame, 'frame', FRAME_CHARS_MAX, (value) => {
    const { id, refusal, found } = fieldsOf(value, 'frame');
    return {
      kind: 'kept', id: integer(id, 'id'),
      refusal: refusal === undefined ? undefined : readRefusal(refusal),
      found: found === undefined ? undefined : readFound(found),
    };
  });

/** Who has given a file to the nodes, as the device's certificate says. */
export type KeptOwner = Pick<Certificate, 'user' | 'replica' | 'issuedAt'>;

/** A file as a node has it on its disk. */
export interface StoredFile extends FoundFile {
  readonly owner: KeptOwner;
}

/** Errors: `bad-message`, `message-too-large`. */
export const decodeStoredFile = (stored: string): StoredFile =>
  parsed(stored, 'kept file', FRAME_CHARS_MAX, (value) => {
    const { user, replica, issuedAt } = fieldsOf(fieldsOf(value, '').owner, 'owner');
    const owner = {
      user: text(user, 'user', limits.userCharsMax), issuedAt: integer(issuedAt, 'issuedAt'),
      replica: replicaId(replica, 'replica'),
    };
    return { ...readFound(value), owner };
  });

const readName = (name: unknown): string => text(name, 'name', limits.hashCharsMax);

function readKnown(value: unknown): NameAndVersion {
  if (!Array.isArray(value)) throw new BadField('', 'is not a name and a version');
  const [name, version]: readonly unknown[] = value;
  return [readName(name), integer(version, 'version')];
}

function readRefusal(value: unknown): KeptAnswer['refusal'] {
  const { code, message } = fieldsOf(value, 'refusal');
  return {
    code: text(code, 'code', limits.codeCharsMax),
    message: text(message, 'message', limits.textCharsMax),
  };
}

function readFound(value: unknown): FoundFile {
  const { space, name, version, file } = fieldsOf(value, 'found');
  return {
    space: spaceId(space, 'space'), name: readName(name), version: integer(version, 'version'),
    file: readFile(file),
  };
}

/** The length of the frame bounds the lists. */
function readFile(value: unknown): KeptFile {
  const fields = fieldsOf(value, 'file');
  const signed = (path: string, charsMax: number): Signed[] =>
    list(fields[path], path, Infinity, (one) => readSigned(one, charsMax));
  return {
    history: history(fields.history, 'history'), csn: integer(fields.csn, 'csn'),
    commits: signed('commits', limits.entryCharsMax),
    certificates: signed('certificates', limits.certificateCharsMax),
    updates: list(fields.updates, 'updates', Infinity, readSignedUpdate),
  };
}
