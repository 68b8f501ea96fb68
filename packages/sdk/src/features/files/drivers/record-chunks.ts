/**
 * Files in the replica's own store, as base64. That works with any storage. A SQLite database could
 * not be used beside its store anyway: the transactions of one connection must not overlap. Each
 * write is small, because updates wait in the same line.
 *
 * The keys lie in `entries`, behind those of all spaces:
 *
 * | key | value |
 * | --- | --- |
 * | `note` place | the note; empty while the place is being removed |
 * | `piece` place piece | the bytes |
 * | `has` place piece | nothing: it lists the pieces without reading them |
 */
import { base64 } from '@scure/base';
import type { ChunkStore, Done, Store, StoreOp } from '../../../drivers/storage/storage.js';
import { failed, succeeded } from '../../../drivers/storage/store-queue.js';
import { bytesIn } from '../../../protocol/data/encodings.js';
import { OxbowError } from '../../../protocol/index.js';
import type { CheckedRecord, RecordCheck } from '../../../protocol/data/record-check.js';

export interface StoreLender {
  /** See `ReplicaHost.beside`. */
  beside(use: (store: Store | undefined, end: () => void) => void): void;
}

const collection = 'entries';
const NOTE = '\uffffnote ';
const PIECE = '\uffffpiece ';
const HAS = '\uffffhas ';
const REMOVED_AT_ONCE = 4;
/** Thousands of files may go at once, and a store whose line is full refuses updates, too. */
const JOBS_MAX = 64;

export function recordChunks(
  lender: StoreLender,
): ChunkStore & { checkOf(bytes: Uint8Array): RecordCheck | undefined } {
  const checks = new WeakMap<Uint8Array, RecordCheck>();
  const waiting: (() => void)[] = [];
  let running = 0;
  let isAdmitting = false;
  const admit = (): void => {
    if (isAdmitting) return;
    isAdmitting = true;
    try {
      while (running < JOBS_MAX && waiting.length > 0) {
        running++;
        waiting.shift()?.();
      }
    } finally {
      isAdmitting = false;
    }
  };
  const use = <T>(job: (store: Store, done: Done<T>) => void, done: Done<T>): void => {
    waiting.push(() => lender.beside((store, end) => {
      const finish: Done<T> = (result) => {
        end();
        running--;
        admit();
        done(result);
      };
      if (store !== undefined) job(store, finish);
      else finish(failed(new OxbowError('store-closed', 'The store is closed.')));
    }));
    admit();
  };
  const write = (ops: readonly StoreOp[], done: Done<void>): void =>
    use((store, written) => store.write(ops, written), done);
  /** Reads the records whose keys lie between `from` and `from + end`. */
  const read = <T>(
    from: string, end: string, done: Done<T>,
    then: (pairs: readonly CheckedRecord[]) => void,
  ): void => use<Parameters<typeof then>[0]>(
    (store, found) => store.read(collection, { from, to: from + end }, found),
    (found) => (found.ok ? then(found.value) : done(found)),
  );
  const put = (key: string, value = ''): StoreOp => ({ kind: 'put', collection, key, value });
  const drop = (key: string): StoreOp => ({ kind: 'delete', collection, key });

  const remove: ChunkStore['remove'] = (place, done) => read(`${HAS}${place} `, '~', done, (has) => {
    const next = (from: number): void => {
      const keys = has.slice(from, from + REMOVED_AT_ONCE).map(([key]) => key);
      const ops = keys.flatMap((key) => [drop(key), drop(PIECE + key.slice(HAS.length))]);
      if (from + REMOVED_AT_ONCE >= has.length) return write([...ops, drop(NOTE + place)], done);
      write([...ops, put(NOTE + place)], (written) =>
        (written.ok ? next(from + REMOVED_AT_ONCE) : done(written)));
    };
    next(0);
  });

  return {
    notes: (done) => read(NOTE, '~', done, (notes) => {
      // If this fails, the next start tries again.
      for (const [key, note] of notes) if (!note) remove(key.slice(NOTE.length), () => undefined);
      done(succeeded(notes.flatMap(([, note]) => note || [])));
    }),
    note: (place, text, done) => write([put(NOTE + place, text)], done),
    get: (place, piece, done) => read(`${PIECE}${place} ${piece}`, '\0', done, ([found]) => {
      const bytes = found && bytesIn(base64, found[1]);
      if (bytes && found.check) checks.set(bytes, found.check);
      done(succeeded(bytes));
    }),
    checkOf: (bytes) => checks.get(bytes),
    put: (place, piece, bytes, done) => write(
      [put(`${HAS}${place} ${piece}`), put(`${PIECE}${place} ${piece}`, base64.encode(bytes))], done),
    remove,
  };
}
