/**
 * Connects the machine of the peers (features/peers/machine/peer-machine.ts) with the world: keys,
 * signatures, and connections between devices.
 */
import { callProof } from './drivers/call-proof.js';
import { areSigned, type ReplicaKeys } from './drivers/replica-keys.js';
import {
  connectionBy, isUnreachable, noAddress, OPENING_MS, RtcEnd,
  type NewConnection, type RtcDescription,
} from './drivers/rtc-link.js';
import type { Link } from '../../drivers/transport/transport.js';
import { aboutCaller, answerAt, passwordOf } from './machine/fixed-address.js';
import {
  descriptionOf, fingerprintOf, HIDDEN_ADVICE, hidesAddress, invitationOf,
} from './machine/invitation.js';
import type { PeerOutputs } from './machine/outputs.js';
import { REVOKED } from './machine/membership.js';
import { PeerMachine } from './machine/peer-machine.js';
import { peerStore } from './peer-store.js';
import { OxbowError } from '../../protocol/index.js';
import type { LinkId, Token } from '../../replica/primitives/outputs.js';
import type { EndedAnswer } from '../../api/connected-peers.js';
import { replicaClosed } from '../../host/closing.js';
import type { ExtendedHost } from '../../host/host-config.js';
import { loaded } from '../../host/on-demand.js';

export interface PeerLinksConfig {
  readonly host: ExtendedHost;
  readonly keys: ReplicaKeys;
  readonly newConnection: NewConnection;
  /** Where others can call this replica (features/peers/machine/fixed-address.ts). */
  readonly address: string | undefined;
  readonly report: (error: OxbowError) => void;
}

/** How long an answer waits for a person to carry it. Chromium gives up after 220 s by itself. */
const ANSWER_MS = 300_000;
/** So many of our answers can wait at the same time for a person to carry them. */
const ANSWERS_MAX = 8;
const LOAD_AGAIN_MS = 30_000;

export class PeerLinks {
  readonly machine: PeerMachine;
  readonly #config: PeerLinksConfig;
  readonly #links = new Map<LinkId, Link>();
  /** Connections that were prepared through an introducer. */
  readonly #meetings = new Map<Token, RtcEnd>();
  /** The connection whose invitation waits for an answer. */
  #invited: RtcEnd | undefined;
  /** Connections whose answer a person carries, the oldest one first. */
  readonly #answered = new Set<RtcEnd>();
  /** Connections by hand that wait for the greeting. `link` is set once the channel is open. */
  readonly #connecting = new Map<RtcEnd, { link?: LinkId; end(problem?: string): void }>();
  /** The code of the last error that kept us from making a connection by ourselves. */
  #reported: string | undefined;
  /** Ends the tasks that wait for signatures. */
  readonly #waiting = new Set<(error: OxbowError) => void>();
  /** From when the code for keeping nodes may be loaded. Infinity: it is loaded, or on its way. */
  #keepingAtMs = 0;
  #isClosed = false;

  constructor(config: PeerLinksConfig) {
    this.#config = config;
    const { host: { machine, owner }, address } = config;
    this.machine = new PeerMachine({
      machine, out: this.#outputs(), random: Math.random, address,
      store: peerStore(config.host, config.report),
      hasDisk: () => owner.storage.kind !== 'memory',
    });
    machine.onHealthChange(() => {
      this.#noteGreeted();
      this.#maybeKeep();
    });
  }

  /** Few servers keep updates. The code for that is loaded when a certificate says so. */
  #maybeKeep(): void {
    if (this.now < this.#keepingAtMs || !this.machine.mayKeep) return;
    const { host: { machine }, report } = this.#config;
    this.#keepingAtMs = Infinity;
    loaded('the code for nodes that keep updates', import('./machine/keep/keeping.js')).then(
      ({ Keeping }) => this.#isClosed || new Keeping(machine, this.machine),
      (error: OxbowError) => {
        this.#keepingAtMs = this.now + LOAD_AGAIN_MS;
        report(error);
      },
    );
  }

  get host(): ExtendedHost {
    return this.#config.host;
  }

  /** The time of the machine. */
  get now(): number {
    return this.#config.host.now();
  }

  prepare(): void {
    this.machine.prepare(this.now);
  }

  leave(): void {
    this.#endInvitations();
    this.machine.leave(this.now);
  }

  /** Asks the user for a permission if necessary. Errors: those of `invite`. */
  async tryToOffer(): Promise<void> {
    const trial = this.newEnd();
    try {
      textOf(await trial.offer());
    } finally {
      trial.close();
    }
  }

