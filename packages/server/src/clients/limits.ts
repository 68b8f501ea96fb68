/**
 * All limits of a server: time, memory and numbers of things. `checkNodeLimits` makes sure that
 * they fit together. Names in backticks, such as `server-busy`, are the errors that a client or the
 * operator gets when a limit is reached.
 *
 * Sizes in "chars" are lengths of JavaScript strings. A turn is one round of the server's work: it
 * handles all messages that have arrived together. A slot is an entry of the replicated log; it
 * contains all commits of one turn. A slot is chosen when a majority of the servers has it on disk.
 */
import {
  checkLimits, invariant, limits as protocolLimits, mustKnowOptions, OxbowError, type OptionNames,
} from '@oxbow/sdk/internal';
import { BATCH_HEAD_CHARS, logLimits } from '../log/limits.js';
import { INDEX_UNITS } from '../space/running/app-code.js';
import { ROWS_SHARE } from '../space/store/space-size.js';

const KI = 1024;
const MI = 1024 * KI;
const DAY_MS = 86_400_000;

/** How much memory a server takes when no space is open. */
const PROCESS_BYTES = 64 * MI;
const SPACES_BYTES_MIN = 16 * MI;
/** The memory limit of Node on most machines. */
const PROCESS_BYTES_USUAL = 4 * KI * MI;

/**
 * The server's limits and timeouts. You can override any of them with the `limits` option of
 * {@link createServer}.
 */
