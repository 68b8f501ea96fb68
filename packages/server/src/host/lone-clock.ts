/** Gives a server that runs alone its time (time/lone-time.ts), from the clocks of its machine. */
import { systemClock } from '../drivers/process/host-clock.js';
import type { Logger } from '../drivers/process/log.js';
import { sleepMeter } from '../drivers/process/sleep-watch.js';
import { timeLimits } from '../time/limits.js';
import { LoneTime, type LoneTimeParts } from '../time/lone-time.js';
import { loneDateWrong, wentBack } from './wrong-date.js';

const US = 1_000;

export function loneTime(gaps: LoneTimeParts['gaps'], logger: Logger): LoneTime {
  const asleepMs = sleepMeter();
  return new LoneTime({
    limits: timeLimits, gaps,
    wallUs: () => systemClock.now() * US,
    monotonicUs: () => performance.now() * US,
    asleepUs: () => asleepMs() * US,
    differs: (aheadUs) => {
      if (aheadUs === 0) logger.log('info', 'date-right', {});
      else logger.log('warn', 'date-wrong', { message: loneDateWrong(aheadUs / US) });
    },
    wentBack: (byUs) => logger.log('warn', 'time-reset', { message: wentBack(byUs / US) }),
  });
}
