/** `useFile`. */
import { useEffect, useMemo, useState } from 'react';
import { FINAL, followUrl } from '../features/files/follow-url.js';
import type { FileState, Files } from '../files.js';
import type { AppDefinition } from '../model/index.js';
import { NEVER, NOTHING, storeOf, unlessClosed, type Store } from './store.js';
import { useStore } from './use-store.js';

/** What `useFile` returns. */
export interface ShownFile {
  /** For `<img>`, `<video>` or a link. Undefined until the file can be shown. */
  readonly url: string | undefined;
  readonly state: FileState | undefined;
  /**
   * Why there is no `url` yet, or no new one, if an attempt has failed. The hook tries again,
   * except after `bad-argument` for a text that is no id, and when the space is closed.
   */
  readonly error: unknown;
}

/**
 * Gives the address of a file as soon as it can be had, and releases it with the component. An
 * address of the server is replaced when it ends. `type` and `name` are those of `Files.url`.
 * Without `files` or `id`, all fields are undefined.
 *
 * @example
 * const { url, state } = useFile(photos, report.photo, { type: 'image/jpeg' });
 */
export function useFile<A extends AppDefinition>(
  files: Files<A> | undefined, id: string | null | undefined,
  { type, name }: { readonly type?: string | undefined; readonly name?: string | undefined } = {},
): ShownFile {
  const store = useMemo((): Store<FileState | undefined> => (files && id ? storeOf(
    () => unlessClosed(() => files.state(id), NOTHING.get, FINAL),
    (fn) => unlessClosed(() => files.subscribe(id, fn), NEVER, FINAL),
  ) : NOTHING), [files, id]);
  const state = useStore(store);
  const wanted = useMemo(() => ({ files, id, type, name }), [files, id, type, name]);
  const [found, setFound] = useState<{ of: object; url: string | undefined; error?: unknown }>();
  useEffect(() => {
    if (!files || !id) return undefined;
    const stop = followUrl(
      (signal) => files.url(id, { type, name, signal }),
      (url, error) => setFound({ of: wanted, url, error }),
    );
    return () => {
      stop();
      setFound(undefined);
    };
  }, [wanted]);
  // The address of the file before must not be shown, not even for one render.
  const { url, error } = found?.of === wanted ? found : { url: undefined, error: undefined };
  return { url, state, error };
}
