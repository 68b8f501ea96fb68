/** A pending update together with its home, and the spaces that it uses. */
import type { Execution } from '../../../model/index.js';
import { alternativesIn } from '../../../model/run/execute.js';
import { namedSpaces } from '../../../model/run/other-spaces.js';
import { freezeValue } from '../../../model/values/freeze.js';
import type { ReplicaId, SpaceId } from '../../../protocol/index.js';
import type { LogEntry } from '../../../replica/log/log.js';

/** A waiting update, and the space in which it was made. */
export interface Placed {
  readonly home: SpaceId;
  readonly entry: LogEntry;
}

const NONE: readonly never[] = [];

/** The updates of one replica in one home are in order by their numbers. */
export const laneOf = (home: SpaceId, replica: ReplicaId): string => `${replica} ${home}`;

export const isOverSpaces = ({ parsed }: LogEntry): boolean =>
  parsed?.kind === 'ready' && parsed.definition.spaces !== undefined;

/** If the update gives up its author's right to some spaces, returns a test for these spaces. */
export function accessEndedBy(
  { home, entry: { parsed } }: Placed,
): ((space: SpaceId) => boolean) | undefined {
  if (parsed?.kind !== 'ready') return undefined;
  const { endsAccessTo } = parsed.definition;
  return endsAccessTo && ((space) => endsAccessTo(space, parsed.args, home));
}

/** The home, and the spaces that the update names: for its arguments, and for its alternatives. */
export function spacesOf(placed: Placed, run = placed.entry.execution): readonly SpaceId[] {
  const [used, fallbacks] = [spacesOfRun(placed, run), fallbackSpaces(placed)];
  return fallbacks.length === 0 ? used : [...new Set([...used, ...fallbacks])];
}

/** The server may choose an alternative that this device has not needed to try. */
function fallbackSpaces({ home, entry: { parsed } }: Placed): readonly SpaceId[] {
  if (parsed?.kind !== 'ready') return NONE;
  const { spaces, alternatives } = parsed.definition;
  if (spaces === undefined || alternatives === undefined) return NONE;
  const named: SpaceId[] = [];
  try {
    for (const args of alternativesIn(alternatives(freezeValue(parsed.args), { space: home }))) {
      named.push(...namedSpaces(spaces, args, home));
    }
  } catch {
    // If the server gets this far, it rejects the update with the same error.
  }
  return named;
}

function spacesOfRun({ home, entry }: Placed, run: Execution): readonly SpaceId[] {
  const { parsed } = entry;
  if (run.parts !== undefined && run.parts.size > 0) return [home, ...run.parts.keys()];
  // An update that is rejected before it runs has named none. The server may still apply it.
  const isUnnamed = parsed?.kind === 'ready' && entry.refusal !== undefined;
  if (!isUnnamed || parsed.definition.spaces === undefined) return [home];
  try {
    return [home, ...namedSpaces(parsed.definition.spaces, freezeValue(parsed.args), home)];
  } catch {
    // The server gets the same error, and rejects the update with it.
    return [home];
  }
}
