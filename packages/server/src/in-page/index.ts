/**
 * The server for a group without a server. It runs in the page of the group's primary, and needs
 * no module of Node. Apps call nothing here: they pass the module to `group` of `@oxbow/sdk/group`.
 *
 * @example
 * const trip = group('trip', { primary: () => import('@oxbow/server/in-page') });
 */
import type { PrimaryCode } from '@oxbow/sdk/group';
import { primaryCode } from './primary-code.js';

const code = primaryCode();

/** Derives a group's Ed25519 key from its secret. `group` calls this for you. */
export const keyOf: PrimaryCode['keyOf'] = (secret) => code.keyOf(secret);

/** Opens the store in which a group's primary keeps its commits. `group` calls this for you. */
export const openStore: PrimaryCode['openStore'] = (app, storage, done) =>
  code.openStore(app, storage, done);
