/**
 * What a simulated server needs on any engine: its app, tokens, limits and log, and its clients.
 */
import { kindOf, TRANSACT } from '@oxbow/sdk/internal';
import { nodeLimits } from '../../../../packages/server/src/clients/limits.js';
import type { ServingEngine } from '../../../../packages/server/src/engine/engine.js';
import type { Node, NodeParts } from '../../../../packages/server/src/host/node.js';
import type { AsApp } from '../../../../packages/server/src/space/running/app-code.js';
import { Violation } from '../checks/checkers.js';
import { appOf, type Version } from '../clients/app.js';
import { checkAnswer } from '../queries/checks.js';
import type { Setting } from '../setting.js';
import { keptCharsMaxOf, payloadBytesMaxOf, TRUSTED_PPM, type Swarm } from '../swarm.js';
import { userNamed } from '../world/network.js';
import type { Random } from '../world/random.js';
import type { Process, World } from '../world/world.js';
import { durationOf } from './slow-code.js';

/** A server that is paused notices later that a token has expired. */
const TOKEN_LATE_MS = { paused: 15_000, running: 2_000 };
/**
 * How many characters of rows one commit migrates to a new version of the app. It is so small that
 * a space needs several such commits.
 */
const MIGRATION_CHARS_MAX = 20;
/**
 * How much the server does in one turn of its event loop. These limits are so small that one turn
 * handles only a part of most messages, and informs only some clients.
 */
const STEPS_PER_TURN_MAX = 8;
const TOLD_CHARS_PER_TURN_MAX = 1_000;

const YEARS_MS = 1e13;

/** As with tokens, a server whose clock is far ahead would refuse the tickets of the others. */
const haveRightDates = ({ database, servers: { hasClocks, driftPpm, wallJumpEveryMs } }: Swarm): boolean =>
  database === undefined && !hasClocks && driftPpm <= TRUSTED_PPM && wallJumpEveryMs === 0;

/**
 * As the real guard, this may run the code twice, and may stop it when it has already read rows.
 */
function stopping(world: World, { stopsCode = 0, turmoilMs }: Swarm, random: Random): AsApp {
  let stopped: unknown;
  return (call, _limitMs, run) => {
    if (random.chance(0.5)) run();
    // The backends of the simulation expect all their work to be done.
    const mayStop = call.what === 'mutation' && call.name !== TRANSACT;
    // A stopped call runs once more, without the checks of development.
    const chance = call === stopped ? 0.7 : stopsCode;
    if (!mayStop || world.now >= turmoilMs || !random.chance(chance)) return { kind: 'done', result: run() };
    stopped = call;
    return { kind: 'stopped', why: 'time' };
  };
}

/** Lets the process stand still for as long as the app's code takes. */
const taking = (setting: Setting, process: Process, asApp: AsApp): AsApp => (call, limitMs, run) => {
  const durationMs = durationOf(setting, call);
  if (durationMs !== undefined) process.work(durationMs);
  return asApp(call, limitMs, run);
};

