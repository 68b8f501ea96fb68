/** Planted bugs that show when programs go on together without a server. */
import type { Mesh } from '../mesh.js';
import { MORNING } from '../morning.js';
import { SHARED_MONEY } from '../sharing.js';
import type { Scene } from '../swarm.js';
import { inScene, type ListedBug, type PlantedBug } from './planted-bug.js';

const HONEST: Mesh = {
  meetEveryMs: 300, stallEveryMs: 0, aloneEveryMs: 3_000, aloneFromMs: Infinity, skewMs: 0, liars: 0,
  lies: [], hasNewcomer: false, revoked: undefined, isGathering: false,
};

const PROGRAMS = {
  isCopied: false, crashEveryMs: 0, powerLoss: 0, readEveryMs: 0,
  files: { everyMs: 0, bundles: 0, people: Infinity }, runs: { everyMs: 0, activeMax: 1_000 },
  store: { fullEveryMs: 0, broken: 0, deletedEveryMs: 0, evicted: 0 },
};

const lying = (...lies: Mesh['lies']): NonNullable<ListedBug['faults']> =>
  ({ mesh: { ...HONEST, liars: 1, lies } });

const REVOKED = { mesh: { ...HONEST, revoked: { user: 'client2', atMs: 1_500 } } };

const SCENE: Scene = {
  servers: 1, browsers: 0, programs: 4, peers: 1,
  faults: {
    restore: undefined, app: {}, mesh: HONEST, programs: PROGRAMS, titleChars: 0,
    network: { meanMs: 5, loss: 0, duplication: 0, reordering: 0, cutEveryMs: 3_000, carriedChars: 0, holes: 0 },
  },
};

export const NEARBY_BUGS: readonly PlantedBug[] = inScene(SCENE, [
  {
    name: 'nearby-carrier-is-author',
    what: 'an update that one program brings for another is executed in the name of the first one',
    breaks: 'everything settles once the faults are over',
    file: 'packages/server/src/group/peers/certified-client.ts',
    find: 'replica, user, isCertified: true,',
    put: 'replica, user: this.#client.claims.user, isCertified: true,',
  },
  {
    name: 'nearby-space-unsigned',
    what: 'the signature of an update does not cover its space',
    breaks: 'nobody accepts what a liar has forged',
    file: 'packages/sdk/src/protocol/wire/signed.ts',
    find: "signable('update', [app, space, of, user,",
    put: "signable('update', [app, of, user,",
    faults: { ...lying('other-space'), spaces: ['team', 'other'] },
  },
  {
    name: 'nearby-peer-believed',
    what: 'a replica believes what a peer says about the numbers of its updates',
    breaks: 'only a signature makes a replica doubt its id',
    file: 'packages/sdk/src/features/peers/machine/talk.ts',
    find: 'receiveBase: () => NO_BASE,',
    put: 'receiveBase: () => NO_BASE, learned: (told) => replica.learned(told),',
    faults: lying('boast'),
  },
  {
    name: 'nearby-context-forgotten',
    what: 'an update does not name the updates of others that its author has seen',
    breaks: 'an update is committed after those that its author had seen',
    file: 'packages/sdk/src/replica/log/log.ts',
    find: 'if (held.signed > held.named) vector[replica] = held.signed;',
    put: '',
    without: {
      file: 'packages/sdk/src/features/peers/machine/space/signed-updates.ts',
      find: 'return lamport >= this.#newestOwn.lamport;',
      put: 'return true;',
    },
  },
  {
    name: 'nearby-carried-refused',
    what: 'the server refuses a carried update of a revoked user instead of rejecting it',
    breaks: 'no replica is refused for what it carries',
    file: 'packages/server/src/space/admission.ts',
    find: ' || author.isCertified === true;',
    put: ';',
    faults: { mesh: { ...HONEST, aloneEveryMs: 0, aloneFromMs: 60, revoked: { user: 'client2', atMs: 1_500 } } },
  },
  {
    name: 'nearby-unsigned-commit',
    what: 'a replica accepts a commit without a signature from a peer',
    breaks: 'nobody accepts what a liar has forged',
    file: 'packages/sdk/src/features/peers/machine/frame-reader.ts',
    find: "new Set(['updates', 'commits', 'transfer',",
    put: "new Set(['updates', 'transfer',",
    faults: lying('unsigned-commit'),
  },
  {
    name: 'nearby-body-unsigned',
    what: 'the signature of a commit leaves out the update',
    breaks: 'nobody accepts what a liar has forged',
    file: 'packages/sdk/src/protocol/wire/signed.ts',
    find: "signable('commit', [app, space, of], content);",
    put: "signable('commit', [app, space, of], content.split('\"body\":')[0]);",
    faults: lying('changed-commit'),
  },
  {
    name: 'nearby-carrier-adopts',
    what: 'after a restore, a replica sends the updates that it has carried in its own name',
    breaks: 'no request is applied twice',
    file: 'packages/sdk/src/replica/space/settlement.ts',
    find: 'return isVoid && isLeaderTab && rescued;',
    put: 'return isVoid && isLeaderTab;',
    faults: {
      restore: { backupAtMs: 800, restoreAfterMs: 2_000, deaf: 0 },
      mesh: { ...HONEST, aloneEveryMs: 0, aloneFromMs: 1_500 },
    },
  },
  {
    name: 'nearby-revoked-served',
    what: 'a replica goes on sending data to a user whose certificate is revoked',
    breaks: 'nothing leaves towards a replica without the right',
    file: 'packages/sdk/src/features/peers/machine/space/certificates.ts',
    find: 'return this.#revoked !== undefined && isRevokedBy(this.#revoked.list, certificate);',
    put: 'return false;',
    faults: REVOKED,
  },
  {
    name: 'nearby-done-twice',
    what: 'an update is done twice if a peer brings it after its author has sent it under a new id',
    breaks: 'no request is applied twice',
    file: 'packages/server/src/space/decision.ts',
    find: 'if (earlier.kind === \'committed\')',
    put: 'if (false)',
    faults: { ...lying('rival', 'unsettleable'), keptEntries: 1_000 },
  },
  {
    name: 'nearby-rivals-shown',
    what: 'peers do not compare the updates that both have, so each shows another of two rivals',
    breaks: 'honest peers show the same rows without a server',
    file: 'packages/sdk/src/features/peers/machine/space/rivals.ts',
    find: 'else if (areDifferent(ours, their)) {',
    put: 'else if (false) {',
    faults: { mesh: { ...HONEST, meetEveryMs: 1_000, aloneFromMs: 300, aloneEveryMs: 0, liars: 1, lies: ['rival'], isGathering: true } },
  },
  {
    name: 'nearby-newcomer-served',
    what: 'a replica sends data to a device for which it has only vouched',
    breaks: 'nothing leaves towards a replica without the right',
    file: 'packages/sdk/src/features/peers/machine/space/certificates.ts',
    find: " && certificate.vouched === undefined\n",
    put: '\n',
    faults: { mesh: { ...HONEST, hasNewcomer: true } },
  },
]);

