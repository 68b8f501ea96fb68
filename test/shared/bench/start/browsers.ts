/** The browsers in which the app starts. Each visit is a new process with a stored profile. */
import type { Page } from 'playwright-core';
import { findBrowsers } from '../../../../scripts/browsers.mjs';
import { launchFirefox } from '../../../product/e2e/engines/firefox.js';
import type { Sessions } from '../client/sessions.js';
import { throttle } from '../large.js';
import type { Step } from '../large/page.js';

export type Run = (step: Step) => Promise<{ result: unknown; ms: number }>;

export interface Visit {
  readonly run: Run;
  secondTab(): Promise<Run>;
  /** Slows the first tab down like a phone. Only Chromium can do that. */
  readonly throttle?: () => Promise<void>;
}

export type Browser = (profile: string, library: string, task: (visit: Visit) => Promise<void>) => Promise<void>;

const runStep = ([step, serverUrl]: readonly [Step, string]) => window.runStep(step, serverUrl);

export const inChromium = (sessions: Sessions, serverUrl: string): Browser => (profile, library, task) => {
  const runIn = (page: Page): Run => (step) => page.evaluate(runStep, [step, serverUrl] as const);
  return sessions.inBrowser(profile, library, (page) => task({
    run: runIn(page),
    async secondTab() {
      const second = await page.context().newPage();
      await second.goto(page.url());
      return runIn(second);
    },
    throttle: () => throttle(page),
  }));
};

export const inFirefox = (sessions: Sessions, serverUrl: string): Browser => async (profile, library, task) => {
  const program = findBrowsers().Firefox;
  if (program === undefined) throw new Error('There is no Firefox: set OXBOW_FIREFOX to its path.');
  const firefox = await launchFirefox(program, profile);
  const newTab = async (): Promise<Run> => {
    const tab = await firefox.open(sessions.urlOf(library));
    await tab.until(() => 'runStep' in window);
    return (step) => tab.evaluate(runStep, [step, serverUrl] as const);
  };
  try {
    await task({ run: await newTab(), secondTab: newTab });
  } finally {
    await firefox.close();
  }
};
