/**
 * Measures named queries on an issue tracker: what they cost a device, what they cost the server
 * beside a report with the same function, and what live ones add to a commit.
 */
import { deepStrictEqual, ok } from 'node:assert';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { runReport } from '@oxbow/sdk/backend';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { fetchQuery, openQuery, type OpenedQuery, type QueryState } from '@oxbow/sdk/queries';
import { SignJWT } from 'jose';
import { Nodes } from '../../servers/cluster/nodes.js';
import { overheard } from '../../features/spaces/overheard.js';
import { bundle } from './bundle.js';
import { scratch } from './own-server.js';
import { heapBytes, startClock } from './processor-time.js';
import app, {
  doneOf, idOf, openOf, PEOPLE, ROOT, TALK, TEAMS, teamsOf, visibleTo, wordOf, YEARS, type Batch,
} from './queries/app.js';
import { quantile } from './statistics.js';

type Figures = Record<string, number>;
type Device = Replica<typeof app>;

const SECRET = 'a-secret-that-signs-the-tokens-of-this-run';
const PATIENT = { timeoutMs: 120_000 };
const BATCH = 1_000;
const OPEN_SHARE = 0.15;
const WARM_RUNS = 9;
/** One title in about 2,000 has such a word. */
const rareWord = (run: number): string => wordOf(1_500 + run);

class Tracker {
  nodes: Nodes | undefined;
  /** The bytes that all devices have received, before compression. */
  bytes = 0;
  readonly #devices: Device[] = [];

  constructor(readonly folder: string, readonly module: string, readonly issues: number) {}

  /** Starts the server anew, so that all spaces are on disk. */
  async restart(flags: readonly string[]): Promise<void> {
    await this.stop();
    writeFileSync(join(this.folder, 'secret'), SECRET, { mode: 0o600 });
    this.nodes = await Nodes.start({
      folder: this.folder, app: this.module, count: 1, isAlone: true, flags, env: { NODE_ENV: 'production' },
      auth: ['--jwt-secret-file', join(this.folder, 'secret')],
    });
  }

