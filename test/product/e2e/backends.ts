/**
 * Chromium has two implementations of IndexedDB, which differ in speed and in how they fail. Chrome
 * keeps new databases in SQLite and older ones in LevelDB, while Debian's Chromium needs a flag for
 * SQLite. Chromium ignores flags that it doesn't know, so only the files show which one is in use.
 */
import { globSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const BACKENDS = ['SQLite', 'LevelDB'] as const;
export type Backend = (typeof BACKENDS)[number];

/** Chromium reads only the last `--enable-features`, so ours repeats those of Playwright. */
const PLAYWRIGHT_FEATURES = ['CDPScreenshotNewSurface', 'SkipListAccountsWithoutGaiaCookies'];

/** The flag that selects the backend, and also enables `features`. */
export function backendFlag(backend: Backend, ...features: string[]): string {
  const own = backend === 'SQLite' ? ['IdbSqliteBackingStore'] : [];
  return `--enable-features=${[...PLAYWRIGHT_FEATURES, ...own, ...features].join(',')}`;
}

/** The SQLite files of a profile's databases. */
export const sqliteFilesIn = (profile: string): string[] =>
  globSync(join(profile, 'Default/IndexedDB/*/*')).filter((path) =>
    statSync(path).isFile() && readFileSync(path).toString('latin1', 0, 6) === 'SQLite');

/** The backends that have stored something in the profile. Its browser must be closed. */
export function backendsIn(profile: string): Backend[] {
  const files = {
    SQLite: sqliteFilesIn(profile),
    LevelDB: globSync(join(profile, 'Default/IndexedDB/*.leveldb')),
  };
  return BACKENDS.filter((backend) => files[backend].length > 0);
}