  /** Errors: `bad-argument`, `no-address`, `peer-failed`, `peers-unsupported`. */
  async invite(): Promise<string> {
    this.#invited?.close();
    this.#invited = undefined;
    this.#invited = this.newEnd();
    return textOf(await this.#invited.offer());
  }

  /** Errors: `invitation-invalid`, and those of `invite`. */
  async answer(invitation: string, onEnd: (ended: EndedAnswer) => void): Promise<string> {
    const offer = descriptionOf(invitation, 'offer');
    const end = this.newEnd();
    this.#answered.add(end);
    const [oldest] = this.#answered;
    if (this.#answered.size > ANSWERS_MAX && oldest !== undefined) {
      this.#answered.delete(oldest);
      this.#connecting.get(oldest)?.end('too many answers are waiting');
      oldest.close();
    }
    const answer = textOf(await end.answer(offer, ANSWER_MS));
    void this.#greeting(end).then((problem) => {
      this.#connecting.delete(end);
      const error = problem === undefined ? undefined : this.#failure(problem, false);
      if (this.#isClosed) return;
      onEnd({ answer, error: error && { code: error.code, message: error.message } });
    });
    return answer;
  }

  /**
   * Resolves when the two replicas have greeted each other. Errors: `invitation-invalid`,
   * `not-invited`, `peer-failed`, `peer-revoked`.
   */
  async connect(answer: string): Promise<void> {
    const description = descriptionOf(answer, 'answer');
    const end = this.#invited;
    if (end === undefined) {
      throw new OxbowError('not-invited', 'There is no invitation that this text could answer. Call `invite` first.');
    }
    this.#invited = undefined;
    const [sdp = ''] = end.descriptions;
    const areHidden = hidesAddress(answer) && hidesAddress(invitationOf({ type: 'offer', sdp }) ?? '');
    const ended = this.#greeting(end);
    try {
      const problem = await Promise.race([ended, end.accept(description).then(() => ended)]);
      if (problem !== undefined) throw this.#failure(problem, areHidden);
    } finally {
      this.#connecting.delete(end);
    }
  }

  /** Resolves when the replicas have greeted each other, or with the reason why they never will. */
  #greeting(end: RtcEnd): Promise<string | undefined> {
    return new Promise((resolve) => void this.#connecting.set(end, { end: resolve }));
  }

