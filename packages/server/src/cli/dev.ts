/** `oxbow dev`: the dev loop on a port of its own, until SIGTERM or SIGINT. */
import { resolve } from 'node:path';
import { complain, say } from './program/terminal.js';
import type { ServeFlags } from './flags/serve-flags.js';
import { readBackendToken } from './secret-files.js';
import { authOf, portOf, type AuthFlags } from './serve.js';
import { DevServer } from './dev/dev-server.js';

export interface DevFlags
  extends AuthFlags, Pick<ServeFlags, 'port' | 'host' | 'origin' | 'peers' | 'calls'> {
  readonly data: string;
  readonly backend?: string;
}

export async function dev(app: string, flags: DevFlags): Promise<void> {
  const { host, origin, peers, backendTokenFile } = flags;
  const hasAuth =
    (flags.devAuth ?? flags.jwtSecretFile ?? flags.jwtPublicKey ?? flags.jwks) !== undefined;
  const warn = (text: string): void => complain(`oxbow: ${text}`);
  const server = new DevServer({
    app: resolve(app), data: resolve(flags.data), hosts: [host],
    backend: flags.backend === undefined ? undefined : resolve(flags.backend),
    options: {
      ...(hasAuth ? { auth: authOf(flags) } : {}),
      ...(backendTokenFile && { backendToken: readBackendToken(backendTokenFile) }),
      ...(origin === undefined ? {} : { origins: origin }),
      ...(peers === undefined ? {} : { peers: { file: peers } }),
      calls: flags.calls === true,
    },
    terminal: { info: (text) => say(`oxbow: ${text}`), warn, error: warn },
  });
  const url = await server.listen({ host, port: portOf(flags.port) });
  try {
    await server.start();
    say(`oxbow: clients connect to ${url}${hasAuth ? '' : ' with a token like dev:ann'}`);
    await signalled();
  } finally {
    await server.close();
  }
  // The app may have left timers or connections behind.
  process.exit(0);
}

/** A second signal ends the process at once. */
const signalled = (): Promise<void> => new Promise((stop) => {
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP']) process.once(signal, () => stop());
});
