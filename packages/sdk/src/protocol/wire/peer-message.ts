/**
 * Messages that exist only where peers are used. The server speaks them with a replica that has
 * asked for a certificate, and two replicas speak them with each other. Everybody else refuses
 * them, as any unknown message. All other messages on these links are the usual ones (message.ts).
 *
 * | message | from | to |
 * | --- | --- | --- |
 * | `certify` | a replica | the server |
 * | `certificate` | the server, or a peer | a replica, or the server |
 * | `revocations` | the server, or a peer | a replica |
 * | `signed-updates` | a replica | the server, or a peer |
 * | `signed-commits` | the server, or a peer | a replica |
 * | `refused` | the server | a replica |
 * | `unsigned` | a replica | the server |
 * | `signatures` | the server | a replica |
 * | `prove` | a peer | a peer |
 * | `members` | a peer | a peer |
 * | `withheld` | a peer | a peer |
 * | `digests` | a peer | a peer |
 * | `rival` | a peer | a peer |
 * | `signed-presence` | a peer | a peer that has named `presence` in `members` |
 * | `file-ask` | a peer | a peer that has named `files` in `members` |
 * | `file-slice` | a peer | the peer that has asked |
 * | `hand-over` | a replica without a certificate | a peer |
 * | `taken` | a peer | the author of the updates |
 * | `marker` | a peer | a peer |
 * | `note` | a peer | the peer that has sent it the marker first |
 * | `present` | a replica, or the server | the server, or a peer |
 * | `signal` | a replica, or the server | the server, or a peer |
 * | `address` | a replica, or the server | the server, or a replica |
 *
 * With `present` and `signal`, replicas find each other (features/peers/machine/meetings.ts).
 * Whoever knows both of them introduces them: the server, or a replica that is connected with both.
 * With `address`, they find a replica that needs no introduction.
 */
import {
  BadField, fieldsOf, history, integer, list, replicaId, spaceId, text, vector,
} from '../data/check.js';
import { OxbowError } from '../data/error.js';
import type { ReplicaId, SpaceId, VersionVector } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { readFeatures } from './codec.js';
import { checksum } from './page.js';
import { kindOf, ruleOf } from './frames.js';
import { parsed } from './record-codec.js';
import {
  readPatterns, readSignature, readSigned, type LinkBinding, type Signed, type CertifiedPatterns,
} from './signed.js';

/**
 * "This is my public key. Certify it." The signature is that of `signableKey`. If the key belongs
 * to another id, it only proves that the user owns this id. That is needed for earlier ids of the
 * replica (`formerly` in an update), and for the ids in an imported file.
 */
export interface Certify {
  readonly kind: 'certify';
  readonly key: string;
  readonly signature: string;
}

/** Comes before the first update of its replica. */
export interface CertificateMessage extends Signed {
  readonly kind: 'certificate';
}

/** Whose certificates no longer count. The signature is that of `signableRevocations`. */
export interface RevocationsMessage extends Signed {
  readonly kind: 'revocations';
  /** The server's present keys, as in `welcome`. Only a server is believed, because of its link. */
  readonly keys?: readonly string[] | undefined;
  /** What the receiver's token gives it at present. Only a server sends this. */
  readonly patterns?: CertifiedPatterns | undefined;
}

export interface SignedUpdate extends Signed {
  /** The history in which the author made the update, or '' (see `SignedPlace`). */
  readonly history: string;
  /**
   * The time (`at`) of the update that its replica has made before this one. Without it, the server
   * could continue the updates of one copy of a replica with those of another copy.
   */
  readonly afterAt?: number | undefined;
}

/** An update that the sender has made itself. Only the server accepts it without a signature. */
export interface PlainUpdate {
  readonly text: string;
}

/** The same as `updates`, with the signature of each author. */
export interface SignedUpdates {
  readonly kind: 'signed-updates';
  readonly space: SpaceId;
  readonly updates: readonly (SignedUpdate | PlainUpdate)[];
}