export interface NodeLimits {
  /**
   * How long a new client may take to send its first message with a valid token. After that, its
   * connection is closed with `hello-timeout`.
   */
  readonly helloMs: number;
  /** A connection on which nothing has arrived for this long is closed with `link-silent`. */
  readonly silentMs: number;
  /**
   * The server sends a ping on a connection that has been idle for this long, at most 20,000 ms.
   * Lower it if a proxy closes idle connections sooner.
   */
  readonly pingMs: number;
  /** How often the server checks its connections for timeouts. @hidden */
  readonly tickMs: number;
  /**
   * How many clients with a valid token may be connected at once. If there are more, the server
   * closes a connection of the user who has the most, or refuses the new client with
   * `too-many-links`.
   */
  readonly linksMax: number;
  /**
   * How many patterns of space names one token may contain. A token with more is refused with
   * `token-invalid`.
   */
  readonly claimPatternsMax: number;
  /**
   * How many users' rights the server remembers. It needs them only to log when a user's rights
   * change.
   * @hidden
   */
  readonly rememberedRightsMax: number;
  /**
   * How many spaces may be in memory at once. Each takes five kilobytes plus its rows. The default
   * gives each connected client room for one private and one shared space. When another space is
   * needed, the server closes an unused one, or one that belongs to the user with the most open. If
   * it can't, the client gets `server-busy`.
   */
  readonly spacesMax: number;
  /**
   * How much memory the rows of one space may take. A larger space is not opened, and the client
   * gets `space-too-large`. The defaults of this limit, `spacesBytesMax` and `spaceFullBytes`
   * depend on how much memory the process has.
   */
  readonly spaceBytesMax: number;
  /**
   * The memory that all open spaces may take together. Above it, spaces that nobody uses are
   * closed, and then the largest one. If that is impossible, clients get `server-busy`.
   */
  readonly spacesBytesMax: number;
  /**
   * An update that would make the app's rows in a space take more memory than this is rejected with
   * `space-full`. The limit is below `spaceBytesMax`, so that a full space can still be opened.
   */
  readonly spaceFullBytes: number;
  /**
   * How many updates one user may make in an hour, across all spaces. Beyond that, the client gets
   * `user-quota-used` and keeps its updates for later. Updates in a space to which the token has
   * the right `all` are exempt. By default, there is no limit.
   */
  readonly userUpdatesPerHourMax: number;
  /** Like `userUpdatesPerHourMax`, but for the size of the user's commits, in characters. */
  readonly userCharsPerHourMax: number;
  /**
   * How far back clients can read the past of a space, in milliseconds. With the default of 0, the
   * server keeps no earlier values of rows.
   */
  readonly historyMs: number;
  /** For how long after `oxbow restore --recover` a lost update waits for the ones before it. */
  readonly recoveryWaitMs: number;
  /**
   * How many files one space may have. Further uploads get `files-quota-used`. A file counts from
   * the start of its upload until it is deleted.
   */
  readonly spaceFilesMax: number;
  /** Like `spaceFilesMax`, but for the total size of the files. */
  readonly spaceFileBytesMax: number;
  /**
   * How many bytes one user may upload to one node in about a week. By default, the only rule is
   * that a user must leave as much room for others as they take.
   */
  readonly userFileBytesMax: number;
  /** The size of all files together, if PostgreSQL keeps them. Further uploads wait. */
  readonly databaseFileBytesMax: number;
  /** A file is deleted when no row has named it for this long, and for `historyMs`. */
  readonly fileGraceMs: number;
  /** How often the server searches changed spaces for files that no row names. */
  readonly fileSearchMs: number;
  /** How long a ticket for files lasts, unless the token ends earlier. */
  readonly fileTicketMs: number;
  /** A space that no client has had open for this long is removed from memory. */
  readonly idleMs: number;
  /**
   * How many of each user's replicas count as active in a space, starting with those that wrote
   * most recently. (A replica is one client's copy of the data, such as a browser profile.) A
   * client that downloads all rows is told about its own user's active replicas.
   */
  readonly replicasActiveMax: number;
  /**
   * How many replicas of all users together are active in one space. When a further one writes, the
   * one that wrote longest ago is retired. A client with `peers()` is told about all active ones.
   */
  readonly replicasPerSpaceMax: number;
  /** How many of other users' most recent replicas a client without `peers()` is told about. */
  readonly replicasListedMax: number;
  /**
   * How many replicas of one user may be active, if the token contains the user's name. The default
   * is enough for hundreds of devices. It is also enough for years of private browser windows, each
   * of which is a new replica. A client that opens the space may be told about all of them.
   */
  readonly replicasPerUserMax: number;
  /**
   * How long a refused client should wait before it tries again, if the server is busy, starting or
   * stopping.
   */
  readonly retryMs: number;
  /**
   * How long a refused client should wait before it tries again, if no server is the leader. An
   * election takes less than a second.
   */
  readonly noLeaderRetryMs: number;
  /**
   * A client can ask which commit its read must include to be up to date. To answer, the server
   * asks the log. This is how many such questions to the log may be open at once; clients that ask
   * later share the next one.
   * @hidden
   */
  readonly barrierRoundsMax: number;
  /**
   * The size of the updates of one client that wait because the log is full or the user has used up
   * their part of the turn. A client that follows the protocol never sends more. One that does is
   * disconnected with `window-exceeded`.
   * @hidden
   */
  readonly waitingCharsPerLinkMax: number;
  /**
   * The size of the waiting updates of all clients together. Above it, clients get `server-busy`.
   */
  readonly waitingCharsMax: number;
  /**
   * How many reads, writes and scanned rows mutations may take in one turn. Slow updates count
   * by their time. A user who has taken as much as is left for all others must wait for the next
   * turn. The last update may exceed the limit.
   * @hidden
   */
  readonly stepsPerTurnMax: number;
  /**
   * How much of an index is built in one turn: rows, or 32 bytes each in a multi-entry index.
   * @hidden
   */
  readonly indexUnitsPerTurn: number;
  /**
   * How much processor time the app's code may take for one update, right or row. Then it is
   * stopped, and an update is rejected with `limit-exceeded`. The server does nothing else
   * meanwhile.
   */
  readonly appCodeMs: number;
  /** How long one turn migrates rows. It migrates at least one. @hidden */
  readonly migrationMsPerTurn: number;
  /**
   * The same as `appCodeMs` for the `map` of a report in one space, and for a named query. They
   * fail with `report-too-slow` and `query-too-slow`.
   */
  readonly reportMapMs: number;
  /**
   * The memory that open queries may take. A pair of a query and a space takes a kilobyte plus its
   * arguments, what it has read and its last answer. Above the limit, the user who takes the most
   * gets `too-many-queries`. The default depends on how much memory the process has.
   */
  readonly queriesBytesMax: number;
  /**
   * The memory for the answers to calls over HTTP, until their callers have read them. When it is
   * full, the user who takes the most gets `too-many-calls`, or loses an unread answer. Default: an
   * eighth of the process's memory, but 64 to 256 MiB.
   */
  readonly answersBytesMax: number;
  /**
   * The memory for the bodies of calls over HTTP. A user who would take more than remains free gets
   * `too-many-calls`. It has the same default as `answersBytesMax`.
   */
  readonly bodiesBytesMax: number;
  /**
   * The memory for the clients that have fallen back to HTTP. When it is full, the transfers of the
   * newest connections end with `server-busy`, beginning with those of a user who takes more than
   * an eighth. Default: an eighth of the process's memory, but at least 32 MiB.
   */
  readonly httpLinksBytesMax: number;
  /** A space that a query has read stays in memory for this long, unless memory is short. */
  readonly queriedIdleMs: number;
  /**
   * The size of what the server sends to clients in one turn. Rows count even if the client turns
   * out to have them already.
   * @hidden
   */
  readonly toldCharsPerTurnMax: number;
  /** The size of one slot of the log. @hidden */
  readonly payloadBytesMax: number;
  /** How many slots may be proposed but not chosen yet. @hidden */
  readonly slotsInFlightMax: number;
  /** The total size of the slots that may be proposed but not chosen yet. @hidden */
  readonly bytesInFlightMax: number;
  /**
   * A group counts as under load once this many commits are executed but not chosen. New commits
   * then wait for the slots in flight, so that more of them share a slot.
   * @hidden
   */
  readonly batchingEntriesMin: number;
  /** The longest that a commit waits to share a slot under load. @hidden */
  readonly batchingMsMax: number;
  /**
   * How many commits may be executed but not chosen yet. Above this limit or `charsInFlightMax`,
   * clients must hold back further updates, and only one message may exceed it. Both limits also
   * keep short the message in which the server lists the replicas that have such commits.
   * @hidden
   */
  readonly entriesInFlightMax: number;
  /** The total size of the commits that may be executed but not chosen yet. @hidden */
  readonly charsInFlightMax: number;
  /**
   * How many slots may be chosen while the tables on disk do not include them yet. Above it,
   * updates wait.
   * @hidden
   */
  readonly slotsUnappliedMax: number;
  /**
   * How many of its newest commits each space keeps in memory. A client that was offline only
   * briefly gets these commits instead of all rows. A large space keeps this many for each 32,768
   * rows, and at most eight times as many. The outcomes of older commits stay until their authors
   * have seen them.
   */
  readonly keptEntriesMax: number;
  /** The total size of the commits that each space keeps in memory. It grows in the same way. */
  readonly keptCharsMax: number;
  /**
   * A commit is deleted from the disk when it is older than this and than `historyMs`. The default
   * is 30 days. A client that has missed it gets all rows. Commits in PostgreSQL do not expire.
   */
  readonly keptMs: number;
  /**
   * The total size of the commits that all spaces keep in memory. Above it, the spaces with the
   * longest lists drop half of theirs. The cache that readers share may take half as many
   * bytes in addition, and at most 64 MiB.
   */
  readonly keptCharsInAllMax: number;
  /**
   * The size of one commit that the server makes itself. It makes such commits to convert rows to a
   * new version of the app, and to save the results of updates for clients that are offline.
   * @hidden
   */
  readonly liftCharsMax: number;
}

