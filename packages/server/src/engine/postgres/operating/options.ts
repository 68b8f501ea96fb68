/** The options for a server on a database. They are checked before anything is opened. */
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { OxbowError } from '@oxbow/sdk/internal';
import { checkClientUrl } from '../../../cluster/node-list.js';
import { isNodeName } from '../../../cluster/node-name.js';
import { NodeKeys } from '../../../drivers/node-links/node-keys.js';
import type { NodeTrust } from '../../../drivers/node-links/node-links.js';
import { readDatabaseUrl, type DatabasePlace, type DatabaseUrl } from '../sql/url.js';

/** The PostgreSQL database in which the server stores its data. See docs/operate/postgres.md. */
export interface EngineOptions extends DatabasePlace {
  /**
   * Set this if a failover of your database can never lose a commit. Clients then continue after a
   * failover without downloading their spaces again. Default: false.
   */
  readonly synchronous?: boolean;
  /**
   * Set this to `recover` if devices should bring back the work that a failover or a restore of the
   * database has lost. With `hold`, new work also waits until that recovery has ended. By default,
   * devices list their lost updates as conflicts. Give all nodes the same value.
   */
  readonly failover?: 'recover' | 'hold';
  /** Spaces that must stay together on one node, by name or as `prefix*`. */
  readonly together?: readonly string[];
  /** The name of this node. Default: the machine's name with a random suffix. */
  readonly node?: string;
  /**
   * The address at which other nodes reach this one: `host:port`, `host:0` for any free port, or
   * `:port`. Default: the address of `peerHost`, or else the one from which this machine reaches
   * the database, and a free port.
   */
  readonly peer?: string | undefined;
  /**
   * The network interface on which this node listens for other nodes. For the default, see
   * docs/reference/postgres.md.
   */
  readonly peerHost?: string | undefined;
  /** The URL that the status page shows for this node. Default: the address that it listens on. */
  readonly clientUrl?: string;
  /**
   * A secret with which the nodes authenticate each other, as in a cluster. By default, each node
   * publishes a public key in the database instead.
   */
  readonly secret?: string;
  /**
   * PEM certificate files to use instead of `secret`, which also encrypt the connections between
   * nodes. This requires `node`.
   */
  readonly tls?: { readonly ca: string; readonly cert: string; readonly key: string };
}

export interface ResolvedEngine extends
  Pick<EngineOptions, 'synchronous' | 'failover' | 'together' | 'peerHost' | 'clientUrl'> {
  readonly url: DatabaseUrl;
  readonly node: string;
  readonly peer: PeerAddress;
  readonly trust: NodeTrust;
}

export interface PeerAddress {
  /** Undefined: the node finds it out. An IPv6 address has no brackets here. */
  readonly host: string | undefined;
  /** 0: any free port. */
  readonly port: number;
}

/** How many nodes can link to each other. */
export const NODES_MAX = 128;

/** Errors: `config-invalid`, `database-url`. */
export function resolveEngine(given: string | EngineOptions): ResolvedEngine {
  const options = typeof given === 'string' ? { url: given } : { ...given };
  // A JavaScript program may pass a missing environment variable.
  if (typeof options.url !== 'string') throw invalid('`engine` has no `url`');
  const { node = newNodeName(), peer = ':0', clientUrl } = options;
  if (!isNodeName(node)) {
    throw invalid(`'${String(options.node)}' cannot name a node: use 1 to 32 characters of a-z, 0-9 and inner hyphens`);
  }
  if (![undefined, 'recover', 'hold'].includes(options.failover)) {
    throw invalid('`failover` must be `recover` or `hold`');
  }
  if (clientUrl !== undefined) checkClientUrl(node, clientUrl);
  return {
    ...options, node, url: readDatabaseUrl(options), peer: parsePeer(peer), trust: trustOf(options),
  };
}

/** Leaves room for the number that `--processes` appends. */
const MACHINE_CHARS_MAX = 21;

export function newNodeName(machine = hostname()): string {
  const [label = ''] = machine.toLowerCase().split('.');
  // The end of a long name tells the machines apart, as in the name of a Kubernetes pod.
  const known = label.replace(/[^a-z0-9]+/g, '-').slice(-MACHINE_CHARS_MAX).replace(/^-|-$/g, '');
  return `${known === '' ? 'node' : known}-${randomBytes(3).toString('hex')}`;
}

/** Errors: `config-invalid`. */
export function parsePeer(text: string): PeerAddress {
  const [, six, name, port] =
    /^(?:\[([0-9a-fA-F:.]+)\]|([^\s:/@[\]]+))?:(\d{1,5})$/.exec(text) ?? [];
  const host = six ?? name;
  if (host === '0.0.0.0' || host === '::') {
    throw invalid(`other nodes cannot dial '${text}'. Give --peer :${port ?? ''}, or an address of this machine`);
  }
  if (Number(port) <= 65_535) return { host, port: Number(port) };
  throw invalid(`--peer '${text}' is not host:port or :port`);
}

export const peerText = ({ host = '', port }: PeerAddress): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`;

function trustOf({ node, secret, tls }: EngineOptions): NodeTrust {
  if (tls === undefined) {
    return secret === undefined ? { kind: 'keys', keys: new NodeKeys() } : { kind: 'secret', secret };
  }
  if (secret !== undefined) throw invalid('give a cluster secret or certificates, not both');
  if (node === undefined) throw invalid('a certificate is issued for the name of a node, so give --node');
  return { kind: 'tls', files: tls, owner: node };
}

const invalid = (why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot start on a database: ${why}.`);
