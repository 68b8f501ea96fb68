/**
 * Reads the secrets of `oxbow serve` from their files, at its start and at each SIGHUP. A file with
 * the ending `.alt` beside one of them holds a second value that is accepted, too. A second line
 * would not do, because `openssl rand -base64` writes a long secret on two lines.
 */
import { existsSync } from 'node:fs';
import { OxbowError } from '@oxbow/sdk/internal';
import { readClusterSecret, readSecret } from '../drivers/settings/settings-file.js';
import type { Secret, Secrets } from '../host/secrets.js';
import { clusterSecretFileOf } from './cluster-flags.js';
import { s3Of } from './files/store-flags.js';
import type { ServeFlags } from './flags/serve-flags.js';

/** Errors: `config-invalid`. */
export function secretsOf(flags: ServeFlags): Secrets {
  const both = (path: string | undefined, read: (path: string) => string): Secret | undefined => {
    if (path === undefined) return undefined;
    const accepted = existsSync(`${path}.alt`) ? read(`${path}.alt`) : '';
    return accepted === '' ? read(path) : [read(path), accepted];
  };
  const text = (path: string | undefined, what: string): Secret | undefined =>
    both(path, (file) => readSecret(file, what));
  // The processes of one machine have a secret of their own.
  const hasCluster = flags.engine !== undefined || flags.processes === undefined;
  return {
    jwt: text(flags.jwtSecretFile, 'JWT secret'),
    adminToken: text(flags.adminTokenFile, 'admin token'),
    backendToken: both(flags.backendTokenFile, readBackendToken),
    cluster: both(hasCluster ? clusterSecretFileOf(flags) : undefined, readClusterSecret),
    filesKey: text(flags.filesKeyFile, 'key for files'),
    databasePassword: text(flags.enginePasswordFile, 'database password'),
    s3: s3Of(flags.files, flags)?.credentials,
  };
}

/** The token must fit into an HTTP header. Errors: `config-invalid`. */
export function readBackendToken(path: string): string {
  const token = readSecret(path, 'backend token');
  if (/^[ -~]*$/u.test(token)) return token;
  throw new OxbowError(
    'config-invalid',
    `Cannot use the backend token in '${path}': it must be one line of ASCII. Make one with: openssl rand -hex 32`,
  );
}
