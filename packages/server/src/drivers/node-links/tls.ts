/**
 * The certificates with which nodes prove who they are (mTLS). A certificate is issued for the
 * node's name, not for the name of its computer. Nodes move between computers, and no node may
 * claim another one's name.
 *
 * The files are read again when they change, so certificates can be replaced without a restart.
 * Open connections keep their old ones.
 */
import { X509Certificate } from 'node:crypto';
import { connect as tlsConnect, createServer, createSecureContext, type ConnectionOptions, type PeerCertificate, type SecureContextOptions, type TLSSocket } from 'node:tls';
import type { Server, Socket } from 'node:net';
import { OxbowError } from '@oxbow/sdk/internal';
import type { Logger } from '../process/log.js';
import { readPem, stampOf } from '../settings/settings-file.js';

export interface NodeTlsFiles {
  /**
   * A PEM file with the authority whose certificates are accepted. Use a private one for this
   * cluster only.
   */
  readonly ca: string;
  /**
   * A PEM file with this node's certificate, for client and server use, with the node's name as a
   * DNS name.
   */
  readonly cert: string;
  readonly key: string;
}

export interface NodeTls {
  readonly files: NodeTlsFiles;
  /**
   * The name of this node. Its certificate must be issued for that name. Otherwise the other nodes
   * would refuse this node, and the errors in their logs would look like their own mistakes.
   */
  readonly owner: string;
}

/** How often the files are checked for changes, in ms. */
const LOOK_MS = 10_000;
/**
 * The log warns this long before the certificate expires. Certificates that were made on the same
 * day also expire on the same day, and open connections do not show it.
 */
export const ENDING_MS = 30 * 24 * 3_600_000;
const WARNED_MS = 24 * 3_600_000;

export class NodeCertificates {
  readonly #tls: NodeTls;
  readonly #logger: Logger;
  #context: Certificates;
  #stamp: string;
  #warnedAtMs = -Infinity;
  readonly #servers = new Set<Server & { setSecureContext(options: SecureContextOptions): void }>();
  readonly #timer: NodeJS.Timeout;

  /** Errors: `config-invalid`. */
  constructor(tls: NodeTls, logger: Logger) {
    this.#tls = tls;
    this.#logger = logger;
    this.#stamp = this.#stampNow();
    this.#context = mustLoad(tls);
    this.#timer = setInterval(() => this.#look(), LOOK_MS).unref();
    this.#maybeWarn();
  }

  get endsAtMs(): number {
    return endOf(this.#context);
  }

  listen(handshakeMs: number, accept: (socket: TLSSocket) => void): Server {
    const server = createServer(
      { ...this.#context, requestCert: true, rejectUnauthorized: true, handshakeTimeout: handshakeMs, minVersion: 'TLSv1.3' },
      accept,
    );
    this.#servers.add(server);
    // TLS itself tells the other side what is wrong. It is not logged here, because strangers could
    // fill the log.
    server.on('tlsClientError', (_error, socket: Socket) => socket.destroy());
    return server;
  }

  get clientOptions(): ConnectionOptions {
    return { ...this.#context, minVersion: 'TLSv1.3', rejectUnauthorized: true };
  }

  connect(host: string, port: number): TLSSocket {
    return tlsConnect({
      ...this.clientOptions, host, port,
      // The greeting checks the node's name. The name of the host does not matter.
      checkServerIdentity: () => undefined,
    });
  }

  /**
   * Reads the files now. If they cannot be used, it logs why and keeps the present certificates.
   */
  reload(): void {
    try {
      this.#context = mustBeGoodNow(mustLoad(this.#tls), this.#tls.files);
      for (const server of this.#servers) server.setSecureContext(this.#context);
      this.#logger.log('info', 'peer-certificates-loaded', { certificate: this.#tls.files.cert });
    } catch (error) {
      this.#logger.log('error', 'peer-certificates-unusable', { code: 'config-invalid', error });
    }
  }

  close(): void {
    clearInterval(this.#timer);
  }

  #look(): void {
    const stamp = this.#stampNow();
    if (stamp !== this.#stamp) {
      this.#stamp = stamp;
      this.reload();
    }
    this.#maybeWarn();
  }

  #maybeWarn(): void {
    const now = Date.now();
    if (this.endsAtMs - now > ENDING_MS || now - this.#warnedAtMs < WARNED_MS) return;
    this.#warnedAtMs = now;
    const endsAt = new Date(this.endsAtMs).toISOString();
    this.#logger.log('warn', 'peer-certificate-ends', { endsAt, message: RENEW });
  }

  #stampNow(): string {
    const { ca, cert, key } = this.#tls.files;
    return [ca, cert, key].map(stampOf).join();
  }
}

/**
 * Whether the certificate of the node at the other end was issued for `name`. TLS has checked the
 * certificate itself.
 */
export function certifies(socket: TLSSocket, name: string): boolean {
  return namesIn(socket.getPeerCertificate()).includes(name);
}

/** The certificate's alternative names (DNS), or its common name if it has none. */
function namesIn(
  { subject, subjectaltname }: Partial<PeerCertificate>,
): readonly (string | undefined)[] {
  if (subjectaltname === undefined) return [subject?.CN].flat();
  return subjectaltname.split(', ').flatMap((name) => (name.startsWith('DNS:') ? [name.slice(4)] : []));
}

type Certificates = SecureContextOptions & { readonly cert: string };

const RENEW = 'After that time, no node can connect to this one again. Replace the certificate file: the node loads it without a restart.';

function mustLoad({ files, owner }: NodeTls): Certificates {
  const options = mustRead(files);
  const names = namesIn(new X509Certificate(options.cert).toLegacyObject());
  if (names.includes(owner)) return options;
  throw unusable(files, `it was issued for '${names.join("', '")}', and this node is '${owner}'. ` +
    `Give it the one whose DNS name is '${owner}'.`);
}

/**
 * Checks the dates of a new certificate. Call this only if there is an older one to keep. A
 * computer that has just started may not know the right time yet, so at the start the dates are not
 * checked.
 */
function mustBeGoodNow(options: Certificates, files: NodeTlsFiles): Certificates {
  const { validFrom, validTo } = new X509Certificate(options.cert);
  if (Date.now() >= Date.parse(validFrom) && Date.now() < endOf(options)) return options;
  throw unusable(files, `it is good from ${validFrom} to ${validTo}, and now it is ${new Date().toUTCString()}. ` +
    'Renew it, or set the clock right.');
}

const endOf = ({ cert }: Certificates): number => Date.parse(new X509Certificate(cert).validTo);

const unusable = (files: NodeTlsFiles, why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use this node's certificate '${files.cert}': ${why}`);

function mustRead(files: NodeTlsFiles): Certificates {
  const options = {
    ca: readPem(files.ca, 'authority'),
    cert: readPem(files.cert, 'certificate'),
    key: readPem(files.key, 'key'),
  };
  if (!options.ca.includes('CERTIFICATE-----')) {
    throw new OxbowError('config-invalid', `Cannot use the authority file '${files.ca}': it has no certificate. Is it the authority's key?`);
  }
  try {
    // This throws if the key does not belong to the certificate, before another node notices it.
    createSecureContext(options);
    return options;
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    const message = `Cannot use the cluster's certificates: ${why}. Check that CA, certificate and key are ` +
      'readable PEM files and that the key belongs to the certificate.';
    throw new OxbowError('config-invalid', message, { cause });
  }
}
