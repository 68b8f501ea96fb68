/** Connects Oxbow's forms to this page: to its URL, its question before leaving, and its words. */
import type { App, ArgsListOf, MutationName, Receipt, Space } from '@oxbow/sdk';
import { tryMutate, type Draft, type DraftValues, type Form } from '@oxbow/sdk/forms';
import { useDraft } from '@oxbow/sdk/forms/react';
import { membersSpaceOf } from '@oxbow/sdk/workspaces';
import { useKeptIfClosed } from './ClosedForms.tsx';
import { navigate, useHash, useLeaveWarning } from './hash.ts';
import { reasonOf } from './reasons.ts';

const workspaceOf = (team: { id: string }) => membersSpaceOf(team.id).slice(1, -1);

export const listLink = (team: { id: string }) => `#workspace=${workspaceOf(team)}`;

/** Puts the form and the row's ID into the URL, along with `more`, which `useHash` reads. */
export function openForm(
  team: { id: string },
  form: { name: string },
  id: string,
  more: Record<string, string> = {},
): void {
  navigate({ workspace: workspaceOf(team), form: form.name, id, ...more });
}

/** Returns the ID of the row for which this form is open, or null. */
export function useOpenId(team: { id: string }, form: { name: string }): string | null {
  const id = useHash('id');
  // If the URL's workspace is gone, the page shows another one, which must not get its form.
  const isHere = useHash('workspace') === workspaceOf(team);
  return useHash('form') === form.name && isHere ? id : null;
}

interface FormOptions<Row, Values> {
  /** Says what the user has typed, for the notice that appears if the form has to close. */
  inWords: (typed: Partial<DraftValues<Values>>, row: Row | undefined) => string;
  /** The values of a new row. */
  initial?: Partial<Values>;
}

/** This is `useDraft`, but the page doesn't let the typing go without a question. */
export function useForm<A extends App, Row, Values>(
  team: Space<A>,
  form: Form<A, Row, Values>,
  id: string,
  { inWords, initial }: NoInfer<FormOptions<Row, Values>>,
): Draft<Row, Values> {
  const draft = useDraft(team, form, id, initial);
  useLeaveWarning(draft.unsaved !== undefined);
  useKeptIfClosed(
    `${team.id} ${form.name} ${id}`,
    draft.unsaved && inWords(draft.unsaved, draft.row),
  );
  return draft;
}

/** Use this in a `Form`, which shows why it can't be saved. An unchanged form has no receipt. */
export function saveOrThrow(draft: Pick<Draft<unknown, unknown>, 'save'>): Receipt | undefined {
  const result = draft.save();
  switch (result.kind) {
    case 'accepted':
      return result.receipt;
    case 'unchanged':
      return undefined;
    case 'rejected':
      throw new Error(reasonOf(result));
    case 'clashing':
      throw new Error('Choose which version to keep first.');
    case 'invalid':
      throw new Error([...new Set(result.problems.map(({ message }) => message))].join(' '));
  }
}

/** Does the same for any mutation. If a rule on this device refuses it, nothing is sent. */
export function mutateOrThrow<A extends App, Name extends MutationName<A>>(
  space: Space<A>,
  name: Name,
  ...args: ArgsListOf<A, Name>
): Receipt {
  const result = tryMutate(space, name, ...args);
  if (result.kind === 'rejected') throw new Error(reasonOf(result));
  return result.receipt;
}
