/**
 * Checks regularly how full the disk of the data directory is, and logs when it becomes low, almost
 * full, or roomy again.
 */
import { diskLevel, diskText, type DiskLevel } from './disk-room.js';
import { diskUse, type DiskUse } from './disk-use.js';
import type { Logger } from './log.js';

const EVERY_MS = 30_000;

export class DiskWatch {
  readonly #data: string;
  readonly #logger: Logger;
  readonly #timer: NodeJS.Timeout;
  #level: DiskLevel = 'roomy';
  #isUnreadable = false;
  #use: DiskUse | undefined;

  constructor(data: string, logger: Logger, everyMs = EVERY_MS) {
    this.#data = data;
    this.#logger = logger;
    this.#timer = setInterval(() => void this.look(), everyMs).unref();
    void this.look();
  }

  /**
   * What the last check has found. Undefined before the first check, and while the disk cannot be
   * read.
   */
  get use(): DiskUse | undefined {
    return this.#use;
  }

  /** Checks the disk now. Never rejects. */
  async look(): Promise<{ readonly use: DiskUse; readonly level: DiskLevel } | undefined> {
    try {
      const use = await diskUse(this.#data);
      this.#use = use;
      this.#isUnreadable = false;
      this.#reach(diskLevel(use, this.#level), use);
      return { use, level: this.#level };
    } catch (error) {
      this.#use = undefined;
      if (!this.#isUnreadable) this.#logger.log('warn', 'disk-unreadable', { data: this.#data, error });
      this.#isUnreadable = true;
      return undefined;
    }
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #reach(level: DiskLevel, use: DiskUse): void {
    if (level === this.#level) return;
    this.#level = level;
    const fields = { data: this.#data, ...use, message: diskText(use, level) };
    if (level === 'roomy') this.#logger.log('info', 'disk-roomy', fields);
    else if (level === 'low') this.#logger.log('warn', 'disk-low', fields);
    else this.#logger.log('error', 'disk-almost-full', fields);
  }
}
