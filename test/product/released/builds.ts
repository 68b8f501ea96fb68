/**
 * The released builds, to which `npm run release` adds in releases.json. Each has a folder beside
 * this file with the data that it stored. Only `LAST_RELEASE` and `TOO_OLD` also have programs.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isAtLength } from '../../chance.js';

interface Releases {
  /** The commit of each version, from the oldest to the newest. */
  readonly builds: Readonly<Record<string, string>>;
  readonly tooOld: string;
}

const releases: Releases = JSON.parse(readFileSync(join(import.meta.dirname, 'releases.json'), 'utf8'));

export const builds = Object.values(releases.builds);

/** The build whose pages, tabs, peers and nodes must keep working beside today's. */
export const LAST_RELEASE = builds.at(-1) ?? '';

/** A build whose nodes today's nodes refuse. */
export const TOO_OLD = releases.tooOld;

export const versionOf = (build: string): string => Object.keys(releases.builds)[builds.indexOf(build)] ?? '';

export const isBefore = (version: string, build: string): boolean =>
  builds.indexOf(build) < Object.keys(releases.builds).indexOf(version);

/** For the short tests: they take the older builds only with `npm test -- --all`. */
export const isInThisRun = (build: string): boolean => isAtLength || build === LAST_RELEASE;

/** The clients with which a test opens the data of a build, for `test.each`. */
export const clientsFor = (build: string): [name: string, isReleased: boolean][] =>
  (build === LAST_RELEASE ? [["today's client", false], ['a client of that build', true]] : [["today's client", false]]);

export const pathIn = (build: string, name: string): string => join(import.meta.dirname, build, name);

/** The SDK of the last release, and the apps built with it. write.ts lists what it exports. */
export const releasedSdk = <Sdk>(): Promise<Sdk> => import(pathIn(LAST_RELEASE, 'client.mjs'));

/** The command `oxbow` and the module of an app, both of one build. */
export interface Program {
  readonly command: string;
  readonly app: string;
}

/** Writes the module of the app into `folder`. */
export function releasedProgram(
  folder: string, name: 'app' | 'accounts' | 'office' | 'yard', build = LAST_RELEASE,
): Program {
  const app = join(folder, `${name}-${build}.mjs`);
  writeFileSync(app, `export { ${name} as default } from '${pathToFileURL(pathIn(build, 'client.mjs')).href}';\n`);
  return { command: pathIn(build, 'server.mjs'), app };
}
