/**
 * Exports a space to a file and imports it (protocol/exchange/bundle.ts). Few pages need this, so
 * it is loaded on demand.
 */
import type { BundledSpace } from '../../api/features.js';
import { OUTCOME_TABLE, type AppDefinition } from '../../model/index.js';
import { publicEntry, publicOutcomeRow } from '../../model/rows/public-entry.js';
import {
  readBundle, readBundleHeader, writeBundle, type BundleHeader,
} from '../../protocol/exchange/bundle.js';
import {
  calledAt, cutPages, OxbowError, wholeMs, type BaseSnapshot, type SnapshotPage, type Summary,
} from '../../protocol/index.js';
import type { HolderSource } from '../../protocol/wire/holder.js';

/** If the latest updates are not on disk after this time, the export fails. */
const SAVED_WITHIN_MS = 30_000;
const LOOK_MS = 10;

/** Errors: `bundle-too-large`, `bundle-unavailable`. */
export async function exportBundle<A extends AppDefinition>(
  parts: BundledSpace<A>, base: Summary | undefined,
): Promise<Uint8Array<ArrayBuffer>> {
  await whenReleased(parts);
  return new TextEncoder().encode(writeBundle(parts.id, forAnyReader(parts.replica), base));
}

/**
 * Nobody knows who will read the file, so it has only what a server would send to another user: the
 * present rows if the reader has nothing, and otherwise the public form of each commit.
 */
export const forAnyReader = (replica: HolderSource): HolderSource => ({
  summary: () => replica.summary(),
  settledSeq: (of) => replica.settledSeq(of),
  tentativeAfter: (cursor, max) => replica.tentativeAfter(cursor, max),
  entriesAfter(csn, max) {
    const entries = csn === 0 ? 'trimmed' : replica.entriesAfter(csn, max);
    return entries === 'trimmed' ? entries : entries.map(publicEntry);
  },
  snapshot() {
    const base = replica.snapshot();
    return base && { ...base, pages: () => publicPages(base) };
  },
});

function* publicPages(base: BaseSnapshot): Generator<SnapshotPage, void, undefined> {
  for (const page of { [Symbol.iterator]: () => base.pages() }) {
    const { table, rows } = page;
    if (table !== OUTCOME_TABLE) yield page;
    else yield* cutPages(table, rows.map(([key, row]) => [key, publicOutcomeRow(row)]));
  }
}

/**
 * Waits until the latest updates are on disk. Updates leave a replica only after that, and the file
 * should contain them.
 */
function whenReleased<A extends AppDefinition>(
  { replica, clock, closing }: BundledSpace<A>,
): Promise<void> {
  const { log } = replica.insides.state.layers;
  const now = wholeMs(clock.now());
  return closing.race((resolve, reject) => {
    let cancelLook: (() => void) | undefined;
    const look = (): void => {
      if (log.unreleasedOwn().every(({ update }) => calledAt(update) > now)) resolve();
      else cancelLook = clock.after(LOOK_MS, look);
    };
    const cancel = clock.after(SAVED_WITHIN_MS, () => reject(unsaved()));
    look();
    return () => {
      cancel();
      cancelLook?.();
    };
  });
}

const unsaved = (): OxbowError => new OxbowError(
  'bundle-unavailable',
  'The latest updates are not on disk yet. Try again, or use exportUnsynced.',
);

/** Errors: `bad-bundle`, `bundle-gap`, `bundle-other-space`. */
export function importBundle<A extends AppDefinition>(
  { id, replica }: Pick<BundledSpace<A>, 'id' | 'replica'>, bytes: Uint8Array,
): BundleHeader {
  const text = textOf(bytes);
  const { space } = readBundleHeader(text);
  if (space !== id) {
    throw new OxbowError('bundle-other-space', `The bundle is of space '${space}', this is '${id}'. Open that one.`);
  }
  try {
    return readBundle(text, replica);
  } finally {
    // The bundle may be older than the commits that this replica has.
    const { state, settler, changed } = replica.insides;
    settler.dropOutdated(state.kept.entries());
    changed();
  }
}

function textOf(bytes: Uint8Array): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new OxbowError('bad-bundle', 'Cannot read the bundle: it is no UTF-8 text. Export it again.', { cause });
  }
}
