/**
 * Gives a new account the ID of the guest who signs up, so that none of their work has to move.
 * The ID is the hash of a secret that only the guest's browser knows, as in src/guest/start.ts.
 */
import { hash } from 'node:crypto';
import type { BetterAuthOptions } from 'better-auth';
import { createAuthMiddleware } from 'better-auth/api';
import { wasDeleted } from './lost-accounts.ts';

const NEVER = new Date('9999-01-01');

function guestIdOf(headers: Headers | undefined): string | undefined {
  const secret = headers?.get('x-guest-secret');
  return secret ? hash('sha256', secret).slice(0, 32) : undefined;
}

export const guestHooks = {
  databaseHooks: {
    user: {
      create: {
        async before(user, request) {
          const id = guestIdOf(request?.headers);
          if (!request || id === undefined) return;
          const { internalAdapter } = request.context;
          // The account then gets a random ID, and the page copies the guest's work into it.
          if (await internalAdapter.findUserById(id)) return;
          if (await internalAdapter.findVerificationValue(`guest:${id}`)) return;
          if (await wasDeleted(internalAdapter, id)) return;
          return { data: { ...user, id } };
        },
      },
    },
  },
  hooks: {
    after: createAuthMiddleware(async ({ path, headers, context }) => {
      const id = guestIdOf(headers);
      if (path !== '/sign-up/email' || id === undefined || context.returned instanceof Error) {
        return undefined;
      }
      // A secret works only once, so that nobody can take over the ID of a deleted account.
      const identifier = `guest:${id}`;
      await context.internalAdapter.createVerificationValue({
        identifier,
        value: '',
        expiresAt: NEVER,
      });
      // The ID in the answer would reveal whether the address had an account already.
      return context.newSession ? undefined : { token: null, user: null };
    }),
  },
} satisfies BetterAuthOptions;
