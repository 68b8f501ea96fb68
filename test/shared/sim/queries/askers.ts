/**
 * Programs and tabs ask named queries while they suffer their usual faults. Each keeps live queries
 * over all spaces, and now and then fetches one. Most devices have most spaces open, so each also
 * keeps queries that only the server answers. checks.ts checks what the servers send.
 */
import { decodeQueryValue, encodeValue, OxbowError, type QueryAnswer } from '@oxbow/sdk/internal';
import { FetchedQuery } from '../../../../packages/sdk/src/features/queries/machine/fetched-query.js';
import { LiveNamedQuery } from '../../../../packages/sdk/src/features/queries/machine/live-query.js';
import { OpenQueries } from '../../../../packages/sdk/src/features/queries/machine/open-queries.js';
import { ServerLine } from '../../../../packages/sdk/src/features/queries/machine/server-line.js';
import { canonical, Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import type { PresentDevice as Device } from '../clients/presences.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { isShared, plainIds, QUERY_NAMES, type Asked, type Found, type QueryName } from './app.js';
import { idsAt } from './checks.js';

type Host = NonNullable<Device['host']>;

/** One query of one device over all spaces. */
interface Live {
  readonly device: Device;
  readonly host: Host;
  readonly name: QueryName;
  readonly asked: Asked;
  readonly query: LiveNamedQuery;
  /** By space, the last answer to the same query if the device never answers it itself. */
  readonly answers: Map<string, QueryAnswer>;
  readonly close: () => void;
}

const ACT_EVERY_MS = 250;
const LIVES_PER_DEVICE = 2;
const REST_MS = 45_000;
const LOOK_EVERY_MS = 500;
/** With these, a run stops the app's code or takes a right away on purpose. */
const EXPECTED = ['forbidden', 'query-too-slow'];

const idsOf = (value: unknown): string => canonical((value as Found | undefined)?.ids ?? null);
const isCopyOf = (original: Device, copy: Device): boolean => copy.name === `${original.name}+copy`;

export class Askers {
  /** How many results were compared with the commits. */
  readonly counts = { 'queries fetched': 0, 'live parts at rest': 0 };
  readonly #setting: Setting;
  readonly #devices: () => readonly Device[];
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  #lives: Live[] = [];

  constructor(setting: Setting, devices: () => readonly Device[]) {
    this.#setting = setting;
    this.#devices = devices;
    this.#random = setting.seeds.fork('queries');
    this.#turmoil = new Turmoil(setting.world, this.#random);
  }

  begin(): void {
    this.#turmoil.every(ACT_EVERY_MS, () => {
      this.#follow();
      const lives = this.#lives.filter(({ device }) => !device.process.isPaused);
      if (lives.length === 0) return;
      const live = this.#random.pick(lives);
      if (this.#random.chance(0.8)) return this.#fetch(live);
      live.close();
      this.#lives = this.#lives.filter((other) => other !== live);
    });
  }

  heal(): void {
    this.#turmoil.end();
    this.#follow();
  }

  checkAtRest(): void {
    const { world } = this.#setting;
    const deadline = world.now + REST_MS;
    const hadTheirTurn = new Set<Live>();
    for (;;) {
      this.#follow();
      const [wrong] = this.#lives.filter((live) => !hadTheirTurn.has(live)).flatMap((live) => {
        const mistakes = this.#mistakesOf(live);
        if (mistakes.length === 0 && this.#takesTurns(live)) hadTheirTurn.add(live);
        return mistakes;
      });
      if (wrong === undefined) break;
      if (world.now >= deadline) throw new Violation('at rest, each live query is current', wrong);
      world.run(world.now + LOOK_EVERY_MS);
    }
    this.counts['live parts at rest'] += this.#lives.reduce((sum, { query }) => sum + query.get().parts.size, 0);
  }

  /** Copies with one replica id close each other's links, so they are never both connected. */
  #takesTurns({ device, host }: Live): boolean {
    const { replica } = host.machine.identity;
    return this.#lives.some((other) => other.host.machine.identity.replica === replica
      && (isCopyOf(device, other.device) || isCopyOf(other.device, device)));
  }

  /** Gives each running device its live queries. */
  #follow(): void {
    const devices = this.#devices();
    this.#lives = this.#lives.filter(({ device, host }) => device.process.isAlive && !host.isClosed && host === device.host);
    for (const device of devices) {
      const { host, process } = device;
      // A replica that has opened a space has started.
      if (host?.isClosed !== false || device.openSpaces.length === 0 || !process.isAlive || process.isPaused) continue;
      const count = this.#lives.filter((live) => live.device === device).length;
      for (let more = count; more < LIVES_PER_DEVICE; more++) this.#lives.push(this.#open(device, host));
    }
  }

  #open(device: Device, host: Host): Live {
    const { swarm: { spaces, rooms } } = this.#setting;
    const { machine } = host;
    const name = this.#random.pick(QUERY_NAMES);
    const asked = { room: this.#random.pick(rooms), limit: this.#random.pick([1, 3, 100]) };
    const args = encodeValue(asked);
    const query = new LiveNamedQuery({
      app: machine.app, name, args,
      report: (error) => {
        if (!EXPECTED.includes(error.code)) throw error.cause instanceof Violation ? error.cause : error;
      },
    });
    query.follow(spaces);
    const [queries, answers] = [OpenQueries.of(machine), new Map<string, QueryAnswer>()];
    const lines = spaces.map((space) => new ServerLine(
      answers, { space: spaceId(space), name, args, isLive: true }, queries.newBackoff(), (answer) => answers.set(space, answer)));
    const ends = [query.join(machine), ...lines.map((line) => () => line.end()), queries.add({
      get dueMs() {
        return Math.min(...lines.map(({ dueMs }) => dueMs));
      },
      endTurn: (turn) => lines.forEach((line) => line.look(turn)),
    })];
    this.#watchOrder(device, host, query);
    return { device, host, name, asked, query, answers, close: () => ends.forEach((end) => end()) };
  }

  /** A restore takes commits back, and a user who writes offline sees the rows of the device. */
  #watchOrder(device: Device, { machine }: Host, query: LiveNamedQuery): void {
    const { restore, serverless } = this.#setting.swarm;
    if (restore !== undefined || serverless !== undefined) return;
    const shown = new Map<string, number>();
    query.subscribe(() => {
      for (const [space, { result, csn }] of query.parts) {
        const before = shown.get(space) ?? 0;
        shown.set(space, result === undefined ? 0 : csn);
        const replica = machine.space(spaceId(space));
        const hasOwnWrites = (replica?.unsettledCount ?? 0) > 0 || replica?.insides.state.layers.neighbours?.hasOwnWrites === true;
        if (result === undefined || csn >= before || hasOwnWrites) continue;
        throw new Violation('a part never goes back in time', `${device.name} shows commit ${csn} of ${space} after ${before}`);
      }
    });
  }

  #fetch({ device, host, name, asked }: Live): void {
    const setting = this.#setting;
    const space = this.#random.pick(setting.swarm.spaces);
    const truth = truthOf(setting, space);
    const least = truth.entries.length;
    const done = (result: ReadonlyMap<string, unknown> | OxbowError): void => {
      setting.world.soon(device.process.bound(() => leave()));
      if (result instanceof OxbowError) {
        if (EXPECTED.includes(result.code)) return;
        throw new Violation('a sound query does not fail', `${result.code}: ${result.message}`);
      }
      // The server has been restored, or another device has become the primary.
      if (truthOf(setting, space) !== truth || truth.hasBranches) return;
      const shown = idsOf(result.get(space));
      this.counts['queries fetched'] += 1;
      for (let csn = least; csn <= truth.entries.length; csn++) if (canonical(idsAt(truth, csn, asked)) === shown) return;
      throw new Violation('a fetched query is linearizable', `${device.name} gets ${shown} in ${space} after commit ${least}`);
    };
    const leave = new FetchedQuery({ name, args: encodeValue(asked), spaces: [spaceId(space)], progress: () => undefined, done })
      .join(host.machine);
  }

  #mistakesOf({ device, host, name, asked, query, answers }: Live): string[] {
    const { rights, access, swarm } = this.#setting;
    const { parts, missing, stalled } = query.get();
    return swarm.spaces.flatMap((space) => {
      // A link keeps the rights of the token with which it began.
      if (access === undefined && !rights.areAllReturned && rights.wasLimited(device.user, space)) return [];
      const answer = answers.get(space);
      if (stalled(space)?.code === 'query-too-slow' || (answer && 'code' in answer && answer.code === 'query-too-slow')) return [];
      const truth = truthOf(this.#setting, space);
      const [ids, right] = [idsAt(truth, Infinity, asked), rights.of(device.user, space)];
      const isAllowed = right === 'all' || right === 'r' || (right === 'w' && name === 'sharedRoom' && isShared(ids));
      const meant = canonical(isAllowed ? ids : null);
      const replica = query.parts.get(space)?.source === 'device' ? host.machine.space(spaceId(space)) : undefined;
      const meantHere = replica === undefined ? meant : canonical(plainIds(replica.query((tx) => tx.booking.all()), asked));
      const sent = answer === undefined || 'code' in answer ? undefined : decodeQueryValue(answer.value);
      const isRight = idsOf(sent) === meant && idsOf(parts.get(space)) === meantHere && missing.includes(space) !== parts.has(space);
      return isRight ? [] : [`${device.name} shows ${idsOf(parts.get(space))} for ${name} in ${space}, and has got ${canonical(answer ?? null)}, not ${meant}`];
    });
  }
}
