/**
 * Reads the settings of the production server from environment variables (production.md). It
 * reports all that are missing or wrong at once, each with its cure.
 */
import { CALLBACK_PATH } from '../addresses.js';
import { isPublic } from './issuers.js';

export const SETTING_NAMES = [
  'ORIGIN', 'OIDC_ISSUER', 'OIDC_CLIENT_ID', 'OIDC_CLIENT_SECRET', 'ALLOWED', 'ADMINS',
  'CALENDAR_NAME', 'DATA', 'HOST', 'PORT', 'ADMIN_TOKEN', 'ADMIN_PORT', 'BACKUPS', 'BACKUPS_KEPT',
  'OIDC_TRUST_EMAIL', 'KEEP_MONTHS',
] as const;

type SettingName = (typeof SETTING_NAMES)[number];

export type Environment = Readonly<Record<string, string | undefined>>;

export interface Settings {
  readonly name: string;
  readonly origin: URL;
  readonly issuer: URL;
  readonly clientId: string;
  readonly clientSecret: string;
  /** True if the operator vouches for addresses that the provider doesn't call verified. */
  readonly trustsEmail: boolean;
  /** Addresses, and domains in the form `@example.com`. */
  readonly allowed: readonly string[];
  readonly admins: readonly string[];
  /** Undefined if bookings are kept for ever. */
  readonly keepMonths: number | undefined;
  readonly data: string;
  readonly host: string;
  readonly port: number;
  readonly adminToken: string | undefined;
  readonly adminPort: number;
}

/** Only ASCII letters change, because `toLowerCase` would turn a Kelvin sign into a plain `k`. */
export const normalAddress = (address: string): string =>
  address.replace(/[A-Z]/g, (letter) => letter.toLowerCase());

const ADDRESS = /^[^@\s]+@[^@\s]+$/;
const ENTRY = /^[^@\s*<>"']*@[^@\s*<>"']+$/;

/**
 * Anybody who has once had mail at a domain can keep a private Google account with that address.
 * So if the provider names the account's `organisation`, that must be an allowed domain too.
 */
export function mayEnter(
  { allowed, admins }: Settings, address: string, organisation?: string,
): boolean {
  if (!ADDRESS.test(address)) return false;
  if (admins.includes(address) || allowed.includes(address)) return true;
  const domain = address.slice(address.indexOf('@'));
  const isManaged = organisation === undefined || allowed.includes(`@${organisation}`);
  return isManaged && allowed.includes(domain);
}

const isLoopback = ({ hostname }: URL): boolean =>
  ['localhost', '127.0.0.1', '[::1]'].includes(hostname);

/** Without TLS, anybody on the way could read the tokens. */
function safeUrl(text: string): URL | undefined {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  return url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback(url))
    ? url : undefined;
}

function originIn(text: string): URL | undefined {
  const url = safeUrl(text);
  return url !== undefined && url.href === `${url.origin}/` ? url : undefined;
}

function listIn(text: string, isValid: (entry: string) => boolean): string[] | undefined {
  const entries = text.split(/[\s,;]+/).filter((entry) => entry !== '').map(normalAddress);
  return entries.length > 0 && entries.every(isValid) ? entries : undefined;
}

const answerIn = (text: string): boolean | undefined =>
  (text === 'yes' || text === 'no' ? text === 'yes' : undefined);

const monthsIn = (text: string): number | undefined =>
  (/^[1-9]\d{0,2}$/.test(text) ? Number(text) : undefined);

const portIn = (text: string): number | undefined =>
  (/^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535 ? Number(text) : undefined);

/** Throws an error that lists every problem. */
export function settingsOf(env: Environment): Settings {
  const problems: string[] = [];
  const given = (name: SettingName): string | undefined => env[name]?.trim() || undefined;
  function read<T>(name: SettingName, parse: (text: string) => T | undefined, cure: string) {
    const text = given(name);
    const value = text === undefined ? undefined : parse(text);
    const fault = text === undefined ? 'is not set' : `cannot be "${text}"`;
    if (value === undefined) problems.push(`${name} ${fault}. ${cure}`);
    return value;
  }

  const origin = read('ORIGIN', originIn,
    'Set it to the https address at which people open the calendar, without a path, such as https://rooms.example.com.');
  const issuer = read('OIDC_ISSUER', safeUrl,
    'Set it to the https issuer URL of your OpenID Connect provider.');
  const clientId = read('OIDC_CLIENT_ID', String,
    `Register a web application at your provider, with the redirect URI ${origin?.origin ?? 'ORIGIN'}${CALLBACK_PATH}, and set it to the client ID.`);
  const clientSecret = read('OIDC_CLIENT_SECRET', String,
    'Set it to the client secret that your provider gave you with the client ID.');
  const trustsEmail = given('OIDC_TRUST_EMAIL') !== undefined
    && read('OIDC_TRUST_EMAIL', answerIn, 'Set it to yes or no.') === true;
  if (trustsEmail && issuer !== undefined && isPublic(issuer))
    problems.push(`OIDC_TRUST_EMAIL cannot be "yes". Anybody can make an account at ${issuer.href} and give it one of your addresses, so remove the setting.`);
  const allowed = read('ALLOWED', (text) => listIn(text, (entry) => ENTRY.test(entry)),
    'List the domains and addresses that may enter, such as @example.com,guest@example.org.');
  const admins = read('ADMINS', (text) => listIn(text, (one) => ENTRY.test(one) && ADDRESS.test(one)),
    'List the addresses of the first administrators, such as ann@example.com.');
  const keepMonths = given('KEEP_MONTHS') === undefined ? undefined
    : read('KEEP_MONTHS', monthsIn, 'Set it to a number from 1 to 999, or remove it to keep all bookings.');
  const readPort = (name: SettingName, usual: number): number | undefined =>
    (given(name) === undefined ? usual : read(name, portIn, 'Set it to a number from 1 to 65535.'));
  const port = readPort('PORT', 3000);
  const adminPort = readPort('ADMIN_PORT', 8787);

  const hasProvider = issuer && clientId && clientSecret;
  if (problems.length > 0 || !origin || !hasProvider || !allowed || !admins || !port || !adminPort)
    throw new Error(`Correct these settings in .env or in the environment:\n  ${problems.join('\n  ')}`);
  return {
    name: given('CALENDAR_NAME') ?? origin.hostname,
    origin, issuer, clientId, clientSecret, trustsEmail, allowed, admins, port, adminPort,
    keepMonths,
    data: given('DATA') ?? '.data',
    host: given('HOST') ?? 'localhost',
    adminToken: given('ADMIN_TOKEN'),
  };
}
