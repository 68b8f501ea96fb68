/** Why a client is disconnected. */
export interface Refused {
  readonly code: string;
  readonly message: string;
  /** True if the client should try again. */
  readonly isPassing?: boolean;
  /** How long the client should wait before it tries again. Default: `NodeLimits.retryMs`. */
  readonly retryMs?: number;
  /** The URL of the server that can serve the client. */
  readonly redirect?: string;
}

/**
 * The code with which a group refuses a space that another group has. Clients never get it: the
 * router of their node finds the other group.
 */
export const SPACE_MOVED = 'space-moved';

/** The refusal of a space to which a renewed token gives no right any more. */
export const RIGHT_ENDED = {
  code: 'access-ended', message: 'Your right to read this space has ended.',
};

export const TOO_DEEP: Refused = { code: 'bad-message', message: 'Cannot read the frame: it is nested too deeply.' };
export const TOO_MANY_PATTERNS: Refused = { code: 'token-invalid', message: 'The token names too many spaces. Use patterns.' };
export const EXPIRED: Refused = { code: 'token-expired', message: 'The token has expired. Reconnect with a new one.' };
export const NOT_RENEWED: Refused = {
  code: 'token-expired', message: 'Your rights may have changed. Reconnect with a new token.',
};
export const LATE: Refused = { code: 'hello-timeout', message: 'The client sent no hello in time, or its token could not be checked in time.' };
export const SILENT: Refused = { code: 'link-silent', message: 'Nothing was heard for too long: ping more often.' };
export const SUPERSEDED: Refused = { code: 'superseded', message: 'The replica has a newer link.', isPassing: true };
export const STOPPING: Refused = { code: 'server-stopping', message: 'The server is shutting down. Try again.', isPassing: true };
export const TOO_MANY_LINKS: Refused = {
  code: 'too-many-links', message: 'The server has too many connections. Try again.', isPassing: true,
};
export const FAILED: Refused = {
  code: 'internal-error', message: 'The server failed on this link. Its log says why.', isPassing: true,
};
export const SLICE_LOST: Refused = {
  code: 'server-busy', isPassing: true,
  message: 'The server no longer has the first part of a long message. Send it again.',
};
