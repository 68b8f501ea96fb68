/** Connects the time that a server keeps without other nodes with the clocks of its machine. */
import { randomUUID } from 'node:crypto';
import { systemClock, type HostClock } from '../../../drivers/process/host-clock.js';
import type { Logger } from '../../../drivers/process/log.js';
import { sleepMeter, sleepWatch } from '../../../drivers/process/sleep-watch.js';
import { timeLimits } from '../../../time/limits.js';
import { LoneTime, type LoneTimeParts } from '../../../time/lone-time.js';
import { SteadyDate } from '../../../time/steady-date.js';
import { loneDateWrong, wentBack } from './wrong-date.js';

const US = 1_000;

/** The clock of the system, with `HostClock.date` and `HostClock.uptime`. */
export function datedClock(): HostClock {
  const [hasSlept, measureSleep] = [sleepWatch(), sleepMeter()];
  const steady = new SteadyDate(timeLimits, systemClock.now() * US, performance.now() * US);
  let asleepMs = 0;
  const date = (): number => {
    if (hasSlept()) asleepMs = measureSleep();
    return steady.read(systemClock.now() * US, (performance.now() + asleepMs) * US) / US;
  };
  const run = randomUUID();
  return { ...systemClock, date, uptime: () => ({ run, ms: Math.floor(performance.now()) }) };
}

/** The time of a server that runs alone. */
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