/** The same as `commits`, with the server's signature of each entry. */
export interface SignedCommits {
  readonly kind: 'signed-commits';
  readonly space: SpaceId;
  readonly history: string;
  readonly entries: readonly Signed[];
}

/**
 * "I can never settle the updates with these signatures. Do not bring them again." The link goes
 * on, because the replica that brought them has done nothing wrong.
 */
export interface RefusedUpdates {
  readonly kind: 'refused';
  readonly space: SpaceId;
  readonly signatures: readonly string[];
}

/**
 * "I lack the signatures of the commits after `csn`." That is so if they came before the server
 * knew our key, or if we got the rows instead of them.
 */
export interface Unsigned {
  readonly kind: 'unsigned';
  readonly space: SpaceId;
  readonly csn: number;
  /** Only the commits before this one are meant, and the newest of them are wanted most. */
  readonly before?: number | undefined;
}

/**
 * The answer to `unsigned`. It may have only some of the commits. An empty list: the server no
 * longer has them.
 */
export interface Signatures {
  readonly kind: 'signatures';
  readonly space: SpaceId;
  readonly history: string;
  readonly entries: readonly Signed[];
}

/** "I hold the key of my certificates." The signature is that of `signableLink`. */
export interface Prove {
  readonly kind: 'prove';
  readonly key: string;
  readonly signature: string;
  /** In a later proof: the id that the sender has taken since its `hello`. */
  readonly replica?: ReplicaId | undefined;
}

/**
 * "I am a member of these spaces." Each text is `spaceTag` of a space, so that the other side
 * learns only the names that it knows already.
 */
export interface Members {
  readonly kind: 'members';
  readonly spaces: readonly string[];
  /**
   * True if the sender has lost the server, at least for some spaces. If neither side has, they
   * exchange nothing, because the server does it.
   */
  readonly isAlone: boolean;
  /** The tags of the spaces for which `isAlone` holds. Absent: it holds for all. */
  readonly alone?: readonly string[] | undefined;
  /** The tags of the spaces that are open only for the sake of peers. */
  readonly lent?: readonly string[] | undefined;
  /** The tags of open spaces in which the sender cannot prove a right. */
  readonly unproved?: readonly string[] | undefined;
  /** As in `Welcome`. */
  readonly features?: readonly string[] | undefined;
}

/**
 * The values of a replica's tabs (`StampedTabs`), signed by that replica. It names no user, because
 * only the replica's certificate can.
 */
export interface SignedPresence extends Signed {
  readonly kind: 'signed-presence';
  readonly space: SpaceId;
  readonly replica: ReplicaId;
}

/** "Send me a slice of this piece." See features/files/machine/peer-asking.ts. */
export interface FileAsk {
  readonly kind: 'file-ask';
  readonly space: SpaceId;
  /** The answer repeats it. */
  readonly serial: number;
  /** The id of the file. The receiver checks its form. */
  readonly id: string;
  readonly piece: 'list' | number;
  /** Where the slice begins in the piece, in bytes. */
  readonly from: number;
}

/** Each `file-ask` gets one answer. It needs no signature, because the id proves the bytes. */
export interface FileSlice {
  readonly kind: 'file-slice';
  readonly serial: number;
  /** The bytes as base64. Absent: the sender lacks the piece, or does not give it. */
  readonly text?: string | undefined;
}

const WHY_WITHHELD = [
  'not-certified', 'certificate-ended', 'other-history', 'too-far-behind', 'app-newer',
  'right-unknown', 'no-right', 'needs-server',
] as const;

/**
 * Why one of two connected replicas does not send the other one everything.
 *
 * - `not-certified`: the receiver has never reached the server, and only hands over its updates.
 * - `certificate-ended`: the receiver's certificate has ended, so it is sent nothing.
 * - `other-history`: the server was restored from a backup, and only one of them has met it since.
 * - `too-far-behind`: the receiver lacks commits that the sender no longer has with signatures.
 * - `app-newer`: the sender has written with a newer version of the app than the server had.
 * - `right-unknown`: one of them has no certificate for the space, and cannot make one.
 * - `no-right`: the receiver may not read the space, or the sender may not write to it.
 * - `needs-server`: the sender has updates that peers cannot accept.
 */
