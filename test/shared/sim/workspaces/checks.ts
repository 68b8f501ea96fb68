/**
 * Checks each commit of a workspace against what docs/features/workspaces.md promises. The checks
 * compare the rows before and after a commit, and share no code with the mutations or the access
 * rule.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import { homeSpace, type InvitationRow, type MemberRow, type WorkspaceRow } from '@oxbow/sdk/workspaces';
import { canonical, rowsAfter, Violation } from '../checks/checkers.js';
import { isRepeatOf } from '../checks/repeats.js';
import { truthOf, type Setting } from '../setting.js';
import { CONTENT_SPACE, FOUNDER, INVITATION_MS, MEMBERS_SPACE, STAFF, type Role } from './app.js';

const BY_INVITATION = 'a stranger joins a workspace only by a valid invitation, which is then used up';
const BY_MANAGER = 'only a manager changes the members and invitations of a workspace';
const SERVER_CLOCK = "the server's clock decides when an invitation ends";
const ONCE = 'a restore revives no invitation that was used';
const NO_STRANGER = "an app's mutation reaches no home or workspace of a stranger";
const WORK_FIRST = 'what a member wrote before giving up access is committed first';

/** A call of a mutation. Its author, name and time tell its commit, even under a new id. */
interface Call {
  readonly name: string;
  readonly at: number;
}

interface Roster {
  readonly workspace: WorkspaceRow | undefined;
  readonly roles: ReadonlyMap<string, Role>;
  readonly invitations: ReadonlyMap<string, InvitationRow<Role>>;
}

export class WorkspaceChecks {
  readonly counts = { 'joined a workspace': 0, 'changed in a workspace': 0, 'written in a workspace': 0, 'written before leaving': 0 };
  readonly #setting: Setting;
  /** The event of the world in which each commit was chosen. */
  readonly #events = new Map<CommitEntry, number>();
  /** The users and invitations that they have tried to accept, each pair as one text. */
  readonly #tried = new Set<string>();
  /** The invitations that were used in any history, each with the history that has made it. */
  readonly #used = new Set<string>();
  /** For each call that gives up access: the members' last commit, and the pending work. */
  readonly #departures = new Map<string, { readonly csn: number; readonly earlier: readonly Call[] }>();

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  tried(user: string, invitation: string): void {
    this.#tried.add(`${user} ${invitation}`);
  }

  departs(user: string, { name, at }: Call, earlier: readonly Call[]): void {
    this.#departures.set(`${user} ${name} ${at}`, { csn: truthOf(this.#setting, MEMBERS_SPACE).entries.length, earlier });
  }

  roleOf(user: string): Role | undefined {
    return this.#roleAt(Infinity, user);
  }

