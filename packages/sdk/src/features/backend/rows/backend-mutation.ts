/**
 * The mutations of `coordination` are part of the app, so every writer of a space could call them.
 * The server therefore accepts them only from backends. And only the server runs them: a tentative
 * ticket or job would mean nothing, and a peer could make one up.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import {
  mutation, reject, unchecked, type MutationOf, type Rejection, type ServerContext,
} from '../../../model/index.js';
import type { TxOf } from '../../../model/define/inference.js';

export const BACKENDS_ONLY = 'backends-only';

/** Makes mutations on the tables `T`. Backends are trusted, so no schema checks the arguments. */
export const backendMutation = <T>() => <Args>(
  run: (tx: TxOf<T>, args: Args, context: ServerContext) => void | Rejection,
  more: { spaces?(args: Args): readonly string[]; argsToKeep?(args: Args): Args } = {},
): MutationOf<T, StandardSchemaV1<Args, Args>> => mutation<T>()({
  args: unchecked<Args>(),
  ...more,
  apply: () => undefined,
  server: {
    authorize: (_tx, _args, { isBackend }) => isBackend || reject(BACKENDS_ONLY),
    after: run,
  },
});
