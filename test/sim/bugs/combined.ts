/** Planted bugs that show only where features meet (../combined.ts). */
import type { Feature } from '../combined.js';
import type { Scene } from '../swarm.js';
import type { ListedBug, PlantedBug } from './planted-bug.js';

const sdk = 'packages/sdk/src';
const feed = `${sdk}/features/backend/feed/delivery.ts`;
const invitations = `${sdk}/features/workspaces/machine/invitations.ts`;

type CombinedBug = ListedBug & { readonly features: readonly Feature[] };

const KEEPS_ALL: Scene['faults'] = { keptEntries: 1_000 };

const bugs: readonly CombinedBug[] = [
  {
    name: 'own-commits-go-with-the-right',
    what: 'a device deletes its own commits when a restore has taken back its right',
    breaks: 'users hear what a restored server has forgotten',
    features: ['rights from rows', 'several spaces', 'restore'],
    faults: { ...KEEPS_ALL, restore: { backupAtMs: 2_000, restoreAfterMs: 2_500, deaf: 0 } },
    file: `${sdk}/replica/machine.ts`,
    find: 'open.replica.doubtOwnCommits(history);',
    put: '',
  },
  {
    name: 'reissued-forgets-what-it-knew',
    what: 'an update that gets a new id counts as newer than a deletion if the clock of its device is ahead',
    breaks: 'a deleted space gets no rows from older updates',
    features: ['erasure', 'several spaces', 'restore'],
    faults: { programs: { skewMs: 60_000, offlineEveryMs: 1_000 } },
    file: `${sdk}/replica/identity/reissue.ts`,
    find: 'contextAfter(old.update.context, state)',
    put: 'state.context',
  },
  {
    name: 'feed-skips-new-table',
    what: 'a feed trusts its cursors when its app has got another table',
    breaks: 'backends work once the faults are over',
    features: ['feed'],
    faults: { backends: { newTableAtMs: 4_000 } },
    file: feed,
    find: 'round.tables === tables &&',
    put: "tables !== '' &&",
  },
  {
    name: 'feed-drops-refused-space',
    what: 'a feed gives up a space that a new token lists, and an older one cannot read',
    breaks: 'backends work once the faults are over',
    features: ['feed'],
    faults: { backends: { lateSpace: 'other' } },
    file: feed,
    find: 'if (lacksRight && this.#mayReaderLag) {',
    put: 'if (lacksRight) return this.#free(space);\n    if (this.#mayReaderLag) {',
  },
  {
    name: 'closed-space-not-erased',
    what: 'only an app with an access rule asks the server about closed spaces',
    breaks: 'no device keeps erased data',
    features: ['closed spaces', 'erasure'],
    faults: { sharing: { unopened: 0.5 } },
    file: `${sdk}/features/stored-spaces/closed-check.ts`,
    find: '!isStopped && !host.isClosed',
    put: 'app.access !== undefined && !isStopped && !host.isClosed',
  },
  {
    name: 'history-stays-on-reader',
    what: 'a device that is up to date keeps the commits whose history was erased',
    breaks: 'no device keeps erased data',
    features: ['erasure'],
    faults: KEEPS_ALL,
    file: `${sdk}/replica/space/settlement.ts`,
    find: 'if (isErasure(entry)) this.#forgetHistory(entry.csn);',
    put: '',
  },
  {
    name: 'erased-space-takes-strangers',
    what: 'a deleted space takes older updates of a device that never had it',
    breaks: 'a deleted space gets no rows from older updates',
    features: ['several spaces', 'closed spaces', 'erasure'],
    faults: { programs: { skewMs: 0, offlineEveryMs: 500 }, sharing: { unopened: 0.5, eraseEveryMs: 1_500 } },
    file: 'packages/server/src/space/admission.ts',
    find: '      || isMadeBefore(deleted, { at }, now);',
    put: ';',
  },
  {
    name: 'card-lands-before-its-neighbour',
    what: '`place` puts a row before the one that it should follow',
    breaks: 'a card stands where its author put it, and no other card moves',
    features: ['ordered lists'],
    file: `${sdk}/features/order/machine/place.ts`,
    find: "list.rankAt(list.behind(previous) ?? 'end', id)",
    put: 'list.rankAt(previous, id)',
  },
  {
    name: 'new-ranks-turn-the-order',
    what: 'the rows that get new ranks to make room change their order',
    breaks: 'a card stands where its author put it, and no other card moves',
    features: ['ordered lists'],
    faults: { spaces: ['team'], burst: 6 },
    file: `${sdk}/features/order/machine/place.ts`,
    find: '...left.first(width).reverse(), undefined,',
    put: '...left.first(width), undefined,',
  },
  {
    name: 'step-undone-forwards',
    what: 'the undo stack takes back the oldest update of a step first',
    breaks: 'the undo stack takes back the last step that stands, its newest update first',
    features: ['undo stack'],
    file: `${sdk}/features/undo/undo-stack.ts`,
    find: '[...step.updates.keys()].reverse()',
    put: '[...step.updates.keys()]',
  },
  {
    name: 'invitation-admits-many',
    what: 'an invitation to a workspace is not used up',
    breaks: 'a stranger joins a workspace only by a valid invitation, which is then used up',
    features: ['workspaces'],
    file: invitations,
    find: 'there.invitation.delete(invitation.id);',
    put: '',
  },
  {
    name: 'invitation-ends-by-the-guest',
    what: 'the clock of the guest decides whether an invitation has expired',
    breaks: "the server's clock decides when an invitation ends",
    features: ['workspaces'],
    faults: { servers: { wallJumpEveryMs: 0 } },
    file: invitations,
    find: 'hasEnded(invitation, context)',
    put: 'hasEnded(invitation, { ...context, serverNow: tx.now })',
  },
  {
    name: 'removed-manager-keeps-links',
    what: 'the invitations of a former manager stay valid',
    breaks: 'the invitations of a manager end with that role',
    features: ['workspaces'],
    file: invitations,
    find: 'if (by === user) tx.invitation.delete(id);',
    put: "if (by === '') tx.invitation.delete(id);",
  },
  {
    name: 'restore-revives-invitations',
    what: 'an invitation of the backup can be accepted again after a restore',
    breaks: 'a restore revives no invitation that was used',
    features: ['workspaces', 'restore'],
    faults: { ...KEEPS_ALL, restore: { backupAtMs: 2_000, restoreAfterMs: 500, deaf: 0 } },
    file: invitations,
    find: ' || (invitation.history ?? history) !== history',
    put: ' && history !== undefined',
  },
  {
    name: 'last-manager-leaves',
    what: 'the only manager of a workspace can leave it',
    breaks: 'a workspace keeps a manager',
    features: ['workspaces'],
    file: `${sdk}/features/workspaces/machine/definition.ts`,
    find: "if (isLastManager(roles, there.member.all(), user)) return reject('last-manager');",
    put: '',
  },
];

export const COMBINED_BUGS: readonly PlantedBug[] = bugs.map(({ features, faults, ...bug }) =>
  ({ ...bug, home: { combined: 1, features, servers: 1, browsers: 0, rights: 0, ...(faults && { faults }) } }));
