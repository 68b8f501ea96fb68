/**
 * What the primary does with the members: it invites, admits and removes them. Each change is an
 * update of the primary's own replica in `.group`, and takes effect when it is committed. So an
 * invitation is used on disk before its device gets anything.
 */
import type { Clock } from '../../drivers/clock.js';
import type { Done } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { caught } from '../../host/stored-profile.js';
import { OxbowError, type SpaceId, type Value } from '../../protocol/index.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import type { Enter } from './machine/frames.js';
import type { Door, TunnelEnd } from './machine/group-link.js';
import { idOf, isUser, type Permit } from './machine/invitation.js';
import type { GroupRecord } from './machine/record.js';
import { deviceOf } from './machine/secrets.js';
import type { PrimaryServer, SpaceRights } from './primary-code.js';
import type { RunningPrimary } from './primary-role.js';
import { GROUP_SPACE, memberWith, rosterError, whyUnusable, type Roster } from './roster.js';

/** The options of `group.invite`. */
export interface InviteOptions {
  /** The user of the new device. Name an existing member to give them another device. */
  readonly user: string;
  /** The user's rights from then on, as in a token: `{ '*': 'rw' }`. */
  readonly spaces: SpaceRights;
  /** How long the invitation can be used. Default: 15 minutes. */
  readonly validMs?: number | undefined;
}

export interface AdmissionParts {
  readonly clock: Clock;
  readonly running: RunningPrimary;
  readonly record: GroupRecord;
  readonly space: () => SpaceReplica;
  readonly roster: () => Roster;
  readonly trouble: () => OxbowError | undefined;
  readonly obstacle: () => OxbowError | undefined;
}

export class Admission implements Door {
  readonly #parts: AdmissionParts;
  /** Fails the calls that wait for a commit. */
  readonly #waiting = new Set<(error: OxbowError) => void>();
  /** Spaces for which `listSpaces` has made an update. */
  readonly #listed = new Set<SpaceId>();

  constructor(parts: AdmissionParts) {
    this.#parts = parts;
  }

  get history(): string {
    return this.#parts.running.history;
  }

  get trouble(): OxbowError | undefined {
    return this.#parts.trouble();
  }

  get obstacle(): OxbowError | undefined {
    return this.#parts.obstacle();
  }

  sign(text: string): string {
    return this.#parts.running.sign(text);
  }

