/** `@oxbow/sdk/forms/react`: the state of an open form, and the changes that were refused. */
import { useMemo, useState, useSyncExternalStore } from 'react';
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import { noRefusals, refusalsStore } from '../bindings/refusals-store.js';
import { NOTHING, type Store } from '../bindings/store.js';
import type { Form } from '../features/forms/define-form.js';
import { openDraft, type Draft } from '../features/forms/draft.js';
import { REFUSAL_OPTIONS, type RefusalOptions, type Refusals } from '../features/forms/refusals.js';
import type { AppDefinition } from '../model/index.js';
import { useOpened, type Opening } from './opened.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

/**
 * Returns the state of a form for the row with this ID, or undefined without a space. The typing
 * lasts until the component unmounts, or gets another space, form or ID. `initial` has the values
 * of a new row, and is read only when the form opens.
 *
 * @example
 * ```tsx
 * const { values, set, save } = useDraft(team, jobForm, id);
 * ```
 */
export function useDraft<A extends AppDefinition, Row, Values>(
  space: Space<A> | PromiseLike<Space<A>>, form: Form<A, Row, Values>, id: string,
  initial?: NoInfer<Partial<Values>>,
): Draft<Row, Values>;
export function useDraft<A extends AppDefinition, Row, Values>(
  space: Opening<Space<A>>, form: Form<A, Row, Values>, id: string,
  initial?: NoInfer<Partial<Values>>,
): Draft<Row, Values> | undefined;
export function useDraft<A extends AppDefinition, Row, Values>(
  opening: Opening<Space<A>>, form: Form<A, Row, Values>, id: string, initial?: Partial<Values>,
): Draft<Row, Values> | undefined {
  const space = useOpened(opening);
  function open() {
    const store: Store<Draft<Row, Values> | undefined> =
      space === undefined ? NOTHING : openDraft(space, form, id, initial);
    return { space, form, id, store };
  }
  // React may forget the result of `useMemo`, as it does in a hot reload, and the typing with it.
  const [kept, keep] = useState(open);
  const isSame = kept.space === space && kept.form === form && kept.id === id;
  const opened = isSame ? kept : open();
  if (!isSame) keep(opened);
  return useSyncExternalStore(opened.store.subscribe, opened.store.get, opened.store.get);
}

/**
 * Returns the user's changes in a space that did not turn out as they asked, with the functions
 * that handle them.
 *
 * @example
 * ```tsx
 * const { list, dismiss } = useRefusals(replica, team, { forms: FORMS });
 * ```
 */
export function useRefusals<A extends AppDefinition>(
  replica: Opening<Replica<A>>, space: Opening<Space<A>>,
  options: NoInfer<RefusalOptions<A>> = {},
): Refusals {
  mustKnowOptions('useRefusals', options, REFUSAL_OPTIONS);
  const { forms, finalCodes, sentences, nameOf } = options;
  const openReplica = useOpened(replica);
  const openSpace = useOpened(space);
  const store = useMemo(
    () => refusalsStore(openReplica, openSpace, { forms, finalCodes, sentences, nameOf }),
    [openReplica, openSpace, forms, finalCodes, sentences, nameOf],
  );
  // The server's page and the first render in the browser must be equal.
  return useSyncExternalStore(store.subscribe, store.get, noRefusals);
}
