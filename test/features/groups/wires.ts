/**
 * WebRTC connections between devices in one process. They have descriptions and one ordered
 * channel, and no network: tests of groups are about what travels, and must be able to cut it.
 */
import { randomBytes } from 'node:crypto';
import type {
  RtcChannel, RtcConnection, RtcDescription, RtcEvent,
} from '../../../packages/sdk/src/features/peers/drivers/rtc-link.js';

class Events {
  readonly #listeners: [type: string, listener: (event: RtcEvent) => void][] = [];

  addEventListener(type: string, listener: (event: RtcEvent) => void): void {
    this.#listeners.push([type, listener]);
  }

  /** In a later turn, and in order. */
  emit(event: RtcEvent): void {
    setImmediate(() => {
      for (const [type, listener] of [...this.#listeners]) if (type === event.type) listener(event);
    });
  }
}

class Channel extends Events implements RtcChannel {
  readyState = 'connecting';

  constructor(readonly send: (text: string) => void, readonly close: () => void) {
    super();
  }
}

class Wire extends Events implements RtcConnection {
  readonly name = randomBytes(6).toString('hex');
  readonly iceGatheringState = 'complete';
  connectionState = 'new';
  localDescription: RtcDescription | null = null;
  remoteDescription: RtcDescription | null = null;
  far: Wire | undefined;
  readonly channel = new Channel((text) => {
    const data = this.far && this.wires.tap(this.device, this.far.device, text);
    if (data !== undefined) this.far?.channel.emit({ type: 'message', data });
  }, () => this.close());

  constructor(readonly wires: Wires, readonly device: string) {
    super();
  }

  createDataChannel(): RtcChannel {
    return this.channel;
  }

  setLocalDescription(): Promise<void> {
    const fingerprint = randomBytes(32).toString('hex').toUpperCase().replace(/(..)(?!$)/g, '$1:');
    const sdp = [
      'a=candidate:1 1 udp 1 127.0.0.1 9 typ host', `a=ice-ufrag:${this.name}`,
      `a=ice-pwd:${'p'.repeat(22)}`, `a=fingerprint:sha-256 ${fingerprint}`, '',
    ].join('\r\n');
    this.localDescription ??= { type: this.remoteDescription === null ? 'offer' : 'answer', sdp };
    return Promise.resolve();
  }

  setRemoteDescription(description: RtcDescription): Promise<void> {
    this.remoteDescription = description;
    const far = this.wires.all.find(({ name }) => description.sdp.includes(`ice-ufrag:${name}`));
    const isReached = far?.connectionState === 'new' && this.wires.reaches(this.device, far.device);
    if (description.type === 'answer' && isReached && this.connectionState === 'new') {
      [this.far, far.far] = [far, this];
      this.connectionState = far.connectionState = 'connected';
      this.channel.readyState = far.channel.readyState = 'open';
      far.emit({ type: 'datachannel', channel: far.channel });
      this.channel.emit({ type: 'open' });
    }
    return Promise.resolve();
  }

  close(): void {
    for (const end of [this, this.far]) {
      if (end === undefined || end.connectionState === 'closed') continue;
      end.connectionState = end.channel.readyState = 'closed';
      end.far = undefined;
      end.channel.emit({ type: 'close' });
    }
  }
}

export class Wires {
  readonly all: Wire[] = [];
  readonly #apart = new Set<string>();
  /** Sees each message, and returns what arrives. The first char belongs to `RtcEnd`. */
  tap: (from: string, to: string, text: string) => string | undefined = (_from, _to, text) => text;

  connection(device: string): RtcConnection {
    const wire = new Wire(this, device);
    this.all.push(wire);
    return wire;
  }

  reaches(a: string, b: string): boolean {
    return !this.#apart.has(`${a} ${b}`);
  }

  /** Ends the connections of a device, or only those with one other device. */
  cut(device: string, other?: string): void {
    for (const wire of this.all) {
      if (wire.device === device && (other ?? wire.far?.device) === wire.far?.device) wire.close();
    }
  }

  /** The two devices cannot connect until the returned function is called. */
  keepApart(a: string, b: string): () => void {
    const pairs = [`${a} ${b}`, `${b} ${a}`];
    for (const pair of pairs) this.#apart.add(pair);
    this.cut(a, b);
    return () => { for (const pair of pairs) this.#apart.delete(pair); };
  }
}
