import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StateStore } from '../../space/state-store.js';
import { DAY_MS, pastLaws, type PastStoreUnderTest } from '../../space/testing/past-laws.js';
import { MemoryDisk, MemoryStore } from '../../drivers/testing/memory-store.js';
import { GroupStates } from '../lmdb/group-states.js';
import { openLmdbStore } from '../lmdb/lmdb-store.js';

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

pastLaws('the LMDB store', (): PastStoreUnderTest => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-past-'));
  return {
    open: (historyMs = DAY_MS) => openLmdbStore({ path, applyDelayMs: 1, historyMs }),
    destroy: () => rmSync(path, { recursive: true, force: true }),
  };
});

pastLaws("a group's part of a shared store", (): PastStoreUnderTest => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-past-'));
  return {
    open: (historyMs = DAY_MS): StateStore => {
      const states = new GroupStates({ path, applyDelayMs: 1, historyMs });
      const store = states.store(7);
      const close = store.close.bind(store);
      store.close = (done) => close(() => states.close(done));
      return store;
    },
    destroy: () => rmSync(path, { recursive: true, force: true }),
  };
}, true);
