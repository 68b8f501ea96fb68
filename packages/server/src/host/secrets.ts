/**
 * The secrets of a server that an operator can replace while it runs. Each has up to two values.
 * The first is used, and both are accepted. So nodes and clients can move to a new value one after
 * the other (docs/operate/secrets.md).
 */
import { OxbowError } from '@oxbow/sdk/internal';
import { adminTokenOf, mustAdminToken } from '../admin/admin-http.js';
import type { S3Options } from '../drivers/files/s3-options.js';
import { mustKey } from '../drivers/node-links/node-links.js';
import { secretKey } from '../drivers/tokens/auth.js';
import { mustBeBackendToken } from '../drivers/tokens/backend-token.js';

/**
 * A secret, or a pair of secrets during a rotation: the one to use, and another that is also
 * accepted.
 */
export type Secret = string | readonly [used: string, accepted: string];

/** The argument of `server.replaceSecrets`. Any secret that you leave out stays as it is. */
export interface Secrets {
  /** Replaces `auth.secret`. */
  readonly jwt?: Secret | undefined;
  /** Replaces `adminToken`. */
  readonly adminToken?: Secret | undefined;
  /** Replaces `backendToken`. */
  readonly backendToken?: Secret | undefined;
  /** Replaces `cluster.secret` or `engine.secret`, and everything that is derived from it. */
  readonly cluster?: Secret | undefined;
  /** Replaces `files.key`. */
  readonly filesKey?: Secret | undefined;
  /**
   * Replaces the database password. If you pass a pair, the second is tried when the first is
   * refused.
   */
  readonly databasePassword?: Secret | undefined;
  /** Replaces `files.s3.credentials`. */
  readonly s3?: S3Options['credentials'] | undefined;
}

type Name = Exclude<keyof Secrets, 's3'>;

const KEY_CHARS_MIN = 32;

/** Errors: `config-invalid`. */
export function mustBeFilesKey(key: string): void {
  if (typeof key === 'string' && key.length >= KEY_CHARS_MIN) return;
  const message = `Cannot use the key for files: give at least ${KEY_CHARS_MIN} random characters.`;
  throw new OxbowError('config-invalid', message);
}

const CHECKS: Readonly<Record<Name, (value: string) => unknown>> = {
  jwt: secretKey, adminToken: mustAdminToken, cluster: mustKey, filesKey: mustBeFilesKey,
  backendToken: mustBeBackendToken, databasePassword: () => undefined,
};
const isName = (name: string): name is Name => Object.hasOwn(CHECKS, name);

/** Errors: `config-invalid`. */
export function checkSecrets({ s3, ...secrets }: Secrets): Map<Name, readonly string[]> {
  const checked = new Map<Name, readonly string[]>();
  if (s3 !== undefined && !(s3.accessKeyId && s3.secretAccessKey)) throw unusable('s3', 'give both its id and its secret');
  for (const [name, secret] of Object.entries(secrets)) {
    if (!isName(name)) throw unusable(name, 'there is no such secret');
    if (secret === undefined) continue;
    const values = [secret].flat();
    if (values.length > 2 || values.length === 0 || values.some((value) => typeof value !== 'string')) {
      throw unusable(name, 'give a text, or a list of two');
    }
    values.forEach((value) => CHECKS[name](value));
    checked.set(name, values);
  }
  return checked;
}

export class ReplacedSecrets {
  readonly #values = new Map<Name, readonly string[]>();
  s3: Secrets['s3'];

  /** Takes all or none. `unused`: the server has no such secrets. Errors: `config-invalid`. */
  replace(secrets: Secrets, unused: readonly Name[]): void {
    const checked = checkSecrets(secrets);
    const stray = unused.find((name) => checked.has(name));
    if (stray !== undefined) throw unusable(stray, 'this server was started without one');
    for (const [name, values] of checked) this.#values.set(name, values);
    this.s3 = secrets.s3 ?? this.s3;
  }

  /** Undefined: the value of the options still holds. */
  of(name: Name): readonly string[] | undefined {
    return this.#values.get(name);
  }

  /**
   * `isDerived`: the operator has chosen no token, so it is calculated from the cluster's secret.
   */
  adminTokens(isDerived: boolean): readonly string[] | undefined {
    return this.of('adminToken')?.map(mustAdminToken) ??
      (isDerived ? this.of('cluster')?.map(adminTokenOf) : undefined);
  }
}

const unusable = (name: string, why: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use the secret '${name}': ${why}.`);
