/**
 * The device of somebody who founds, joins or manages the workspace, and writes in it. Its user
 * tries everything regardless of the role, and its clock is an hour off.
 */
import type { ReadTx } from '@oxbow/sdk/internal';
import { homeSpace } from '@oxbow/sdk/workspaces';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { invitationId } from '../../../../packages/sdk/src/features/workspaces/machine/spaces.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { Violation } from '../checks/checkers.js';
import { appOf, type app } from '../clients/app.js';
import { ProgramDisk } from '../clients/program-disk.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { CONTENT_SPACE, FOUNDER, MEMBERS_SPACE, NONCE, STAFF, WORKSPACE, type WorkspaceTables } from './app.js';
import type { WorkspaceChecks } from './checks.js';

const SKEW_MS = 3_600_000;
const DEPARTURES = ['leaveWorkspace', 'deleteWorkspace', 'stepDown'];
const GIVEN_ROLES = ['admin', 'admin', 'editor', 'viewer'] as const;

export interface StaffParts {
  readonly setting: Setting;
  readonly checks: WorkspaceChecks;
  /** The secrets of all links that anybody has made, the newest last. */
  readonly secrets: string[];
}

export class StaffDevice {
  readonly process: Process;
  readonly #parts: StaffParts;
  readonly #random: Random;
  readonly #departures: Random;
  readonly #trespasses: Random;
  readonly #disk: ProgramDisk;
  readonly #home: string;
  #host: ReplicaHost<typeof app> | undefined;
  #spaces = new Map<string, SpaceReplica<typeof app>>();

