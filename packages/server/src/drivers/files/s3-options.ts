/** Where an S3 store is, and how the server reaches it. */
import { OxbowError } from '@oxbow/sdk/protocol';

export interface S3Options {
  /** `s3://bucket/prefix`. The bucket must exist. Each cluster needs a prefix of its own. */
  readonly url: string;
  /** The address of a store other than Amazon's, such as `https://s3.internal:8333`. */
  readonly endpoint?: string;
  /** Default: `AWS_REGION`, or the files of the AWS tools. With `endpoint`, `us-east-1`. */
  readonly region?: string;
  /** Default: as the AWS tools find them, in variables, in files or as the role of the machine. */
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
