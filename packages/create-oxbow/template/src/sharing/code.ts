/** The code in a link is `WORKSPACE.SECRET`. Everybody sees the rows, so they have only a hash. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { VISITOR } from './links.ts';

/** A visitor's token is their code with this in front. */
export const TOKEN_PREFIX = 'link:';

export function visitorId(secret: string): string {
  return VISITOR + bytesToHex(sha256(utf8ToBytes(secret)));
}

/** Returns undefined if this is not a whole code. */
export function readCode(code: string) {
  const [, workspace, secret] = /^([\w-]{1,64})\.([\w-]{36})$/.exec(code) ?? [];
  return workspace && secret ? { workspace, visitor: visitorId(secret) } : undefined;
}
