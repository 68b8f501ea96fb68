/** Names an update by more than its first id, which a copy of its device may use too. */
import type { Context } from './update.js';

export type SeenUpdate = NonNullable<Context['seen']>[number];
