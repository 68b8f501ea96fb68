/** Copies a template into a folder, with the name of the new app in it. */
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

export const STARTER = fileURLToPath(new URL('../template', import.meta.url));
export const MINIMAL = fileURLToPath(new URL('../minimal', import.meta.url));
/** The name of the app in the template. */
export const DEFAULT_NAME = 'oxbow-app';
/** The file oxbow-app.json has that name in every app. */
const NAME_IN_TEXT = /oxbow-app(?!\.json)/g;
const NAME_CHARS_MAX = 40;
/** `defineApp` refuses these. */
const RESERVED = ['constructor', 'then'];
/** Finder and Explorer put these files into the folders that they show or copy. */
export const STRAY = /^(\.DS_Store|\._.*|desktop\.ini|Thumbs\.db)$/i;

/**
 * A name that fits npm, Docker, a cookie and `defineApp`, and needs no escaping in any file.
 * @param {string} folder
 */
export function nameOf(folder) {
  const name = basename(folder).normalize('NFKD').replace(/\p{M}/gu, '').toLowerCase()
    .replace(/[^a-z0-9]+/g, '-').slice(0, NAME_CHARS_MAX).replace(/^-|-$/g, '');
  if (name === '') return DEFAULT_NAME;
  return /^\d/.test(name) || RESERVED.includes(name) ? `app-${name}` : name;
}

/**
 * @param {string} template the folder to copy
 * @param {string} folder
 * @param {string} manager the package manager
 */
export function copyTemplate(template, folder, manager) {
  /** @param {string} text */
  const withName = (text) => text.replaceAll(NAME_IN_TEXT, nameOf(folder));
  for (const file of readdirSync(template, { recursive: true, encoding: 'utf8' })) {
    if (STRAY.test(basename(file)) || statSync(join(template, file)).isDirectory()) continue;
    if (file === 'pnpm-workspace.yaml' && manager !== 'pnpm') continue;
    // npm leaves .gitignore out of a package.
    const target = join(folder, file === '_gitignore' ? '.gitignore' : withName(file));
    mkdirSync(dirname(target), { recursive: true });
    const text = readFileSync(join(template, file), 'utf8');
    writeFileSync(target, withName(text), { flag: 'wx' });
  }
}
