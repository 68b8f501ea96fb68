/**
 * Some old libraries add a property to `Object.prototype`, which then appears in every loop over
 * any object. Oxbow must not take that property for data.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';

const app = defineApp({
  name: 'notes', version: 1,
  tables: { note: table<{ readonly id: string }>()({ key: 'id' }) },
  mutations: {
    add: mutation({
      args: unchecked<{ readonly id: string }>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }),
    }),
  },
});

it('a replica works in a program where a library has extended all objects', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-extended-'));
  const logger = { log: () => undefined };
  const node = createServer({ app, data: join(folder, 'data'), port: 0, auth: { devAuth: true }, logger });
  onTestFinished(async () => {
    await node.close();
    rmSync(folder, { recursive: true });
  });
  const { url } = await node.listen();
  const program = join(import.meta.dirname, 'extended-objects.ts');
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--conditions=oxbow-source', '--import', 'tsx', program, url, join(folder, 'replica'),
  ]);
  const at = new Date(5).toISOString();
  const parts = [{ text: 'one' }, {}];
  expect(JSON.parse(stdout)).toEqual([
    { kind: 'applied' }, { kind: 'applied' }, [{ id: '1', at, parts }, { id: '2', at, parts }],
  ]);
});
