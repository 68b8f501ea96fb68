/**
 * Measures the moments at which many devices want something at once: they return to old spaces
 * after a restart, they return to a busy space, or they all load the same space for the first time.
 */
import { get } from 'node:http';
import { resolve } from 'node:path';
import { scratch } from './own-server.js';
import { MISSING, Postgres } from './postgres.js';
import { startClock } from './processor-time.js';
import { median } from './statistics.js';
import { Crowd, itemOf, times, type CrowdOptions } from './storm/crowd.js';

type Figures = Record<string, number>;
type Scene = (crowd: Crowd, devices: number) => Promise<Figures>;

interface StormOptions {
  readonly isQuick: boolean;
  readonly before?: string | undefined;
  /** The names of the scenes to run, with commas between them. Default: all. */
  readonly metrics?: string | undefined;
}

const HEAP_MB = 512;
const TEAM_SIZE = 10;
/** The wait of a single health check varies by a factor of two from one restart to the next. */
const RESTARTS = 7;
const WRITES_PER_S = 50;

export async function measureStorm({ isQuick, before, metrics }: StormOptions): Promise<Figures> {
  const figures: Figures = {};
  const run = async (name: string, scene: Scene, options: Partial<CrowdOptions> = {}): Promise<void> => {
    if (metrics?.split(',').includes(name) === false) return;
    const crowd = await Crowd.start({ heapMb: HEAP_MB, ...options });
    try {
      const measured = await scene(crowd, isQuick ? 50 : 1_000);
      for (const [figure, value] of Object.entries(measured)) figures[`${name}.${figure}`] = value;
    } finally {
      await crowd.stop();
    }
  };
  const runOnPostgres = async (name: string, options: Partial<CrowdOptions> = {}): Promise<void> => {
    const database = await Postgres.start(scratch);
    if (database === undefined) {
      console.error(MISSING);
      return;
    }
    try {
      await run(name, returnToTeams(3_000), { ...options, engine: database.url });
    } finally {
      await database.stop();
    }
  };

  await run('young', returnToTeams(30));
  await run('old', returnToTeams(3_000));
  await run('cluster', returnToTeams(3_000), { count: 3 });
  await runOnPostgres('postgres');
  if (before !== undefined) await runOnPostgres('postgres_before', { checkout: resolve(before) });
  await run('users', smallSpaces);
  await run('busy', returnToBusySpace);
  await run('loads', firstLoads);
  if (before !== undefined) await run('loads_before', firstLoads, { checkout: resolve(before) });
  return figures;
}

/** Each team has 100 rows, however many commits have written them. */
const returnToTeams = (commits: number): Scene => async (crowd, count) => {
  const teams = times(count / TEAM_SIZE, (team) => `team/${team}`);
  await crowd.fill(teams, [times(100, (key) => itemOf(key))]);
  await crowd.fill(teams, times(commits - 1, (commit) => [itemOf(commit % 100, commit)]));
  const rounds: Figures[] = [];
  // A cluster of three survives the loss of only one leader.
  while (rounds.length < (crowd.nodes.numbers.length > 1 ? 1 : RESTARTS)) {
    crowd.closeDevices();
    const node = await crowd.replaceServer();
    const figures = await arrive(crowd, node, times(count, (user) => [`team/${user % teams.length}`]));
    rounds.push({ ...figures, heap_mb: await crowd.heapBytes(node) / 1e6 });
  }
  return mediansOf(rounds);
};

const mediansOf = (rounds: readonly Figures[]): Figures => Object.fromEntries(
  Object.keys(rounds[0] ?? {}).map((name) => [name, median(rounds.map((round) => round[name] ?? NaN))]));

/** Each user has a private space, a team, and one space that everybody shares. */
const smallSpaces: Scene = async (crowd, count) => {
  const users = times(count, (user) => [`home/${user}`, `team/${Math.floor(user / TEAM_SIZE)}`, 'all']);
  await crowd.fill([...new Set(users.flat())], times(5, (key) => [itemOf(key)]));
  await crowd.replaceServer();
  const emptyBytes = await crowd.heapBytes();
  await arrive(crowd, 0, users);
  return { kb: (await crowd.heapBytes() - emptyBytes) / count / 1e3 };
};

const returnToBusySpace: Scene = async (crowd, count) => {
  await crowd.fill(['all'], [[itemOf(0)]]);
  const writer = crowd.device(['all']);
  await crowd.synced([writer]);
  const startedMs = performance.now();
  let written = 0;
  const writing = setInterval(() => {
    const due = (performance.now() - startedMs) * WRITES_PER_S / 1_000;
    while (written < due) writer.write('all', [[itemOf(0, ++written)]]);
  }, 5);
  const figures = await arrive(crowd, 0, times(count, () => ['all'])).finally(() => clearInterval(writing));
  return { ...figures, heap_mb: await crowd.heapBytes() / 1e6 };
};

const firstLoads: Scene = async (crowd, count) => {
  await crowd.fill(['large'], times(100, (commit) => times(200, (row) => itemOf(200 * commit + row))));
  await crowd.replaceServer();
  await crowd.synced([crowd.device(['large'])]);
  const figures = await arrive(crowd, 0, times(count / 10, () => ['large']), { isNew: true });
  return { ...figures, heap_mb: await crowd.heapBytes() / 1e6 };
};

/** Connects one device for each list of spaces, with a health check right behind them. */
async function arrive(
  crowd: Crowd, node: number, spacesOfEach: readonly (readonly string[])[], options?: { isNew: boolean },
): Promise<Figures> {
  const [used, startedMs] = [startClock(crowd.pid(node)), performance.now()];
  const devices = spacesOfEach.map((spaces) => crowd.device(spaces, options));
  const [health] = await Promise.all([healthCheckMs(crowd.nodes.http(node, '/readyz')), crowd.synced(devices)]);
  return {
    all_s: (performance.now() - startedMs) / 1_000, health_ms: health,
    cpu_ms: used().allUs / 1_000 / devices.length,
  };
}

/** A probe opens a new connection each time. */
const healthCheckMs = (url: string): Promise<number> => new Promise((answered, failed) => {
  const startedMs = performance.now();
  get(url, { agent: false }, (response) => {
    response.resume();
    if (response.statusCode === 200) answered(performance.now() - startedMs);
    else failed(new Error(`The health check got the status ${response.statusCode}.`));
  }).on('error', failed);
});
