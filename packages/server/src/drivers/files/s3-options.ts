/** Where an S3 store is, and how the server reaches it. */
import { OxbowError } from '@oxbow/sdk/internal';

/** The S3 bucket in which the server stores attached files. */
export interface S3Options {
  /**
   * The location, as `s3://bucket/prefix`. The bucket must exist, and each cluster needs its own
   * prefix.
   */
  readonly url: string;
  /**
   * The address of an S3-compatible store other than Amazon's, such as `https://s3.internal:8333`.
   */
  readonly endpoint?: string;
  /**
   * Defaults to `AWS_REGION` or the AWS configuration files, or to `us-east-1` if you set
   * `endpoint`.
   */
  readonly region?: string;
  /**
   * By default, credentials are found the way the AWS tools find them: in environment variables, in
   * files, or through the machine's role.
   */
  readonly credentials?: { readonly accessKeyId: string; readonly secretAccessKey: string };
}

export interface S3Place extends S3Options {
  readonly bucket: string;
  /** Empty, or with a slash at the end. */
  readonly prefix: string;
}

const S3_URL = /^s3:\/\/([a-z0-9][a-z0-9.-]{1,61}[a-z0-9])((?:\/(?!\.\.?(?:\/|$))[\w.=-]+)*)\/?$/u;
const ENDPOINT = /^https?:\/\/[^@?#]+$/u;

/** No message shows a refused address, because it may hold a password. Errors: `config-invalid`. */
export function resolveS3(given: string | S3Options): S3Place {
  const options = typeof given === 'string' ? { url: given } : given;
  const { url, endpoint, credentials } = options;
  const [, bucket, path = ''] = S3_URL.exec(url) ?? [];
  if (bucket === undefined) {
    throw invalid('give s3://bucket/prefix. A prefix may have letters, digits and . _ = - between its slashes');
  }
  if (endpoint !== undefined && !(ENDPOINT.test(endpoint) && URL.canParse(endpoint))) {
    throw invalid('give its endpoint as https://host or http://host:port, without a user');
  }
  if (credentials !== undefined && !(credentials.accessKeyId && credentials.secretAccessKey)) {
    throw invalid('give both the id and the secret of its access key');
  }
  return { ...options, bucket, prefix: path === '' ? '' : `${path.slice(1)}/` };
}

const invalid = (cure: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use the S3 store: ${cure}.`);
