/** Planted bugs in locks and jobs (../backends/). */
import type { BackendSwarm } from '../backends/draw.js';
import type { Scene } from '../swarm.js';
import { only, soundClients } from './partitions.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const folder = 'packages/sdk/src/features/backend';

type Faults = NonNullable<Scene['faults']>;

/** Only the backends have faults, and only these. */
export function onlyBackends(backends: Partial<BackendSwarm>, meanMs = 1): Faults {
  const sound = soundClients({ count: 1 });
  const servers = { ...only({}, { disk: { meanMs: 0.1, slow: 0, tears: false } }), partitions: undefined };
  return {
    ...sound, servers, restore: undefined, turmoilMs: 12_000, mutateEveryMs: 10_000,
    ...(sound.network && { network: { ...sound.network, meanMs } }),
    backends: {
      count: 3, leaseMs: 800, crashEveryMs: 0, freezeEveryMs: 0, partitionEveryMs: 0, jumpEveryMs: 0,
      skewMs: 0, drift: 0, roles: ['locks'], ...backends,
    },
  };
}

const SAME_TIMES = {
  file: 'packages/sdk/src/replica/identity/update-times.ts',
  find: 'this.#latest.set(seq, at);',
  put: '',
};

const bugs: readonly ListedBug[] = [
  {
    name: 'lease-from-answer',
    what: 'a lease begins when the renewal is answered, and not when it is called',
    breaks: 'no two valid leases overlap',
    faults: onlyBackends({ partitionEveryMs: 3_000 }, 80),
    file: `${folder}/locks/ticket.ts`,
    find: 'this.#term = term;',
    put: 'this.#term = this.#beginTerm();',
  },
  {
    name: 'evict-any-count',
    what: 'the server evicts a ticket that was renewed meanwhile',
    breaks: 'no two valid leases overlap',
    faults: onlyBackends({ partitionEveryMs: 3_000 }),
    file: `${folder}/rows/tickets.ts`,
    find: 'if (count !== undefined && tx.oxbowCount.get(id)?.count !== count) return;',
    put: '',
  },
  {
    name: 'lease-without-margin',
    what: 'a holder uses its whole lease, although clocks differ in speed',
    breaks: 'no two valid leases overlap',
    faults: onlyBackends({ partitionEveryMs: 5_000, leaseMs: 2_000, drift: 0.009 }),
    file: `${folder}/locks/ticket.ts`,
    find: 'const LEASE_USED = 0.99;',
    put: 'const LEASE_USED = 1;',
  },
  {
    name: 'lease-not-checked-again',
    what: 'a waiter that comes first does not look at its own lease',
    breaks: 'no two valid leases overlap',
    faults: onlyBackends({ freezeEveryMs: 2_000 }),
    file: `${folder}/locks/ticket.ts`,
    find: '} else if (this.#hasLease) {',
    put: '} else {',
  },
  {
    name: 'expiry-too-early',
    what: 'the server evicts a ticket before its lease is over',
    breaks: 'no two valid leases overlap',
    faults: onlyBackends({ partitionEveryMs: 3_000 }),
    file: `${folder}/rows/tickets.ts`,
    find: 'const LEASES_TO_EXPIRE = 1.1;',
    put: 'const LEASES_TO_EXPIRE = 0.5;',
  },
  {
    name: 'write-not-fenced',
    what: 'the server accepts a guarded write whose ticket is gone',
    breaks: 'a guarded write comes from the first ticket',
    faults: onlyBackends({ freezeEveryMs: 2_000 }),
    file: `${folder}/rows/tickets.ts`,
    find: 'ticket.user !== tx.user) return false;',
    put: 'ticket.user !== tx.user) return true;',
  },
  {
    name: 'token-from-clock',
    what: 'a token is the date of its caller',
    breaks: 'tokens grow',
    faults: onlyBackends({ skewMs: 2_000 }),
    file: `${folder}/rows/tickets.ts`,
    find: 'Math.max(serverNow, (tx.oxbowCount.get(LAST_TOKEN)?.count ?? 0) + 1)',
    put: 'tx.now',
  },
  {
    name: 'nobody-evicts',
    what: 'nobody evicts the ticket of a dead process',
    breaks: 'backends work once the faults are over',
    faults: { ...onlyBackends({ crashEveryMs: 2_000, leaseMs: 4_000 }), turmoilMs: 3_000 },
    file: `${folder}/locks/ticket.ts`,
    find: 'this.#maybeEvict(before);',
    put: '',
  },
  {
    name: 'job-deleted-first',
    what: 'the row of a job is deleted before its handler has ended',
    breaks: 'backends work once the faults are over',
    faults: { ...onlyBackends({ roles: ['jobs'], leaseMs: 4_000 }), turmoilMs: 2_000 },
    file: `${folder}/jobs/worker.ts`,
    find: 'this.#running.set(key, abort);',
    put: 'this.#running.set(key, abort); this.#done.push({ key, history });',
  },
  {
    name: 'key-for-each-attempt',
    what: 'each attempt of a job gets a new key',
    breaks: 'a job has one key, which no other job has',
    faults: onlyBackends({ roles: ['jobs'] }),
    file: `${folder}/jobs/worker.ts`,
    find: 'run({ key, kind,',
    put: 'run({ key: this.#space.entropy.id(), kind,',
  },
  {
    name: 'key-without-home',
    what: 'jobs from two spaces get the same key',
    breaks: 'backends work once the faults are over',
    faults: onlyBackends({ roles: ['jobs'] }, 80),
    file: `${folder}/rows/jobs.ts`,
    find: 'do key = keyOf(nameJob?.(kind, args) ?? `${space} ${tx.id()}`); while (tx.oxbowJob.has(key));',
    put: 'key = tx.id();',
    // Only older clients draw the same id in two spaces.
    without: SAME_TIMES,
  },
  {
    name: 'same-id-in-two-spaces',
    what: 'updates with the same number in two spaces get the same time',
    breaks: '`tx.id()` is unique',
    faults: onlyBackends({ roles: ['jobs'] }, 80),
    ...SAME_TIMES,
  },
  {
    name: 'key-from-time',
    what: 'a job of `transact` gets another key when the work is done again after a restore',
    breaks: 'a job has one key, which no other job has',
    faults: { ...onlyBackends({ roles: ['jobs'] }), turmoilMs: 8_000, restore: { backupAtMs: 1_500, restoreAfterMs: 3_000, deaf: 0 } },
    file: `${folder}/rows/jobs.ts`,
    find: 'nameJob?.(kind, args) ?? ',
    put: '',
  },
];

export const BACKEND_BUGS: readonly PlantedBug[] = inScene({ backends: 1, servers: 1 }, bugs);
