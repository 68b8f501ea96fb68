/** A storage for tests of pages that are left during a write. */
import { OxbowError } from '../../protocol/index.js';
import type { Done, Storage, Store } from '../storage/storage.js';

/**
 * What becomes of the last write of a page that is left. `unconfirmed`: it reaches the disk, but
 * the page never hears of that. `lost`: it does not reach the disk.
 */
export type LastWrite = 'unconfirmed' | 'lost';

/** A store whose writes end in that way, or fail with an error, as long as `fate` returns one. */
export function unreliable(
  storage: Storage, fate: () => LastWrite | OxbowError | undefined,
): Storage {
  const opened = (done: Done<Store>): Done<Store> => (result) => {
    if (result.ok) {
      const store = result.value;
      const write = store.write.bind(store);
      store.write = (ops, written, unless) => {
        const end = fate();
        if (end instanceof OxbowError) queueMicrotask(() => written({ ok: false, error: end }));
        else if (end !== 'lost') write(ops, end === undefined ? written : () => undefined, unless);
      };
    }
    done(result);
  };
  const { sharedName } = storage;
  return {
    open: (done) => storage.open(opened(done)),
    share: (done) => storage.share?.(opened(done)),
    ...(sharedName !== undefined && { sharedName }),
  };
}
