/** Leads the devices of a site through a proxy that removes WebSockets and spoils many requests. */
import type { Transport } from '@oxbow/sdk';
import { expect } from 'vitest';
import { randomFor } from '../../chance.js';
import { FAULTS, WebProxy, type Fault } from '../../shared/stage/web-proxy.js';

const SPOILED = 0.1;
/** The other faults would leave a link that nobody uses, and the tests of metrics count links. */
const OF_OPENINGS: readonly Fault[] = ['request lost', 'block page', 'foreign JSON'];

export class OverHttp {
  readonly #vias = new Set<string | undefined>();

  private constructor(readonly proxy: WebProxy) {}

  static async start(): Promise<OverHttp> {
    const random = randomFor('over HTTP');
    const proxy = await WebProxy.to((url) => Number(/\?port=(\d+)/.exec(url)?.[1]));
    proxy.faultOf = (url) => {
      const faults = url.endsWith('open') ? OF_OPENINGS : FAULTS;
      return random.chance(SPOILED) ? faults[Math.floor(random.unit() * faults.length)] : undefined;
    };
    return new OverHttp(proxy);
  }

  /** The session keeps the real addresses, so that it can follow the redirects of nodes. */
  around(transport: Transport): Transport {
    return {
      ...transport,
      connect: (events, address = transport.addresses?.[0] ?? '') => transport.connect({
        ...events,
        opened: (link) => {
          this.#vias.add(link.via);
          events.opened(link);
        },
      }, `${this.proxy.url}?port=${new URL(address).port}`),
    };
  }

  async close(): Promise<void> {
    await this.proxy.close();
    expect([...this.#vias]).toEqual(['http']);
  }
}
