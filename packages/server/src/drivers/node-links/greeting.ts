/**
 * How two nodes prove to each other who they are, before they exchange anything else. There are
 * four messages: hello, challenge, proof and verdict.
 *
 * With a cluster secret, each side sends a random number (a nonce). The other side answers with an
 * HMAC-SHA256 over both greetings. So the names, the processes, the channel and the direction are
 * part of the proof, and a recorded answer or one's own answer proves nothing. The side that
 * connects proves itself first, so a stranger who only connects learns nothing that depends on the
 * secret. Krawczyk, "SIGMA", 2003, explains why each MAC covers both identities.
 *
 * With certificates, TLS has already checked that the other side owns its certificate. What remains
 * is to check that the certificate was issued for the node's name.
 */
import { createHmac, hash, timingSafeEqual } from 'node:crypto';
import { fieldsIn, parseJson } from '@oxbow/sdk/internal';
import { allChannels, type NodeChannel } from '../../cluster/node-links.js';
import { isNodeName } from '../../cluster/node-name.js';
import { frameKind } from './frame.js';

/** The version of this protocol. Nodes with another version are refused with a clear message. */
export const PEER_PROTOCOL = 1;
const HEX = /^[0-9a-f]{32,64}$/;

export type NodeProof =
  /** `accepted`: the key of a second secret, which the other side may use instead. */
  | { readonly kind: 'secret'; readonly key: Buffer; readonly accepted?: Buffer | undefined }
  /** See node-keys.ts. Undefined: the public key of that node is not known. */
  | { readonly kind: 'keys'; sharedWith(name: string): Buffer | undefined }
  /** `certifies` tells whether the certificate, which TLS has checked, was issued for this name. */
  | { readonly kind: 'certificate'; certifies(name: string): boolean };

export interface Greeter {
  readonly name: string;
  /** A random id of this process. It changes with each start. */
  readonly run: string;
  readonly proof: NodeProof;
  makeNonce(): string;
  /**
   * Why this node refuses another one that has proven who it is. Undefined: it accepts the node.
   */
  objection(peer: Proven): Problem | undefined;
}

export interface Proven {
  readonly name: string;
  readonly run: string;
  readonly channel: NodeChannel;
}

export interface Problem {
  readonly code: string;
  readonly message: string;
}

export interface GreetingOutputs {
  send(kind: number, payload: Buffer): void;
  proven(peer: Proven): void;
  /** Called when the greeting has failed. The connection must end when all frames are sent. */
  failed(problem: Problem): void;
}

export interface Dial {
  readonly name: string;
  readonly channel: NodeChannel;
}

interface Hello extends Proven {
  readonly to: string;
}

export class Greeting {
  readonly #me: Greeter;
  readonly #dial: Dial | undefined;
  readonly #out: GreetingOutputs;
  #awaits: number;
  #hello: Buffer = Buffer.alloc(0);
  #challenge: Buffer = Buffer.alloc(0);
  #peer: Proven | undefined;

  /** `dial`: the node to which we have connected. Undefined: the other node has connected to us. */
  constructor(me: Greeter, dial: Dial | undefined, out: GreetingOutputs) {
    this.#me = me;
    this.#dial = dial;
    this.#out = out;
    this.#awaits = dial === undefined ? frameKind.hello : frameKind.challenge;
  }

