/** Planted bugs in quiet links and in the compression of busy spaces (../world/lean-links.ts). */
import { SHARED_MONEY } from '../sharing.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const server = 'packages/server/src';
const busySpaces = `${server}/drivers/client-links/busy-spaces.ts`;

export const LEAN_LINK_BUGS: readonly PlantedBug[] = [
  ...inScene({ servers: 1, browsers: 0 }, [
    {
      name: 'one-past-for-all-spaces',
      what: 'the frames of all spaces on a link are compressed against the same past',
      breaks: 'a past has the frames of one space',
      file: busySpaces,
      find: 'const [, kind, space] = HEAD.exec(text) ?? [];',
      put: "const [, kind] = HEAD.exec(text) ?? [], space = 'all';",
    },
    {
      name: 'idle-link-without-pings',
      what: 'the server sends no pings on a quiet link',
      breaks: 'an idle link carries a frame every 20 s',
      file: `${server}/clients/connection.ts`,
      find: 'this.send(PING);',
      put: '',
    },
  ]),
  ...inScene({ servers: 1, browsers: 0, sharing: 1, erasure: 1, faults: { money: SHARED_MONEY } }, [
    {
      name: 'past-outlives-erasure',
      what: 'the past of a busy space stays after the space was erased',
      breaks: 'a past ends with an erasure, a restore or the right',
      file: busySpaces,
      find: 'its old text.\n      this.#end(link, space);',
      put: 'its old text.',
    },
  ]),
];
