/** Stores the end of a waiting period, because a restarted node would hold new work again. */
import type { RecoveryEnd } from '../../group/parts/recovery-period.js';
import { noteFile } from './note-file.js';

export interface RecoveryEndPlace {
  read(): Promise<RecoveryEnd | undefined>;
  write(end: RecoveryEnd): Promise<void>;
}

export function recoveryEndInFolder(data: string): RecoveryEndPlace {
  const file = noteFile(data, 'recovery-end.json');
  return {
    async read() {
      const { history, at } = file.read() ?? {};
      return typeof history === 'string' && typeof at === 'number' ? { history, at } : undefined;
    },
    write: async (end) => file.write(end),
  };
}
