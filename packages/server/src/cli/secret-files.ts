/**
 * Reads the secrets of `oxbow serve` from their files, at its start and at each SIGHUP. A file with
 * the ending `.alt` beside one of them holds a second value that is accepted, too. A second line
 * would not do, because `openssl rand -base64` writes a long secret on two lines.
 */
import { existsSync } from 'node:fs';
import { readClusterSecret, readSecret } from '../drivers/settings/settings-file.js';
import type { Secret, Secrets } from '../host/secrets.js';
import { clusterSecretFileOf } from './cluster-flags.js';
import type { EngineFlags } from './engine-flags.js';
import { s3Of, type S3Flags } from './files/store-flags.js';

export interface SecretFlags extends EngineFlags, S3Flags {
  readonly jwtSecretFile?: string;
  readonly filesKeyFile?: string;
  readonly files?: string;
  readonly adminTokenFile?: string;
  readonly processes?: string;
}

/** Errors: `config-invalid`. */
export function secretsOf(flags: SecretFlags): Secrets {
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
    cluster: both(hasCluster ? clusterSecretFileOf(flags) : undefined, readClusterSecret),
    filesKey: text(flags.filesKeyFile, 'key for files'),
    databasePassword: text(flags.enginePasswordFile, 'database password'),
    s3: s3Of(flags.files, flags)?.credentials,
  };
}
