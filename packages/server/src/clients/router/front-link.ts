/**
 * The link of one client to the front of a node (front.ts). The front greets the client and checks
 * its token. After that, it passes the client's frames on without reading their content. Each space
 * belongs to a group of nodes. For each group, the front opens a *passed link* to the group's
 * leader. To the leader, this looks as if the client had connected directly.
 *
 * If a group loses its leader, the client's link stays. The front waits for the next leader. Then
 * it refuses the group's spaces with `retryMs: 0`, so that the client opens them again at once.
 * Frames that were on their way are lost. The client sends its updates again, and the group ignores
 * those that it has.
 */
import type { AppDefinition } from '@oxbow/sdk/model';
import {
  decodeMessage, encodeMessage, isCounted, limits as protocolLimits, negotiateVersion, OxbowError,
} from '@oxbow/sdk/protocol';
import type { Fail, Hello, Message, ReplicaId, SpaceId } from '@oxbow/sdk/protocol';
import type { Certifier } from '../certifier.js';
import { refusalOf } from '../greeting.js';
import type { Refused } from '../../group/group.js';
import type { NodeLimits } from '../limits.js';
import { isTooDeep } from '../nesting.js';
import type { Claims, LinkId, Refusal } from '../outputs.js';
import { isExpired } from '../rights.js';
import { SPACE_MOVED } from '../../group/space-directory.js';
import type { Turn } from '../turn.js';
import { headOf, peerHeadOf, type FrameHead } from './frame-head.js';
import type { FrontOutputs, PassedId } from './outputs.js';
import { PassedFlow, type PassedTotals } from './passed-flow.js';

export interface FrontConfig {
  readonly app: AppDefinition;
  readonly limits: NodeLimits;
  /** The number of the group that has the space. */
  readonly groupOf: (space: SpaceId) => number;
  /** See `NodeConfig.certifier`. The leaders of the groups certify. */
  readonly certifier?: Pick<Certifier, 'publicKeys'> | undefined;
}

/** What a link needs of the front. */
export interface FrontParts extends FrontConfig {
  readonly outputs: FrontOutputs;
  /** Has the time of day. The `now` that a link is given is its `elapsedMs`. */
  readonly turn: Turn;
  /** Returns the number of a new passed link. The front gives its frames to `link`. */
  readonly newPassed: (link: FrontLink, group: number) => PassedId;
  readonly forgetPassed: (id: PassedId) => void;
  readonly ended: (link: FrontLink, code: string) => void;
}

type Phase =
  | { readonly kind: 'greeting' }
  | { readonly kind: 'verifying'; readonly hello: Hello }
  | { readonly kind: 'live'; readonly hello: Hello; readonly claims: Claims }
  | { readonly kind: 'ended' };

/** A group in which the client has spaces. */
interface Passage {
  readonly group: number;
  /** Undefined: the group has no leader that this node can reach. */
  passed: PassedTotals | undefined;
  /** This leader has said that it certifies replicas, so it understands the messages for that. */
  isCertifying: boolean;
  /** Spaces that the client has opened at this leader. */
  readonly spaces: Set<SpaceId>;
  /** Spaces that the client must open again. */
  readonly lost: Set<SpaceId>;
  /**
   * The client's barriers that this leader has not answered, by id. A barrier is a question: which
   * commits must a read include?
   */
  readonly barriers: Map<number, SpaceId>;
  /** Since when `lost` has spaces. */
  lostMs: number;
  /** When to look for a leader again. */
  retryMs: number;
}

/**
 * A client is told only after this time that a group has no leader. An election takes less than a
 * second, so usually there is a new leader before that.
 */
const LEADER_AWAITED_MS = 2_000;
/**
 * A node that refuses a client with one of these codes does not lead the group now. Another node
 * may lead it already.
 */
const NOT_LEADING = new Set(['not-leader', 'server-starting', 'server-stopping']);
/** A key and a signature take a fifth of this. The front keeps these frames in memory. */
const PROOF_CHARS_MAX = 1_024;
const PONG = encodeMessage({ kind: 'pong' });

