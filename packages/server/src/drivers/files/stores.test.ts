import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { chunkStoreLaws } from '../../files/testing/chunk-store-laws.js';
import { MemoryChunkStore } from '../../files/testing/memory-chunk-store.js';
import { FolderStore } from './folder-store.js';
import { resolveS3 } from './s3-options.js';

describe('a folder', () => chunkStoreLaws(() => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-store-'));
  onTestFinished(() => rmSync(data, { recursive: true }));
  return new FolderStore(join(data, 'files'));
}));

describe('memory', () => chunkStoreLaws(() => new MemoryChunkStore(queueMicrotask)));

test('the URL of an S3 store has a bucket, and may have a prefix', () => {
  for (const url of ['s3://a.b-c', 's3://a.b-c/']) expect(resolveS3(url)).toMatchObject({ bucket: 'a.b-c', prefix: '' });
  for (const url of ['s3://abc/x/.y', 's3://abc/x/.y/']) expect(resolveS3(url).prefix).toBe('x/.y/');
});

test('wrong options of an S3 store are refused, and no message shows a password', () => {
  const url = 's3://bucket';
  const wrong = [
    '', './files', 's3://', 's3://bucket//a', 's3://bucket/a/..', 's3://bucket/a?b', 's3://ann:hunter2@bucket',
    { url, endpoint: 'localhost:1' }, { url, endpoint: 'http://ann:hunter2@localhost:1' },
    { url, credentials: { accessKeyId: '', secretAccessKey: 'hunter2' } },
  ];
  for (const options of wrong) {
    expect(() => resolveS3(options)).toThrow(expect.objectContaining({
      code: 'config-invalid', message: expect.not.stringContaining('hunter2') as string,
    }) as Error);
  }
});
