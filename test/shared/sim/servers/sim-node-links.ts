/** Connects a simulated server to the other servers, over the simulated network. */
import { controlFrame } from '../../../../packages/server/src/cluster/cluster-message.js';
import { groupOfBulk } from '../../../../packages/server/src/cluster/group-frame.js';
import {
  allChannels, nodeChannels, oldChannels,
  type NodeChannel, type NodeLinkEvents, type NodeLinks, type NodeLinkState,
} from '../../../../packages/server/src/cluster/node-links.js';
import type { PassedEnds } from '../checks/passed-ends.js';
import type { Swarm } from '../swarm.js';
import type { NodeNetwork } from '../world/node-network.js';
import type { Process } from '../world/world.js';

const channelOf = (name: string): NodeChannel =>
  allChannels.find((channel) => channel === name) ?? 'control';

export const channelsOf = ({ uploads }: Swarm, hasPartitions: boolean): readonly NodeChannel[] =>
  [...(hasPartitions ? nodeChannels : oldChannels), ...(uploads === undefined ? [] : ['files' as const])];

export class SimNodeLinks implements NodeLinks {
  readonly #process: Process;
  readonly #network: NodeNetwork<Uint8Array>;
  readonly #channels: readonly NodeChannel[];
  readonly #passedEnds: PassedEnds;
  #isStopped = false;

  constructor(
    process: Process, network: NodeNetwork<Uint8Array>, channels: readonly NodeChannel[],
    passedEnds: PassedEnds,
  ) {
    this.#process = process;
    this.#network = network;
    this.#channels = channels;
    this.#passedEnds = passedEnds;
  }

  start(events: NodeLinkEvents): void {
    const unlessStopped = (tell: () => void): void => {
      if (!this.#isStopped) tell();
    };
    this.#passedEnds.started(this.#process);
    this.#process.pulse = () => unlessStopped(() => this.#network.pulse(this.#process.name, 'control'));
    this.#network.attach(this.#process, {
      busy: (peer) => unlessStopped(() => events.busy?.(peer)),
      linked: (peer, channel) => unlessStopped(() => events.linked(peer, channelOf(channel))),
      frame: (peer, channel, frame) => unlessStopped(() => {
        if (channel === 'passed') this.#passedEnds.received(peer, this.#process.name, frame);
        events.frame(peer, channelOf(channel), frame);
      }),
      cut: (peer, channel) => unlessStopped(() => {
        if (channel === 'passed') this.#passedEnds.cut(peer, this.#process.name);
        events.cut(peer, channelOf(channel));
      }),
    }, this.#channels);
  }

  want(nodes: ReadonlyMap<string, string>): void {
    this.#network.want(this.#process.name, nodes.keys());
  }

  send(name: string, channel: NodeChannel, ...parts: readonly Uint8Array[]): boolean {
    if (this.#isStopped) return false;
    const frame = Buffer.concat(parts);
    const { name: self } = this.#process;
    if (this.#process.afterWork(() => this.send(name, channel, frame))) return this.#network.isUp(self, name, channel);
    if (channel === 'passed' && this.#network.isUp(self, name, channel)) {
      this.#passedEnds.sent(self, name, frame);
    }
    return this.#network.send(self, name, channel, frame);
  }

  states(): readonly NodeLinkState[] {
    return [];
  }

  stop(done: () => void): void {
    if (!this.#isStopped) this.#network.detach(this.#process.name, false);
    this.#isStopped = true;
    this.#process.clock.soon(done);
  }
}

/**
 * While `delay` lasts, the frames of the system group wait. So that group falls behind on this
 * server, and the other groups do not.
 */
export class LateLinks implements NodeLinks {
  readonly #links: NodeLinks;
  readonly #process: Process;
  /** The frames that wait, in order. Undefined: they are passed on at once. */
  #held: { readonly link: string; readonly tell: () => void }[] | undefined;

  constructor(links: NodeLinks, process: Process) {
    this.#links = links;
    this.#process = process;
  }

  delay(ms: number): void {
    if (this.#held !== undefined) return;
    this.#held = [];
    this.#process.clock.after(ms, () => {
      const held = this.#held ?? [];
      this.#held = undefined;
      for (const { tell } of held) tell();
    });
  }

  start(events: NodeLinkEvents): void {
    this.#links.start({
      linked: (peer, channel) => events.linked(peer, channel),
      busy: (peer) => events.busy?.(peer),
      frame: (peer, channel, frame) => {
        const tell = (): void => events.frame(peer, channel, frame);
        if (this.#held === undefined || !isOfSystemGroup(channel, frame)) tell();
        else this.#held.push({ link: `${peer} ${channel}`, tell });
      },
      cut: (peer, channel) => {
        this.#held &&= this.#held.filter(({ link }) => link !== `${peer} ${channel}`);
        events.cut(peer, channel);
      },
    });
  }

  want(nodes: ReadonlyMap<string, string>): void {
    this.#links.want(nodes);
  }

  send(name: string, channel: NodeChannel, ...parts: readonly Uint8Array[]): boolean {
    return this.#links.send(name, channel, ...parts);
  }

  states(): readonly NodeLinkState[] {
    return this.#links.states();
  }

  stop(done: () => void): void {
    this.#held = [];
    this.#links.stop(done);
  }
}

const isOfSystemGroup = (channel: NodeChannel, frame: Uint8Array): boolean =>
  (channel === 'bulk' ? groupOfBulk(frame) === undefined : channel === 'control' && frame[0] !== controlFrame.group);
