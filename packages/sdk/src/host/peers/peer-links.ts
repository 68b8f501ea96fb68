/**
 * Connects the machine of the peers (peers/peer-machine.ts) with the world: keys, signatures, and
 * connections between devices.
 */
import { callProof } from '../../drivers/peers/call-proof.js';
import { areSigned, type ReplicaKeys } from '../../drivers/peers/replica-keys.js';
import {
  RtcEnd, type NewConnection, type RtcConnection, type RtcDescription,
} from '../../drivers/peers/rtc-link.js';
import type { Link } from '../../drivers/transport/transport.js';
import { aboutCaller, answerAt, passwordOf } from '../../peers/fixed-address.js';
import { descriptionOf, fingerprintOf, invitationOf } from '../../peers/invitation.js';
import type { PeerOutputs } from '../../peers/outputs.js';
import { PeerMachine } from '../../peers/peer-machine.js';
import { OxbowError } from '../../protocol/index.js';
import type { LinkId, Token } from '../../replica/outputs.js';
import type { ExtendedHost } from '../host-config.js';

export interface PeerLinksConfig {
  readonly host: ExtendedHost;
  readonly keys: ReplicaKeys;
  readonly newConnection: NewConnection;
  /** Where others can call this replica (peers/fixed-address.ts). */
  readonly address: string | undefined;
  readonly report: (error: OxbowError) => void;
}

export class PeerLinks {
  readonly machine: PeerMachine;
  readonly #config: PeerLinksConfig;
  readonly #links = new Map<LinkId, Link>();
  /** Connections that were prepared through an introducer. */
  readonly #meetings = new Map<Token, RtcEnd>();
  /** Ends the tasks that wait for signatures. */
  readonly #waiting = new Set<(error: OxbowError) => void>();
  #isClosed = false;

  constructor(config: PeerLinksConfig) {
    this.#config = config;
    const { host: { machine }, address } = config;
    this.machine = new PeerMachine({ machine, out: this.#outputs(), random: Math.random, address });
  }

  /** The time of the machine. */
  get now(): number {
    return this.#config.host.now();
  }

  prepare(): void {
    this.machine.prepare(this.now);
  }

  leave(): void {
    this.machine.leave(this.now);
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
      this.#waiting.add(fail);
      task(end(done), end(fail));
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
    for (const end of this.#meetings.values()) end.close();
    this.#links.clear();
    this.#meetings.clear();
  }

  /** One end of a new connection. As soon as it opens, the machine uses it. */
  newEnd(connection: RtcConnection = this.#config.newConnection()): RtcEnd {
    const { host } = this.#config;
    let id: LinkId | undefined;
    const end: RtcEnd = new RtcEnd(connection, {
      opened: (link) => {
        for (const [meeting, one] of this.#meetings) {
          if (one === end) this.#meetings.delete(meeting);
        }
        // Somebody who has relayed the descriptions to sit in between would have a certificate of
        // their own, so the two ends would see different fingerprints.
        const [here, there] = end.descriptions.map((sdp) => fingerprintOf(sdp ?? ''));
        if (this.#isClosed || here === undefined || there === undefined) return link.close();
        id = host.machine.nextNumber();
        this.#links.set(id, link);
        this.machine.linkOpened(id, { here, there }, host.now());
      },
      received: (frame) => {
        if (id !== undefined && this.#links.has(id)) host.machine.frame(id, frame, host.now());
      },
      closed: (reason) => {
        if (id === undefined || !this.#links.delete(id)) return;
        host.machine.linkClosed(id, reason, host.now());
      },
    });
    return end;
  }

  #outputs(): PeerOutputs {
    const { host, keys, report } = this.#config;
    const failed = (cause: unknown): void => {
      const error = new OxbowError('keys-unavailable', 'Cannot sign or check a signature.', { cause });
      report(error);
      for (const fail of this.#waiting) fail(error);
      this.#waiting.clear();
    };
    return {
      get hasNextKey() { return keys.isReady; },
      get ids() { return keys.ids; },
      publicKeyOf: (replica) => keys.publicKeyOf(replica),
      sign: (replica, texts, token) => {
        keys.sign(replica, texts)
          .then((signatures) => this.machine.signed(token, signatures, host.now()), failed);
      },
      check: (checks, token) => {
        areSigned(checks)
          .then((results) => this.machine.checked(token, results, Date.now(), host.now()), failed);
      },
      send: (link, frame) => this.#links.get(link)?.send(frame),
      cut: (link) => {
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
        const end = this.newEnd();
        this.#meetings.set(meeting, end);
        end.dial(async (sdp) => {
          const about = aboutCaller(sdp);
          return answerAt(address, await callProof(passwordOf(address), about), about);
        }).catch(() => this.machine.described(meeting, undefined, host.now()));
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

  async #described(meeting: Token, offer: string | undefined): Promise<string> {
    const end = this.newEnd();
    this.#meetings.set(meeting, end);
    return textOf(await (offer === undefined
      ? end.offer() : end.answer(descriptionOf(offer, 'offer'))));
  }
}

/** Errors: `no-address`. */
export function textOf(description: RtcDescription): string {
  const text = invitationOf(description);
  if (text !== undefined) return text;
  throw new OxbowError(
    'no-address',
    'The browser offers no address to connect to. Connect this device to a network. On a network without a way to the internet, the page also needs the permission to use the microphone.',
  );
}
