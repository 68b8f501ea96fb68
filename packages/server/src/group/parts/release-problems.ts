/**
 * Tells the operator that work is stuck or rejected because of a release of the app. The server
 * itself is healthy then, so nothing else would show in the log, in `doctor` or in the metrics.
 */
import type { CommitEntry, SpaceId } from '@oxbow/sdk/internal';
import type { SpaceActor } from '../../space/actor.js';
import type { LeftToSchema } from '../../space/running/left-to-schema.js';
import { hadMigratedRows } from '../../space/running/old-pages.js';
import type { GroupContext } from './config.js';
import { RELEASE_PROBLEMS, type ReleaseProblem } from './damage-list.js';

/** Clients ask again and again, so a problem is logged only when it is new in its space. */
export function noteReleaseProblem(
  { budgets, outputs, turn }: GroupContext, code: ReleaseProblem, space: SpaceId,
  fields: Readonly<Record<string, unknown>> = {},
): void {
  if (!budgets.releases.add({ kind: code, space }, turn.now)) return;
  const message = RELEASE_PROBLEMS[code];
  outputs.log('warn', 'release-problem', { code, space, ...fields, message });
}

/** The fault is in the app's code, so one line stands for all rows of the table in all spaces. */
export function noteLeftToSchema({ budgets, outputs }: GroupContext, left: LeftToSchema): void {
  if (budgets.tablesLeftToSchema.has(left.table)) return;
  budgets.tablesLeftToSchema.add(left.table);
  const message = 'The schema has filled in or changed this field after the `migrate` step. A space that stays closed until a later step will miss that, so let the step write the value itself.';
  outputs.log('warn', 'step-relies-on-schema', { ...left, message });
}

/** Warns if a release has got this update rejected, or if an old page may have done harm. */
export function reviewCommit(
  node: GroupContext, { space, rows }: SpaceActor, { outcome, body, user }: CommitEntry,
): void {
  if (body === undefined) return;
  const { name: mutation, version, app = 1 } = body;
  if (outcome.kind === 'rejected') {
    const { code } = outcome;
    const isOfRelease = code === 'mutation-outdated' || code === 'row-not-migrated';
    if (isOfRelease) noteReleaseProblem(node, code, space, { user, mutation });
    return;
  }
  const { config, budgets, outputs, turn } = node;
  const isUpgraded = version < (config.app.definitions.get(mutation)?.version ?? 1);
  if (!isUpgraded || !hadMigratedRows(body, { space, rows, isHome: true })) return;
  if (!budgets.failures.mayLog(`upgraded ${mutation}`, turn.now)) return;
  const message = 'An old page has made this call after it received migrated rows. If it misreads them, raise `minVersion` in the app.';
  outputs.log('warn', 'old-page-wrote', { space, user, mutation, appVersion: app, message });
}
