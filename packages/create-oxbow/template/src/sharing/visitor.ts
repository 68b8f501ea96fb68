/**
 * Tells the server who a link's visitor is. Vite's configuration loads this file, so it must not
 * import app.ts, or Vite would restart whenever you save the app.
 */
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import { teamSpace } from '../app/base.ts';
import { readCode, TOKEN_PREFIX } from './code.ts';

/** Returns undefined for other tokens. The app's `access` rule decides whether the link works. */
export function visitorOf(token: string) {
  const link = token.startsWith(TOKEN_PREFIX) && readCode(token.slice(TOKEN_PREFIX.length));
  if (!link) return undefined;
  const spaces: Record<string, 'ask'> = {
    [workspaceSpace(link.workspace)]: 'ask',
    [teamSpace(link.workspace)]: 'ask',
  };
  return { user: link.visitor, spaces };
}
