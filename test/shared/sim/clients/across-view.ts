/**
 * Live queries over all spaces that a client has open, by the real code of `replica.across`. Each
 * must equal the same query on the union of the rows.
 *
 * That code opens spaces through the API, whose promises would run outside the virtual time. So it
 * gets thenables instead, which are resolved when the client itself has opened the space.
 */
import type { OxbowError, ReadTx } from '@oxbow/sdk/internal';
import { watch } from '@oxbow/sdk/watch';
import { Across } from '../../../../packages/sdk/src/api/across.js';
import type { CallParts } from '../../../../packages/sdk/src/api/features.js';
import type { Space } from '../../../../packages/sdk/src/api/space.js';
import { listedSpaces } from '../../../../packages/sdk/src/features/across/listed-spaces.js';
import type { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { LiveQuery, View } from '../../../../packages/sdk/src/replica/space/live.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { canonical, Violation } from '../checks/checkers.js';
import { WatchedCopy } from '../checks/watched.js';
import type { app, Booking } from './app.js';

type App = typeof app;

interface Query {
  readonly name: string;
  readonly view: View;
  readonly run: (tx: ReadTx<App>) => readonly Booking[];
  /** The same, on all bookings in the order of their slots. */
  readonly plainly: (all: readonly Booking[]) => readonly Booking[];
}

const QUERIES: readonly Query[] = [
  {
    name: 'all', view: 'committed',
    run: (tx) => tx.booking.index('bySlot').all(),
    plainly: (all) => all,
  },
  {
    name: 'the last three', view: 'tentative',
    run: (tx) => tx.booking.index('bySlot').reverse().limit(3).all(),
    plainly: (all) => all.toReversed().slice(0, 3),
  },
  {
    name: 'one room', view: 'tentative',
    run: (tx) => tx.booking.index('bySlot').get('blue').all(),
    plainly: (all) => all.filter(({ room }) => room === 'blue'),
  },
];

const placeOf = ({ room, hour, id }: Booking): string => `${room} ${hour} ${id}`;

const thenable = <T>(then: (resolve: (value: T) => void) => void): Promise<T> =>
  // reason: `Across` and its feature call only `then`, and do not use its result.
  ({ then }) as Promise<T>;

export class AcrossView {
  readonly #client: string;
  readonly #lives: readonly (readonly [Query, LiveQuery<readonly Booking[]>])[];
  readonly #copy: WatchedCopy<Booking>;
  readonly #open = new Map<string, SpaceReplica<App>>();
  readonly #opening = new Map<string, (space: Space<App>) => void>();
  #names: readonly string[] = [];
  #listChanged: (() => void) | undefined;

  constructor(client: string, host: ReplicaHost<App>) {
    this.#client = client;
    const report = (error: OxbowError): never => {
      throw error;
    };
    const page = { present: host, ask: (use: (present: typeof host) => () => void) => use(host) };
    // reason: the feature uses only these parts.
    const call = { page, clock: host.config.clock, report } as unknown as CallParts<App>;
    const open = (name: string): Promise<Space<App>> =>
      thenable((resolve) => this.#opening.set(name, resolve));
    const list = {
      get: () => this.#names,
      subscribe: (changed: () => void) => {
        this.#listChanged = changed;
        return () => undefined;
      },
    };
    const across = new Across<App>(list, {
      app: host.machine.app, dev: true, report,
      load: () => thenable((resolve) => resolve((parts) => listedSpaces(call, open, parts))),
    });
    this.#lives = QUERIES.map((query) => [query, across.live(query.run, { view: query.view })]);
    this.#copy = new WatchedCopy(`${client} (across)`, watch(across, 'booking'));
    for (const [, live] of this.#lives) live.subscribe(() => undefined);
  }

  /** The space joins the list, and arrives after the queries have run without it. */
  opened(name: string, replica: SpaceReplica<App>): void {
    this.#list([...this.#names, name]);
    this.check();
    this.#open.set(name, replica);
    const space = {
      id: name, health: { loaded: replica.isLoaded, links: [] }, close: () => undefined,
      subscribe: (fn: () => void) => replica.subscribe(fn),
    };
    // reason: the feature uses other parts only for what is not asked here.
    this.#opening.get(name)?.(space as unknown as Space<App>);
    this.check();
  }

  closed(name: string): void {
    this.#open.delete(name);
    this.#list(this.#names.filter((other) => other !== name));
    this.check();
  }

  #list(names: readonly string[]): void {
    this.#names = names;
    this.#listChanged?.();
  }

  check(): void {
    this.#copy.check([...this.#open].map(([name, replica]) => [name, replica.query((tx: ReadTx<App>) => tx.booking.all())]));
    for (const [{ name, view, plainly }, live] of this.#lives) {
      const union = [...this.#open.values()]
        .flatMap((replica) => replica.query((tx: ReadTx<App>) => tx.booking.all(), { view }))
        .sort((a, b) => (placeOf(a) < placeOf(b) ? -1 : 1));
      const [shown, meant] = [live.get(), plainly(union)]
        .map((rows) => canonical(rows.map(placeOf)));
      if (shown === meant) continue;
      throw new Violation('`across` equals the query on the union of the rows',
        `${name} at ${this.#client}: ${shown} / ${meant}`);
    }
  }
}
