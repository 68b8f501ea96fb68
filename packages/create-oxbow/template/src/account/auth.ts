/** The client for the accounts in server/accounts.ts. */

/** The client loads on demand, because a user who is signed in rarely needs it. */
async function loadClient() {
  const { createAuthClient } = await import('better-auth/client');
  return createAuthClient();
}
type Client = Awaited<ReturnType<typeof loadClient>>;

/** The user must first open the link that the server has emailed to them. */
export class UnverifiedError extends Error {}

interface Answer<Data> {
  data: Data | null;
  error: { code?: string; message?: string; status: number } | null;
}

const LINK_IS_OLD = 'This link was used already or has expired. Go to sign-in for a new one.';
const MESSAGES: Record<string, string> = {
  INVALID_TOKEN: LINK_IS_OLD,
  TOKEN_EXPIRED: LINK_IS_OLD,
};

/** Calls the client and returns its data, or throws an error with a message for the user. */
export async function callAuth<Data>(call: (auth: Client) => Promise<Answer<Data>>): Promise<Data> {
  const { data, error } = await loadClient()
    .then(call)
    .catch((cause: unknown) => {
      throw new Error('The server cannot be reached.', { cause });
    });
  if (data !== null) return data;
  if (error?.code === 'EMAIL_NOT_VERIFIED') throw new UnverifiedError();
  const message = MESSAGES[error?.code ?? ''] ?? error?.message;
  throw new Error(message || 'Something went wrong on the server. Try again later.');
}