export const nodeLimits: NodeLimits = {
  helloMs: protocolLimits.helloTimeoutMs,
  silentMs: 90_000,
  pingMs: protocolLimits.serverPingMs,
  tickMs: 250,
  linksMax: 20_000,
  claimPatternsMax: 1_000,
  rememberedRightsMax: 200_000,
  spacesMax: 40_000,
  ...roomForSpaces(PROCESS_BYTES_USUAL),
  userUpdatesPerHourMax: Number.MAX_SAFE_INTEGER,
  userCharsPerHourMax: Number.MAX_SAFE_INTEGER,
  historyMs: 0,
  recoveryWaitMs: 86_400_000,
  spaceFilesMax: 100_000,
  spaceFileBytesMax: 10 * KI * MI,
  userFileBytesMax: Number.MAX_SAFE_INTEGER,
  databaseFileBytesMax: 10 * KI * MI,
  fileGraceMs: 30 * DAY_MS,
  fileSearchMs: DAY_MS,
  fileTicketMs: DAY_MS / 24,
  idleMs: 5 * 60_000,
  replicasActiveMax: 4_000,
  replicasPerSpaceMax: 100_000,
  replicasListedMax: 1_000,
  replicasPerUserMax: 5_000,
  retryMs: 2_000,
  noLeaderRetryMs: 100,
  barrierRoundsMax: 64,
  waitingCharsPerLinkMax: protocolLimits.windowChars + 2 * protocolLimits.frameCharsMax,
  waitingCharsMax: 256 * MI,
  stepsPerTurnMax: 500_000,
  indexUnitsPerTurn: INDEX_UNITS,
  appCodeMs: 700,
  migrationMsPerTurn: 50,
  reportMapMs: 500,
  queriesBytesMax: 300 * MI,
  answersBytesMax: 256 * MI,
  bodiesBytesMax: 256 * MI,
  httpLinksBytesMax: PROCESS_BYTES_USUAL / 8,
  queriedIdleMs: 60 * 60_000,
  toldCharsPerTurnMax: 4 * protocolLimits.windowChars,
  payloadBytesMax: 12 * MI,
  slotsInFlightMax: 128,
  bytesInFlightMax: 48 * MI,
  batchingEntriesMin: 8,
  batchingMsMax: 10,
  entriesInFlightMax: 8 * KI,
  charsInFlightMax: 64 * MI,
  slotsUnappliedMax: 10_000,
  keptEntriesMax: 4 * KI,
  keptCharsMax: 4 * MI,
  keptMs: 30 * 86_400_000,
  keptCharsInAllMax: 256 * MI,
  liftCharsMax: 256 * KI,
};

