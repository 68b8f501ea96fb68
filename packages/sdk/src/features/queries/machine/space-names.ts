/** Checks the names of the spaces that a query is asked about. */
import { isSpaceId, OxbowError, type SpaceId } from '../../../protocol/index.js';

/** Leaves out repetitions. A pattern would answer like an empty space. Errors: `bad-space`. */
export const spacesNamed = (names: readonly string[]): SpaceId[] =>
  [...new Set(names)].map(checked);

function checked(name: string): SpaceId {
  if (isSpaceId(name) && !name.endsWith('*')) return name;
  throw new OxbowError('bad-space', isSpaceId(name)
    ? `A query takes no pattern such as '${name}'. List the names with replica.spaces().`
    : `'${String(name)}' is not a valid space name: use 1 to 128 printable ASCII characters without blanks.`);
}
