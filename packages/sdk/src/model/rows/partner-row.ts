/**
 * The commits of an update over several spaces name each other, but a device that gets all rows at
 * once does not get the commits. In a group without a server, that device may take over, and must
 * then know whether it has each update whole. So the primary also writes into a table that no app
 * can name: for each other space, the newest commit there that a commit of this space names. A
 * stored space that lacked the table has rows only for the updates since then.
 */
import type { Effect, Row, SpaceId } from '../../protocol/index.js';
import { keyText } from '../values/key.js';

export const PARTNER_TABLE = '.partner';

/** A commit in another space. */
export type Partner = readonly [space: SpaceId, csn: number];

export const partnerEffect = ([space, csn]: Partner): Effect =>
  ({ table: PARTNER_TABLE, key: keyText(space), row: { space, csn } });

// reason: only `partnerEffect` makes the rows of this table.
export const partnerOf = ({ space, csn }: Row): Partner => [space as SpaceId, csn as number];
