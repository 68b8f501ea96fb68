/**
 * The calendar treats past days differently from coming ones, and leaves out the year of a date in
 * the present year. So its pages and servers get a clock that starts on a fixed day and then runs
 * normally. So do those of the inspections example, whose month must not end during a test.
 * Playwright's own clock would also replace the timers, and reaches no server.
 */
import type { Browser, BrowserContext, BrowserContextOptions } from 'playwright-core';

const SHIFT_MS = Date.parse('2026-12-01T11:00Z') - Date.now();

/** The time that the calendar's pages and servers have now. */
export const pinnedNow = (): number => Date.now() + SHIFT_MS;

const SHIFT_DATE = `{
  const RealDate = Date;
  const realNow = Date.now;
  RealDate.now = () => realNow() + ${SHIFT_MS};
  globalThis.Date = new Proxy(RealDate, {
    construct: (target, args, newTarget) => Reflect.construct(target, args.length > 0 ? args : [target.now()], newTarget),
  });
}`;

/** The flag that gives a Node process the pinned date. */
export const WITH_PINNED_DATE = `--import=data:text/javascript,${encodeURIComponent(SHIFT_DATE)}`;

/** Gives the pinned date to all pages that the context opens from now on. */
export async function pinDate(context: BrowserContext): Promise<BrowserContext> {
  await context.addInitScript(SHIFT_DATE);
  return context;
}

export const newPinnedContext = async (browser: Browser, options?: BrowserContextOptions): Promise<BrowserContext> =>
  pinDate(await browser.newContext(options));
