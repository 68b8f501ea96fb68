/**
 * Runs a transcript, and writes down what happens. A transcript is a text file that shows the Paxos
 * protocol by example. Each line that begins with `>` is a command, such as "node a proposes". The
 * lines below it show the messages that the nodes then send. The test fails if the code now behaves
 * differently.
 *
 * Messages arrive in the order in which they were sent. Writes reach the disk at once, unless the
 * transcript says otherwise. Heartbeats are left out, unless the transcript contains `> show`.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { MemberId } from '../data/ballot.js';
import type { Member } from '../data/configuration.js';
import { paxosLimits } from '../data/limits.js';
import type { PaxosLimits } from '../data/limits.js';
import type { PaxosMessage } from '../data/message.js';
import { memberId, memberOf, TestNode } from './node.js';
import type { Seen, TestWorld } from './node.js';
import { ballotText, membersText, messageText, valueText } from './wording.js';

type Command = (stage: Stage, name: string, words: readonly string[]) => void;

/** The commands of a transcript: `> NAME VERB …` or `> VERB …`. A "node" is a simulated server. */
const commands: Readonly<Record<string, Command>> = {
  /**
   * `> group a b c` starts a group with three voters. `> group a b c + d` adds d as a member
   * without a vote.
   */
  group: (stage, _name, words) => stage.found(words),
  /**
   * `> d joins` starts a node with an empty disk. It knows the members of the group, but is not one
   * of them.
   */
  joins: (stage, name) => stage.join(name),
  /**
   * `> b stands` lets node b wait for its leader until it gives up and tries to lead itself. For
   * the other nodes, only the promises not to vote for another leader have ended.
   */
  stands: (stage, name) => stage.stand(name),
  /**
   * `> a leads` lets node a win an election, and leaves out its messages. plain-commit.txt shows
   * them.
   */
  leads: (stage, name) => {
    stage.stand(name);
    stage.take();
  },
  /** `> 100 ms` lets time pass for all nodes, one tick after another. */
  ms: (stage, count) => stage.pass(Number(count)),
  proposes: (stage, name, words) => {
    words.forEach((word, i) => stage.orRefused(() =>
      stage.node(name).member?.propose(Buffer.from(word), i, stage.world.now)));
    stage.flow();
  },
  reads: (stage, name, [tag]) => {
    stage.orRefused(() => stage.node(name).member?.read(Number(tag), stage.world.now));
    stage.flow();
  },
  /** `> a changes to a b c + d` lets the leader a change the members. Node d gets no vote. */
  changes: (stage, name, [, ...words]) => {
    stage.orRefused(() => stage.node(name).member?.change(stage.membership(words), stage.world.now));
    stage.flow();
  },
  /** `> a hands over to b` lets the leader a ask b to replace it. */
  hands: (stage, name, [, , to = '']) => {
    stage.orRefused(() => stage.node(name).member?.transfer(memberId(to), stage.world.now));
    stage.flow();
  },
  crashes: (stage, name) => stage.stop(name),
  restarts: (stage, name) => stage.start(name),
  /** `> b loses its state` deletes the tables of node b, but not its log. The node must be down. */
  loses: (stage, name) => stage.node(name).loseState(),
  /** `> b saves` writes the tables of node b to disk. Then it may delete old log entries. */
  saves: (stage, name) => stage.node(name).save(),
  /** `> b purges` saves the tables of node b, and deletes all log entries that they include. */
  purges: (stage, name) => {
    const node = stage.node(name);
    node.save();
    node.member?.forget(stage.world.now);
    node.sync();
  },
  /** `> keep 2` sets how many old log entries each node keeps for others that lag behind. */
  keep: (stage, _name, [slots]) => stage.limit({ keptSlotsMax: Number(slots) }),
  lease: (stage, _name, [word]) => stage.limit({ leaseReads: word !== 'off' }),
  /** `> b fetches` delivers the copy of the tables that node b has requested. */
  fetches: (stage, name) => stage.fetch(name),
  /** `> cut a` cuts node a off from all others, and `> cut a b` only from b. */
  cut: (stage, _name, words) => stage.cut(words),
  mend: (stage) => stage.mend(),
  /** `> lose a>b 1` drops the next message from a to b. */
  lose: (stage, _name, [link = '', count = '1']) => stage.losing.set(link, Number(count)),
  /** `> hold` keeps back all messages from now on. */
  hold: (stage) => { stage.isHeld = true; },
  /**
   * `> deliver a>b` delivers the messages from a to b that were kept back, and `> deliver` those of
   * all nodes. Answers to them arrive at once.
   */
  deliver: (stage, _name, [link]) => stage.deliver(link),
  release: (stage) => {
    stage.isHeld = false;
    stage.flow();
  },
  /**
   * `> a disk waits` stops the disk of node a, so that its writes do not complete. `> a disk syncs`
   * lets it work again.
   */
  disk: (stage, name, [word]) => {
    if (word === 'waits') stage.slow.add(memberId(name));
    else stage.slow.delete(memberId(name));
    stage.flow();
  },
  show: (stage) => { stage.isQuiet = false; },
  quiet: (stage) => { stage.isQuiet = true; },
  state: (stage, name) => stage.print(stage.node(name).commands.join(' ') || 'nothing'),
  log: (stage, name) => stage.print(stage.logText(name)),
};

