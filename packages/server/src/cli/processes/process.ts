/**
 * One of the processes of `oxbow serve --processes`. It runs a node of a cluster, and gets its task
 * and its clients from the main process (team.ts). It ends when the main process is gone.
 */
import { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect } from 'node:util';
import { OxbowError } from '@oxbow/sdk/internal';
import type { Command } from '../../cluster/command.js';
import { watchdog } from '../../drivers/watchdog/watchdog.js';
import { systemClock } from '../../drivers/process/host-clock.js';
import { createLogger, logWritten, type Logger } from '../../drivers/process/log.js';
import { createNode, type NodeServer } from '../../host/create-server.js';
import { surviveApp } from '../program/left-behind.js';
import { loadApp } from '../loading/load-app.js';
import { complain } from '../program/terminal.js';
import type { MetricsText, FromProcess, Relay, Task, ToProcess } from './messages.js';

/** How often the process looks whether it can serve clients. */
const LOOK_MS = 100;
const RETRY_MS = 500;
const LAST_LINES_MS = 1_000;

// Without the main process, nobody could reach this one, and its data would stay locked.
process.on('disconnect', () => {
  complain('oxbow: the main process is gone, so this one ends, too. Start `oxbow serve` again.');
  process.exit(1);
});
// A terminal or a supervisor may send its signals to all processes. Only the main process decides
// what they mean.
for (const signal of ['SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
watchdog.onSigint(() => undefined);
process.once('message', (message: ToProcess) => {
  if (message.kind === 'begin') void run(message.task);
});

async function run(task: Task): Promise<void> {
  const { name, options } = task;
  const written = createLogger({ level: task.logLevel });
  const logger: Logger = {
    log: (level, event, fields) => written.log(level, event, { process: name, ...fields }),
  };
  surviveApp(task.app, logger);
  let server: NodeServer | undefined;
  let { secrets } = task;
  let isStopping = false;
  let accept = (socket: Socket): void => void socket.destroy();
  let relays: readonly Relay[] = [];
  let wanted: ((metrics: MetricsText) => void)[] = [];
  process.on('message', (message: ToProcess, handle: unknown) => {
    switch (message.kind) {
      case 'client':
        tell({ kind: 'client-taken' });
        // The client may have left on the way.
        if (!(handle instanceof Socket)) return tell({ kind: 'client-left' });
        handle.once('close', () => tell({ kind: 'client-left' }));
        return accept(handle);
      case 'begin': return;
      case 'arrange': return void (server && arrange(server, message.orders, logger));
      case 'metrics':
        return void Promise.resolve(server?.metrics()).catch(() => undefined)
          .then((metrics) => tell({ kind: 'metrics', metrics }));
      case 'all-metrics':
        for (const resolve of wanted) resolve(message.metrics);
        wanted = [];
        return;
      case 'spent': return server?.quotas?.reported(message.spent, systemClock.now());
      case 'relays':
        relays = message.relays;
        return;
      case 'secrets':
        secrets = message.secrets;
        return server?.replaceSecrets(secrets);
      case 'reopen-audit-log': return server?.reopenAuditLog();
      case 'stop':
        isStopping = true;
        return void Promise.resolve(server?.close()).then(() => end(0));
    }
  });
  try {
    const app = await loadApp(task.app);
    server = createNode({
      ...options, logger, app, onFailure: (error) => void fail(error),
    }, {
      processes: task.processes,
      isFirst: task.isFirst,
      port: {
        address: task.address,
        clients: (taken) => (accept = taken),
        siblings: {
          announce: (place, port) => tell({ kind: 'relay', relay: { place, port } }),
          portOf: (place) => relays.find((relay) => relay.place === place)?.port,
        },
      },
      metrics: () => new Promise((resolve) => {
        wanted.push(resolve);
        tell({ kind: 'metrics-wanted' });
      }),
    });
    server.replaceSecrets(secrets);
    report(server, task.isFirst);
    const { userUpdatesPerHourMax, userCharsPerHourMax } = options.limits ?? {};
    if ((userUpdatesPerHourMax ?? userCharsPerHourMax) !== undefined) shareQuotas(server);
    await server.listen();
  } catch (error) {
    if (!isStopping) await fail(error);
  }
}

/** Tells the main process whenever this one becomes ready or unready. */
function report(server: NodeServer, isFirst: boolean): void {
  let wasReady = false;
  setInterval(() => {
    const { isReady } = server;
    if (isReady !== wasReady) tell({ kind: 'ready', isReady });
    wasReady = isReady;
  }, LOOK_MS);
  if (!isFirst) return;
  const dividing = setInterval(() => {
    if (!server.isDivided) return;
    clearInterval(dividing);
    tell({ kind: 'divided' });
  }, RETRY_MS);
}

/** A user's quota is for all processes. So each process tells the others what it counts. */
function shareQuotas(server: NodeServer): void {
  setInterval(() => {
    const spent = server.quotas?.report() ?? [];
    if (spent.length > 0) tell({ kind: 'spent', spent });
  }, RETRY_MS);
}

/**
 * Gives commands to the cluster. Most are refused at first: a new process is not linked yet, or one
 * that must leave still has partitions.
 */
async function arrange(
  server: NodeServer, commands: readonly Command[], logger: Logger,
): Promise<void> {
  for (const command of commands) {
    for (;;) {
      // A process that is still starting would be removed like a dead node, with its last files.
      while (command.kind === 'remove' && server.missesFilesOf(command.name)) await sleep(RETRY_MS);
      const result = await new Promise<{ code: string }>((done) => server.command(command, done));
      logger.log('debug', 'process-order', { order: command.kind, name: command.name, ...result });
      // A node that is unknown has left earlier.
      const isDone = result.code === 'done' || result.code === 'node-unknown';
      if (isDone && command.kind === 'remove') {
        tell({ kind: 'left', name: command.name, isEmpty: result.code === 'done' });
      }
      if (isDone) break;
      await sleep(RETRY_MS);
    }
  }
}

async function fail(error: unknown): Promise<void> {
  const known = error instanceof OxbowError ? error : undefined;
  const message = error instanceof Error ? error.message : String(error);
  const cause = known?.cause instanceof Error ? ` Cause: ${known.cause.message}` : '';
  if (known === undefined) complain(inspect(error));
  const code = known?.code ?? 'internal-error';
  await new Promise<void>((sent) => tell({ kind: 'failed', code, message: message + cause }, sent));
  await end(1);
}

async function end(code: number): Promise<void> {
  await logWritten(LAST_LINES_MS);
  process.exit(code);
}

function tell(message: FromProcess, sent = (): void => undefined): void {
  // The channel is closed only if the main process is gone. Then this one ends, too.
  if (process.connected) process.send?.(message, undefined, undefined, () => sent());
}
