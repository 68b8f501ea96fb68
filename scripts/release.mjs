// npm run release -- VERSION: sets the version and commits it, writes the fixtures with which later
// builds prove that they can open this version's data and work beside its programs, and packs the
// packages. It publishes nothing, and starts only after a clean sweep of the simulation.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
const PUBLISHED = ['packages/sdk', 'packages/server', 'packages/create-oxbow'];
const NAMING_THE_VERSION = [
  'packages/sdk/src/protocol/data/version.ts', 'deploy/helm/oxbow/Chart.yaml', 'docs/start/installing.md',
];
const PACKED = '.tmp/release';
const RELEASED = 'test/product/released';
/** What `npm run fixtures` writes besides data. */
export const PROGRAMS = ['client.mjs', 'page.js', 'server.mjs', 'state-worker.js'];
const SWEEP = { seeds: 10_000, seedsPerWorld: 50 };

/** @type {(...args: string[]) => string} */
const git = (...args) => execFileSync('git', args, { cwd: root, encoding: 'utf8' }).trim();

/** @type {(...args: string[]) => void} */
const npm = (...args) => {
  execFileSync(process.execPath, [process.env.npm_execpath ?? '', ...args], { cwd: root, stdio: 'inherit' });
};

/**
 * Returns the new text of each file that names the version.
 * @param {string} folder the root of a clone
 * @param {string} version
 * @returns {Map<string, string>}
 */
export function withVersion(folder, version) {
  /** @type {(file: string) => string} */
  const read = (file) => readFileSync(join(folder, file), 'utf8');
  const { version: former, workspaces } = JSON.parse(read('package.json'));
  const texts = new Map();

  /** @param {{ version: string, dependencies?: object, devDependencies?: object }} manifest */
  const raise = (manifest) => {
    manifest.version = version;
    for (const needs of [manifest.dependencies ?? {}, manifest.devDependencies ?? {}]) {
      for (const [name, range] of Object.entries(needs)) {
        if (name.startsWith('@oxbow/') && range === `^${former}`) needs[name] = `^${version}`;
      }
    }
    return manifest;
  };
  /** @type {(value: object) => string} */
  const json = (value) => `${JSON.stringify(value, undefined, 2)}\n`;

  const lock = raise(JSON.parse(read('package-lock.json')));
  for (const place of ['', ...workspaces]) {
    const file = join(place, 'package.json');
    texts.set(file, json(raise(JSON.parse(read(file)))));
    raise(lock.packages[place]);
  }
  texts.set('package-lock.json', json(lock));
  for (const file of NAMING_THE_VERSION) {
    texts.set(file, read(file).replaceAll(former, version));
  }
  return texts;
}

/**
 * Throws unless a large sweep of all worlds has run at this commit. A failure in any sweep of the
 * commit counts, because a second sweep that happens to pass doesn't make the fault go away.
 * @param {string} folder where `npm run sim -- --for` writes its reports
 * @param {string} commit
 */
export function requireCleanSweep(folder, commit) {
  const reports = (existsSync(folder) ? readdirSync(folder) : [])
    .filter((name) => name.endsWith('.json'))
    .map((name) => ({ name, ...JSON.parse(readFileSync(join(folder, name), 'utf8')) }))
    .filter((report) => report.commit === commit);
  const failing = reports.find(({ failed }) => failed > 0);
  if (failing !== undefined) {
    const file = join(folder, failing.name);
    throw new Error(`Seeds fail at this commit. Fix those in ${file}, and sweep again.`);
  }
  const isLargeEnough = reports.some(({ hasAllWorlds, seeds, seedsByWorld }) => hasAllWorlds
    && seeds >= SWEEP.seeds && Math.min(...Object.values(seedsByWorld)) >= SWEEP.seedsPerWorld);
  if (!isLargeEnough) {
    const command = `npm run sim -- --for ${SWEEP.seeds}seeds`;
    throw new Error(`A release needs a clean sweep of this commit. Run this first: ${command}`);
  }
}

/**
 * Makes the build the last release for the tests, and deletes the programs of the earlier ones,
 * except for the sample of a release that is too old. All stored data stays.
 * @param {string} folder has releases.json, and a folder for each build
 * @param {string} version
 * @param {string} build
 */
export async function addRelease(folder, version, build) {
  const file = join(folder, 'releases.json');
  const { builds, tooOld } = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, `${JSON.stringify({ builds: { ...builds, [version]: build }, tooOld }, undefined, 2)}\n`);
  for (const earlier of Object.values(builds).filter((one) => one !== tooOld)) {
    for (const program of PROGRAMS) await rm(join(folder, earlier, program), { force: true });
  }
}

/** @param {string} version */
async function release(version) {
  if (!/^\d+\.\d+\.\d+(-[\w.]+)?$/.test(version) || process.env.npm_execpath === undefined) {
    throw new Error('Usage: npm run release -- VERSION, with a version such as 1.2.0');
  }
  if (git('status', '--porcelain') !== '') {
    throw new Error('The clone has uncommitted changes, but the fixtures are named after a commit. Commit them first.');
  }
  if (version in JSON.parse(readFileSync(join(root, RELEASED, 'releases.json'), 'utf8')).builds) {
    throw new Error(`Version ${version} was released already. Choose a new one.`);
  }
  const subject = `Set the version to ${version}`;
  const swept = git('log', '-1', '--format=%s') === subject ? 'HEAD~' : 'HEAD';
  requireCleanSweep(join(root, '.tmp/sweeps'), git('rev-parse', swept));
  for (const [file, text] of withVersion(root, version)) writeFileSync(join(root, file), text);
  // If a later step has failed, a second run finds the version set already.
  if (git('status', '--porcelain') !== '') git('commit', '--all', '--message', subject);

  npm('run', 'build');
  npm('run', 'fixtures');
  npm('run', 'api', '--', '--release');
  await rm(join(root, PACKED), { recursive: true, force: true });
  mkdirSync(join(root, PACKED), { recursive: true });
  npm('pack', '--silent', '--pack-destination', PACKED, ...PUBLISHED.flatMap((place) => ['-w', place]));

  const commit = git('rev-parse', '--short=8', 'HEAD');
  await addRelease(join(root, RELEASED), version, commit);
  console.log(`The packages are in ${PACKED}, and the fixtures in ${RELEASED}/${commit}.`);
  console.log('Nothing was published. docs/internals/releasing.md lists the remaining steps.');
}

if (import.meta.main) {
  try {
    await release(process.argv[2] ?? '');
  } catch (error) {
    console.error(error instanceof Error ? error.message : error);
    process.exitCode = 1;
  }
}
