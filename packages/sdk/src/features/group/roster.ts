/**
 * The members of a group, their devices and the invitations. They are rows of the space `.group`,
 * which every member keeps. So each device can show them offline, and any replica has what a new
 * primary needs. Only the primary's own replica may write there, and only the server runs these
 * mutations, so no row is ever tentative.
 */
import {
  defineApp, reject, table, type AppDefinition, type ReadTx,
} from '../../model/index.js';
import { txClass } from '../../model/rows/tx.js';
import { clockErrorMs } from '../../protocol/data/limits.js';
import { OxbowError, type Revocations, type SpaceId } from '../../protocol/index.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { backendMutation } from '../backend/rows/backend-mutation.js';
import type { SpaceRights } from './primary-code.js';

// reason: a valid name of a space.
export const GROUP_SPACE = '.group' as SpaceId;

interface MemberRow {
  /** The user. */
  readonly id: string;
  /** Null: the user was removed. */
  readonly spaces: SpaceRights | null;
  /** Certificates from before this time no longer count. 0: the user was never removed. */
  readonly revokedAt: number;
  /** The newest list of revocations counts. So each change of `revokedAt` gets a later time. */
  readonly listedAt: number;
}

export interface InvitationRow {
  /** See `idOf`. */
  readonly id: string;
  readonly user: string;
  readonly spaces: SpaceRights;
  /** It ends with its history, because the commit that says who has used it may be lost. */
  readonly history: string;
  /** By the primary's clock. */
  readonly endsAt: number;
  /** The device that has joined with it. */
  readonly usedBy: string | null;
}

const tables = {
  oxbowMember: table<MemberRow>()({ key: 'id' }),
  oxbowDevice: table<{ readonly id: string; readonly user: string }>()({ key: 'id' }),
  oxbowInvitation: table<InvitationRow>()({ key: 'id' }),
  /** So the deputy knows what to open, and what it lacks. */
  oxbowSpace: table<{ readonly id: SpaceId }>()({ key: 'id' }),
};

const change = backendMutation<typeof tables>();

interface Entering {
  readonly device: string;
  /**
   * By the primary's clock, like the next certificates. The times of updates and commits never go
   * back, so they stay ahead after a wrong date.
   */
  readonly now: number;
}

/** The row of a user who is a member from `now` on. */
function admitted(
  members: readonly MemberRow[], user: string, spaces: SpaceRights, now: number,
): MemberRow {
  const known = members.find(({ id }) => id === user);
  if (known?.spaces !== null) return { id: user, revokedAt: 0, listedAt: 0, ...known, spaces };
  return { id: user, spaces, revokedAt: Math.trunc(now), listedAt: nextListedAt(members, now) };
}

const rosterApp = defineApp({
  name: 'group', version: 1, tables,
  mutations: {
    /** The primary's own device needs no invitation. */
    oxbowEnrol: change<Entering & { user: string }>((tx, { user, device, now }) => {
      const spaces = tx.oxbowMember.get(user)?.spaces ?? { '*': 'rw' };
      tx.oxbowMember.put(admitted(tx.oxbowMember.all(), user, spaces, now));
      tx.oxbowDevice.put({ id: device, user });
    }),
    /** The link of an invitation ends with the next one, and so does its permit. */
    oxbowInvite: change<Omit<InvitationRow, 'endsAt' | 'usedBy'> & { validMs: number }>(
      (tx, { validMs, ...invitation }, { serverNow }) => {
        for (const former of tx.oxbowInvitation.all()) {
          if (former.endsAt > 0) tx.oxbowInvitation.put({ ...former, endsAt: 0 });
        }
        tx.oxbowInvitation.put({ ...invitation, endsAt: serverNow + validMs, usedBy: null });
      }),
    oxbowJoin: change<Entering & { id: string }>((tx, { id, device, now }, { serverNow }) => {
      const invitation = tx.oxbowInvitation.get(id);
      const code = whyUnusable(invitation, serverNow);
      if (invitation === undefined || code !== undefined) return reject(code ?? UNKNOWN);
      const { user, spaces } = invitation;
      tx.oxbowInvitation.put({ ...invitation, usedBy: device });
      tx.oxbowMember.put(admitted(tx.oxbowMember.all(), user, spaces, now));
      tx.oxbowDevice.put({ id: device, user });
      return undefined;
    }),
    oxbowList: change<{ spaces: readonly SpaceId[] }>((tx, { spaces }) => {
      for (const id of spaces) tx.oxbowSpace.put({ id });
    }),
    oxbowRemove: change<{ user: string }>((tx, { user }, { serverNow }) => {
      // A certificate may be from a clock that was ahead of ours, such as a former primary's.
      const revokedAt = serverNow + clockErrorMs;
      const listedAt = nextListedAt(tx.oxbowMember.all(), serverNow);
      tx.oxbowMember.put({ id: user, spaces: null, revokedAt, listedAt });
      for (const device of tx.oxbowDevice.all()) {
        if (device.user === user) tx.oxbowDevice.delete(device.id);
      }
      for (const invitation of tx.oxbowInvitation.all()) {
        if (invitation.user === user) tx.oxbowInvitation.put({ ...invitation, endsAt: 0 });
      }
    }),
  },
});

