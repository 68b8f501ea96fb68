/** `useFile`. */
import { useEffect, useMemo, useState } from 'react';
import { followUrl } from '../features/files/follow-url.js';
import type { Files } from '../entries/files.js';
import type { AppDefinition } from '../model/index.js';
import { fileStore, type ShownFile } from '../bindings/state-stores.js';
import { useStore } from './use-store.js';
import { mustKnowOptions } from '../protocol/data/known-options.js';

/**
 * Returns a URL for an attached file as soon as one is available, and releases it when the
 * component unmounts. A server URL is replaced automatically when it expires. `type` and `name` are
 * passed to `Files.url`. If `files` or `id` is missing, all fields of the result are undefined.
 *
 * @example
 * ```tsx
 * const { url, state } = useFile(photos, report.photo, { type: 'image/jpeg' });
 * ```
 */
export function useFile<A extends AppDefinition>(
  files: Files<A> | undefined, id: string | null | undefined,
  options: { readonly type?: string | undefined; readonly name?: string | undefined } = {},
): ShownFile {
  mustKnowOptions('useFile', options, { type: true, name: true });
  const { type, name } = options;
  const state = useStore(useMemo(() => fileStore(files, id), [files, id]));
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
