/**
 * Tells other nodes that this one is in a long turn, so that they keep waiting for it. Heartbeats
 * cannot do that, because the main thread sends them. So a second thread opens a connection of its
 * own to each linked node, and sends a pulse whenever the watchdog says that the main thread is
 * still at work (docs/internals/app-code.md).
 *
 * A pulse is a ticket that the other node has sent with its pings. So it needs no greeting, and
 * counts only as long as that link is open.
 */
import type { ConnectionOptions } from 'node:tls';
import { Worker } from 'node:worker_threads';
import type { Logger } from '../process/log.js';
import { pulseCounter } from '../process/pulse-counter.js';

/** How to reach a node. */
export interface PulseRoute {
  readonly host: string;
  readonly port: number;
  /** Undefined: the nodes use plain TCP. */
  readonly tls: ConnectionOptions | undefined;
}

interface Target extends PulseRoute {
  readonly id: number;
  readonly frame: Uint8Array;
}

/** A connection is closed when no pulse has been sent for this long. */
const LINGER_MS = 1_000;
const NO_PULSES = 'Other nodes may replace this one as their leader whenever an update takes longer than a second.';

/** The program is a text, so that an app that bundles the server needs no second file. */
const PULSE_THREAD = `
const { parentPort, workerData: pulseCounter } = require('node:worker_threads');
const targets = new Map();
const sockets = new Map();

parentPort.on('message', (target) => {
  sockets.get(target.id)?.destroy();
  if (target.frame === undefined) targets.delete(target.id);
  else targets.set(target.id, { ...target, connect: require(target.tls ? 'node:tls' : 'node:net').connect });
});

function open({ id, host, port, tls, connect }) {
  const socket = connect({ ...tls, host, port, checkServerIdentity: () => undefined });
  // The link to the same node reports what is wrong, and the next pulse tries again.
  socket.on('error', () => undefined);
  socket.on('close', () => sockets.delete(id));
  sockets.set(id, socket.setNoDelay(true).resume());
  return socket;
}

const closing = setTimeout(() => sockets.forEach((socket) => socket.destroy()), ${LINGER_MS});

function pulse() {
  closing.refresh();
  for (const target of targets.values()) {
    const socket = sockets.get(target.id) ?? open(target);
    if (socket.writable && socket.writableLength === 0) socket.write(target.frame);
  }
}

async function followCounter() {
  for (;;) {
    await Atomics.waitAsync(pulseCounter, 0, Atomics.load(pulseCounter, 0)).value;
    pulse();
  }
}
followCounter();
`;

/** One thread serves all nodes of the process. It starts with the first link. */
class Pulses {
  readonly #targets = new Map<object, Target>();
  #thread: Worker | 'failed' | undefined;
  #lastId = 0;

  /** From now on, pulses go to the node at the other end of `link`. */
  aim(link: object, route: PulseRoute, frame: Uint8Array, logger: Logger): void {
    const known = this.#targets.get(link);
    const isSame = known?.host === route.host && known.port === route.port &&
      known.tls?.cert === route.tls?.cert && known.tls?.ca === route.tls?.ca;
    if (isSame) return;
    const target = { ...route, frame, id: known?.id ?? ++this.#lastId };
    this.#targets.set(link, target);
    this.#thread ??= this.#start(logger);
    if (this.#thread !== 'failed') this.#thread.postMessage(target);
  }

  drop(link: object): void {
    const { id } = this.#targets.get(link) ?? {};
    if (this.#targets.delete(link) && this.#thread !== 'failed') this.#thread?.postMessage({ id });
  }

  #start(logger: Logger): Worker | 'failed' {
    const fail = (error: unknown): 'failed' => {
      logger.log('warn', 'watchdog-failed', { error, message: NO_PULSES });
      return this.#thread = 'failed';
    };
    try {
      const thread = new Worker(PULSE_THREAD, {
        eval: true, execArgv: [], workerData: pulseCounter,
        resourceLimits: { maxYoungGenerationSizeMb: 1 },
      });
      thread.on('error', fail).unref();
      return thread;
    } catch (error) {
      return fail(error);
    }
  }
}

export const pulses = new Pulses();
