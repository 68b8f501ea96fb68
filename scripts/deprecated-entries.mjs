// An editor offers the names of every entry in a package's `exports`, and a package cannot opt out.
// So the types that apps get for the SDK's internal entries, which this script writes into
// packages/sdk/dist/deprecated, mark each name as deprecated. They can't be empty, because the
// server's declarations import them. The server's own build sets the condition `oxbow-internal`,
// and gets the declarations without the marks.
//
// These entries must come last in `exports`, because an editor takes a name that several entries
// have from the first one.
import { readFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeFolder } from './bundle-command.mjs';

const sdk = fileURLToPath(new URL('../packages/sdk', import.meta.url));
const FOLDER = 'dist/deprecated';

/** Call it after the compiler, because it reads the declarations in `dist`. */
export function writeDeprecatedEntries() {
  const { exports } = JSON.parse(readFileSync(join(sdk, 'package.json'), 'utf8'));
  const internal = Object.values(exports).filter((target) => target.types?.['oxbow-internal'] !== undefined);
  writeFolder(join(sdk, FOLDER), internal.flatMap((target) => {
    const module = posix.relative(FOLDER, target.module);
    // If the condition `default` led straight to the module, an editor would take the unmarked
    // declarations beside it for those of the entry.
    const code = `export * from '${module}';\n`;
    const marked = [...new Set(namesIn(join(sdk, target.types['oxbow-internal'])))].sort()
      .map((name) => `  /** @deprecated Internal to Oxbow. */\n  ${name},\n`);
    return [
      { path: join(sdk, target.default), contents: code },
      { path: join(sdk, target.types.default), contents: `${code}export {\n${marked.join('')}} from '${module}';\n` },
    ];
  }));
}

/**
 * Returns the names that a file of declarations exports. It reads the text, because an installation
 * from git has no compiler with an API.
 * @param {string} file
 * @returns {string[]}
 */
function namesIn(file) {
  const text = readFileSync(file, 'utf8').replace(/\/\*[\s\S]*?\*\//g, '');
  return (text.match(/^export (?:(?:type )?\{[^}]*\}|.*)/gm) ?? []).flatMap((statement) => {
    const [, all] = /^export (?:type )?\* from '(\..*)\.js'/.exec(statement) ?? [];
    if (all !== undefined) return namesIn(join(dirname(file), `${all}.d.ts`));
    const [, list] = /^export (?:type )?\{([^}]*)\}/.exec(statement) ?? [];
    if (list !== undefined) return list.match(/[\w$]+(?=\s*(?:,|$))/g) ?? [];
    const [, name] = /^export (?:\* as|interface|type|declare (?:const|let|function|(?:abstract )?class)) ([\w$]+)/.exec(statement) ?? [];
    if (name !== undefined) return [name];
    throw new Error(`Teach scripts/deprecated-entries.mjs to read "${statement}" in ${file}.`);
  });
}
