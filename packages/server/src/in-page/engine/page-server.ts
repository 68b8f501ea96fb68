/**
 * The server's own code for a primary in a page: one `GroupHost` on a `PageStore`. The caller
 * brings the connections and checks the tokens. Nothing here or below needs a module of Node.
 *
 * It does not use `Node`, whose router and store for files a page would load and never run.
 */
import type { AppDefinition, OxbowError } from '@oxbow/sdk/internal';
import type { Certifier } from '../../clients/certifier.js';
import { nodeLimits, type NodeLimits } from '../../clients/limits.js';
import type { ServerLink, ServerLinkEvents } from '../../drivers/client-links/server-link.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { Logger } from '../../drivers/process/log.js';
import type { Verifier } from '../../drivers/tokens/auth.js';
import { GroupHost } from '../../host/loop/group-host.js';
import { HeadWatches } from '../../host/questions/head-watches.js';
import { NodeQuestions } from '../../host/questions/node-questions.js';
import { searchHandlers } from '../../host/questions/question-handlers.js';
import { SpaceSearch } from '../../host/questions/space-search.js';
import type { GroupStore, SpaceEntries } from '../../space/store/state-store.js';
import { pageClock } from './page-clock.js';
import { PageLog } from './page-log.js';
import type { PageStore } from './page-store.js';
import { utf8 } from './utf8.js';

export interface PageServerParts {
  readonly app: AppDefinition;
  /** A history must have begun in it. The server never closes it. */
  readonly store: PageStore;
  readonly verifier: Verifier;
  readonly certifier: Certifier | undefined;
  /** Default: the clock of the platform. */
  readonly clock?: HostClock | undefined;
  /** Default: nothing is logged. */
  readonly logger?: Logger | undefined;
  /** See `GroupHostParts.dev`. Default: false. */
  readonly dev?: boolean | undefined;
  readonly limits?: NodeLimits | undefined;
  /** Gets all commits in order, when they are saved. */
  readonly committed?: ((batches: readonly SpaceEntries[]) => void) | undefined;
}

export interface PageServerEvents {
  ready(): void;
  /**
   * The disk is full (`primary-full`). All links end with this code until the server has saved what
   * waits. Then this is called with undefined.
   */
  troubled(error: OxbowError | undefined): void;
  /** Called once. The server has ended all links. Call `stop`, and open the store anew. */
  failed(error: OxbowError): void;
}

export interface PageServer {
  /** Before `ready`, the link ends at once with `server-starting`. */
  accept(link: ServerLink): ServerLinkEvents;
  /** Completes the accepted updates, if the disk has room for them, and ends all links. */
  stop(done: () => void): void;
}

const NAME = 'primary';
const GROUPS = [0];
/** What searches and watches ask an engine. */
const ONE_GROUP = {
  storingGroups: GROUPS, servingGroups: GROUPS, groupOf: () => 0, leaderOf: () => NAME,
};
const NO_EVENTS: ServerLinkEvents = { received: () => undefined, closed: () => undefined };

export function servePage(parts: PageServerParts, events: PageServerEvents): PageServer {
  const { app, store, clock = pageClock, dev = false, limits = nodeLimits } = parts;
  const { logger = { log: () => undefined } } = parts;
  const links = new Map<ServerLink, ServerLinkEvents>();
  let trouble: OxbowError | undefined;

  const log = new PageLog({
    store, clock,
    troubled: (error) => {
      trouble = error;
      // Members learn why nothing becomes final, and exchange their updates as peers meanwhile.
      for (const [link, { closed }] of error === undefined ? [] : [...links]) {
        links.delete(link);
        closed('primary-full');
        link.close('primary-full');
      }
      events.troubled(error);
    },
  });
  const questions = new NodeQuestions({
    name: NAME, clock, tell: () => false, handlers: searchHandlers(() => host),
  });
  const shared = { engine: ONE_GROUP, clock, questions, hasRule: app.access !== undefined };
  const spaces = new SpaceSearch(shared);
  const heads = new HeadWatches({ ...shared, name: NAME, limits, spaces });
  const host: GroupHost = new GroupHost({
    ...parts, clock, dev, limits, logger, log, utf8, store: leftOpen(store),
    search: (search, done) => spaces.search(search, done),
    watchHeads: (claims, send) => heads.of(claims, send),
  }, {
    ready: () => events.ready(),
    failed: (error) => {
      log.resign();
      events.failed(error);
    },
  });
  store.onLost = (error) => log.fail(error);
  store.keep();
  host.start();

  return {
    accept(link) {
      if (trouble !== undefined) {
        link.close(trouble.code);
        return NO_EVENTS;
      }
      const own: ServerLink = {
        letIn: () => link.letIn?.(),
        send: (frame) => link.send(frame),
        close: (code) => {
          links.delete(link);
          link.close(code);
        },
      };
      // The host may close the link before it returns.
      links.set(link, NO_EVENTS);
      const accepted = host.accept(own);
      if (links.has(link)) links.set(link, accepted);
      return {
        received: (frame) => accepted.received(frame),
        closed: (code) => {
          if (links.delete(link)) accepted.closed(code);
        },
      };
    },
    stop(done) {
      store.onLost = undefined;
      heads.stop();
      questions.stop();
      log.giveUpWhenFull();
      host.stop(done);
    },
  };
}

/** The store outlives the server: its owner exports it, or begins another history in it. */
const leftOpen = (store: PageStore): GroupStore => ({
  opened: (done) => store.opened(done),
  bind: (...given) => store.bind(...given),
  load: (space, done, bytesMax) => store.load(space, done, bytesMax),
  unsettled: (...given) => store.unsettled(...given),
  apply: (...given) => store.apply(...given),
  readPast: (...given) => store.readPast(...given),
  readNames: (...given) => store.readNames(...given),
  close: (done) => done(),
});
