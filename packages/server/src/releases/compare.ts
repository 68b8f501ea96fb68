/**
 * The rules for going from one release of an app to the next. A change that works in development,
 * where page, server and data change together, may still do harm in production, where old rows,
 * old pages, unsent calls and servers that are not updated yet all meet the new code.
 */
import { addStep, needsMinVersion, quoted, type Finding } from './finding.js';
import { narrowings, type Narrowing } from './narrowings.js';
import {
  FUNCTION, implies, inMutation, inTable, nextVersion, type Release, type ReleasedMutation,
  type ReleasedPart, type ReleasedTable,
} from './release.js';

/** `areRowsTried`: the app is also tried on a backup, which shows the rows that break a rule. */
export function compareReleases(
  was: Release, is: Release, areRowsTried = false,
): readonly Finding[] {
  return [
    ...appFindings(was, is),
    ...[...was.tables].flatMap(([name, old]) => [...tableFindings(name, old, was, is)]),
    ...[...was.mutations].flatMap(([name, old]) => [...mutationFindings(name, old, was, is)]),
    ...roleFindings(was, is),
    ...(areRowsTried ? [] : newConstraints(was, is)),
    ...misreadRows(was, is),
    ...(is.version === was.version ? newCalls(was, is) : []).map(({ name, change }) => ({
      name: `version-not-raised:${name}`,
      problem: `${change}, but the app is still at version ${is.version}.`,
      harm: 'If a new page reaches a server with the old code, its user\'s changes are rejected or lose a value.',
      cure: `Raise the app's \`version\` to ${is.version + 1}, so that such calls wait for a new server.`,
    })),
  ];
}

function* appFindings(was: Release, is: Release): Generator<Finding> {
  if (is.name !== was.name) {
    yield {
      name: 'app-renamed',
      problem: `The app's name changed from '${was.name}' to '${is.name}'.`,
      harm: 'The server would refuse its own data and all existing devices.',
      cure: `Keep \`name: '${was.name}'\`. If these are two apps, check each from a folder of its own.`,
    };
  }
  if (is.version < was.version) {
    yield {
      name: 'version-lowered',
      problem: `The app's version went down from ${was.version} to ${is.version}.`,
      harm: 'Users could not sync migrated spaces, and calls that need the newer version would wait.',
      cure: 'Revert the behaviour, but keep the versions, schemas and mutations.',
    };
  }
  if (is.minVersion < was.minVersion) {
    yield {
      name: 'min-version-lowered',
      problem: `The app's \`minVersion\` went down from ${was.minVersion} to ${is.minVersion}.`,
      harm: 'Users with an old page could again overwrite rows that they have misread.',
      cure: `Keep \`minVersion: ${was.minVersion}\`.`,
    };
  }
}

const HARM_TO_ROWS: Readonly<Record<Narrowing['kind'], string>> = {
  required: 'Users\' existing rows may lack it although your code relies on it. A default applies only when a row is written.',
  removed: 'Users would no longer see the values that they have stored in it.',
  changed: 'Users\' existing rows may no longer fit, so pages would misread them and edits could be rejected.',
};

function* tableFindings(
  name: string, old: ReleasedTable, was: Release, is: Release,
): Generator<Finding> {
  const table = is.tables.get(name);
  const next = nextVersion(was, is);
  if (table === undefined) {
    return yield {
      name: `table-removed:${name}`,
      problem: `The table '${name}' is gone.`,
      harm: 'Users would no longer see its rows, and a table with a new name starts empty.',
      cure: 'Keep the table until you have copied its rows or no longer need them.',
      harmsData: true,
    };
  }
  if (table.key !== old.key) {
    yield {
      name: `key-changed:${name}`,
      problem: `The key of the table '${name}' changed from '${old.key}' to '${table.key}'.`,
      harm: 'Existing rows stay under their old keys, so users could no longer find or edit them.',
      cure: `Keep \`key: '${old.key}'\` and add an index, or copy the rows to a new table.`,
      harmsData: true,
    };
  }
  for (const step of old.steps.filter((one) => !table.steps.includes(one))) {
    yield {
      name: `step-removed:${name}:${step}`,
      problem: `The \`migrate\` step ${step} of the table '${name}' is gone.`,
      harm: 'Users whose space, device or backup still has older rows would get them unconverted.',
      cure: 'Put the step back. Released steps stay in the app for good.',
      harmsData: true,
    };
  }
  for (const step of table.steps.filter((one) => one <= was.version && !old.steps.includes(one))) {
    yield {
      name: `step-too-late:${name}:${step}`,
      problem: `The \`migrate\` step ${step} of the table '${name}' is new, but version ${step} is already released.`,
      harm: 'Users whose spaces have reached that version would never get their rows converted.',
      cure: `Give the step the number ${next}, and the app \`version: ${next}\`.`,
      harmsData: true,
    };
  }
  if (table.steps.some((step) => !old.steps.includes(step))) return;
  for (const { path, kind, text, isRule = false } of between(old, table)) {
    const alternative = kind === 'required' ? ' Or make the field optional.' : '';
    yield {
      name: `field-${kind}:${name}${path}`,
      problem: `${inTable(name, path)} ${text}.`,
      harm: HARM_TO_ROWS[kind],
      cure: addStep(name, is.version, next) + alternative,
      harmsData: !isRule,
    };
  }
}

/** Is empty unless both releases describe their roles. */
export const lostRoles = (was: Release, is: Release): readonly string[] =>
  (was.roles ?? []).filter((role) => is.roles?.includes(role) === false);