/** Returns the memory limits for spaces, for a process that has `processBytes` of memory. */
export function roomForSpaces(
  processBytes: number,
): Pick<NodeLimits, 'spacesBytesMax' | 'spaceBytesMax' | 'spaceFullBytes'> {
  const free = Math.max(0, processBytes - PROCESS_BYTES);
  const spacesBytesMax = Math.max(SPACES_BYTES_MIN, Math.floor(free * 0.6));
  const spaceBytesMax = Math.floor(spacesBytesMax * 0.75);
  const spaceFullBytes = Math.floor(spaceBytesMax * ROWS_SHARE);
  return { spacesBytesMax, spaceBytesMax, spaceFullBytes };
}

/**
 * Limits of the network connections. A link is the connection of a client that speaks Oxbow's
 * protocol.
 */
export interface SocketLimits {
  /**
   * The largest message of a client whose token is not checked yet. It is small, because anybody
   * can connect.
   */
  readonly greetingBytesMax: number;
  /**
   * How many bytes may wait for one client to read them. A client that is slower is disconnected
   * with `slow-reader`.
   */
  readonly unreadBytesMax: number;
  /**
   * The same for all clients together. Above it, the clients with the most unread bytes are
   * disconnected.
   */
  readonly unreadBytesInAllMax: number;
  /**
   * When the server closes a connection, how long it waits for the client to confirm this. Then it
   * cuts the connection.
   */
  readonly goodbyeMs: number;
  /**
   * The number of links, including those of clients whose token is not checked yet. It is higher
   * than `linksMax`, so that new clients can always present their token.
   */
  readonly openLinksMax: number;
  /** The number of all network connections, including those for plain HTTP requests. */
  readonly connectionsMax: number;
  /** How long a client may take to send the headers of an HTTP request. */
  readonly headersMs: number;
  readonly headerBytesMax: number;
  /** How many requests for files may be under way. Each holds one chunk in memory. */
  readonly transfersMax: number;
  /** Such a request is cut if no byte moves for this long. */
  readonly transferSilentMs: number;
  /**
   * How long an HTTP connection stays open without a request. If a load balancer kept it for
   * longer, it would send a request just as the server closes. Cloudflare waits for 900 s.
   */
  readonly keepAliveMs: number;
  /**
   * A backup is cancelled if its receiver reads nothing for this long. While a backup is open, the
   * files of the database grow.
   */
  readonly unreadMs: number;
  /**
   * How long a server that stops may take to finish its work. Then it stops anyway. Nothing is
   * lost, because every commit that a client knows of is in the log.
   */
  readonly drainMs: number;
}