export type WhyWithheld = typeof WHY_WITHHELD[number];

/** "I do not send you everything of this space." Without `why`: "Now I do again." */
export interface Withheld {
  readonly kind: 'withheld';
  readonly space: SpaceId;
  readonly why?: WhyWithheld | undefined;
}

/** Describes the updates of one replica with the numbers `from` to `to`. */
export interface Digest {
  readonly replica: ReplicaId;
  readonly from: number;
  readonly to: number;
  /** A sum of their checksums. It is only sent, because peers of 0.11 demand it. */
  readonly sum?: number;
  /**
   * A SHA-256 hash over their texts (features/peers/machine/space/signed-updates.ts). Absent if the
   * sender lacks a signature in the range.
   */
  readonly hash?: string | undefined;
}

/**
 * "Do you have the same updates under these numbers?" See features/peers/machine/space/rivals.ts.
 */
export interface Digests {
  readonly kind: 'digests';
  readonly space: SpaceId;
  readonly digests: readonly Digest[];
}

/** "The author of this update has signed another one with the same number." */
export interface Rival {
  readonly kind: 'rival';
  readonly space: SpaceId;
  readonly update: SignedUpdate;
}

/**
 * "I have no certificate. Vouch for me, and take my updates." See
 * features/peers/machine/hand-over.ts.
 */
export interface HandOver {
  readonly kind: 'hand-over';
  readonly space: SpaceId;
  /** As the app has named the user. No server has verified it. */
  readonly user: string;
  /** The signature of `signableConsent`. */
  readonly signature: string;
}

/** "I have saved your updates up to these numbers." */
export interface Taken {
  readonly kind: 'taken';
  readonly space: SpaceId;
  readonly vector: VersionVector;
  /**
   * For each of these replicas, the time (`at`) of that update. A copy of the author may have made
   * another update with the same number. Absent: the sender has no disk.
   */
  readonly madeAt?: Readonly<Record<ReplicaId, number>> | undefined;
}

/** "Tell me what you have in this space." See features/peers/machine/markers.ts. */
export interface Marker {
  readonly kind: 'marker';
  readonly space: SpaceId;
  /** Chosen at random by the replica that takes the snapshot. */
  readonly id: string;
}

/** The answer of one replica to a marker. The signature is that of `signableNote`. */
export interface SignedNote extends Signed {
  readonly kind: 'note';
  readonly space: SpaceId;
  readonly id: string;
  readonly replica: ReplicaId;
}

/**
 * "I can introduce these members of the space to you." A replica also says it to the server, to be
 * introduced to others itself. The server answers with the same message.
 */
export interface Present {
  readonly kind: 'present';
  readonly space: SpaceId;
  readonly replicas: readonly ReplicaId[];
  /** Only from a server: the members after a half, a quarter, an eighth … of the ring (Chord). */
  readonly fingers?: readonly ReplicaId[] | undefined;
  /** Only in a group without a server: the member that is its primary. */
  readonly primary?: ReplicaId | undefined;
}

/**
 * Describes a connection, so that two replicas can open it (invitation.ts). The sender gives it to
 * an introducer, who passes it on.
 */
export interface Signal {
  readonly kind: 'signal';
  readonly space: SpaceId;
  /** The introducer makes sure that this is the sender. */
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly text: string;
}

/**
 * "This replica can be reached at a fixed address, without an introduction." A replica says it
 * about itself, and the server tells the other members.
 */
export interface FixedAddress {
  readonly kind: 'address';
  readonly space: SpaceId;
  /** The server makes sure that this is the sender. */
  readonly replica: ReplicaId;
  /** What others need to connect (features/peers/machine/fixed-address.ts). */
  readonly text: string;
}

