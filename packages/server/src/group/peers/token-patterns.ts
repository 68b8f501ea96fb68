/**
 * Chooses the entries of a token that are certified in advance, for the spaces that a device first
 * opens during an outage. An entry with `ask` cannot be among them, because rows decide about it.
 */
import { limits, type CertifiedPattern } from '@oxbow/sdk/internal';
import type { Claims } from '../../clients/outputs.js';

type Entry = Omit<CertifiedPattern, 'signature'>;

/** Each costs a signature for every connection. So patterns come first, then single names. */
export function entriesToCertify({ spaces }: Claims): readonly Entry[] {
  const patterns: Entry[] = [];
  const names: Entry[] = [];
  for (const [pattern, given] of Object.entries(spaces)) {
    const right = given === 'all' ? 'rw' : given;
    if ((right !== 'r' && right !== 'rw') || pattern.length > limits.spaceCharsMax) continue;
    (pattern.endsWith('*') ? patterns : names).push({ pattern, right });
  }
  return [...patterns, ...names].slice(0, limits.certifiedPatternsMax);
}
