/**
 * The token with which an operator proves to a node that they may give commands. It is read from a
 * file, or computed from the cluster's secret.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { adminTokenOf, mustAdminToken } from '../../admin/admin-http.js';
import { readClusterSecret, readSecret, unusable } from '../../drivers/settings/settings-file.js';

export interface ProofFlags {
  readonly clusterSecretFile?: string | undefined;
  readonly adminTokenFile?: string | undefined;
}

/** Errors: `config-invalid`. */
export function adminToken({ clusterSecretFile, adminTokenFile }: ProofFlags): string {
  if (adminTokenFile !== undefined) {
    return mustAdminToken(readSecret(adminTokenFile, 'admin token'));
  }
  if (clusterSecretFile !== undefined) {
    const secret = readClusterSecret(clusterSecretFile);
    if (secret !== '') return adminTokenOf(secret);
    const file = { path: clusterSecretFile, what: 'cluster secret' };
    throw unusable(file, 'it is empty. Give the same file that the nodes use.');
  }
  throw new OxbowError(
    'config-invalid',
    'This command needs admin rights on the server. Pass --admin-token-file or --cluster-secret-file, ' +
      'with the same file that you gave to `oxbow serve`.',
  );
}
