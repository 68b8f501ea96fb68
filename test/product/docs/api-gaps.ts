/** Finds what the API reference is missing: exports without a summary, and types without a page. */
import { readFileSync } from 'node:fs';
import { type Application, Comment, Logger, LogLevel, type ProjectReflection } from 'typedoc';

/** Types that appear in signatures, but deliberately have no page. */
const WITHOUT_PAGE: readonly string[] = [
  // Constraints that TypeScript checks an app, a conflict, a space or a `tx` against.
  'AppDefinition', 'Attempt', 'MembersTx', 'SpaceWith', 'TableAmong', 'Tables', 'TxCore',
  // Records of the protocol and of the storage, which apps at most pass on or print.
  'Context', 'FlowTotals', 'PlaceOfUpdate', 'Statement',
  // The sources of unions of strings, whose values the comment of each union lists.
  'Needs', 'Open', 'WHY_MISSING', 'WHY_WITHHELD',
];

export interface Gaps {
  readonly withoutSummary: readonly string[];
  readonly withoutPage: readonly string[];
  /** Entries of `WITHOUT_PAGE` that have a page by now, or that no signature mentions any more. */
  readonly needlessExceptions: readonly string[];
}

export function gapsIn(typedoc: Application, project: ProjectReflection): Gaps {
  const unexported = unexportedInterfaces(typedoc, project);
  return {
    withoutSummary: withoutOwnSummary(project),
    withoutPage: unexported.filter((name) => !WITHOUT_PAGE.includes(name)),
    needlessExceptions: WITHOUT_PAGE.filter((name) => !unexported.includes(name)),
  };
}

/** TypeDoc gives an interface the comment of the one that it extends, so equal summaries count. */
function withoutOwnSummary(project: ProjectReflection): string[] {
  const exports = (project.children ?? []).flatMap((entry) => entry.children ?? []).map((one) => ({
    name: one.getFullName(),
    summary: Comment.combineDisplayParts((one.comment ?? one.signatures?.[0]?.comment)?.summary),
  }));
  return exports
    .filter((one) => one.summary === '' || exports.some((other) => other !== one && other.summary === one.summary))
    .map(({ name }) => name);
}

class Warnings extends Logger {
  readonly messages: string[] = [];

  override log(message: string, level: LogLevel): void {
    if (level >= LogLevel.Warn) this.messages.push(message);
  }
}

/**
 * Collects TypeDoc's warnings about types that are mentioned but not exported. Type aliases are
 * left out, because they compute a type from the app's tables and have no fields to describe.
 */
function unexportedInterfaces(typedoc: Application, project: ProjectReflection): string[] {
  const { logger } = typedoc;
  const warnings = new Warnings();
  typedoc.logger = warnings;
  // TypeDoc only warns about the types of one package, and this project has two.
  for (const name of ['@oxbow/sdk', '@oxbow/server']) {
    project.packageName = name;
    typedoc.validate(project);
  }
  typedoc.logger = logger;
  return [...new Set(warnings.messages)].flatMap((message) => {
    const [, name, file] = /^(\w+), defined in @oxbow\/(\S+), is referenced by/.exec(message) ?? [];
    // Any other warning, such as one about a broken `{@link}`, is passed on whole.
    if (name === undefined) return [message];
    const source = readFileSync(new URL(`../../../packages/${file}`, import.meta.url), 'utf8');
    return new RegExp(`^(export )?type ${name}\\b`, 'm').test(source) ? [] : [name];
  });
}
