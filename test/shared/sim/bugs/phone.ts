/** Planted bugs that show when a phone stops the leader tab (../clients/phone.ts). */
import { PHONE } from '../worlds.js';
import { inScene, type PlantedBug } from './planted-bug.js';

const tabs = 'packages/sdk/src/features/tabs';

export const PHONE_BUGS: readonly PlantedBug[] = inScene(PHONE, [
  {
    name: 'answer-taken-for-health',
    what: 'a leader tab that answers is never replaced',
    breaks: 'a visible tab saves in time',
    file: `${tabs}/machine/election.ts`,
    find: '      this.#out.tryStore();',
    put: '',
  },
  {
    name: 'visible-tab-waits',
    what: 'the visible tab waits as long for a silent leader tab as the hidden ones',
    breaks: 'a visible tab saves in time',
    file: `${tabs}/machine/election.ts`,
    find: '    this.#isInFront = isInFront;',
    put: '',
  },
  {
    name: 'unsaved-in-silence',
    what: 'a tab calls its storage healthy while the leader tab saves nothing',
    breaks: 'health says why an update is not saved',
    file: `${tabs}/tab-host.ts`,
    find: 'storage.failing ?? this.#whyUnsaved',
    put: 'storage.failing',
  },
  {
    name: 'former-leader-tab-looks-healthy',
    what: 'a tab that could not save calls its storage healthy as soon as it has lost the disk',
    breaks: 'health says why an update is not saved',
    file: `${tabs}/tab-host.ts`,
    find: 'if (this.storage.failing) this.#markOverdue();',
    put: '',
  },
]);
