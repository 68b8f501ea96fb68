/**
 * Connects the machine for files with a host and with drivers. It uses no globals, so the
 * simulation runs this very file.
 */
import type { ChunkStore } from '../../drivers/storage/storage.js';
import { FILES_MARK } from '../../host/host-errors.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import type { AppDefinition } from '../../model/index.js';
import { fileRules } from '../../protocol/files/file-id.js';
import { FileMachine, type FileWishes } from './machine/file-machine.js';
import type { FileOutputs, FileMessage } from './machine/outputs.js';
import type { NewPeerFiles } from './machine/peer-files.js';

export interface FileDrivers extends Pick<FileOutputs, 'http' | 'sha256' | 'hmac'> {
  readonly store: ChunkStore;
  /** Only for a replica with peers. */
  readonly newPeerFiles?: NewPeerFiles | undefined;
}

/** Call it once, when the host has started. Call `stop` of the result before the host closes. */
export function startFiles<A extends AppDefinition>(
  host: ReplicaHost<A>, drivers: FileDrivers, wishes: FileWishes = { keeps: new Map() },
): FileMachine {
  const { machine, config: { app, clock, entropy, onReport } } = host;
  // reason: only this machine uses the channel, and it ignores kinds that it does not know.
  const tabs = host.channel?.('files', (message) => files.hear(message as FileMessage));
  const files: FileMachine = new FileMachine(machine, {
    ...drivers,
    tabNumber: tabs?.tabNumber ?? 0,
    post: (message) => tabs?.post(message),
    isLeaderTab: () => host.isLeaderTab,
    isVolatile: () => host.storage.kind === 'memory',
    want: (space, done) => host.want(space, done),
    unsent: (space, isSo) => host.beside((store, end) => {
      store?.noteUnsettled?.(FILES_MARK + space, isSo);
      end();
    }),
    newId: () => entropy.id(),
    wallNow: () => clock.now(),
    now: () => host.now,
    after: (delayMs, task) => clock.after(delayMs, task),
    report: (error) => onReport?.(error),
  }, fileRules(app.files ?? {}), wishes);
  drivers.store.onLost = () => files.storeLost();
  machine.extend('files', files);
  return files;
}
