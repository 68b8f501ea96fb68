/** This node's member of one group: its log, its server, and transfers of its state. */
import type { AppDefinition } from '@oxbow/sdk/model';
import { OxbowError, type SpaceId } from '@oxbow/sdk/protocol';
import type { NodeLinks } from '../../cluster/node-links.js';
import type { HostClock } from '../../drivers/process/host-clock.js';
import type { Logger } from '../../drivers/process/log.js';
import type { Meter } from '../../drivers/process/metrics.js';
import type { Verifier } from '../../drivers/tokens/auth.js';
import { GroupHost, type GroupHostParts } from '../../host/group-host.js';
import type { CommitLog, LogLeadership } from '../../log/commit-log.js';
import type { LogShare } from '../../log/log-share.js';
import { PaxosLog, type LogClock } from '../../log/paxos-log.js';
import type { NodeBudgets } from '../../group/budgets.js';
import type { NodeLimits } from '../../clients/limits.js';
import type { NodeOutputs } from '../../clients/outputs.js';
import type { MemberId } from '../../paxos/data/ballot.js';
import type { Configuration } from '../../paxos/data/configuration.js';
import type { PaxosLimits } from '../../paxos/data/limits.js';
import type { AsApp } from '../../space/actor.js';
import type { StateStore } from '../../space/state-store.js';
import type { TransferLimits } from '../../snapshots/limits.js';
import { TimedLog, type NodeTime } from '../../time/timed-log.js';
import { GroupChecks } from './group-checks.js';
import { groupLog } from './group-log.js';
import { groupMeter } from '../../host/partitions/group-meter.js';
import type { GroupPorts } from './group-ports.js';
import type { GroupPurging } from './group-purging.js';
import { groupHead, GroupTravel } from '../../cluster/group-frame.js';

/** What a node gives to all its groups. */
export interface GroupSurroundings {
  readonly app: AppDefinition;
  readonly share: LogShare;
  /** The state of a group. */
  readonly storeOf: (group: number) => StateStore;
  readonly links: Pick<NodeLinks, 'send'>;
  readonly verifier: Verifier;
  readonly clock: HostClock;
  readonly monotonicMs: () => number;
  /** Makes a `LogClock.hasSlept` for one group. */
  readonly sleepWatch: () => () => boolean;
  readonly random: () => number;
  /** A text that differs at every start of the node. */
  readonly incarnation: string;
  readonly logger: Logger;
  readonly meter?: Meter;
  readonly asApp?: AsApp;
  /** See `GroupHostParts.committed`. */
  readonly committed?: GroupHostParts['committed'];
  readonly dev: boolean;
  readonly limits: NodeLimits;
  /** For copies of a group's state. Default: `transferLimits`. */
  readonly transfer?: TransferLimits;
  /** See `NodeConfig.certifier`. */
  readonly certifier?: GroupHostParts['certifier'];
  /** Removes deleted data from the disk. Tests without real files need none. */
  readonly purging?: GroupPurging | undefined;
  /** Undefined: the entries of the log get no timestamps. */
  readonly time?: NodeTime | undefined;
  /**
   * See `CommitLog.unreadableBy`. Nodes announce what they can read to the cluster, not to a group.
   */
  readonly unreadableBy: (format: number) => readonly string[];
  /** Wraps the log of a group, so that a test sees what is chosen. Default: the log itself. */
  readonly watched?: ((group: number, log: CommitLog) => CommitLog) | undefined;
}

export interface LocalGroupParts {
  readonly group: number;
  readonly cluster: string;
  /**
   * The id under which this node joins the group. If its log has records of the group, it goes on
   * under the id in these records.
   */
  readonly self: MemberId;
  /** See `PartitionRow.first`. */
  readonly first: Configuration;
  readonly paxos: PaxosLimits;
  readonly after: LogClock['after'];
  /** Receives what the group's log reports. */
  readonly events: Logger;
  readonly ports: GroupPorts;
  readonly budgets: NodeBudgets;
  readonly hasSpace: (space: SpaceId) => boolean;
  /** See `NodeOutputs.sayToSpace`. */
  readonly sayToSpace: NodeOutputs['sayToSpace'];
}

export interface LocalGroupEvents {
  leads(leadership: LogLeadership): void;
  /** The group has other members than before. */
  configured(): void;
  /** This member was removed from the group. */
  removed(): void;
  /** This member has ended its rest. It sends or expects heartbeats again (`PaxosLog.rest`). */
  woke(): void;
  failed(error: OxbowError): void;
}

