/** The rejections of an update that needs another one (model/run/needs.ts). */
import type { Outcome } from './update.js';

export const NEEDS_CODES = {
  reject: 'dependency-refused', review: 'dependency-review', unknown: 'dependency-unknown',
  changed: 'undo-outdated',
} as const;

/** True for such a rejection, whose detail is only the ID of the needed update. */
export function namesNeeded(outcome: Outcome): boolean {
  if (outcome.kind !== 'rejected') return false;
  const { code, detail } = outcome;
  return Object.values<string>(NEEDS_CODES).includes(code)
    && Object.keys(detail ?? {}).sort().join() === 'replica,seq';
}
