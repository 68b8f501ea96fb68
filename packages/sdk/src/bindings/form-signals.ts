/** Drafts and refusals for Vue and Svelte. Pages without forms don't load this file. */
import type { Replica } from '../api/replica.js';
import type { Space } from '../api/space.js';
import type { Form } from '../features/forms/define-form.js';
import { openDraft, type Draft } from '../features/forms/draft.js';
import { REFUSAL_OPTIONS, type RefusalOptions, type Refusals } from '../features/forms/refusals.js';
import type { AppDefinition } from '../model/index.js';
import { refusalsStore } from './refusals-store.js';
import { storeSignal, type Get, type Signals } from './signals.js';
import { NOTHING, type Store } from './store.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

export function draftSignal<A extends AppDefinition, Row, Values>(
  signals: Signals, getSpace: Get<Space<A> | undefined>, getId: Get<string>,
  { form, initial }: { form: Form<A, Row, Values>; initial: Partial<Values> | undefined },
): Get<Draft<Row, Values> | undefined> {
  const space = signals.derived(getSpace);
  const id = signals.derived(getId);
  const opened = (): Store<Draft<Row, Values> | undefined> => {
    const of = space();
    return of === undefined ? NOTHING : openDraft(of, form, id(), initial);
  };
  return storeSignal(signals, opened, (store) => store ?? NOTHING);
}

export function refusalsSignal<A extends AppDefinition>(
  signals: Signals, getReplica: Get<Replica<A> | undefined>, getSpace: Get<Space<A> | undefined>,
  options: RefusalOptions<A>,
): Get<Refusals> {
  mustKnowOptions('useRefusals', options, REFUSAL_OPTIONS);
  const replica = signals.derived(getReplica);
  return storeSignal(signals, getSpace, (space) =>
    refusalsStore(space && replica(), space, options));
}
