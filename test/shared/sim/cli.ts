/**
 * npm run sim -- --seed N        replays one random seed. Prints its trace if a guarantee is broken
 *                                (--trace: always)
 * npm run sim -- --seeds A..B    runs these seeds. Prints how much the checks have examined, and
 *                                each seed that breaks a guarantee as a command
 * npm run sim -- --for 20m       runs fresh seeds of all worlds for that long, or those of --world.
 *                                It uses all cores, goes on after a failure, and writes the
 *                                failures to a file in .tmp/sweeps, grouped by symptom
 * npm run sim -- --for 10000seeds
 *                                the same for that many seeds, of which each world gets at least 50
 * npm run sim -- --planted [NAME ...]
 *                                searches for a seed that catches each planted bug, or those named,
 *                                and fails if a bug escapes. It uses all cores
 *
 * --servers N, --partitions N, --programs N, --browsers N, --tabs N: fixes how many there are.
 * --clocks 1: the commits of several servers have timestamps. --clocks 2: also, `chronyc` lies, and
 * some clusters refuse updates while they do not know the time.
 * --lean 0: all devices have the links of version 0.4. By default, only a fifth of them do.
 * --idle 0: the run does not end with 40 idle seconds in which the pings are checked.
 * --history 1: the servers keep the past of rows, and programs read it.
 * --postgres 1: the servers have no disks, and share a database with its own faults (database.ts).
 * --peers 1: the programs also sync with each other. --snapshots 1 (--world snapshots): they take
 * snapshots, too, and what they say about their disks is checked.
 * --sharing 1: users work across spaces that are not all open. With it, --rights 1: some have only
 * the right `w`. --rights 2: also, rights end. --erasure 1: spaces are deleted. --files 1: people
 * carry files of unsynced updates. --closing 1: clients close spaces and open them again.
 * --members 1: rights come from rows. Clients also forget spaces, and keep queries across them.
 * --world long-turns: some updates take longer than an election timeout, and migrations need many
 * turns. --world long-turns-postgres: the same on a database.
 * --world app-code: servers stop mutations, and build indexes in parts. --world guest: the same on
 * a database in which other programs lock rows and fill the disk.
 * --world phone: leader tabs are suspended, frozen, or lose their storage (clients/phone.ts).
 * --world gathered-commits: after any rebase, the replicas gather the next commits for one.
 * --world short-logs: the replicas keep only a few commits (clients/log-trims.ts).
 * --world many-commits: the same in a busy space, so that the commits also leave the disk.
 * --world small-pages: tables count as large (clients/small-pages.ts). --pageRows 3: the same in
 * any scene. --world folds: such a space is busy, and programs crash while they fold its commits.
 * --world constraints: the app has constraints, and its next release adds one (constraints/).
 * --world saves: users save whole rows, which must erase no unseen write (saves/).
 * --world unreadable: programs restart with unsent updates, which their stores often fail to read.
 * --world workspaces: users join a workspace, write in it, and leave it (workspaces/).
 * --world expiry, expiry-combined, expiry-recovery: the servers' commits expire within a second.
 * --world little-memory, little-memory-postgres: restarted servers have no room for all commits.
 * --world resting: a single server ticks rarely while it leads, as a real one does.
 * --combined 1: the seed draws which features are on together (combined.ts). --world offline: a
 * browser keeps spaces offline while rights end, and spaces are erased and restored (offline/).
 * --regrouping 1: groups are split and merged, and nodes are killed at each step (regrouping.ts).
 * --backends 1: backends play their roles (backends/). The seed draws the engine, unless
 * --regrouping 1 is given, too. --role locks|jobs|feed|reports: they play only this one.
 * --uploads 1: devices upload and read files (files/). The seed also draws the servers.
 * --text 1 (--world text): clients edit a shared text, and watch tables (clients/typist.ts).
 * --world recovery: the devices bring a lost day back after `restore --recover` (recovery/).
 * --world mesh-restore: peers work on while their server is restored without a recovery.
 * --world mesh-across: peers write to each other's rows from different homes.
 * --world absent-peer: one of them then stays away, and the others only pay short visits.
 * --world morning: peers close the app while they are online, and start it during an outage.
 * --world train: large transfers over a slow link that never stops breaking (train/).
 * --train '{"bytesPerMs":12}': the same, with some values of the ride fixed (train/draw.ts).
 * --world releases: the server, a backend and tabs move back and forth between releases of an app.
 * --world set-back: the server goes back to old or empty disks, which an operator accepts.
 * --world lost-past: programs read the past while the database fails over and loses commits.
 * --world keep: the nodes keep updates while the majority is lost (keep/).
 * --serverless 1: a device is the primary, and deputies take over (serverless/).
 * --reads 1: all programs and tabs make linearizable reads, as in most of the named worlds.
 * --outage node|link|direction|majority|proxy|damage|none: the lasting fault (outage.ts).
 * Without them, the seed draws how many. Programs are clients in Node. Short names: --world node
 * (programs and one server), --world tabs (browsers and one server), --world cluster (programs and
 * three servers), --world partitions (the same, with four partitions), --world clocks (the same,
 * with two partitions and a timestamp for each commit), --world past (the same, with the past),
 * --world mesh (3 to 20 programs that sync with each other, and one server that is often away),
 * --world healing (six such programs whose links fall silent, see healing.ts),
 * --world calls (combined, with calls over HTTP; --calls 1 adds them to any scene with servers),
 * --world answers (--calls 1 --queries 1: a greedy caller fills the memory for calls),
 * --world combined (--combined 1), --world postgres (--postgres 1), --world regrouping
 * (--regrouping 1), --world backends (--backends 1), --world presence, --world files (--uploads 1),
 * --world queries (combined, with named queries; --queries 1 adds them to any scene),
 * --world serverless (--serverless 1), --world main (the seed draws everything).
 */
