/** A role that a release drops would end the access of its members. */
import { defineApp } from '@oxbow/sdk';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { defineInvitations, defineWorkspaces, invitationTable, type Roles } from '@oxbow/sdk/workspaces';
import { describe, expect, test } from 'vitest';
import { rollbackAdvice, uncheckedChanges } from '../../../packages/server/src/cli/check/advice.js';
import { compareReleases } from '../../../packages/server/src/releases/compare.js';
import { nameOf } from '../../../packages/server/src/releases/finding.js';
import { verdictOn } from '../../../packages/server/src/releases/refusal.js';
import { unrecordedParts } from '../../../packages/server/src/releases/release-file.js';
import { described, recorded } from './edits.js';

type AppWith = (version: number, roles: Roles, accept?: AppDefinition['accept']) => AppDefinition;

const withWorkspaces: AppWith = (version, roles, accept) => {
  const { tables, mutations, access } = defineWorkspaces({ roles });
  return defineApp({ name: 'clinic', version, accept, tables, mutations, access });
};

const withInvitations: AppWith = (version, roles, accept) => {
  const { mutations } = defineInvitations({ roles, join: () => undefined });
  return defineApp({ name: 'clinic', version, accept, tables: { invitation: invitationTable<string>() }, mutations });
};

const FIRST: Roles = { owner: 'manage', member: 'rw' };
const RENAMED: Roles = { owner: 'manage', staff: 'rw' };
const BOTH: Roles = { ...FIRST, ...RENAMED };

const refused = (was: AppDefinition, is: AppDefinition): string[] =>
  verdictOn(recorded(was), described(is)).refused.map(nameOf);

describe.each([['defineWorkspaces', withWorkspaces], ['defineInvitations', withInvitations]])('a role of %s', (_name, appWith) => {
  const first = appWith(1, FIRST);

  test('cannot be renamed or removed', () => {
    expect(refused(first, appWith(1, RENAMED))).toEqual(['role-removed:member']);
    expect(refused(first, appWith(2, RENAMED))).toEqual(['role-removed:member']);
    expect(refused(first, appWith(2, { owner: 'manage' }))).toEqual(['role-removed:member']);
  });

  test('can stay beside its new name, and go once the app accepts that', () => {
    const both = appWith(2, BOTH);
    expect(compareReleases(recorded(first), described(both))).toEqual([]);
    expect(refused(both, appWith(3, RENAMED, { 3: ['role-removed:member'] }))).toEqual([]);
  });

  test.each([1, 2])('that version %i adds must be recorded, and allows a rollback with a warning', (version) => {
    const both = appWith(version, BOTH);
    expect(unrecordedParts(recorded(first), described(both))).toContain('the roles');
    expect(refused(both, first)).toEqual([]);
    expect(rollbackAdvice(recorded(first), described(both))).toContain("Don't hand out 'staff'");
  });

  test('is not compared with a description that has no roles', () => {
    const { roles: _, ...old } = recorded(first);
    const renamed = described(appWith(1, RENAMED));
    expect([...compareReleases(old, renamed), ...unrecordedParts(old, renamed)]).toEqual([]);
    expect(uncheckedChanges(old, renamed)).toEqual([expect.stringContaining('The roles')]);
  });
});
