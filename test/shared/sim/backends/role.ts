import type { CommitEntry } from '@oxbow/sdk/internal';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import type { Turmoil } from '../world/turmoil.js';
import type { BackendSwarm } from './draw.js';
import type { SimBackend } from './sim-backend.js';

/** What all backends of a run do with one feature, and the checks of that. */
export interface Role {
  /** Called after each start of a backend. A crash drops all timers of its process. */
  started(backend: SimBackend): void;
  /** Called with each commit of any space. After a restore, the older ones come again. */
  chosen?(space: string, entry: CommitEntry): void;
  /** Called again and again after the faults. True if the role has shown its service. */
  isServed(): boolean;
  /** Called once when all roles have. The backends must then stop writing. */
  stop(): void;
  /** Called at the end of the run. Throws a `Violation` if a guarantee is broken. */
  check(): void;
  /** What the role waits for, in words. */
  readonly state: string;
}

export interface RoleParts {
  readonly setting: Setting;
  readonly swarm: BackendSwarm;
  readonly random: Random;
  /** It is on while the faults last. */
  readonly turmoil: Turmoil;
  readonly backends: readonly SimBackend[];
}
