import type { Update } from '../../protocol/index.js';
import type { AppDefinition } from './definition.js';

/** Returns true if the update was made with a newer version of the app, or of its mutation. */
export function isNewer({ name, version, app = 1 }: Update, ours: AppDefinition): boolean {
  const known = ours.definitions.get(name);
  return app > ours.version || (known !== undefined && version > (known.version ?? 1));
}
