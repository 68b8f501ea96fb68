/** The client for the accounts in server/accounts.ts. */
import type { User } from '../kit/user.ts';

export const PROOF_HEADER = 'x-account-proof';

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

/** Starts a session. If the form has a name, this creates the account, and sends `headers`. */
export async function authenticate(form: FormData, headers: Record<string, string>): Promise<User> {
  const login = { email: String(form.get('email')), password: String(form.get('password')) };
  const name = form.get('name');
  let proof: string | undefined;
  function onSuccess({ response }: { response: Response }) {
    proof = response.headers.get(PROOF_HEADER) ?? undefined;
  }
  const { user, token } =
    name === null
      ? await callAuth((auth) => auth.signIn.email(login, { onSuccess }))
      : await callAuth((auth) =>
          auth.signUp.email({ ...login, name: String(name) }, { headers, onSuccess }),
        );
  if (token === null) throw new UnverifiedError();
  return { id: user.id, name: user.name, email: user.email, proof };
}