import { randomInt } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { parseArgs } from 'node:util';
import { ROLE_NAMES } from './backends/draw.js';
import { ALL_BUGS } from './bugs/all.js';
import { endHunts } from './bugs/planted.js';
import { searchFor } from './bugs/search.js';
import { seedThreads, simulate } from './bundled.js';
import { addCoverage, COUNTED_CHECKS, describeTally, emptyCoverage } from './checks/coverage.js';
import { DATABASE_OUTAGES } from './database.js';
import { OUTAGES } from './outage.js';
import { STEPS } from './regrouping.js';
import type { RunResult } from './run.js';
import { presentCommit, SoakReport } from './soak-report.js';
import { extentOf, soak } from './soak.js';
import type { Scene } from './swarm.js';
import { WORLDS } from './worlds.js';

const USAGE = 'usage: npm run sim -- --seed N | --seeds A..B | --for 20m | --for 10000seeds | --planted [NAME ...] ' +
  '[--calls N] [--postgres N] [--servers N] [--partitions N] [--programs N] [--browsers N] [--tabs N] [--clocks N] [--history N] [--peers N] [--snapshots N] ' +
  '[--sharing N] [--rights N] [--erasure N] [--files N] [--closing N] [--members N] [--combined N] [--regrouping N] ' +
  '[--backends N] [--presence N] [--text N] [--queries N] [--reads N] [--lean N] [--idle N] [--pageRows N] [--role NAME] [--uploads N] [--serverless N] [--outage NAME] [--world NAME] [--trace]';
/** The flags that fix a scene, with the least and the largest number. */
const COUNTS = [
  ['postgres', 0, 1], ['servers', 1, 64], ['partitions', 0, 1_024], ['programs', 0, 20], ['browsers', 0, 5], ['tabs', 1, 5],
  ['calls', 0, 1], ['clocks', 0, 2], ['history', 0, 2], ['peers', 0, 1], ['snapshots', 0, 1],
  ['sharing', 0, 1], ['rights', 0, 2], ['erasure', 0, 1], ['files', 0, 1], ['closing', 0, 1],
  ['members', 0, 1], ['combined', 0, 1], ['regrouping', 0, 1], ['backends', 0, 1], ['presence', 0, 1], ['uploads', 0, 1],
  ['serverless', 0, 1], ['text', 0, 1], ['queries', 0, 1], ['reads', 0, 1], ['lean', 0, 1], ['idle', 0, 1], ['pageRows', 1, 1_000],
] as const;

function misused(problem: string): never {
  console.error(`${problem}\n${USAGE}`);
  process.exit(2);
}

function parsed() {
  try {
    return parseArgs({
      options: {
        seed: { type: 'string' },
        seeds: { type: 'string' },
        for: { type: 'string' },
        pageRows: { type: 'string' },
        postgres: { type: 'string' },
        servers: { type: 'string' },
        partitions: { type: 'string' },
        programs: { type: 'string' },
        browsers: { type: 'string' },
        tabs: { type: 'string' },
        clocks: { type: 'string' },
        history: { type: 'string' },
        peers: { type: 'string' },
        sharing: { type: 'string' },
        rights: { type: 'string' },
        erasure: { type: 'string' },
        files: { type: 'string' },
        closing: { type: 'string' },
        members: { type: 'string' },
        combined: { type: 'string' },
        regrouping: { type: 'string' },
        backends: { type: 'string' },
        calls: { type: 'string' },
        presence: { type: 'string' },
        text: { type: 'string' },
        queries: { type: 'string' },
        reads: { type: 'string' },
        idle: { type: 'string' },
        lean: { type: 'string' },
        snapshots: { type: 'string' },
        uploads: { type: 'string' },
        serverless: { type: 'string' },
        outage: { type: 'string' },
        role: { type: 'string' },
        train: { type: 'string' },
        world: { type: 'string' },
        trace: { type: 'boolean', default: false },
        planted: { type: 'boolean', default: false },
      },
      allowPositionals: true,
    });
  } catch (error) {
    return misused(error instanceof Error ? error.message : String(error));
  }
}

