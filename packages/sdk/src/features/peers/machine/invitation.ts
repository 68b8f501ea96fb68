/**
 * An invitation is the description of a WebRTC connection as a short text that fits into a small QR
 * code. A whole description has about 600 characters. Most of them are the same for every data
 * channel, and `descriptionOf` adds them again.
 *
 * The text has these parts, with spaces between them: `o` (offer) or `a` (answer), ICE name, ICE
 * password, the SHA-256 fingerprint of the DTLS certificate, and one `host!port` for each address.
 * `~` and 22 characters stand for a name like `<uuid>.local`, with which browsers hide an address.
 */
import { base64urlnopad, hex } from '@scure/base';
import { bytesIn } from '../../../protocol/data/encodings.js';
import { OxbowError } from '../../../protocol/index.js';

export interface Description {
  readonly type: 'offer' | 'answer';
  readonly sdp: string;
}

/** The addresses of one device, with room for several networks. */
const ADDRESSES_MAX = 16;
const NAME = /^[A-Za-z0-9+/]{4,256}$/;
const PASSWORD = /^[A-Za-z0-9+/]{22,256}$/;
const HOST = /^[A-Za-z0-9.:-]{1,64}$/;
const HIDDEN = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\.local$/;

/**
 * Undefined: the description has no address, so nobody can connect to it. `description`: after all
 * addresses were gathered.
 */
export function invitationOf({ type, sdp }: Description): string | undefined {
  const credentials = credentialsOf(sdp);
  const found = sdp.matchAll(/^a=candidate:\S+ 1 udp \d+ (\S+) (\d+) typ (?:host|srflx|relay)/gim);
  const addresses = Array.from(found, ([, host = '', port = '']) => `${shortHost(host)}!${port}`);
  if (credentials === undefined || addresses.length === 0) return undefined;
  const { name, password, fingerprint } = credentials;
  const kind = type === 'offer' ? 'o' : 'a';
  return [kind, name, password, fingerprint, ...addresses.slice(0, ADDRESSES_MAX)].join(' ');
}

/** Whether an invitation or an answer has an mDNS name in place of the device's local address. */
export const hidesAddress = (text: string): boolean => /\s~[\w-]{22}!\d/.test(text);

/** One real address is enough, because its owner learns the other one from the first packet. */
export const HIDDEN_ADVICE = 'Both browsers hide their addresses behind mDNS names, which work only within one network, and not on Wi-Fi that blocks multicast. Allow this page to use the camera, which reveals its address, and try again with a new invitation.';

/** The parts of a description that say who sends the packets. */
export interface Credentials {
  /** The ICE name. */
  readonly name: string;
  /** The ICE password. */
  readonly password: string;
  /** That of the DTLS certificate, as in an invitation. */
  readonly fingerprint: string;
}

export function credentialsOf(sdp: string): Credentials | undefined {
  const fingerprint = fingerprintOf(sdp);
  const [, name] = /^a=ice-ufrag:(\S+)/m.exec(sdp) ?? [];
  const [, password] = /^a=ice-pwd:(\S+)/m.exec(sdp) ?? [];
  if (fingerprint === undefined || name === undefined || password === undefined) return undefined;
  return { name, password, fingerprint: base64Of(fingerprint.replaceAll(':', '')) };
}

/**
 * What `setRemoteDescription` takes. The text may come from anybody, so nothing of it is used
 * unchecked. Errors: `invitation-invalid`.
 */
export function descriptionOf(invitation: string, type: Description['type']): Description {
  const [kind, name = '', password = '', bytes = '', ...addresses] = invitation.trim().split(/\s+/);
  const fingerprint = hexOf(bytes);
  const isWhole = NAME.test(name) && PASSWORD.test(password) && fingerprint?.length === 64
    && addresses.length > 0 && addresses.length <= ADDRESSES_MAX;
  if (kind !== (type === 'offer' ? 'o' : 'a') || !isWhole) throw invalid(type);
  const candidates = addresses.map((address, i) => {
    const [short = '', port = ''] = address.split('!');
    const host = longHost(short);
    const isPort = /^[1-9]\d{0,4}$/.test(port) && Number(port) <= 65_535;
    if (host === undefined || !isPort) throw invalid(type);
    return `a=candidate:${i + 1} 1 udp ${2_113_937_151 - i} ${host} ${port} typ host`;
  });
  const pairs = fingerprint.toUpperCase().match(/../g) ?? [];
  const sdp = [
    'v=0', 'o=- 1 2 IN IP4 127.0.0.1', 's=-', 't=0 0', 'a=group:BUNDLE 0',
    'm=application 9 UDP/DTLS/SCTP webrtc-datachannel', 'c=IN IP4 0.0.0.0', ...candidates,
    `a=ice-ufrag:${name}`, `a=ice-pwd:${password}`, `a=fingerprint:sha-256 ${pairs.join(':')}`,
    `a=setup:${type === 'offer' ? 'actpass' : 'active'}`, 'a=mid:0', 'a=sctp-port:5000',
    'a=max-message-size:262144', '',
  ].join('\r\n');
  return { type, sdp };
}

/** The fingerprint of the DTLS certificate in a description. */
export const fingerprintOf = (sdp: string): string | undefined =>
  /^a=fingerprint:sha-256 ([0-9A-F:]{95})\r?$/im.exec(sdp)?.[1]?.toUpperCase();

const shortHost = (host: string): string =>
  (HIDDEN.test(host) ? `~${base64Of(host.slice(0, -'.local'.length).replaceAll('-', ''))}` : host);

function longHost(text: string): string | undefined {
  if (!text.startsWith('~')) return HOST.test(text) ? text : undefined;
  const digits = hexOf(text.slice(1));
  if (digits?.length !== 32) return undefined;
  return `${digits.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5')}.local`;
}

const base64Of = (digits: string): string => base64urlnopad.encode(hex.decode(digits));

/** Undefined: the text is not base64url. */
function hexOf(text: string): string | undefined {
  const bytes = bytesIn(base64urlnopad, text);
  return bytes && hex.encode(bytes);
}

const invalid = (type: Description['type']): OxbowError => new OxbowError(
  'invitation-invalid',
  type === 'offer'
    ? 'This text is no invitation. Scan or paste the text that the other device shows.'
    : 'This text is no answer to an invitation. Scan or paste the text that the invited device shows.',
);