export class LocalGroup {
  readonly log: PaxosLog;
  readonly host: GroupHost;
  readonly travel: GroupTravel;
  readonly checks: GroupChecks;
  readonly #joining: MemberId;
  /** The last slot in the state on this disk. */
  appliedSlot = 0;
  /** True if the member was removed from the group. It does nothing more. */
  isRemoved = false;

  constructor(
    surroundings: GroupSurroundings, parts: LocalGroupParts, events: LocalGroupEvents,
  ) {
    const {
      app, share, storeOf, clock, monotonicMs, random, dev, limits, sleepWatch, incarnation,
      unreadableBy, verifier, certifier, links, meter, asApp, committed, purging,
      watched = (_, own) => own,
    } = surroundings;
    const { group, cluster, self, first, ports } = parts;
    const store = storeOf(group);
    const logger: Logger = {
      log: (level, event, fields) => surroundings.logger.log(level, event, { group, ...fields }),
    };
    /** Writes a small file that the node needs after a restart. */
    const noted = (write: () => void): void => {
      try {
        write();
      } catch (error) {
        if (!(error instanceof OxbowError)) throw error;
        events.failed(error);
      }
    };
    this.log = new PaxosLog({
      group, random,
      wal: share.view(group),
      limits: parts.paxos,
      clock: { monotonicMs, hasSlept: sleepWatch(), after: parts.after },
      form: (slot, joined) => joined({
        kind: 'joined', cluster, self,
        base: { slot: Math.max(slot, first.fromSlot - 1), configuration: first, epoch: undefined },
      }),
      members: ports.port(group, () => this.self),
      woke: () => events.woke(),
      log: (level, event, fields) => parts.events.log(level, event, fields),
    });
    const timed = new TimedLog({
      log: this.log, unreadableBy,
      time: surroundings.time,
      after: (delayMs, task) => clock.after(delayMs, task),
    });
    this.#joining = self;
    this.checks = new GroupChecks({
      group, store, logger,
      now: monotonicMs,
      send: (node, frame) => void links.send(node, 'bulk', groupHead(group), frame),
      diverged: (error) => events.failed(error),
    });
    this.host = new GroupHost({
      app, clock, dev, verifier, certifier, store, logger, committed,
      // Clients come through the front of a node. The front ends silent ones, and limits their
      // number.
      limits: { ...limits, silentMs: Infinity, linksMax: Infinity },
      log: watched(group, this.checks.watch(groupLog({
        log: timed,
        leads: (leadership) => events.leads(leadership),
        configured: () => events.configured(),
        removed: () => {
          this.isRemoved = true;
          events.removed();
        },
        applied: (slot) => {
          this.appliedSlot = Math.max(this.appliedSlot, slot);
          purging?.applied(group, this.appliedSlot);
        },
        replaced: (slot) => {
          const wasEmpty = this.appliedSlot === 0;
          this.appliedSlot = slot;
          noted(() => purging?.replaced(group, wasEmpty));
        },
        erasing: (slot) => noted(() => purging?.foreseen(group, slot)),
      }))),
      hasOthers: true,
      hasSpace: parts.hasSpace,
      sayToSpace: (to, message) => {
        // A group does not rest while its transactions are open. They repeat their messages.
        this.log.wake();
        parts.sayToSpace(to, message);
      },
      budgets: parts.budgets,
      ...(meter === undefined ? {} : { meter: groupMeter(meter) }),
      ...(asApp === undefined ? {} : { asApp }),
    }, {
      ready: () => undefined,
      stateNeeded: (from) => {
        noted(() => purging?.replacing(group));
        this.travel.fetch(from);
      },
      failed: (error) => events.failed(error),
    });
    this.travel = new GroupTravel({
      group, cluster, incarnation, store, logger, timed,
      log: this.log,
      now: monotonicMs,
      ...(surroundings.transfer && { limits: surroundings.transfer }),
      send: (node, ...bytes) => links.send(node, 'bulk', ...bytes),
      damaged: (error) => events.failed(error),
    });
  }

  /** This node's id in the group. */
  get self(): MemberId {
    return this.log.self ?? this.#joining;
  }

  /** Takes a frame of another member from a bulk link. */
  frame(node: string, frame: Uint8Array): void {
    if (!this.checks.frame(node, frame)) this.travel.frame(node, frame);
  }

  /** Call this at least once a second. */
  tick(): void {
    this.travel.tick();
    this.checks.tick();
  }

  /** Finishes the work in flight, and lets another member lead. */
  stop(done: () => void): void {
    this.checks.stop();
    this.travel.stop();
    this.host.stop(done);
  }
}
