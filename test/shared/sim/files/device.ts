/**
 * A device with the SDK's real code for files. Its user adds files, names them in rows and in a
 * text, moves rows, takes the names away again, and reads what others have added.
 */
import { createHmac } from 'node:crypto';
import { fileIdsIn, updateKey, type FileId } from '@oxbow/sdk/internal';
import { contentOf } from '@oxbow/sdk/text';
import { recordChunks } from '../../../../packages/sdk/src/features/files/drivers/record-chunks.js';
import type { FileMachine } from '../../../../packages/sdk/src/features/files/machine/file-machine.js';
import type { FileOutputs } from '../../../../packages/sdk/src/features/files/machine/outputs.js';
import { startFiles } from '../../../../packages/sdk/src/features/files/start-files.js';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { Violation } from '../checks/checkers.js';
import { appOf, TEXT, type app } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import { ProgramDisk } from '../clients/program-disk.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import type { Content, FileChecks } from './checks.js';
import { sha256 } from './disks.js';
import type { FileSwarm } from './draw.js';

export interface DeviceParts {
  readonly setting: Setting;
  readonly swarm: FileSwarm;
  readonly contents: readonly Content[];
  readonly checks: FileChecks;
  readonly http: (from: Process) => FileOutputs['http'];
}

/** So few rows name files that most files lose their last name soon. */
const ROWS = 4;

export class Device {
  readonly process: Process;
  readonly disk: ProgramDisk;
  readonly #parts: DeviceParts;
  readonly #random: Random;
  #host: ReplicaHost<typeof app> | undefined;
  #files: FileMachine | undefined;
  #spaces = new Map<string, SpaceReplica<typeof app>>();
  #wishes = 0;
  /** The files of the rows that it has moved since its start. */
  #moved: { readonly to: string; readonly id: FileId; readonly update: string }[] = [];
  readonly #notMoved = new Set<FileId>();

  constructor(name: string, parts: DeviceParts) {
    const { world, seeds, swarm: { programs } } = parts.setting;
    this.#parts = parts;
    this.#random = seeds.fork(name);
    this.process = new Process(world, name, 0);
    this.disk = new ProgramDisk(world, this.process, {
      random: this.#random.fork('disk'), faults: { ...programs.disk, broken: 0 },
    });
  }

