/**
 * What an app does with `group()`. The leader tab's `DeviceGroupHost` does the work: other tabs
 * show its state, and pass their commands to it. This file adds the links by hand to invitations.
 */
import { bytesToHex } from '@noble/hashes/utils.js';
import type { ConnectedPeers } from '../../api/connected-peers.js';
import { mustBeOptions } from '../../api/arguments.js';
import type { Done, Storage } from '../../drivers/storage/storage.js';
import { indexedDb, primaryDatabaseOf } from '../../drivers/storage/storage-indexeddb.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { systemClock } from '../../drivers/system-clock.js';
import type { Transport } from '../../drivers/transport/transport.js';
import { replicaClosed } from '../../host/closing.js';
import { loaded } from '../../host/on-demand.js';
import type { Page } from '../../host/page.js';
import { promised } from '../../host/promised.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError } from '../../protocol/index.js';
import { mustKnowOptions } from '../../protocol/data/known-options.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import { keepingForDeputy } from './machine/kept-for-deputy.js';
import { descriptionOf } from '../peers/machine/invitation.js';
import { PeerMachine } from '../peers/machine/peer-machine.js';
import { PeerTabs } from '../peers/peer-tabs.js';
import type { OpenedPeers } from '../peers/peers.js';
import type { InviteOptions } from './admission.js';
import { DeviceGroupHost } from './device-group-host.js';
import { NO_GROUP, type GroupState } from './group-state.js';
import { GroupTransport } from './group-transport.js';
import {
  answerText, invitationText, readAnswer, readInvitation, type Permit,
} from './machine/invitation.js';
import type { PrimaryCode } from './primary-code.js';
import { withRoster } from './roster.js';
import type { TakeOverOptions } from './take-over.js';

/** The options of {@link group}. */
export interface GroupOptions {
  /**
   * Loads the server's code: `() => import('@oxbow/server/in-page')`. It is called only on the
   * primary.
   */
  readonly primary: () => Promise<PrimaryCode>;
  /**
   * Where the primary keeps the commits, apart from its replica. In Node, use `file(path)`.
   * Default: an IndexedDB database beside that of the replica.
   */
  readonly storage?: Storage;
}

/** The commands that run in the leader tab. Arguments and results must survive JSON. */
const COMMANDS = {
  found: (host: DeviceGroupHost, user: string, done: Done<void>) => host.found(user, done),
  invite: (host: DeviceGroupHost, to: InviteOptions, done: Done<Permit>) => host.invite(to, done),
  join: (host: DeviceGroupHost, permit: Permit, done: Done<void>) => host.join(permit, done),
  checkTicket: (host: DeviceGroupHost, id: string, done: Done<void>) => host.checkPermit(id, done),
  awaitJoin: (host: DeviceGroupHost, id: string, done: Done<void>) => host.awaitJoin(id, done),
  remove: (host: DeviceGroupHost, user: string, done: Done<void>) => host.remove(user, done),
  nameDeputy: (host: DeviceGroupHost, user: string, done: Done<void>) =>
    host.succession.nameDeputy(user, done),
  takeOver: (host: DeviceGroupHost, options: TakeOverOptions, done: Done<void>) =>
    host.succession.takeOver(options, done),
  endSplit: (host: DeviceGroupHost, _: null, done: Done<void>) => host.succession.endSplit(done),
  export: (host: DeviceGroupHost, _: null, done: Done<string>) => host.export(done),
  resume: (host: DeviceGroupHost, _: null, done: Done<void>) => host.resume(done),
};

type Command = keyof typeof COMMANDS;
type ArgumentOf<C extends Command> = Parameters<(typeof COMMANDS)[C]>[1];
type ResultOf<C extends Command> =
  Parameters<(typeof COMMANDS)[C]>[2] extends Done<infer T> ? T : never;

