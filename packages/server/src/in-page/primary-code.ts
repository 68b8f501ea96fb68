/**
 * Gives the server's code the form in which `group()` of the SDK uses it. The group checks its own
 * members, and keeps its key.
 */
import { hexToBytes } from '@noble/hashes/utils.js';
import type { PrimaryCode, PrimaryStore, ServeOptions } from '@oxbow/sdk/group';
import type { Refusal } from '../clients/outputs.js';
import { rightTo } from '../clients/rights.js';
import type { HostClock } from '../drivers/process/host-clock.js';
import type { Verifier } from '../drivers/tokens/auth.js';
import { refusalOfRelease } from '../space/running/whole-app.js';
import { exportGroup } from './engine/export-group.js';
import { groupCertifier, GroupKey } from './engine/group-key.js';
import { pageClock } from './engine/page-clock.js';
import { servePage, type PageServerParts } from './engine/page-server.js';
import { PageStore } from './engine/page-store.js';

/** What the simulation and tests replace. */
export type Surroundings = Pick<PageServerParts, 'clock' | 'logger' | 'limits' | 'committed'>;

const keyOf = (secret: string): GroupKey => new GroupKey(hexToBytes(secret));

export const primaryCode = (around: Surroundings = {}): PrimaryCode => ({
  keyOf,
  openStore(app, storage, done) {
    const error = refusalOfRelease(app);
    const { clock = pageClock } = around;
    if (error !== undefined) return clock.soon(() => done({ ok: false, error }));
    PageStore.open(storage, (opened) => {
      done(opened.ok ? { ok: true, value: primaryStore(opened.value, around) } : opened);
    }, around.limits);
  },
});

const primaryStore = (store: PageStore, around: Surroundings): PrimaryStore => ({
  get history() { return store.history; },
  get spaces() { return store.spaces; },
  get note() { return store.note; },
  begin: (start, done) => store.begin(start, done),
  serve(options, events) {
    const { app, dev, secret } = options;
    const certifier = groupCertifier(keyOf(secret), {
      rightOf: (user, space) => rightTo(space, { user, spaces: options.rightsOf(user) }),
      revocations: () => options.revocations(),
    });
    const verifier = verifierOf(options, around.clock ?? pageClock);
    return servePage({
      ...around, app, dev, store, certifier, verifier,
      committed: (batches) => {
        around.committed?.(batches);
        if (batches.some(({ entries }) => entries[0]?.csn === 1)) events.grew();
      },
      logger: {
        log: (level, event, fields) => {
          around.logger?.log(level, event, fields);
          if (event === 'history-ahead') events.ahead();
        },
      },
    }, events);
  },
  export: (app, spaces, done) => exportGroup({ app, store, spaces }, done),
  close: (done) => store.close(() => done({ ok: true, value: undefined })),
});

const NO_MEMBER: Refusal = {
  code: 'token-invalid', message: 'This device is not a member of the group. Ask the primary for an invitation.',
};

const verifierOf = (options: ServeOptions, clock: HostClock): Verifier => ({
  warnings: [],
  verify: (token, _replica, done) => clock.soon(() =>
    done((token === undefined ? undefined : options.claimsOf(token)) ?? NO_MEMBER)),
});
