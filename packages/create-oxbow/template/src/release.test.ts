import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

// README.md explains what to do when this fails, under "Ship a new version".
test('the app is safe to ship after the release in oxbow-app.json', () => {
  const { status, stdout, stderr } = spawnSync('npm run check', { shell: true, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
}, 60_000);
