/** Decides whether a client may speak to this server at all, before its token is checked. */
import type { AppDefinition } from '@oxbow/sdk/model';
import { negotiateVersion, OxbowError } from '@oxbow/sdk/protocol';
import type { Hello } from '@oxbow/sdk/protocol';
import type { Refused } from '../group/group.js';

/** Why the client is refused. Undefined: it is not. */
export function refusalOf(hello: Hello, app: AppDefinition): Refused | undefined {
  if (hello.app !== app.name) {
    return { code: 'app-unknown', message: `This server serves the app '${app.name}', not '${hello.app}'.` };
  }
  if (hello.appVersion > app.version) {
    return {
      code: 'app-newer', isPassing: true,
      message: `This server runs version ${app.version} of the app, you run ${hello.appVersion}: it must be updated first.`,
    };
  }
  try {
    negotiateVersion(hello.versions);
    return undefined;
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return error;
  }
}