/** Both ends of the link get the same tag. */
export const spaceTag = (space: SpaceId, { here, there }: LinkBinding): string =>
  checksum(`${[here, there].sort().join(' ')} ${space}`);

export type PeerMessage =
  | Certify | CertificateMessage | RevocationsMessage | SignedUpdates | SignedCommits | Unsigned
  | Signatures | RefusedUpdates | Prove | Members | Withheld | Digests | Rival | HandOver | Taken
  | Present | Signal | FixedAddress | SignedPresence | FileAsk | FileSlice | Marker | SignedNote;

export const isSignedUpdate = (update: SignedUpdate | PlainUpdate): update is SignedUpdate =>
  'signature' in update;

/** Errors: `message-too-large`. */
export function encodePeerMessage(message: PeerMessage): string {
  const frame = JSON.stringify(message);
  if (frame.length <= limits.frameCharsMax) return frame;
  throw new OxbowError(
    'message-too-large',
    `Cannot send '${message.kind}': found ${frame.length} chars, at most ` +
      `${limits.frameCharsMax} are allowed. Write less at once.`,
  );
}

export const isPeerFrame = (frame: string): boolean => ruleOf(kindOf(frame)).feature === 'peers';

/**
 * Call it for frames of which `isPeerFrame` is true. Errors: `bad-message`, `message-too-large`.
 */
export const decodePeerMessage = (frame: string): PeerMessage =>
  parsed(frame, 'frame', limits.frameCharsMax, readPeerMessage);

const readTags = (value: unknown, path: string): string[] =>
  list(value, path, limits.spacesPerLinkMax, (tag) => text(tag, '', limits.hashCharsMax));

const readPresent = (value: unknown, path: string): ReplicaId[] =>
  list(value, path, limits.presentMax, (one) => replicaId(one, ''));