const { values, positionals } = parsed();
if (positionals.length > 0 && !values.planted) misused(`Unexpected argument '${positionals[0]}'.`);
const world = values.world === undefined ? {} : WORLDS[values.world];
if (world === undefined) misused(`There is no world ${values.world}: ${Object.keys(WORLDS).join(', ')}.`);
const counts: Scene = Object.fromEntries(COUNTS.flatMap(([name, least, most]) => {
  const text = values[name];
  if (text === undefined) return [];
  const count = Number(text);
  if (text === '' || !Number.isInteger(count) || count < least || count > most) {
    misused(`--${name} is a whole number from ${least} to ${most}, not '${text}'.`);
  }
  return [[name, count]];
}));
const outage = [...OUTAGES, 'none' as const].find((name) => name === values.outage);
if (outage !== values.outage) misused(`There is no outage ${values.outage}: ${OUTAGES.join(', ')}, none.`);
const role = ROLE_NAMES.find((name) => name === values.role);
if (role !== values.role) misused(`There is no role ${values.role}: ${ROLE_NAMES.join(', ')}.`);
const given: Scene = { ...counts, ...(outage && { outage }), ...(role && { role }) };
const scene: Scene = { ...world, ...given, ...(values.train && { train: JSON.parse(values.train) }) };
if (scene.postgres === 1) {
  if (scene.partitions === 0) misused('A database has at least one partition.');
  if (outage !== undefined && outage !== 'none' && !DATABASE_OUTAGES.includes(outage)) {
    misused(`A database has no outage ${outage}: ${DATABASE_OUTAGES.join(', ')}, none.`);
  }
} else if ((scene.servers ?? 0) > 5 || (scene.partitions ?? 0) > 8) {
  misused('More than 5 servers or 8 partitions need --postgres 1.');
}
if (scene.programs === 0 && scene.browsers === 0) misused('Somebody has to write: give --programs or --browsers.');

/** Runs the sources instead of the bundle, so that a stack trace names their lines. */
async function replay(seed: number): Promise<RunResult> {
  const { runSeed } = await import('./run.js');
  const result = runSeed(seed, { scene, keepLog: true });
  const again = runSeed(seed, { scene });
  if (values.trace || result.violation !== undefined) console.log(result.log.slice(-400).join('\n'));
  if (result.traceHash !== again.traceHash) {
    return { ...result, violation: `two runs of seed ${seed} differ: ${result.traceHash}, ${again.traceHash}` };
  }
  return result;
}

/** Returns whether all seeds have held. */
async function sweep(from: number, to: number): Promise<boolean> {
  const started = process.cpuUsage();
  const sum = { mutations: 0, commits: 0 };
  const coverage = emptyCoverage();
  const commands: string[] = [];
  const kills = new Map(STEPS.map((step) => [step, 0]));
  const counts = new Map<string, number>();
  for (let seed = from; seed <= to; seed++) {
    const result = await simulate(seed, { scene });
    if (result.violation === undefined) addCoverage(coverage, result.coverage);
    else commands.push(reportFailure(seed, values.world, result.violation));
    for (const key of ['mutations', 'commits'] as const) sum[key] += result[key];
    for (const [what, count] of Object.entries({ ...result.files, ...result.deeds })) counts.set(what, (counts.get(what) ?? 0) + count);
    for (const step of result.killedAt) kills.set(step, (kills.get(step) ?? 0) + 1);
    if ((seed - from + 1) % 100 === 0) console.log(`  ${seed - from + 1} seeds, ${sum.mutations} mutations`);
  }
  const { user, system } = process.cpuUsage(started);
  console.log(`${sum.mutations} mutations, ${sum.commits} commits, ${((user + system) / 1e6).toFixed(1)} s of processor time`);
  if (counts.size > 0) console.log([...counts].map(([what, count]) => `${count} ${what}`).join(', '));
  if (scene.regrouping === 1) console.log(`kills: ${[...kills].map(([step, count]) => `${count} at ${step}`).join(', ')}`);
  for (const check of COUNTED_CHECKS) console.log(describeTally(check, coverage[check]));
  return reportVerdict(to - from + 1, commands);
}

