/**
 * What an app does with `replica.peers`. A page that returns from the back/forward cache gets a new
 * machine, and its connections are gone then.
 */
import { callProof } from './drivers/call-proof.js';
import type { ReplicaKeys } from './drivers/replica-keys.js';
import type { FixedPort, NewConnection } from './drivers/rtc-link.js';
import { addressText, offerOf, partsOf, type Call } from './machine/fixed-address.js';
import type { OwnInFile, SignedPart } from './machine/signed-file.js';
import { invariant, OxbowError, type ReplicaId, type SpaceId } from '../../protocol/index.js';
import type { PeerStatus, WhyAlone } from '../../replica/links/peer-status.js';
import type { PeerSnapshot, SnapshotOptions } from '../../replica/links/peer-snapshot.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import type { ExtendedHost } from '../../host/host-config.js';
import { loaded } from '../../host/on-demand.js';
import type { ConnectedPeers, EndedAnswer } from '../../api/connected-peers.js';
import { PeerLinks } from './peer-links.js';
import { PeerTabs, type PeerCommand, type SharedPeers } from './peer-tabs.js';
import type { SignedFiles } from './peers.js';

export interface PeersHostConfig {
  readonly keys: ReplicaKeys;
  readonly newConnection: NewConnection;
  readonly report: (error: OxbowError) => void;
  /** The name of the store, if several tabs can share it. */
  readonly sharedName: string | undefined;
  /** Others can call this replica there. */
  readonly port?: FixedPort | undefined;
}

const loadTaking = () => loaded('the snapshot', import('./take-snapshot.js'));

export class PeersHost implements ConnectedPeers {
  readonly #config: PeersHostConfig;
  readonly #tabs: PeerTabs | undefined;
  #present: PeerLinks | undefined;
  #host: ExtendedHost | undefined;
  readonly #listeners = newListeners();
  #state: SharedPeers = { list: [], isCertified: false, isPrepared: false };
  /** What the tab with the connections has said last. It may come before we know our own role. */
  #told: SharedPeers | undefined;

