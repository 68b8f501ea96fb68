/**
 * A replicated PostgreSQL with automatic failover, as operators run it: three members under
 * Patroni with synchronous replication, and etcd for the election. Everything listens on free ports
 * of the loopback interface.
 */
import { readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import {
  PrivateFolder, programPath, type Daemon,
} from '../../../packages/server/src/engine/postgres/testing/private-folder.js';
import { freePorts } from '../../shared/bench/free-ports.js';

const MEMBERS = 3;

interface Member {
  readonly name: string;
  readonly folder: PrivateFolder;
  readonly port: number;
  readonly apiPort: number;
  daemon?: Daemon;
}

export class Patroni {
  readonly #folder = new PrivateFolder();
  readonly #members: readonly Member[];
  readonly #etcd: Daemon;
  readonly #etcdAddress: string;

  private constructor([etcdPort, etcdPeerPort, ...ports]: readonly number[]) {
    this.#etcdAddress = `127.0.0.1:${etcdPort}`;
    const [clients, peers] = [`http://${this.#etcdAddress}`, `http://127.0.0.1:${etcdPeerPort}`];
    this.#etcd = this.#folder.start('etcd', [
      '--data-dir', 'etcd', '--listen-client-urls', clients, '--advertise-client-urls', clients,
      '--listen-peer-urls', peers, '--initial-advertise-peer-urls', peers, '--initial-cluster', `default=${peers}`,
    ], 'KILL');
    this.#members = Array.from({ length: MEMBERS }, (_, i) => ({
      name: `pg${i}`, folder: new PrivateFolder(), port: ports[2 * i] ?? 0, apiPort: ports[2 * i + 1] ?? 0,
    }));
  }

  static async start(): Promise<Patroni> {
    const patroni = new Patroni(await freePorts(2 + 2 * MEMBERS));
    await patroni.#etcd.until(() => fetch(`http://${patroni.#etcdAddress}/health`));
    const asSuperuser = `postgres://postgres@127.0.0.1:${(await patroni.whole()).port}/postgres`;
    await query(asSuperuser, 'create role oxbow login');
    await query(asSuperuser, 'create database oxbow owner oxbow');
    return patroni;
  }

  /** Names all members. The nodes find the primary among them. */
  get url(): string {
    return `postgres://oxbow@${this.#members.map(({ port }) => `127.0.0.1:${port}`).join()}/oxbow`;
  }

  /**
   * Starts the members that do not run. Waits for a primary and two standbys, one of them
   * synchronous, and returns the primary.
   */
  async whole(): Promise<Member> {
    await Promise.all(this.#members.map((member) => {
      if (member.daemon?.isRunning !== true) member.daemon = this.#startMember(member);
      return member.daemon.until(async () => {
        if (!(await hasRole(member, 'read-only'))) throw new Error(`${member.name} does not serve`);
      });
    }));
    return this.#etcd.until(async () => {
      const [primary, synchronous] = [await this.#having('primary'), await this.#having('synchronous')];
      if (primary !== undefined && synchronous !== undefined) return primary;
      throw new Error(this.#members.map(({ daemon }) => daemon?.log.slice(-2_000)).join('\n'));
    });
  }

  /** Kills the primary together with its Patroni, so the others must wait for its lease to end. */
  async killPrimary(): Promise<string> {
    const primary = await this.whole();
    const [pid] = readFileSync(join(primary.folder.path, 'data/postmaster.pid'), 'utf8').split('\n');
    await primary.daemon?.end('SIGKILL');
    // PostgreSQL runs in a session of its own, so it outlives its Patroni.
    process.kill(Number(pid), 'SIGQUIT');
    return primary.name;
  }

  async close(): Promise<void> {
    await Promise.all(this.#members.map(async ({ daemon }) => daemon?.end('SIGTERM')));
    await this.#etcd.end('SIGKILL');
    await Promise.all([this.#folder, ...this.#members.map(({ folder }) => folder)].map((each) => each.remove()));
  }

  async #having(role: string): Promise<Member | undefined> {
    const answers = await Promise.all(this.#members.map((member) => hasRole(member, role)));
    return this.#members.find((_, i) => answers[i]);
  }

  #startMember({ name, folder, port, apiPort }: Member): Daemon {
    const listening = (on: number) => ({ listen: `127.0.0.1:${on}`, connect_address: `127.0.0.1:${on}` });
    const config = {
      scope: 'oxbow', name,
      restapi: listening(apiPort),
      etcd3: { host: this.#etcdAddress },
      // By default Patroni would use the watchdog device, which can restart the machine.
      watchdog: { mode: 'off' },
      bootstrap: {
        initdb: [{ encoding: 'UTF8' }, 'no-sync', 'data-checksums'],
        dcs: {
          // The shortest times that newer versions accept.
          ttl: 20, loop_wait: 1, retry_timeout: 9,
          synchronous_mode: true, synchronous_mode_strict: true,
          postgresql: { use_pg_rewind: true },
        },
      },
      postgresql: {
        ...listening(port),
        bin_dir: dirname(realpathSync(programPath('postgres'))),
        data_dir: join(folder.path, 'data'),
        pgpass: join(folder.path, 'pgpass'),
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
        pg_hba: ['host all,replication all 127.0.0.1/32 trust'],
        basebackup: [{ checkpoint: 'fast' }, 'no-sync'],
        parameters: { unix_socket_directories: folder.path, shared_buffers: '32MB', fsync: 'off' },
      },
    };
    // JSON is YAML. After SIGTERM, Patroni stops its PostgreSQL.
    return folder.start('patroni', [folder.write('patroni.yml', JSON.stringify(config))], 'TERM');
  }
}

/** Asks a health check of Patroni's REST API. */
const hasRole = async ({ apiPort }: Member, role: string): Promise<boolean> =>
  (await fetch(`http://127.0.0.1:${apiPort}/${role}`, { method: 'OPTIONS' })).ok;
