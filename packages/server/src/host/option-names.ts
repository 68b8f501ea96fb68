/** Refuses the options that `createServer` doesn't know. The names of `limits` are in limits.ts. */
import { mustKnowOptions, type OptionNames } from '@oxbow/sdk/internal';
import type { ServerOptions } from './server-options.js';

const TLS = { ca: true, cert: true, key: true } as const;
const LABELS = { machine: true, zone: true } as const;

const SERVER_OPTIONS: OptionNames<ServerOptions> = {
  app: true, data: true, port: true, host: true, backendToken: true, adminToken: true, logger: true,
  origins: true, dev: true, resetsDevices: true, migrateAtOnce: true, resetTime: true,
  privateMetrics: true, auditLog: true, behindProxy: true, websocketOnly: true, mountFallback: true,
  limits: true, onFailure: true,
  auth: {
    secret: true, publicKey: true, jwks: true, authorize: true, devAuth: true, issuer: true,
    audience: true, requiredClaims: true, defaultSpaces: true, clockToleranceS: true,
  },
  engine: {
    url: true, password: true, schema: true, synchronous: true, failover: true, together: true,
    node: true, peer: true, peerHost: true, clientUrl: true, secret: true, tls: TLS,
  },
  cluster: {
    node: true, nodes: true, secret: true, tls: TLS, clientUrl: true, peerHost: true,
    quorumReads: true, strictTime: true, labels: LABELS, preferZone: true,
    partitions: { together: true },
  },
  files: {
    key: true, folder: true, s3: { url: true, endpoint: true, region: true, credentials: true },
  },
  calls: { issuer: true, scope: true },
  peers: { file: true, rightOf: true },
  keep: { n: true, w: true, r: true },
};

/** Errors: `config-invalid`. */
export function mustKnowServerOptions(options: ServerOptions): void {
  mustKnowOptions('createServer', options, SERVER_OPTIONS, 'config-invalid');
  const nodes = options.cluster?.nodes;
  if (typeof nodes !== 'object' || nodes === null) return;
  for (const [name, node] of Object.entries(nodes)) {
    const where = `the node '${name}' in \`cluster\` of createServer`;
    mustKnowOptions(where, node, { peer: true, client: true, labels: LABELS }, 'config-invalid');
  }
}
