/** The server of visits.ts. It has a process of its own, so that its memory does not count. */
import { createServer, silentLogger } from '@oxbow/server';
import { app } from './bench-app.js';

const [, , data = ''] = process.argv;
const node = createServer({
  app, data, port: 0, auth: { devAuth: true }, dev: false, logger: silentLogger,
});
process.send?.((await node.listen()).url);
process.once('disconnect', () => void node.close());
