/** The limits of calls over HTTP. Names in backticks are the errors that a caller gets. */
import { limits as protocolLimits } from '@oxbow/sdk/internal';

const MI = 1024 * 1024;

export const callLimits = {
  /** The size of a request's body (`body-too-large`). */
  bodyBytesMax: protocolLimits.updateCharsMax,
  /** A body that takes this little memory is never refused. */
  smallBodyBytes: 16_384,
  /** An answer of this size takes less than its connection, so it is never refused or cut. */
  smallAnswerBytes: 4_096,
  /** How long a caller may take to send its body (`body-too-slow`). */
  bodyMs: 10_000,
  /** How long a request waits for a leader and its answer. */
  answerMs: 10_000,
  /** How many requests one user may have under way on a node (`too-many-calls`). */
  requestsPerUserMax: 64,
  /** A link takes new requests for this long. The next link checks the token again. */
  linkMs: 60_000,
  /** The share of a node's links that may be kept for later requests. Devices need the rest. */
  linksShare: 0.05,
  /** A backend may sign a new token for each request, and each token has its own link. */
  linksPerUserMax: 8,
  /** How many spaces a link keeps open for later calls. */
  spacesPerLinkMax: 256,
  /** For how many users a node remembers the replica ids of their calls. */
  writersMax: 100_000,
  /** The spaces of one query (`too-many-spaces`), and how many of them are asked at a time. */
  querySpacesMax: 1_024,
  querySpacesAtOnce: 16,
  /** The patterns among them (`too-many-spaces`). Each costs a search. */
  queryPatternsMax: 16,
  /** The results of all spaces of one query together (`query-too-large`). */
  queryCharsMax: 8 * MI,
} as const;
