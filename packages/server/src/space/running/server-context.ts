/** What the app's `server` rules learn about an update, besides its arguments and the rows. */
import { exactJson, freezeValue, type ServerContext } from '@oxbow/sdk/internal';

/** Reads the monotonic clock. */
export type Uptime = () => ServerContext['uptime'];

/**
 * `payload` is parsed when a rule first asks for the claims. So other rules do not pay for it, and
 * claims that are nested too deeply fail that rule instead of the server.
 */
export function serverContext(
  { space, serverNow, isBackend, uptime, history, recovered }: Omit<ServerContext, 'claims'>,
  payload: string | undefined,
): ServerContext {
  let claims: ServerContext['claims'];
  return {
    space, serverNow, isBackend, uptime, history, ...(recovered && { recovered }),
    get claims() {
      return (claims ??= claimsOf(payload));
    },
  };
}

/** The same for the rule of a query. */
export const claimsIn = (payload: string | undefined): Pick<ServerContext, 'claims'> => ({
  get claims() {
    return claimsOf(payload);
  },
});

function claimsOf(payload: string | undefined): ServerContext['claims'] {
  if (payload === undefined) return undefined;
  // reason: the verifier has made this text from an object.
  return freezeValue(exactJson(payload) as Record<string, unknown>);
}
