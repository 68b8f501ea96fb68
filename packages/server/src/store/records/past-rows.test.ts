import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DAY_MS, pastLaws, type PastStoreUnderTest } from '../../space/testing/past-laws.js';
import { MemoryDisk, MemoryStore } from '../../drivers/testing/memory-store.js';
import { KINDS, openStore } from '../lmdb/testing/file-kinds.js';

pastLaws('the memory store', () => {
  let disk: MemoryDisk | undefined;
  return {
    open: (historyMs = DAY_MS) => {
      const next = new MemoryDisk({ history: 'h', historyMs });
      if (disk !== undefined) next.continue(disk);
      disk = next;
      return new MemoryStore(next, setImmediate);
    },
    destroy: () => undefined,
  };
});

for (const kind of KINDS) {
  pastLaws(`the LMDB store in the file '${kind}'`, (): PastStoreUnderTest => {
    const path = mkdtempSync(join(tmpdir(), 'oxbow-past-'));
    return {
      open: (historyMs = DAY_MS) => openStore(kind, { path, applyDelayMs: 1, historyMs }),
      destroy: () => rmSync(path, { recursive: true, force: true }),
    };
  }, kind === 'partitions');
}
