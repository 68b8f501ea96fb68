/**
 * Narrows the right `w`. With workspaces, every token has it for all homes, and it would let any
 * mutation or query that takes the name of a space read a stranger's rows. The app says where it
 * counts, and not the token, because tokens and certificates that were issued earlier stay valid.
 */
import type { AppDefinition, MutationDefinition, SpaceId } from '@oxbow/sdk/internal';
import type { Right } from './right.js';

type Limit = NonNullable<MutationDefinition['allowsWriteOnly']>;

const limitsByApp = new WeakMap<AppDefinition, readonly Limit[]>();

function limitsOf(app: AppDefinition): readonly Limit[] {
  const known = limitsByApp.get(app);
  if (known !== undefined) return known;
  const all = [...app.definitions.values()].flatMap(({ allowsWriteOnly }) => allowsWriteOnly ?? []);
  const limits = [...new Set(all)];
  limitsByApp.set(app, limits);
  return limits;
}

/** Returns what is left of `right` for this mutation or, without one, for a named query. */
export function narrowed(
  right: Right, app: AppDefinition, space: SpaceId, mutation?: string,
): Right {
  if (right !== 'w') return right;
  const isOwn = mutation !== undefined
    && app.definitions.get(mutation)?.allowsWriteOnly !== undefined;
  return isOwn || limitsOf(app).every((allows) => allows(space, mutation)) ? right : 'none';
}
