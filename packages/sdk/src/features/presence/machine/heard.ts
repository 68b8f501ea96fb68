import type { TabEntry } from '../../../protocol/presence/frames.js';

/** An entry of another tab. A tab may be heard of on several ways, and the latest news counts. */
export interface Heard {
  readonly entry: TabEntry;
  readonly heardMs: number;
}
