/** Which findings keep a server from starting. */
import type { AppDefinition } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import * as z from 'zod';
import { nameOf } from '../../../packages/server/src/releases/finding.js';
import { verdictOn } from '../../../packages/server/src/releases/refusal.js';
import {
  described, edited, LOW_MIN_VERSION, RAISED, recorded, RENAMED, SAFE, STEP, UPGRADE, zodLibrary, type Edit,
} from './edits.js';

const appAfter = (edit: Edit): AppDefinition => edited(zodLibrary(z), edit);
const verdict = (was: Edit, is: Edit) => verdictOn(recorded(appAfter(was)), described(appAfter(is)));
const refused = (was: Edit, is: Edit): string[] => verdict(was, is).refused.map(nameOf);
const keep = <T>(row: T): T => row;

test.each<[string, Edit]>([
  ['field-required:job.by', { row: { by: 'withDefault' } }],
  ['field-required:job.note', { ...RAISED, row: { note: 'withDefault' } }],
  ['field-removed:job.note', { row: RENAMED }],
  ['field-removed:job.note', { ...RAISED, row: { note: null } }],
  ['field-changed:job.due', { row: { due: 'text' } }],
  ['field-changed:job.state', { ...RAISED, row: { state: 'onlyOpen' } }],
  ['key-changed:job', { table: { key: 'title' } }],
  ['table-removed:job', { tableName: 'task' }],
  ['step-removed:job:2', { table: { migrate: {} } }],
  ['min-version:job:3', { ...STEP, ...LOW_MIN_VERSION, row: RENAMED }],
  ['argument-removed:save.note', { args: RENAMED }],
])('a server refuses %s (%#)', (name, edit) => {
  expect(refused({}, edit)).toEqual([name]);
});

test('a server refuses a new step with the number of a version that it has run', () => {
  expect(refused(RAISED, STEP)).toEqual(['step-too-late:job:3']);
});

test.each<[string, Edit]>([
  ['field-changed:job.title', { ...RAISED, row: { title: 'max80' } }],
  ['mutation-removed:save', { ...RAISED, mutationNames: ['store'] }],
  ['argument-required:save.by', { ...RAISED, args: { by: 'text' } }],
  ['argument-removed:save.note', { ...RAISED, args: RENAMED }],
  ['version-not-raised:close', { mutationNames: ['save', 'close'] }],
  ['min-version:job:3', { ...STEP, ...UPGRADE, ...LOW_MIN_VERSION }],
])('a server only logs %s, which loses nothing in silence', (name, edit) => {
  expect(refused({}, edit)).toEqual([]);
  expect(verdict({}, edit).logged.map(nameOf)).toEqual([name]);
});

test.each(Object.entries(SAFE))('a server runs %s, and its rollback', (_name, edit) => {
  expect(verdict({}, edit)).toEqual({ refused: [], logged: [] });
  expect(refused(edit, {})).toEqual([]);
});

test('a server runs the rollback of an unsafe release that has raised the version', () => {
  expect(refused({ ...RAISED, row: { by: 'text' } }, {})).toEqual([]);
});

test('data that has missed a rename and a later step accepts the present release', () => {
  const table = { migrate: { 2: keep, 3: keep, 4: keep } };
  expect(refused({}, { app: { version: 4, minVersion: 3 }, table, row: { ...RENAMED, by: 'text' } })).toEqual([]);
});

test('an accepted finding passes on the way to its version, and not afterwards', () => {
  const accept = { 3: ['key-changed:job'] };
  const accepted = { app: { version: 3, accept }, table: { key: 'title' } };
  expect(verdict({}, accepted)).toEqual({ refused: [], logged: [] });
  expect(refused({}, { ...accepted, app: { version: 5, accept } })).toEqual([]);
  expect(refused(accepted, { app: { version: 4, accept } })).toEqual(['key-changed:job']);
  expect(refused({}, { ...accepted, row: { by: 'text' } })).toEqual(['field-required:job.by']);
});

test('a finding can be accepted under a reused version, but only once', () => {
  const accept = { 2: ['key-changed:job'] };
  const accepted = { app: { accept }, table: { key: 'title' } };
  expect(refused({}, accepted)).toEqual([]);
  expect(refused(accepted, {})).toEqual([]);
  expect(refused({}, { ...accepted, app: { version: 3, accept } })).toEqual([]);
  expect(refused(accepted, { ...accepted, table: { key: 'state' } })).toEqual(['key-changed:job']);
});

test('an `accept` without lists is refused, because its description could not be read again', () => {
  const accept = JSON.parse('{ "2": "key-changed:job" }');
  expect(() => described(appAfter({ app: { accept } }))).toThrow('a list of names for each version');
});