/** `logged` gets each event of the node's log, after it was traced. */
export function nodePartsOf(
  setting: Setting, process: Process, version: Version,
  logged: (event: string, fields: Readonly<Record<string, unknown>>) => void,
): NodeParts {
  const { world, swarm, seeds, rights, certifier, files, keepOf } = setting;
  const { name } = process;
  const run = `${name} ${world.now}`;
  // As on a real machine, the clocks of two runs have nothing to do with each other.
  const startMs = process.monotonic();
  const clock = { ...process.clock, uptime: () => ({ run, ms: Math.floor(process.stopwatch() - startMs) }) };
  const tokenMs = tokenMsOf(swarm);
  return {
    name, app: appOf(swarm, version), dev: true, clock, certifier, files: files()?.driversOf(process),
    keep: keepOf?.(process),
    asApp: swarm.stopsCode === undefined && swarm.slowCode === undefined
      ? undefined : taking(setting, process, stopping(world, swarm, seeds.fork(`stops of ${run}`))),
    verifier: {
      warnings: [],
      verify: (token, _replica, done) => {
        const user = token?.replace('dev:', '') ?? null;
        const expiresAtMs = tokenMs === 0 ? undefined : clock.now() + tokenMs;
        clock.soon(() => done({ user, spaces: rights.inTokenOf(user), ...(expiresAtMs && { expiresAtMs }) }));
      },
    },
    logger: {
      log: (level, event, fields) => {
        world.trace(`${name} ${level} ${event} ${JSON.stringify(fields)}`);
        // A server survives an exception in the code for one client, so throw outside of that code.
        if (event === 'internal-error') world.soon(() => {
          throw new Violation('a server throws nothing while it serves a client', String(fields['reason']));
        });
        if (event === 'history-ahead') setting.alarms.push(JSON.stringify(fields));
        logged(event, fields);
      },
    },
    ...(swarm.keptCharsInAll !== undefined && { loadBounds: { loadsMax: 2, longLogsMax: 1 } }),
    limits: {
      ...nodeLimits, recoveryWaitMs: 20_000,
      payloadBytesMax: payloadBytesMaxOf(swarm),
      keptEntriesMax: swarm.keptEntries,
      keptCharsMax: keptCharsMaxOf(swarm),
      liftCharsMax: MIGRATION_CHARS_MAX,
      replicasActiveMax: swarm.programs.runs.activeMax,
      replicasListedMax: swarm.programs.runs.activeMax,
      replicasPerSpaceMax: 2 * swarm.programs.runs.activeMax,
      historyMs: swarm.servers.historyMs,
      ...(swarm.uploads && {
        fileGraceMs: swarm.uploads.graceMs, fileSearchMs: swarm.uploads.searchMs,
        fileTicketMs: haveRightDates(swarm) ? 2_000 : YEARS_MS,
      }),
      ...(swarm.keptMs !== undefined && { keptMs: swarm.keptMs }),
      ...(swarm.keptCharsInAll !== undefined && { keptCharsInAllMax: swarm.keptCharsInAll }),
      ...(swarm.indexUnits !== undefined && { indexUnitsPerTurn: swarm.indexUnits }),
      ...(swarm.migrationMs !== undefined && { migrationMsPerTurn: swarm.migrationMs }),
      stepsPerTurnMax: STEPS_PER_TURN_MAX,
      toldCharsPerTurnMax: TOLD_CHARS_PER_TURN_MAX,
    },
  };
}

/** Lets clients connect to the node, and checks that no link outlives its token or its right. */
export function listen(setting: Setting, process: Process, node: Node<ServingEngine>): void {
  const { world, swarm, network, access, files } = setting;
  files()?.started(process, node);
  const tokenMs = tokenMsOf(swarm);
  // The leader is often paused just when another node loses its disk.
  const { pauseEveryMs, loseEveryMs } = swarm.servers;
  const mayPause = pauseEveryMs > 0 || loseEveryMs > 0 || swarm.outage !== undefined || swarm.slowCode !== undefined;
  const lateMs = TOKEN_LATE_MS[mayPause ? 'paused' : 'running'];
  setting.serverStarted?.(process, node);
  const leanEnd = network.lean?.serverEnd(process);
  network.listen(process, {
    accept: (link) => {
      // A token is issued when it is verified, so a link whose hello was lost has none to outlive.
      let welcomedAt: number | undefined;
      const check = access?.watch(userNamed(link.client));
      const lean = leanEnd?.((frame) => link.send(frame));
      const events = node.accept({
        send: (frame) => {
          if (kindOf(frame) === 'welcome') welcomedAt ??= world.now;
          const ageMs = welcomedAt === undefined ? 0 : world.now - welcomedAt;
          if (tokenMs > 0 && ageMs > tokenMs + lateMs) {
            throw new Violation('a link ends when its token expires', `a link of ${process.name} is ${ageMs} ms old`);
          }
          // The server would catch a violation that is thrown here.
          if (check !== undefined) world.soon(() => check(frame));
          if (swarm.queries) world.soon(() => checkAnswer(setting, userNamed(link.client), frame));
          (lean ?? link).send(frame);
        },
        compress: (withPast) => {
          if (lean !== undefined) lean.isLean = withPast;
        },
        close: () => {
          lean?.closed();
          link.close();
        },
      });
      return {
        received: (frame) => {
          lean?.received();
          events.received(frame);
        },
        closed: (code) => {
          lean?.closed();
          events.closed(code);
        },
      };
    },
  });
}

/**
 * How long the tokens of clients are valid. 0: for ever. That is also so if the clocks of the
 * servers differ much, because one server would then refuse all tokens that another one accepts.
 */
const tokenMsOf = ({ servers: { partitions, driftPpm, wallJumpEveryMs } }: Swarm): number =>
  (driftPpm <= TRUSTED_PPM && wallJumpEveryMs === 0 ? partitions?.tokenMs ?? 0 : 0);
