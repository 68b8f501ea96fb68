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
  readonly refused: ReadonlyMap<string, RefusedWrite>;
  /** Where the last edit of each row may have taken it. */
  readonly #edited = new Map<string, readonly Destination[]>();
  readonly #editedAt = new Map<string, number>();
  readonly #migrated = new Set<string>();
  readonly #isErased: boolean;

  constructor({ commits, isErased }: Progress, refused: ReadonlyMap<string, RefusedWrite>) {
    this.refused = refused;
    this.#isErased = isErased;
    for (const { rows, effects, at, isMigration } of commits) {
      for (const { table, key } of effects) {
        const text = textOf({ table, key: keyValue(key) });
        if (isMigration) this.#migrated.add(text);
        else {
          this.#edited.set(text, rows.get(text) ?? []);
          this.#editedAt.set(text, at);
        }
      }
    }
  }

  ofPresent(row: Pick<RowName, 'table' | 'key'>): PresentRow['evidence'] {
    const text = textOf(row);
    if (this.#isErased || this.#edited.has(text) || this.refused.get(text)?.isEdit) return 'edit';
    return this.#migrated.has(text) ? 'migration' : 'none';
  }

  isEditedSince(row: RowName, since: number): boolean {
    return (this.#editedAt.get(textOf(row)) ?? -Infinity) >= since;
  }

  decide(
    place: Place, entry: Entry, before: RowRecord | undefined, version: string,
  ): PresentDecision {
    const evidence = this.ofPresent({ table: place.name, key: entry.key });
    return decide({ kind: 'present', evidence, before, now: recordOf(entry, version) });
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
