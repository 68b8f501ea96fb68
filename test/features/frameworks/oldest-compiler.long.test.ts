/** Compiles and runs an app with the oldest TypeScript and Zod that the manual allows. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { fetchedPackages } from '../../product/install/fetched-packages.js';
import { OLDEST_FOR_APPS } from './other-versions.js';

const PROGRAM = `
  import { defineApp, memory, mutation, openReplica, table } from '@oxbow/sdk';
  import type * as backend from '@oxbow/sdk/backend';
  import type * as files from '@oxbow/sdk/files';
  import type * as text from '@oxbow/sdk/text';
  import type * as workspaces from '@oxbow/sdk/workspaces';
  import * as z from 'zod';
  const Task = z.object({ id: z.string(), hour: z.number(), done: z.boolean().default(false) });
  const app = defineApp({
    name: 'tasks', version: 1,
    tables: { task: table({ schema: Task, key: 'id', indexes: { byHour: ['hour'] }, unique: ['byHour'] }) },
    mutations: { add: mutation({ args: Task, apply: (tx, task) => tx.task.put(task) }) },
  });
  const replica = await openReplica({ app, storage: memory() });
  const space = await replica.open('team');
  space.mutate.add({ id: 'a', hour: 9 });
  const done: boolean[] = space.query((tx) => tx.task.index('byHour').get(9).all().map((task) => task.done));
  export function mistakes() {
    // @ts-expect-error
    space.mutate.add({ id: 'a', hour: '9' });
    // @ts-expect-error
    space.query((tx) => tx.task.index('byDay'));
  }
  console.log(done);
  await replica.close();
`;

test('an app compiles and runs with the oldest TypeScript and Zod', async () => {
  const cwd = resolve('.tmp/oldest-compiler');
  fetchedPackages(cwd, OLDEST_FOR_APPS);
  const compilerOptions = { strict: true, module: 'nodenext', target: 'es2022', types: [] };
  writeFileSync(join(cwd, 'tsconfig.json'), JSON.stringify({ files: ['main.mts'], compilerOptions }));
  writeFileSync(join(cwd, 'main.mts'), PROGRAM);
  const node = (file: string) => promisify(execFile)(process.execPath, [file], { cwd }).catch((error) => error);
  expect(await node('node_modules/typescript/bin/tsc')).toEqual({ stdout: '', stderr: '' });
  expect(await node('main.mjs')).toEqual({ stdout: '[ false ]\n', stderr: '' });
}, 900_000);
