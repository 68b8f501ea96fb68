/**
 * The keys with which this profile signs, one for each of its replica ids. WebCrypto makes them,
 * and no program can read the private halves: a stolen copy of the page's memory signs nothing.
 *
 * A replica needs a new id at once, but making a key takes a moment. So one key is always ready.
 */
import { bytesToHex } from '@noble/hashes/utils.js';
import { base64urlnopad } from '@scure/base';
import { bytesIn } from '../../../protocol/data/encodings.js';
import {
  isOfKey, OxbowError, replicaOfKeyHash, type ReplicaId, type SignatureCheck,
} from '../../../protocol/index.js';

export const ED25519 = 'Ed25519';

/** The same as `CryptoKey`, of which Node's types have no global name. */
type PrivateKey = Parameters<typeof crypto.subtle.sign>[1];

/** The key pair with which one replica signs its updates. */
export interface ReplicaKey {
  readonly replica: ReplicaId;
  /** The raw public key, encoded as base64url. */
  readonly publicKey: string;
  readonly privateKey: PrivateKey;
}

/** Stores a replica's signing keys between runs of the program. */
export interface KeyStore {
  read(): Promise<readonly ReplicaKey[]>;
  add(key: ReplicaKey): Promise<void>;
  /** True if `add` needs the private key in a form that can be written to a file. */
  readonly isFile: boolean;
}

export class ReplicaKeys {
  readonly #store: KeyStore;
  readonly #keys = new Map<string, ReplicaKey>();
  readonly #report: (error: OxbowError) => void;
  #next: ReplicaKey | undefined;
  #isLooking = false;

  private constructor(store: KeyStore, report: (error: OxbowError) => void) {
    this.#store = store;
    this.#report = report;
  }

  /** Errors: `peers-need-https`, `keys-unavailable`. */
  static async open(store: KeyStore, report: (error: OxbowError) => void): Promise<ReplicaKeys> {
    // reason: browsers leave it out on pages that came over plain http.
    if ((crypto.subtle as SubtleCrypto | undefined) === undefined) {
      throw new OxbowError('peers-need-https', 'Browsers sign only on pages that were loaded over https. Serve the page over https.');
    }
    const keys = new ReplicaKeys(store, report);
    try {
      keys.#next = await newKey(store.isFile);
    } catch (error) {
      throw cannotMake(error);
    }
    try {
      for (const key of await store.read()) keys.#keys.set(key.replica, key);
    } catch (error) {
      throw cannotKeep(store, error);
    }
    return keys;
  }

  /** An id with a key. Undefined: the next key is not ready yet. */
  newId(): ReplicaId | undefined {
    const key = this.#next;
    this.#next = undefined;
    if (key === undefined) return undefined;
    this.#keys.set(key.replica, key);
    // If this fails, the id has no key after the next start. The replica then takes another one.
    this.#store.add(key)
      .catch((error: unknown) => this.#report(cannotKeep(this.#store, error)))
      .then(() => newKey(this.#store.isFile))
      .then((next) => { this.#next = next; }, (error: unknown) => this.#report(cannotMake(error)));
    return key.replica;
  }

  /** Another tab may have made the key of this id after we have read the keys. */
  lookFor(replica: ReplicaId): void {
    if (this.#isLooking || !isOfKey(replica) || this.#keys.has(replica)) return;
    this.#isLooking = true;
    this.#store.read().then((keys) => {
      this.#isLooking = false;
      for (const key of keys) this.#keys.set(key.replica, key);
    }, (error: unknown) => this.#report(cannotKeep(this.#store, error)));
  }

  get isReady(): boolean {
    return this.#next !== undefined;
  }

  /** The ids that have keys. */
  get ids(): readonly ReplicaId[] {
    return [...this.#keys.values()].map(({ replica }) => replica);
  }

  publicKeyOf(replica: ReplicaId): string | undefined {
    return this.#keys.get(replica)?.publicKey;
  }

  /** Returns no signatures if the id has no key. */
  async sign(replica: ReplicaId, texts: readonly string[]): Promise<readonly string[]> {
    const key = this.#keys.get(replica);
    if (key === undefined) return [];
    return Promise.all(texts.map(async (text) =>
      toText(await crypto.subtle.sign(ED25519, key.privateKey, utf8.encode(text)))));
  }
}

export async function areSigned(checks: readonly SignatureCheck[]): Promise<readonly boolean[]> {
  const imported = new Map<string, Promise<CryptoKey | undefined>>();
  return Promise.all(checks.map(async ({ key, text, signature, replica }) => {
    const present = imported.get(key) ?? importKey(key);
    imported.set(key, present);
    const publicKey = await present;
    const bytes = bytesIn(base64urlnopad, signature);
    if (publicKey === undefined || bytes === undefined) return false;
    const raw = replica === undefined ? undefined : bytesIn(base64urlnopad, key);
    if (raw !== undefined && await replicaOf(raw) !== replica) return false;
    return crypto.subtle.verify(ED25519, publicKey, bytes, utf8.encode(text));
  }));
}

async function newKey(isExtractable: boolean): Promise<ReplicaKey> {
  // reason: Ed25519 always gives a pair.
  const pair = await crypto.subtle.generateKey(ED25519, isExtractable, ['sign', 'verify']) as CryptoKeyPair;
  const raw = await crypto.subtle.exportKey('raw', pair.publicKey);
  return { replica: await replicaOf(raw), publicKey: toText(raw), privateKey: pair.privateKey };
}

async function replicaOf(rawKey: ArrayBuffer | Uint8Array<ArrayBuffer>): Promise<ReplicaId> {
  const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', rawKey));
  return replicaOfKeyHash(bytesToHex(hash));
}

/** Undefined: the text is no key. */
async function importKey(text: string): Promise<CryptoKey | undefined> {
  const bytes = bytesIn(base64urlnopad, text);
  if (bytes?.length !== 32) return undefined;
  try {
    return await crypto.subtle.importKey('raw', bytes, ED25519, false, ['verify']);
  } catch {
    // 32 bytes that are no point of the curve.
    return undefined;
  }
}

const utf8 = new TextEncoder();

const toText = (bytes: ArrayBuffer): string => base64urlnopad.encode(new Uint8Array(bytes));

const cannotMake = (cause: unknown): OxbowError => new OxbowError(
  'keys-unavailable',
  'Cannot make an Ed25519 key, so this replica cannot sync with peers. Update to Chrome 137, Firefox 136 or Safari 17.',
  { cause },
);

function cannotKeep({ isFile }: KeyStore, cause: unknown): OxbowError {
  const message = isFile
    ? 'Cannot read or write the file with the keys for peers. Check the file, its folder and the free space.'
    : 'This browser does not store the key for peers, as in some private windows. Use an ordinary window, and allow the page to store data.';
  return new OxbowError('keys-unavailable', message, { cause });
}