function readPeerMessage(value: unknown): PeerMessage {
  const fields = fieldsOf(value, 'frame');
  // reason: the value may be anything; the default branch refuses unknown kinds.
  const kind = fields.kind as PeerMessage['kind'];
  switch (kind) {
    case 'certificate':
      return { kind, ...readSigned(value, limits.certificateCharsMax) };
    case 'revocations':
      return {
        kind, ...readSigned(value, limits.revocationsCharsMax),
        ...(fields.patterns !== undefined && { patterns: readPatterns(fields.patterns) }),
        ...(fields.keys !== undefined && {
          keys: list(fields.keys, 'keys', limits.serverKeysMax, (key) =>
            text(key, '', limits.publicKeyCharsMax)),
        }),
      };
    case 'signed-updates':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        updates: list(fields.updates, 'updates', limits.updatesPerMessageMax, readAnyUpdate),
      };
    case 'unsigned':
      return {
        kind, space: spaceId(fields.space, 'space'), csn: integer(fields.csn, 'csn'),
        ...(fields.before !== undefined && { before: integer(fields.before, 'before') }),
      };
    case 'signed-commits':
    case 'signatures':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        history: history(fields.history, 'history'),
        entries: list(fields.entries, 'entries', limits.entriesPerMessageMax, (one) =>
          readSigned(one, limits.entryCharsMax)),
      };
    case 'certify':
    case 'prove':
      return {
        kind, key: text(fields.key, 'key', limits.publicKeyCharsMax),
        signature: readSignature(fields),
        ...(fields.replica !== undefined && { replica: replicaId(fields.replica, 'replica') }),
      };
    case 'refused':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        signatures: list(fields.signatures, 'signatures', limits.updatesPerMessageMax, (one) =>
          text(one, '', limits.signatureCharsMax)),
      };
    case 'members':
      return {
        kind, spaces: readTags(fields.spaces, 'spaces'), isAlone: fields.isAlone === true,
        ...(fields.alone !== undefined && { alone: readTags(fields.alone, 'alone') }),
        ...(fields.lent !== undefined && { lent: readTags(fields.lent, 'lent') }),
        ...(fields.unproved !== undefined && { unproved: readTags(fields.unproved, 'unproved') }),
        ...readFeatures(fields),
      };
    case 'signed-presence':
      return {
        kind, space: spaceId(fields.space, 'space'), replica: replicaId(fields.replica, 'replica'),
        ...readSigned(value, limits.updateCharsMax),
      };
    case 'file-ask':
      return {
        kind, space: spaceId(fields.space, 'space'), serial: integer(fields.serial, 'serial'),
        id: text(fields.id, 'id', 100), from: integer(fields.from, 'from'),
        piece: fields.piece === 'list' ? 'list' : integer(fields.piece, 'piece'),
      };
    case 'file-slice':
      return {
        kind, serial: integer(fields.serial, 'serial'),
        text: fields.text === undefined
          ? undefined : text(fields.text, 'text', limits.fileSliceBytes / 3 * 4),
      };
    case 'withheld':
      // A newer build may know more reasons.
      return {
        kind, space: spaceId(fields.space, 'space'),
        why: WHY_WITHHELD.find((why) => why === fields.why),
      };
    case 'digests':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        digests: list(fields.digests, 'digests', limits.digestsMax, readDigest),
      };
    case 'rival':
      return {
        kind, space: spaceId(fields.space, 'space'), update: readSignedUpdate(fields.update),
      };
    case 'hand-over':
      return {
        kind, space: spaceId(fields.space, 'space'),
        user: text(fields.user, 'user', limits.userCharsMax), signature: readSignature(fields),
      };
    case 'taken':
      return {
        kind, space: spaceId(fields.space, 'space'), vector: vector(fields.vector, 'vector'),
        ...(fields.madeAt !== undefined && { madeAt: vector(fields.madeAt, 'madeAt') }),
      };
    case 'marker':
      return { kind, space: spaceId(fields.space, 'space'), id: text(fields.id, 'id', 64) };
    case 'note':
      return {
        kind, space: spaceId(fields.space, 'space'), id: text(fields.id, 'id', 64),
        replica: replicaId(fields.replica, 'replica'), ...readSigned(value, limits.noteCharsMax),
      };
    case 'present':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        replicas: readPresent(fields.replicas, 'replicas'),
        ...(fields.fingers !== undefined && { fingers: readPresent(fields.fingers, 'fingers') }),
        ...(fields.primary !== undefined && { primary: replicaId(fields.primary, 'primary') }),
      };
    case 'signal':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        from: replicaId(fields.from, 'from'),
        to: replicaId(fields.to, 'to'),
        text: text(fields.text, 'text', limits.signalCharsMax),
      };
    case 'address':
      return {
        kind,
        space: spaceId(fields.space, 'space'),
        replica: replicaId(fields.replica, 'replica'),
        text: text(fields.text, 'text', limits.addressCharsMax),
      };
    default:
      throw new BadField('kind', 'is not known');
  }
}

function readAnyUpdate(value: unknown): SignedUpdate | PlainUpdate {
  const fields = fieldsOf(value, '');
  return fields.signature === undefined
    ? { text: text(fields.text, 'text', limits.updateCharsMax) } : readSignedUpdate(value);
}

export function readSignedUpdate(value: unknown): SignedUpdate {
  const fields = fieldsOf(value, '');
  return {
    ...readSigned(value, limits.updateCharsMax), history: history(fields.history, 'history'),
    afterAt: fields.afterAt === undefined ? undefined : integer(fields.afterAt, 'afterAt'),
  };
}

function readDigest(value: unknown): Digest {
  const fields = fieldsOf(value, '');
  const from = integer(fields.from, 'from', 1);
  return {
    replica: replicaId(fields.replica, 'replica'),
    from, to: integer(fields.to, 'to', from),
    ...(fields.hash !== undefined && { hash: text(fields.hash, 'hash', 64) }),
  };
}
