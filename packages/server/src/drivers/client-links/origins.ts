/**
 * Decides which web pages may connect. A browser lets any page open a WebSocket to any address,
 * even on this machine, and only reports the page's origin. Normally the token protects the user's
 * data. With `devAuth` anybody can make a token, so the origin must decide.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { isIP } from 'node:net';
import { OxbowError } from '@oxbow/sdk/internal';

/** `near` allows pages from this machine, and pages that have the same IP address as the server. */
export type Origins = readonly string[] | 'near';

const LOOPBACK = /^(.+\.)?localhost$|^127\.[\d.]+$|^\[::1\]$/;

/**
 * Returns the origin in the form that browsers send. An address that was copied from the address
 * bar also has a path. Errors: `config-invalid`.
 */
export function mustBeOrigin(text: string): string {
  // Browsers send `null` for pages without an origin: files and sandboxed frames.
  if (text === 'null') return text;
  const { protocol, host } = URL.canParse(text) ? new URL(text) : { protocol: '', host: '' };
  // `URL.origin` does not work for `capacitor://localhost`.
  if (host !== '') return `${protocol}//${host}`;
  const message = `'${text}' is not an origin of web pages. Give one like https://calendar.example.`;
  throw new OxbowError('config-invalid', message);
}

export function mayConnect(origins: Origins, { origin, host }: IncomingHttpHeaders): boolean {
  // Programs other than browsers send no origin.
  if (origin === undefined) return true;
  if (origins !== 'near') return origins.includes(origin);
  const name = hostOf(origin);
  // Accept an IP address, but no host name: its owner can let it point to this machine.
  const isAddress = isIP(name.replace(/^\[|\]$/g, '')) !== 0;
  return LOOPBACK.test(name) || (isAddress && name === hostOf(`http://${host}`));
}

/** The host name in a URL. Empty for the origin `null`. */
const hostOf = (url: string): string => (URL.canParse(url) ? new URL(url).hostname : '');
