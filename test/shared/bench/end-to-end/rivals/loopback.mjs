/** Zero listens on all addresses, and has no option for that. This keeps it on the loopback. */
import { Server } from 'node:net';

const { listen } = Server.prototype;
Server.prototype.listen = function onLoopback(options, ...rest) {
  return listen.call(this, options?.port === undefined ? options : { ...options, host: '127.0.0.1' }, ...rest);
};
