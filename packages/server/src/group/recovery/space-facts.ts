/** Reads from a space what `decideTurn` needs to know about it. */
import {
  ALL, isCoordination, JOBS_LOCK, PRIMARY, wasCommitted, type AppDefinition, type FormerPlace,
  type SpaceId,
} from '@oxbow/sdk/internal';
import type { SpaceActor } from '../../space/actor.js';
import type { Author } from '../../space/ledger/author.js';
import { Inquiry, type AccessRule } from '../../space/running/access-rule.js';
import { either, includesWrite } from '../../space/running/right.js';
import type { TurnQuestion } from '../../transactions/message.js';
import type { SpaceDirectory } from '../spaces/space-directory.js';
import type { InSpace } from './turn-rules.js';

/**
 * Decides by the id of the preceding update where its number `csn` misleads. An author who never
 * heard of their commit brings it back without a number, and a server that went on with old data
 * has given the number to another commit. Undefined: the number decides.
 */
export function isPriorBack(actor: SpaceActor, was: FormerPlace, csn: number): boolean | undefined {
  const { history, prior } = was;
  const { recovered } = actor;
  if (prior === undefined || recovered === undefined) return undefined;
  const isHere = [prior.id, prior.formerly].some((id) => id && actor.standingOf(id));
  if (wasCommitted(was) && csn <= recovered.restoredCsn) return isHere;
  return isHere && recovered.has({ history, csn: prior.after }) ? true : undefined;
}

/** What the leader of a space needs to know to find the author's right. */
export function rightsOf(
  { rightTo }: Author, space: SpaceId,
): Pick<TurnQuestion, 'given' | 'users'> {
  const users: string[] = [];
  const given = rightTo?.(space, (user) => {
    users.push(user);
    return 'none';
  });
  return { given: given ?? 'none', users };
}

/** Returns `missing` if the space with the members must be opened first. */
export function rightFor(
  question: TurnQuestion, rule: AccessRule | undefined, spaces: SpaceDirectory,
): InSpace['right'] | { readonly missing: SpaceId } {
  const { space, home, users, mutation, writes, awaitsRight } = question;
  let right = question.given;
  if (rule !== undefined && users.length > 0) {
    const inquiry = new Inquiry(rule, (other) =>
      (spaces.isServed(other) ? spaces.actor(other)?.rows : undefined));
    right = users.map((user) => inquiry.ask(user, space, space === home ? undefined : mutation))
      .reduce(either, right);
    if (inquiry.failure !== undefined) rule.report(inquiry.failure);
    if (inquiry.missing !== undefined) return { missing: inquiry.missing };
  }
  if (writes ? includesWrite(right) : right !== 'none') return 'granted';
  return writes && awaitsRight ? 'awaited' : 'denied';
}

export function guessIn(
  actor: SpaceActor, { home, isGuess }: TurnQuestion, app: AppDefinition,
): InSpace['guessesIn'] {
  if (actor.space === home || isGuess !== true) return undefined;
  if (actor.isMirrored) return 'mirrored';
  return isJobQueue(actor, app) ? 'job-queue' : undefined;
}

/**
 * Jobs have no order, and the commits of their worker never return. All customers may share such a
 * space, so waiting there would let one lost phone hold up everybody.
 */
function isJobQueue({ rows }: SpaceActor, { shapes }: AppDefinition): boolean {
  const scan = (table: string) => rows.scan(table, PRIMARY, ALL, false);
  const used = [...shapes.keys()].filter((table) => scan(table).take() !== undefined);
  if (!used.every(isCoordination)) return false;
  return used.includes('oxbowJob') || (used.includes('oxbowTicket')
    && [...scan('oxbowTicket')].some(({ row }) => row['name'] === JOBS_LOCK));
}
