/**
 * A real S3 store for tests: SeaweedFS on loopback, with one bucket. It takes seconds to start, so
 * the tests of a file share it, each with a prefix of its own. Such a file is named `*.s3.test.ts`
 * or `*.s3.long.test.ts` (scripts/programs.mjs).
 */
import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  CreateBucketCommand, paginateListObjectsV2, PutObjectCommand, S3Client,
} from '@aws-sdk/client-s3';
import { freePorts } from '../../../../../../test/shared/bench/free-ports.js';
import { PrivateFolder, type Daemon } from '../../../engine/postgres/testing/private-folder.js';
import type { S3Options } from '../s3-options.js';

const BUCKET = 'files';
const REGION = 'test-region';
const CREDENTIALS = { accessKeyId: 'test', secretAccessKey: 'a-secret-of-this-test' };
const PARTS = ['s3', 'master', 'volume', 'filer'];
const PORT_FLAGS = PARTS.flatMap((part) => [`${part}.port`, `${part}.port.grpc`]);

// No client of a test, here or in a child process, may look for credentials in the network.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

export class S3Server {
  readonly port: number;
  /** The program may lie where only the present user can read it. */
  readonly #folder = new PrivateFolder({ keepsUser: true });
  readonly #daemon: Daemon;
  readonly #ports: readonly number[];
  readonly #client: S3Client;
  readonly #secretFile = this.#folder.write('secret', CREDENTIALS.secretAccessKey);

  static async start(): Promise<S3Server> {
    const server = new S3Server(await freePorts(PORT_FLAGS.length));
    const [client, daemon] = [server.#client, server.#daemon];
    try {
      await daemon.until(() => client.send(new CreateBucketCommand({ Bucket: BUCKET })));
      return server;
    } catch (error) {
      await server.close();
      throw error;
    }
  }

  private constructor(ports: readonly number[]) {
    const { path } = this.#folder;
    const { accessKeyId: accessKey, secretAccessKey: secretKey } = CREDENTIALS;
    const identities = [{ name: 'test', credentials: [{ accessKey, secretKey }], actions: ['Admin'] }];
    this.port = ports[0] ?? 0;
    this.#ports = ports;
    this.#daemon = this.#folder.start('weed', [
      'server', '-s3', `-dir=${path}`, '-ip=127.0.0.1', '-ip.bind=127.0.0.1',
      ...PORT_FLAGS.map((flag, at) => `-${flag}=${ports[at]}`), '-s3.port.iceberg=0',
      `-s3.localSocket=${join(path, 's3.sock')}`, `-filer.localSocket=${join(path, 'filer.sock')}`,
      `-s3.config=${this.#folder.write('s3.json', JSON.stringify({ identities }))}`,
      '-master.telemetry=false', '-master.peers=none', '-master.volumeSizeLimitMB=1000',
      '-volume.max=20', '-volume.minFreeSpace=10MiB',
    ], 'KILL');
    this.#client = new S3Client({
      endpoint: `http://127.0.0.1:${this.port}`, region: REGION, credentials: CREDENTIALS,
      forcePathStyle: true, maxAttempts: 1, requestChecksumCalculation: 'WHEN_REQUIRED',
    });
  }

  /** SeaweedFS lets uploads wait during its first 15 s. */
  async untilWritable(): Promise<void> {
    for (const Key of ['first', 'second']) {
      await this.#daemon.until(() => this.#client.send(new PutObjectCommand({ Bucket: BUCKET, Key, Body: Key })));
    }
  }

  /** A place that no other test has. `port`: that of a proxy in front of the store. */
  newPlace(port = this.port): Required<S3Options> {
    const url = `s3://${BUCKET}/${randomUUID()}`;
    return { url, endpoint: `http://127.0.0.1:${port}`, region: REGION, credentials: CREDENTIALS };
  }

  /** The flags that say how to reach a place, without its URL. */
  flagsOf({ endpoint, region }: Required<S3Options>): string[] {
    return [
      '--s3-endpoint', endpoint, '--s3-region', region,
      '--s3-access-key-id', CREDENTIALS.accessKeyId, '--s3-secret-file', this.#secretFile,
    ];
  }

  /** All keys of a place, without its prefix. */
  async keysIn({ url }: S3Options): Promise<string[]> {
    const prefix = `${new URL(url).pathname.slice(1)}/`;
    const pages = paginateListObjectsV2({ client: this.#client }, { Bucket: BUCKET, Prefix: prefix });
    const keys: string[] = [];
    for await (const { Contents = [] } of pages) {
      keys.push(...Contents.map(({ Key = '' }) => Key.slice(prefix.length)));
    }
    return keys;
  }

  async close(): Promise<void> {
    this.#client.destroy();
    await this.#daemon.end('SIGKILL');
    await this.#folder.remove();
    // No flag moves these sockets.
    for (const [at, part] of PARTS.entries()) {
      rmSync(`/tmp/seaweedfs-${part}-grpc-${this.#ports[2 * at + 1]}.sock`, { force: true });
    }
  }
}
