/** Where the generation (files/generation.ts) is written: in a data directory, and in a store. */
import { randomUUID } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { ensureFolder } from '@oxbow/sdk/internal/disk';
import { errorMessage, isCount, OxbowError } from '@oxbow/sdk/internal';
import type { Found } from '../../files/chunk-store.js';
import { Generation, type OwnGeneration } from '../../files/generation.js';
import { noteFile } from '../disk/note-file.js';
import type { S3Bucket } from './s3-bucket.js';
import type { S3Owner } from './s3-owner.js';
import { tell } from './tell.js';

export interface GenerationPlace<Read> {
  read(): Promise<Read | undefined> | Read | undefined;
  write(generation: number): Promise<void> | void;
}

export interface DataPlace extends GenerationPlace<OwnGeneration> {
  /** Each node with a disk has its own generation, and this tells them apart in the bucket. */
  readonly name?: (() => string | undefined) | undefined;
}

/** Never written again, so its inode and time of birth stay until somebody copies it. */
const SITE = 'files-site.json';

export function inDataDirectory(data: string, isInCluster: boolean): DataPlace {
  const note = noteFile(data, 'files-generation.json');
  const newName = isInCluster ? randomUUID() : undefined;
  const site = (): string | undefined => {
    const found = statSync(join(data, SITE), { bigint: true, throwIfNoEntry: false });
    return found && `${found.ino} ${found.birthtimeNs}`;
  };
  const name = (): string | undefined => {
    const noted = note.read()?.['name'];
    return typeof noted === 'string' ? noted : newName;
  };
  const read = (): OwnGeneration | undefined => {
    const noted = note.read();
    return noted && { generation: countOf(noted['generation']), isElsewhere: noted['site'] !== site() };
  };
  const write = (wanted: number): void => {
    if (site() === undefined) noteFile(data, SITE).write({});
    const generation = Math.max(wanted, read()?.generation ?? 0);
    note.write({ name: name(), generation, site: site() });
  };
  return { name, read, write };
}

/** Once `ended` is aborted, the data is left alone, because another process may have it. */
export function generationInBucket(
  bucket: S3Bucket, owner: S3Owner, data: DataPlace, ended?: AbortSignal,
): Generation {
  const key = (): string => `generation-${data.name?.() ?? owner.cluster()}`;
  return generationIn(bucket.url, data, ended, {
    read: async () => countOf(Number(Buffer.from(await bucket.get(key()) ?? []).toString())),
    write: async (generation) => {
      await owner.mustHaveOwnedLately();
      await bucket.put(key(), Buffer.from(String(generation)));
    },
  });
}

export function generationInFolder(path: string, data: DataPlace, ended: AbortSignal): Generation {
  const note = noteFile(path, 'generation.json');
  return generationIn(`'${path}'`, data, ended, {
    read: () => countOf(note.read()?.['generation']),
    write: (generation) => {
      ensureFolder(path);
      note.write({ generation });
    },
  });
}

function generationIn(
  url: string, data: DataPlace, ended: AbortSignal | undefined, store: GenerationPlace<number>,
): Generation {
  const run = <T>(task: GenerationPlace<T>['read'], done: Found<T>): void => {
    const result = Promise.resolve().then(() => {
      ended?.throwIfAborted();
      return task();
    });
    tell(result.catch((cause: unknown) => {
      throw new OxbowError('files-unavailable', errorMessage(cause), { cause });
    }), done);
  };
  return new Generation({
    url,
    readStore: (done) => run(() => store.read(), done),
    readData: (done) => run(() => data.read(), done),
    writeStore: (number, done) => run(() => store.write(number), (_, error) => done(error)),
    writeData: (number, done) => run(() => data.write(number), (_, error) => done(error)),
  });
}

const countOf = (value: unknown): number => (isCount(value) ? value : 0);
