/**
 * The three browser engines that tests can use. If some are not installed, the tests in these
 * engines are skipped, and the last lines of `npm test` name them. If CI is set, that is an error.
 */
import { findBrowsers } from '../../../../scripts/browsers.mjs';
import type { Backend } from '../backends.js';
import { launchChromium, showChromium } from './chromium.js';
import { launchFirefox, showFirefox } from './firefox.js';
import type { Engine, Profile } from './tab.js';
import { launchWebKit, showWebKit } from './webkit.js';

/**
 * The time limit for a test with several browsers or tabs. On a busy machine each of them takes a
 * minute to start.
 */
export const SCENE_MS = 600_000;

const found = findBrowsers();

const chromium = (name: string, backend: Backend): Engine => engine(
  name, found.Chromium,
  (program, folder) => launchChromium(program, folder, backend),
  (program, folder, url) => showChromium(program, folder, url, backend),
);

/** All three engines. The tests of an engine that is not installed are skipped, not passed. */
export const ENGINES: readonly Engine[] = [
  chromium('Chromium', 'SQLite'),
  engine('Firefox', found.Firefox, launchFirefox, showFirefox),
  engine('WebKit', found.WebKit, launchWebKit, showWebKit),
];

/** For tests of what is stored: each implementation of IndexedDB, of which Chromium has two. */
export const STORING_ENGINES: readonly Engine[] = [...ENGINES, chromium('Chromium on LevelDB', 'LevelDB')];

function engine<P>(
  name: string,
  program: P | undefined,
  launch: (program: P, folder: string) => Promise<Profile>,
  show: (program: P, folder: string, url: string) => Promise<() => Promise<void>>,
): Engine {
  if (program === undefined && process.env.CI) throw new Error(`*** No ${name} on this machine. ***`);
  const mustBeHere = (): P => {
    if (program === undefined) throw new Error(`There is no ${name} here.`);
    return program;
  };
  return {
    name,
    isHere: program !== undefined,
    launch: (folder) => launch(mustBeHere(), folder),
    show: (folder, url) => show(mustBeHere(), folder, url),
  };
}
