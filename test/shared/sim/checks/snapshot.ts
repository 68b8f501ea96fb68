/**
 * Checks what peers say about their disks: in the notes of a snapshot, and in the confirmations
 * that make an update `shared`. The checks read the simulated disks, not the replicas' memory.
 */
import { byReplica, decodePeerMessage, updateKey, type ReplicaId } from '@oxbow/sdk/internal';
import type { PeerMachine } from '../../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import { takeSnapshot } from '../../../../packages/sdk/src/features/peers/machine/snapshot/taking.js';
import type { ExtendedHost } from '../../../../packages/sdk/src/host/host-config.js';
import type { PeerSnapshot } from '../../../../packages/sdk/src/entries/peers.js';
import { decodeNote } from '../../../../packages/sdk/src/protocol/wire/snapshot-note.js';
import { readSpace } from '../../../../packages/sdk/src/replica/disk/layout-reading.js';
import type { ReplicaMachine } from '../../../../packages/sdk/src/replica/machine.js';
import type { ProgramDisk } from '../clients/program-disk.js';
import type { Process } from '../world/world.js';
import { Violation } from './checkers.js';

const ON_DISK = 'the snapshot counts only copies that are on disk';
const SHARED = 'an update is shared only when a peer has it on disk';
const TIMEOUT_MS = 2_000;
// reason: it is used only if the space has no record, and then nothing is read.
const NOBODY = 'nobody' as ReplicaId;

export class SnapshotChecks {
  readonly #disks = new Map<string, ProgramDisk>();
  /** By program, space and author: the highest number that was ever seen on that disk. */
  readonly #seen = new Map<string, number>();

  uses(name: string, disk: ProgramDisk): void {
    this.#disks.set(name, disk);
  }

  /** Returns for each author the last update that a restart of the program would find. */
  #read(name: string, space: string): (replica: ReplicaId) => number {
    const disk = this.#disks.get(name);
    if (disk === undefined) throw new Error(`${name} has no disk`);
    const { stored } = readSpace(space, {
      meta: disk.records('meta', space), updates: disk.records('updates', space),
      entries: disk.records('entries', space), pages: disk.records('pages', space),
    }, { replica: NOBODY });
    const last = new Map<ReplicaId, number>();
    const ids = [...stored?.ledger ?? [], ...stored?.updates.map(({ update }) => update.id) ?? []];
    for (const { replica, seq } of ids) {
      const key = `${name} ${space} ${replica}`;
      last.set(replica, Math.max(seq, last.get(replica) ?? 0));
      this.#seen.set(key, Math.max(seq, this.#seen.get(key) ?? 0));
    }
    return (replica) => last.get(replica) ?? 0;
  }

  /** Whether another program than `name` has said that it has the update, and had it on disk. */
  #wasCopied(name: string, space: string, replica: ReplicaId, seq: number): boolean {
    return [...this.#disks.keys()].some((other) =>
      other !== name && (this.#seen.get(`${other} ${space} ${replica}`) ?? 0) >= seq);
  }

  /** Call it with each text that a program signs. */
  signs(name: string, signable: string): void {
    const [, space, text] = /^\["note","[^"]*","([^"]*)","[^"]*"\](.*)/.exec(signable) ?? [];
    if (space === undefined || text === undefined) return;
    const { isSaved, tentative } = decodeNote(text);
    if (!isSaved) return;
    const onDisk = this.#read(name, space);
    const lacking = tentative.find(({ replica, to }) => onDisk(replica) < to);
    if (lacking !== undefined) throw new Violation(ON_DISK, `${name} lacks ${lacking.replica}/${lacking.to} in ${space}`);
  }

  /** Call it with each frame that a program sends to a peer. */
  sends(name: string, frame: string): void {
    const message = frame.startsWith('{"kind":"taken"') ? decodePeerMessage(frame) : undefined;
    if (message?.kind !== 'taken') return;
    const onDisk = this.#read(name, message.space);
    const lacking = byReplica(message.vector).find(([replica, seq]) => onDisk(replica) < seq);
    if (lacking !== undefined) throw new Violation(SHARED, `${name} lacks ${lacking.join('/')} in ${message.space}`);
  }

  /** `input` gives the program a frame of a peer. */
  receives(name: string, machine: ReplicaMachine, input: () => void): void {
    const unshared = [...machine.spaces.values()].flatMap(({ space, replica }) =>
      replica.insides.state.layers.log.entries.flatMap((entry) => (entry.own && entry.stage !== 'shared' ? { space, entry } : [])));
    input();
    for (const { space, entry: { stage, update: { id } } } of unshared) {
      if (stage !== 'shared' || this.#wasCopied(name, space, id.replica, id.seq)) continue;
      throw new Violation(SHARED, `${updateKey(id)} of ${name} in ${space}`);
    }
  }

  /** The program takes a snapshot, which must end in time whatever happens to the links. */
  take(process: Process, host: ExtendedHost, peers: PeerMachine, trace: (text: string) => void): void {
    let ends = 0;
    takeSnapshot(peers, { timeoutMs: TIMEOUT_MS }, host.now(), (snapshot) => {
      ends += 1;
      const { devices, missing } = snapshot;
      trace(`${process.name} has a snapshot of ${devices.length}, ${missing.length} missing, ${devices[0].onlyCount} only here`);
      this.#checkOnly(process.name, snapshot);
    });
    process.clock.after(2 * TIMEOUT_MS, () => {
      if (ends !== 1) throw new Violation('a snapshot ends, and only once', `${ends} times at ${process.name}`);
    });
  }

  /** What the snapshot does not name as only here, another disk must have had. */
  #checkOnly(name: string, { devices: [here] }: PeerSnapshot): void {
    for (const [space, { tentative, only }] of Object.entries(here.spaces)) {
      for (const { replica, from, to } of tentative) {
        const copied = (only.find((range) => range.replica === replica)?.from ?? to + 1) - 1;
        if (copied < from || this.#wasCopied(name, space, replica, copied)) continue;
        throw new Violation(ON_DISK, `nobody but ${name} has saved ${replica}/${copied} in ${space}`);
      }
    }
  }
}
