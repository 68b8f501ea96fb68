/**
 * An update with `ifNeededIsRefused` lists the waiting updates whose rows it has read or
 * overwritten. built-on.ts finds those of its home. This file finds the others: they were made in
 * another space, or it has met their rows in another space.
 */
import type { Execution } from '../../../model/index.js';
import type { SpaceId } from '../../../protocol/index.js';
import { PartEntry, type Joint } from './joint-log.js';
import type { LogEntry } from '../../../replica/log/log.js';
import { writersOf } from '../../../replica/space/built-on.js';
import type { Placed } from './placed.js';

/** `run`: the first run of the new update, which is in no log yet. */
export function neededElsewhere(
  { home, entry: { parsed } }: Placed, run: Execution, find: Joint['find'],
): readonly Placed[] {
  const { ifNeededIsRefused = 'keep' } = parsed?.kind === 'ready' ? parsed.definition : {};
  if (ifNeededIsRefused === 'keep') return [];
  const needed = new Map<LogEntry, SpaceId>();
  for (const [space, met] of [[home, run] as const, ...run.parts ?? []]) {
    const layers = find(space)?.layers;
    for (const writer of layers === undefined ? [] : writersOf(layers, met, Infinity)) {
      if (writer instanceof PartEntry) needed.set(writer.whole, writer.home);
      else if (space !== home) needed.set(writer, space);
    }
  }
  return [...needed].flatMap(([entry, of]) => (entry.removed ? [] : [{ home: of, entry }]));
}
