/**
 * Connects with a replica that stays at a fixed address, such as a computer in the office. Nobody
 * has to introduce the two.
 *
 * WebRTC needs a description from both sides. That of the replica at the fixed address never
 * changes, so all members get it in advance. That of the caller arrives with the first packet: the
 * packet contains the receiver's ICE name, which the caller may choose. So the caller describes
 * itself in that name:
 *
 * | chars | part |
 * | --- | --- |
 * | 32 | proof that the caller knows the password of the address |
 * | 43 | the fingerprint of the caller's certificate |
 * | the rest | the caller's ICE password |
 *
 * The server tells the password only to members, so strangers are not answered. Others in the
 * network can read the packet, but without the key of the caller's certificate it is useless.
 */
import { credentialsOf, descriptionOf, type Credentials, type Description } from './invitation.js';

/** The first packet of a caller. */
export interface Call {
  /** The ICE name that the caller has chosen for the receiver. */
  readonly called: string;
  /** The ICE name of the caller. */
  readonly caller: string;
  /** From where the packet came: `host!port`. */
  readonly from: string;
}

const PROOF_CHARS = 32;
const FINGERPRINT_CHARS = 43;

/** The text that members get. `addresses`: an IP address or a name, with its port: `host!port`. */
export const addressText = (
  { password, fingerprint }: Omit<Credentials, 'name'>, addresses: readonly string[],
): string => [password, fingerprint, ...addresses].join(' ');

/** The password in the text of `addressText`. */
export const passwordOf = (address: string): string => address.split(' ', 1)[0] ?? '';

/** What a caller says about itself. `sdp`: its own description. */
export function aboutCaller(sdp: string): string {
  const own = credentialsOf(sdp);
  return own === undefined ? '' : toIce(own.fingerprint) + own.password;
}

/**
 * For the caller: the description of the replica at the address. `proof`: 32 hex digits. Errors:
 * `invitation-invalid`.
 */
export function answerAt(address: string, proof: string, about: string): Description {
  const [password, ...rest] = address.split(' ');
  return descriptionOf(['a', proof + about, password, ...rest].join(' '), 'answer');
}

/** For the replica at the address: the parts of the name that the caller has chosen. */
export const partsOf = ({ called }: Call): { readonly proof: string; readonly about: string } =>
  ({ proof: called.slice(0, PROOF_CHARS), about: called.slice(PROOF_CHARS) });

/**
 * For the replica at the address: the description of the caller. The proof must have been checked.
 * Errors: `invitation-invalid`.
 */
export function offerOf(call: Call): Description {
  const { about } = partsOf(call);
  const fingerprint = fromIce(about.slice(0, FINGERPRINT_CHARS));
  const password = about.slice(FINGERPRINT_CHARS);
  return descriptionOf(['o', call.caller, password, fingerprint, call.from].join(' '), 'offer');
}

// ICE names have the chars of base64, and invitations those of base64url.
const toIce = (text: string): string => text.replaceAll('-', '+').replaceAll('_', '/');
const fromIce = (text: string): string => text.replaceAll('+', '-').replaceAll('/', '_');