/** The app with the tables and mutations of the group. Replica and primary both run this one. */
export function withRoster<A extends AppDefinition>(app: A): A {
  const shapes = new Map([...app.shapes, ...rosterApp.shapes]);
  const definitions = new Map([...app.definitions, ...rosterApp.definitions]);
  const Tx = txClass(shapes.values());
  return { ...app, shapes, definitions, Tx, backendsSpace: GROUP_SPACE };
}

/** A user of a group. */
export interface GroupMember {
  readonly user: string;
  readonly spaces: SpaceRights;
  /** The ids of the devices with which the user has joined. */
  readonly devices: readonly string[];
}

/** The committed rows of `.group` at one moment. */
export interface Roster {
  readonly members: readonly GroupMember[];
  readonly invitations: readonly InvitationRow[];
  readonly revocations: Revocations;
  /** All spaces but `.group`. The primary lists them only while it has a deputy. */
  readonly spaces: readonly SpaceId[];
}

export const NOBODY: Roster = {
  members: [], invitations: [], spaces: [], revocations: { madeAt: 0, revoked: [] },
};

export function readRoster(space: SpaceReplica): Roster {
  // reason: `withRoster` has given the app these tables.
  const typed = space as unknown as SpaceReplica<typeof rosterApp>;
  return typed.query((tx: ReadTx<typeof rosterApp>) => {
    const [members, devices] = [tx.oxbowMember.all(), tx.oxbowDevice.all()];
    const revoked = members.filter(({ revokedAt }) => revokedAt > 0)
      .map(({ id: user, revokedAt: before }) => ({ user, before }));
    return {
      members: members.flatMap(({ id: user, spaces }) => (spaces === null ? [] : {
        user, spaces, devices: devices.filter((one) => one.user === user).map(({ id }) => id),
      })),
      invitations: tx.oxbowInvitation.all(),
      spaces: tx.oxbowSpace.all().map(({ id }) => id),
      revocations: { madeAt: lastListedAt(members), revoked },
    };
  }, { view: 'committed' });
}

export const memberWith = ({ members }: Roster, device: string): GroupMember | undefined =>
  members.find(({ devices }) => devices.includes(device));

const lastListedAt = (members: readonly MemberRow[]): number =>
  members.reduce((last, { listedAt }) => Math.max(last, listedAt), 0);

const nextListedAt = (members: readonly MemberRow[], now: number): number =>
  Math.max(Math.trunc(now), lastListedAt(members)) + 1;

const UNKNOWN = 'invitation-invalid';

/** The code with which the primary refuses the invitation. Undefined: a device may use it. */
export function whyUnusable(
  invitation: InvitationRow | undefined, now: number,
): string | undefined {
  if (invitation === undefined) return UNKNOWN;
  if (invitation.usedBy !== null) return 'invitation-used';
  return now < invitation.endsAt ? undefined : 'invitation-ended';
}

/** The error for a code of `whyUnusable`, or for any other rejection of these mutations. */
export function rosterError(code: string): OxbowError {
  if (code === UNKNOWN) return new OxbowError('invitation-invalid', 'The primary does not know this invitation. Ask it for a new one.');
  if (code === 'invitation-used') return new OxbowError('invitation-used', 'A device has joined with this invitation already. Ask the primary for a new one.');
  if (code === 'invitation-ended') return new OxbowError('invitation-ended', 'This invitation is too old, or a newer one or another primary has replaced it. Ask the primary for a new one.');
  return new OxbowError('group-not-primary', `The members were not changed (${code}). Try again on the primary.`);
}
