/**
 * The part of `npm run fixtures` that uses accounts-app.ts: updates over several spaces, ids of
 * `transact`, the past, peers, partitions, processes, regrouping, kept updates and a group.
 */
import { copyFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { file, keysFile, memory, openReplica, server } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { backupData } from '../../../packages/server/src/backup/backup-data.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { Coordinator } from '../../../packages/server/src/resharding/coordinator.js';
import { Home } from '../../../packages/server/src/transactions/home.js';
import { Participant } from '../../../packages/server/src/transactions/participant.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { Served } from '../../servers/cluster/served.js';
import { accounts } from './accounts-app.js';
import { ACCOUNTS_SERVER, bundledAccounts, HISTORY_DAYS, type Times } from './accounts-servers.js';
import { admit, GroupDevices } from './group-devices.js';
import { packFolder, unpackFolder } from './packed-folder.js';
import {
  ACCOUNTS, balancesAt, CARRIED, commit, DECIDED, EARNED, fill, KEPT, make, round, SIGNED, UNDECIDED, WAITING,
  type Bank,
} from './payments.js';
import { CLUSTER_SECRET, oxbow, startCluster, startNode, statusOf } from './servers.js';

/** `folder` is for temporary files. */
export async function writeAccounts(folder: string, into: string): Promise<void> {
  const earnedAt = {
    node: await writeNode(join(folder, 'accounts'), into),
    partitions: await writePartitions(join(folder, 'partitions'), into),
    dividing: await writeDividing(join(folder, 'dividing'), into),
    processes: await writeProcesses(into),
  };
  await writeRegrouped(join(folder, 'regrouped'), into);
  await writeKept(join(folder, 'kept'), into);
  await writeGroup(join(folder, 'group'), into);
  const times: Times = { writtenAt: Date.now(), earnedAt };
  writeFileSync(join(into, 'accounts.json'), `${JSON.stringify(times, null, 1)}\n`);
}

const open = (urls: readonly string[], storage = memory()): Promise<Bank> =>
  openReplica({ app: accounts, storage, sync: [server(urls, { token: 'dev:ann' })] });

/** One server with `--peers`, and two replicas with updates that it has not seen. */
async function writeNode(folder: string, into: string): Promise<number> {
  const [data, keys] = [join(folder, 'node'), `${folder}-peers.json`];
  addPeersKey(keys);
  const node = await startNode(data, {}, { file: keys }, ACCOUNTS_SERVER);
  const plain = await open(node.urls, file(join(folder, 'replica')));
  const earnedAt = await fill(plain);
  await leave(plain);
  for (const payment of WAITING) await (await make(plain, payment)).until('saved');
  writeFileSync(join(into, 'accounts.oxbow'), await plain.exportUnsynced());
  await plain.close();
  packFolder(join(folder, 'replica'), join(into, 'accounts-replica.gz'));

  const openPeer = async (user: string): Promise<Bank> => {
    const peer = await openReplica({
      app: accounts, storage: file(join(folder, user, 'store')), user,
      sync: [server(node.urls, { token: `dev:${user}` }), peers({ keys: keysFile(join(folder, user, 'keys')) })],
    });
    for (const name of ACCOUNTS) await peer.open(name);
    await until(() => peer.peers.isCertified);
    await leave(peer);
    return peer;
  };
  const [ann, bob] = [await openPeer('ann'), await openPeer('bob')];
  await (await make(bob, CARRIED)).until('saved');
  await ann.importUnsynced(await bob.exportUnsynced(), { signedOnly: true });
  for (const payment of [SIGNED, ...WAITING]) await (await make(ann, payment)).until('saved');
  writeFileSync(join(into, 'peer.oxbow'), await ann.exportUnsynced());
  for (const one of [ann, bob, node]) await one.close({ discard: true });
  packFolder(join(folder, 'ann'), join(into, 'peer-replica.gz'));
  packFolder(data, join(into, 'accounts-node.gz'));
  copyFileSync(keys, join(into, 'peers.json'));
  await backupData(data, join(into, 'accounts.backup'), new Date().toISOString());
  return earnedAt;
}

/** Gets all commits, and goes offline. */
async function leave(bank: Bank): Promise<void> {
  for (const name of ACCOUNTS) await (await bank.open(name)).read(() => undefined);
  bank.goOffline();
}

/**
 * A cluster with partitions that stops while two spaces are prepared. That lasts only milliseconds,
 * so the leaders lose the messages that would end it. The author's store is packed, too.
 */
async function writePartitions(folder: string, into: string): Promise<number> {
  // The hashes of these four accounts are in one group, where a payment needs no two-phase commit.
  const together = [DECIDED.from ?? '', UNDECIDED.to];
  const nodes = await startCluster(folder, true, undefined, { ...ACCOUNTS_SERVER, together });
  const bank = await open(nodes.urls, file(join(folder, 'replica')));
  const earnedAt = await fill(bank);
  await balancesAt(bank);
  const hearOutcomes = silence(Participant.prototype, 'outcome');
  await make(bank, DECIDED);
  await until(() => hearOutcomes.calls() > 0);
  const hearVotes = silence(Home.prototype, 'vote');
  await make(bank, UNDECIDED);
  await until(() => hearVotes.calls() > 0);
  // The followers learn a little later what is chosen.
  await sleep(1_000);
  await bank.close();
  await nodes.close();
  hearOutcomes.again();
  hearVotes.again();
  packFolder(folder, join(into, 'partitions.gz'));
  return earnedAt;
}

/** A cluster that stops when some accounts have moved into partitions, and have commits there. */
async function writeDividing(folder: string, into: string): Promise<number> {
  const whole = await startCluster(folder, false, undefined, ACCOUNTS_SERVER);
  const before = await open(whole.urls);
  const earnedAt = await fill(before);
  await before.close({ discard: true });
  await whole.close();

  let driving: Silenced | undefined;
  const nodes = await startCluster(folder, true, undefined, {
    ...ACCOUNTS_SERVER,
    // The second regrouping never hears that the nodes have their copies.
    logger: { log: (_, event) => void (event === 'regrouping-ended' && (driving ??= silence(Coordinator.prototype, 'heard'))) },
  });
  await until(async () => ((await statusOf(nodes)).partitions?.here ?? 0) > 0);
  const bank = await open(nodes.urls);
  await commit(bank, round('dividing'));
  await bank.close({ discard: true });
  const { undivided } = (await statusOf(nodes)).partitions ?? {};
  if (undivided === 0) throw new Error('No partitions are left to divide.');
  await nodes.close();
  driving?.again();
  packFolder(folder, join(into, 'dividing.gz'));
  return earnedAt;
}

/** Needs the built packages. */
async function writeProcesses(into: string): Promise<number> {
  const served = await Served.prepare(bundledAccounts);
  try {
    served.start('--processes', '2', '--history', `${HISTORY_DAYS}d`);
    await served.until('both processes lead partitions', async () =>
      [...(await served.metric('oxbow_partitions_led')).values()].join() === '128,128');
    const bank = await open([served.url]);
    const earnedAt = await fill(bank);
    await bank.close({ discard: true });
    await served.stop();
    packFolder(served.data, join(into, 'processes.gz'));
    return earnedAt;
  } finally {
    await served.end();
  }
}

/**
 * The 256 groups of version 0.2 are merged. Then a fourth node joins, for which groups are split
 * and moved. Needs the built packages.
 */
async function writeRegrouped(folder: string, into: string): Promise<void> {
  const data = join(folder, 'data');
  unpackFolder(join(import.meta.dirname, '4166b556/partitions.gz'), data);
  rmSync(join(data, 'replica'), { recursive: true });
  const nodes = await Nodes.start({
    folder: data, secret: CLUSTER_SECRET, count: 4, founders: 3, app: await bundledAccounts(folder),
    flags: ['--partitions', '--history', `${HISTORY_DAYS}d`],
  });
  const order = (...args: readonly string[]): Promise<unknown> =>
    oxbow('cluster', ...args, '--url', nodes.url(0), '--cluster-secret-file', nodes.secretFile);
  const partitions = async () => (await nodes.status(0))?.partitions;
  const restsWith = (leads: RegExp): Promise<void> => until(async () => {
    const { groups = 256, moves, regroupings } = await partitions() ?? {};
    return groups <= 8 && regroupings?.length === 0 && moves?.isAtRest === true
      && leads.test(moves.nodes.map((node) => node.leads).join());
  });
  try {
    await until(async () => (await partitions())?.leaderless === 0);
    const bank = await open(nodes.urls.slice(0, 3));
    await balancesAt(bank);
    await order('regroup');
    await restsWith(/^8\d,8\d,8\d$/);
    nodes.spawn(3);
    await until(() => order('add', 'd').then(() => true, () => false));
    await restsWith(/^64,64,64,64$/);
    await commit(bank, round('regrouped'));
    await bank.close({ discard: true });
    await Promise.all(nodes.numbers.map((node) => nodes.signal(node, 'SIGTERM')));
    packFolder(data, join(into, 'regrouped.gz'));
  } finally {
    await nodes.stop();
  }
}

/** A cluster whose last node has kept updates. The store of their author is not packed. */
async function writeKept(folder: string, into: string): Promise<void> {
  const data = join(folder, 'data');
  const nodes = await startCluster(data, false, undefined, {
    ...ACCOUNTS_SERVER, peers: { file: join(into, 'peers.json') }, keep: {},
  });
  const bank = await openReplica({
    app: accounts, storage: memory(), user: 'ann',
    sync: [server(nodes.urls, { token: 'dev:ann' }), peers({ keys: keysFile(join(folder, 'keys')) })],
  });
  await commit(bank, EARNED);
  await until(() => bank.peers.isCertified);
  // The followers learn a little later what is chosen.
  await sleep(1_000);
  await Promise.all(nodes.all.slice(0, 2).map((node) => node.close()));
  for (const payment of KEPT) await (await make(bank, payment)).until('shared');
  for (const one of [bank, nodes]) await one.close({ discard: true });
  packFolder(data, join(into, 'kept.gz'));
}

/** Ann is the primary. Bob is her deputy, and has updates that she has not seen. */
async function writeGroup(folder: string, into: string): Promise<void> {
  const devices = new GroupDevices(folder);
  const [ann, bob] = [await devices.open('ann'), await devices.open('bob')];
  await ann.group.found({ user: 'ann' });
  await commit(ann.bank, EARNED);
  await admit(ann, bob, 'bob');
  await commit(bob.bank, round('paid'));
  await ann.group.nameDeputy('bob');
  for (const name of ACCOUNTS) await (await bob.bank.open(name)).read(() => undefined);
  await ann.close();
  for (const payment of WAITING) await (await make(bob.bank, payment)).until('saved');
  await bob.close();
  packFolder(folder, join(into, 'group.gz'));

  // An export stops the primary, so it comes after the packing.
  const again = await devices.open('ann');
  writeFileSync(join(into, 'group.jsonl'), await again.group.export());
  await again.close();
}

interface Silenced {
  calls(): number;
  again(): void;
}

/** Makes a method do nothing until `again` is called. */
function silence<T>(prototype: T, method: keyof T): Silenced {
  const real = prototype[method];
  let calls = 0;
  prototype[method] = (() => void (calls += 1)) as T[keyof T];
  return { calls: () => calls, again: () => void (prototype[method] = real) };
}

async function until(isTrue: () => boolean | Promise<boolean>): Promise<void> {
  const deadline = Date.now() + 90_000;
  while (!(await isTrue())) {
    if (Date.now() > deadline) throw new Error(`This did not become true: ${String(isTrue)}`);
    await sleep(20);
  }
}
