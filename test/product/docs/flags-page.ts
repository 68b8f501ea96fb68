/**
 * Returns the text of docs/reference/flags.md. It is made from the definitions that `--help`
 * prints.
 */
import type { Command, Option } from 'commander';
import { loadCommands } from '../../../packages/server/src/cli/commands.js';
import { oxbowCommand } from '../../../packages/server/src/cli/main.js';
import { tableOf } from './table.js';
import { wrapped } from './wrapped.js';

const commands = await loadCommands();

export const flagsPage = (): string => `# Commands and flags

\`oxbow COMMAND --help\` prints the same. [Running a server](../operate/server.md) and
[Clusters and high availability](../operate/cluster.md) explain how the flags work together.

Every flag can come from the environment variable beside it.

- The command line wins. A typed flag also overrules the variables of its alternatives:
  \`backup --url\` ignores \`OXBOW_DATA\`, and \`serve --jwks\` ignores \`OXBOW_DEV_AUTH\`.
- An empty variable counts as not set. White space around a value is dropped. Quotes are an error.
- A path may begin with \`~\` in any shell, unless the current folder has an entry of that name.
- A switch takes \`true\`, \`1\`, \`yes\` or \`on\`, and \`false\`, \`0\`, \`no\` or \`off\`.
- Several values are separated by commas or white space, so none of them can contain either.
- \`OXBOW_PORT=tcp://…\` is ignored. Kubernetes sets it if a service has the name \`oxbow\`.

${oxbowCommand(commands).commands.flatMap(sectionsOf).join('\n\n')}

<!-- Written by \`npm run docs\` from packages/server/src/cli. Change it there. -->
`;

function sectionsOf(command: Command): string[] {
  const headings = new Set(command.options.map((option) => option.helpGroupHeading));
  const tables = [...headings].flatMap((heading) => [
    ...(heading === undefined ? [] : [heading]),
    tableOf(['flag', 'variable', 'meaning'], command.options.filter((option) => option.helpGroupHeading === heading).map(rowOf)),
  ]);
  return [`## ${usageOf(command)}`, wrapped(command.description()), ...tables, ...subcommandsOf(command)];
}

/** Subcommands share most of their flags, so each flag is listed once, with those that take it. */
function subcommandsOf({ commands }: Command): string[] {
  if (commands.length === 0) return [];
  const flags = new Map<string, { readonly row: string[]; readonly takers: string[] }>();
  for (const command of commands) {
    for (const row of command.options.map(rowOf)) {
      const { takers = [] } = flags.get(row.join()) ?? {};
      flags.set(row.join(), { row, takers: [...takers, command.name()] });
    }
  }
  const rows = [...flags.values()].map(({ row, takers }) =>
    [...row, takers.length === commands.length ? 'all' : takers.join(', ')]);
  return [
    tableOf(['command', 'meaning'], commands.map((command) => [usageOf(command), command.description()])),
    ...(rows.length === 0 ? [] : [tableOf(['flag', 'variable', 'meaning', 'for'], rows)]),
  ];
}

function usageOf(command: Command): string {
  const names = command.registeredArguments.map((argument) => `<${argument.name()}>`);
  return `\`${[command.parent?.name(), command.name(), ...names].join(' ')}\``;
}

function rowOf({ flags, envVar, description, mandatory, defaultValue, argChoices }: Option): string[] {
  const notes = [
    ...(argChoices === undefined ? [] : [argChoices.join(', ')]),
    ...(defaultValue === undefined ? (mandatory ? ['required'] : []) : [`default: ${String(defaultValue)}`]),
  ];
  return [`\`${flags}\``, `\`${envVar}\``, notes.length === 0 ? description : `${description} (${notes.join('; ')})`];
}