/** How many bytes one character can take in JSON: control characters are written as `\u0007`. */
const BYTES_PER_CHAR_MAX = 6;

export const socketLimits: SocketLimits = {
  greetingBytesMax: BYTES_PER_CHAR_MAX * protocolLimits.tokenCharsMax + 4 * KI,
  unreadBytesMax: 4 * protocolLimits.frameBytesMax,
  unreadBytesInAllMax: 256 * MI,
  goodbyeMs: 2_000,
  openLinksMax: 24_000,
  connectionsMax: 25_000,
  headersMs: 10_000,
  headerBytesMax: 16 * KI,
  transfersMax: 256,
  transferSilentMs: 30_000,
  keepAliveMs: 920_000,
  unreadMs: 60_000,
  drainMs: 10_000,
};

/** What the kernel doesn't take of a socket's frames waits on the heap. */
export function unreadBytesInAllFor(processBytes: number): number {
  const { unreadBytesMax, unreadBytesInAllMax } = socketLimits;
  return Math.min(unreadBytesInAllMax, Math.max(2 * unreadBytesMax, processBytes / 4));
}

/**
 * Returns the limits for a process with `processBytes` of memory. Those in `given` replace the
 * defaults. Errors: `config-invalid` names the limit that is wrong.
 */
export function resolveNodeLimits(
  given: Partial<NodeLimits> = {}, processBytes = PROCESS_BYTES_USUAL,
): NodeLimits {
  const names = Object.fromEntries(Object.keys(nodeLimits).map((name) => [name, true]));
  // reason: `nodeLimits` has every limit.
  mustKnowOptions('`limits`', given, names as OptionNames<NodeLimits>, 'config-invalid');
  const room = roomForSpaces(processBytes);
  // The newest commits of the spaces take memory in addition to their rows.
  const keptCharsInAllMax = Math.min(nodeLimits.keptCharsInAllMax, room.spacesBytesMax / 4);
  const callsBytes = Math.max(64 * MI, Math.floor(processBytes / 8));
  const limits = {
    ...nodeLimits, ...room,
    keptCharsInAllMax: Math.max(nodeLimits.keptCharsMax, Math.floor(keptCharsInAllMax)),
    queriesBytesMax: Math.min(nodeLimits.queriesBytesMax, Math.floor(room.spacesBytesMax / 8)),
    answersBytesMax: Math.min(nodeLimits.answersBytesMax, callsBytes),
    bodiesBytesMax: Math.min(nodeLimits.bodiesBytesMax, callsBytes),
    httpLinksBytesMax: Math.max(32 * MI, Math.floor(processBytes / 8)),
    ...given,
  };
  checkNodeLimits(limits);
  return limits;
}

/**
 * Errors: `config-invalid` if a limit is not a positive whole number, or contradicts another limit,
 * the protocol or the log.
 */
