/**
 * What the calendar knows about particular providers. Discovery doesn't say whether anybody can
 * make an account at a provider, so the well-known ones are listed here.
 */

export const isGoogle = ({ hostname }: URL): boolean => hostname === 'accounts.google.com';

/** Each entry includes its subdomains. */
const PUBLIC_DOMAINS = [
  'accounts.google.com', 'appleid.apple.com', 'b2clogin.com', 'ciamlogin.com', 'codeberg.org',
  'discord.com', 'facebook.com', 'github.com', 'gitlab.com', 'huggingface.co', 'linkedin.com',
  'live.com', 'login.salesforce.com', 'orcid.org', 'paypal.com', 'slack.com', 'twitch.tv',
  'yahoo.com',
];

const ENTRA_DOMAINS = [
  'microsoftonline.com', 'microsoftonline.us', 'microsoftonline.cn', 'microsoft.com', 'windows.net',
];
const ENTRA_TENANT = /^\/([0-9a-f-]{36})(?:\/|$)/;
const PERSONAL_MICROSOFT_ACCOUNTS = '9188040d-6c67-4c5b-b112-36a304b66dad';

/** True if the issuer is known to serve more than one organisation's directory. */
export function isPublic({ hostname, pathname }: URL): boolean {
  const isUnder = (domain: string): boolean => `.${hostname}`.endsWith(`.${domain}`);
  if (!ENTRA_DOMAINS.some(isUnder)) return PUBLIC_DOMAINS.some(isUnder);
  // Names such as `common` and `organizations` stand for every tenant.
  const tenant = ENTRA_TENANT.exec(pathname.toLowerCase())?.[1];
  return tenant === undefined || tenant === PERSONAL_MICROSOFT_ACCOUNTS;
}