  async stop(): Promise<void> {
    await Promise.all(this.#devices.splice(0).map((device) => device.close({ discard: true })));
    await this.nodes?.signal(0, 'SIGTERM');
  }

  async device(user: string, right = 'ask'): Promise<Device> {
    const token = await new SignJWT({ spaces: { '{*': right } }).setProtectedHeader({ alg: 'HS256' })
      .setSubject(user).setExpirationTime('1h').sign(Buffer.from(SECRET));
    const transport = overheard(server(this.nodes?.urls ?? [], { token }), (frame) => (this.bytes += Buffer.byteLength(frame)));
    const device = await openReplica({ app, user, storage: memory(), dev: false, sync: [transport] });
    this.#devices.push(device);
    return device;
  }

  /** The processor time of the server's main thread during `work`. */
  async serverMs(work: () => Promise<unknown>): Promise<number> {
    const stop = startClock(this.nodes?.pid(0) ?? NaN);
    await work();
    return stop().mainUs / 1_000;
  }

  /** The number of a team's issues, and of its closed ones. The first team is the largest. */
  countsOf(team: number): readonly [all: number, closed: number] {
    const weights = Array.from({ length: TEAMS }, (_, other) => 1 / (other + 4)).reduce((a, b) => a + b);
    const all = Math.round(this.issues / (team + 4) / weights);
    return [all, Math.floor(all * (1 - OPEN_SHARE))];
  }

  /** Only one quarter of the largest team gets its comments, because no others are read. */
  async fill(): Promise<void> {
    const filler = await this.device('filler', 'all');
    const write = async (name: string, mutation: 'issues' | 'talk', { team, from, to }: Batch): Promise<void> => {
      const space = await filler.open(name);
      for (let at = from; at < to; at += BATCH) {
        const outcome = await space.mutate[mutation]({ team, from: at, to: Math.min(to, at + BATCH) }).until('decided');
        deepStrictEqual(outcome.kind, 'applied');
      }
      space.close();
    };
    await (await filler.open(ROOT)).mutate.people().until('decided');
    await write(TALK, 'talk', { team: 0, from: 0, to: Math.ceil(this.countsOf(0)[0] / 12) });
    for (let team = 0; team < TEAMS; team++) {
      const [all, closed] = this.countsOf(team);
      const third = (at: number): number => Math.floor(closed * at / YEARS.length);
      await Promise.all([
        write(openOf(team), 'issues', { team, from: closed, to: all }),
        ...YEARS.toReversed().map((year, at) => write(doneOf(team, year), 'issues', { team, from: third(at), to: third(at + 1) })),
      ]);
    }
  }
}

export async function measureQueries({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'queries-'));
  const tracker = new Tracker(folder, await bundle('queries/app.ts', folder), isQuick ? 5_000 : 200_000);
  try {
    await tracker.restart([]);
    await tracker.fill();
    await tracker.restart([]);
    const query = await searchTimes(tracker, 'query');
    const device = await onDevice(tracker);
    const live = await commitTimes(tracker, isQuick ? 20 : PEOPLE, isQuick ? 200 : 2_000);
    await tracker.restart(['--history', '1h']);
    return { ...device, ...query, ...await searchTimes(tracker, 'report'), ...live };
  } finally {
    await tracker.stop();
    await tracker.nodes?.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

const archiveOf = (user: number): string[] =>
  YEARS.flatMap((year) => visibleTo(user).map((team) => doneOf(team, year)));

async function searchTimes(tracker: Tracker, how: 'query' | 'report'): Promise<Figures> {
  const [device, spaces] = [await tracker.device('u0'), archiveOf(0)];
  const search = (args: string): Promise<number> => tracker.serverMs(() => (how === 'query'
    ? fetchQuery(device, 'search', { spaces, args, ...PATIENT })
    : runReport(device, 'search', { spaces: `${ROOT}/done/*`, args, readableOnly: true, ...PATIENT })));
  const coldMs = await search(rareWord(0));
  const warm: number[] = [];
  for (let run = 1; run <= WARM_RUNS; run++) warm.push(await search(rareWord(run)));
  await device.close({ discard: true });
  return { [`${how}.cold_ms`]: coldMs / spaces.length, [`${how}.warm_ms`]: quantile(warm, 0.5) / spaces.length };
}

async function answered<V>(query: OpenedQuery<V>): Promise<QueryState<V>> {
  while (query.get().loading) await sleep(20);
  deepStrictEqual(query.get().missing, []);
  return query.get();
}

async function onDevice(tracker: Tracker): Promise<Figures> {
  const device = await tracker.device('u0');
  for (const team of teamsOf(0)) await (await device.open(openOf(team))).read(() => undefined, PATIENT);

  const [bytesBefore, id] = [tracker.bytes, idOf(0, 1)];
  const [issue, thread] = await Promise.all([
    answered(openQuery(device, 'issue', { spaces: [doneOf(0, 2024)], args: id })),
    answered(openQuery(device, 'thread', { spaces: [TALK], args: id })),
  ]);
  deepStrictEqual([issue.value?.id, thread.value?.comments.length], [id, 5]);
  const issueBytes = tracker.bytes - bytesBefore;

  const spaces = [...visibleTo(0).map(openOf), ...archiveOf(0)];
  const figures: Figures = { 'device.issue_kb': issueBytes / 1_000 };
  const heapBefore = heapBytes();
  for (const [name, word] of [['rare', rareWord(0)], ['common', wordOf(1)]] as const) {
    const before = tracker.bytes;
    const search = openQuery(device, 'search', { spaces, args: word });
    ok((await answered(search)).value !== undefined);
    figures[`device.${name}_kb`] = (tracker.bytes - before) / 1_000;
    figures[`device.${name}_mib`] = (heapBytes() - heapBefore) / 2 ** 20;
    search.close();
  }
  await device.close({ discard: true });
  return figures;
}

/** Each commit changes the title of an issue that is likely to be in somebody's inbox. */
async function commitTimes(tracker: Tracker, people: number, commits: number): Promise<Figures> {
  const author = await tracker.device('author', 'all');
  const teams = await Promise.all([20, 30, 40, 45].map(async (team) => ({ team, space: await author.open(openOf(team)) })));
  let made = 0;
  const commitUs = async (): Promise<number> => 1_000 / commits * await tracker.serverMs(async () => {
    for (const last = made + commits; made < last;) {
      for (const { team, space } of teams) {
        const [all, closed] = tracker.countsOf(team);
        const id = idOf(team, all - 1 - (made++ * 7) % Math.min(200, all - closed));
        deepStrictEqual((await space.mutate.retitle({ id, title: `title ${made}` }).until('decided')).kind, 'applied');
      }
    }
    // The last results are still to be sent.
    await sleep(150);
  });
  await commitUs();
  const aloneUs = await commitUs();
  const inboxes = [];
  for (let user = 0; user < people; user++) {
    inboxes.push(openQuery(await tracker.device(`u${user}`), 'inbox', { spaces: visibleTo(user).map(openOf) }));
  }
  await Promise.all(inboxes.map(answered));
  return { 'commit.alone_us': aloneUs, 'commit.with_inboxes_us': await commitUs() };
}
