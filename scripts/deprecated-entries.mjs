// An editor offers the names of every entry in a package's `exports`, and a package cannot opt out.
// So the types that apps get for the SDK's internal entries mark each name as deprecated, which an
// editor strikes through. They pass on the same declarations and the same code, so programs that
// import them still compile and run. The server's own build sets the condition `oxbow-internal`,
// and gets the declarations without the marks.
//
// These entries must come last in `exports`, because an editor takes a name that several entries
// have from the first one.
import { posix } from 'node:path';

/**
 * The files of an internal entry in packages/sdk/deprecated, each as its name and its text.
 * @param {{ module: string, default: string }} target the entry in `exports`
 * @param {ReadonlyMap<string, string | undefined>} names for each, a public entry that also has it
 * @returns {[string, string][]}
 */
export function deprecatedFiles(target, names) {
  // If the condition `default` led straight to `dist`, an editor would take the unmarked
  // declarations beside that file for those of the entry.
  const code = `// \`npm run api\` writes this file with scripts/deprecated-entries.mjs.
export * from '.${target.module}';
`;
  const marked = [...names.keys()].sort().map((name) => {
    const publicEntry = names.get(name);
    const advice = publicEntry === undefined ? 'Internal to Oxbow.' : `Import it from \`${publicEntry}\`.`;
    return `  /** @deprecated ${advice} */\n  ${name},\n`;
  });
  const types = `${code}export {\n${marked.join('')}} from '.${target.module}';\n`;
  const file = posix.basename(target.default, '.js');
  return [[`${file}.js`, code], [`${file}.d.ts`, types]];
}