  constructor(config: PeersHostConfig) {
    this.#config = config;
    const { sharedName, port } = config;
    // It is needed when the network may be down. If this fails, `snapshot` reports the error.
    void Promise.allSettled([loadTaking()]);
    // Others could not use the port if this replica did not want connections.
    if (port !== undefined) this.#state = { ...this.#state, isPrepared: true };
    if (sharedName === undefined || typeof BroadcastChannel === 'undefined') return;
    const state = (): SharedPeers | undefined =>
      (this.#isLeaderTab === true ? this.#state : undefined);
    this.#tabs = new PeerTabs(sharedName, {
      get state() { return state(); },
      hasStore: () => this.#host?.owner.isLeaderTab === true,
      told: (told) => {
        this.#told = told;
        this.#changed();
      },
      run: (command, text) => this.#run(command, text),
    });
  }

  /** Callers repeat their first packet, so those that came before the replica had opened get in. */
  #listen(port: FixedPort): void {
    port.listen((call, connect) => {
      this.#onCall(call, port.password, connect).catch((cause: unknown) => {
        const problem = 'Cannot answer another device that calls this program.';
        this.#config.report(new OxbowError('peer-failed', problem, { cause }));
      });
    });
  }

  /** Strangers get no answer. Errors: `invitation-invalid`, `peer-failed`. */
  async #onCall(call: Call, password: string, connect: NewConnection): Promise<void> {
    const { proof, about } = partsOf(call);
    const isMember = await callProof(password, about) === proof;
    if (!isMember || !this.#state.isPrepared) return;
    await this.#links.newEnd(connect).answer(offerOf(call));
  }

  newId(): ReplicaId | undefined {
    return this.#config.keys.newId();
  }

  /** Called for each machine before it opens spaces. */
  extend(host: ExtendedHost): void {
    this.#present?.close();
    this.#host = host;
    const { port } = this.#config;
    const address = port && addressText(port, port.addresses);
    this.#present = new PeerLinks({ ...this.#config, host, address });
    host.machine.onHealthChange(() => this.#changed());
    if (this.#state.isPrepared) this.#present.prepare();
    if (port !== undefined) this.#listen(port);
  }

  close(): void {
    this.#config.port?.close();
    this.#present?.close();
    this.#tabs?.close();
  }

  get list(): readonly PeerStatus[] {
    return this.#state.list;
  }

  get isCertified(): boolean {
    return this.#state.isCertified;
  }

  get whyAlone(): WhyAlone | undefined {
    return this.#state.whyAlone;
  }

  /** @internal */
  get endedAnswer(): EndedAnswer | undefined {
    return this.#state.endedAnswer;
  }

  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  /** Errors: `no-address`, `peer-failed`. */
  async prepare(): Promise<void> {
    await this.#do('prepare');
  }

  leave(): void {
    this.#do('leave').catch((error: OxbowError) => this.#config.report(error));
  }

  /** Errors: `no-address`, `peer-failed`. */
  invite(): Promise<string> {
    return this.#do('invite');
  }

  /** Errors: `invitation-invalid`, `no-address`, `peer-failed`. */
  answer(invitation: string): Promise<string> {
    return this.#do('answer', invitation);
  }

  /** Errors: `invitation-invalid`, `not-invited`, `peer-failed`. */
  async connect(answer: string): Promise<void> {
    await this.#do('connect', answer);
  }

  /** Errors: `peer-failed`, `user-unknown`. */
  async handOver(replica: string): Promise<void> {
    await this.#do('hand-over', replica);
  }

  /** Errors: `peer-failed`, `not-asked`, `may-not-vouch`. */
  async vouch(replica: string, user: string): Promise<void> {
    await this.#do('vouch', JSON.stringify([replica, user]));
  }

  /** Errors: `bad-argument`, `part-unavailable`, `peer-failed`, `replica-closed`. */
  async snapshot(options: SnapshotOptions = {}): Promise<PeerSnapshot> {
    const { checked, withLateUpdates } = await loadTaking();
    const { machine, owner } = this.#links.host;
    // The leader tab knows of waiting updates even if this tab has no space open.
    const text = await this.#do('snapshot', JSON.stringify(checked(options)), owner.isLeaderTab);
    // reason: `#run` has made the text from a snapshot.
    return withLateUpdates(JSON.parse(text) as PeerSnapshot, machine.spaces);
  }

  /** The tab that writes to the disk has the signatures, so these calls go there, too. */
  get files(): SignedFiles {
    const isCertified = (): boolean => this.isCertified;
    return {
      get isCertified() { return isCertified(); },
      // reason: `#run` makes these texts from values of these types.
      write: async (space) => JSON.parse(await this.#do('write-file', space)) as SignedPart | null ?? undefined,
      // reason: as above.
      read: async (...args) => JSON.parse(await this.#do('read-file', JSON.stringify(args))) as OwnInFile,
    };
  }

  /**
   * False if another tab writes to the disk. That tab has the connections, too. Undefined: no space
   * is open yet.
   */
  get #isLeaderTab(): boolean | undefined {
    const [open] = this.#host?.machine.spaces.values() ?? [];
    return open?.replica.isLeaderTab;
  }

  #do(command: PeerCommand, text = '', isLeaderTab = this.#isLeaderTab): Promise<string> {
    return this.#tabs === undefined || isLeaderTab !== false
      ? this.#run(command, text) : this.#tabs.ask(command, text);
  }

  async #run(command: PeerCommand, text: string): Promise<string> {
    switch (command) {
      case 'prepare':
        await this.#mustBeAble();
        this.#links.prepare();
        this.#become({ ...this.#state, isPrepared: true });
        return '';
      case 'leave':
        this.#become({ ...this.#state, isPrepared: false });
        this.#links.leave();
        return '';
      case 'invite':
        return this.#links.invite();
      case 'answer':
        return this.#links.answer(text, (endedAnswer) => {
          this.#changed();
          this.#become({ ...this.#state, endedAnswer });
        });
      case 'connect':
        await this.#links.connect(text);
        this.#changed();
        return '';
      case 'hand-over':
        this.#links.machine.handOver(text, this.#links.now);
        return '';
      case 'vouch': {
        // reason: `vouch` has made the text from its arguments.
        const [replica, user] = JSON.parse(text) as [string, string];
        this.#links.machine.vouch(replica, user, this.#links.now);
        return '';
      }
      case 'snapshot':
        // reason: `snapshot` has made the text from its options.
        return (await loadTaking()).snapshotText(this.#links, JSON.parse(text) as SnapshotOptions);
      case 'write-file':
        return this.#links.signing((done) => {
          // reason: `files.write` has passed the id of a space.
          this.#links.machine.writeFile(text as SpaceId, (part) =>
            done(JSON.stringify(part ?? null)));
        });
      case 'read-file': {
        // reason: `files.read` has made the text from its arguments.
        const [space, part] = JSON.parse(text) as [SpaceId, SignedPart];
        const { machine } = this.#links;
        return this.#links.signing((done, fail) => machine.readFile(space, part, (result) =>
          (result instanceof OxbowError ? fail(result) : done(JSON.stringify(result)))));
      }
    }
  }

  /** Errors: those of `invite`. */
  async #mustBeAble(): Promise<void> {
    if (!this.#links.machine.canDial) return this.#links.tryToOffer();
    // A replica at a fixed address can be called even if the browser offers no address itself.
    try {
      this.#links.newEnd().close();
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code !== 'no-address') throw error;
    }
  }

  #changed(): void {
    // Another tab can tell something while the replica is still being opened.
    if (this.#present === undefined || this.#host === undefined) return;
    this.#config.keys.lookFor(this.#host.machine.replica);
    if (this.#isLeaderTab === false) {
      this.#links.machine.told(this.#told?.notes ?? {});
      return this.#become(this.#told ?? this.#state);
    }
    const { list, isCertified, isReady, whyAlone, notes } = this.#links.machine;
    // This tab has taken the place of one that had connections ready.
    if (this.#state.isPrepared && !isReady) queueMicrotask(() => this.#links.prepare());
    this.#become({ ...this.#state, list, isCertified, whyAlone, notes });
  }

  #become(next: SharedPeers): void {
    const { list } = this.#state;
    const isSame = JSON.stringify(list) === JSON.stringify(next.list);
    if (isSame && JSON.stringify(next) === JSON.stringify(this.#state)) return;
    this.#state = isSame ? { ...next, list } : next;
    if (this.#isLeaderTab === true) this.#tabs?.tell(next);
    this.#listeners.call(this.#config.report);
  }

  get #links(): PeerLinks {
    invariant(this.#present, 'peers are used after the replica has opened');
    return this.#present;
  }
}
