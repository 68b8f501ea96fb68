/** The disk of one simulated server's partitions, and what the checks know of their groups. */
import type { Clock } from '../../../../packages/sdk/src/drivers/clock.js';
import type { Configuration } from '../../../../packages/server/src/paxos/data/configuration.js';
import type { PartitionParts } from '../../../../packages/server/src/engine/embedded/engine.js';
import type { GroupLog } from '../../../../packages/server/src/engine/engine.js';
import { movingInMemory } from '../../../../packages/server/src/drivers/testing/memory-moving.js';
import type { GroupStates } from '../../../../packages/server/src/resharding/group-states.js';
import { COPY_SLOT } from '../../../../packages/server/src/cluster/placement/partition-map.js';
import type { SlotChecks } from '../checks/slots.js';
import type { PartitionSwarm } from '../swarm.js';
import { recordedLog } from './recorded-log.js';
import type { SimStateStore } from './state-store.js';

/** What the simulation knows of the server's member of one group. */
export interface GroupMemberView {
  /** The id under which the server votes in the group. */
  id: string | undefined;
  configuration: Configuration | undefined;
  isLeading: boolean;
  chosenSlot: number;
  /** True if the state of the group is lost, and has not come back from another server yet. */
  isStateless: boolean;
}

export interface SimPartitionsParts {
  readonly node: string;
  readonly swarm: PartitionSwarm;
  readonly newStore: (group: number) => SimStateStore;
  /** The checks of the group's log, which all servers share. */
  readonly slotsOf: (group: number) => SlotChecks;
  /** The group has a new list of members, as this server has just heard. */
  readonly configured: (group: number, configuration: Configuration) => void;
  /** The server has begun to lead the group. */
  readonly leads: (group: number) => void;
}

/** How long it takes to delete the state of a group. */
const DROP_MS = 20;
/** How long it takes to read the state of a group, and to copy spaces out of it. */
const COPY_MS = 30;
/** How long it takes to write the file with the states of all groups anew. */
const PURGE_MS = 30;

export class SimPartitions {
  readonly members = new Map<number, GroupMemberView>();
  readonly stores = new Map<number, SimStateStore>();
  readonly #parts: SimPartitionsParts;

  constructor(parts: SimPartitionsParts) {
    this.#parts = parts;
  }

  /** Call this at each start of the server. */
  open(system: SimStateStore, clock: Clock): Omit<PartitionParts, 'share' | 'purgeNote'> {
    const { count, together } = this.#parts.swarm;
    return {
      count, together, moving: this.#movingFrom(system, clock),
      states: {
        store: (group) => this.#store(group),
        exportAll: () => Promise.reject(new Error('The simulation takes no backups of partitions.')),
        drop: (group, done) => clock.after(DROP_MS, () => {
          this.members.delete(group);
          this.stores.delete(group);
          done();
        }),
        bytes: () => 0,
        // Here, deleted data is gone from the start.
        purge: (done) => void clock.after(PURGE_MS, done),
        close: (done) => done(),
      },
    };
  }

  /** Wraps the log of a group, so that the checks get each event before its server does. */
  recorded(group: number, log: GroupLog): GroupLog {
    const { node, leads, slotsOf, configured } = this.#parts;
    const member = this.#member(group);
    const slots = slotsOf(group);
    return recordedLog(log, {
      onJoined: (_, { id }) => (member.id = id),
      onConfigured: (configuration) => {
        slots.configured(node, configuration);
        member.configuration = configuration;
        configured(group, configuration);
      },
      onChosen: (slot, payload, _tag, timestampUs) => {
        slots.chosen(node, slot, payload, timestampUs);
        member.isStateless = false;
        member.chosenSlot = slot;
      },
      onStateReplaced: (slot) => (member.chosenSlot = slot),
      onLeadership: ({ kind }) => {
        member.isLeading = kind === 'leading';
        if (member.isLeading) leads(group);
      },
    });
  }

  /** The real code walks through the records, but it does so at once. */
  #movingFrom(system: SimStateStore, clock: Clock): GroupStates {
    return movingInMemory({
      later: (task) => void clock.after(COPY_MS, task),
      diskOf: (group) => (group === 0 ? system : this.stores.get(group))?.disk,
      stored: () => this.stores.keys(),
      begin: (group, records, timestampUs) => {
        const store = this.#store(group);
        store.begin(records, COPY_SLOT);
        store.disk.timestampUs = timestampUs || undefined;
      },
    });
  }

  crash(): void {
    for (const store of this.stores.values()) store.crash();
    for (const member of this.members.values()) member.isLeading = false;
  }

  /**
   * The states of all groups are lost, but not the log. Call this only while the server is down.
   */
  loseStates(): void {
    this.stores.clear();
    for (const member of this.members.values()) member.isStateless = true;
  }

  /** The server has a new disk. */
  wipe(): void {
    this.stores.clear();
    this.members.clear();
  }

  #member(group: number): GroupMemberView {
    const known = this.members.get(group);
    if (known !== undefined) return known;
    const member = {
      id: undefined, configuration: undefined, isLeading: false, chosenSlot: 0, isStateless: false,
    };
    this.members.set(group, member);
    return member;
  }

  #store(group: number): SimStateStore {
    const store = this.stores.get(group) ?? this.#parts.newStore(group);
    this.stores.set(group, store);
    return store;
  }
}
