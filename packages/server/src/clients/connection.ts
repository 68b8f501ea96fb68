/**
 * The connection of one client: hello, token, welcome, expiry, silence and the end. After the
 * welcome, a `ClientHandler` gets the client's frames: either a group on this node, or the router.
 *
 *   greeting ──hello──> verifying ──valid token, and room for the client──> live ──> ended
 *
 * An invalid frame, or a bug that it triggers, closes this connection with an error code and
 * disturbs no other client.
 */
import {
  CALLS, decodeHeadsQuestion, decodeListQuestion, decodeMessage, DEFLATE, DEFLATE_PAST,
  encodeHeadsAnswer, encodeListAnswer, encodeMessage, kindOf, limits as protocolLimits,
  negotiateVersion, OxbowError, QUERIES, queryNames, QUIET, ruleOf, SLICED, SliceReceiver, SLICES,
  SliceSender, type AppDefinition, type FrameKind, type Hello, type Message, type ReplicaId,
  type Welcome,
} from '@oxbow/sdk/internal';
import type { Certifier } from './certifier.js';
import type { NodeLimits } from './limits.js';
import { Listing } from './listing.js';
import { isTooDeep } from './nesting.js';
import type {
  Claims, ClientWatches, ConnectionOutputs, Counter, LinkId, Refusal,
} from './outputs.js';
import {
  EXPIRED, FAILED, LATE, NOT_RENEWED, SILENT, SLICE_LOST, TOO_DEEP, TOO_MANY_PATTERNS, type Refused,
} from './refused.js';
import { EVERYBODY, Renewal } from './renewal.js';
import { isExpired, withTaken } from './rights.js';
import type { TickList } from './tick-list.js';
import type { Turn } from './turn.js';
import type { UnfinishedUploads } from './unfinished-uploads.js';

/** A client whose token is valid. */
export interface Client {
  readonly hello: Hello;
  /** The version of the protocol that both sides speak. */
  readonly version: number;
  readonly claims: Claims;
}

/** Serves a client after its welcome. If a method throws, only this connection is closed. */
export interface ClientHandler {
  /**
   * Passes messages that are about the connection itself to `ClientConnection.onMessage`. `kind`:
   * see `kindOf`.
   */
  onFrame(frame: string, kind: FrameKind | undefined): void;
  /** Much data is crossing the link, so the client's acks and answers may come late. */
  onBusy?(): void;
  /** The same user has other claims from now on, or the same ones with another end. */
  changeClaims(claims: Claims): void;
  tick(): void;
  /**
   * Until this time of `Turn.elapsedMs`, `tick` has nothing to do, unless a frame comes or goes, or
   * the handler calls `ClientConnection.wake`. Absent: call it at each tick.
   */
  readonly restsUntilMs?: number;
  /** The connection has ended, and sends nothing more. */
  end(): void;
}

export interface ConnectionParts {
  readonly app: AppDefinition;
  readonly limits: NodeLimits;
  readonly certifier?: Pick<Certifier, 'publicKeys'> | undefined;
  /** What the welcome announces. Default: what the app and the outputs offer. */
  readonly features?: readonly string[];
  /** Whether a client that asks for calls over HTTP may send them. Default: no. */
  readonly takesCalls?: boolean;
  readonly turn: Turn;
  readonly outputs: ConnectionOutputs;
  readonly count: (counter: Counter) => void;
  /** Why no client is served now. Undefined: clients are served. */
  readonly closedFor: () => Refused | undefined;
}

/** Counts what clients with a valid token have done. See cluster/complaints.ts. */
export interface Contact {
  /** Frames after the welcome. */
  heard: number;
  /** Those of them that came over quiet links, whose clients may be silent for longer. */
  heardQuiet: number;
  /** Clients that said they cannot reach the present leader. */
  complaints: number;
}

export interface TableParts extends ConnectionParts {
  readonly contact: Contact;
  readonly ticks: TickList<ClientConnection>;
  /** By the client's replica id. */
  readonly slices: UnfinishedUploads<SliceReceiver>;
}

type Phase<Handler> =
  | { readonly kind: 'greeting' }
  | { readonly kind: 'verifying'; readonly hello: Hello; readonly version: number }
  | { readonly kind: 'live'; readonly client: Client; readonly handler: Handler }
  | { readonly kind: 'ended' };

