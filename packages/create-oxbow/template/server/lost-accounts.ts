/**
 * Lets a user create their account again, with its old ID, after a restore has lost it. Their
 * device can then send its work. At each sign-in, the device gets a proof of its ID and address,
 * which the server signs with its secret. Because the backup has that secret, the restored server
 * can check the proof without knowing the account.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import { APIError, type AuthContext, type BetterAuthPlugin } from 'better-auth';
import { createAuthMiddleware } from 'better-auth/api';

type Adapter = AuthContext['internalAdapter'];

const HEADER = 'x-account-proof';
const NEVER = new Date('9999-01-01');

function proofOf({ id, email }: { id: string; email: string }, secret: string): string {
  const claim = JSON.stringify(['account-proof', id, email]);
  return `${id}.${createHmac('sha256', secret).update(claim).digest('hex')}`;
}

function isSame(one: string, other: string): boolean {
  const a = Buffer.from(one);
  const b = Buffer.from(other);
  return a.length === b.length && timingSafeEqual(a, b);
}

/** The server keeps only the ID of a deleted account, so that no proof can revive it. */
export async function recordDeletion(adapter: Adapter, id: string): Promise<void> {
  await adapter.createVerificationValue({
    identifier: `deleted:${id}`,
    value: '',
    expiresAt: NEVER,
  });
}

export async function wasDeleted(adapter: Adapter, id: string): Promise<boolean> {
  return Boolean(await adapter.findVerificationValue(`deleted:${id}`));
}

/** Returns the ID that a sign-up with this proof gets, or throws a message for the user. */
async function provenId(proof: string, email: string, context: AuthContext): Promise<string> {
  const refusal = (message: string) => new APIError('BAD_REQUEST', { message });
  const id = proof.slice(0, proof.lastIndexOf('.'));
  if (!isSame(proof, proofOf({ id, email }, context.secret))) {
    throw refusal(
      'The server cannot confirm that this account was yours. It may not have been restored yet, so keep your data and try again later.',
    );
  }
  if (await wasDeleted(context.internalAdapter, id)) throw refusal('This account was deleted.');
  if (await context.internalAdapter.findUserById(id)) throw refusal('This account exists.');
  return id;
}

export const lostAccounts = {
  id: 'lost-accounts',
  init: () => ({
    options: {
      databaseHooks: {
        user: {
          create: {
            async before(user, request) {
              const proof = request?.headers?.get(HEADER);
              if (!request || !proof) return;
              return { data: { id: await provenId(proof, user.email, request.context) } };
            },
          },
        },
      },
    },
  }),
  hooks: {
    after: [
      {
        matcher: () => true,
        handler: createAuthMiddleware(async ({ context, setHeader }) => {
          const user = context.newSession?.user;
          if (user) setHeader(HEADER, proofOf(user, context.secret));
        }),
      },
    ],
  },
} satisfies BetterAuthPlugin;
