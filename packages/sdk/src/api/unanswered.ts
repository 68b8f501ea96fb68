/** Says why the server has not answered a call in time, and what helps. */
import { OxbowError, type SpaceId } from '../protocol/index.js';
import type { SpaceFacts } from '../replica/health.js';
import { lacksRight } from '../replica/primitives/stall.js';

/** The health of a space that the call has waited for. */
export type AwaitedSpace = Pick<SpaceFacts, 'stalled' | 'links'> & { readonly space: SpaceId };

/** The error of a read. It has the code `forbidden` if the user lacks a right. */
export function unread(spaces: readonly AwaitedSpace[], timeoutMs: number): OxbowError {
  return missingRight(spaces) ?? new OxbowError(
    'read-unavailable', `No server has answered the read within ${timeoutMs} ms. ${whyUnanswered(spaces)}`,
  );
}

export function missingRight(
  spaces: readonly Pick<AwaitedSpace, 'space' | 'stalled'>[],
): OxbowError | undefined {
  const refused = spaces.find(({ stalled }) => lacksRight(stalled));
  if (refused?.stalled?.code === 'access-ended') {
    return new OxbowError('access-ended', refused.stalled.message);
  }
  return refused && new OxbowError(
    'forbidden', `You have no right to read '${refused.space}'. Get a token with the right 'r' to it.`,
  );
}

export function whyUnanswered(spaces: readonly AwaitedSpace[]): string {
  const links = spaces[0]?.links ?? [];
  if (links.some(({ state }) => state === 'live')) {
    const { space, stalled } = spaces.find((one) => one.stalled) ?? {};
    return stalled ? `'${space}' is stalled (${stalled.code}): ${stalled.message}` : 'Wait longer.';
  }
  const { code, reason } = links.find((link) => link.reason !== undefined) ?? {};
  if (code !== undefined) return `The server refuses this client (${code}): ${reason}`;
  return `There is no connection${reason === undefined ? '' : ` (${reason})`}. Go online.`;
}