export class FrontLink {
  readonly id: LinkId;
  readonly #parts: FrontParts;
  readonly #openedMs: number;
  readonly #passages = new Map<number, Passage>();
  readonly #flow = new PassedFlow();
  #toldTaken = 0;
  #phase: Phase = { kind: 'greeting' };
  #heardMs: number;
  /** The client's proofs that it holds its keys (`certify`). Each leader needs them. */
  readonly #proofs: string[] = [];

  constructor(id: LinkId, parts: FrontParts, now: number) {
    this.id = id;
    this.#parts = parts;
    this.#openedMs = now;
    this.#heardMs = now;
  }

  /** Undefined before the welcome. */
  get client(): { readonly replica: ReplicaId; readonly user: string | null } | undefined {
    if (this.#phase.kind !== 'live') return undefined;
    return { replica: this.#phase.hello.replica, user: this.#phase.claims.user };
  }

  /** Undefined before the welcome. */
  get claims(): Claims | undefined {
    return this.#phase.kind === 'live' ? this.#phase.claims : undefined;
  }

  // Frames of the client.

  /** Never throws, whatever the text is. */
  onFrame(frame: string, now: number): void {
    if (this.#phase.kind === 'ended') return;
    this.#heardMs = now;
    try {
      if (isTooDeep(frame)) throw new OxbowError('bad-message', 'Cannot read the frame: it is nested too deeply.');
      const ofPeers = this.#isCertifiable ? peerHeadOf(frame) : undefined;
      if (ofPeers === undefined) this.#onFrame(headOf(frame), frame, now);
      else this.#onPeerFrame(ofPeers, frame);
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      this.refuse(error);
    }
  }

  /** The client was told that it can ask for certificates. */
  get #isCertifiable(): boolean {
    return this.#parts.certifier !== undefined && this.#phase.kind === 'live';
  }

  /** Passes the frame on if it is for a leader that certifies replicas. */
  #onPeerFrame({ kind, space }: FrameHead, frame: string): void {
    if (kind === 'certify') {
      if (frame.length > PROOF_CHARS_MAX) throw new OxbowError('bad-message', 'The proof of a key is too long.');
      if (this.#proofs.length <= protocolLimits.provedIdsMax) this.#proofs.push(frame);
      for (const passage of this.#passages.values()) this.#askToCertify(passage, [frame]);
      return;
    }
    if (space === undefined) throw new OxbowError('unexpected-message', `'${kind}' is not expected here.`);
    const passage = this.#passages.get(this.#parts.groupOf(space));
    this.#passOn(kind, frame, passage?.isCertifying === true ? passage.passed : undefined);
  }

  #askToCertify({ passed, isCertifying }: Passage, proofs: readonly string[]): void {
    if (passed === undefined || !isCertifying) return;
    for (const proof of proofs) this.#parts.outputs.sendPassed(passed.id, proof);
  }

  #onFrame({ kind, space }: FrameHead, frame: string, now: number): void {
    switch (kind) {
      case 'ping':
        return this.#tell(PONG);
      case 'pong':
        return;
      case 'hello':
        return this.#onHello(frame);
      case 'ack':
        return this.#onAck(frame);
      case 'fail':
        if (space === undefined) return this.end('client-refused');
    }
    if (this.#phase.kind !== 'live' || space === undefined) {
      throw new OxbowError('unexpected-message', `'${kind}' is not expected here.`);
    }
    this.#toGroup(kind, space, frame, now);
  }

  /** Networks may repeat frames, so a repeated hello is ignored. */
  #onHello(frame: string): void {
    const hello = decodeMessage(frame);
    if (hello.kind !== 'hello') return;
    if (this.#phase.kind === 'greeting') {
      const refused = refusalOf(hello, this.#parts.app);
      if (refused !== undefined) return this.refuse(refused);
      this.#phase = { kind: 'verifying', hello };
      return this.#parts.outputs.verify(this.id, hello.token, hello.replica);
    }
    if (this.#phase.kind !== 'ended' && this.#phase.hello.replica === hello.replica) return;
    throw new OxbowError('unexpected-message', 'A second hello is not expected here.');
  }

  /** Returns true if the client may stay. Then call `welcome`, or `refuse`. */
  onVerified(result: Claims | Refusal): boolean {
    if (this.#phase.kind !== 'verifying') return false;
    if ('code' in result) this.refuse(result);
    else {
      this.#phase = { kind: 'live', hello: this.#phase.hello, claims: result };
      this.#checkToken();
    }
    return this.client !== undefined;
  }

  welcome(): void {
    if (this.#phase.kind !== 'live') return;
    const { hello: { replica, versions }, claims: { user } } = this.#phase;
    const { app: { version: appVersion }, certifier } = this.#parts;
    this.#send({
      kind: 'welcome', version: negotiateVersion(versions), replica, user, appVersion,
      ...(certifier && { keys: certifier.publicKeys }),
    });
  }

  #onAck(frame: string): void {
    const ack = decodeMessage(frame);
    if (ack.kind !== 'ack') return;
    for (const { id, acked } of this.#flow.acked(ack.received)) {
      this.#parts.outputs.sendPassed(id, encodeMessage({ kind: 'ack', received: acked }));
    }
  }

  #toGroup(kind: string, space: SpaceId, frame: string, now: number): void {
    const passage = this.#passageOf(this.#parts.groupOf(space));
    if (kind === 'open') {
      if (!this.#mayOpen(passage, space)) return this.#refuseSpace(space, TOO_MANY_SPACES);
      if (passage.passed === undefined && now >= passage.retryMs) this.#connect(passage);
    }
    const { passed } = passage;
    if (kind === 'open') {
      if (passed === undefined) this.#lose(passage, [space], now);
      else {
        passage.spaces.add(space);
        passage.lost.delete(space);
      }
    }
    if (kind === 'barrier') this.#onBarrier(passage, frame);
    this.#passOn(kind, frame, passed);
    if (kind === 'leave') this.#left(passage, space);
  }

  /** `passed`: undefined if no leader can take the frame. The frame is lost then. */
  #passOn(kind: string, frame: string, passed: PassedTotals | undefined): void {
    if (passed === undefined) {
      if (isCountedKind(kind)) this.#flow.dropped(frame.length);
      this.#tellTaken();
    } else {
      if (isCountedKind(kind)) passed.given += frame.length;
      this.#parts.outputs.sendPassed(passed.id, frame);
    }
  }