/** An entry of `sync` that takes the place of a server. See `group`. */
export class Group extends GroupTransport {
  readonly kind = 'group';
  readonly #options: GroupOptions;
  readonly #listeners = newListeners();
  #state = NO_GROUP;
  #peers: OpenedPeers | undefined;
  /** What the leader tab has said last. */
  #told: GroupState | undefined;
  #open: {
    readonly host: DeviceGroupHost;
    readonly tabs: PeerTabs<GroupState, Command> | undefined;
    readonly report: (error: OxbowError) => void;
  } | undefined;

  /** @internal */
  constructor(name: string, options: GroupOptions) {
    super(name, systemClock);
    mustBeOptions(options, USAGE);
    mustKnowOptions('group', options, { primary: true, storage: true });
    if (typeof options.primary !== 'function') throw new OxbowError('bad-argument', `Write ${USAGE}.`);
    this.#options = options;
  }

  /** What this device knows about the group. It is the same object until something changes. */
  get state(): GroupState {
    return this.#state;
  }

  /** Calls `fn` when `state` changes. Returns a function that unsubscribes. */
  subscribe(fn: () => void): () => void {
    return this.#listeners.add(fn);
  }

  /**
   * Starts a new group with this device as its primary, and commits any updates that were made
   * earlier.
   *
   * Errors: `group-other`, `store-other-user`, `part-unavailable`, `bad-argument`, and storage
   * errors.
   */
  async found(options: { readonly user: string }): Promise<void> {
    mustBeOptions(options, "found({ user: 'ann' })");
    mustKnowOptions('group.found', options, { user: true });
    await this.#do('found', options.user);
  }

  /**
   * Call this on the primary to create an invitation string for one new device, which you can show
   * as a QR code. Any earlier invitation stops being valid.
   *
   * Errors: `group-not-primary`, `primary-full`, `bad-argument`, and the errors of `peers.invite`.
   */
  async invite(options: InviteOptions): Promise<string> {
    mustBeOptions(options, "invite({ user: 'bob', spaces: { '*': 'rw' } })");
    mustKnowOptions('group.invite', options, { user: true, spaces: true, validMs: true });
    const permit = await this.#do('invite', options);
    return invitationText(permit, await this.#opened.peers.invite());
  }

  /**
   * Call this on the new device to answer an invitation. It returns a string for the primary, and
   * `state.role` is `joining` until the primary has received it.
   *
   * Errors: `invitation-invalid`, `group-other`, `store-other-user`, and the errors of
   * `peers.answer`.
   */
  async join(invitation: string): Promise<string> {
    const { permit, offer } = readInvitation(invitation);
    // Nothing is saved for a text that was cut off.
    descriptionOf(offer, 'offer');
    await this.#do('join', permit);
    return answerText(permit, await this.#opened.peers.answer(offer));
  }

  /** @internal */
  get peers(): ConnectedPeers {
    return this.#opened.peers;
  }

  /**
   * Call this on the primary with the answer to its invitation. It resolves once the other device
   * is a member.
   *
   * Errors: `invitation-invalid`, `invitation-used`, `invitation-ended`, `group-not-primary`,
   * `primary-full`, and the errors of `peers.connect`.
   */
  async admit(answer: string): Promise<void> {
    const { id, answer: description } = readAnswer(answer);
    await this.#do('checkTicket', id);
    await this.#opened.peers.connect(description);
    await this.#do('awaitJoin', id);
  }

  /**
   * Call this on the primary to remove a user and revoke the certificates of all their devices.
   * Those devices keep the rows that they already have.
   *
   * Errors: `group-not-primary`, `primary-full`, `bad-argument`.
   */
  async remove(user: string): Promise<void> {
    await this.#do('remove', user);
  }

  /**
   * Call this on the primary to make this user's connected device the deputy, replacing any earlier
   * one. It resolves once that device has the group's key and all spaces. Until then, the earlier
   * deputy can still take over.
   *
   * Errors: `deputy-unreachable`, `group-not-primary`, `primary-full`, `bad-argument`.
   */
  async nameDeputy(user: string): Promise<void> {
    await this.#do('nameDeputy', user);
  }

  /**
   * Call this on the deputy to make it the primary permanently. It first fetches the newest commits
   * that any connected device has. Commits made after those appear in their authors' `conflicts` as
   * `rolled-back`.
   *
   * Errors: `not-deputy`, `primary-reached`, `deputy-behind`, `primary-full`, `part-unavailable`,
   * and storage errors.
   */
  async takeOver(options: TakeOverOptions = {}): Promise<void> {
    mustBeOptions(options, 'takeOver({ force: true })');
    mustKnowOptions('group.takeOver', options, { force: true });
    await this.#do('takeOver', options);
  }

  /**
   * If the group has split, call this on the primary that should remain. The devices on the other
   * sides in `state.split` then follow this primary, and their commits since the split appear in
   * `conflicts`.
   *
   * Errors: `group-not-primary`, and storage errors.
   */
  async endSplit(): Promise<void> {
    await this.#do('endSplit', null);
  }

  /**
   * Call this on the primary to get the contents of a file for `oxbow space import`. The file has
   * the data of all spaces, but no keys or members. The primary stops committing, even
   * after a reload, so later updates wait on their devices and a second call returns the same text.
   *
   * Errors: `group-not-primary`, `primary-damaged`, and storage errors.
   */
  async export(): Promise<string> {
    return this.#do('export', null);
  }

  /**
   * Call this on the primary to start committing again after `export`. Discard the exported file,
   * because it lacks whatever is committed from now on.
   *
   * Errors: `group-not-primary`, and storage errors.
   */
  async resume(): Promise<void> {
    await this.#do('resume', null);
  }

  /**
   * Returns the app that the replica runs. `transports`: those in `sync`.
   * Errors: `bad-app`, `bad-argument`, `peers-missing`.
   * @internal
   */
  prepare<A extends AppDefinition>(
    app: A, transports: readonly Transport[], peers: OpenedPeers | undefined,
  ): A {
    if (peers === undefined) throw new OxbowError('peers-missing', 'A group needs peers() in `sync`. Add it from @oxbow/sdk/peers.');
    if (transports.length > 1 || this.#open !== undefined) {
      throw new OxbowError('bad-argument', 'A replica belongs to one group or one server, and a group() to one replica. Leave the other one out of `sync`.');
    }
    if (app.needsServerRules === true) {
      throw new OxbowError('bad-app', `A group has no server to run the secret rules of '${app.name}'. Move them into the app's mutations, and remove \`needsServerRules\`.`);
    }
    this.#peers = peers;
    const { extend } = peers;
    // Spaces with pending updates are opened before the group starts, so this cannot wait for that.
    peers.extend = extend && ((host) => {
      extend(host);
      host.machine.extend('kept-for-deputy', keepingForDeputy(host.machine));
    });
    return withRoster(app);
  }

  /**
   * Resolves when `state` shows what is on disk. The returned function ends everything.
   * @internal
   */
  async start<A extends AppDefinition>(ofApp: Page<A>): Promise<() => void> {
    // reason: a group uses none of the app's own tables and mutations.
    const page = ofApp as unknown as Page<AppDefinition>;
    const { storage: { sharedName }, onReport } = page.present.config;
    // `openPeers` has reported why peers cannot work here. The replica works without its group.
    if (this.#peers?.extend === undefined) return () => undefined;
    const stateToTell = (): GroupState | undefined =>
      (this.#open?.host.isLeaderTab === true ? this.#state : undefined);
    const tabs = sharedName === undefined || typeof BroadcastChannel === 'undefined'
      ? undefined : new PeerTabs<GroupState, Command>(`${sharedName} group`, {
        get state() { return stateToTell(); },
        hasStore: () => stateToTell() !== undefined,
        told: (told) => {
          this.#told = told;
          this.#changed();
        },
        run: (command, text) => this.#run(command, text),
      });
    const storage = this.#options.storage ?? storageBeside(sharedName);
    let stop = (): void => undefined;
    await new Promise<void>((started) => {
      stop = page.ask((replica) => {
        const machine = replica.machine.extensions.find((one) => one instanceof PeerMachine);
        if (machine === undefined) return () => undefined;
        const host = new DeviceGroupHost({
          host: replica, peers: machine, transport: this, storage, secret: newSecret,
          loadPrimary: (done) => {
            loaded("the primary's code", (async () => this.#options.primary())()).then(
              (code) => done(succeeded(code)), (error: OxbowError) => done(failed(error)));
          },
          changed: () => this.#changed(),
        });
        this.#open = { host, tabs, report: (error) => onReport?.(error) };
        host.start(started);
        return () => host.stop();
      });
    });
    return () => {
      this.#open = undefined;
      stop();
      tabs?.close();
      this.#state = { ...this.#state, isReached: false };
    };
  }

  get #opened(): { readonly host: DeviceGroupHost; readonly peers: ConnectedPeers } {
    // This throws the reason if peers cannot work here.
    const peers = this.#peers?.connected;
    if (this.#open === undefined || peers === undefined) throw replicaClosed();
    return { host: this.#open.host, peers };
  }

  async #do<C extends Command>(command: C, argument: ArgumentOf<C>): Promise<ResultOf<C>> {
    const text = JSON.stringify([argument]);
    const tabs = this.#opened.host.isLeaderTab ? undefined : this.#open?.tabs;
    const answer = await (tabs?.ask(command, text) ?? this.#run(command, text));
    // reason: `#run` has made this text from the result of the command.
    return (JSON.parse(answer) as [ResultOf<C>])[0];
  }

  async #run(command: Command, text: string): Promise<string> {
    // reason: `#do` has made the text from the argument of this command.
    const [argument] = JSON.parse(text) as [never];
    const { host } = this.#opened;
    return JSON.stringify([await promised<unknown>((done) =>
      COMMANDS[command](host, argument, done))]);
  }

  #changed(): void {
    if (this.#open === undefined) return;
    const { host, tabs, report } = this.#open;
    if (host.isLeaderTab) this.#told = undefined;
    const next = this.#told ?? host.state;
    if (JSON.stringify(next) === JSON.stringify(this.#state)) return;
    this.#state = next;
    if (host.isLeaderTab) tabs?.tell(next);
    // A listener may call the replica, which may be in the middle of a turn now.
    queueMicrotask(() => this.#listeners.call(report));
  }
}

const USAGE = "group('trip', { primary: () => import('@oxbow/server/in-page') })";

const newSecret = (): string => bytesToHex(crypto.getRandomValues(new Uint8Array(32)));

/** A commit is final when it is saved, so it must survive a power failure. */
function storageBeside(sharedName: string | undefined): Storage {
  if (sharedName?.startsWith(PREFIX) === true) {
    return indexedDb(primaryDatabaseOf(sharedName).slice(PREFIX.length), { durability: 'strict' });
  }
  const error = new OxbowError('storage-missing', "The primary needs a storage of its own. Pass one to group(), such as { storage: file('primary-data') }.");
  return { open: (done) => queueMicrotask(() => done(failed(error))) };
}

/** `indexedDb` puts it before the name. */
const PREFIX = 'oxbow/';
