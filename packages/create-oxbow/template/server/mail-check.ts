/**
 * Tells users that no email will come while the mail server is down or refuses our password. We
 * ask the mail server itself, because the fate of an email would reveal who has an account.
 */
import type { BetterAuthPlugin } from 'better-auth';
import { APIError, createAuthMiddleware, isAPIError } from 'better-auth/api';

const PATHS_THAT_MAIL = ['/sign-up/email', '/request-password-reset'];

export function mailCheck(verifyMailServer?: () => Promise<unknown>) {
  const handler = createAuthMiddleware(async () => {
    await verifyMailServer?.().catch((error: Error) => {
      console.error(`No email can be sent. Check SMTP_URL and the mail server: ${error.message}`);
      const message = 'We cannot send you an email at the moment. Try again later.';
      throw new APIError('SERVICE_UNAVAILABLE', { message });
    });
  });

  return {
    id: 'mail-check',
    hooks: {
      before: [
        {
          // The server's own calls have no request. A second check would make them take longer.
          matcher: ({ request, path = '' }) => Boolean(request) && PATHS_THAT_MAIL.includes(path),
          handler,
        },
      ],
      // Signing in sends an email only to a user who has not confirmed their address yet.
      after: [
        {
          matcher: ({ context: { returned } }) =>
            isAPIError(returned) && returned.body?.code === 'EMAIL_NOT_VERIFIED',
          handler,
        },
      ],
    },
  } satisfies BetterAuthPlugin;
}
