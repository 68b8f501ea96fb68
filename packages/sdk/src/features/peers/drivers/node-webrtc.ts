/**
 * WebRTC for programs in Node, by the optional package `node-datachannel`. Others can also call
 * such a program at a fixed UDP port. All callers share this port.
 */
import { networkInterfaces } from 'node:os';
import type { IceUdpMuxRequest } from 'node-datachannel';
import { OxbowError } from '../../../protocol/index.js';
import * as limits from '../../../protocol/data/limits.js';
import { certificateFile } from './certificate-file.js';
import { badIceServers, type FixedPort, type RtcConnection } from './rtc-link.js';

type Package = Awaited<ReturnType<typeof load>>;

export interface NodeWebRtcOptions {
  /** The IP address to listen on. Default: all addresses of this computer. */
  readonly host?: string | undefined;
  readonly iceServers: readonly {
    readonly urls: string | string[]; readonly username?: string; readonly credential?: string;
  }[];
}

export interface FixedPortOptions {
  readonly port: number;
  /** The file with the certificate. It is made if it is missing. */
  readonly certificate: string;
  /** Where others reach this computer. Default: `host`, or its addresses in its networks. */
  readonly addresses?: readonly string[] | undefined;
}

interface Listening {
  /** Must stay in memory, because the port would close with it. */
  readonly listener: object;
  /** Undefined: nobody uses the port at present. */
  onPacket: ((packet: IceUdpMuxRequest) => void) | undefined;
}

/**
 * The ports on which this process listens. They stay open until it ends: the package crashes if a
 * port is closed and opened again.
 */
const ports = new Map<string, Listening>();

/** So many former calls are remembered. Their packets may still come for a while. */
const CALLS_KEPT = 4_096;
/** How long a program that has answered another one leaves the first packet to it. */
const FIRST_PACKET_MS = 3_000;
const CANDIDATE = /^a=(candidate:.*)\r?\n/gm;

export class NodeWebRtc {
  readonly #package: Package;
  readonly #options: NodeWebRtcOptions;
  readonly #bound: { readonly bindAddress?: string };

  private constructor(loaded: Package, options: NodeWebRtcOptions) {
    this.#package = loaded;
    this.#options = options;
    this.#bound = options.host === undefined ? {} : { bindAddress: options.host };
  }

  /** Errors: `peers-unsupported`. */
  static async load(options: NodeWebRtcOptions): Promise<NodeWebRtc> {
    return new NodeWebRtc(await load(), options);
  }

  /** Errors: `bad-argument`. */
  connection(): RtcConnection {
    const { iceServers: given } = this.#options;
    try {
      // The package writes name and password into a URL as they are, and then parses that URL.
      const iceServers = given.map(({ urls, username = '', credential = '' }) => ({
        urls, username: encodeURIComponent(username), credential: encodeURIComponent(credential),
      }));
      return waitingForInviter(new this.#package.RTCPeerConnection({ iceServers, ...this.#bound }));
    } catch (error) {
      throw given.length > 0 ? badIceServers() : error;
    }
  }

  /** Errors: `port-in-use`. */
  fixedPort({ port, certificate, addresses }: FixedPortOptions): FixedPort {
    const { host } = this.#options;
    const { password, fingerprint } = certificateFile(certificate);
    const listening = this.#listenOn(port);
    const reached = addresses ?? (host === undefined ? localAddresses() : [host]);
    const calls = new Set<string>();
    let open = 0;

    const connect = (called: string): RtcConnection => {
      const native = new this.#package.PeerConnection('caller', {
        iceServers: [], enableIceUdpMux: true, portRangeBegin: port, portRangeEnd: port,
        certificatePemFile: certificate, keyPemFile: certificate, disableAutoNegotiation: true,
        ...this.#bound,
      });
      open += 1;
      let isOpen = true;
      const close = (): void => {
        if (!isOpen) return;
        isOpen = false;
        open -= 1;
        native.close();
      };
      setTimeout(() => { if (native.state() !== 'connected') close(); }, limits.meetingMs).unref();
      return Object.assign(new this.#package.RTCPeerConnection({ peerConnection: native }), {
        close,
        // The caller's packets contain the name that it has chosen for us.
        setLocalDescription: async () =>
          native.setLocalDescription('answer', { iceUfrag: called, icePwd: password }),
      });
    };

    return {
      password, fingerprint, addresses: reached.map((address) => `${address}!${port}`),
      listen: (fn) => {
        listening.onPacket = ({ localUfrag: called, ufrag: caller, ...from }) => {
          // A caller repeats its first packet. It also sends packets after we have closed.
          if (calls.has(called) || open >= limits.fixedLinksMax) return;
          calls.add(called);
          const [oldest] = calls;
          if (calls.size > CALLS_KEPT && oldest !== undefined) calls.delete(oldest);
          fn({ called, caller, from: `${from.host}!${from.port}` }, () => connect(called));
        };
      },
      close: () => { listening.onPacket = undefined; },
    };
  }

  #listenOn(port: number): Listening {
    const { host } = this.#options;
    const place = `${host ?? '*'} ${port}`;
    const known = ports.get(place);
    if (known?.onPacket !== undefined) throw inUse(port);
    if (known !== undefined) return known;
    try {
      const listener = new this.#package.IceUdpMuxListener(port, host);
      const listening: Listening = { listener, onPacket: undefined };
      listener.onUnhandledStunRequest((packet) => listening.onPacket?.(packet));
      ports.set(place, listening);
      return listening;
    } catch (cause) {
      throw inUse(port, cause);
    }
  }
}

/**
 * The package starts connecting a moment before it has stored the answer. If the answering side has
 * sent packets by then, a busy computer may get that side's certificate first, and refuses it for
 * good. So a program that answers another program tries its addresses late. By then the inviter has
 * usually connected, unless a person carries the answer or the network needs packets from both.
 */
function waitingForInviter(connection: RtcConnection): RtcConnection {
  const set = connection.setRemoteDescription.bind(connection);
  const tryAddresses = (sdp: string): void => {
    if (!['new', 'connecting'].includes(connection.connectionState)) return;
    for (const [, candidate = ''] of sdp.matchAll(CANDIDATE)) {
      // An invalid address ends the connection, which its owner then reports.
      connection.addIceCandidate?.({ candidate, sdpMid: '0' }).catch(() => connection.close());
    }
  };
  connection.setRemoteDescription = async ({ type, sdp }) => {
    if (type !== 'offer' || !/^o=rtc /m.test(sdp)) return set({ type, sdp });
    await set({ type, sdp: sdp.replace(CANDIDATE, '') });
    setTimeout(tryAddresses, FIRST_PACKET_MS, sdp).unref();
  };
  return connection;
}

const inUse = (port: number, cause?: unknown): OxbowError => new OxbowError(
  'port-in-use', `Cannot listen on UDP port ${port}. Another program may use it: choose another port.`,
  { cause },
);

async function load() {
  try {
    const [{ IceUdpMuxListener, PeerConnection }, { RTCPeerConnection }] =
      await Promise.all([import('node-datachannel'), import('node-datachannel/polyfill')]);
    return { IceUdpMuxListener, PeerConnection, RTCPeerConnection };
  } catch (cause) {
    throw new OxbowError(
      'peers-unsupported',
      'Cannot load the package node-datachannel, which connects programs in Node. Install it: npm install node-datachannel',
      { cause },
    );
  }
}

/** The addresses of this computer in its networks. */
const localAddresses = (): readonly string[] =>
  Object.values(networkInterfaces()).flatMap((all = []) => all)
    .filter(({ family, internal }) => family === 'IPv4' && !internal)
    .map(({ address }) => address);
