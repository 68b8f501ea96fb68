/** What the loaders of built modules and of source files share. */
import { isApp, OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import { mustBeOfThisRelease } from '../../space/running/whole-app.js';

export const SAVE_AS_UTF8 = 'The file is in UTF-16, which `>` writes in Windows PowerShell. Save it as UTF-8.';

/**
 * Takes the default export, the export `app`, or the only app that the module exports. Errors:
 * `app-invalid`, `bundle-outdated`.
 */
export function appIn(module: Record<string, unknown>, path: string): AppDefinition {
  const named = [module['default'], module['app']].find(isApp);
  const [only, ...others] = Object.values(module).filter(isApp);
  const app = named ?? (others.length === 0 ? only : undefined);
  if (app !== undefined) {
    mustBeOfThisRelease(app);
    return app;
  }
  const found = Object.entries(module).map(([name, value]) => `${name} (${describe(value)})`);
  throw new OxbowError(
    'app-invalid',
    `Cannot serve '${path}': it must export what defineApp returns, and one of several as default ` +
      `or as 'app'. It exports: ${found.length === 0 ? 'nothing' : found.join(', ')}.`,
  );
}

function describe(value: unknown): string {
  if (typeof value !== 'object' || value === null) return typeof value;
  return `object with ${Object.keys(value).slice(0, 5).join(', ') || 'no fields'}`;
}
