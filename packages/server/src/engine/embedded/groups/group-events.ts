/**
 * Logs what the members of groups report. If a node fails, a hundred groups report the same at
 * once. Then the first report is logged immediately, and one more line counts the others.
 */
import type { HostClock } from '../../../drivers/process/host-clock.js';
import type { Logger } from '../../../drivers/process/log.js';

const GATHERED_MS = 1_000;

export class GroupEvents {
  readonly #logger: Logger;
  readonly #after: HostClock['after'];
  /**
   * For each event that was logged within the last second: how many more groups have reported it.
   */
  readonly #more = new Map<string, number>();

  constructor(logger: Logger, after: HostClock['after']) {
    this.#logger = logger;
    this.#after = after;
  }

  /** A `Logger` for the member of one group. */
  of(group: number): Logger {
    return { log: (level, event, fields) => {
      const more = this.#more.get(event);
      if (more !== undefined) return void this.#more.set(event, more + 1);
      this.#logger.log(level, event, { group, ...fields });
      this.#more.set(event, 0);
      this.#after(GATHERED_MS, () => {
        const groups = this.#more.get(event) ?? 0;
        this.#more.delete(event);
        if (groups > 0) this.#logger.log(level, event, { moreGroups: groups });
      });
    } };
  }
}
