/** The error for a file of the data directory that cannot be used. */
import { isDiskFull } from '@oxbow/sdk/internal/disk';
import { OxbowError } from '@oxbow/sdk/internal';

/** Returns `disk-full` or `data-unavailable`. */
export function dataError(path: string, cause: unknown): OxbowError {
  const why = cause instanceof Error ? cause.message : String(cause);
  if (isDiskFull(cause)) {
    return new OxbowError(
      'disk-full',
      `Cannot write '${path}': the disk is full, or the quota of this user is used up (${why}). ` +
        'Everything that was reported as committed is safe. Make room on the disk, then try again.',
      { cause },
    );
  }
  return new OxbowError(
    'data-unavailable',
    `Cannot use '${path}': ${why}. Check that the disk is mounted and the folder writable.`,
    { cause },
  );
}
