/**
 * Decides which findings keep a server from starting. Unlike `oxbow check`, a server also meets
 * releases in the reverse order, in a rollback or when an old node restarts during an update. Going
 * back removes whatever the withdrawn release has added, which would count as a loss of data.
 *
 * A list of the releases that have run would not recognize every rollback, because a new node or
 * restored data has missed some. So the decision needs only the two descriptions.
 */
import { compareReleases } from './compare.js';
import type { Finding } from './finding.js';
import { isAccepted, type Release } from './release.js';

export interface Verdict {
  /** If there are any, `is` must not run on the data of `was`. */
  readonly refused: readonly Finding[];
  readonly logged: readonly Finding[];
}

export function verdictOn(was: Release, is: Release): Verdict {
  const findings = openFindings(was, is);
  if (isRollback(was, is)) return { refused: [], logged: findings };
  return {
    refused: findings.filter(harmsData), logged: findings.filter((finding) => !harmsData(finding)),
  };
}

/**
 * True if `is` is a rollback that leaves more in the data than it describes itself, so later
 * releases must still be compared with `was`.
 */
export const takesBack = (was: Release, is: Release): boolean =>
  isRollback(was, is) && (is.version < was.version || openFindings(was, is).some(harmsData));

/** If a safe release has kept its version, only the reverse comparison shows its rollback. */
const isRollback = (was: Release, is: Release): boolean =>
  is.version < was.version ||
  (is.version === was.version && !openFindings(is, was).some(harmsData));

const openFindings = (was: Release, is: Release): readonly Finding[] =>
  compareReleases(was, is).filter((finding) => !isAccepted(finding, was, is));

const harmsData = (finding: Finding): boolean => finding.harmsData === true;
