/**
 * Devices and nodes that keep updates, in virtual time. The devices and the leader are those of the
 * tests of peers. A device never reaches the leader after its first visit, and the nodes reach it
 * only while `hasLeader` is set.
 */
import { createHash } from 'node:crypto';
import { writeKept } from '../../../packages/sdk/src/features/peers/machine/keep/kept-file.js';
import { Keeping } from '../../../packages/sdk/src/features/peers/machine/keep/keeping.js';
import {
  decodeKeptAnswer, decodeMessage, encodeKeepFrame, encodeMessage, isKeptAnswer, KEEP_PREFIX, protocolVersions,
  type KeepFind, type KeepPut, type KeptAnswer, type Signed,
} from '../../../packages/sdk/src/protocol/index.js';
import type { Certifier } from '../../../packages/server/src/clients/certifier.js';
import { nodeLimits } from '../../../packages/server/src/clients/limits.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';
import type { ServerLinkEvents } from '../../../packages/server/src/drivers/client-links/server-link.js';
import type { HostClock } from '../../../packages/server/src/drivers/process/host-clock.js';
import { MemoryChunkStore } from '../../../packages/server/src/files/testing/memory-chunk-store.js';
import { testApp } from '../../../packages/server/src/group/testing/test-app.js';
import { testCertifier } from '../../../packages/server/src/group/testing/test-certifier.js';
import { replicaOf } from '../../../packages/server/src/group/testing/test-server.js';
import type { Brought } from '../../../packages/server/src/group/kept-updates.js';
import { NodeKeep } from '../../../packages/server/src/host/node-keep.js';
import { NodeQuestions } from '../../../packages/server/src/host/questions/node-questions.js';
import { keepLimits, type KeepLimits, type Quorum } from '../../../packages/server/src/keep/surroundings.js';
import { World, type Member } from '../../features/peers/world.js';

interface TestNode {
  readonly store: MemoryChunkStore;
  /** Undefined: the node is down. */
  run?: { readonly keep: NodeKeep; readonly questions: NodeQuestions } | undefined;
}

interface Options {
  readonly nodes?: string;
  readonly quorum?: Partial<Quorum>;
  readonly limits?: Partial<KeepLimits>;
  readonly certifier?: Partial<Certifier>;
}

export class KeepWorld extends World {
  hasLeader = false;
  /** While this is set, the nodes take the server of that world for the leader. */
  formerLeader: World | undefined;
  /** The replica ids with which tokens were checked. */
  readonly verified = new Set<string>();
  /** While this is set, devices reach a node that welcomes them without knowing of keep links. */
  heardByOldNode: string[] | undefined;
  readonly logged: { readonly event: string; readonly code?: unknown }[] = [];
  readonly #options: Options;
  readonly #nodes = new Map<string, TestNode>();
  #tasks: { readonly atMs: number; readonly task: () => void }[] = [];
  readonly #clock: HostClock = {
    now: () => this.server.now,
    soon: (task) => void this.#clock.after(0, task),
    after: (delayMs, task) => {
      const entry = { atMs: this.server.now + delayMs, task };
      this.#tasks.push(entry);
      return () => (this.#tasks = this.#tasks.filter((other) => other !== entry));
    },
  };

  /** `nodes`: one letter for each. Devices connect to the node `a`. */
  constructor(options: Options = {}) {
    super(Object.assign({ isKeeping: true }, options.certifier));
    this.#options = options;
    for (const name of options.nodes ?? 'a') {
      this.#nodes.set(name, { store: new MemoryChunkStore((task) => this.#clock.soon(task)) });
      this.start(name);
    }
  }

  node(name = 'a'): TestNode {
    const node = this.#nodes.get(name);
    if (node === undefined) throw new Error(`there is no node ${name}`);
    return node;
  }

