/** What one replica tells a snapshot about one space: the text in the message `note`. */
import { fieldsOf, history, integer, list, replicaId, text, vector } from '../data/check.js';
import type { ReplicaId, VersionVector } from '../data/ids.js';
import * as limits from '../data/limits.js';
import { parsed } from './record-codec.js';

/** The updates of one replica with the numbers `from` to `to`, both included. */
export interface UpdateRange {
  readonly replica: ReplicaId;
  readonly from: number;
  readonly to: number;
}

const WHY_MISSING = ['no-answer', 'not-certified'] as const;

/**
 * Why a connected device is not in a snapshot.
 *
 * - `no-answer`: its answer did not arrive in time.
 * - `not-certified`: it, or the device that is connected with it, has no valid certificate.
 */
export type WhyMissing = typeof WHY_MISSING[number];

export interface NotedLink {
  readonly replica: ReplicaId;
  readonly user?: string | undefined;
  /** Set if that replica was sent no marker. */
  readonly why?: WhyMissing | undefined;
}

const ROLES = ['primary', 'deputy'] as const;

export interface Note {
  readonly history: string;
  readonly csn: number;
  readonly hasServer: boolean;
  readonly role?: typeof ROLES[number] | undefined;
  /** All that the note names is on disk. */
  readonly isSaved: boolean;
  readonly tentative: readonly UpdateRange[];
  /** From these numbers on, two replicas may hold different updates under the same id. */
  readonly doubted: VersionVector;
  readonly links: readonly NotedLink[];
}

/** Errors: `bad-message`. */
export const decodeNote = (string: string): Note =>
  parsed(string, 'note', limits.noteCharsMax, (value) => {
    const fields = fieldsOf(value, '');
    return {
      history: history(fields.history, 'history'), csn: integer(fields.csn, 'csn'),
      hasServer: fields.hasServer === true, isSaved: fields.isSaved === true,
      role: ROLES.find((role) => role === fields.role),
      tentative: list(fields.tentative, 'tentative', limits.vectorReplicasMax, readRange),
      doubted: vector(fields.doubted, 'doubted'),
      links: list(fields.links, 'links', 2 * limits.fixedLinksMax, readLink),
    };
  });

function readRange(value: unknown): UpdateRange {
  const fields = fieldsOf(value, '');
  const from = integer(fields.from, 'from', 1);
  return {
    replica: replicaId(fields.replica, 'replica'), from, to: integer(fields.to, 'to', from),
  };
}

function readLink(value: unknown): NotedLink {
  const { replica, user, why } = fieldsOf(value, '');
  return {
    replica: replicaId(replica, 'replica'),
    user: user === undefined ? undefined : text(user, 'user', limits.userCharsMax),
    // A newer build may know more reasons.
    why: why === undefined ? undefined : WHY_MISSING.find((one) => one === why) ?? 'no-answer',
  };
}
