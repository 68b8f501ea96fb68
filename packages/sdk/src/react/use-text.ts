/** Shared text in React. It is an entry of its own, so the other hooks load none of its code. */
import { useEffect, useInsertionEffect, useMemo, useState } from 'react';
import type { Space } from '../api/space.js';
import type { AppDefinition, PresenceOf } from '../model/index.js';
import { openText } from '../entries/text.js';
import type { CursorOptions, OpenTextOptions, SharedText, TextMutationName } from '../entries/text.js';
import { useOpened, type Opening } from './opened.js';
import { NOTHING, unlessClosed } from '../bindings/store.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';
import { TEXT_OPTIONS } from '../features/text/open-text.js';

/**
 * Opens a text while the component is mounted, and closes it afterwards. The result is undefined
 * until the text is open, which includes server rendering and any time that `space` is undefined.
 * You can pass new functions in `options` in each render.
 *
 * @example
 * ```tsx
 * const body = useText(page, 'write', id, { cursors: true });
 * return body && <Editor body={body} />;
 * ```
 */
export function useText<A extends AppDefinition>(
  opening: Opening<Space<A>>, mutation: TextMutationName<A>, id: string,
  options: OpenTextOptions<A> = {},
): SharedText | undefined {
  mustKnowOptions('useText', options, TEXT_OPTIONS);
  const space = useOpened(opening);
  const { cursors } = options;
  const given = typeof cursors === 'object' ? Object.keys(cursors).join() : Boolean(cursors);
  // Each text keeps the last options that were meant for it. Its `onRest` is called on closing,
  // when the component has already rendered with the id of the next text.
  const slot = useMemo(() => ({ options }), [space, mutation, id, given]);
  useInsertionEffect(() => {
    slot.options = options;
  });
  const [opened, setOpened] = useState<{ readonly slot: object; readonly text: SharedText }>();
  useEffect(() => {
    const text = space
      && unlessClosed(() => openText(space, mutation, id, following(slot)), NOTHING.get);
    if (text === undefined) return undefined;
    setOpened({ slot, text });
    return () => {
      text.close();
      setOpened(undefined);
    };
  }, [slot]);
  return opened?.slot === slot ? opened.text : undefined;
}

/** Options whose functions call those of the latest render. */
function following<A>(slot: { readonly options: OpenTextOptions<A> }): OpenTextOptions<A> {
  const { cursors } = slot.options;
  const latest = (): CursorOptions<PresenceOf<A>> => Object(slot.options.cursors);
  return {
    onRest: () => slot.options.onRest?.(),
    cursors: typeof cursors !== 'object' ? cursors : {
      ...(cursors.show && { show: (cursor) => latest().show?.(cursor) }),
      ...(cursors.read && { read: (value) => latest().read?.(value) }),
      ...(cursors.look && { look: (entry) => latest().look?.(entry) ?? {} }),
    },
  };
}
