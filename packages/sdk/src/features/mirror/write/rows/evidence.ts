/** Collects what is known about each row of one change, for `decide`. It runs no SQL. */
import { keyValue } from '../../../../model/index.js';
import type { Row } from '../../../../protocol/index.js';
import { rowNameOf, textOf, type Entry, type Place, type RowName } from './changes.js';
import type { Destination } from './tombstones.js';
import { decide, type PresentDecision, type PresentRow, type RowRecord } from './decision.js';
import { hasInputs, inputsIn, inputsOf } from './inputs.js';
import type { Progress } from './progress.js';
import { recordOf } from './records.js';

/** A row or a deletion that the database has refused. */
export interface RefusedWrite extends RowName {
  readonly isPut: boolean;
  /** A retry no longer sees the commit, so this says whether there was one. */
  readonly isEdit: boolean;
}

/** A row as one commit has left it. */
interface Revision {
  readonly row: Row | null;
  readonly at: number;
  readonly isMigration: boolean;
}

/** All maps have `textOf` as their key. */
export class Evidence {
  /** As in `PresentRow`. The review of a space finds them. */
  readonly volatile = new Map<string, readonly string[]>();
  readonly refused: ReadonlyMap<string, RefusedWrite>;
  /** Where the last edit of each row may have taken it. */
  readonly #edited = new Map<string, readonly Destination[]>();
  readonly #revisions = new Map<string, Revision[]>();
  readonly #isErased: boolean;

  constructor({ commits, isErased }: Progress, refused: ReadonlyMap<string, RefusedWrite>) {
    this.refused = refused;
    this.#isErased = isErased;
    for (const { rows, effects, at, isMigration } of commits) {
      for (const { table, key, row } of effects) {
        const text = textOf({ table, key: keyValue(key) });
        const revisions = this.#revisions.get(text) ?? [];
        revisions.push({ row, at, isMigration });
        this.#revisions.set(text, revisions);
        if (!isMigration) this.#edited.set(text, rows.get(text) ?? []);
      }
    }
  }

  ofPresent(row: Pick<RowName, 'table' | 'key'>): PresentRow['evidence'] {
    const text = textOf(row);
    if (this.#isErased || this.#edited.has(text) || this.refused.get(text)?.isEdit) return 'edit';
    return this.#revisions.has(text) ? 'migration' : 'none';
  }

  isEditedSince(row: RowName, since: number): boolean {
    const revisions = this.#revisions.get(textOf(row)) ?? [];
    return revisions.some(({ at, isMigration }) => at >= since && !isMigration);
  }

  decide(
    place: Place, entry: Entry, before: RowRecord | undefined, version: string,
  ): PresentDecision {
    const row = { table: place.name, key: entry.key };
    const [written, now] = [this.ofPresent(row), recordOf(entry, version)];
    const isUnrelated = written !== 'migration' && now.source !== before?.source
      && this.#keepsInputs(place, entry, before);
    return decide({
      kind: 'present', evidence: isUnrelated ? 'unrelated' : written, before, now,
      volatile: this.volatile.get(textOf(row)) ?? [],
    });
  }

  /** Whether all edits since the record have left the fields alone that `row` reads. */
  #keepsInputs(place: Place, entry: Entry, before: RowRecord | undefined): boolean {
    const [text, recorded] = [textOf({ table: place.name, key: entry.key }), before?.inputs];
    if (recorded === undefined || this.#isErased) return false;
    const revisions = this.#revisions.get(text);
    // Without its commits, an edit shows only in the present row.
    if (!revisions || this.refused.get(text)?.isEdit) return hasInputs(entry.source, recorded);
    let inputs: RowRecord['inputs'] = recorded;
    for (const { row, isMigration } of revisions) {
      if (isMigration && row !== null) {
        // From here on, the row has the shape that the present `row` function reads.
        const fields = inputsOf(place, entry)?.fields;
        inputs = fields && inputsIn(row, [...recorded.fields, ...fields]);
      } else if (!hasInputs(row, inputs)) return false;
    }
    return true;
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
