/**
 * The state of a form that edits a row. It holds only the fields that the user has touched, so the
 * others follow the row. Typing that the server has rejected earlier comes back from its conflicts.
 */
import { clashingFields, editOf, unsavedEdits, type Edit } from '@oxbow/sdk/forms';
import { useConflicts } from '@oxbow/sdk/react';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import { useState } from 'react';
import type { ZodType } from 'zod';
import type { Space } from '../session.ts';
import { useKeptIfClosed } from './ClosedForms.tsx';
import { navigate, useLeaveWarning } from './hash.ts';

/** The mutations that take `{ id, from, to }`, and have a form that `#edit=ID` opens. */
const EDITS = ['edit'];

export const isEdit = ({ name }: { name: string }) => EDITS.includes(name);

const workspaceOf = (team: Space) => membersSpaceOf(team.id).slice(1, -1);

export const listLink = (team: Space) => `#workspace=${workspaceOf(team)}`;

export function openForm(team: Space, id: string): void {
  navigate({ workspace: workspaceOf(team), edit: id });
}

const UNTOUCHED = { seen: {}, typed: {} };

interface DraftOptions<Values> {
  id: string;
  /** Undefined if the row is gone, or doesn't exist yet. */
  row: NoInfer<Values> | undefined;
  schema: ZodType<Values>;
  /** The values to start with if there is no row. */
  initial?: NoInfer<Partial<Values>>;
}

export function useDraft<Values extends object>(team: Space, options: DraftOptions<Values>) {
  const { id, row, schema, initial } = options;
  const unsaved = unsavedEdits(useConflicts(team).filter(isEdit)).find((edit) => edit.id === id);
  const [own, setOwn] = useState(UNTOUCHED);
  const current: Partial<Values> = row ?? initial ?? {};
  const seen: Partial<Values> = { ...current, ...unsaved?.from, ...own.seen };
  const values: Partial<Values> = { ...current, ...unsaved?.to, ...own.typed };
  const { to } = editOf<object, object>(current, values);
  const clashes: string[] = row ? clashingFields(row, { from: seen, to }) : [];
  const hasTyping = Object.keys(own.typed).some((field) => field in to);
  useLeaveWarning(hasTyping);
  useKeptIfClosed(`${team.id} ${id}`, hasTyping ? to : undefined);

  function change(field: keyof Values, from: unknown, to: unknown) {
    setOwn((own) => ({
      seen: { ...own.seen, [field]: from },
      typed: { ...own.typed, [field]: to },
    }));
  }

  /** Returns all fields. Throws a message for the user if the form can't be saved like this. */
  function parse(): Values {
    if (clashes.length > 0) throw new Error('Choose which version to keep first.');
    const parsed = schema.safeParse(values);
    if (parsed.success) return parsed.data;
    const problems = parsed.error.issues.map(
      ({ path, message }) => `${String(path[0])}: ${message}`,
    );
    throw new Error(problems.join(' '));
  }

  return {
    values,
    /** The touched fields that have changed in the row too. The user must choose in each. */
    clashes,
    set<Field extends keyof Values>(field: Field, value: Values[Field]) {
      change(field, seen[field], value);
    },
    keepTyped: (field: keyof Values) => change(field, current[field], values[field]),
    takeCurrent: (field: keyof Values) => change(field, current[field], current[field]),

    parse,

    /** Returns undefined if nothing has changed. Throws like `parse`. */
    toEdit() {
      const edit = editOf<object, object>(current, parse());
      // reason: the fields are those of the schema.
      return Object.keys(edit.to).length > 0 ? (edit as Edit<Values>) : undefined;
    },

    /** Call this once the typing is saved. */
    close() {
      for (const conflict of unsaved?.conflicts ?? []) conflict.dismiss();
      setOwn(UNTOUCHED);
      location.replace(listLink(team));
    },
  };
}
