/**
 * Checks liveness while a fault lasts. The other checks are content if everything settles after the
 * faults, so they pass a cluster that serves nobody as long as one of its links is broken.
 *
 * No bound holds while faults come and go at random. So the outage begins when the run has settled,
 * and is the only fault. Clients write in all their spaces as it begins, and again when everybody
 * has noticed it. Each time, these promises must come true within a bound:
 *
 * - A client that reaches a connected majority of a space's nodes commits, and says `online`.
 * - A client that cannot be served in a space does not say `online` there.
 * - If two linked peers cannot be served in a space, each gets the other's updates.
 * - A node is ready if it reaches the majorities, and not ready if it reaches none.
 * - A node with a damaged row sets its state aside, and is filled again.
 */
import { updateKey } from '@oxbow/sdk/internal';
import { SpaceHealth } from '../../../../packages/sdk/src/api/health.js';
import type { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { app } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import type { Outage } from '../outage.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Violation } from './checkers.js';

const SERVED_MS = 10_000;
/** A leader hands over only when it has heard no client for 15 s. */
const HANDED_OVER_MS = 25_000;
/** It waits 25 s if its clients had quiet links. */
const QUIET_HANDED_OVER_MS = 35_000;
/** A round lasts at least this long, so that silent links are given up during the first one. */
const ROUND_MS = 2_500;
const LOOK_EVERY_MS = 100;
/** More writers only cost time. */
const WRITERS_MAX = 4;

/** `either`: the fault allows both, so nothing is checked. */
export type Expectation = 'served' | 'unserved' | 'either';

/** The servers of a run, with their outage. */
export interface Service {
  /** How long the servers wait before they act on the fault. It is added to the first bound. */
  readonly patienceMs: number;
  begin(outage: Outage): void;
  end(): void;
  ofClient(client: string, space: string, openSpaces: readonly string[]): Expectation;
  readonly ofNodes: readonly {
    readonly node: { readonly name: string; readonly readiness: { readonly ready: boolean } | undefined };
    readonly expected: Expectation;
  }[];
  readonly hasAllMajorities: boolean;
  /** False while a node has a damaged row, or has not got its state back. */
  readonly isRepaired: boolean;
}

/** A program or a tab. */
export interface Customer {
  readonly name: string;
  readonly host: ReplicaHost<typeof app> | undefined;
  readonly openSpaces: readonly string[];
  readonly isDiskStalled?: boolean;
  /** Makes one update. With `isPlain`, it uses no other space and depends on no other update. */
  writeIn(space: string, isPlain: boolean): Receipt;
}

/** Two programs with a link between them, and the spaces that they can exchange. */
export interface Pair {
  readonly peers: readonly [Customer, Customer];
  readonly spaces: readonly string[];
}

interface Duty {
  readonly promise: string;
  /** What is wrong if the duty is not met. */
  readonly failure: string;
  readonly isMet: () => boolean;
  /** True if the duty must stay met for the rest of the outage. */
  readonly isLasting?: boolean;
  /** An update is saved before it is sent, so the bound pauses while its writer's disk stalls. */
  readonly writer?: Customer;
}

export interface ServiceParts {
  readonly setting: Setting;
  readonly service: Service;
  readonly customers: readonly Customer[];
  readonly pair: Pair | undefined;
  /** What the servers and clients are doing, in words. */
  readonly state: () => string;
}

export class ServiceCheck {
  readonly #parts: ServiceParts;
  readonly #random: Random;
  readonly #writers: readonly Customer[];

  constructor(parts: ServiceParts) {
    this.#parts = parts;
    this.#random = parts.setting.seeds.fork('service');
    this.#writers = [...new Set([...parts.pair?.peers ?? [], ...parts.customers])].slice(0, WRITERS_MAX);
  }

  play(outage: Outage): void {
    const { setting: { world, network }, service } = this.#parts;
    // Half of the time the fault hits updates that are on their way, and otherwise resting groups.
    if (this.#random.chance(0.5)) {
      for (const writer of this.#writers) for (const space of writer.openSpaces) writer.writeIn(space, true);
      world.run(world.now + this.#random.exponential(20));
    }
    service.begin(outage);
    const truths = [...this.#truthsOfClients(), ...this.#truthsOfNodes()];
    const repair: Duty = {
      promise: 'a damaged state is replaced', failure: 'the node has no whole state', isMet: () => service.isRepaired,
    };
    const handedOverMs = this.#parts.setting.network.lean ? QUIET_HANDED_OVER_MS : HANDED_OVER_MS;
    const boundMs = outage === 'proxy' ? handedOverMs : service.patienceMs + SERVED_MS;
    this.#await([...this.#write(), repair, ...truths], [], boundMs);
    // A client that connects now must find its way, too.
    const moved = new Set(this.#parts.customers.filter(() => this.#random.chance(0.5)).map(({ name }) => name));
    network.cutWhere((client) => moved.has(client), 'moved');
    this.#await([...this.#write(), ...truths], truths.filter(({ isLasting }) => isLasting), SERVED_MS);
    service.end();
  }

  /** Runs until all `duties` are met at once. `kept` must be met all the time. */
  #await(duties: readonly Duty[], kept: readonly Duty[], boundMs: number): void {
    const { setting: { world }, state } = this.#parts;
    const since = world.now;
    const stalledMs = new Map<Duty, number>();
    for (;;) {
      world.run(world.now + LOOK_EVERY_MS);
      const passedMs = Math.round(world.now - since);
      const relapse = kept.find(({ isMet }) => !isMet());
      if (relapse !== undefined) throw new Violation(relapse.promise, `again ${relapse.failure}; ${state()}`);
      const open = duties.filter(({ isMet }) => !isMet());
      if (open.length === 0 && passedMs >= ROUND_MS) return world.trace(`all are served after ${passedMs} ms`);
      for (const duty of open.filter(({ writer }) => writer?.isDiskStalled)) {
        stalledMs.set(duty, (stalledMs.get(duty) ?? 0) + LOOK_EVERY_MS);
      }
      const first = open.find((duty) => passedMs >= boundMs + (stalledMs.get(duty) ?? 0));
      if (first === undefined) continue;
      throw new Violation(first.promise, `after ${passedMs} ms ${open.map(({ failure }) => failure).join(', ')}; ${state()}`);
    }
  }

  /** Each writer makes an update in each of its spaces. */
  #write(): Duty[] {
    const { service } = this.#parts;
    return this.#writers.flatMap((writer) => {
      const { name, openSpaces } = writer;
      // An update over several spaces needs all their groups, and later updates wait for it.
      const isPlain = !service.hasAllMajorities || this.#writers.some((one) =>
        one.openSpaces.some((space) => service.ofClient(one.name, space, one.openSpaces) === 'either'));
      return openSpaces.flatMap((space): Duty[] => {
        const receipt = writer.writeIn(space, isPlain);
        if (service.ofClient(name, space, openSpaces) !== 'served') return this.#reachesPeer(writer, space, receipt);
        return [{
          promise: 'a client that reaches a majority commits',
          failure: `${name} has not committed in ${space}`,
          isMet: () => receipt.stage === 'committed',
          writer,
        }];
      });
    });
  }

  #reachesPeer(writer: Customer, space: string, receipt: Receipt): Duty[] {
    const { pair, service } = this.#parts;
    const peer = pair?.peers.find((one) => one !== writer);
    if (peer === undefined || pair?.peers.includes(writer) !== true || !pair.spaces.includes(space)) return [];
    const mayBeServed = ({ name, openSpaces }: Customer): boolean =>
      service.ofClient(name, space, openSpaces) !== 'unserved';
    if (service.hasAllMajorities || pair.peers.some(mayBeServed)) return [];
    return [{
      promise: 'linked devices sync a space that has lost its majority',
      failure: `${peer.name} lacks the update of ${writer.name} in ${space}`,
      isMet: () => (peer.host?.machine.space(spaceId(space))?.pending() ?? [])
        .some(({ id }) => updateKey(id) === updateKey(receipt.id)),
      writer,
    }];
  }

  #truthsOfNodes(): Duty[] {
    return this.#parts.service.ofNodes.filter(({ expected }) => expected !== 'either').map(({ node, expected }) => ({
      promise: 'the readiness of a node tells the truth',
      failure: `${node.name} is ${expected === 'served' ? 'not ' : ''}ready`,
      isMet: () => (node.readiness?.ready === true) === (expected === 'served'),
      isLasting: expected === 'unserved',
    }));
  }

  #truthsOfClients(): Duty[] {
    const { service, customers } = this.#parts;
    return customers.flatMap((customer) => customer.openSpaces.flatMap((space): Duty[] => {
      const expected = service.ofClient(customer.name, space, customer.openSpaces);
      const isServed = expected === 'served';
      return expected === 'either' ? [] : [{
        promise: '`health.online` tells the truth',
        failure: `${customer.name} is ${isServed ? 'not ' : ''}online in ${space}`,
        isMet: () => isOnline(customer, space) === isServed,
        isLasting: !isServed,
      }];
    }));
  }
}

/** What `space.health.online` tells the app. */
function isOnline({ name, host }: Customer, space: string): boolean {
  const facts = host?.facts(spaceId(space));
  if (facts === undefined) throw new Error(`${name} has not opened ${space}`);
  const unused = (): never => {
    throw new Error('`online` needs only the facts of the space.');
  };
  const source = { storage: unused, unshared: unused, links: unused, onChange: unused, now: unused };
  return new SpaceHealth({ ...source, facts: () => facts }).online;
}
