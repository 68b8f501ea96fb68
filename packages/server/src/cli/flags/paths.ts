/**
 * Does for paths what the shell may not have done. Windows PowerShell and cmd pass `~` and `*` on
 * as they were typed, and zsh does so with `--data=~/rooms`. Taken literally, that would put data
 * into a folder named `~`, which invites a disastrous `rm -r ~`.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, join, sep } from 'node:path';
import type { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';

/** What the help calls a value that is a path. */
const PATH = /<(app|files?|file-or-url|folder|module|path)>/u;

/** Expands the paths in the flags and arguments of whichever subcommand runs. */
export const withPaths = (root: Command): Command => root.hook('preAction', (_, running) => {
  for (let command: Command | null = running; command !== null; command = command.parent) {
    for (const option of command.options.filter(({ flags }) => PATH.test(flags))) {
      const key = option.attributeName();
      const value: unknown = command.getOptionValue(key);
      if (typeof value !== 'string') continue;
      command.setOptionValueWithSource(key, pathOf(value), command.getOptionValueSource(key));
    }
  }
  running.processedArgs = running.processedArgs.map((value: unknown, index) => {
    if (!PATH.test(`<${running.registeredArguments[index]?.name()}>`)) return value;
    if (Array.isArray(value)) return value.flatMap((text: string) => matchesOf(pathOf(text)));
    return typeof value === 'string' ? pathOf(value) : value;
  });
});

/** Errors: `config-invalid`. */
export function pathOf(text: string, platform = process.platform): string {
  // Tab completion writes '.\my data\', and Windows PowerShell passes that on as `.\my data"`.
  if (platform === 'win32' && text.includes('"')) {
    const message = `Cannot use the path '${text.split('"')[0]}', because a quotation mark follows it. ` +
      'If you typed a backslash at its end, leave that out.';
    throw new OxbowError('config-invalid', message);
  }
  const isInHome = text === '~' || text.startsWith('~/') || text.startsWith(`~${sep}`);
  // A server that already has its data in a folder named `~` must not start empty elsewhere.
  return isInHome && !existsSync('~') ? join(homedir(), text.slice(1)) : text;
}

/** Expands `*` in the name of a file. As in bash, a pattern that matches nothing stays as it is. */
function matchesOf(path: string): readonly string[] {
  const [folder, pattern] = [dirname(path), basename(path)];
  if (!pattern.includes('*') || existsSync(path)) return [path];
  if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const source = pattern.replace(/[$()+.?[\\\]^{|}]/gu, '\\$&').replace(/\*+/gu, '.*');
  // Hidden files are unfinished backups, or the `._` files of macOS. Windows ignores case.
  const matcher = new RegExp(`^(?!\\.)${source}$`, 'isu');
  const names = readdirSync(folder).filter((name) => matcher.test(name)).sort();
  return names.length === 0 ? [path] : names.map((name) => join(folder, name));
}
