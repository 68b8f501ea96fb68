/** What `replica.read`, `transact` and `spaces` load at the first call. They need a server. */
import { listSpaces } from '../features/listing/list-spaces.js';
import { read, transact } from '../features/multi-space/across-spaces.js';
import { provide } from '../host/on-demand.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';

export const part = provide('online', { listSpaces, read, transact });