class Stage {
  readonly world: TestWorld;
  readonly losing = new Map<string, number>();
  readonly slow = new Set<MemberId>();
  isHeld = false;
  isQuiet = true;
  #limits: PaxosLimits = paxosLimits;
  readonly #nodes = new Map<string, TestNode>();
  readonly #cut = new Set<string>();
  readonly #asking = new Set<string>();
  #flights: { readonly link: string; readonly to: MemberId; readonly from: MemberId; readonly message: PaxosMessage }[] = [];
  #said: string[] = [];
  #first: readonly Member[] = [];

  constructor() {
    const limits = (): PaxosLimits => this.#limits;
    this.world = {
      now: 0,
      get limits() { return limits(); },
      random: () => 0.5,
      send: (from, to, message) => this.#send(from, to, message),
      seen: (node, what) => this.#seen(node, what),
    };
  }

  found(words: readonly string[]): void {
    this.#first = words.map(memberOf);
    for (const word of words) this.join(word);
  }

  join(name: string): void {
    const configuration = { number: 0, fromSlot: 1, voters: this.#first, learners: [] };
    const base = { slot: 0, configuration, epoch: undefined };
    this.#nodes.set(name, new TestNode(memberId(name), this.world, base));
  }

  /** Ends the process of a node. The other nodes are told that its connections are closed. */
  stop(name: string): void {
    this.node(name).crash();
    for (const node of this.#nodes.values()) {
      node.member?.linked(memberId(name), false, this.world.now);
    }
  }

  start(name: string): void {
    this.node(name).start();
    for (const node of this.#nodes.values()) {
      if (node.id !== name) node.member?.linked(memberId(name), true, this.world.now);
    }
  }

  limit(limits: Partial<PaxosLimits>): void {
    this.#limits = { ...this.#limits, ...limits };
  }

  node(name: string): TestNode {
    const found = this.#nodes.get(name);
    if (found === undefined) throw new Error(`Nobody is called '${name}'`);
    return found;
  }

  membership(words: readonly string[]): { voters: Member[]; learners: Member[] } {
    const plus = words.indexOf('+');
    const end = plus < 0 ? words.length : plus;
    return { voters: words.slice(0, end).map(memberOf), learners: words.slice(end + 1).map(memberOf) };
  }

  pass(ms: number): void {
    const until = this.world.now + ms;
    while (this.world.now < until) {
      this.world.now += this.#limits.tickMs;
      for (const node of this.#nodes.values()) node.tick();
      this.flow();
    }
  }

  /** Lets time pass for this node only, until it asks for votes. */
  stand(name: string): void {
    this.#asking.delete(name);
    for (let i = 0; i < 400 && !this.#asking.has(name); i++) {
      this.world.now += this.#limits.tickMs;
      this.node(name).tick();
      this.#syncAll();
    }
    this.flow();
  }

  /** Runs `act`. If the group refuses the request, the transcript shows the code of the error. */
  orRefused(act: () => void): void {
    try {
      act();
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code === 'invariant') throw error;
      this.print(`refused: ${error.code}`);
    }
  }

  cut(words: readonly string[]): void {
    const [one = '', ...others] = words;
    for (const name of others.length > 0 ? others : this.#nodes.keys()) {
      this.#cut.add(`${one}>${name}`).add(`${name}>${one}`);
    }
  }

  mend(): void {
    this.#cut.clear();
    this.losing.clear();
  }

  fetch(name: string): void {
    const node = this.node(name);
    const source = this.node(node.fetching ?? '');
    const state = source.savedState;
    node.install(state, source.member?.baseAt(state.slot));
    this.print(`${name} holds the state of ${source.id} at slot ${state.slot}`);
    this.flow();
  }

  deliver(link: string | undefined): void {
    this.#syncAll();
    if (link === undefined) {
      const held = this.#flights.splice(0);
      for (const { from, to, message } of held) this.#nodes.get(to)?.receive(from, message);
    } else {
      const held = this.#flights.filter((flight) => flight.link === link);
      this.#flights = this.#flights.filter((flight) => flight.link !== link);
      for (const { from, to, message } of held) this.#nodes.get(to)?.receive(from, message);
    }
    this.#syncAll();
  }

  /** Delivers messages until no more are sent. */
  flow(): void {
    for (let turn = 0; turn < 10_000; turn++) {
      this.#syncAll();
      const flight = this.isHeld ? undefined : this.#flights.shift();
      if (flight === undefined) return;
      this.#nodes.get(flight.to)?.receive(flight.from, flight.message);
    }
    throw new Error('They do not come to an end');
  }

  logText(name: string): string {
    const { member } = this.node(name);
    return `configuration ${member?.configuration.number}: ` +
      `${member === undefined ? '' : membersText(member.configuration)}; chosen up to ${member?.chosenSlot}`;
  }

  print(line: string): void {
    this.#said.push(line);
  }

  take(): string[] {
    return this.#said.splice(0);
  }

  #syncAll(): void {
    let isBusy = true;
    while (isBusy) {
      isBusy = false;
      for (const node of this.#nodes.values()) {
        if (!node.isUp || !node.hasPending || this.slow.has(node.id)) continue;
        isBusy = true;
        node.sync();
      }
    }
  }

