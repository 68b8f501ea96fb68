/**
 * What `oxbow check` says about a release without refusing it: whether it can be rolled back, and
 * which changes the team has to review itself, because only a function can make them safe.
 */
import { between, lostRoles, newCalls } from '../../releases/compare.js';
import { quoted } from '../../releases/finding.js';
import { inMutation, inTable, type Release, type ReleasedPart } from '../../releases/release.js';

/** Says what would happen if the team shipped `is` and then deployed `was` again. */
export function rollbackAdvice(was: Release, is: Release): string {
  const migrated = [...is.tables].filter(([, { steps }]) => Math.max(...steps) > was.version);
  if (migrated.length > 0) {
    return `This release can't be rolled back, because it migrates ${quoted(migrated.map(([name]) => name))}. ${REVERT}`;
  }
  const waiting = new Set(newCalls(was, is).map(({ name }) => name));
  const newRoles = lostRoles(is, was);
  // Going back, a new field is a removed one, and a wider field is a narrower one.
  const undone = [...is.tables].flatMap(([name, table]) =>
    between(table, was.tables.get(name) ?? table).map((narrowing) => ({ name, ...narrowing })));
  const widened = new Set(undone.filter(({ kind }) => kind !== 'removed').map(({ name, path }) => name + path));
  const added = undone.filter(({ kind }) => kind === 'removed');
  const atRisk = new Set([...added.map(({ name, path }) => `'${name}${path}'`), ...newNestedArguments(was, is)]);
  return [
    atRisk.size === 0 ? 'This release can be rolled back.'
      : `Rolling this release back can lose the values of ${[...atRisk].join(', ')}. The old code strips unknown fields from ` +
        'arguments, so it erases them if it writes a row from its arguments with `put`, or replaces the list or object around them.',
    ...(waiting.size > 0 ? [`New calls of ${quoted(waiting)} would then wait on their devices until you ship it again.`] : []),
    ...(widened.size > 0 ? [`The old code may then find values in ${quoted(widened)} that it doesn't expect.`] : []),
    ...(newRoles.length > 0 ? [`Don't hand out ${quoted(newRoles)} while you may still roll back, because those members would lose their access.`] : []),
    ...(atRisk.size > 0 ? [REVERT] : []),
  ].join(' ');
}

const REVERT = 'To take it back, revert the behaviour, but keep the versions, schemas and mutations.';

/** True for a field inside a list or an inner object, which `update` replaces as a whole. */
const isNested = (path: string): boolean => path.lastIndexOf('.') > 0;

const newNestedArguments = (was: Release, is: Release): readonly string[] =>
  [...is.mutations].flatMap(([name, mutation]) =>
    between(mutation, was.mutations.get(name) ?? mutation)
      .filter(({ kind, path }) => kind === 'removed' && isNested(path))
      .map(({ path }) => `'${path.replace(/^\./u, '')}' in the mutation '${name}'`));

/** The changes since `was` that the comparison can't judge, as lines for "Not checked". */
export function uncheckedChanges(was: Release, is: Release): readonly string[] {
  const tables = [...is.tables].flatMap(([name, table]) => {
    const old = was.tables.get(name);
    if (old === undefined) return [];
    const step = table.steps.find((one) => !old.steps.includes(one));
    const converter = step === undefined ? undefined : `The new \`migrate\` step of the table '${name}'`;
    return [...uncheckedIn(old, table, (path) => inTable(name, path), converter)];
  });
  const mutations = [...is.mutations].flatMap(([name, mutation]) => {
    const old = was.mutations.get(name);
    if (old === undefined) return [];
    const converter = mutation.version > old.version ? `The new \`upgrade\` of the mutation '${name}'` : undefined;
    return [...uncheckedIn(old, mutation, (path) => inMutation(name, path), converter)];
  });
  const roles = is.roles && !was.roles
    ? ['The roles: the last release has recorded none to compare them with. Record them with --update.'] : [];
  return [...tables, ...mutations, ...roles];
}

/** `converter` names the new function that has to convert the old values, if there is one. */
function* uncheckedIn(
  old: ReleasedPart, part: ReleasedPart, subject: (path: string) => string,
  converter: string | undefined,
): Generator<string> {
  if (typeof old.schema === 'string' && typeof part.schema === 'object') {
    return yield `${subject('')}: the last release has no schema to compare it with.`;
  }
  const changes = between(old, part).map(({ path, text }) => `\n    - ${subject(path)} ${text}.`);
  if (converter !== undefined && changes.length > 0) {
    yield `${converter} must cover each of these changes:${changes.join('')}`;
  }
  for (const [path, value] of Object.entries(part.defaults ?? {})) {
    const former = old.defaults?.[path];
    if (value === former) continue;
    yield former === undefined
      ? `${subject(path)}: it has the default ${value}, and the last release has recorded none.`
      : `${subject(path)}: its default is now ${value} instead of ${former}, also for the unsent calls of old pages.`;
  }
}
