/**
 * A server in a process of its own, so that its time and memory do not count. See own-server.ts.
 */
import type { AppDefinition } from '@oxbow/sdk/internal';
import { createServer, silentLogger, type ServerOptions } from '@oxbow/server';

const [, , module = '', data = ''] = process.argv;
const { app, options } = await import(module) as { app: AppDefinition; options?: Partial<ServerOptions> };
const node = createServer({
  app, data, port: 0, auth: { devAuth: true }, dev: false, logger: silentLogger, ...options,
});
process.send?.((await node.listen()).url);
process.once('disconnect', () => void node.close());