  start(): void {
    if (this.#dial === undefined) return;
    const { name: to, channel } = this.#dial;
    const { name: from, run } = this.#me;
    this.#hello = this.#say(frameKind.hello, {
      oxbow: PEER_PROTOCOL, from, to, run, channel, nonce: this.#me.makeNonce(),
    });
  }

  /** Handles a frame that arrives before the other node has proven who it is. */
  frame(kind: number, payload: Buffer): void {
    const fields = fieldsIn(parseJson(payload.toString('utf8')));
    if (kind === frameKind.verdict && typeof fields['code'] === 'string') {
      const message = typeof fields['message'] === 'string' ? fields['message'] : '';
      this.#out.failed({ code: told(fields['code']), message: printable(message) });
      return;
    }
    if (kind !== this.#awaits) {
      this.#refuse({ code: 'bad-frame', message: 'The other side sent an unexpected message during the greeting.' });
      return;
    }
    switch (kind) {
      case frameKind.hello: return this.#onHello(payload, fields);
      case frameKind.challenge: return this.#onChallenge(payload, fields);
      case frameKind.proof: return this.#onProof(fields);
      default: return this.#onVerdict(fields);
    }
  }

  #onHello(payload: Buffer, fields: Fields): void {
    const hello = helloOf(fields);
    if ('code' in hello) return this.#refuse(hello);
    const { name } = this.#me;
    if (hello.to !== name) return this.#refuse(misnamed(hello.to, name));
    if (hello.name === name) return this.#refuse(nameTaken(name));
    this.#peer = hello;
    // Copy the bytes: otherwise they would keep the whole received chunk in memory.
    this.#hello = Buffer.from(payload);
    this.#challenge = this.#say(frameKind.challenge, {
      oxbow: PEER_PROTOCOL, from: name, run: this.#me.run, nonce: this.#me.makeNonce(),
    });
    this.#awaits = frameKind.proof;
  }

  #onChallenge(payload: Buffer, fields: Fields): void {
    const { oxbow, from, run, nonce } = fields;
    const dial = this.#dial;
    if (oxbow !== PEER_PROTOCOL) return this.#refuse(otherVersion(oxbow));
    if (dial === undefined || !isNodeName(from) || !isHex(run) || !isHex(nonce)) {
      return this.#refuse(malformed);
    }
    if (from !== dial.name) return this.#refuse(misnamed(dial.name, from));
    this.#peer = { name: from, run, channel: dial.channel };
    this.#challenge = Buffer.from(payload);
    this.#say(frameKind.proof, this.#proofOf(from, 'dialler'));
    this.#awaits = frameKind.verdict;
  }

  #onProof(fields: Fields): void {
    const peer = this.#peer;
    if (peer === undefined || !this.#isProven(peer, 'dialler', fields)) return this.#refuse(this.#unproven());
    // Refuse the other node before we send it our verdict. Otherwise it would think that the link
    // was open and then cut.
    const objection = this.#me.objection(peer);
    if (objection !== undefined) return this.#refuse(objection);
    this.#say(frameKind.verdict, this.#proofOf(peer.name, 'called'));
    this.#out.proven(peer);
  }

  #onVerdict(fields: Fields): void {
    const peer = this.#peer;
    if (peer === undefined || !this.#isProven(peer, 'called', fields)) return this.#refuse(this.#unproven());
    this.#out.proven(peer);
  }

  #isProven({ name }: Proven, role: Role, { mac }: Fields): boolean {
    const { proof } = this.#me;
    if (proof.kind === 'certificate') return proof.certifies(name);
    if (!isHex(mac)) return false;
    const given = Buffer.from(mac, 'hex');
    return this.#keysFor(name).map((key) => this.#mac(key, role))
      .some((expected) => given.length === expected?.length && timingSafeEqual(given, expected));
  }

  #proofOf(peer: string, role: Role): Fields {
    return { mac: this.#mac(this.#keysFor(peer)[0], role)?.toString('hex') };
  }

  #keysFor(peer: string): readonly (Buffer | undefined)[] {
    const { proof } = this.#me;
    if (proof.kind === 'certificate') return [];
    return proof.kind === 'secret' ? [proof.key, proof.accepted] : [proof.sharedWith(peer)];
  }

  #mac(key: Buffer | undefined, role: Role): Buffer | undefined {
    if (key === undefined) return undefined;
    const sha256 = (bytes: Buffer): Buffer => hash('sha256', bytes, 'buffer');
    return createHmac('sha256', key)
      .update(`oxbow peer ${role}\0`)
      .update(sha256(this.#hello))
      .update(sha256(this.#challenge))
      .digest();
  }

  #unproven(): Problem {
    if (this.#me.proof.kind === 'keys') return unlisted;
    const message = this.#me.proof.kind === 'secret'
      ? 'The other side does not know this cluster\'s secret. Give all nodes the same secret file.'
      : 'The other side\'s certificate was not issued for the name that it gives: the node\'s name ' +
        'must stand among its alternative names (DNS), or be its common name if it has none.';
    return { code: 'peer-unproven', message };
  }

  #say(kind: number, fields: Fields): Buffer {
    const payload = Buffer.from(JSON.stringify(fields));
    this.#out.send(kind, payload);
    return payload;
  }

  #refuse(problem: Problem): void {
    this.#say(frameKind.verdict, { ...problem });
    this.#out.failed(problem);
  }
}

type Role = 'dialler' | 'called';
type Fields = Readonly<Record<string, unknown>>;

const unlisted: Problem = {
  code: 'peer-unlisted',
  message: 'The two nodes do not know each other\'s keys yet. If this lasts, give all nodes the same --engine and ' +
    '--engine-schema, and a cluster secret to all or to none.',
};
const malformed: Problem = { code: 'bad-frame', message: 'The greeting is not well-formed.' };

function otherVersion(found: unknown): Problem {
  const spoken = typeof found === 'number' ? found : 'none';
  return {
    code: 'protocol-version',
    message: `Nodes must speak protocol ${PEER_PROTOCOL}; the other side speaks ${spoken}. Update the older one.`,
  };
}

export function misnamed(wanted: string, found: string): Problem {
  return {
    code: 'peer-misnamed',
    message: `'${wanted}' was dialled and '${found}' answered: correct the address or the name in the cluster's list.`,
  };
}

export function nameTaken(name: string): Problem {
  return {
    code: 'peer-name-taken',
    message: `Another process runs under the name '${name}': give each node its own --node.`,
  };
}

const isHex = (value: unknown): value is string => typeof value === 'string' && HEX.test(value);

function helloOf({ oxbow, from, to, run, channel, nonce }: Fields): Hello | Problem {
  if (oxbow !== PEER_PROTOCOL) return otherVersion(oxbow);
  const known = allChannels.find((name) => name === channel);
  const isSound = isNodeName(from) && isNodeName(to) && isHex(run) && isHex(nonce);
  if (known === undefined || !isSound) return malformed;
  return { name: from, to, run, channel: known };
}

/**
 * Other computers send these texts. Remove everything unusual before they are written to our log.
 */
const told = (code: string): string => (/^[a-z-]{1,40}$/.test(code) ? code : 'bad-frame');
const printable = (text: string): string => text.replace(/[^\x20-\x7e]/g, '?').slice(0, 300);
