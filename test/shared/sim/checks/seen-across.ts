/**
 * Finds the pending updates of peers on whose rows a new update has written, where the two have
 * different homes or meet outside their home. It reads only what each update has done on the
 * screen, and not what the new one has recorded, so that it cannot share that record's blind spots.
 */
import type { CommitEntry, Effect, Update } from '@oxbow/sdk/internal';
import { PartEntry } from '../../../../packages/sdk/src/features/multi-space/machine/joint-log.js';
import { JointSpace } from '../../../../packages/sdk/src/features/multi-space/machine/joint-space.js';
import type { LogEntry } from '../../../../packages/sdk/src/replica/log/log.js';
import type { Layers } from '../../../../packages/sdk/src/replica/log/layers.js';
import { spaceId } from '../clients/open-space.js';

/** A peer's update from `home`, and the rows in `space` that both updates have touched. */
export interface SeenAcross {
  readonly update: Update;
  readonly home: string;
  readonly space: string;
  readonly rows: readonly string[];
}

export const ofUsers = (effects: readonly Effect[]): Effect[] => effects.filter(({ table }) => !/^(\.|oxbowJob)/.test(table));
export const rowsIn = (effects: readonly Effect[]): string[] => ofUsers(effects).map(({ table, key }) => `${table}/${key}`);

/** Call it right after the update `made` was put into the log of `home`. */
export function seenAcross(home: string, { neighbours }: Layers, made: LogEntry): SeenAcross[] {
  if (!(neighbours instanceof JointSpace)) return [];
  const runs = [[home, made.execution] as const, ...made.execution.parts ?? []];
  return runs.flatMap(([space, { effects }]) => {
    const written = rowsIn(effects);
    const shown = neighbours.find(spaceId(space))?.layers.log.all ?? [];
    return shown.flatMap((entry) => {
      const whole = entry instanceof PartEntry ? entry.whole : entry;
      const itsHome = entry instanceof PartEntry ? entry.home : space;
      if (whole.isAwaited || whole.removed || (itsHome === home && space === home)) return [];
      const rows = rowsIn(entry.execution.effects).filter((row) => written.includes(row));
      return rows.length === 0 ? [] : { update: whole.update, home: itsHome, space, rows };
    });
  });
}

/** The commit by which an update of `home` has taken effect in `space`, if it has any there. */
export function commitIn(
  space: string, commits: readonly CommitEntry[], home: string, ofHome: CommitEntry,
): CommitEntry | undefined {
  if (space === home) return ofHome;
  const part = commits[(ofHome.parts?.[spaceId(space)] ?? 0) - 1];
  return part?.of?.space === home && part.of.csn === ofHome.csn ? part : undefined;
}
