/**
 * What a group needs of the server's code. The SDK never imports the server: the app passes
 * `@oxbow/server/in-page` to `group`, and only the primary loads it. Everything answers through
 * callbacks, so the simulation can run it.
 */
import type { Done, Storage } from '../../drivers/storage/storage.js';
import type { AppDefinition } from '../../model/index.js';
import type {
  CommitEntry, KeyText, LedgerLine, OxbowError, Revocations, Row, SpaceId,
} from '../../protocol/index.js';

/** The module `@oxbow/server/in-page`, which you only pass to `group`. */
export interface PrimaryCode {
  /** The Ed25519 key of a group. `secret`: 64 hex digits. @hidden */
  keyOf(secret: string): { readonly publicKey: string; sign(text: string): string };
  /**
   * Opens the primary's store. It can fail with `bundle-outdated`, `store-damaged` or the errors of
   * `Storage.open`.
   * @hidden
   */
  openStore(app: AppDefinition, storage: Storage, done: Done<PrimaryStore>): void;
}

/** The committed state of a group, on the disk of its primary. @hidden */
export interface PrimaryStore {
  /** The ID of the store's history, or undefined if the store is empty. */
  readonly history: string | undefined;
  readonly spaces: readonly SpaceId[];
  /** The text that came with `begin`. */
  readonly note: string | undefined;
  /**
   * Begins a history in one atomic write, while no server runs. `spaces` replace all data. Without
   * them, the data stays.
   */
  begin(
    start: {
      readonly history: string;
      readonly note?: string;
      readonly spaces?: readonly SpaceImage[] | undefined;
    },
    done: Done<void>,
  ): void;
  serve(options: ServeOptions, events: ServeEvents): PrimaryServer;
  /** The text of a file for `oxbow space import`, while no server runs. */
  export(app: AppDefinition, spaces: readonly SpaceId[], done: Done<string>): void;
  close(done: Done<void>): void;
}

/** All committed data of a space. @hidden */
export interface SpaceImage {
  readonly space: SpaceId;
  readonly head: { readonly csn: number; readonly at: number; readonly lamport: number };
  readonly rows: readonly { readonly table: string; readonly key: KeyText; readonly row: Row }[];
  readonly ledger: readonly LedgerLine[];
  /** The newest commits, without gaps. */
  readonly entries: readonly CommitEntry[];
}

/** Rights by the name of a space, or by a pattern such as `cal/*`, as in a token. */
export type SpaceRights = Readonly<Record<string, 'r' | 'w' | 'rw' | 'all' | 'ask'>>;

/** The options with which a group's primary starts its server. @hidden */
export interface ServeOptions {
  readonly app: AppDefinition;
  readonly dev: boolean;
  /** See `PrimaryCode.keyOf`. */
  readonly secret: string;
  /** Returns the user and rights of a token, or undefined if the token is not valid. */
  claimsOf(token: string): { readonly user: string; readonly spaces: SpaceRights } | undefined;
  /** Returns the current rights of a user whose updates another device delivers. */
  rightsOf(user: string): SpaceRights;
  /** Returns the same object until the list changes. */
  revocations(): Revocations;
}

/** The callbacks through which a primary's server reports its state. @hidden */
export interface ServeEvents {
  ready(): void;
  /**
   * Called when the server temporarily cannot commit and is retrying, and with undefined when it
   * has recovered.
   */
  troubled(error: OxbowError | undefined): void;
  /** Called when a space gets its first commit. */
  grew(): void;
  /** A client has commits of this history that the store lacks. */
  ahead(): void;
  /** The server has stopped working. */
  failed(error: OxbowError): void;
}

/** The server that runs inside a group's primary. @hidden */
export interface PrimaryServer {
  /** Call this when a client has connected. */
  accept(
    link: { send(frame: string): void; close(code: string): void },
  ): { received(frame: string): void; closed(code: string): void };
  /** Stops the server, and leaves the store open. */
  stop(done: () => void): void;
}
