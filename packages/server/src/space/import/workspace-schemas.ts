/**
 * Schemas for the tables of `@oxbow/sdk/workspaces`. Those tables have none of their own, because
 * their mutations check what they write, and every page would have to load them. An import runs no
 * mutation, so it applies these instead. Stored rows and exports never meet them.
 */
import { validate, type AnySchema, type AppDefinition, type TableShape } from '@oxbow/sdk/internal';
import { isFields } from './export-lines.js';

interface Field {
  readonly accepts: (value: unknown, app: AppDefinition) => boolean;
  /** Completes "must be …". */
  readonly wanted: string;
}

const text = (charsMax: number): Field => ({
  accepts: (value) => typeof value === 'string' && value.trim() !== '' && value.length <= charsMax,
  wanted: `a string of 1 to ${charsMax} characters`,
});

const or = (other: unknown, { accepts, wanted }: Field): Field =>
  ({ accepts: (value, app) => value === other || accepts(value, app), wanted });

const NAME = text(100);
const TOKEN = text(256);
const ID: Field = {
  accepts: (value) => typeof value === 'string' && /^[\w-]{1,64}$/.test(value),
  wanted: 'a string of 1 to 64 letters, digits, `_` and `-`',
};
const ROLE: Field = { accepts: isRoleOf, wanted: "one of the app's roles, as `setRole` accepts them" };
const NOTICE: Field = {
  accepts: (value) => isFields(value) && Object.keys(value).length === 2 &&
    (value['reason'] === 'removed' || value['reason'] === 'deleted') && typeof value['name'] === 'string',
  wanted: 'an object with only a `reason` and a `name`',
};

const TABLES = new Map<string, Readonly<Record<string, Field>>>([
  ['workspace', {
    id: ID, name: NAME,
    isDeleted: or(undefined, { accepts: (value) => value === true, wanted: 'true, or left out' }),
  }],
  ['formerWorkspace', { id: ID, notice: or(undefined, NOTICE) }],
  ['member', { user: TOKEN, name: NAME, role: ROLE }],
  ['invitation', {
    id: TOKEN, role: ROLE, by: or(null, TOKEN), history: or(undefined, TOKEN),
    endsAt: { accepts: Number.isFinite, wanted: 'a number of milliseconds' },
  }],
]);

/** Returns the shape with a schema if the table is one of workspaces, and otherwise as it is. */
export function withWorkspaceSchema(shape: TableShape, app: AppDefinition): TableShape {
  const fields = TABLES.get(shape.name);
  const tables = 'tables' in app && isFields(app.tables) ? app.tables : {};
  if (fields === undefined || !isBuiltIn(tables[shape.name])) return shape;
  return { ...shape, schema: schemaOf(fields, app) };
}

const isBuiltIn = (part: unknown): boolean => isFields(part) && part['isBuiltIn'] === true;

/** Only the arguments of these mutations know the roles. */
function isRoleOf(role: unknown, { definitions }: AppDefinition): boolean {
  const args = ['setRole', 'createInvitation'].map((name) => definitions.get(name)).find(isBuiltIn)?.args;
  return typeof role === 'string' && args !== undefined && validate(args, { user: '-', id: '-', role }).ok;
}

/** Like an object of Zod, it drops the fields that it doesn't know. */
const schemaOf = (fields: Readonly<Record<string, Field>>, app: AppDefinition): AnySchema => ({
  '~standard': {
    version: 1,
    vendor: 'oxbow',
    validate(given) {
      const row = isFields(given) ? given : {};
      const issues = Object.entries(fields)
        .filter(([name, { accepts }]) => !accepts(row[name], app))
        .map(([name, { wanted }]) => ({ path: [name], message: `must be ${wanted}` }));
      const known = Object.entries(row).filter(([name]) => Object.hasOwn(fields, name));
      return issues.length > 0 ? { issues } : { value: Object.fromEntries(known) };
    },
  },
});
