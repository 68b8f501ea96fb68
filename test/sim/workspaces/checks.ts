/**
 * Checks each commit of a workspace against what docs/workspaces.md promises. The checks compare
 * the rows before and after a commit, and share no code with the mutations or the access rule.
 */
import type { CommitEntry } from '@oxbow/sdk/protocol';
import { homeSpace, type InvitationRow, type MemberRow } from '@oxbow/sdk/workspaces';
import { canonical, rowsAfter, Violation } from '../checks/checkers.js';
import { truthOf, type Setting } from '../setting.js';
import { CONTENT_SPACE, FOUNDER, INVITATION_MS, MEMBERS_SPACE, STAFF, type Role } from './app.js';

const BY_INVITATION = 'a stranger joins a workspace only by a valid invitation, which is then used up';
const BY_MANAGER = 'only a manager changes the members and invitations of a workspace';
const SERVER_CLOCK = "the server's clock decides when an invitation ends";

interface Roster {
  readonly roles: ReadonlyMap<string, Role>;
  readonly invitations: ReadonlyMap<string, InvitationRow<Role>>;
}

export class WorkspaceChecks {
  readonly counts = { 'joined a workspace': 0, 'changed in a workspace': 0, 'written in a workspace': 0 };
  readonly #setting: Setting;
  /** The event of the world in which each commit was chosen. */
  readonly #events = new Map<CommitEntry, number>();
  /** The users and invitations that they have tried to accept, each pair as one text. */
  readonly #tried = new Set<string>();

  constructor(setting: Setting) {
    this.#setting = setting;
  }

  tried(user: string, invitation: string): void {
    this.#tried.add(`${user} ${invitation}`);
  }

  roleOf(user: string): Role | undefined {
    return this.#rosterAt(Infinity).roles.get(user);
  }

  /** Call this for each commit. After a restore, the commits of the backup come again. */
  chosen(space: string, entry: CommitEntry): void {
    if ((space !== MEMBERS_SPACE && space !== CONTENT_SPACE) || this.#events.has(entry)) return;
    const { world } = this.#setting;
    const event = world.events;
    this.#events.set(entry, event);
    if (space === MEMBERS_SPACE) this.#checkChange(entry);
    // The slot may have further commits.
    else world.soon(() => this.#checkContent(entry, event));
  }

  /** Call this at the end of the run. */
  checkHomes(): void {
    for (const user of STAFF) {
      const { workspace = [] } = rowsAfter(truthOf(this.#setting, homeSpace(user)).entries);
      if ((workspace.length > 0) === (this.roleOf(user) !== undefined)) continue;
      throw new Violation('a home lists exactly the workspaces of its user', `${user} is ${this.roleOf(user)}`);
    }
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
    if (changed.length + created.length + deleted.length === 0) return;
    if (before.roles.size === 0) {
      if (author !== FOUNDER || changed.join() !== FOUNDER) fail(BY_INVITATION);
    } else if (!before.roles.has(author)) {
      const [used, ...others] = deleted;
      const hasLink = this.#tried.has(`${author} ${used?.id}`);
      const isOnlyChange = changed.join() === author && others.length + created.length === 0;
      if (used === undefined || !hasLink || !isOnlyChange || after.roles.get(author) !== used.role) return fail(BY_INVITATION);
      if (this.#hasExactDates && entry.at >= used.endsAt) fail(SERVER_CLOCK);
      this.counts['joined a workspace'] += 1;
    } else {
      if (before.roles.get(author) !== 'admin' || changed.includes(author)) fail(BY_MANAGER);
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
    const roles = Array.from({ length: entries.length - earlier + 1 }, (_, more) => this.#rosterAt(earlier + more).roles.get(user));
    this.counts['written in a workspace'] += 1;
    if (roles.includes('admin') || roles.includes('editor')) return;
    throw new Violation('an applied update had the right at its place', `commit ${csn} of ${user}, who is '${roles.join()}'`);
  }

  #rosterAt(csn: number): Roster {
    const { member = [], invitation = [] } = rowsAfter(truthOf(this.#setting, MEMBERS_SPACE).entries.slice(0, csn));
    return {
      // reason: rows of the tables of `defineWorkspaces`.
      roles: new Map(member.map(([, row]) => row as MemberRow<Role>).map(({ user, role }) => [user, role])),
      // reason: the same.
      invitations: new Map(invitation.map(([, row]) => row as InvitationRow<Role>).map((row) => [row.id, row])),
    };
  }
}