  /** Call this for each commit. After a restore, the commits of the backup come again. */
  chosen(space: string, entry: CommitEntry): void {
    this.#checkDeparture(space, entry);
    this.#checkMemo(space, entry);
    if ((space !== MEMBERS_SPACE && space !== CONTENT_SPACE) || this.#events.has(entry)) return;
    const { world } = this.#setting;
    const event = world.events;
    this.#events.set(entry, event);
    if (space === MEMBERS_SPACE) return this.#checkChange(entry);
    if (isRepeatOf(truthOf(this.#setting, space).entries, entry)) return;
    // The slot may have further commits.
    world.soon(() => this.#checkContent(entry, event));
  }

  /** Call this at the end of the run. */
  checkHomes(): void {
    // It takes a backend to remove a deleted workspace from the homes, and this world has none.
    if (this.#rosterAt(Infinity).workspace?.isDeleted) return;
    for (const user of STAFF) {
      const { workspace = [] } = rowsAfter(truthOf(this.#setting, homeSpace(user)).entries);
      if ((workspace.length > 0) === (this.roleOf(user) !== undefined)) continue;
      throw new Violation('a home lists exactly the workspaces of its user', `${user} is ${this.roleOf(user)}`);
    }
  }

  #checkDeparture(space: string, { user, body, csn, parts }: CommitEntry): void {
    const departure = this.#departures.get(`${user} ${body?.name} ${body?.at}`);
    const elsewhere: Readonly<Record<string, number>> = parts ?? {};
    const endCsn = space === MEMBERS_SPACE ? csn : elsewhere[MEMBERS_SPACE];
    if (departure === undefined || endCsn === undefined || user === null) return;
    // A restore may have lost the work, and a manager may have taken the right to it away.
    const { entries, formers } = truthOf(this.#setting, CONTENT_SPACE);
    const roles = Array.from({ length: endCsn - departure.csn }, (_, more) => this.#roleAt(departure.csn + more, user));
    if (formers.length > 0 || !roles.every((role) => role === 'admin' || role === 'editor')) return;
    for (const { name, at } of departure.earlier) {
      this.counts['written before leaving'] += 1;
      if (entries.some((entry) => entry.user === user && entry.body?.at === at)) continue;
      throw new Violation(WORK_FIRST, `${body?.name} of ${user} has overtaken ${name} at ${at}`);
    }
  }

  /** Nobody leaves a memo in their own home. */
  #checkMemo(space: string, { csn, of, effects }: CommitEntry): void {
    const author = STAFF.find((user) => homeSpace(user) === of?.space);
    if (author === undefined || !effects.some(({ table }) => table === 'memo')) return;
    if (space === MEMBERS_SPACE && this.#roleAt(csn - 1, author) !== undefined) return;
    throw new Violation(NO_STRANGER, `commit ${csn} of '${space}' has a memo of ${author}`);
  }

  #checkChange(entry: CommitEntry): void {
    const [before, after] = [this.#rosterAt(entry.csn - 1), this.#rosterAt(entry.csn)];
    const author = STAFF.find((user) => homeSpace(user) === entry.of?.space) ?? entry.user ?? '';
    const fail = (promise: string): never => {
      throw new Violation(promise, `commit ${entry.csn} of ${author} writes ${canonical(entry.effects)}`);
    };
    const changed = STAFF.filter((user) => before.roles.get(user) !== after.roles.get(user));
    const created = [...after.invitations.values()].filter(({ id }) => !before.invitations.has(id));
    const deleted = [...before.invitations.values()].filter(({ id }) => !after.invitations.has(id));
    const isWorkspaceChanged = before.workspace !== undefined && canonical(before.workspace) !== canonical(after.workspace);
    const changes = changed.length + created.length + deleted.length;
    if (before.workspace?.isDeleted && (isWorkspaceChanged || changes > 0)) fail('a deleted workspace does not change');
    if (isWorkspaceChanged && before.roles.get(author) !== 'admin') fail('only a manager renames or deletes a workspace');
    if (changes === 0) return;
    if (before.roles.size === 0) {
      if (author !== FOUNDER || changed.join() !== FOUNDER) fail(BY_INVITATION);
    } else if (!before.roles.has(author)) {
      const [used, ...others] = deleted;
      const hasLink = this.#tried.has(`${author} ${used?.id}`);
      const isOnlyChange = changed.join() === author && others.length + created.length === 0;
      if (used === undefined || !hasLink || !isOnlyChange || after.roles.get(author) !== used.role) return fail(BY_INVITATION);
      if (this.#hasExactDates && entry.at >= used.endsAt) fail(SERVER_CLOCK);
      if (this.#used.has(`${used.id} ${used.history}`)) fail(ONCE);
      this.#used.add(`${used.id} ${used.history}`);
      this.counts['joined a workspace'] += 1;
    } else {
      const onlyLeaves = changed.join() === author && !after.roles.has(author) && created.length === 0 &&
        deleted.every(({ by }) => by === author);
      if (before.roles.get(author) !== 'admin' && !onlyLeaves) fail(BY_MANAGER);
      if (changed.includes(author) && changed.length > 1) fail(BY_MANAGER);
      if (changed.some((user) => !before.roles.has(user))) fail(BY_INVITATION);
      this.counts['changed in a workspace'] += changed.length;
    }
    if (this.#hasExactDates && created.some(({ endsAt }) => Math.abs(endsAt - entry.at - INVITATION_MS) > 1)) fail(SERVER_CLOCK);
    if (![...after.roles.values()].includes('admin')) fail('a workspace keeps a manager');
    if ([...after.invitations.values()].some(({ by }) => after.roles.get(by ?? '') !== 'admin')) {
      fail('the invitations of a manager end with that role');
    }
  }

  /** True if the date of a commit is what the server's clock said when it ran the update. */
  get #hasExactDates(): boolean {
    const { count, wallJumpEveryMs, hasClocks } = this.#setting.swarm.servers;
    return count === 1 && wallJumpEveryMs === 0 && !hasClocks;
  }

  /** A slot does not say in which order the commits of different spaces were made. */
  #checkContent({ user, csn, outcome }: CommitEntry, event: number): void {
    if (user === null || outcome.kind === 'rejected') return;
    const { entries } = truthOf(this.#setting, MEMBERS_SPACE);
    const earlier = entries.filter((entry) => this.#events.get(entry) !== event).length;
    const roles = Array.from({ length: entries.length - earlier + 1 }, (_, more) => this.#roleAt(earlier + more, user));
    this.counts['written in a workspace'] += 1;
    if (roles.includes('admin') || roles.includes('editor')) return;
    throw new Violation('an applied update had the right at its place', `commit ${csn} of ${user}, who is '${roles.join()}'`);
  }

  /** The members of a deleted workspace have no role any more. */
  #roleAt(csn: number, user: string): Role | undefined {
    const { workspace, roles } = this.#rosterAt(csn);
    return workspace?.isDeleted ? undefined : roles.get(user);
  }

  #rosterAt(csn: number): Roster {
    const { workspace = [], member = [], invitation = [] } = rowsAfter(truthOf(this.#setting, MEMBERS_SPACE).entries.slice(0, csn));
    return {
      // reason: rows of the tables of `defineWorkspaces`.
      workspace: workspace[0]?.[1] as WorkspaceRow | undefined,
      // reason: the same.
      roles: new Map(member.map(([, row]) => row as MemberRow<Role>).map(({ user, role }) => [user, role])),
      // reason: the same.
      invitations: new Map(invitation.map(([, row]) => row as InvitationRow<Role>).map((row) => [row.id, row])),
    };
  }
}
