/** A reason not to ship a release, as `oxbow check` and the servers print it. */

export interface Finding {
  /** The name under which a team accepts it, such as `table-removed:job`. */
  readonly name: string;
  /** What has changed, with the name of the table, mutation or field. */
  readonly problem: string;
  readonly examples?: readonly string[];
  /** Who would be harmed, and how. */
  readonly harm: string;
  readonly cure: string;
  /** True if values would be hidden, misread or lost without any error, so a server refuses it. */
  readonly harmsData?: boolean;
}

export const findingText = ({ problem, examples = [], harm, cure }: Finding): string =>
  [problem, ...examples.map((example) => `  - ${example}`), `  Risk: ${harm}`, `  Fix:  ${cure}`].join('\n');

/** A path may contain characters that a shell would interpret, so these are percent-encoded. */
export const nameOf = ({ name }: Finding): string => name.replaceAll('[]', '')
  .replace(/[^\p{L}\p{N}_.:-]/gu, (sign) => `%${sign.codePointAt(0)?.toString(16)}`);

/** The cure for rows that need a new step. `step` is the first version that has not shipped. */
export const addStep = (table: string, version: number, step: number): string =>
  `${version < step ? `Raise the app's \`version\` to ${step}, and give` : 'Give'} the table '${table}' ` +
  `\`migrate: { ${step}: (row: object) => ({ ...row, … }) }\`.`;

export const needsMinVersion = (table: string, change: string, step: number): Finding => ({
  name: `min-version:${table}:${step}`,
  problem: `${change}, but \`minVersion\` is below ${step}.`,
  harm: 'Users with an old page still open would misread the migrated rows, and overwrite them with wrong values.',
  cure: `Remove \`minVersion\` from defineApp, or set it to ${step}. Work that was done before the migration still commits.`,
});

export const countOf = (count: number, noun: string): string =>
  `${count.toLocaleString('en')} ${noun}${count === 1 ? '' : 's'}`;

export const quoted = (names: Iterable<string>): string => `'${[...names].join("', '")}'`;