  #failure(problem: string, areHidden: boolean): OxbowError {
    if (problem === REVOKED) return revoked('the other device');
    if (this.machine.isRevoked) return revoked('this device');
    let advice = 'Try again with a new invitation.';
    if (isUnreachable(problem)) {
      advice = areHidden ? HIDDEN_ADVICE : `Check that both devices are on the same network, and that it lets them talk to each other, which guest Wi-Fi often doesn't. ${advice}`;
    }
    return new OxbowError('peer-failed', `Cannot connect: ${problem}. ${advice}`);
  }

  /** Also call this before a link ends, which a duplicate may do within the same turn. */
  #noteGreeted(): void {
    for (const call of this.#connecting.values()) {
      if (call.link !== undefined && this.machine.isEstablished(call.link)) call.end();
    }
  }

  #endInvitations(): void {
    for (const end of [this.#invited, ...this.#answered]) end?.close();
    for (const [end, call] of this.#connecting) {
      if (call.link === undefined) end.close();
      call.end('the app has ended the connection');
    }
    this.#invited = undefined;
    this.#answered.clear();
  }

  /** Runs a task of the machine that needs signatures. The machine never hears that one failed. */
  signing(
    task: (done: (text: string) => void, fail: (error: OxbowError) => void) => void,
  ): Promise<string> {
    return new Promise((done, fail) => {
      const end = <T>(then: (result: T) => void) => (result: T): void => {
        this.#waiting.delete(fail);
        then(result);
      };
      if (this.#isClosed) return fail(replicaClosed());
      this.#waiting.add(fail);
      task(end(done), end(fail));
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const fail of this.#waiting) fail(replicaClosed());
    this.#endInvitations();
    for (const link of this.#links.values()) link.close();
    for (const end of this.#meetings.values()) end.close();
    this.#links.clear();
    this.#meetings.clear();
  }

  /**
   * One end of a new connection. As soon as it opens, the machine uses it. Errors: those of
   * `invite`.
   */
  newEnd(newConnection: NewConnection = this.#config.newConnection): RtcEnd {
    const { host } = this.#config;
    let id: LinkId | undefined;
    const end: RtcEnd = new RtcEnd(connectionBy(newConnection), {
      opened: (link) => {
        const call = this.#connecting.get(end);
        const isByHand = call !== undefined || this.#answered.has(end);
        this.#forget(end);
        // Somebody who has relayed the descriptions to sit in between would have a certificate of
        // their own, so the two ends would see different fingerprints.
        const [here, there] = end.descriptions.map((sdp) => fingerprintOf(sdp ?? ''));
        if (this.#isClosed || here === undefined || there === undefined) {
          call?.end('a description has no fingerprint');
          return link.close();
        }
        id = host.machine.nextNumber();
        if (call !== undefined) call.link = id;
        this.#links.set(id, link);
        this.machine.linkOpened(id, { here, there }, host.now(), isByHand);
      },
      received: (frame) => {
        if (id !== undefined && this.#links.has(id)) host.machine.frame(id, frame, host.now());
      },
      closed: (reason) => {
        this.#forget(end);
        this.#noteGreeted();
        this.#connecting.get(end)?.end(reason);
        if (id === undefined || !this.#links.delete(id)) return;
        host.machine.linkClosed(id, reason, host.now());
      },
    });
    return end;
  }

  /** The connection has opened, or never will. */
  #forget(end: RtcEnd): void {
    this.#answered.delete(end);
    for (const [meeting, one] of this.#meetings) {
      if (one === end) this.#meetings.delete(meeting);
    }
  }

  #outputs(): PeerOutputs {
    const { host, keys, report } = this.#config;
    const failed = (cause: unknown): void => {
      const error = new OxbowError('keys-unavailable', 'Cannot sign or check a signature.', { cause });
      report(error);
      for (const fail of this.#waiting) fail(error);
      this.#waiting.clear();
      for (const call of this.#connecting.values()) call.end('this device cannot sign');
    };
    return {
      get hasNextKey() { return keys.isReady; },
      get ids() { return keys.ids; },
      publicKeyOf: (replica) => keys.publicKeyOf(replica),
      sign: (replica, texts, token) => {
        keys.sign(replica, texts).then((signatures) => {
          this.machine.signed(token, signatures, host.now());
        }, (cause: unknown) => {
          failed(cause);
          this.machine.signingFailed(host.now());
        });
      },
      check: (checks, token) => {
        areSigned(checks).then((results) => {
          this.machine.checked(token, results, Date.now(), host.now());
        }, failed);
      },
      send: (link, frame) => this.#links.get(link)?.send(frame),
      cut: (link, reason) => {
        this.#noteGreeted();
        for (const call of this.#connecting.values()) if (call.link === link) call.end(reason);
        const gone = this.#links.get(link);
        this.#links.delete(link);
        gone?.close();
      },
      describe: (meeting, offer) => {
        this.#described(meeting, offer).then(
          (text) => this.machine.described(meeting, text, host.now()),
          // The machine tries other replicas. `prepare` has told the app if no connection is
          // possible at all.
          () => this.machine.described(meeting, undefined, host.now()),
        );
      },
      dial: (meeting, address) => {
        this.#dial(meeting, address)
          .catch(() => this.machine.described(meeting, undefined, host.now()));
      },
      accept: (meeting, answer) => {
        // An answer that cannot be used counts as none: the machine gives up after a while.
        this.#accept(meeting, answer).catch(() => undefined);
      },
      abandon: (meeting) => {
        this.#meetings.get(meeting)?.close();
        this.#meetings.delete(meeting);
      },
    };
  }

  /** Errors: `invitation-invalid`, `peer-failed`. */
  async #accept(meeting: Token, answer: string): Promise<void> {
    await this.#meetings.get(meeting)?.accept(descriptionOf(answer, 'answer'));
  }

  /** No call of the app waits for this connection, so a platform that makes none is reported. */
  #endFor(meeting: Token): RtcEnd {
    try {
      const end = this.newEnd();
      this.#reported = undefined;
      this.#meetings.set(meeting, end);
      // The machine forgets a meeting as soon as any connection with that replica opens.
      end.closeUnlessOpenIn(OPENING_MS);
      return end;
    } catch (error) {
      if (error instanceof OxbowError && error.code !== this.#reported) {
        this.#reported = error.code;
        this.#config.report(error);
      }
      throw error;
    }
  }

  async #dial(meeting: Token, address: string): Promise<void> {
    await this.#endFor(meeting).dial(async (sdp) => {
      const about = aboutCaller(sdp);
      return answerAt(address, await callProof(passwordOf(address), about), about);
    });
  }

  async #described(meeting: Token, offer: string | undefined): Promise<string> {
    const end = this.#endFor(meeting);
    return textOf(await (offer === undefined
      ? end.offer() : end.answer(descriptionOf(offer, 'offer'))));
  }
}

const revoked = (device: string): OxbowError => new OxbowError(
  'peer-revoked',
  `Cannot connect, because the certificate of ${device} is revoked. Only the server can give it a new one.`,
);

/** Errors: `no-address`. */
function textOf(description: RtcDescription): string {
  const text = invitationOf(description);
  if (text !== undefined) return text;
  throw noAddress();
}