  /** The nodes that have files. */
  get holders(): string {
    return [...this.#nodes].flatMap(([name, { store }]) => (store.bytes.size > 0 ? name : [])).join('');
  }

  /** All that a node has on its disk. */
  diskOf(name = 'a'): string {
    return [...this.node(name).store.bytes.values()].map((bytes) => Buffer.from(bytes).toString()).join();
  }

  stop(name: string): void {
    this.node(name).run?.keep.stop();
    this.node(name).run = undefined;
  }

  start(name: string): void {
    const { server } = this;
    const { quorum, limits, certifier } = this.#options;
    const [node, clock] = [this.node(name), this.#clock];
    const questions = new NodeQuestions({
      name, clock,
      tell: (to, bytes) => {
        clock.soon(() => this.node(to).run?.questions.told(name, bytes));
        return this.node(to).run !== undefined;
      },
      handlers: {
        keep: ({ order }, done) => (order.kind === 'bring'
          ? void (this.formerLeader?.server ?? server).machine
            .request<Brought>(({ kept }, answer) => kept.begin(order, answer), (brought) => done({ brought }), server.now)
          : keep.answer(order, done)),
      },
    });
    const keep: NodeKeep = new NodeKeep({
      name, clock, questions, app: testApp, limits: nodeLimits, certifier: testCertifier(certifier),
      logger: { log: (_level, event, { code }) => this.logged.push({ event, code }) },
      verifier: {
        warnings: [],
        verify: (token = '', replica, done) => {
          this.verified.add(replica);
          const claims = server.tokens.get(token);
          clock.soon(() => done(claims ?? { code: 'token-invalid', message: 'Unknown.' }));
        },
      },
      engine: { nodes: [...this.#options.nodes ?? 'a'], groupOf: () => 0, leaderOf: () => (this.hasLeader ? name : undefined) },
    }, {
      store: node.store, quorum: { n: 3, w: 1, r: 2, ...quorum }, limits: { ...keepLimits, ...limits },
      sha256: (text) => createHash('sha256').update(text).digest('hex'),
    });
    node.run = { keep, questions };
    keep.start();
  }

  /** A member that uses the nodes. */
  device(user: string, spaces?: Claims['spaces']): Member {
    return this.keeping(this.member(user, spaces));
  }

  keeping(member: Member): Member {
    const { machine } = member;
    const { out } = machine;
    const usual = { ...out };
    const links = new Map<number, ServerLinkEvents>();
    const later = (task: (now: number) => void): void => this.#clock.soon(() => task(this.server.now));
    const end = (link: number): boolean => {
      const events = links.get(link);
      later(() => events?.closed('link-closed'));
      return links.delete(link);
    };
    const routed: Pick<typeof out, 'connect' | 'send' | 'cut'> = {
      connect: (transport, link, address) => later((now) => {
        if (!machine.sessions.aside.some((session) => session.link === link)) return usual.connect(transport, link, address);
        const events = this.#accept(
          (frame) => later((at) => links.has(link) && machine.frame(link, frame, at)),
          () => later((at) => end(link) && machine.linkClosed(link, 'closed', at)));
        if (events === undefined) return machine.linkClosed(link, 'unreachable', now);
        links.set(link, events);
        machine.linkOpened(link, now);
      }),
      send: (link, frame) => (links.has(link) ? later(() => links.get(link)?.received(frame)) : usual.send(link, frame)),
      cut: (link, reason) => void (end(link) || usual.cut(link, reason)),
    };
    Object.assign(out, routed);
    // reason: an extension does not use the types of the app.
    new Keeping(machine as unknown as ConstructorParameters<typeof Keeping>[0], member.peers);
    return member;
  }

  #accept(send: (frame: string) => void, close: () => void): ServerLinkEvents | undefined {
    const heard = this.heardByOldNode;
    const welcome = (frame: string): void => {
      const message = decodeMessage(frame);
      heard?.push(message.kind);
      if (message.kind !== 'hello') return;
      send(encodeMessage({ kind: 'welcome', version: protocolVersions[1], replica: message.replica, user: message.token ?? null, features: [] }));
    };
    if (heard !== undefined) return { received: welcome, closed: () => undefined };
    return this.node().run?.keep.accept({ send, close }, () => {
      throw new Error('this is no keep link');
    });
  }

  /** What the member would send now. */
  putOf({ peers }: Member, space = 'team'): KeepPut {
    this.settle();
    const signed = peers.keptSpaces.find(({ open }) => open.space === space);
    const own = signed && peers.fileParts.certificates.ownOf(signed.open);
    if (signed === undefined || own === undefined) throw new Error('the space is not kept');
    return { kind: 'keep', id: 1, certificate: own.signed, ...writeKept(peers.fileParts, signed) };
  }

  findWith(certificate: Signed): KeepFind {
    return { kind: 'keep-find', id: 1, certificate, have: [] };
  }

  /** Sends a question or any text on a new link, with the token of that user. */
  ask(user: string, question: KeepPut | KeepFind | string): KeptAnswer | 'closed' {
    let answer: KeptAnswer | 'closed' | undefined;
    const events = this.#accept(
      (frame) => (answer ??= isKeptAnswer(frame) ? decodeKeptAnswer(frame) : undefined), () => (answer ??= 'closed'));
    events?.received(encodeMessage({
      kind: 'hello', versions: protocolVersions, app: testApp.name, appVersion: 1, token: user,
      replica: replicaOf(`${KEEP_PREFIX}raw`),
    }));
    this.settle();
    events?.received(typeof question === 'string' ? question : encodeKeepFrame(question));
    this.settle();
    events?.closed('link-closed');
    if (answer === undefined) throw new Error('the node has not answered');
    return answer;
  }

  override settle(): void {
    for (let round = 0; round < 10_000; round++) {
      super.settle();
      this.formerLeader?.settle();
      const due = this.#tasks.find(({ atMs }) => atMs <= this.server.now);
      if (due === undefined) return;
      this.#tasks = this.#tasks.filter((other) => other !== due);
      due.task();
    }
    throw new Error('the nodes never come to rest');
  }
}
