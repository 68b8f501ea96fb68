/**
 * Asks the platform for signatures, and to check signatures. Browsers answer only later, so each
 * question has a function that goes on with the answer.
 */
import type { ReplicaId, SignatureCheck, Signed } from '../../../protocol/index.js';
import type { Token } from '../../../replica/primitives/outputs.js';
import type { PeerOutputs } from './outputs.js';

/** Signatures that must all be valid. */
export interface Proof {
  /** Texts that one of the server's keys must have signed. */
  readonly byServer?: readonly Signed[];
  readonly others?: readonly SignatureCheck[];
}

export interface SignaturesConfig {
  readonly out: Pick<PeerOutputs, 'sign' | 'check'>;
  readonly nextNumber: () => Token;
  readonly serverKeys: () => readonly string[];
}

export class Signatures {
  readonly #config: SignaturesConfig;
  readonly #signing = new Map<Token, (signatures: readonly string[]) => void>();
  readonly #checking = new Map<Token, (results: readonly boolean[]) => void>();

  constructor(config: SignaturesConfig) {
    this.#config = config;
  }

  /** Signs the texts with the key of that replica id. */
  sign(
    replica: ReplicaId, texts: readonly string[], then: (signatures: readonly string[]) => void,
  ): void {
    const token = this.#config.nextNumber();
    this.#signing.set(token, then);
    this.#config.out.sign(replica, texts, token);
  }

  check({ byServer = [], others = [] }: Proof, then: (isValid: boolean) => void): void {
    const token = this.#config.nextNumber();
    const keys = this.#config.serverKeys();
    this.#checking.set(token, (results) => {
      const ofServer = results.slice(others.length);
      const isByServer = (i: number): boolean =>
        ofServer.slice(i * keys.length, (i + 1) * keys.length).includes(true);
      then(others.every((_, i) => results[i]) && byServer.every((_, i) => isByServer(i)));
    });
    const withEachKey = byServer.flatMap((signed) => keys.map((key) => ({ ...signed, key })));
    this.#config.out.check([...others, ...withEachKey], token);
  }

  signed(token: Token, signatures: readonly string[]): void {
    const then = this.#signing.get(token);
    this.#signing.delete(token);
    then?.(signatures);
  }

  checked(token: Token, results: readonly boolean[]): void {
    const then = this.#checking.get(token);
    this.#checking.delete(token);
    then?.(results);
  }
}
