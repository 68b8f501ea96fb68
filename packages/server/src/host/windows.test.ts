/**
 * Tests a server on Windows, without a Windows machine: Node's file functions are replaced by ones
 * that fail as they would there (testing/windows-files.ts).
 */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { backupData, restoreData } from '../backup/backup-data.js';
import { likeWindows } from '../drivers/testing/windows-files.js';
import { oneCommit } from './testing/one-commit.js';

let root = '';
let asBefore: () => void;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'oxbow-windows-'));
  asBefore = likeWindows();
});
afterEach(() => {
  asBefore();
  rmSync(root, { recursive: true });
});

test.runIf(process.platform === 'linux')('a server works where folders cannot be synced to disk: it starts, keeps its data, and can be backed up and restored', async () => {
  const data = join(root, 'data');
  expect(await oneCommit(data)).toBe(1);
  expect(await oneCommit(data)).toBe(2);
  const { path } = await backupData(data, join(root, 'backups'), '2026-01-02T03:04:05.006Z');
  await restoreData(path, join(root, 'restored'));
  expect(readdirSync(join(root, 'restored'))).toContain('state');
  expect(await oneCommit(join(root, 'restored'))).toBe(3);
});
