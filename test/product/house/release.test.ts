import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { withVersion } from '../../../scripts/release.mjs';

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