  accept(client: TunnelEnd): TunnelEnd {
    return connectTo(this.#parts.running.server, client);
  }

  rightsOf(device: string): string | undefined {
    const member = memberWith(this.#parts.roster(), device);
    return member && JSON.stringify([member.user, member.spaces]);
  }

  admit(
    { user, secret, invitation }: Enter, done: (refusal: OxbowError | undefined) => void,
  ): void {
    if (invitation === undefined) return done(undefined);
    const id = idOf({ key: this.#parts.record.key, user, secret: invitation });
    const device = deviceOf(secret);
    // A device that has missed the answer asks again.
    const end = (refusal: OxbowError | undefined): void =>
      done(this.usedBy(id) === device ? undefined : refusal);
    // The mutation checks this, too. But a stranger must not cause a write.
    const refusal = this.refusalOf(id);
    if (refusal !== undefined) return end(refusal);
    this.#commit('oxbowJoin', { id, device, now: this.#parts.clock.now() }, (joined) =>
      end(joined.ok ? undefined : joined.error));
  }

  /** Why no device can join with this permit. */
  refusalOf(permit: string): OxbowError | undefined {
    const invitation = this.#parts.roster().invitations.find(({ id }) => id === permit);
    const isFormer = invitation?.history !== this.history;
    const code = whyUnusable(invitation, isFormer ? Infinity : this.#parts.clock.now());
    return code === undefined ? undefined : rosterError(code);
  }

  /** The device that has joined with this permit. */
  usedBy(permit: string): string | undefined {
    return this.#parts.roster().invitations.find(({ id }) => id === permit)?.usedBy ?? undefined;
  }

  /** Makes this device a member, unless it is one. */
  enrol(done: Done<void>): void {
    const { user, secret } = this.#parts.record;
    const device = deviceOf(secret);
    if (this.rightsOf(device) !== undefined) done(succeeded(undefined));
    else this.#commit('oxbowEnrol', { user, device, now: this.#parts.clock.now() }, done);
  }

  /** `secret`: 32 hex digits. Errors: `bad-argument`, and those of `remove`. */
  invite(options: InviteOptions, secret: string, done: Done<Permit>): void {
    const { user, spaces, validMs = VALID_MS } = options;
    if (!isUser(user) || !areRights(spaces) || !(Number.isSafeInteger(validMs) && validMs > 0)) {
      return done(failed(new OxbowError('bad-argument', `Write invite({ user: 'bob', spaces: { '*': 'rw' } }), with at most ${PATTERNS_MAX} rights, and a whole number above 0 as validMs. The right 'all' must not include '${GROUP_SPACE}'.`)));
    }
    const permit = { key: this.#parts.record.key, user, secret };
    const { history } = this;
    this.#commit('oxbowInvite', { id: idOf(permit), user, spaces, validMs, history }, (invited) =>
      done(invited.ok ? succeeded(permit) : invited));
  }

  /** Errors: `bad-argument`, `group-not-primary`, `primary-full`. */
  remove(user: string, done: Done<void>): void {
    const { members, invitations } = this.#parts.roster();
    const isKnown = [...members, ...invitations].some((one) => one.user === user);
    if (isKnown && user !== this.#parts.record.user) this.#commit('oxbowRemove', { user }, done);
    else done(failed(new OxbowError('bad-argument', `Cannot remove '${user}'. Name a member other than the primary's own user.`)));
  }

  /** Adds the new spaces of the server to the roster. With `done`, waits until all are there. */
  listSpaces(done?: Done<void>): void {
    const onTheirWay = done ? [] : this.#listed;
    const known = new Set([GROUP_SPACE, ...this.#parts.roster().spaces, ...onTheirWay]);
    const spaces = this.#parts.running.spaces().filter((space) => !known.has(space));
    if (spaces.length === 0) return done?.(succeeded(undefined));
    for (const space of spaces) this.#listed.add(space);
    // The replica may be in the middle of a turn. If the update is lost, the next start repeats it.
    this.#parts.clock.soon(() => this.#commit('oxbowList', { spaces }, (listed) => done?.(listed)));
  }

  /** The server cannot commit. The updates stay in the replica, and may take effect later. */
  giveUp(error: OxbowError): void {
    for (const fail of [...this.#waiting]) fail(error);
  }

  #commit(name: string, args: Value, done: Done<void>): void {
    const made = caught(() => this.#parts.space().mutate(name, args, this.#parts.clock.now()));
    if (!made.ok) return done(made);
    const receipt = made.value;
    const end = (error?: OxbowError): void => {
      stop();
      this.#waiting.delete(end);
      done(error === undefined ? succeeded(undefined) : failed(error));
    };
    const stop = receipt.onChange(() => {
      const { stage, outcome, id } = receipt;
      if (stage !== 'committed') return;
      this.#parts.space().accept(id);
      end(outcome.kind === 'rejected' ? rosterError(outcome.code) : undefined);
    });
    this.#waiting.add(end);
  }
}

/** Connects a client, and returns the server's end. */
export function connectTo(server: PrimaryServer, client: TunnelEnd): TunnelEnd {
  let isClosed = false;
  const close = (code: string): void => {
    if (isClosed) return;
    isClosed = true;
    events.closed(code);
  };
  const events = server.accept({
    send: (frame) => client.send(frame), close: () => client.close(),
  });
  return { send: (frame) => events.received(frame), close: () => close('client-closed') };
}

const VALID_MS = 15 * 60_000;
const PATTERNS_MAX = 64;
const RIGHTS: readonly unknown[] = ['r', 'w', 'rw', 'ask', 'all'];

/** With the right `all` to `.group`, a member could change the members. */
function areRights(spaces: unknown): spaces is SpaceRights {
  if (typeof spaces !== 'object' || spaces === null || Array.isArray(spaces)) return false;
  const entries: [string, unknown][] = Object.entries(spaces);
  const hasGroup = (pattern: string): boolean => (pattern.endsWith('*')
    ? GROUP_SPACE.startsWith(pattern.slice(0, -1)) : pattern === GROUP_SPACE);
  return entries.length <= PATTERNS_MAX && entries.every(([pattern, right]) =>
    RIGHTS.includes(right) && !(right === 'all' && hasGroup(pattern)));
}