  #send(from: MemberId, to: MemberId, message: PaxosMessage): void {
    const link = `${from}>${to}`;
    const left = this.losing.get(link) ?? 0;
    if (message.kind === 'pre-prepare') this.#asking.add(from);
    const isBeat = message.kind === 'heartbeat' || message.kind === 'heard';
    const isLost = this.#cut.has(link) || (left > 0 && !(isBeat && this.isQuiet)) ||
      this.#nodes.get(to)?.isUp !== true;
    if (left > 0 && isLost) this.losing.set(link, left - 1);
    if (!isBeat || !this.isQuiet) {
      this.print(`${from} > ${to}  ${messageText(message)}${isLost ? '  (lost)' : ''}`);
    }
    if (!isLost) this.#flights.push({ link, from, to, message });
  }

  #seen(node: TestNode, what: Seen): void {
    const { id } = node;
    switch (what.kind) {
      case 'chosen':
        return this.print(`${id} is told ${what.slot}: ` + (what.chosen.kind === 'command'
          ? valueText({ kind: 'command', payload: what.chosen.payload }) : 'nothing'));
      case 'leadership':
        if (what.leadership.kind === 'leading') {
          return this.print(`${id} leads with ${ballotText(what.leadership.ballot)}`);
        }
        return this.print(`${id} follows ${what.leadership.leader ?? 'nobody'}`);
      case 'configured':
        if (what.configuration.number === 0) return;
        return this.print(`${id} is in configuration ${what.configuration.number} ` +
          `from slot ${what.configuration.fromSlot}: ${membersText(what.configuration)}`);
      case 'readable': return this.print(`${id} answers read ${what.tag} from slot ${what.slot}`);
      case 'unreadable': return this.print(`${id} cannot answer read ${what.tag}`);
      case 'fetch': return this.print(`${id} asks for the state of ${what.from}`);
      case 'trimmed': return this.print(`${id} forgets the slots up to ${what.base.slot}`);
      case 'removed': return this.print(`${id} knows that it was removed`);
      case 'persist':
        if (this.slow.has(id)) this.print(`${id} writes ${what.record.kind}`);
    }
  }
}

/**
 * Runs the commands of a transcript, and returns it with the messages that were really sent.
 * Comments in it are kept.
 */
export function play(transcript: string): string {
  const stage = new Stage();
  const lines: string[] = [];
  for (const line of transcript.split('\n')) {
    if (line.startsWith('  ')) continue;
    lines.push(line);
    if (!line.startsWith('> ')) continue;
    perform(stage, line.slice(2).trim().split(/\s+/));
    for (const said of stage.take()) lines.push(`  ${said}`);
  }
  return lines.join('\n');
}

function perform(stage: Stage, words: readonly string[]): void {
  const [first = '', second = ''] = words;
  const plain = commands[first];
  if (plain !== undefined) return plain(stage, '', words.slice(1));
  const named = commands[second];
  if (named === undefined) throw new Error(`No such command: ${words.join(' ')}`);
  named(stage, first, words.slice(2));
}
