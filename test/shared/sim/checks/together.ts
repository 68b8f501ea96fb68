/**
 * Checks what a replica shows in all its open spaces, with updates that write to several of them.
 * The check works in the simplest way: it runs all pending updates once, in their order, on copies
 * of the committed rows. The replica must show the same rows.
 */
import {
  execute, OtherSpaces, Tables, type AppDefinition, type SpaceId,
} from '@oxbow/sdk/internal';
import type { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import { PartEntry } from '../../../../packages/sdk/src/features/multi-space/machine/joint-log.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { areEqual, canonical, Violation } from './checkers.js';

/**
 * Describes how the rows that the replica shows differ from those that this check computes. Returns
 * undefined if they are equal. `spaces` are all open spaces of the replica.
 */
export function differenceIn(
  spaces: ReadonlyMap<SpaceId, SpaceReplica>, app: AppDefinition,
): string | undefined {
  const layersBySpace = new Map(Array.from(spaces, ([space, replica]) => [space, replica.insides.state.layers]));
  const all = [...layersBySpace].flatMap(([space, { log }]) => log.entries.map((entry) => ({ space, entry })));
  // An update may be committed in several spaces, and only some of these commits have arrived.
  // Until the others are here, the replica keeps showing the rows that it has computed before. So
  // there is nothing to compare.
  const isHalfway = all.some(({ entry }) => entry.isDecided) ||
    [...layersBySpace.values()].some(({ log }) =>
      log.all.some((entry) => entry instanceof PartEntry && entry.dueCsn !== undefined));
  if (isHalfway) return undefined;
  const tables = new Map(Array.from(layersBySpace, ([space, { base }]) => [space, base.clone()]));
  const tablesOf = (space: SpaceId): Tables => tables.get(space) ?? new Tables(app);
  all.sort((a, b) => a.entry.update.lamport - b.entry.update.lamport ||
    compare(a.entry.update.id.replica, b.entry.update.id.replica) || compare(a.space, b.space));
  for (const { space, entry: { update, user, refusal, missed, parsed } } of all) {
    const done = execute(app, tablesOf(space), {
      update, user, space, refusal, missed, side: 'client', dev: false, others: new OtherSpaces({ home: space, rowsOf: tablesOf }),
      // The update may be hidden (features/peers/machine/space/rivals.ts).
      ...(parsed?.kind === 'unknown' && { parsed }),
    });
    tablesOf(space).apply(done.effects);
    for (const [other, { effects }] of done.parts ?? []) tablesOf(other).apply(effects);
  }
  for (const [space, { overlay }] of layersBySpace) {
    for (const table of app.shapes.keys()) {
      const shown = [...overlay.top.scan(table, '', { from: '', to: undefined }, false)]
        .map(({ key, row }) => [key, row]);
      const replayed = [...tablesOf(space).rows(table)];
      if (!areEqual(shown, replayed)) return `${table} of ${space} is ${canonical(shown)} instead of ${canonical(replayed)}`;
    }
  }
  return undefined;
}

/** Checks all open spaces of the client. */
export function checkTogether(client: string, { app, spaces }: ReplicaMachine): void {
  const replicas = new Map(Array.from(spaces, ([space, { replica }]) => [space, replica]));
  const difference = differenceIn(replicas, app);
  if (difference === undefined) return;
  throw new Violation('the tentative views of all spaces are one replay', `${client}: ${difference}`);
}

const compare = (a: string, b: string): number => Number(a > b) - Number(a < b);
