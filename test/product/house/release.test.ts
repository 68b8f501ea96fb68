import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { addRelease, PROGRAMS, withVersion } from '../../../scripts/release.mjs';
import { builds, LAST_RELEASE, TOO_OLD } from '../released/builds.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const read = (file: string): string => readFileSync(join(root, file), 'utf8');
const { version } = JSON.parse(read('package.json')) as { version: string };

test('a release changes the version in all its places, and nothing else', () => {
  const texts = withVersion(root, '77.0.0');
  expect([...texts.keys()]).toEqual(expect.arrayContaining(['packages/sdk/package.json', 'deploy/helm/oxbow/Chart.yaml']));
  for (const [file, text] of texts) {
    expect(text, file).toContain('77.0.0');
    expect(text.replaceAll('77.0.0', version), file).toBe(read(file));
    // Libraries in the lock file may have the same version by chance.
    if (file !== 'package-lock.json') expect(text, file).not.toMatch(new RegExp(`oxbow.*${version}|ersion"?: "?${version}`));
  }
  expect(texts.get('package-lock.json')).not.toMatch(new RegExp(`"@oxbow/\\w+": "\\^${version}"`));
});

const released = join(root, 'test/product/released');
const buildsIn = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true }).filter((entry) => entry.isDirectory()).map(({ name }) => name);
const withPrograms = (folder: string): string[] =>
  buildsIn(folder).filter((build) => readdirSync(join(folder, build)).some((name) => PROGRAMS.includes(name)));
const dataIn = (folder: string): string[] =>
  builds.flatMap((build) => readdirSync(join(folder, build)).filter((name) => !PROGRAMS.includes(name)));

test('every released build is listed, and only the last one and the sample of a too old one have programs', () => {
  expect(buildsIn(released).sort()).toEqual(builds.toSorted());
  expect(withPrograms(released).sort()).toEqual([LAST_RELEASE, TOO_OLD].sort());
});

test('a release becomes the last one, and the one before it keeps only its data', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-release-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  cpSync(released, folder, { recursive: true });
  cpSync(join(folder, LAST_RELEASE), join(folder, '12345678'), { recursive: true });

  await addRelease(folder, '77.0.0', '12345678');

  const listed = JSON.parse(readFileSync(join(folder, 'releases.json'), 'utf8'));
  expect(Object.values(listed.builds)).toEqual([...builds, '12345678']);
  expect(withPrograms(folder).sort()).toEqual(['12345678', TOO_OLD].sort());
  expect(dataIn(folder)).toEqual(dataIn(released));
});
