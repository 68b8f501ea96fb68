// Finds the browsers in which the tests run: Chromium, Firefox and WebKit. On Debian, missing ones
// are installed if the user is root.
import { existsSync, readdirSync } from 'node:fs';
import { spawnSync } from 'node:child_process';
import { homedir } from 'node:os';
import { join } from 'node:path';

const LIBRARIES = '/usr/lib';

/** For each browser engine: how to find its browser, and the Debian packages that contain it. */
const ENGINES = {
  Chromium: {
    packages: ['chromium', 'chromium-headless-shell'],
    find: () => firstOf(
      process.env.OXBOW_CHROMIUM, '/usr/bin/chromium', '/usr/bin/chromium-browser', '/usr/bin/google-chrome',
      ...onMac('Google Chrome'), ...onMac('Chromium'), ...onWindows('Google/Chrome/Application/chrome.exe'),
    ),
  },
  Firefox: {
    packages: ['firefox-esr'],
    find: () => firstOf(
      process.env.OXBOW_FIREFOX, '/usr/bin/firefox-esr', '/usr/bin/firefox',
      ...onMac('Firefox', 'firefox'), ...onWindows('Mozilla Firefox/firefox.exe'),
    ),
  },
  WebKit: {
    packages: ['webkit2gtk-driver', 'xvfb'],
    find: () => {
      const [driver, display] = [firstOf('/usr/bin/WebKitWebDriver'), firstOf('/usr/bin/Xvfb')];
      const browser = firstOf(process.env.OXBOW_WEBKIT, ...miniBrowsers());
      return driver && display && browser && { driver, browser, display };
    },
  },
};

/** Returns the path of the browser for each engine, or undefined if it is not installed. */
export function findBrowsers() {
  return Object.fromEntries(Object.entries(ENGINES).map(([name, { find }]) => [name, find()]));
}

/**
 * Returns the path of a Chromium without a window, which needs a third less processor time. Returns
 * undefined if it is not installed.
 */
export function findHeadlessChromium() {
  return process.env.OXBOW_CHROMIUM === undefined ? firstOf('/usr/bin/chromium-headless-shell') : undefined;
}

/** Installs missing browsers where that is possible. Returns the engines that are still missing. */
export function ensureBrowsers() {
  const missing = () => Object.keys(ENGINES).filter((name) => ENGINES[name].find() === undefined);
  if (missing().length > 0) install(missing().flatMap((name) => ENGINES[name].packages));
  return missing();
}

/** The same for the quick tests, which need only a Chromium without a window. */
export function ensureChromium() {
  const isMissing = () => (findHeadlessChromium() ?? ENGINES.Chromium.find()) === undefined;
  if (isMissing()) install(['chromium-headless-shell']);
  return isMissing() ? ['Chromium'] : [];
}

function install(packages) {
  if (process.platform !== 'linux' || process.getuid?.() !== 0 || !existsSync('/usr/bin/apt-get')) return;
  console.error(`Installing ${packages.join(', ')} (apt-get) …`);
  const options = { env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' }, stdio: ['ignore', 'ignore', 2] };
  spawnSync('apt-get', ['update', '-qq'], options);
  spawnSync('apt-get', ['install', '-y', '-qq', '--no-install-recommends', ...packages], options);
}

const firstOf = (...paths) => paths.find((path) => path && existsSync(path));

/** Both systems install an application either for all users or for one. */
const onMac = (app, program = app) => ['/', homedir()].map((base) => join(base, `Applications/${app}.app/Contents/MacOS`, program));
const onWindows = (path) => ['ProgramFiles', 'ProgramFiles(x86)', 'LOCALAPPDATA']
  .flatMap((name) => process.env[name] ?? []).map((base) => join(base, path));

/** The paths of MiniBrowser, the small browser that is part of the WebKitGTK library. */
function miniBrowsers() {
  if (!existsSync(LIBRARIES)) return [];
  return readdirSync(LIBRARIES)
    .filter((folder) => folder.endsWith('-linux-gnu'))
    .flatMap((folder) => ['webkit2gtk-4.1', 'webkitgtk-6.0'].map((library) => `${LIBRARIES}/${folder}/${library}/MiniBrowser`));
}