export const MORNING_BUGS: readonly PlantedBug[] = inScene({ ...MORNING, faults: { ...MORNING.faults, money: SHARED_MONEY } }, [
  {
    name: 'signatures-unsaved',
    what: 'the signatures of commits are gone when the app is closed',
    breaks: 'peers sync after they were closed while online',
    file: 'packages/sdk/src/features/peers/machine/space/signed-commits.ts',
    find: 'saveLater(this.#open, [putRecord(key, record)]);',
    put: '',
  },
  {
    name: 'signatures-unasked',
    what: 'a device that has downloaded rows does not ask for the signatures of the last commits',
    breaks: 'peers sync after they were closed while online',
    file: 'packages/sdk/src/features/peers/machine/server-links.ts',
    find: "if (isNew) this.say(link, { kind: 'unsigned', space, ...lacking });",
    put: '',
  },
  {
    name: 'patterns-unsaved',
    what: 'a device that starts during an outage cannot prove its right to a new space',
    breaks: 'peers sync after they were closed while online',
    file: 'packages/sdk/src/features/peers/machine/own-patterns.ts',
    find: 'this.#patterns = record.patterns;',
    put: '',
  },
  {
    name: 'carried-given-back-at-once',
    what: 'the server gives a carried update back although its predecessor is a moment away',
    breaks: 'the server takes the valid updates that a peer brings',
    file: 'packages/server/src/space/shown/awaited-peers.ts',
    find: 'return spentMs < CARRIED_MS;',
    put: 'return false;',
  },
  {
    name: 'commits-withheld-silently',
    what: 'a peer does not send its commits, and names no reason',
    breaks: 'peers that do not exchange a space say why',
    file: 'packages/sdk/src/features/peers/machine/talk.ts',
    find: 'this.#isBehind = entries.length === 0;',
    put: 'return [];',
  },
]);

export const SNAPSHOT_BUGS: readonly PlantedBug[] = inScene({ ...SCENE, snapshots: 1 }, [
  {
    name: 'snapshot-counts-memory',
    what: 'the snapshot counts updates that a peer has only in memory',
    breaks: 'the snapshot counts only copies that are on disk',
    file: 'packages/sdk/src/features/peers/machine/markers.ts',
    find: 'else whenSaved(signed, saved);',
    put: 'else saved();',
  },
  {
    name: 'snapshot-waits-for-ever',
    what: 'a snapshot waits for a device that never answers',
    breaks: 'a snapshot ends, and only once',
    file: 'packages/sdk/src/features/peers/machine/snapshot/taking.ts',
    find: 'this.#endsAtMs = endsAtMs;',
    put: 'this.#endsAtMs = Infinity;',
    faults: { mesh: { ...HONEST, stallEveryMs: 500 } },
  },
  {
    name: 'shared-before-saved',
    what: 'a peer confirms an update before it has saved it',
    breaks: 'an update is shared only when a peer has it on disk',
    file: 'packages/sdk/src/features/peers/machine/talk.ts',
    find: 'const { whenSaved, hasDisk } = this.#parts;',
    put: 'const { hasDisk } = this.#parts; const whenSaved = (_: unknown, then: () => void): void => then();',
  },
]);
