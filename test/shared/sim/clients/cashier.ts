/**
 * Moves and counts the money of several spaces, as a backend does. It swaps the money of two spaces
 * by `replica.transact`. Often it does so under an id that it or another program has used before,
 * and then the swap must not happen again. It counts all money by `replica.read`, also that of
 * moments in the past.
 */
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { queryRows, whenTogether, type Moment, type MomentParts } from '../../../../packages/sdk/src/features/multi-space/moment.js';
import { momentOf, PastRead } from '../../../../packages/sdk/src/features/multi-space/past.js';
import type { Transacted } from '../../../../packages/sdk/src/api/features.js';
import { begin, reserveSpace } from '../../../../packages/sdk/src/features/multi-space/transact.js';
import type { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { askPast } from '../../../../packages/sdk/src/features/multi-space/machine/past-questions.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { whenCurrent } from '../../../../packages/sdk/src/replica/links/reads.js';
import { valuesIn } from '../../checkers/list-workload.js';
import { checkSum, Violation } from '../checks/checkers.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import type { Process } from '../world/world.js';
import { LIST, moneyIn, type app } from './app.js';
import { shownIn, spaceId } from './open-space.js';

/**
 * How many different ids there are for swaps. There are so few that most of them are used several
 * times.
 */
const IDS = 30;
/**
 * The caller of `transact` or `read` gives up after this time. The server's answer may still reach
 * the replica later.
 */
const PATIENCE_MS = 3_000;
/** How far programs look back at most. They ask for whole steps, so that some ask for the same. */
const LOOK_BACK_MS = 1_500;
const LOOK_BACK_STEP_MS = 250;

export interface CashierParts {
  readonly setting: Setting;
  readonly random: Random;
  readonly process: Process;
}

export class Cashier {
  readonly #parts: CashierParts;
  /** The numbers of the swaps that have got no answer yet. */
  readonly #unanswered = new Set<number>();
  /** How many of the swaps that `repeat` has started are not answered yet. */
  #left = 0;
  readonly #pastRandom: Random;
  /** The calls that are under way, for each start of the program. */
  readonly #calls = new WeakMap<object, Set<object>>();

  constructor(parts: CashierParts) {
    this.#parts = parts;
    this.#pastRandom = parts.random.fork('past');
  }

  get isIdle(): boolean {
    return this.#left === 0;
  }

  /** Reads the money and the lists of all spaces as of one moment, and checks the sum. */
  count(host: ReplicaHost<typeof app>): void {
    const { setting, process } = this.#parts;
    const { swarm, moments } = setting;
    const parts = this.#momentOf(host, swarm.spaces);
    const asked = moments.asked(process.name);
    const release = this.#keepOpen(host);
    const stop = whenTogether(parts, process.bound(({ rows, csns }: Moment) => {
      const found = queryRows(parts, rows, (tx) => swarm.spaces.map((space) =>
        ({ space, euros: moneyIn(tx.in(space)), values: valuesIn(tx.in(space), LIST) })));
      checkSum(found.map(({ euros }) => euros));
      asked.answered({
        lists: new Map(found.map(({ space, values }) => [space, values])),
        shown: new Map(Array.from(csns, ([space, csn]) => [space, { ...shownIn(setting, space, parts.replicaOf(space), process), csn }])),
      });
      release();
    }));
    this.#giveUpLater(stop, release);
    if (swarm.servers.historyMs > 0) this.#lookBack(host);
  }

  /** Reads the money and the lists as they were a little earlier, and checks the sum. */
  #lookBack(host: ReplicaHost<typeof app>): void {
    const { setting: { swarm, moments, timestamps }, process } = this.#parts;
    const parts = this.#momentOf(host, swarm.spaces);
    // The common clock of several servers may be wrong by years.
    const lastMs = swarm.servers.hasClocks ? timestamps.highestUs / 1_000
      : Math.max(...parts.spaces.map((space) => parts.replicaOf(space).head.at));
    const atMs = Math.floor((lastMs - this.#pastRandom.int(0, LOOK_BACK_MS)) / LOOK_BACK_STEP_MS) * LOOK_BACK_STEP_MS;
    // Nothing was committed yet.
    if (atMs < 0) return;
    const asked = moments.askedPast(process.name, atMs);
    const { machine } = host;
    let history = '';
    const release = this.#keepOpen(host);
    const read = new PastRead({
      ...parts, clock: process.clock,
      askPast: (space, question, answered) => askPast(machine, space, question, process.bound((answer) => {
        if (answer.kind === 'rows') history = answer.history ?? '';
        answered(answer);
      })),
      report: (error) => {
        // This error is allowed: the rows are of a newer version of the app than this program.
        if (error.code !== 'app-outdated') throw new Violation('rows of the past can be shown', error.message);
      },
    }, momentOf(atMs), {
      found: (rows) => {
        const found = queryRows(parts, rows, (tx) => swarm.spaces.map((space) =>
          ({ space, euros: moneyIn(tx.in(space)), values: valuesIn(tx.in(space), LIST) })));
        if (timestamps.areAllBound) checkSum(found.map(({ euros }) => euros));
        asked.answered({ history, lists: new Map(found.map(({ space, values }) => [space, values])), isSure: timestamps.areAllBound });
        release();
      },
      failed: (error) => {
        release();
        // This server keeps less, or has lost what it had.
        if (error.code === 'history-missing') return asked.refused();
        // Wrong clocks can put the time of the servers ahead. Then they refuse dates.
        if (error.code === 'date-wrong' && swarm.servers.hasClocks) return;
        throw new Violation('the past can be read', error.message);
      },
    });
    read.begin();
    this.#giveUpLater(() => read.stop(), release);
  }

  /** Swaps the money of two spaces, under one of the ids at random. */
  swap(host: ReplicaHost<typeof app>): void {
    const number = this.#parts.random.int(0, IDS);
    const release = this.#keepOpen(host);
    this.#giveUpLater(this.#swap(host, number, release), release);
  }

  /**
   * Starts all swaps again that have got no answer. `isIdle` becomes true when all of them are
   * answered.
   */
  repeat(host: ReplicaHost<typeof app>): void {
    for (const number of [...this.#unanswered]) {
      this.#left += 1;
      this.#swap(host, number, () => { this.#left -= 1; });
    }
  }

  #swap(host: ReplicaHost<typeof app>, number: number, answered: () => void): () => void {
    const { setting, process } = this.#parts;
    const id = `swap-${number}`;
    // A swap with the same id is always one of the same two spaces.
    const spaces = setting.swarm.spaces
      .filter((_, index, { length }) => length === 2 || index !== number % length).sort();
    const [home = ''] = spaces;
    this.#unanswered.add(number);
    const done = (what: string): void => {
      setting.world.trace(`${process.name} did ${id}: ${what}`);
      this.#unanswered.delete(number);
      answered();
    };
    return begin({
      ...this.#momentOf(host, spaces), app: host.machine.app, user: process.name, clock: process.clock,
      reserve: (space, reserves) => reserveSpace(host.machine, space, reserves),
    }, {
      id,
      fn: (tx) => {
        const [a, b] = spaces.map((space) => tx.in(space));
        if (a === undefined || b === undefined) throw new Error('a swap has two spaces');
        const euros = moneyIn(a);
        a.purse.put({ id: 'money', euros: moneyIn(b) });
        b.purse.put({ id: 'money', euros });
      },
      onDone: process.bound(({ kind }: Transacted<void>) => {
        truthOf(setting, home).toldOfWork(id, kind, process.name);
        done(kind);
      }),
      onFailed: process.bound((error: unknown) => {
        // This error is allowed: the server runs another version of the app than this program.
        if (error instanceof OxbowError && error.code === 'app-outdated') return done(error.code);
        throw new Violation('the work of `transact` is done', `${id} at ${process.name}: ${String(error)}`);
      }),
    });
  }

  /**
   * Keeps the spaces open for a call even if the app closes them, as `withSpaces` does. Returns a
   * function that ends this, and may be called twice.
   */
  #keepOpen(host: ReplicaHost<typeof app>): () => void {
    const { spaces } = this.#parts.setting.swarm;
    const calls = this.#calls.get(host) ?? new Set();
    const call = {};
    this.#calls.set(host, calls.add(call));
    for (const space of spaces) host.open(space, () => undefined, 'call');
    return () => {
      if (!calls.delete(call) || calls.size > 0) return;
      for (const space of spaces) host.closeSpace(spaceId(space), 'call');
    };
  }

  #giveUpLater(stop: () => void, release: () => void): void {
    this.#parts.process.clock.after(PATIENCE_MS, () => {
      stop();
      release();
    });
  }

  #momentOf(host: ReplicaHost<typeof app>, spaces: readonly string[]): MomentParts<typeof app> {
    const replicaOf = (space: SpaceId): SpaceReplica<typeof app> => {
      const replica = host.machine.space(space);
      if (replica === undefined) throw new Error(`${space} is not open`);
      return replica;
    };
    return {
      spaces: spaces.map(spaceId), replicaOf,
      whenCurrent: (space, ready) => whenCurrent(host.machine, space, this.#parts.process.bound(ready)),
    };
  }
}
