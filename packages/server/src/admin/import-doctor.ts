/** Tells operators which spaces an unfinished import keeps closed. */
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError } from '@oxbow/sdk/internal';
import type { SpaceFigures } from '../backup/space-figures.js';
import type { Finding } from './finding.js';

const NAMED_MAX = 5;
/** A locked table or a silent node must not keep the other findings from the operator. */
const PATIENCE_MS = 4_000;

export const importingAmong = (spaces: readonly SpaceFigures[]): string[] =>
  spaces.filter(({ isImporting }) => isImporting).map(({ space }) => space);

export function importingText(spaces: readonly string[]): string {
  const names = spaces.slice(0, NAMED_MAX).map((space) => `'${space}'`).join(', ');
  const more = spaces.length > NAMED_MAX ? ` and ${spaces.length - NAMED_MAX} more` : '';
  return `An import that has not ended keeps ${names}${more} closed. If it was stopped, run \`oxbow space import\` ` +
    'again, or give it up with `oxbow space abandon-imports`.';
}

export async function importFindings(
  list: () => Promise<readonly SpaceFigures[]>,
): Promise<Finding[]> {
  try {
    const spaces = await Promise.race([list(), sleep(PATIENCE_MS, undefined, { ref: false })]);
    if (spaces === undefined) return [unknown('It takes too long, but `oxbow space list` names them too.')];
    const closed = importingAmong(spaces);
    if (closed.length === 0) return [];
    return [{ level: 'warning', code: 'space-importing', message: importingText(closed) }];
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return [unknown(error.message)];
  }
}

const unknown = (why: string): Finding =>
  ({ level: 'warning', code: 'imports-unknown', message: `Cannot look for unfinished imports. ${why}` });
