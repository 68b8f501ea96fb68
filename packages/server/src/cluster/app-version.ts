/**
 * Each node tells the others its version as a text. The version of its app is the build metadata of
 * that text, as in `0.12.0+app.3`.
 */
import { hasSteps, type AppDefinition } from '@oxbow/sdk/internal';

/**
 * Marks an app with migrations. An older app cannot serve the spaces that it has made or migrated.
 */
const MIGRATES = '.migrates';

export const withApp = (version: string, app: AppDefinition): string =>
  `${version}+app.${app.version}${hasSteps(app, 1) ? MIGRATES : ''}`;

export const migrates = (text: string): boolean => text.endsWith(MIGRATES);

/** `appVersion` is undefined if the node does not tell it. */
export function splitVersion(text: string): { version: string; appVersion: number | undefined } {
  const [, version = text, app] = /^(.*)\+app\.(\d{1,15})[a-z.]*$/.exec(text) ?? [];
  return { version, appVersion: app === undefined ? undefined : Number(app) };
}
