/**
 * `npm run bench -- signatures` measures what it costs a device with `peers()` to save the signed
 * commits. It takes turns with a device without `peers()`, which gets no signatures.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineApp, file, keysFile, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import type { Storage, StoreOp } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { createServer, silentLogger } from '../../../packages/server/src/index.js';
import { Wires } from '../../features/groups/wires.js';
import { median } from './statistics.js';

const RUNS = 5;
const COMMITS = 1_000;
type Note = { readonly id: number; readonly text: string };

const app = defineApp({
  name: 'signatures', version: 1, tables: { note: table<Note>()({ key: 'id' }) },
  mutations: { set: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }) },
});

export async function measureSignatures({ quick }: { readonly quick?: boolean | undefined }): Promise<Record<string, number>> {
  const samples = new Map<string, number[]>();
  for (let run = 0; run < (quick ? 1 : RUNS); run++) {
    for (const name of ['signed', 'plain']) {
      for (const [figure, value] of Object.entries(await measure(name === 'signed'))) {
        samples.set(`${name}.${figure}`, [...samples.get(`${name}.${figure}`) ?? [], value]);
      }
    }
  }
  return Object.fromEntries([...samples].map(([name, values]) => [name, median(values)]));
}

async function measure(withPeers: boolean): Promise<Record<string, number>> {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-signatures-'));
  const peersFile = join(folder, 'peers.json');
  addPeersKey(peersFile);
  const node = createServer({
    app, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, peers: { file: peersFile }, logger: silentLogger,
  });
  const { url } = await node.listen();
  const writes: (readonly StoreOp[])[] = [];
  const start = () => openReplica({
    app, dev: false, storage: watched(file(join(folder, 'store')), writes),
    sync: [
      server(url, { token: 'dev:ann' }),
      ...(withPeers ? [peers({ keys: keysFile(join(folder, 'keys')), connection: () => new Wires().connection('ann') })] : []),
    ],
  });
  try {
    const first = await start();
    const site = await first.open('site');
    const commitsMs = await processorMs(async () => {
      for (let i = 0; i < COMMITS; i++) await site.mutate.set({ id: i % 100, text: 'x'.repeat(100) }).until('decided');
    });
    await first.close({ discard: true });
    const second = await start();
    second.goOffline();
    const openMs = await processorMs(() => second.open('site'));
    await second.close({ discard: true });
    const sizes = writes.flat().map((op) => [`${op.collection} ${op.key}`, op.kind === 'put' ? op.value.length : 0] as const);
    return {
      writes_per_commit: writes.length / COMMITS, written_chars_per_commit: sum(sizes) / COMMITS,
      stored_kib: sum(new Map(sizes)) / 1024, processor_ms_per_commit: commitsMs / COMMITS, open_processor_ms: openMs,
    };
  } finally {
    await node.close();
    rmSync(folder, { recursive: true });
  }
}

const sum = (sizes: Iterable<readonly [string, number]>): number =>
  [...sizes].reduce((total, [, size]) => total + size, 0);

/** It includes the server, which runs in this process. */
async function processorMs(work: () => Promise<unknown>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

const watched = (storage: Storage, writes: (readonly StoreOp[])[]): Storage => ({
  ...storage,
  open: (done) => storage.open((opened) => {
    if (opened.ok) {
      const write = opened.value.write.bind(opened.value);
      opened.value.write = (ops, ...rest) => {
        writes.push(ops);
        write(ops, ...rest);
      };
    }
    done(opened);
  }),
});
