/** Says in a user's words why something did not work. */
import { OxbowError, type SpaceHealth } from '@oxbow/sdk';

/** Messages for the rejections that don't come with their own text from app.ts. */
const REASONS: Record<string, string> = {
  forbidden: 'You no longer have permission to do that.',
  'managers-only': 'Only an admin can do that.',
  'last-manager': 'The workspace needs another admin first.',
  'no-such-member': 'That person is no longer a member.',
  'too-many-invitations': 'Revoke some of the other invitations first.',
  'space-deleted': 'The workspace was deleted.',
  'not-unique': 'That exists already.',
  'key-in-use': 'That has been added already.',
  'row-not-inserted': 'It changes something that could not be added as you saw it.',
  'reference-missing': 'It belongs to something that is no longer there.',
  'still-referenced': 'It is still in use, so it cannot be deleted.',
  'changed-meanwhile': 'Somebody else has changed it in the meantime.',
  'too-late': 'Somebody has changed the same thing since.',
  'text-missing': 'The text that you edited is no longer there.',
  'mutation-failed': 'The app ran into an error. You can try again once that is fixed.',
  'row-not-migrated': 'This item could not be converted for the new version of the app yet.',
  'update-newer': 'It needs a feature that has been withdrawn.',
  'app-outdated': 'It was made on a page that was out of date.',
};

export function reasonOf({ code, detail }: { code: string; detail?: unknown }): string {
  return typeof detail === 'string' ? detail : (REASONS[code] ?? 'That is not possible right now.');
}

const ERRORS: Record<string, string> = {
  'args-invalid': 'Please check what you have entered.',
  'file-unreadable': 'That file cannot be read. Please choose it again.',
  'store-full': 'This device has run out of space.',
};

/** The messages of Oxbow's errors are written for developers, so they go to the console. */
export function errorInWords(error: unknown): string {
  if (error instanceof Error && !(error instanceof OxbowError)) return error.message;
  reportError(error);
  return (error instanceof OxbowError && ERRORS[error.code]) || 'Something went wrong.';
}

/** A server that answers may still not send a space, for example if the access rule has failed. */
export function whyNotLoaded(
  what: string,
  { loading, online, links }: Pick<SpaceHealth, 'loading' | 'online' | 'links'>,
): string {
  if (loading) return 'Loading…';
  const hasAnswered = online || links.some(({ state }) => state === 'refused');
  if (!hasAnswered) return `${what} will load when you are online.`;
  return `${what} cannot be loaded right now. This page will keep trying.`;
}
