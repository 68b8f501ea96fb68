/**
 * Stores that differ from Amazon's. Each is a mock on this machine, by that store's documentation.
 */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest';
import { S3Bucket } from './s3-bucket.js';
import { resolveS3 } from './s3-options.js';

type Answer = readonly [status: number, xml: string];
const error = (status: number, code: string): Answer => [status, `<Error><Code>${code}</Code><Message>No.</Message></Error>`];
const DUMMY = { credentials: { accessKeyId: 'dummy', secretAccessKey: 'dummy' } };
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-s3-'));
  for (const name of Object.keys(process.env)) if (name.startsWith('AWS_')) vi.stubEnv(name, undefined);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
  for (const name of ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE']) vi.stubEnv(name, join(folder, 'none'));
  return () => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true });
  };
});

/** An undefined answer is never sent. */
async function mock(answer: (request: IncomingMessage, body: string) => Answer | undefined): Promise<string> {
  const server = createServer((request, response) => void text(request).then((body) => {
    const [status, xml] = answer(request, body) ?? [];
    if (status !== undefined) response.writeHead(status).end(xml);
  })).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close().closeAllConnections());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function bucketOf(answer: Parameters<typeof mock>[0], more: object = DUMMY, callMs?: number): Promise<S3Bucket> {
  const bucket = await S3Bucket.open(resolveS3({ url: 's3://bucket/app', endpoint: await mock(answer), ...more }), callMs);
  onTestFinished(() => bucket.close());
  return bucket;
}

test('an object is written to a store without conditional PUT, such as Backblaze B2', async () => {
  const written: string[] = [];
  const bucket = await bucketOf(({ headers }, body) =>
    (headers['if-none-match'] ? error(501, 'NotImplemented') : [written.push(body) && 200, '']));
  await bucket.put('owner', Buffer.from('a'), { ifNew: true });
  expect(written).toEqual(['a']);
});

test('an absent key counts as deleted, as Garage reports it, but no other error does', async () => {
  const bucket = await bucketOf((_, body) =>
    [200, `<DeleteResult>${error(0, 'NoSuchKey')[1]}${body.includes('locked') ? error(0, 'AccessDenied')[1] : ''}</DeleteResult>`]);
  await bucket.delete(['absent']);
  await expect(bucket.delete(['absent', 'locked'])).rejects.toThrow('AccessDenied');
});

test('a list to delete has its MD5, and no second checksum', async () => {
  const deleted = '<DeleteResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"/>';
  const bucket = await bucketOf(({ headers }, body) =>
    (headers['content-md5'] === createHash('md5').update(body).digest('base64') && !/checksum/.test(JSON.stringify(headers))
      ? [200, deleted] : error(400, 'InvalidRequest')));
  await expect(bucket.delete(['ä'])).resolves.toBeUndefined();
});

test('a listing ends at a last page with an empty token', async () => {
  const bucket = await bucketOf(() => [200, '<ListBucketResult><IsTruncated>false</IsTruncated>' +
    '<NextContinuationToken></NextContinuationToken><Contents><Key>app/a</Key></Contents></ListBucketResult>']);
  expect(await bucket.list('')).toEqual(['a']);
});

test('a call ends although the credentials of its role never come, and a later one asks again', async () => {
  let isSilent = true;
  writeFileSync(join(folder, 'identity'), 'dummy');
  vi.stubEnv('AWS_WEB_IDENTITY_TOKEN_FILE', join(folder, 'identity'));
  vi.stubEnv('AWS_ROLE_ARN', 'arn:aws:iam::000000000000:role/dummy');
  vi.stubEnv('AWS_ENDPOINT_URL_STS', await mock(() => (isSilent ? undefined : [200,
    '<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>dummy</AccessKeyId>' +
    '<SecretAccessKey>dummy</SecretAccessKey></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>'])));
  const bucket = await bucketOf(() => [200, 'bytes'], {}, 1_000);
  await expect(bucket.get('a')).rejects.toThrow('no answer within 1000 ms');
  isSilent = false;
  await expect.poll(() => bucket.get('a').then((bytes) => Buffer.from(bytes ?? []).toString(), String)).toBe('bytes');
});

test('a replaced access key signs the next call', async () => {
  const bucket = await bucketOf(({ headers }) => [200, /Credential=(\w+)/.exec(headers.authorization ?? '')?.[1] ?? '']);
  bucket.renew({ accessKeyId: 'second', secretAccessKey: 'dummy' });
  expect(Buffer.from(await bucket.get('a') ?? []).toString()).toBe('second');
});
