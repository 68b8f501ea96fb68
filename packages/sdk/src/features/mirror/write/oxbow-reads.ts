/** What the writer reads from Oxbow besides its feed. */
import { INSIDES } from '../../../api/insides.js';
import type { Replica } from '../../../api/replica.js';
import { throwIfAborted } from '../../../host/closing.js';
import type { AppDefinition } from '../../../model/index.js';
import type { TableAccess } from '../../../model/rows/table-access.js';
import { SpaceReader, type Read } from '../../backend/feed/space-reader.js';
import { called } from '../base/run.js';
import type { ReadSpace } from './rows/commit-log.js';
import { Turns } from './turns.js';
import type { SpacesWith } from './rows/row-locator.js';

/** Half of the time that the feed gives its handler. */
const READ_MS = 30_000;

export interface OxbowReads {
  readonly spacesWith: SpacesWith;
  readonly readSpace: ReadSpace;
  stop(): void;
}

export function oxbowReads<A extends AppDefinition>(replica: Replica<A>): OxbowReads {
  const [turns, end] = [new Turns(), new AbortController()];
  let reader: SpaceReader | undefined;
  return {
    spacesWith: (names, table, keys) => replica.read(names, (tx) => {
      // reason: a `tx` has a getter for each table of the app.
      const tablesIn = (space: string) => tx.in(space) as unknown as Record<string, TableAccess>;
      return keys.map((key) => names.filter((space) => tablesIn(space)[table]?.has(key) === true));
    }, { timeoutMs: READ_MS }),
    readSpace: (space, after) => turns.take([space], false, async () => {
      throwIfAborted(end.signal);
      const present = reader ??= new SpaceReader(replica[INSIDES].page.present);
      const read = () =>
        called<Read>(end.signal, (done) => present.read(space, after && { ...after, space }, done));
      const first = await read();
      if (first.kind !== 'refused' || first.code !== 'forbidden') return first;
      // The backend may have got a wider token since this link was opened.
      present.renew();
      return read();
    }),
    stop() {
      end.abort();
      reader?.stop();
    },
  };
}
