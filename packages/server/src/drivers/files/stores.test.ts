import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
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

test('a bundle leaves the client for S3 out, and says how to install it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-bundle-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const place = resolveS3({
    url: 's3://bucket', endpoint: 'http://127.0.0.1:1', region: 'none',
    credentials: { accessKeyId: 'a', secretAccessKey: 'b' },
  });
  const contents = `import { S3Bucket } from './s3-bucket.js';
    await S3Bucket.open(${JSON.stringify(place)}).catch(({ code, message }) => console.log(code, message));`;
  const outfile = join(folder, 'server.mjs');
  await build({
    stdin: { contents, resolveDir: import.meta.dirname }, outfile,
    bundle: true, minify: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  const env = { AWS_EC2_METADATA_DISABLED: 'true' };
  expect(execFileSync(process.execPath, [outfile], { env, encoding: 'utf8' }))
    .toMatch(/^package-missing .*npm install @aws-sdk\/client-s3/);
});
