/**
 * The backends take one lock again and again. A holder makes guarded writes in the space of the
 * lock and in another one. It goes on for a while after it has lost the lock, as a slow program
 * does.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import type { BackendSpace } from '../../../../packages/sdk/src/features/backend/backend-space.js';
import { Candidate, type Lease } from '../../../../packages/sdk/src/features/backend/locks/candidate.js';
import { Violation } from '../checks/checkers.js';
import { truthOf } from '../setting.js';
import type { Note } from './app.js';
import { LockChecks } from './lock-checks.js';
import type { Role, RoleParts } from './role.js';
import type { SimBackend } from './sim-backend.js';

const FENCED = 'a guarded write comes from the first ticket';
const WRITE_EVERY_MS = 400;
const LATE_WRITES = 2;

// reason: a row of this table.
const noteIn = ({ effects }: CommitEntry): Note | undefined =>
  effects.find(({ table }) => table === 'note')?.row as Note | undefined;

export class LocksRole implements Role {
  readonly #parts: RoleParts;
  readonly #checks: LockChecks;
  readonly #candidates = new Map<SimBackend, Candidate>();
  /** The backends that have made a guarded write since the faults ended. */
  readonly #served = new Set<string | null>();
  #isStopped = false;

  constructor(parts: RoleParts) {
    this.#parts = parts;
    this.#checks = new LockChecks(parts.setting, 'locks');
  }

  started(backend: SimBackend): void {
    backend.open('locks', (space) => this.#queue(backend, space));
  }

  #queue(backend: SimBackend, space: BackendSpace): void {
    const { swarm: { leaseMs }, random, turmoil } = this.#parts;
    if (this.#isStopped) return;
    let cancelLeave = (): void => undefined;
    const candidate: Candidate = new Candidate(space, { name: 'billing', leaseMs }, {
      elected: (lease) => {
        this.#checks.elected(backend.process, lease);
        this.#write(backend, lease, LATE_WRITES);
        cancelLeave = space.clock.after(random.exponential(turmoil.isOn ? leaseMs : 200), () =>
          candidate.stop(() => this.#queue(backend, space)));
      },
      deposed: () => cancelLeave(),
      failed: (error) => { throw new Violation('a backend may take a lock', error.message); },
    });
    this.#candidates.set(backend, candidate);
  }

  #write(backend: SimBackend, lease: Lease, late: number): void {
    const { random } = this.#parts;
    if (this.#isStopped || late === 0) return;
    const { ticket, token } = lease;
    backend.mutate(random.pick(['locks', 'ledger']), 'guarded', { id: random.uuid(), ticket, token });
    backend.process.clock.after(random.exponential(WRITE_EVERY_MS), () =>
      this.#write(backend, lease, lease.isHeld ? late : late - 1));
  }

  chosen(space: string, entry: CommitEntry): void {
    this.#checks.chosen(space, entry);
    if (!this.#parts.turmoil.isOn && noteIn(entry) !== undefined) this.#served.add(entry.user);
  }

  isServed(): boolean {
    return this.#served.size === this.#parts.backends.length;
  }

  stop(): void {
    this.#isStopped = true;
    for (const candidate of this.#candidates.values()) candidate.stop(() => undefined);
  }

  check(): void {
    this.#checks.check((entry, first) => {
      const note = noteIn(entry);
      if (note === undefined || note.ticket === first?.id) return;
      throw new Violation(FENCED, `commit ${entry.csn} of locks has ${note.token}, the first ticket ${first?.token}`);
    });
    let last = 0;
    for (const entry of truthOf(this.#parts.setting, 'ledger').entries) {
      const { token = last } = noteIn(entry) ?? {};
      if (token < last) throw new Violation(FENCED, `commit ${entry.csn} of ledger has ${token} after ${last}`);
      last = token;
    }
  }

  get state(): string {
    return `the lock was used by [${[...this.#served].join(', ')}]`;
  }
}
