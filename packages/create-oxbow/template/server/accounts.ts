/** User accounts, using better-auth. Its JWT plugin issues the tokens for the sync server. */
import { OxbowError, type Authorize } from '@oxbow/server';
import { APIError, betterAuth, type BetterAuthOptions } from 'better-auth';
import { getMigrations } from 'better-auth/db/migration';
import { jwt } from 'better-auth/plugins/jwt';
import { createLocalJWKSet, jwtVerify } from 'jose';
import { rightsOf } from '../src/app/base.ts';
import { visitorOf } from '../src/sharing/visitor.ts';
import type { AccountStore } from './account-store.ts';
import { guestHooks } from './guests.ts';
import { lostAccounts, recordDeletion } from './lost-accounts.ts';
import { mailCheck } from './mail-check.ts';
import { MAILS, type SendMail } from './mail.ts';

export interface AccountsOptions {
  baseURL: BetterAuthOptions['baseURL'];
  store: AccountStore;
  sendMail: SendMail;
  /** Rejects if the mail server cannot be used. */
  verifyMailServer?: () => Promise<unknown>;
  /** Whether users must confirm their address before they can sign in. */
  verifiesEmail: boolean;
  /** Makes the sync server check the user's open connections again. */
  reauthorize: (user: string) => Promise<void>;
  /** Erases the user's data on the sync server. */
  eraseData: (user: string) => Promise<void>;
}

export type Auth = Awaited<ReturnType<typeof openAccounts>>['auth'];

const TOKENS = { issuer: 'oxbow-app', audience: 'oxbow-app-sync' };
const SESSION_SECONDS = 90 * 24 * 60 * 60;
const TEN_A_MINUTE = { window: 60, max: 10 };

export async function openAccounts(options: AccountsOptions) {
  const { sendMail, reauthorize, eraseData } = options;

  async function eraseOrRefuse(user: string): Promise<void> {
    try {
      await eraseData(user);
    } catch (error) {
      const isLastAdmin = error instanceof OxbowError && error.code === 'last-manager';
      throw isLastAdmin ? new APIError('CONFLICT', { message: error.message }) : error;
    }
  }

  /** Invalidates the user's unused password reset links. */
  async function revokeResetLinks(user: string): Promise<void> {
    await adapter.deleteMany({ model: 'verification', where: [{ field: 'value', value: user }] });
  }

  const config = {
    baseURL: options.baseURL,
    ...options.store,
    ...guestHooks,
    emailAndPassword: {
      enabled: true,
      requireEmailVerification: options.verifiesEmail,
      // The form doesn't reveal that an address already has an account. Instead, its owner gets a
      // password reset email, which also helps if somebody else signed up with that address first.
      onExistingUserSignUp: async ({ user }, request): Promise<void> => {
        const body = { email: user.email };
        await auth.api.requestPasswordReset({ body, headers: request?.headers });
      },
      sendResetPassword: async ({ user, url, token }) =>
        sendMail(user.email, MAILS.resetPassword(new URL(`/#reset=${token}`, url))),
      revokeSessionsOnPasswordReset: true,
      onPasswordReset: async ({ user }): Promise<void> => {
        // The link has proved that the address is the user's.
        await internalAdapter.updateUser(user.id, { emailVerified: true });
        await revokeResetLinks(user.id);
        await reauthorize(user.id);
      },
    },
    emailVerification: {
      sendOnSignIn: true,
      sendVerificationEmail: async ({ user, url, token }) =>
        sendMail(user.email, MAILS.verifyEmail(new URL(`/#verify=${token}`, url))),
    },
    user: {
      deleteUser: {
        enabled: true,
        // The data goes first, so that after a failure the user still exists and can try again.
        beforeDelete: async (user): Promise<void> => {
          await eraseOrRefuse(user.id);
          await recordDeletion(internalAdapter, user.id);
        },
        // Until now the user's other devices could write, so cut them off and erase once more.
        afterDelete: async (user): Promise<void> => {
          await reauthorize(user.id);
          await eraseData(user.id);
          await revokeResetLinks(user.id);
        },
      },
    },
    session: { expiresIn: SESSION_SECONDS },
    rateLimit: {
      enabled: true,
      customRules: { '/sign-*/email': TEN_A_MINUTE, '/delete-user': TEN_A_MINUTE },
    },
    advanced: { cookiePrefix: 'oxbow-app' },
    telemetry: { enabled: false },
    plugins: [
      jwt({ jwt: { ...TOKENS, definePayload: ({ session }) => ({ sid: session.id }) } }),
      lostAccounts,
      mailCheck(options.verifyMailServer),
    ],
  } satisfies BetterAuthOptions;

  const { runMigrations } = await getMigrations(config);
  await runMigrations();
  const auth = betterAuth(config);
  const { adapter, internalAdapter } = await auth.$context;
  // With another secret, the app would look healthy although nobody could get a token.
  await auth.api.signJWT({ body: { payload: {} } }).catch((cause: Error) => {
    const cure = 'The secret must be the one with which the accounts were created.';
    throw new Error(`Tokens cannot be signed. ${cure} (${cause.message})`, { cause });
  });

  /** The sync server calls this for each connection. A token is valid only while its session is. */
  const authorize: Authorize = async (token = '') => {
    const visitor = visitorOf(token);
    if (visitor) return visitor;
    const keys = createLocalJWKSet(await auth.api.getJwks());
    const { payload } = await jwtVerify<{ sid: string }>(token, keys, TOKENS);
    const { sub: user, sid, exp } = payload;
    const session = await adapter.findOne({
      model: 'session',
      where: [{ field: 'id', value: sid }],
    });
    if (!session || !user || !exp) return undefined;
    return { user, spaces: rightsOf(user), expiresAtMs: exp * 1000 };
  };

  return { auth, authorize };
}
