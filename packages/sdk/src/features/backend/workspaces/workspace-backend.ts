/** The steps that `maintainWorkspaces` and `eraseUser` have in common. Each can be repeated. */
import { INSIDES } from '../../../api/insides.js';
import type { Replica } from '../../../api/replica.js';
import type { AppDefinition } from '../../../model/index.js';
import type { App } from '../../../model/define/inference.js';
import { OxbowError } from '../../../protocol/index.js';
import type { defineWorkspaces } from '../../workspaces/machine/definition.js';
import { homeBatches } from '../../workspaces/machine/homes.js';
import { homeSpace, workspaceSpace } from '../../workspaces/machine/spaces.js';
import type { MemberRow, WorkspaceRow, WorkspaceTables } from '../../workspaces/machine/tables.js';
import { deleteSpace, mustBeAccess, type ServerAccess } from '../erasing/erase.js';
import { FEEDS } from '../feed/delivery.js';

type RefreshHomes = ReturnType<typeof defineWorkspaces>['mutations']['refreshHomes'];
/** The part of the app that this code uses. */
export type WorkspacesApp =
  App<WorkspaceTables, { refreshHomes: NonNullable<ReturnType<RefreshHomes>['args']> }>;

/** The backend calls `refreshHomes` here, so it never loads the homes. Feeds skip this space. */
const REPAIRS = `${FEEDS}workspaces/repairs`;

interface Roster {
  readonly workspace: WorkspaceRow | undefined;
  readonly members: readonly MemberRow<string>[];
}

export class WorkspaceBackend {
  readonly replica: Replica<WorkspacesApp>;
  readonly #server: ServerAccess;

  /** Errors: `bad-argument`. */
  static of<A extends AppDefinition>(replica: Replica<A>, server: ServerAccess): WorkspaceBackend {
    mustBeAccess(server);
    if (replica?.[INSIDES]?.app.definitions.has('refreshHomes') !== true) {
      throw new OxbowError('bad-argument', 'Expected a replica of an app with the tables and mutations of `defineWorkspaces`.');
    }
    // reason: the check above has found the mutations, which need the tables.
    return new WorkspaceBackend(replica as unknown as Replica<WorkspacesApp>, server);
  }

  private constructor(replica: Replica<WorkspacesApp>, server: ServerAccess) {
    this.replica = replica;
    this.#server = server;
  }

  /** Reads the newest rows of the members' space. */
  read(id: string): Promise<Roster> {
    const space = workspaceSpace(id);
    return this.replica.read([space], (tx) =>
      ({ workspace: tx.in(space).workspace.get(id), members: tx.in(space).member.all() }));
  }

  /** Makes these homes list the workspace if their users are members, and only then. */
  async refreshHomes(workspace: string, allHomes: readonly string[]): Promise<void> {
    const { signal } = this.#server;
    const repairs = await this.replica.open(REPAIRS, { wait: false });
    const refresh = (homes: string[]) =>
      repairs.mutate.refreshHomes({ workspace, homes }).until('decided', { signal });
    try {
      for (const homes of homeBatches([...new Set(allHomes)])) {
        let outcome = await refresh(homes);
        // One of the spaces was erased just now. The next update counts as newer than that, unless
        // this replica still has the old rows, which only a read of that space replaces.
        if (outcome.kind === 'rejected' && outcome.code === 'space-deleted') {
          const spaces = [workspaceSpace(workspace), ...homes];
          await this.replica.read(spaces, () => undefined, { signal });
          outcome = await refresh(homes);
        }
        if (outcome.kind !== 'rejected') continue;
        throw new OxbowError(outcome.code, `The server has refused to update the homes of the workspace '${workspace}': ${outcome.code}.`);
      }
    } finally {
      for (const conflict of repairs.conflicts) conflict.dismiss();
      repairs.close();
    }
  }

  /** The members' space goes last, because its rows say that this work is still to be done. */
  async eraseWorkspace(id: string, members: readonly MemberRow<string>[]): Promise<void> {
    await this.refreshHomes(id, members.map(({ user }) => homeSpace(user)));
    let after: string | undefined;
    do {
      const page = await this.replica.spaces(workspaceSpace(id, '*'), { after });
      for (const space of page.names) await deleteSpace(this.#server, space);
      after = page.next;
    } while (after !== undefined);
    await deleteSpace(this.#server, workspaceSpace(id));
  }
}
