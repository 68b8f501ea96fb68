/**
 * When a cluster gets partitions, its nodes are started again, one after the other. Clients must
 * not wait until the last node is back. So until the cluster has a map of its partitions, the
 * leader of group 0 serves all spaces, as in a cluster without partitions.
 *
 * This class remembers the links of these clients, and ends them when there is a map. The clients
 * then connect again, and are served through the front of a node (clients/router/front.ts).
 */
import type { Accept, ServerLink } from '../../drivers/client-links/server-link.js';

export class EarlyLinks {
  readonly #links = new Set<ServerLink>();

  accept(link: ServerLink, zero: Accept): ReturnType<Accept> {
    this.#links.add(link);
    const { received, closed } = zero(link);
    return {
      received,
      closed: (code) => {
        this.#links.delete(link);
        closed(code);
      },
    };
  }

  /** Call this when the cluster has a map. */
  end(): void {
    for (const link of this.#links) link.close('server-starting');
    this.#links.clear();
  }
}