/** Unlike a value of an enum, a role has no step as its cure, because its tables are built in. */
const roleFindings = (was: Release, is: Release): readonly Finding[] =>
  lostRoles(was, is).map((role) => ({
    name: `role-removed:${role}`,
    problem: `The role '${role}' is gone.`,
    harm: 'Members who have it, or are invited with it, would lose their access, and their devices would delete the rows.',
    cure: `Keep '${role}' in \`roles\`, beside its new name if it has one. Once no member or invitation has it, remove it and accept this finding.`,
    harmsData: true,
  }));

function* newConstraints(was: Release, is: Release): Generator<Finding> {
  for (const [name, { constraints = [] }] of is.tables) {
    const old = was.tables.get(name);
    if (old === undefined) continue;
    for (const added of constraints) {
      if (old.constraints?.some((one) => implies(one, added))) continue;
      const what = added === FUNCTION ? 'a function in `constraints`' : `the constraint '${added}'`;
      yield {
        name: `constraint-added:${name}:${added}`,
        problem: `The table '${name}' has a stricter rule than before: ${what}.`,
        harm: 'Users\' existing rows may break it although your code relies on it, and their unsent changes may be rejected.',
        cure: 'Give a backup with --from, which lists those rows. If there are none, this finding goes away.',
      };
    }
  }
}

const unsentCalls = (fate: string): string => `Users with unsent changes or an old page would ${fate}.`;

function* mutationFindings(
  name: string, old: ReleasedMutation, was: Release, is: Release,
): Generator<Finding> {
  const mutation = is.mutations.get(name);
  if (mutation === undefined) {
    return yield {
      name: `mutation-removed:${name}`,
      problem: `The mutation '${name}' is gone.`,
      harm: unsentCalls('have their calls rejected with `mutation-unknown`'),
      cure: 'Keep it in the app. If you have renamed it, keep the old name beside the new one.',
    };
  }
  if (mutation.version < old.version) {
    return yield {
      name: `version-lowered:${name}`,
      problem: `The version of the mutation '${name}' went down from ${old.version} to ${mutation.version}.`,
      harm: unsentCalls('have their calls rejected with `mutation-unknown`'),
      cure: `To return to the earlier arguments, give it \`version: ${old.version + 1}\` and another \`upgrade\` step.`,
    };
  }
  for (const from of [...old.upgrades, old.version]) {
    if (from === mutation.version || mutation.upgrades.includes(from)) continue;
    yield {
      name: `upgrade-missing:${name}:${from}`,
      problem: `The mutation '${name}' has no \`upgrade\` from version ${from}.`,
      harm: unsentCalls('have their calls rejected with `mutation-outdated`'),
      cure: `Give it \`upgrade: { ${from}: (args) => … }\`, and keep that for as long as a device may have such calls.`,
    };
  }
  if (mutation.version > old.version) return;
  const raise = is.version > was.version ? '' : `, and raise the app's \`version\` to ${was.version + 1}`;
  for (const { path, kind, text } of between(old, mutation)) {
    // Only the app's version tells the server that a call is from an older release.
    const isLost = kind === 'removed' && is.version <= was.version;
    const code = kind === 'removed' ? 'mutation-outdated' : 'args-invalid';
    yield {
      name: `argument-${kind}:${name}${path}`,
      problem: `${inMutation(name, path)} ${text}.`,
      harm: unsentCalls(isLost ? 'lose the value that they entered' : `have their calls rejected with \`${code}\``),
      cure: `Give the mutation \`version: ${old.version + 1}\` and \`upgrade: { ${old.version}: (args) => … }\`${raise}.`,
      harmsData: isLost,
    };
  }
}

/** A step that comes with an upgrade may change what a field means, such as its unit. */
function* misreadRows(was: Release, is: Release): Generator<Finding> {
  const [upgraded] = [...is.mutations].find(([name, { version, schema }]) =>
    schema !== 'built-in' && version > (was.mutations.get(name)?.version ?? Infinity)) ?? [];
  for (const [name, table] of is.tables) {
    const [old, step] = [was.tables.get(name), Math.max(...table.steps)];
    if (old === undefined || step <= Math.max(was.version, is.minVersion)) continue;
    const changes = between(old, table).filter(({ kind }) => kind !== 'required');
    const fields = new Set(changes.map(({ path }) => name + path));
    const subject = `The \`migrate\` step ${step} of the table '${name}'`;
    if (fields.size > 0) {
      // A backup may be several releases old, and an earlier step may have made the changes.
      const isCovered = table.steps.some((one) => one > was.version && one <= is.minVersion);
      const harmsData = !isCovered && changes.some(({ isRule }) => !isRule);
      yield { ...needsMinVersion(name, `${subject} removes or changes ${quoted(fields)}`, step), harmsData };
    } else if (upgraded) {
      yield needsMinVersion(name, `${subject} comes with a new \`upgrade\` of '${upgraded}'`, step);
    }
  }
}

/** The mutations with calls that the old release can't run faithfully. */
export function newCalls(was: Release, is: Release): readonly { name: string; change: string }[] {
  return [...is.mutations].flatMap(([name, mutation]) => {
    const old = was.mutations.get(name);
    if (mutation.schema === 'built-in') return [];
    if (old === undefined) return [{ name, change: `The mutation '${name}' is new` }];
    if (mutation.version > old.version) return [{ name, change: `The mutation '${name}' has a new version` }];
    // The cure for narrower arguments already includes a new version.
    if (between(old, mutation).length > 0) return [];
    return between(mutation, old).map(({ path, kind }) =>
      ({ name, change: `${inMutation(name, path)} ${kind === 'removed' ? 'is new' : 'accepts more than before'}` }));
  });
}

export const between = (was: ReleasedPart, is: ReleasedPart): readonly Narrowing[] =>
  (typeof was.schema === 'string' || typeof is.schema === 'string' ? [] : narrowings(was.schema, is.schema));
