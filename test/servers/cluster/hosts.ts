/**
 * Simulates several hosts on this machine. Each host is a network namespace of the Linux kernel,
 * connected by a virtual cable to a virtual switch. So a test can cause real network faults that a
 * proxy in user space cannot: lost packets, connections that are never closed, a host that receives
 * but cannot send. A test file that uses this module must have `.netns` or `.containers` in its
 * name (scripts/programs.mjs).
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { connect, type Server } from 'node:net';
import { pipeline } from 'node:stream';
import { threadId } from 'node:worker_threads';
import { missingFor } from '../../../scripts/programs.mjs';

export class Hosts {
  readonly #count: number;
  /** Part of all names and addresses, so that several test runs on this machine do not collide. */
  readonly #run = `ox${process.pid.toString(36)}${threadId}`;
  readonly #net = `10.77.${process.pid % 250}`;

  private constructor(count: number) {
    this.#count = count;
  }

  static start(count: number): Hosts {
    const missing = missingFor('netns');
    if (missing.length > 0) throw new Error(`This test cannot run: this machine has no ${missing.join(', no ')}.`);
    const hosts = new Hosts(count);
    try {
      hosts.#build();
    } catch (error) {
      hosts.stop();
      throw error;
    }
    return hosts;
  }

  address(host: number): string {
    return `${this.#net}.${10 + host}`;
  }

  /** The words to put before a command so that it runs on that host. */
  prefix(host: number): readonly string[] {
    return ['ip', 'netns', 'exec', this.#name(host)];
  }

  /** Gives the host a default route that leads nowhere. Without one Chromium offers no address. */
  addGateway(host: number): void {
    ip('-n', this.#name(host), 'route', 'add', 'default', 'via', `${this.#net}.254`);
  }

  /**
   * Lets the host reach a loopback port of this process as its own, because browsers trust pages
   * from there. A socket stays in the namespace in which it was made, so a child makes it.
   */
  async lend(host: number, loopbackPort: number): Promise<Server> {
    const [program = '', ...args] = this.prefix(host);
    const script = `const server = require('node:net').createServer()
      .listen(${loopbackPort}, '127.0.0.1', () => process.send('', server));`;
    const child = spawn(program, [...args, process.execPath, '-e', script], { stdio: ['ignore', 1, 2, 'ipc'] });
    const [, server] = await once(child, 'message') as [string, Server];
    child.kill();
    await once(child, 'exit');
    return server.on('connection', (socket) => {
      // An error ends both sockets, which is what their users should see.
      pipeline(socket, connect(loopbackPort, '127.0.0.1'), socket, () => undefined);
    });
  }

  /** Pulls the cable of a host. Nothing goes in or out, and no connection is closed. */
  unplug(host: number): void {
    this.#onSwitch('ip', 'link', 'set', port(host), 'down');
  }

  /**
   * Separates these hosts from each other. The other hosts and the clients still reach all of them.
   */
  part(...hosts: readonly number[]): void {
    for (const host of hosts) {
      this.#onSwitch('bridge', 'link', 'set', 'dev', port(host), 'isolated', 'on');
    }
  }

  /** The switch stops forwarding multicast, as many Wi-Fi access points do. */
  dropMulticast(): void {
    for (const host of this.#all()) {
      this.#onSwitch('bridge', 'link', 'set', 'dev', port(host), 'mcast_flood', 'off');
    }
  }

  /** The host still receives what the other hosts send, but nothing that it sends arrives there. */
  mute(host: number): void {
    for (const other of this.#others(host)) this.drop(host, other);
  }

  /**
   * Loses all packets in one direction. They go to a hardware address that nobody has, so the
   * sender gets no error, as it would from a blackhole route.
   */
  drop(from: number, to: number): void {
    ip('-n', this.#name(from), 'neighbour', 'replace', this.address(to),
      'lladdr', '02:00:00:00:00:01', 'dev', 'eth0', 'nud', 'permanent');
  }

  /** Limits the cable of a host to one megabit per second, with a queue of 200 ms. */
  throttle(host: number): void {
    this.#onSwitch(
      'tc', 'qdisc', 'add', 'dev', port(host), 'root',
      'tbf', 'rate', '1mbit', 'burst', '16kb', 'latency', '200ms',
    );
  }

  /** Repairs all faults: every host reaches every other one at full speed again. */
  mend(): void {
    for (const host of this.#all()) {
      this.#onSwitch('ip', 'link', 'set', port(host), 'up');
      this.#onSwitch('bridge', 'link', 'set', 'dev', port(host), 'isolated', 'off');
      ip('-n', this.#name(host), 'neighbour', 'flush', 'dev', 'eth0', 'nud', 'all');
      const queue = execFileSync('ip', [
        'netns', 'exec', this.#switch, 'tc', 'qdisc', 'show', 'dev', port(host),
      ]).toString();
      if (queue.includes('tbf')) this.#onSwitch('tc', 'qdisc', 'del', 'dev', port(host), 'root');
    }
  }

  /** Removes the namespaces and their cables. End the programs on them first. */
  stop(): void {
    const present = execFileSync('ip', ['netns', 'list']).toString();
    for (const name of [...this.#all().map((host) => this.#name(host)), this.#switch]) {
      if (new RegExp(`^${name}( |$)`, 'm').test(present)) ip('netns', 'del', name);
    }
  }

  #build(): void {
    ip('netns', 'add', this.#switch);
    ip('-n', this.#switch, 'link', 'add', 'br0', 'type', 'bridge');
    ip('-n', this.#switch, 'link', 'set', 'br0', 'up');
    for (const host of this.#all()) {
      const name = this.#name(host);
      ip('netns', 'add', name);
      ip('-n', name, 'link', 'set', 'lo', 'up');
      this.#plug(port(host), ['netns', name], 'eth0');
      ip('-n', name, 'address', 'add', `${this.address(host)}/24`, 'dev', 'eth0');
      ip('-n', name, 'link', 'set', 'eth0', 'up');
    }
    // The test and its clients run in the namespace of this process. Connect it to the switch, too.
    this.#plug('home', ['netns', String(process.pid)], this.#run);
    ip('address', 'add', `${this.#net}.1/24`, 'dev', this.#run);
    ip('link', 'set', this.#run, 'up');
  }

  /** Connects another namespace to the switch by a virtual cable. */
  #plug(near: string, far: readonly string[], name: string): void {
    ip('-n', this.#switch, 'link', 'add', near, 'type', 'veth', 'peer', 'name', name, ...far);
    ip('-n', this.#switch, 'link', 'set', near, 'master', 'br0');
    ip('-n', this.#switch, 'link', 'set', near, 'up');
  }

  #onSwitch(...command: readonly string[]): void {
    ip('netns', 'exec', this.#switch, ...command);
  }

  #all(): number[] {
    return Array.from({ length: this.#count }, (_, host) => host);
  }

  #others(host: number): number[] {
    return this.#all().filter((other) => other !== host);
  }

  #name(host: number): string {
    return `${this.#run}-${host}`;
  }

  get #switch(): string {
    return `${this.#run}-switch`;
  }
}

const port = (host: number): string => `port${host}`;

function ip(...args: readonly string[]): void {
  execFileSync('ip', args, { stdio: ['ignore', 'ignore', 'pipe'] });
}
