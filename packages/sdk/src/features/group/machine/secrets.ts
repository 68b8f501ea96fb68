/**
 * Devices and invitations prove themselves by secrets. All members can read the rows of the group,
 * so the rows have only the hashes of these secrets, as their ids.
 */
import { sha256 } from '../../../protocol/data/sha256.js';

/** 128 bits. The first part says what the hash is for, so that none can stand in for another. */
export const hashOf = (...parts: readonly string[]): string =>
  sha256(JSON.stringify(parts)).slice(0, 32);

/** Unlike a replica id, it stays the same when the group begins a new history. */
export const deviceOf = (secret: string): string => hashOf('device', secret);
