/**
 * Decides when the open spaces of a group are migrated to a new version of the app
 * (space/running/migrate.ts). A small space is done in the turn that opens it. Migrating a large
 * one in a single turn would stall all other customers, so it goes on in slices, and its clients
 * wait until the last one.
 */
import {
  failedRowsOf, failedVersion, keyValue, type KeyText, type OxbowError, type SpaceId,
} from '@oxbow/sdk/internal';
import type { Executed, SpaceActor } from '../../space/actor.js';
import type { AppCode } from '../../space/running/app-code.js';
import { isBehind } from '../../space/running/migrate.js';
import { uptimeMs, type GroupContext } from '../parts/config.js';
import { noteLeftToSchema, noteReleaseProblem } from '../parts/release-problems.js';
import { UNDER_WAY, type Prepared, type SpaceDirectory, type Unserved } from './space-directory.js';

/** See `Group`. */
export interface MigratingGroup {
  readonly code: AppCode;
  readonly spaces: SpaceDirectory;
  readonly isFull: boolean;
  isHeld(space: SpaceId): boolean;
  add(actor: SpaceActor, commits: readonly Executed[]): void;
}

/** An update needs several turns. So after each slice, turns have no slice for this part of one. */
const PAUSE_SHARE = 0.2;

export class Migrations {
  readonly #node: GroupContext;
  readonly #group: MigratingGroup;
  /** The spaces that need more slices, in the order of their turns, with their commits so far. */
  readonly #underWay = new Map<SpaceActor, number>();
  /** When the present slice ends, by `uptimeMs`. All spaces share it. */
  #sliceEndMs: number | undefined;
  #pauseEndMs = 0;

  constructor(node: GroupContext, group: MigratingGroup) {
    this.#node = node;
    this.#group = group;
  }

  /** Migrates as much of the space as this turn has time for. */
  prepare(actor: SpaceActor): Prepared {
    const prepared = this.#migrate(actor);
    if (prepared === undefined && !actor.isImporting && !actor.hasEndedImport) {
      this.#noteFailedRows(actor);
    }
    if (actor.isMigrationStopped) noteReleaseProblem(this.#node, 'migration-stopped', actor.space);
    return prepared;
  }

  #noteFailedRows({ space, rows }: SpaceActor): void {
    const failed = failedRowsOf(rows);
    const isAnyLeft = failed.some(([table, key]) =>
      failedVersion(failed, table, key, rows.row(table, key) ?? {}) !== undefined);
    if (isAnyLeft) noteReleaseProblem(this.#node, 'row-not-migrated', space);
  }

  #migrate(actor: SpaceActor): Prepared {
    const { space } = actor;
    if (!actor.needsMigration || this.#group.isHeld(space)) return undefined;
    if (actor.isMigrationStopped) return migrationStopped(space);
    const { outputs, turn, config } = this.#node;
    let commits = this.#underWay.get(actor) ?? 0;
    this.#underWay.delete(actor);
    // Trying failed rows again does not change the version, so it shuts no older node out.
    const isFirstStep = commits === 0 && isBehind(config.app, actor.rows);
    const older = isFirstStep ? config.olderApps?.() ?? [] : [];
    if (older.length > 0) return migrationWaits(space, older);

    if (!this.#isSliceOver()) {
      this.#sliceEndMs ??= uptimeMs(config) + config.limits.migrationMsPerTurn;
      const failed = (error: OxbowError, table: string, key: KeyText): void => {
        const { code, message: reason, cause } = error;
        outputs.log('error', 'row-not-migrated', { space, table, rowKey: keyValue(key), code, reason });
        this.#group.code.threw({ what: 'migration', space, name: table }, cause ?? error);
      };
      const made = actor.migrate(
        turn.now, failed, () => this.#isSliceOver(), (left) => noteLeftToSchema(this.#node, left));
      this.#group.add(actor, made);
      commits += made.length;
    }
    if (actor.isMigrationStopped) return migrationStopped(space);
    if (actor.needsMigration) {
      this.#underWay.set(actor, commits);
      return UNDER_WAY;
    }
    const { version } = config.app;
    if (commits > 0) outputs.log('info', 'space-migrated', { space, version, commits });
    return undefined;
  }

  #isSliceOver(): boolean {
    return this.#sliceEndMs !== undefined && uptimeMs(this.#node.config) >= this.#sliceEndMs;
  }

  step(): void {
    if (this.#underWay.size === 0 || this.#group.isFull) return;
    if (uptimeMs(this.#node.config) < this.#pauseEndMs) return;
    // Spaces that were opened in this turn must not take all the time of those that wait.
    this.#sliceEndMs = undefined;
    for (const actor of [...this.#underWay.keys()]) {
      if (this.#isSliceOver()) return;
      if (this.#group.spaces.actor(actor.space) === actor) this.#group.spaces.admit(actor.space);
      else this.#underWay.delete(actor);
    }
  }

  told(): void {
    if (this.#sliceEndMs === undefined) return;
    const { config } = this.#node;
    this.#sliceEndMs = undefined;
    // A pause that is under way is not made longer, or newly opened spaces could prevent all steps.
    if (uptimeMs(config) < this.#pauseEndMs) return;
    const pauseMs = Math.max(1, config.limits.migrationMsPerTurn * PAUSE_SHARE);
    this.#pauseEndMs = uptimeMs(config) + pauseMs;
  }

  forget(): void {
    this.#underWay.clear();
  }

  /** If the log is full, the turn in which it gets room comes by itself. */
  get dueMs(): number {
    if (this.#underWay.size === 0 || this.#group.isFull) return Infinity;
    const { turn, config } = this.#node;
    return turn.now + Math.max(1, Math.ceil(this.#pauseEndMs - uptimeMs(config)));
  }
}

const migrationWaits = (space: SpaceId, nodes: readonly string[]): Unserved => ({
  code: 'migration-waits',
  message: `'${space}' is migrated to the new version of the app when all servers have it. Still to be updated: ${nodes.join(', ')}.`,
});

const migrationStopped = (space: SpaceId): Unserved => ({
  code: 'migration-stopped',
  message: `The server had to stop a migration of '${space}' that does not end, or fails for too many rows. Its log names the table. Deploy a corrected app.`,
});
