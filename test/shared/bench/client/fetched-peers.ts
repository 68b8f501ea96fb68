/**
 * Installs the libraries that the benchmark compares into the folder .tmp, once. They take a
 * hundred megabytes, and only this benchmark needs them. So they are not in the package.json of the
 * repository. Their versions are fixed here, and their install scripts do not run.
 */
import { join } from 'node:path';
import { fetchedPackages } from '../../../product/install/fetched-packages.js';

const VERSIONS = {
  dexie: '4.4.7',
  events: '3.3.0',
  'pouchdb-browser': '9.0.0',
  'pouchdb-find': '9.0.0',
  replicache: '15.3.0',
  rxdb: '17.6.0',
  rxjs: '7.8.2',
  tinybase: '10.0.1',
  'y-indexeddb': '9.0.12',
  'y-webrtc': '10.3.0',
  yjs: '13.6.33',
};

/** Returns the node_modules folder with the libraries. */
export const fetchedPeers = (scratch: string): string =>
  fetchedPackages(join(scratch, 'peers'), VERSIONS);

export const versionOf = (name: string): string =>
  // reason: for any other name the result is undefined, and `??` replaces it.
  VERSIONS[name as keyof typeof VERSIONS] ?? 'not fetched';
