import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { adminToken } from './admin-token.js';

test('an empty cluster secret is refused, because no node would accept its token', () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-secret-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const clusterSecretFile = join(folder, 'secret');
  writeFileSync(clusterSecretFile, '\r\n');
  expect(() => adminToken({ clusterSecretFile })).toThrow(`'${clusterSecretFile}': it is empty.`);
});
