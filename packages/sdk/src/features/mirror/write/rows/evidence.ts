/** Collects what is known about each row of one change, for `decide`. It runs no SQL. */
import { keyValue } from '../../../../model/index.js';
import { rowNameOf, textOf, type Entry, type Place, type RowName } from './changes.js';
import type { Destination } from './tombstones.js';
import { decide, type PresentDecision, type PresentRow, type RowRecord } from './decision.js';
import type { Progress } from './progress.js';
import { recordOf } from './records.js';

/** A row or a deletion that the database has refused. */
export interface RefusedWrite extends RowName {
  readonly isPut: boolean;
  /** A retry no longer sees the commit, so this says whether there was one. */
  readonly isEdit: boolean;
}

/** All maps have `textOf` as their key. */
export class Evidence {
  /** As in `PresentRow`. The review of a space finds them. */
  readonly volatile = new Map<string, readonly string[]>();
  readonly refused: ReadonlyMap<string, RefusedWrite>;
  /** Where the last edit of each row may have taken it. */
  readonly #edited = new Map<string, readonly Destination[]>();
  readonly #migrated = new Set<string>();
  readonly #isErased: boolean;

  constructor({ commits, isErased }: Progress, refused: ReadonlyMap<string, RefusedWrite>) {
    this.refused = refused;
    this.#isErased = isErased;
    for (const { rows, isMigration } of commits) {
      for (const [text, destinations] of rows) {
        if (isMigration) this.#migrated.add(text);
        else this.#edited.set(text, destinations);
      }
    }
  }

  ofPresent(row: Pick<RowName, 'table' | 'key'>): PresentRow['evidence'] {
    const text = textOf(row);
    if (this.#isErased || this.#edited.has(text) || this.refused.get(text)?.isEdit) return 'edit';
    return this.#migrated.has(text) ? 'migration' : 'none';
  }

  decide(
    { name }: Place, entry: Entry, before: RowRecord | undefined, version: string,
  ): PresentDecision {
    const row = { table: name, key: entry.key };
    return decide({
      kind: 'present', evidence: this.ofPresent(row), before, now: recordOf(entry, version),
      volatile: this.volatile.get(textOf(row)) ?? [],
    });
  }

  destinationsOf(row: RowName): readonly Destination[] {
    return this.#edited.get(textOf(row)) ?? [];
  }

  /** Says how a commit has deleted this row. */
  ofDeleted(row: RowName): 'departure' | 'deletion' {
    return this.destinationsOf(row).length > 0 ? 'departure' : 'deletion';
  }

  /** The rows of one table that the commits have put or deleted. */
  editedIn(place: Place): RowName[] {
    const prefix = `${place.name} `;
    return [...this.#edited.keys()].filter((text) => text.startsWith(prefix))
      .map((text) => rowNameOf(place, keyValue(text.slice(prefix.length))));
  }
}
