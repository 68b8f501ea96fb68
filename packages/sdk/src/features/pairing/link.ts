/**
 * An invitation or an answer travels as a link to the app, so that a phone's camera app can open
 * it. The code is in the fragment, which browsers don't send to the web server. Released apps make
 * and read these links, so the format must not change.
 */
import { mustKnowOptions } from '../../protocol/data/known-options.js';

const MARK = '#near=';

/** What a link from another device contains. */
export interface PairingLink {
  /** The invitation or the answer. */
  readonly code: string;
  /** The space that the other device has open, if the link names one. */
  readonly space?: string | undefined;
}

/** Returns the URL `page` with the code in its fragment, and the space in its parameter `space`. */
export function pairingLink(page: string, link: PairingLink): string {
  mustKnowOptions('pairingLink', link, { code: true, space: true });
  const { code, space } = link;
  const url = new URL(page);
  url.hash = '';
  if (space !== undefined) url.searchParams.set('space', space);
  // Percent-encoded blanks would make the QR code larger.
  return `${url.href}${MARK}${code.replaceAll(' ', ',')}`;
}

/** Reads a link from {@link pairingLink}. Any other text is returned as a bare code, unchecked. */
export function readPairingLink(text: string): PairingLink {
  const at = text.indexOf(MARK);
  if (at < 0) return { code: text.trim() };
  const [query] = /\?.*/.exec(text.slice(0, at)) ?? [];
  return {
    code: text.slice(at + MARK.length).replaceAll(',', ' ').trim(),
    space: new URLSearchParams(query).get('space') || undefined,
  };
}

/**
 * Returns the code in this page's URL if another device's link has opened the page. It removes the
 * code from the URL, so that a reload doesn't use it again.
 */
export function takePairingCode(): string | undefined {
  const { hash, pathname, search } = location;
  if (!hash.startsWith(MARK)) return undefined;
  history.replaceState(history.state, '', pathname + search);
  return readPairingLink(hash).code;
}