  /**
   * A client waits for the answer as long as its link lives. So if the leader is lost, the front
   * answers that the barrier has failed.
   */
  #onBarrier({ passed, barriers }: Passage, frame: string): void {
    const barrier = decodeMessage(frame);
    if (barrier.kind !== 'barrier') return;
    const { space, id } = barrier;
    if (passed === undefined) this.#send({ kind: 'barrier-failed', space, id, code: 'not-leader' });
    else if (barriers.size < protocolLimits.barriersPerLinkMax) barriers.set(id, space);
  }

  #mayOpen({ spaces, lost }: Passage, space: SpaceId): boolean {
    if (spaces.has(space) || lost.has(space)) return true;
    let count = 0;
    for (const passage of this.#passages.values()) count += passage.spaces.size + passage.lost.size;
    return count < protocolLimits.spacesPerLinkMax;
  }

  /** The client has left a space. If that was its last one in the group, the passed link ends. */
  #left(passage: Passage, space: SpaceId): void {
    passage.spaces.delete(space);
    passage.lost.delete(space);
    if (passage.spaces.size + passage.lost.size > 0) return;
    this.#passages.delete(passage.group);
    if (passage.passed === undefined) return;
    this.#parts.outputs.endPassed(passage.passed.id);
    this.#forget(passage);
    this.#tellTaken();
  }

  // Groups.

  #passageOf(group: number): Passage {
    const known = this.#passages.get(group);
    if (known !== undefined) return known;
    const passage: Passage = {
      group, passed: undefined, isCertifying: false, spaces: new Set(), lost: new Set(),
      barriers: new Map(), lostMs: 0, retryMs: 0,
    };
    this.#passages.set(group, passage);
    return passage;
  }

  #connect(passage: Passage): void {
    if (this.#phase.kind !== 'live') return;
    const { hello, claims } = this.#phase;
    const id = this.#parts.newPassed(this, passage.group);
    passage.passed = { id, given: 0, taken: 0, acked: 0 };
    passage.isCertifying = false;
    // The token stays here, because this node has checked it.
    const { kind, versions, app, appVersion, replica } = hello;
    const bare = { kind, versions, app, appVersion, replica };
    this.#parts.outputs.pass(id, passage.group, bare, claims);
  }

  /** A frame of the group's leader. */
  onPassedFrame(group: number, frame: string, now: number): void {
    const passage = this.#passages.get(group);
    if (passage?.passed === undefined) return;
    const { kind } = peerHeadOf(frame) ?? headOf(frame);
    switch (kind) {
      case 'welcome':
        passage.isCertifying = isCertifying(frame);
        this.#askToCertify(passage, this.#proofs);
        return this.#onLeader(passage);
      case 'ack': {
        const ack = decodeMessage(frame);
        if (ack.kind === 'ack') this.#flow.tookUpTo(passage.passed, ack.received);
        return this.#tellTaken();
      }
      case 'ping':
      case 'pong':
        return;
      case 'barrier-at':
      case 'barrier-failed': {
        const answer = decodeMessage(frame);
        if ('id' in answer) passage.barriers.delete(answer.id);
        break;
      }
      case 'fail': {
        const fail = decodeMessage(frame);
        if (fail.kind !== 'fail') break;
        if (fail.space === undefined) return this.#onRefused(passage, fail, now);
        // The space has moved to another group, and this node's map will soon say to which one.
        // Then `onSpacesMoved` makes the client open the space again.
        if (fail.code === SPACE_MOVED) {
          if (passage.spaces.delete(fail.space)) this.#lose(passage, [fail.space], now);
          return;
        }
      }
    }
    if (isCountedKind(kind)) this.#flow.told(passage.passed, frame.length);
    this.#tell(frame);
  }

  /** The leader lets the client in, so the client can open its spaces again. */
  #onLeader(passage: Passage): void {
    const lost = [...passage.lost];
    passage.lost.clear();
    for (const space of lost) this.#refuseSpace(space, { ...NO_LEADER, retryMs: 0 });
  }

  /** The leader refuses the client, and the passed link ends. */
  #onRefused(passage: Passage, fail: Fail, now: number): void {
    const { code, message, retryMs } = fail;
    // The client has made a mistake, or has a newer link. So its link to the front ends, too.
    if (retryMs === undefined || code === 'superseded') {
      const again = retryMs === undefined ? {} : { isPassing: true, retryMs };
      return this.refuse({ code, message, ...again });
    }
    this.onPassedEnded(passage.group, now, retryMs);
    if (NOT_LEADING.has(code)) return;
    for (const space of passage.lost) this.#refuseSpace(space, { code, message, retryMs });
    passage.lost.clear();
  }

  /** The group has no leader, or the connection to the leader is cut. */
  onPassedEnded(group: number, now: number, retryMs = this.#parts.limits.noLeaderRetryMs): void {
    const passage = this.#passages.get(group);
    if (passage?.passed === undefined) return;
    this.#forget(passage);
    passage.retryMs = now + retryMs;
    this.#lose(passage, passage.spaces, now);
    passage.spaces.clear();
    this.#tellTaken();
  }

  #forget(passage: Passage): void {
    if (passage.passed === undefined) return;
    this.#flow.ended(passage.passed);
    this.#parts.forgetPassed(passage.passed.id);
    passage.passed = undefined;
    for (const [id, space] of passage.barriers) {
      this.#send({ kind: 'barrier-failed', space, id, code: 'not-leader' });
    }
    passage.barriers.clear();
  }

  #lose(passage: Passage, spaces: Iterable<SpaceId>, now: number): void {
    if (passage.lost.size === 0) passage.lostMs = now;
    for (const space of spaces) passage.lost.add(space);
  }

  /** The group has a new leader. */
  onLeaderChosen(group: number): void {
    const passage = this.#passages.get(group);
    if (passage === undefined || passage.passed !== undefined || passage.lost.size === 0) return;
    this.#connect(passage);
  }

  /** Some spaces have moved to other groups. The client must open them again there. */
  onSpacesMoved(now: number): void {
    for (const passage of [...this.#passages.values()]) {
      for (const space of [...passage.spaces, ...passage.lost]) {
        const group = this.#parts.groupOf(space);
        if (group === passage.group) continue;
        if (passage.passed !== undefined) {
          this.#parts.outputs.sendPassed(passage.passed.id, encodeMessage({ kind: 'leave', space }));
        }
        this.#left(passage, space);
        const next = this.#passageOf(group);
        this.#lose(next, [space], now);
        // The leader's welcome makes the client open the space again.
        if (next.passed === undefined) this.#connect(next);
        else this.#onLeader(next);
      }
    }
  }

  // Time.

  tick(now: number): void {
    if (this.#phase.kind === 'ended') return;
    const { helloMs, silentMs, noLeaderRetryMs } = this.#parts.limits;
    if (this.#phase.kind !== 'live') {
      if (now - this.#openedMs >= helloMs) this.refuse(LATE);
      return;
    }
    if (now - this.#heardMs >= silentMs) return this.refuse(SILENT);
    if (!this.#checkToken()) return;
    for (const passage of this.#passages.values()) {
      if (passage.lost.size === 0) continue;
      if (passage.passed === undefined && now >= passage.retryMs) this.#connect(passage);
      if (now - passage.lostMs < LEADER_AWAITED_MS) continue;
      const refusal = { ...NO_LEADER, retryMs: noLeaderRetryMs };
      for (const space of passage.lost) this.#refuseSpace(space, refusal);
      passage.lost.clear();
    }
  }

  #checkToken(): boolean {
    const { now } = this.#parts.turn;
    if (this.#phase.kind === 'live' && isExpired(this.#phase.claims, now)) this.refuse(EXPIRED);
    return this.#phase.kind === 'live';
  }

  // The end.

  /** Tells the client why, and ends the link. */
  refuse(why: Refused): void {
    if (this.#phase.kind === 'ended') return;
    const { code, message, isPassing, retryMs = this.#parts.limits.retryMs } = why;
    const text = message.slice(0, protocolLimits.textCharsMax);
    this.#send({ kind: 'fail', code, message: text, ...(isPassing === true ? { retryMs } : {}) });
    this.end(code);
  }

  /** Ends the link without telling the client why. */
  end(code: string): void {
    if (this.#phase.kind === 'ended') return;
    // The front reads `client`, which is undefined after the change of phase.
    this.#parts.ended(this, code);
    this.#phase = { kind: 'ended' };
    for (const { passed } of this.#passages.values()) {
      if (passed === undefined) continue;
      this.#parts.outputs.endPassed(passed.id);
      this.#parts.forgetPassed(passed.id);
    }
    this.#passages.clear();
  }

  #refuseSpace(space: SpaceId, why: Pick<Fail, 'code' | 'message' | 'retryMs'>): void {
    this.#send({ kind: 'fail', space, ...why });
  }

  #tellTaken(): void {
    if (this.#flow.taken === this.#toldTaken) return;
    this.#toldTaken = this.#flow.taken;
    this.#send({ kind: 'ack', received: this.#toldTaken });
  }

  #send(message: Message): void {
    this.#tell(encodeMessage(message));
  }

  #tell(frame: string): void {
    const { outputs } = this.#parts;
    outputs.count('frames_sent', 1);
    outputs.send(this.id, frame);
  }
}

function isCertifying(frame: string): boolean {
  const welcome = decodeMessage(frame);
  return welcome.kind === 'welcome' && welcome.keys !== undefined;
}

/** Updates and commits count, with signatures or without. */
const isCountedKind = (kind: string): boolean =>
  // reason: `isCounted` returns false for all texts that are no kind of message, too.
  isCounted(kind.replace(/^signed-/, '') as Message['kind']);

const NO_LEADER = { code: 'not-leader', message: 'The group of this space has a new leader, or none. Try again.' };
const TOO_MANY_SPACES = {
  code: 'too-many-spaces',
  message: `Cannot open the space: this link has ${protocolLimits.spacesPerLinkMax} spaces. Leave one.`,
};
const LATE: Refused = { code: 'hello-timeout', message: 'No hello in time, or no verdict on its token.' };
const SILENT: Refused = { code: 'link-silent', message: 'Nothing was heard for too long: ping more often.' };
const EXPIRED: Refused = { code: 'token-expired', message: 'The token has expired. Come back with a new one.' };
