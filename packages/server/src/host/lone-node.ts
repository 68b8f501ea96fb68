/**
 * Changes the data of a single server while it is stopped, for the command line. For this, the
 * server's code runs for a moment without accepting connections. A deletion is written to the log
 * like any other change, so a crash leaves nothing half done.
 */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineApp, OxbowError } from '@oxbow/sdk/internal';
import type { CommandResult, SpaceCommand } from '../cluster/outputs.js';
import { lockData } from '../drivers/disk/data-lock.js';
import { memberNotes } from '../drivers/disk/member-note.js';
import { silentLogger } from '../drivers/process/log.js';
import { hasState } from '../store/lmdb/lmdb-environment.js';
import { endedCleanly } from '../store/lmdb/running-note.js';
import { partitionsIn } from '../store/lmdb/state-file.js';
import { nodeLimits } from '../clients/limits.js';
import { resolveCluster } from '../engine/embedded/cluster-options.js';
import type { EmbeddedEngine } from '../engine/embedded/engine.js';
import { datedClock } from '../engine/embedded/system/machine-time.js';
import { openParts } from '../engine/embedded/open.js';
import { Node } from './node.js';
import { SERVER_VERSION } from './version.js';

const POLL_MS = 20;

/**
 * Deletes a space or its history. Resolves when the deleted data is completely gone from the data
 * directory. Errors: `config-invalid` (the folder contains no data or partitions, or its server
 * belongs to a cluster with others), `data-in-use`, and those of `listen`.
 */
export async function eraseOffline(data: string, command: SpaceCommand): Promise<void> {
  if (!hasState(join(data, 'state'))) {
    throw new OxbowError('config-invalid', `There is no state in '${data}'.`);
  }
  if (existsSync(partitionsIn(data))) {
    throw new OxbowError('config-invalid', `Nothing was erased: the spaces in '${data}' are divided into partitions, ` +
      'which only a running server can change. Start it, and give --url in place of --data.');
  }
  await whileLocked(data, () => run(data, command));
}

/**
 * After a crash, and in a snapshot of a running server, the last commits may be only in the log.
 * This writes them to the state. It does nothing for a node that cannot run by itself.
 */
export async function applyLog(data: string): Promise<void> {
  const state = join(data, 'state');
  if (!hasState(state) || endedCleanly(state) || existsSync(partitionsIn(data))) return;
  const note = memberNotes(data).read();
  const members = note?.kind === 'member' ? note.group ?? note.first : undefined;
  if (members?.voters.length !== 1 || members.learners.length > 0) return;
  await whileLocked(data, () => run(data));
}

async function whileLocked(data: string, work: () => Promise<void>): Promise<void> {
  const lock = await lockData(data);
  await work().finally(() => lock.release());
}

async function run(data: string, command?: SpaceCommand): Promise<void> {
  const cluster = resolveCluster(undefined, memberNotes(data).read());
  const parts = { limits: nodeLimits, logger: silentLogger };
  const { open } = await openParts({
    ...parts, data, cluster, version: SERVER_VERSION, clientUrl: 'ws://localhost/sync',
  });
  let failure: OxbowError | undefined;
  const node = new Node<EmbeddedEngine>({
    ...parts, name: cluster.node, dev: false, clock: datedClock(),
    // No space is opened here, so no table or mutation is needed.
    app: defineApp({ name: 'offline', version: 1, tables: {}, mutations: {} }),
    verifier: { warnings: [], verify: () => undefined },
  }, open, { ready: () => undefined, failed: (error) => (failure = error) });
  const until = async (isSo: () => boolean): Promise<void> => {
    while (!isSo()) {
      if (failure !== undefined) throw failure;
      await sleep(POLL_MS);
    }
  };
  const { system } = node.engine;
  try {
    node.start();
    await until(() => node.readiness().ready && system.isLeading);
    if (command === undefined) return;
    const result = await new Promise<CommandResult>((done) => system.command(command, done));
    const { code, message, slot = 0 } = result;
    if (code !== 'done') throw new OxbowError(code, message);
    await until(() => system.group.appliedSlot >= slot && !system.isPurging);
  } finally {
    await new Promise<void>((done) => node.stop(done));
  }
}
