/**
 * Like needs.ts, but for needed updates of other spaces. Only apps with mutations over several
 * spaces load it.
 */
import type { Outcome, Predecessor, Update } from '../../protocol/index.js';
import { refusal, type Standing } from './needs.js';

/** Like `refusalByNeeds`, for other spaces. An update that was overtaken is rejected, too. */
export function refusalByPredecessors(
  { order, needs }: Pick<Update, 'order' | 'needs'>, standingOf: (one: Predecessor) => Standing,
): Outcome | undefined {
  if (order?.isOvertaken === true) return { kind: 'rejected', code: 'overtaken' };
  if (order === undefined || needs === undefined) return undefined;
  for (const one of order.follows) {
    const standing = one.isNeeded === true ? one.standing ?? standingOf(one) : 'stands';
    if (standing !== 'stands') return refusal(needs, standing, one);
  }
  return undefined;
}