export function checkNodeLimits(limits: NodeLimits): void {
  for (const [name, value] of Object.entries(limits)) {
    const least = name === 'historyMs' || name === 'recoveryWaitMs' ? 0 : 1;
    must(Number.isSafeInteger(value) && value >= least, name, `it must be a whole number of at least ${least}, not ${value}`);
  }
  checkPayloads(limits);
  const {
    windowChars, frameCharsMax, pingIntervalMs, ackDelayMs, vectorReplicasMax, updatesPerMessageMax,
  } = protocolLimits;
  // A client may send as much as the protocol's window allows. Its last message may go beyond the
  // window. A further message may wait although it is acknowledged, because a part of it was
  // executed.
  const perLinkMin = windowChars + 2 * frameCharsMax;
  must(
    limits.waitingCharsPerLinkMax >= perLinkMin, 'waitingCharsPerLinkMax',
    `a client that keeps to flow control must never exceed it: at least ${perLinkMin}`,
  );
  must(
    limits.waitingCharsMax >= limits.waitingCharsPerLinkMax, 'waitingCharsMax',
    `one link alone must have room: at least waitingCharsPerLinkMax (${limits.waitingCharsPerLinkMax})`,
  );
  must(
    limits.silentMs > 2 * pingIntervalMs, 'silentMs',
    `clients ping only so often: more than ${2 * pingIntervalMs}`,
  );
  must(
    limits.pingMs <= protocolLimits.serverPingMs, 'pingMs',
    `a hidden tab acknowledges data only when it gets a ping: at most ${protocolLimits.serverPingMs}`,
  );
  must(
    limits.keptCharsInAllMax >= limits.keptCharsMax, 'keptCharsInAllMax',
    `one space must have room for its log: at least keptCharsMax (${limits.keptCharsMax})`,
  );
  must(
    limits.spacesBytesMax >= limits.spaceBytesMax, 'spacesBytesMax',
    `the largest space must open: at least spaceBytesMax (${limits.spaceBytesMax})`,
  );
  must(
    limits.spaceFullBytes <= limits.spaceBytesMax, 'spaceFullBytes',
    `a full space must still open with the memory that there is: at most ${limits.spaceBytesMax} bytes`,
  );
  const entriesMax = vectorReplicasMax - updatesPerMessageMax;
  must(
    limits.entriesInFlightMax <= entriesMax, 'entriesInFlightMax',
    `clients cannot read the names of more: at most ${entriesMax}`,
  );
  must(limits.tickMs <= ackDelayMs, 'tickMs', `acks must be sent in time: at most ${ackDelayMs}`);
  must(
    limits.linksMax < socketLimits.openLinksMax, 'linksMax',
    `new clients need room to say hello: less than ${socketLimits.openLinksMax}`,
  );
}

function checkPayloads(limits: NodeLimits): void {
  // A JavaScript char takes at most three bytes in UTF-8.
  const payloadMin = 3 * (protocolLimits.entryCharsMax + BATCH_HEAD_CHARS);
  must(
    limits.payloadBytesMax >= payloadMin, 'payloadBytesMax',
    `a slot must hold the largest entry: at least ${payloadMin}`,
  );
  must(
    limits.bytesInFlightMax >= limits.payloadBytesMax, 'bytesInFlightMax',
    `there must be room for the largest slot: at least payloadBytesMax (${limits.payloadBytesMax})`,
  );
  const taken = 'the log must have room for every proposal';
  must(
    limits.payloadBytesMax <= logLimits.payloadBytesMax, 'payloadBytesMax',
    `${taken}: at most ${logLimits.payloadBytesMax}`,
  );
  must(
    limits.bytesInFlightMax < logLimits.windowBytesMax, 'bytesInFlightMax',
    `${taken}: less than ${logLimits.windowBytesMax}`,
  );
  must(
    limits.slotsInFlightMax <= logLimits.windowSlotsMax, 'slotsInFlightMax',
    `${taken}: at most ${logLimits.windowSlotsMax}`,
  );
}

/** Throws `invariant` if limits contradict each other or the protocol. */
export function checkSocketLimits(limits: SocketLimits): void {
  const { frameBytesMax, frameCharsMax, windowChars } = protocolLimits;
  invariant(
    limits.unreadBytesMax >= frameBytesMax + 3 * (windowChars + frameCharsMax),
    'a client that keeps to flow control is no slow reader, even while a large frame is under way',
  );
  invariant(
    limits.unreadBytesInAllMax >= 2 * limits.unreadBytesMax,
    'one slow reader alone reaches only its own limit',
  );
  invariant(limits.openLinksMax < limits.connectionsMax, 'probes can connect when all links are taken');
  invariant(limits.goodbyeMs < limits.drainMs, 'links have time to close before a drain is cut short');
}

function must(condition: boolean, name: string, rule: string): void {
  if (!condition) throw unusable(name, rule);
}

const unusable = (name: string, rule: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use the limit '${name}': ${rule}.`);

checkLimits();
checkNodeLimits(nodeLimits);
checkSocketLimits(socketLimits);