/** The messages that a client may send before its token is checked. Others are not even decoded. */
const EARLY: ReadonlySet<Message['kind']> = new Set(['hello', 'ping', 'pong', 'fail']);
const PING = encodeMessage({ kind: 'ping' });
const PONG = encodeMessage({ kind: 'pong' });

export class ClientConnection<Handler extends ClientHandler = ClientHandler> {
  readonly id: LinkId;
  /**
   * True: a router has verified the token. It also logs and counts the client, notices its silence,
   * and limits the number of clients.
   */
  readonly isForwarded: boolean;
  /** In the time of `Turn.elapsedMs`. */
  readonly openedMs: number;
  readonly #parts: TableParts;
  readonly #ended: (code: string) => void;
  #phase: Phase<Handler> = { kind: 'greeting' };
  #heardMs: number;
  /** When the client gets a ping. Never, unless the link is quiet (`QUIET`). */
  #pingAtMs = Infinity;
  #isResting = false;
  #user: string | null | undefined;
  #replica: ReplicaId | undefined;
  #renewal: Renewal | undefined;
  #listing: Listing | undefined;
  /** Undefined until the client asks for slices. */
  #slicer: SliceSender | undefined;
  #watches: ClientWatches | undefined;
  /** Users whose rights have changed while the first token was being checked. */
  #changedUsers: Set<string | null | undefined> | undefined;

  constructor(
    id: LinkId, isForwarded: boolean, parts: TableParts, ended: (code: string) => void,
  ) {
    this.id = id;
    this.isForwarded = isForwarded;
    this.#parts = parts;
    this.#ended = ended;
    this.openedMs = parts.turn.elapsedMs;
    this.#heardMs = this.openedMs;
  }

  /** The user whom a correctly signed token names, even if the token was refused. */
  get user(): string | null | undefined {
    return this.#user;
  }

  /** Undefined until the token is accepted. */
  get replica(): ReplicaId | undefined {
    return this.#replica;
  }

