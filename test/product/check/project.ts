/**
 * A project in which `oxbow check` runs as a process, and an app that fills a server with its rows.
 */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { defineApp, mutation, table } from '@oxbow/sdk';
import * as z from 'zod';
import { appSource, newProject } from '../dev/project.js';

export const BIN = join(import.meta.dirname, '../../../packages/server/bin/oxbow.js');

export const oxbowCheck = (cwd: string, ...args: readonly string[]): Promise<{ code: unknown; out: string }> =>
  new Promise((resolve) => {
    execFile(process.execPath, [BIN, 'check', ...args], { cwd }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : error.code, out: stdout + stderr }));
  });

export function checkedProject() {
  const { root, save } = newProject();
  return {
    root, save, file: join(root, 'oxbow-app.json'),
    edit: (parts: Parameters<typeof appSource>[0]) => save('app.ts', appSource(parts)),
    check: (...flags: readonly string[]) => oxbowCheck(root, 'app.ts', ...flags),
  };
}

type Note = { id: string; text: string };

/** With a step, it is version 2. */
export const fillingApp = (step?: (note: Note) => Note) => defineApp({
  name: 'notes', version: step ? 2 : 1,
  tables: { note: table<Note>({ key: 'id', migrate: step ? { 2: step } : {} }) },
  mutations: {
    fill: mutation({
      args: z.object({ from: z.number(), count: z.number(), text: z.string() }),
      apply: (tx, { from, count, text }) => {
        for (let at = from; at < from + count; at++) tx.note.put({ id: `n${at}`, text }, { overwrite: true });
      },
    }),
  },
});