  start(): void {
    const { setting: { world, network, addresses, swarm }, http } = this.#parts;
    const { process } = this;
    process.start();
    const ids = this.#random.fork(`ids-${world.now}`);
    const host = new ReplicaHost({
      app: appOf(swarm, 1), storage: this.disk, clock: process.clock, dev: true, fallbackToMemory: false,
      transports: [network.transport(process, addresses)],
      joinSpaces: this.#parts.swarm.shiftEveryMs > 0 ? joinSpaces : undefined,
      entropy: { id: () => ids.uuid(), seed: () => ids.uint32() },
      onReport: (error) => {
        if (error.code === 'invariant' || error.cause instanceof Violation) throw error;
        this.#trace(`reports ${error.code}`);
        if (error.code === 'file-not-moved') for (const id of fileIdsIn(error.message)) this.#notMoved.add(id);
      },
    });
    this.#host = host;
    host.start(process.bound((started) => {
      if (!started.ok) throw started.error;
      this.#files = startFiles(host, {
        store: recordChunks(host), http: http(process),
        sha256: (bytes, done) => process.clock.soon(() => done({ ok: true, value: sha256(bytes) })),
        hmac: (key, text, done) => process.clock.soon(() =>
          done({ ok: true, value: createHmac('sha256', key).update(text).digest() })),
      });
      this.#files.setBudget(Math.min(this.#parts.swarm.cacheBytes, 1e9));
      for (const space of swarm.spaces) {
        host.open(space, process.bound((opened) => {
          if (!opened.ok) throw opened.error;
          this.#spaces.set(space, opened.value);
        }));
      }
    }));
  }

  crash(): void {
    this.process.crash();
    this.disk.crash();
    this.#host = this.#files = undefined;
    this.#spaces = new Map();
    this.#moved = [];
    this.#parts.setting.network.cutWhere((client) => client === this.process.name, 'client crashed');
  }

  setOnline(isOnline: boolean): void {
    if (isOnline) this.#host?.goOnline();
    else this.#host?.goOffline();
    if (isOnline) this.#host?.hurry();
  }

  act(): void {
    const random = this.#random;
    if (this.#spaces.size === 0) return;
    const [space, replica] = random.pick([...this.#spaces]);
    const content = random.pick(this.#parts.contents);
    const row = `photo-${random.int(0, ROWS)}`;
    const named = replica.query((tx) => tx.booking.all().flatMap(({ title }) => fileIdsIn(title)));
    switch (random.pick(['add', 'add', 'add', 'name', 'unname', 'unname', 'read', 'read', 'keep'])) {
      case 'add':
        return this.#add(space, content, () => random.chance(0.85) && this.#name(space, replica, row, content));
      case 'name':
        return this.#name(space, replica, row, content);
      case 'unname':
        return void this.#mutate(replica, 'cancel', { id: row });
      case 'read':
        return named.length > 0 ? this.read(space, random.pick(named), 1_000, () => undefined) : undefined;
      default:
        return this.#files?.keep(spaceId(space), named.filter(() => random.chance(0.5)));
    }
  }

  /** Types an id in two edits, or spoils one by deleting a character. */
  type(): void {
    const random = this.#random;
    if (this.#spaces.size === 0) return;
    const [space, replica] = random.pick([...this.#spaces]);
    const edit = (op: object): void => void this.#mutate(replica, 'write', { text: TEXT, ops: [op] });
    const runs = replica.query((tx) => contentOf(tx.body, TEXT)) ?? [];
    if (runs.length > 0 && random.chance(0.6)) return edit({ id: random.pick(runs.slice(0, 4)).id, drop: 1 });
    const content = random.pick(this.#parts.contents);
    const type = (): void => {
      const [first, second] = [random.uuid().slice(-8), random.uuid().slice(-8)];
      const cut = random.int(1, content.id.length);
      edit({ id: `${first}/000`, add: content.id.slice(0, cut), after: null });
      edit({ id: `${second}/000`, add: content.id.slice(cut), after: `${first}/${(cut - 1).toString(36).padStart(3, '0')}` });
    };
    if (random.chance(0.5)) this.#add(space, content, type);
    else type();
  }

  shift(): void {
    if (this.#spaces.size < 2) return;
    const [from, replica] = this.#random.pick([...this.#spaces]);
    const to = this.#random.pick([...this.#spaces.keys()].filter((space) => space !== from));
    const row = `photo-${this.#random.int(0, ROWS)}`;
    const [id] = replica.query((tx) => fileIdsIn(tx.booking.get(row)?.title ?? ''));
    if (id === undefined) return;
    const update = this.#mutate(replica, 'shift', { id: row, to });
    if (!replica.query((tx) => tx.booking.has(row))) this.#moved.push({ to, id, update });
  }

  /** Call this when everything has settled. */
  checkMoves(): void {
    for (const { to, id, update } of this.#moved) {
      if (!this.mayWrite(to) || this.#notMoved.has(id) || !this.#parts.checks.isAwaited(to, id, update)) continue;
      throw new Violation('a file follows its row, or the device says so', `${id} is not in ${to} after ${update}`);
    }
  }

  #add(space: string, { id, bytes }: Content, then: () => void): void {
    const { clock } = this.process;
    this.#files?.add(spaceId(space), {
      size: bytes.length,
      read: (from, to, done) => clock.soon(() => done({ ok: true, value: bytes.slice(from, to) })),
    }, (added) => {
      this.#trace(`adds ${id.slice(0, 20)} to ${space}: ${added.ok ? 'done' : added.error.code}`);
      if (!added.ok) return;
      if (added.value !== id) throw new Violation('the bytes of a file are those of its id', added.value);
      then();
    });
  }

  #name(space: string, replica: SpaceReplica<typeof app>, row: string, content: Content): void {
    const { id } = content;
    // Without this, the booking is rejected, and only a conflict names the file.
    if (this.#random.chance(0.8)) this.#mutate(replica, 'cancel', { id: row });
    this.#mutate(replica, 'book', { id: row, room: row, hour: 0, title: `see ${id}.`, orElse: [] });
    // A file from before the deletion of its space waits for a committed row.
    if (!replica.isLoaded || replica.insides.state.deletedCsn > 0 || !this.has(space, content)) return;
    // A reader cannot send it.
    if (this.#host?.machine.spaces.get(spaceId(space))?.right.value === 'r') return;
    const isStored = this.#files?.state(spaceId(space), id).server === 'stored';
    if (isStored || this.#files?.health(spaceId(space))?.unsynced !== 0) return;
    throw new Violation('a file that an update names and the server lacks is unsent',
      `${this.process.name} counts no unsent file in ${space}, but has ${id}`);
  }

  #mutate(replica: SpaceReplica<typeof app>, name: string, args: object): string {
    const wish = `${this.process.name}-${++this.#wishes}`;
    return updateKey(replica.mutate(name, { ...args, wish }, this.process.clock.now()).id);
  }

  /** Reads all chunks. `done` gets the code of the error, if there is one. */
  read(space: string, id: FileId, timeoutMs: number, done: (code?: string) => void, chunk = 0): void {
    const { contents, checks } = this.#parts;
    if (contents.find((one) => one.id === id)?.pieces.has(chunk) !== true) return done();
    this.#files?.read({ space: spaceId(space), id, piece: chunk }, timeoutMs, (got) => {
      if (!got.ok) return done(got.error.code);
      checks.mustBeRight(this.process.name, id, chunk, got.value);
      this.read(space, id, timeoutMs, done, chunk + 1);
    });
  }

  has(space: string, { id, bytes }: Content): boolean {
    return this.#files?.state(spaceId(space), id).hereBytes === bytes.length;
  }

  /** What keeps the device from being settled. Undefined: nothing. */
  get unsettled(): string | undefined {
    const { setting } = this.#parts;
    const spaces = setting.swarm.spaces.filter((space) => this.mayWrite(space));
    const behind = spaces.find((space) => {
      const replica = this.#spaces.get(space);
      return replica?.pending().length !== 0 || replica.head.csn !== truthOf(setting, space).entries.length;
    });
    if (behind !== undefined) return `${this.process.name} is behind in ${behind}`;
    const isSent = spaces.every((space) => this.#files?.health(spaceId(space))?.unsynced === 0);
    return isSent ? undefined : `${this.process.name} has unsent files`;
  }

  mayWrite(space: string): boolean {
    return this.#parts.setting.rights.of(this.process.name, space) === 'all';
  }

  #trace(what: string): void {
    this.#parts.setting.world.trace(`${this.process.name} ${what}`);
  }
}