  /** The fields that name this client in the log. */
  get who(): Readonly<Record<string, unknown>> {
    return { link: this.id, user: this.#user, replica: this.#replica };
  }

  /** Undefined before the welcome, and after the end. */
  get handler(): Handler | undefined {
    return this.#phase.kind === 'live' ? this.#phase.handler : undefined;
  }

  get isEnded(): boolean {
    return this.#phase.kind === 'ended';
  }

  // Frames.

  /** Never throws, whatever the text is. */
  onFrame(frame: string): void {
    const phase = this.#phase;
    if (phase.kind === 'ended') return;
    this.count('frames_received');
    this.wake();
    this.#heardMs = this.#parts.turn.elapsedMs;
    try {
      if (isTooDeep(frame)) return this.refuse(TOO_DEEP);
      if (phase.kind !== 'live') {
        const message = this.decode(frame, EARLY);
        if (message !== undefined) this.onMessage(message);
      } else if (this.checkToken()) {
        this.#parts.contact.heard += 1;
        const kind = kindOf(frame);
        if (this.#pingAtMs !== Infinity) this.#onQuietFrame(kind);
        if (kind === 'list') this.#onListQuestion(frame, phase.client.claims);
        else if (kind === 'watch') this.#onHeadsQuestion(frame, phase.client.claims);
        else if (ruleOf(kind).feature === SLICES) this.#onSliceFrame(frame, kind, phase);
        else phase.handler.onFrame(frame, kind);
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  /**
   * Other frames do not postpone the ping, because it also asks for the ack that the client owes,
   * and a hidden tab may pass on the frames of other tabs while its own timers stand still.
   */
  #onQuietFrame(kind: FrameKind | undefined): void {
    this.#parts.contact.heardQuiet += 1;
    if (kind === 'ack' || kind === 'pong') this.#planPing();
  }

  #onSliceFrame(
    frame: string, kind: FrameKind | undefined,
    { client, handler }: Phase<Handler> & { readonly kind: 'live' },
  ): void {
    const { hello: { replica, features }, claims: { user } } = client;
    if (features?.includes(SLICES) !== true) return this.unexpected(String(kind));
    if (kind === 'sliced') return handler.onBusy?.();
    const { slices, turn: { elapsedMs: atMs } } = this.#parts;
    const upload = slices.get(user, replica) ?? new SliceReceiver();
    try {
      if (kind === 'slices') {
        (this.#slicer ??= new SliceSender()).onAsked(frame);
        upload.expire(atMs);
        return this.send(upload.ask());
      }
      const reception = upload.take(frame, atMs);
      if (reception.kind === 'gap') return this.refuse(SLICE_LOST);
      this.send(SLICED);
      handler.onBusy?.();
      if (reception.kind === 'whole') this.onFrame(reception.frame);
    } catch (error) {
      this.blame(error);
    } finally {
      slices.set(replica, { user, upload, size: upload.chars, atMs });
    }
  }

  #planPing(): void {
    const { turn, limits: { pingMs, silentMs } } = this.#parts;
    this.#pingAtMs = turn.elapsedMs + Math.min(pingMs, silentMs / 2);
  }

  /** Undefined: the frame is invalid, and the client was refused. */
  decode(frame: string, kinds?: typeof EARLY): Message | undefined {
    try {
      return decodeMessage(frame, kinds);
    } catch (error) {
      this.blame(error);
      return undefined;
    }
  }

  /** Handles a message that is not about a space. */
  onMessage(message: Message): void {
    switch (message.kind) {
      case 'hello':
        return this.#onHello(message);
      case 'ping':
        return this.send(PONG);
      case 'pong':
        // A router gets no pings. Its pong says that its client's link is busy.
        return this.isForwarded ? this.handler?.onBusy?.() : undefined;
      case 'fail':
        return message.space === undefined ? this.end('client-refused') : this.unexpected('fail');
      default:
        return this.unexpected(message.kind);
    }
  }

  send(frame: string): void {
    if (this.#phase.kind === 'ended') return;
    this.count('frames_sent');
    this.wake();
    const sliced = this.#slicer?.slice(frame);
    if (sliced === undefined) this.#parts.outputs.send(this.id, frame);
    else for (const slice of sliced.frames) this.#parts.outputs.send(this.id, slice);
  }

  count(counter: Counter): void {
    if (!this.isForwarded) this.#parts.count(counter);
  }

  // The greeting.

  /** Networks may repeat messages, so a repeated hello is no mistake. */
  #onHello(hello: Hello): void {
    const phase = this.#phase;
    if (phase.kind === 'greeting') {
      if (this.greet(hello)) this.#parts.outputs.verify(this.id, hello.token, hello.replica);
    } else if (phase.kind !== 'ended') {
      const first = phase.kind === 'live' ? phase.client.hello : phase.hello;
      if (first.replica !== hello.replica) this.unexpected('second hello');
      else this.#renewal?.onHello(hello);
    }
  }

  /** Returns true if `onVerified` is next, and false if the client was refused. */
  greet(hello: Hello): boolean {
    const closed = this.#parts.closedFor();
    const ofApp = refusalOfApp(hello, this.#parts.app);
    // A complaint counts only with a valid token. So that client is refused after the check.
    const refused = ofApp === undefined && isComplaint(hello, closed) ? undefined : closed ?? ofApp;
    try {
      if (refused !== undefined) this.refuse(refused);
      else this.#phase = { kind: 'verifying', hello, version: negotiateVersion(hello.versions) };
    } catch (error) {
      this.blame(error);
    }
    return !this.isEnded;
  }

  /** If this returns a client, the caller must call `welcome` or `refuse`. */
  onVerified(result: Claims | Refusal): Client | undefined {
    const phase = this.#phase;
    if (phase.kind === 'live') this.#onRenewed(result, phase);
    if (phase.kind !== 'verifying') return undefined;
    const isOutdated = [result.user, EVERYBODY].some((user) => this.#changedUsers?.has(user));
    this.#changedUsers = undefined;
    if (isOutdated) {
      this.#parts.outputs.verify(this.id, phase.hello.token, phase.hello.replica);
      return undefined;
    }
    const { limits, turn, closedFor } = this.#parts;
    this.#user = result.user;
    if ('code' in result) this.refuse(result);
    else if (Object.keys(result.spaces).length > limits.claimPatternsMax) {
      this.refuse(TOO_MANY_PATTERNS);
    } else if (isExpired(result, turn.now)) this.refuse(EXPIRED);
    else {
      const { hello, version } = phase;
      this.#replica = hello.replica;
      // The server may have lost its leadership, or begun to stop, while the token was checked.
      const closed = closedFor();
      if (closed === undefined) return { hello, version, claims: result };
      if (isComplaint(hello, closed)) this.#parts.contact.complaints += 1;
      this.refuse(closed);
    }
    return undefined;
  }

  welcome(client: Client, handler: Handler): void {
    this.#phase = { kind: 'live', client, handler };
    this.#sayWelcome(client);
    const { features = [] } = client.hello;
    if (features.includes(DEFLATE)) {
      this.#parts.outputs.compress?.(this.id, features.includes(DEFLATE_PAST));
    }
    // A router sends the pings to its own clients.
    if (features.includes(QUIET) && !this.isForwarded) this.#planPing();
  }

  /** See `Welcome.leader`. */
  nameLeader(leader: string): void {
    if (this.#phase.kind === 'live') this.#sayWelcome(this.#phase.client, { leader });
  }

  #sayWelcome(client: Client, more?: Pick<Welcome, 'renewal' | 'leader'>): void {
    const { hello: { replica }, version, claims: { user } } = client;
    const { app: { version: appVersion }, certifier, outputs } = this.#parts;
    const { features: usual = featuresOf(this.#parts) } = this.#parts;
    const onRequest = this.#parts.takesCalls === true ? [CALLS, QUIET, SLICES] : [QUIET, SLICES];
    const features = [...usual, ...onRequest.filter((one) => client.hello.features?.includes(one))];
    this.send(encodeMessage({
      kind: 'welcome', version, replica, user, appVersion,
      ...(certifier && { keys: certifier.publicKeys }), features,
      ...(outputs.search && { lists: true }), ...more,
    }));
  }

  // New rights.

  /**
   * Checks the rights again if this is a client of the user. A router does that for its clients.
   */
  reauthorize(user: string, done: () => void): void {
    const phase = this.#phase;
    const { outputs, turn } = this.#parts;
    if (phase.kind === 'verifying') (this.#changedUsers ??= new Set()).add(user);
    const isMeant = user === EVERYBODY || user === this.#user;
    if (phase.kind !== 'live' || this.isForwarded || !isMeant) return done();
    const { token, replica } = phase.client.hello;
    this.#renewal ??= new Renewal(token, {
      now: () => turn.elapsedMs,
      verify: (shown) => outputs.verify(this.id, shown, replica),
      askForToken: (renewal) => this.#sayWelcome(phase.client, { renewal }),
    });
    this.wake();
    this.#renewal.begin(done);
  }

  #onRenewed(claims: Claims | Refusal, phase: Phase<Handler> & { readonly kind: 'live' }): void {
    const { limits, turn } = this.#parts;
    // The client comes back with a fresh token, and only then hears why it is refused.
    const isRefused = 'code' in claims || claims.user !== this.#user ||
      Object.keys(claims.spaces).length > limits.claimPatternsMax || isExpired(claims, turn.now);
    if (isRefused) return this.refuse(NOT_RENEWED);
    const renewed = withTaken(claims, phase.client.claims, limits.claimPatternsMax);
    this.#phase = { ...phase, client: { ...phase.client, claims: renewed } };
    this.wake();
    this.#listing = undefined;
    this.#watches?.end('token-expired');
    this.#watches = undefined;
    phase.handler.changeClaims(renewed);
    if (!this.isEnded) this.#renewal?.verified();
  }

  // The names and heads of spaces.

  #onListQuestion(frame: string, claims: Claims): void {
    const { search } = this.#parts.outputs;
    if (search === undefined) return this.unexpected('list');
    try {
      const [id, question] = decodeListQuestion(frame);
      const listing = (this.#listing ??= new Listing(claims));
      const [wanted, answerOf] = listing.begin(question);
      search(wanted, (found) => this.send(encodeListAnswer(
        id, this.#listing === listing ? answerOf(found) : { code: 'token-expired' })));
    } catch (error) {
      this.blame(error);
    }
  }

  #onHeadsQuestion(frame: string, claims: Claims): void {
    const { watchHeads } = this.#parts.outputs;
    if (watchHeads === undefined) return this.unexpected('watch');
    try {
      this.#watches ??= watchHeads(claims, (id, answer) => {
        if (this.checkToken()) this.send(encodeHeadsAnswer(id, answer));
      });
      this.#watches.ask(...decodeHeadsQuestion(frame));
    } catch (error) {
      this.blame(error);
    }
  }

  // Time.

  tick(): void {
    this.#isResting = false;
    const phase = this.#phase;
    const { turn: { elapsedMs }, limits: { helloMs, silentMs } } = this.#parts;
    if (phase.kind !== 'live') {
      if (elapsedMs - this.openedMs >= helloMs) this.refuse(LATE);
      return;
    }
    if (this.#renewal?.isOverdue === true) return this.refuse(NOT_RENEWED);
    // A router answers pings itself, so a group may hear nothing of a client that is alive.
    if (!this.isForwarded && elapsedMs - this.#heardMs >= silentMs) return this.refuse(SILENT);
    if (this.checkToken()) this.guarded(() => phase.handler.tick());
    if (elapsedMs >= this.#pingAtMs) {
      this.#planPing();
      this.send(PING);
    }
    this.#maybeRest();
  }

  /** The next tick visits this connection. */
  wake(): void {
    if (!this.#isResting || this.isEnded) return;
    this.#isResting = false;
    this.#parts.ticks.wake(this);
  }

  #maybeRest(): void {
    if (this.#phase.kind !== 'live' || this.#renewal?.isRunning === true) return;
    const { handler: { restsUntilMs = 0 }, client: { claims } } = this.#phase;
    const { turn: { now, elapsedMs }, limits: { silentMs, tickMs }, ticks } = this.#parts;
    const silentAtMs = (this.isForwarded ? elapsedMs : this.#heardMs) + silentMs;
    const expiresAtMs = elapsedMs + (claims.expiresAtMs ?? Infinity) - now;
    const untilMs = Math.min(restsUntilMs, silentAtMs, expiresAtMs, this.#pingAtMs);
    if (untilMs < elapsedMs + 2 * tickMs) return;
    this.#isResting = true;
    ticks.rest(this, untilMs - tickMs);
  }

  /** Refuses the client if its token has expired. Returns true if the client is still served. */
  checkToken(): boolean {
    const phase = this.#phase;
    if (phase.kind !== 'live') return false;
    if (!isExpired(phase.client.claims, this.#parts.turn.now)) return true;
    this.refuse(EXPIRED);
    return false;
  }

  // The end.

  unexpected(what: string): void {
    this.refuse({ code: 'unexpected-message', message: `'${what}' is not expected here.` });
  }

  /** Refuses the client with the error that reading its frame has thrown. Throws bugs again. */
  blame(error: unknown): void {
    if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
    this.refuse(error);
  }

  /** Runs `task`, and closes this connection if it throws. */
  guarded<T>(task: () => T): T | undefined {
    try {
      return task();
    } catch (error) {
      this.#fail(error);
      return undefined;
    }
  }

  #fail(error: unknown): void {
    const { message, stack } = error instanceof Error ? error : new Error(String(error));
    this.#parts.outputs.log('error', 'internal-error', { link: this.id, reason: message, stack });
    this.refuse(FAILED);
  }

  /** Sends the reason to the client, and closes the connection. */
  refuse(why: Refused): void {
    const { code, message, isPassing, redirect, retryMs = this.#parts.limits.retryMs } = why;
    this.send(encodeMessage({
      kind: 'fail', code, message: message.slice(0, protocolLimits.textCharsMax),
      ...(isPassing === true ? { retryMs } : {}),
      ...(redirect === undefined ? {} : { redirect }),
    }));
    this.end(code);
  }

  /** Closes the connection without sending a reason. */
  end(code: string): void {
    if (this.isEnded) return;
    const { handler } = this;
    this.#phase = { kind: 'ended' };
    handler?.end();
    this.#watches?.end();
    this.#ended(code);
    this.#renewal?.end();
  }
}

/** See `Welcome.features`. A router and a leader may announce different ones. */
function featuresOf({ app, outputs }: ConnectionParts): readonly string[] {
  const features: string[] = [];
  if (app.presence !== undefined) features.push('presence');
  if (outputs.watchHeads !== undefined) features.push('heads');
  if (queryNames(app).length > 0) features.push(QUERIES);
  return features;
}

const isComplaint = ({ unreachable }: Hello, closed: Refused | undefined): boolean =>
  unreachable !== undefined && unreachable === closed?.redirect;

function refusalOfApp(hello: Hello, app: AppDefinition): Refused | undefined {
  if (hello.app !== app.name) {
    return { code: 'app-unknown', message: `This server serves the app '${app.name}', not '${hello.app}'.` };
  }
  if (hello.appVersion <= app.version) return undefined;
  return {
    code: 'app-newer', isPassing: true,
    message: `This server runs version ${app.version} of the app, but this client runs version ${hello.appVersion}. Update the server first.`,
  };
}
