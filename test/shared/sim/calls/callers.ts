/**
 * Programs that call over HTTP. Each call posts a pin with an id of its own, in its home or in
 * another space, so the log shows how often it took effect. Requests and answers get lost or are
 * late, and a caller with a key repeats its call at any node, sometimes while the first request is
 * still under way.
 */
import { updateKey, type CommitEntry, type ReplicaId } from '@oxbow/sdk/internal';
import type { Call, Called } from '../../../../packages/server/src/calls/call-link.js';
import type { Caller } from '../../../../packages/server/src/calls/caller.js';
import type { Problem } from '../../../../packages/server/src/calls/reply.js';
import { nodeLimits } from '../../../../packages/server/src/clients/limits.js';
import type { ServingEngine } from '../../../../packages/server/src/engine/engine.js';
import { nodeCaller } from '../../../../packages/server/src/host/node-calls.js';
import type { Node } from '../../../../packages/server/src/host/node.js';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { truthOf, type Part, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import type { Process } from '../world/world.js';
import { Readers } from './readers.js';

const CALL_EVERY_MS = 200;
const LATENCY_MS = 10;
/** A caller gives up on a request after this time on average, and always after the longer one. */
const PATIENCE_MS = { mean: 1_500, max: 15_000 };
const LOST = 0.15;

interface Wish {
  /** Of its pin. */
  readonly id: string;
  readonly call: Call;
  /** The space that gets the pin. */
  readonly target: string;
  readonly sinceMs: number;
  /** The timestamps of all answers that said that the call is committed. */
  readonly told: (number | undefined)[];
  /** How many requests have got no answer that rules out an effect. */
  doubts: number;
  isOver: boolean;
}

export class Callers implements Part {
  readonly counts = { calls: 0, 'repeated calls': 0, 'unconfirmed calls': 0 };
  /** Undefined if the app has no named queries. */
  readonly readers: Readers | undefined;
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #nodes = new Map<Process, (call: Call, token: string, done: Parameters<Caller['call']>[2]) => void>();
  readonly #wishes: Wish[] = [];
  #ids = 0;

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#random = setting.seeds.fork('callers');
    this.#turmoil = new Turmoil(setting.world, this.#random);
    this.readers = setting.swarm.queries && new Readers(setting);
  }

  /** Call this whenever a server has started. */
  started(process: Process, node: Node<ServingEngine>): void {
    const caller = nodeCaller({
      app: { name: 'simulated', version: 1 }, clock: process.clock, accept: (link) => node.acceptCaller(link),
      linksMax: nodeLimits.linksMax,
      // reason: letters and digits are a valid replica id.
      newId: () => `caller${++this.#ids}` as ReplicaId,
      logger: {
        log: (_level, _event, { error }) => this.#setting.world.soon(() => {
          throw new Violation('a server throws nothing while it serves a client', String(error));
        }),
      },
    });
    this.readers?.started(process, caller);
    this.#nodes.set(process, process.bound((call, token, done) => caller.call({ token }, call, done)));
  }

  begin(): void {
    const [random, { swarm: { spaces, money }, world }] = [this.#random, this.#setting];
    this.#turmoil.every(CALL_EVERY_MS, () => {
      const [id, home] = [`called${this.#wishes.length}`, random.pick(spaces)];
      // Only in runs with gifts do the devices load the code for updates over several spaces.
      const target = money.gifts > 0 && random.chance(0.6) ? random.pick(spaces) : home;
      const key = random.chance(0.8) ? { text: id, digest: id } : undefined;
      const call = { space: spaceId(home), name: 'post', version: 1, args: { id, to: [target] }, key };
      const wish: Wish = { id, call, target, sinceMs: world.now, told: [], doubts: 0, isOver: false };
      this.#wishes.push(wish);
      this.#persist(wish);
    });
  }

  /** A call without a key is sent only once. */
  #persist(wish: Wish): void {
    if (wish.isOver) return;
    this.#request(wish);
    if (wish.call.key === undefined) wish.isOver = true;
    else if (this.#random.chance(0.3)) this.#request(wish);
    const patienceMs = this.#turmoil.isOn ? this.#random.exponential(PATIENCE_MS.mean) : PATIENCE_MS.max;
    this.#setting.world.after(patienceMs, () => this.#persist(wish));
  }

  #request(wish: Wish): void {
    const [random, { world }] = [this.#random, this.#setting];
    const travel = (arrive: () => void): void => {
      if (!this.#turmoil.isOn || !random.chance(LOST)) world.after(random.exponential(LATENCY_MS), arrive);
    };
    const processes = [...this.#nodes.keys()];
    if (processes.length === 0) return;
    wish.doubts += 1;
    travel(() => this.#nodes.get(random.pick(processes))?.(wish.call, 'dev:caller', (result) => {
      // The server would catch a violation that is thrown here.
      world.soon(() => this.#checkAnswer(wish, result));
      travel(() => this.#answered(wish, result));
    }));
  }

  #answered(wish: Wish, result: Called | Problem): void {
    this.#setting.world.trace(`${wish.id} is answered with ${'code' in result ? result.code : 'an outcome'}`);
    if (!('code' in result)) wish.isOver = true;
  }

  /** Runs when the answer leaves the server. */
  #checkAnswer(wish: Wish, result: Called | Problem): void {
    if ('code' in result) {
      if (result.code === 'key-reused') throw new Violation('the same call may use its key again', wish.id);
      if (result.code === 'call-unconfirmed') this.counts['unconfirmed calls'] += 1;
      else wish.doubts -= 1;
      return;
    }
    const { outcome, timestampUs } = 'entry' in result ? result.entry : result;
    if ('entry' in result && !truthOf(this.#setting, wish.call.space).everHeld(updateKey(result.entry.id))) {
      throw new Violation('an answered call has its commit', `${wish.id} is not chosen`);
    }
    if (outcome.kind === 'rejected') return;
    wish.told.push(timestampUs);
    this.counts['entry' in result ? 'calls' : 'repeated calls'] += 1;
  }

  heal(): void {
    this.#turmoil.end();
  }

  tryAgain(): void {
    // Each caller has its own timer.
  }

  get isSettled(): boolean {
    return this.#wishes.every(({ isOver }) => isOver);
  }

  /** Every call that has a key is repeated once more, long after it has taken effect. */
  lastActs(): void {
    for (const wish of this.#wishes) {
      if (wish.call.key === undefined || !this.#random.chance(0.3)) continue;
      wish.isOver = false;
      this.#setting.world.after(this.#random.exponential(500), () => this.#persist(wish));
    }
  }

  check(): void {
    for (const { id, call, target, sinceMs, told, doubts } of this.#wishes) {
      const hasPin = ({ effects }: CommitEntry): boolean =>
        effects.some(({ table, key, row }) => table === 'pin' && key === id && row !== null);
      const truth = truthOf(this.#setting, target);
      const [present, ever] = [truth.entries.filter(hasPin), truth.histories.flatMap(({ entries }) => entries.filter(hasPin))];
      // Keys are deleted with their space.
      const deletions = truthOf(this.#setting, call.space).deletions.filter(({ chosenMs }) => chosenMs >= sinceMs);
      if (present.length > 1 + (call.key === undefined ? 0 : deletions.length)) {
        throw new Violation('each call takes effect once', `${id} in the commits ${present.map(({ csn }) => csn).join()} of ${target}`);
      }
      if (!told.every((us) => ever.some(({ timestampUs }) => timestampUs === us))) {
        throw new Violation('an answered call has its commit', `${id} was answered with the timestamps ${told.join()}`);
      }
      if (doubts === 0 && ever.length > 0) throw new Violation('a call that has failed has no effect', id);
    }
  }

  get state(): string {
    return this.#wishes.filter(({ isOver }) => !isOver).map(({ id }) => `${id} has no answer`).join(', ');
  }
}
