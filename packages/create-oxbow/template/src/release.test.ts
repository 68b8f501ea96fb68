import { spawnSync } from 'node:child_process';
import { expect, test } from 'vitest';

const HINT = 'Use `npm run record` for --update, and `npm run record-unsafe` for --update --force.';

test('the app is safe to ship after the release in oxbow-app.json', () => {
  const { status, stdout, stderr } = spawnSync('npm run check', { shell: true, encoding: 'utf8' });
  expect(status, stdout + stderr + HINT).toBe(0);
}, 60_000);