/** Prints a failure when it happens, and returns the command that replays it. */
function reportFailure(seed: number, world: string | undefined, violation: string): string {
  const command = replayCommand(seed, world);
  console.log(`${command}\n  ${violation.split('\n')[0]?.slice(0, 300)}`);
  return command;
}

/** Lists all failures again. Returns true if there are none. */
function reportVerdict(seeds: number, commands: readonly string[]): boolean {
  console.log([`${seeds - commands.length} seeds hold, ${commands.length} fail`, ...commands].join('\n'));
  return commands.length === 0;
}

function replayCommand(seed: number, world: string | undefined): string {
  const flags = Object.entries({ ...(world && { world }), ...given }).map(([name, count]) => ` --${name} ${count}`).join('');
  return `npm run sim -- --seed ${seed}${flags}${values.train ? ` --train '${values.train}'` : ''}`;
}

function failed({ seed, violation }: RunResult): never {
  console.error(`\nseed ${seed}: ${violation}\nreplay: ${replayCommand(seed, values.world)}`);
  process.exit(1);
}

/** Returns whether all seeds have held. */
async function soakFor(text: string): Promise<boolean> {
  const extent = extentOf(text)
    ?? misused(`--for is a time such as 90s, 20m or 8h, or a number as in 500seeds, not '${text}'.`);
  if (values.seed !== undefined || values.seeds !== undefined) misused('--for draws its own seeds: leave out --seed and --seeds.');
  // The flags were checked against one world, and need not fit the others.
  const hasAllWorlds = values.world === undefined && Object.keys(scene).length === 0;
  const worlds = hasAllWorlds ? WORLDS : { [values.world ?? 'main']: scene };
  const firstSeed = randomInt(1_000_000, 2_000_000_000);
  const commit = presentCommit();
  const bundle = await seedThreads();
  const threads = availableParallelism();
  const file = `.tmp/sweeps/${commit.slice(0, 9)}-${firstSeed}.json`;
  const command = `npm run sim -- ${process.argv.slice(2).join(' ')}`;
  const heading = { command, commit, node: process.version, firstSeed, hasAllWorlds };
  const report = new SoakReport(file, heading, Object.keys(worlds));
  console.log(`Running seeds from ${firstSeed} on, ${threads} at a time. The report is in ${file}.`);
  for (const [signal, code] of [['SIGINT', 130], ['SIGTERM', 143]] as const) {
    process.on(signal, () => {
      console.log(`\nThe sweep was interrupted.\n${report.summary}`);
      process.exit(code);
    });
  }
  await soak({
    worlds, firstSeed, extent, threads,
    nowMs: () => performance.now(),
    run: async (seed, scene) => (await bundle.run(seed, { scene })).violation,
    onSeed: (soaked) => {
      const { seed, world, violation } = soaked;
      report.add(soaked, replayCommand(seed, world));
      if (violation !== undefined) reportFailure(seed, world, violation);
      if (report.seeds % 500 === 0) console.log(`  ${report.seeds} seeds, ${report.failed} fail`);
    },
  });
  console.log(report.summary);
  return report.failed === 0;
}

/** Returns whether all bugs were caught. */
async function catchPlanted(names: readonly string[]): Promise<boolean> {
  const named = names.map((name) => ALL_BUGS.find((bug) => bug.name === name) ?? misused(`There is no planted bug ${name}.`));
  const bugs = named.length > 0 ? named : ALL_BUGS;
  const escaped = await searchFor(bugs, console.log).finally(endHunts);
  console.log(`${bugs.length - escaped.length} planted bugs were caught, ${escaped.length} escaped`);
  if (escaped.length > 0) console.log(`npm run sim -- --planted ${escaped.join(' ')}`);
  return escaped.length === 0;
}

if (values.planted) {
  if (!(await catchPlanted(positionals))) process.exit(1);
} else if (values.for !== undefined) {
  if (!(await soakFor(values.for))) process.exit(1);
} else if (values.seed !== undefined) {
  const seed = Number(values.seed);
  if (values.seed === '' || !Number.isSafeInteger(seed)) misused(`A seed is a whole number, not '${values.seed}'.`);
  const result = await replay(seed);
  if (result.violation !== undefined) failed(result);
  const { mutations, commits, events, traceHash } = result;
  console.log(`seed ${seed} holds: ${mutations} mutations, ${commits} commits, ${events} events, trace ${traceHash}`);
} else {
  const [from, to] = (values.seeds ?? '1..100').split('..').map(Number);
  if (from === undefined || to === undefined || !(from <= to)) {
    misused(`Seeds are a range A..B, not '${values.seeds ?? ''}'.`);
  }
  if (!(await sweep(from, to))) process.exit(1);
}
