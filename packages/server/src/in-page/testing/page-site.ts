/** A primary's server with real replicas in the same process. The token is the name of the user. */
import { memory, openReplica, type Replica, type Storage, type Transport } from '@oxbow/sdk';
import type { AppDefinition, OxbowError, SpaceId } from '@oxbow/sdk/internal';
import { systemClock } from '../../../../sdk/src/drivers/system-clock.js';
import { fillable } from '../../../../sdk/src/drivers/testing/fillable.js';
import { memoryTransport } from '../../../../sdk/src/drivers/transport/transport-memory.js';
import { mustLoad } from '../../space/testing/store-calls.js';
import { exportGroup } from '../engine/export-group.js';
import { servePage, type PageServer } from '../engine/page-server.js';
import { PageStore, type Done, type SpaceImage } from '../engine/page-store.js';

export const result = <T>(call: (done: Done<T>) => void): Promise<T> =>
  new Promise((resolve, reject) => call((end) => (end.ok ? resolve(end.value) : reject(end.error))));

export class PageSite<A extends AppDefinition> {
  readonly disk: ReturnType<typeof fillable>;
  /** The codes of `troubled` and `failed`, and those with which the server has ended links. */
  readonly troubles: (string | undefined)[] = [];
  readonly closings: string[] = [];
  /** Says which frames of the server get lost. */
  isMute: (frame: string) => boolean = () => false;
  #store: PageStore | undefined;
  #server: PageServer | undefined;
  readonly #devices: Replica<A>[] = [];

  constructor(readonly app: A, failure?: 'store-failed') {
    this.disk = fillable(memory(), failure);
  }

  get store(): PageStore {
    if (this.#store === undefined) throw new Error('the store is not open');
    return this.#store;
  }

  async start(history?: string, spaces?: readonly SpaceImage[]): Promise<this> {
    const store = this.#store ??= await result<PageStore>((done) => PageStore.open(this.disk, done));
    if (history !== undefined) await result<void>((done) => store.begin({ history, spaces }, done));
    const note = (error: OxbowError | undefined): void => void this.troubles.push(error?.code);
    await new Promise<void>((ready) => {
      this.#server = servePage({
        app: this.app, store, certifier: undefined,
        verifier: {
          warnings: [],
          verify: (user = '', _replica, done) =>
            queueMicrotask(() => done({ user, spaces: { '*': 'all' } })),
        },
      }, { ready, troubled: note, failed: note });
    });
    for (const device of this.#devices) device.wake();
    return this;
  }

  async stop(): Promise<void> {
    await new Promise<void>((done) => (this.#server ? this.#server.stop(done) : done()));
    this.#server = undefined;
  }

  async closeStore(): Promise<void> {
    await this.stop();
    await new Promise<void>((done) => (this.#store ? this.#store.close(done) : done()));
    this.#store = undefined;
  }

  async end(): Promise<void> {
    await Promise.all(this.#devices.splice(0).map((device) => device.close({ discard: true })));
    await this.closeStore();
  }

  images(): Promise<SpaceImage[]> {
    const imageOf = async (space: SpaceId) => ({ space, ...await mustLoad(this.store, space) });
    return Promise.all(this.store.spaces.map(imageOf));
  }

  async export(): Promise<string> {
    await this.stop();
    return result((done) => exportGroup({ app: this.app, store: this.store }, done));
  }

  /** Without `through`, the device syncs with this site. */
  async device(user: string, storage: Storage = memory(), through?: Transport): Promise<Replica<A>> {
    const transport = through ?? memoryTransport({
      clock: systemClock, token: user,
      accept: (link) => {
        const events = this.#server?.accept({
          send: (frame) => {
            if (!this.isMute(frame)) link.send(frame);
          },
          close: (code) => {
            this.closings.push(code);
            link.close();
          },
        });
        return events && { ...events, opened: () => undefined };
      },
    });
    const device = await openReplica({
      app: this.app, user, storage, sync: [transport], onReport: () => undefined,
    });
    this.#devices.push(device);
    return device;
  }
}
