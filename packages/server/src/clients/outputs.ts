/** What the connections of clients ask their host to do, and what they get back. */
import type { HeadsAnswer, HeadsQuestion, ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import type { NameRange } from '../space/store/state-store.js';

/** The number of a client's connection. No number is used twice while the server runs. */
export type LinkId = number;

/**
 * What a valid token says about a user. `spaces` lists the rights, by the name of a space such as
 * 'team-42', or by a pattern: 'cal/*' means all spaces whose names begin with 'cal/'.
 * With `ask`, the app's `access` decides, and the other matching entries add to its answer.
 * @hidden
 */
export interface Claims {
  /** The user's ID, or null for an anonymous user. */
  readonly user: string | null;
  readonly spaces: Readonly<Record<string, 'r' | 'w' | 'rw' | 'all' | 'ask'>>;
  /** When the token expires, in milliseconds since 1970. If this is missing, it never expires. */
  readonly expiresAtMs?: number;
  /** The claims for the app's `server` rules, as a JSON string. */
  readonly payload?: string;
}

/** Why a token was refused. The client gets `code`. */
export interface Refusal {
  readonly code: 'token-missing' | 'token-invalid' | 'token-expired' | 'auth-unavailable';
  readonly message: string;
  /** True if the token could not be checked, so that the client should try again. */
  readonly isPassing?: boolean;
  /** What has failed at the server. This is only written to the log. */
  readonly cause?: unknown;
  /** The user named by the token, if its signature is valid. This is only written to the log. */
  readonly user?: string | undefined;
}

/** One bounded search for spaces that the user may read. */
export interface Search {
  readonly claims: Claims;
  readonly ranges: readonly NameRange[];
}

export type Searched =
  /** `until`: see `NamesFound`. */
  | { readonly names: readonly SpaceId[]; readonly until: string | undefined }
  | { readonly code: string };

/** The watches of heads on one connection. */
export interface ClientWatches {
  ask(id: number, question: HeadsQuestion): void;
  /** Ends all of them. `code`: the client is told. */
  end(code?: string): void;
}

/** The severity of a log event. */
export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

/** Metrics that only increase. */
export type Counter =
  | 'links_opened'
  | 'links_refused'
  | 'frames_received'
  | 'frames_sent'
  | 'updates_received'
  | 'updates_duplicate'
  | 'updates_refused'
  | 'barriers_answered'
  | 'report_tasks'
  | 'query_runs'
  | 'app_code_stops'
  | 'kept_writes'
  | 'kept_refusals'
  | 'kept_handoffs'
  | 'entries_committed'
  | 'entries_rejected'
  | 'slots_proposed'
  | 'spaces_loaded'
  | 'spaces_dropped'
  | 'transactions'
  | 'transact_conflicts'
  | 'two_phase_repeats'
  | 'two_phase_given_up'
  | 'loans_given'
  | 'loans_taken_back';

export interface ConnectionOutputs {
  /** Sends a message to a client. Messages to the same client leave in the order of these calls. */
  send(link: LinkId, frame: string): void;
  /** The client can read compressed frames. `withPast`: see `DEFLATE_PAST`. */
  readonly compress?: ((link: LinkId, withPast: boolean) => void) | undefined;
  /**
   * Closes the connection after everything that was sent before. The host does not report when this
   * is done.
   */
  closeLink(link: LinkId, code: string): void;
  /** Checks a client's token. The host then calls `verified`. */
  verify(link: LinkId, token: string | undefined, replica: ReplicaId): void;
  /**
   * Searches for spaces. `done` is called in a later input. Without this function, clients are not
   * told that they can ask.
   */
  readonly search?: ((search: Search, done: (found: Searched) => void) => void) | undefined;
  /** Like `search`, for watches of heads. `send` is called in later inputs. */
  readonly watchHeads?:
    | ((claims: Claims, send: (id: number, answer: HeadsAnswer) => void) => ClientWatches)
    | undefined;
  log(level: LogLevel, event: string, fields: Readonly<Record<string, unknown>>): void;
}