  constructor(name: string, parts: StaffParts) {
    const { world, seeds, swarm: { programs } } = parts.setting;
    this.#parts = parts;
    this.#random = seeds.fork(name);
    this.#departures = seeds.fork(`departures of ${name}`);
    this.#trespasses = seeds.fork(`trespasses of ${name}`);
    this.#home = homeSpace(name);
    this.process = new Process(world, name, this.#random.pick([-SKEW_MS, SKEW_MS]));
    this.#disk = new ProgramDisk(world, this.process, { random: this.#random.fork('disk'), faults: { ...programs.disk, broken: 0 } });
  }

  start(): void {
    const { world, network, addresses, swarm } = this.#parts.setting;
    const { process } = this;
    process.start();
    const ids = this.#random.fork(`ids-${world.now}`);
    const host = new ReplicaHost({
      app: appOf(swarm, 1), storage: this.#disk, clock: process.clock, dev: true, fallbackToMemory: false,
      transports: [network.transport(process, addresses)], user: process.name, joinSpaces,
      entropy: { id: () => ids.uuid(), seed: () => ids.uint32() },
      onReport: (error) => {
        if (error.code === 'invariant' || error.cause instanceof Violation) throw error;
        world.trace(`${process.name} reports ${error.code}`);
      },
    });
    this.#host = host;
    host.start(process.bound((started) => {
      if (!started.ok) throw started.error;
      for (const space of [this.#home, MEMBERS_SPACE, CONTENT_SPACE]) {
        host.open(space, process.bound((opened) => {
          if (!opened.ok) throw opened.error;
          this.#spaces.set(space, opened.value);
        }));
      }
    }));
  }

  crash(): void {
    this.process.crash();
    this.#disk.crash();
    this.#host = undefined;
    this.#spaces = new Map();
    this.#parts.setting.network.cutWhere((client) => client === this.process.name, 'client crashed');
  }

  setOnline(isOnline: boolean): void {
    if (!isOnline) return this.#host?.goOffline();
    this.#host?.goOnline();
    this.#host?.hurry();
  }

  act(): void {
    if (!this.#isOpen) return;
    const random = this.#random;
    const { name } = this.process;
    const { secrets } = this.#parts;
    if (this.#rowsIn(this.#home) === 0 || random.chance(0.05)) {
      if (name === FOUNDER && random.chance(0.7)) {
        return this.#mutate(this.#home, 'foundWorkspace', { nonce: NONCE, name: 'Studio', memberName: name });
      }
      return this.#accept();
    }
    const [user, role] = [random.pick(STAFF), random.pick(GIVEN_ROLES)];
    switch (random.pick(['invite', 'invite', 'invite', 'revoke', 'role', 'role', 'remove', 'write', 'write', 'write'] as const)) {
      case 'invite': {
        const secret = random.uuid();
        secrets.push(secret);
        return this.#mutate(MEMBERS_SPACE, 'createInvitation', { id: invitationId(secret), role });
      }
      case 'revoke':
        return this.#mutate(MEMBERS_SPACE, 'revokeInvitation', { id: invitationId(secrets.at(-1) ?? '') });
      case 'role':
        return this.#mutate(MEMBERS_SPACE, 'setRole', { user, role });
      case 'remove':
        return this.#mutate(MEMBERS_SPACE, 'removeMember', { user });
      case 'write':
        return this.#mutate(CONTENT_SPACE, 'pinAnyhow', { id: `p${random.uint32().toString(36)}`, booking: 'none' });
    }
  }

  /** Writes a last note. Then leaves, steps down, renames the workspace, or rarely deletes it. */
  depart(): void {
    if (!this.#isOpen || this.#rowsIn(this.#home) === 0) return;
    const random = this.#departures;
    const workspace = WORKSPACE;
    this.#mutate(CONTENT_SPACE, 'pinAnyhow', { id: `last${this.process.clock.now()}`, booking: 'none' });
    if (random.chance(0.04)) return this.#mutate(this.#home, 'deleteWorkspace', { workspace });
    switch (random.pick(['leave', 'step down', 'rename'] as const)) {
      case 'leave':
        return this.#mutate(this.#home, 'leaveWorkspace', { workspace });
      case 'step down':
        return this.#mutate(MEMBERS_SPACE, 'stepDown', { role: random.pick(['editor', 'viewer']) });
      case 'rename':
        this.#mutate(MEMBERS_SPACE, 'renameWorkspace', { name: `Studio ${random.uint32()}` });
        return this.#mutate(MEMBERS_SPACE, 'refreshHomes', { workspace, homes: STAFF.map(homeSpace) });
    }
  }

  /** Points a mutation of the app at what only the mutations of workspaces may change. */
  trespass(): void {
    if (!this.#isOpen) return;
    const random = this.#trespasses;
    if (random.chance(0.5)) return this.#mutate(MEMBERS_SPACE, 'promote', {});
    const others = STAFF.map(homeSpace).filter((home) => home !== this.#home);
    this.#mutate(this.#home, 'leaveMemo', { to: random.pick([...others, MEMBERS_SPACE]) });
  }

  /** Opens any link. It may be used, revoked, expired, or not committed yet. */
  #accept(): void {
    const { secrets, checks } = this.#parts;
    if (secrets.length === 0) return;
    const secret = this.#random.pick(this.#random.chance(0.6) ? secrets.slice(-2) : secrets);
    checks.tried(this.process.name, invitationId(secret));
    this.#mutate(this.#home, 'acceptInvitation', { workspace: WORKSPACE, secret, memberName: this.process.name });
  }

  #mutate(space: string, name: string, args: object): void {
    this.#parts.setting.world.trace(`${this.process.name} calls ${name} ${JSON.stringify(args)}`);
    const receipt = this.#spaces.get(space)?.mutate(name, args, this.process.clock.now());
    if (receipt === undefined || !DEPARTURES.includes(name)) return;
    this.#parts.checks.departs(this.process.name, receipt, this.#spaces.get(CONTENT_SPACE)?.pending() ?? []);
  }

  get #isOpen(): boolean {
    return this.#spaces.size === 3;
  }

  /** True if no update waits in a space in which the user may write. */
  get isSettled(): boolean {
    const role = this.#parts.checks.roleOf(this.process.name);
    const mayWrite = role === 'admin' || role === 'editor';
    return this.#isOpen && [...this.#spaces].every(([space, replica]) =>
      (space !== this.#home && !mayWrite) || replica.pending().length === 0);
  }

  /** What is wrong with the rows on this device, once nobody writes any more. */
  get fault(): Violation | undefined {
    const { setting, checks } = this.#parts;
    const isMember = checks.roleOf(this.process.name) !== undefined;
    for (const [space, replica] of this.#spaces) {
      if (isMember || space === this.#home) {
        const isWhole = replica.csn === truthOf(setting, space).entries.length && !replica.insides.state.isDropped;
        if (!isWhole) return new Violation('a member has all rows', this.state);
      } else if (this.#rowsIn(space, 'committed') > 0) {
        return new Violation('a former member has no rows', this.state);
      }
    }
    return undefined;
  }

  #rowsIn(space: string, view: 'tentative' | 'committed' = 'tentative'): number {
    return this.#spaces.get(space)?.query((ofApp: ReadTx<typeof app>) => {
      // reason: the app of this run has these tables, too.
      const { workspace, member, invitation } = ofApp as unknown as ReadTx<WorkspaceTables>;
      return [workspace, member, invitation, ofApp.pin].reduce((sum, table) => sum + table.all().length, 0);
    }, { view }) ?? 0;
  }

  get state(): string {
    const spaces = Array.from(this.#spaces, ([space, replica]) => `${space}: csn ${replica.csn}, ${replica.pending().length} pending`);
    return `${this.process.name} (${this.#parts.checks.roleOf(this.process.name)}) [${spaces.join('; ')}]`;
  }
}
