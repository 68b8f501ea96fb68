/**
 * Runs the group of one replica: its record on disk, its links, and the server if this device is
 * the primary. Like `ReplicaHost`, it uses no globals and no promises, so the simulation runs this
 * very file.
 *
 * Whatever has happened, `#keepUp` brings everything in line with the record. So a command only
 * changes the record, and a reload is no special case. With tabs, only the leader tab acts.
 */
import type { Done, Storage } from '../../drivers/storage/storage.js';
import { failed, succeeded } from '../../drivers/storage/store-queue.js';
import { storeSilent } from '../../host/patience.js';
import type { ReplicaHost } from '../../host/replica-host.js';
import { caught } from '../../host/stored-profile.js';
import { invariant, isForeign, isOfKey, OxbowError } from '../../protocol/index.js';
import type { LinkId, PersistOp } from '../../replica/primitives/outputs.js';
import type { SpaceReplica } from '../../replica/space/space.js';
import { readsOf } from '../../replica/links/reads.js';
import type { PeerMachine } from '../peers/machine/peer-machine.js';
import { Admission, connectTo, type InviteOptions } from './admission.js';
import { NO_GROUP, type GroupState } from './group-state.js';
import type { GroupTransport, WayToPrimary } from './group-transport.js';
import { BeforeImages } from './machine/before-images.js';
import { isGroupFrame } from './machine/frames.js';
import { GroupLink, type GroupLinkOwner, type TunnelEnd } from './machine/group-link.js';
import { isUser, type Permit } from './machine/invitation.js';
import {
  isExported, readRecord, RECORD_KEY, recordOp, selfOf, withViews, type GroupRecord,
} from './machine/record.js';
import { deviceOf } from './machine/secrets.js';
import { signView } from './machine/view.js';
import type { PrimaryCode, ServeOptions } from './primary-code.js';
import { PrimaryRole, type RunningPrimary } from './primary-role.js';
import { GROUP_SPACE, memberWith, NOBODY, readRoster, type Roster } from './roster.js';
import { Succession } from './succession.js';

export interface DeviceGroupHostConfig {
  /** It has started, with `withRoster(app)` as its app and `transport` as its transport. */
  readonly host: ReplicaHost;
  readonly peers: PeerMachine;
  readonly transport: GroupTransport;
  /** 64 random hex digits. */
  readonly secret: () => string;
  readonly loadPrimary: (done: Done<PrimaryCode>) => void;
  /** Where this device keeps the commits of the group while it is the primary. */
  readonly storage: Storage;
  /** `state` may have changed. */
  readonly changed: () => void;
}

/** How long a command waits for the server to start, or for a device to join. */
const PATIENCE_MS = 30_000;
const REREAD_MS = 2_000;

export class DeviceGroupHost implements GroupLinkOwner, WayToPrimary {
  readonly role: PrimaryRole;
  readonly succession: Succession;
  /** The peer links to devices that use `group()`, also to those of other groups. */
  readonly links = new Map<LinkId, GroupLink>();
  /** As it is on disk. Undefined: this device is in no group. */
  record: GroupRecord | undefined;
  /** Set while this device is the primary, and its replica has the server's rows of `.group`. */
  door: Admission | undefined;
  readonly #config: DeviceGroupHostConfig;
  #space: SpaceReplica | undefined;
  #roster = { revision: -1, value: NOBODY };
  #isLeaderTab = false;
  /** This tab is the leader tab, and has read the record since it became that. */
  #isActive = false;
  /** The same, but it stays true while the replica closes and makes its last write. */
  #hasRecord = false;
  #isStopped = false;
  #isPrepared = false;
  /** What the peers' machine knows of the ways to the primary. */
  #toldPeers = '';
  #running: RunningPrimary | undefined;
  #error: OxbowError | undefined;
  /** Why the record could not be read. */
  #readError: OxbowError | undefined;
  #reported: string | undefined;
  /** The write of the record that is under way. */
  #writing: PersistOp | undefined;
  readonly #changes: (() => void)[] = [];
  /** Commands that wait. Each is called after every change. */
  readonly #waits = new Set<() => void>();
  readonly #stops: (() => void)[] = [];
  #stopRead: (() => void) | undefined;

  constructor(config: DeviceGroupHostConfig) {
    this.#config = config;
    const { host: { config: { app, dev, clock } }, storage, loadPrimary: load } = config;
    this.succession = new Succession({
      group: this, host: config.host, peers: config.peers,
      newId: () => config.secret().slice(0, 32),
      when: (look, late, done) => this.#when(look, late, done),
      changed: () => this.#keepUp(),
    });
    this.role = new PrimaryRole({
      clock, storage, load,
      wanted: () => {
        if (isExported(this.record)) return undefined;
        const { isPrimary, history, groupSecret: secret } = this.record ?? {};
        const mayServe = this.#isActive && isPrimary && !this.succession.isDeposed;
        return mayServe && history && secret ? { history, secret } : undefined;
      },
      recover: (note, done) => this.succession.recover(note, done),
      ahead: (running) => this.succession.onAhead(running),
      options: {
        app, dev,
        claimsOf: (token) => this.#claimsOf(token),
        rightsOf: (user) => this.roster.members.find((one) => one.user === user)?.spaces ?? {},
        revocations: () => this.roster.revocations,
      },
      changed: () => this.#keepUp(),
    });
  }

  /** `done` is called when `state` shows what is on disk. It shows a failure as `error`. */
  start(done: () => void): void {
    const { host, peers, transport } = this.#config;
    transport.way = this;
    host.machine.extend('before-images', new BeforeImages(host.machine, () =>
      (this.#isActive ? this.succession.isDeputy : undefined)));
    // Rows without the record would look like those of another group, or of a server.
    host.machine.extend('group', {
      identityRecords: () => (this.#hasRecord ? [this.#writing ?? recordOp(this.record)] : []),
    });
    peers.markers.roleOf = () => {
      const { role } = this.state;
      return role === 'primary' || role === 'deputy' ? role : undefined;
    };
    peers.group = {
      met: (link, binding, send) => {
        if (this.links.has(link) || this.#isStopped) return;
        this.links.set(link, new GroupLink(this, binding, {
          send, check: (...given) => peers.members.check(link, ...given),
        }));
        this.#keepUp();
      },
      recovered: () => this.#hurry(),
      frame: (link, text) => {
        if (!isGroupFrame(text)) return false;
        this.links.get(link)?.frame(text);
        return true;
      },
      gone: (link) => {
        this.links.get(link)?.gone();
        this.links.delete(link);
      },
      role: () => this.#meshRole,
      history: () => this.record?.history ?? '',
      isToPrimary: (link) => this.links.get(link)?.isToPrimary === true,
    };
    host.open(GROUP_SPACE, (opened) => {
      if (this.#isStopped) return done();
      if (!opened.ok) {
        this.#fail(opened.error);
        return done();
      }
      this.#space = opened.value;
      const keepUp = (): void => this.#keepUp();
      this.#stops.push(opened.value.subscribe(keepUp), host.machine.onHealthChange(keepUp));
      this.#isLeaderTab = host.isLeaderTab;
      this.#read(done);
    }, 'call');
  }

  stop(): void {
    this.#isStopped = true;
    for (const stop of this.#stops.splice(0)) stop();
    this.#keepUp();
  }

  /** True if this tab acts for the device. */
  get isLeaderTab(): boolean {
    return this.#isActive;
  }

  get roster(): Roster {
    const space = this.#space;
    if (space !== undefined && space.revision !== this.#roster.revision) {
      this.#roster = { revision: space.revision, value: readRoster(space) };
    }
    return this.#roster.value;
  }

  get state(): GroupState {
    const { record } = this;
    const problem = this.#problem;
    const error = problem && { code: problem.code, message: problem.message };
    if (record === undefined) return { ...NO_GROUP, error };
    const { user, primary, isMember, isPrimary } = record;
    const { views, isDeputy, lacks } = this.succession;
    return {
      user, primary, error, lacks,
      role: isPrimary === true ? 'primary' : isDeputy ? 'deputy' : isMember ? 'member' : 'joining',
      deputy: (views?.own.view.outgoing?.[0] ?? views?.own.view.deputy)?.user,
      view: views?.own.view.number,
      split: views?.rivals.map(({ view }) =>
        ({ primary: view.primary.user, view: view.number })) ?? [],
      members: this.roster.members,
      isExported: isExported(record),
      isReached: this.#config.peers.reachesServer,
    };
  }

  get #problem(): OxbowError | undefined {
    const ofPrimary = [...this.links.values()].find(({ trouble }) => trouble)?.trouble;
    const { split } = this.succession;
    // A refused invitation stays until the next one, and must not hide a split.
    const own = isOfInvitation(this.#error) ? split ?? this.#error : this.#error ?? split;
    return this.#readError ?? this.role.error ?? ofPrimary ?? own;
  }

  /** Why the primary's own replica gets no update committed. */
  get #hindrance(): OxbowError | undefined {
    const { isOnline, saveError } = this.#config.host.machine;
    return isOnline ? saveError : offline();
  }

  // ---- commands

  /** See `Group.found`. */
  found(user: string, done: Done<void>): void {
    if (!isUser(user)) return done(failed(new OxbowError('bad-argument', "Write found({ user: 'ann' }).")));
    const refusal = this.#whyNot(user, undefined) ?? this.#hindrance;
    if (refusal !== undefined) return done(failed(refusal));
    this.#error = undefined;
    const { secret } = this.#config;
    this.role.lend(({ code, store }, end) => {
      const ended: Done<void> = (result) => {
        end();
        if (!result.ok) done(result);
        else this.asPrimary(done, (door) => door.enrol(done));
      };
      // Another call may have come first.
      const late = this.#whyNot(user, undefined)
        ?? (store.spaces.length > 0 ? leftOver() : undefined);
      if (late !== undefined) return ended(failed(late));
      const [groupSecret, history] = [secret(), secret().slice(0, 32)];
      const key = code.keyOf(groupSecret);
      const founder = { key: key.publicKey, user, secret: secret(), isMember: true, groupSecret };
      const first = { id: history, history, primary: selfOf(founder) };
      const own = signView([], first, (text) => key.sign(text));
      const record = withViews(founder, { own, rivals: [] });
      store.begin({ history }, (begun) =>
        (begun.ok ? this.change(() => record, ended) : ended(begun)));
    }, (error) => done(failed(error)));
  }

  /** See `Group.invite`. */
  invite(options: InviteOptions, done: Done<Permit>): void {
    this.asPrimary(done, (door) => door.invite(options, this.#config.secret().slice(0, 32), done));
  }

  /** Saves the permit. It is shown to the primary as soon as there is a link. */
  join({ key, user, secret: invitation }: Permit, done: Done<void>): void {
    const refusal = this.#whyNot(user, key);
    if (refusal !== undefined) return done(failed(refusal));
    this.#takeKey();
    this.change((record) => (record?.key === key
      ? { ...record, user, invitation }
      : { key, user, invitation, secret: this.#config.secret(), isMember: false }), (saved) => {
      // Without the permit on disk the primary is not asked again, so its refusal still holds.
      if (saved.ok) this.#error = undefined;
      this.#config.changed();
      done(saved);
    });
  }

  /**
   * Peers link only with an id that is made from a key. A store from before the app used peers has
   * none. No server has seen its updates, so they can take a new id.
   */
  #takeKey(): void {
    const { machine, now } = this.#config.host;
    const session = machine.sessions.all.find(({ replica }) => replica === machine.replica);
    if (session === undefined || isOfKey(machine.replica) || this.record?.isMember === true) return;
    machine.turn(now, () => machine.onReplicaRefused(session));
  }

  /** Fails unless a device can join with the permit that has this id. */
  checkPermit(id: string, done: Done<void>): void {
    this.asPrimary(done, (door) => {
      const refusal = door.refusalOf(id);
      done(refusal === undefined ? succeeded(undefined) : failed(refusal));
    });
  }

  /** Waits until a device has joined with the permit that has this id. */
  awaitJoin(id: string, done: Done<void>): void {
    const late = (): OxbowError => this.door?.refusalOf(id)
      ?? new OxbowError('peer-failed', 'The other device is connected, but has not joined. Make a new invitation.');
    const look = (): string | OxbowError | undefined =>
      this.door?.usedBy(id) ?? this.role.error ?? this.#hindrance;
    this.#when(look, late, (joined) => {
      if (!joined.ok) done(joined);
      else done(joined.value instanceof OxbowError ? failed(joined.value) : succeeded(undefined));
    });
  }

  /** See `Group.remove`. */
  remove(user: string, done: Done<void>): void {
    this.asPrimary(done, (door) => door.remove(user, done));
  }

  /**
   * See `Group.export`. Nobody gets the text before the record says that the primary has stopped,
   * or a reload would let it commit what the file lacks.
   */
  export(done: Done<string>): void {
    const { history, isPrimary } = this.record ?? {};
    if (isPrimary !== true) return done(failed(notPrimary()));
    this.role.lend(({ store }, end) => {
      const ended: Done<string> = (result) => {
        end();
        done(result);
      };
      const isStill = (): boolean =>
        this.record?.isPrimary === true && this.record.history === history
        && !this.succession.isDeposed;
      if (!isStill() || store.history !== history) {
        return ended(failed(this.role.error ?? notPrimary()));
      }
      const spaces = store.spaces.filter((space) => space !== GROUP_SPACE);
      store.export(this.#config.host.config.app, spaces, (text) => {
        if (!text.ok) return ended(text);
        this.change((record) => record && { ...record, exported: history }, (saved) =>
          ended(!saved.ok ? saved : isStill() ? text : failed(notPrimary())));
      });
    }, (error) => done(failed(error)));
  }

  /** See `Group.resume`. */
  resume(done: Done<void>): void {
    if (this.record?.isPrimary !== true) return done(failed(notPrimary()));
    this.change((record) => record && { ...record, exported: undefined }, done);
  }

  /** Runs `task` as soon as the server is ready. Otherwise `done` gets the reason. */
  asPrimary<T>(done: Done<T>, task: (door: Admission) => void): void {
    if (this.record?.isPrimary !== true) return done(failed(notPrimary()));
    if (isExported(this.record)) return done(failed(exported()));
    // A tab that was the leader tab before releases the store in a moment.
    const lasting = (): OxbowError | undefined =>
      (this.role.error?.code === 'store-in-use' ? undefined : this.role.error ?? this.#hindrance);
    this.#when(() => lasting() ?? this.door, () => this.role.error ?? notPrimary(), (ready) => {
      if (!ready.ok) done(ready);
      else if (ready.value instanceof OxbowError) done(failed(ready.value));
      else task(ready.value);
    });
  }

  /**
   * Changes the record, and acts on it when it is on disk. Changes run one after the other, so that
   * none is made from an outdated record.
   */
  change(
    next: (record: GroupRecord | undefined) => GroupRecord | undefined, done: Done<void>,
  ): void {
    const end: Done<void> = (result) => {
      this.#changes.shift();
      this.#changes[0]?.();
      this.#keepUp();
      done(result);
    };
    this.#changes.push(() => this.#config.host.beside((store, release) => {
      if (store === undefined || !this.#isActive) {
        release();
        return end(failed(storeSilent('store-unavailable')));
      }
      const record = next(this.record);
      this.#writing = recordOp(record);
      store.write([this.#writing], (written) => {
        release();
        this.#writing = undefined;
        if (written.ok) this.record = record;
        end(written);
        // A tab that became the leader tab with a full disk must take the store over once more.
        const isOvertaken = !written.ok && written.error.code === 'store-overtaken';
        if (isOvertaken && !this.#config.host.isStillOurs(store, written)) this.#keepUp();
      });
    }));
    if (this.#changes.length === 1) this.#changes[0]?.();
  }

  /** Why this replica cannot found a group, or join the one with that key. */
  #whyNot(user: string, key: string | undefined): OxbowError | undefined {
    const { record } = this;
    const { identity } = this.#config.host.machine;
    // A tab that takes over a store which was just deleted writes the rows without the record.
    const mayReturn = key !== undefined && this.roster.members.length > 0;
    const isTaken = record?.isMember === true || (identity.profile.isVerified && !mayReturn);
    if (record?.isPrimary === true || (isTaken && (key === undefined || key !== record?.key))) {
      return new OxbowError('group-other', 'This replica belongs to a group or a server already. Open another store for another group.');
    }
    return identity.refusalOf(user);
  }

  // ---- what the links and the transport ask

  /** The app may have joined with another invitation meanwhile, and that one must stay. */
  answered(shown: string | undefined, refusal: OxbowError | undefined): void {
    const { record } = this;
    const asMember = (known: GroupRecord): GroupRecord => ({
      ...known, isMember: true,
      invitation: known.invitation === shown ? undefined : known.invitation,
    });
    const reportFailure: Done<void> = (saved) => { if (!saved.ok) this.#fail(saved.error); };
    if (refusal === undefined) {
      // A member whose second invitation was refused is admitted all the same.
      if (!isOfInvitation(this.#error)) this.#error = undefined;
      // The session pauses longer after each attempt in vain.
      this.#hurry();
      if (record?.isMember === true && record.invitation === undefined) return this.#keepUp();
      return this.change((known) => known && asMember(known), reportFailure);
    }
    if (record?.invitation !== shown) return this.#keepUp();
    this.#fail(refusal);
    if (!isOfInvitation(refusal)) return;
    // A device that a primary has welcomed belongs to the group, even if it could not save that.
    const { identity } = this.#config.host.machine;
    this.change((known) => {
      if (known === undefined || known.invitation !== shown) return known;
      return known.isMember || identity.profile.isVerified ? asMember(known) : undefined;
    }, reportFailure);
  }

  get token(): string | undefined {
    return this.record?.secret;
  }

  connect(client: TunnelEnd): TunnelEnd | undefined {
    if (!this.#isActive) return undefined;
    if (this.#running !== undefined) return connectTo(this.#running.server, client);
    // Of two links to the primary, the older one may be dead.
    const { peers } = this.#config;
    const links = [...this.links].filter(([id, link]) => link.isToPrimary && !peers.isSilent(id));
    return links.pop()?.[1].open(client);
  }

  /** The primary's device has all rows anyway, so its own replica may use all spaces. */
  #claimsOf(token: string): ReturnType<ServeOptions['claimsOf']> {
    const { record } = this;
    if (token === record?.secret) return { user: record.user, spaces: { '*': 'rw', [GROUP_SPACE]: 'all' } };
    const member = memberWith(this.roster, deviceOf(token));
    return member && { user: member.user, spaces: { ...member.spaces, [GROUP_SPACE]: 'r' } };
  }

  // ---- keeping up

  #read(done?: () => void): void {
    const { host } = this.#config;
    const wasLeaderTab = this.#isLeaderTab;
    host.beside((store, release) => {
      const end: Done<GroupRecord | undefined> = (read) => {
        release();
        if (read.ok) this.record = read.value;
        else host.config.clock.after(REREAD_MS, () => this.#readAgain());
        this.#readError = read.ok ? undefined : read.error;
        this.#isActive = this.#hasRecord = read.ok && wasLeaderTab;
        this.#keepUp();
        this.#hurry();
        done?.();
      };
      if (store === undefined) return end(failed(storeSilent('store-unavailable')));
      store.read('meta', { from: RECORD_KEY, to: `${RECORD_KEY}\u0000` }, host.inTime((read) =>
        end(read.ok ? caught(() => readRecord(read.value[0]?.[1])) : read)));
    });
  }

  #readAgain(): void {
    if (this.#readError !== undefined && !this.#isStopped) this.#read();
  }

  #keepUp(): void {
    const { host, peers, changed } = this.#config;
    const isLeaderTab = host.isLeaderTab && !host.isClosed && !this.#isStopped;
    const isNewLeaderTab = isLeaderTab && !this.#isLeaderTab && this.#space !== undefined;
    this.#isLeaderTab = isLeaderTab;
    if (!isLeaderTab) this.#isActive = false;
    if (!host.isLeaderTab) this.#hasRecord = false;
    // The leader tab before may have changed the record.
    if (isNewLeaderTab) this.#read();

    this.role.keepUp();
    if (this.role.running !== this.#running) this.#onServer(this.role.running);
    const obstacle = this.door?.obstacle;
    if (obstacle !== undefined) this.door?.giveUp(obstacle);
    if (this.#isActive) {
      for (const link of this.links.values()) link.keepUp();
      this.#tellPeers();
      if (this.record?.isMember === true) this.#prepare(peers);
    }
    this.succession.keepUp();
    for (const look of [...this.#waits]) look();
    this.#report(this.#problem);
    changed();
  }

  /**
   * Peers give neither certificates nor the rows of a new history. A device that lacks them asks
   * its neighbours to introduce it to the primary. So does the deputy, which must get each new
   * space.
   */
  get #meshRole(): 'primary' | 'seeker' | undefined {
    const { host, peers } = this.#config;
    const { isPrimary, history = '' } = this.record ?? {};
    if (isPrimary === true) return 'primary';
    const isLacking = [...host.machine.spaces.values()].some(({ space, replica }) =>
      !peers.isCertifiedIn(space) || isForeign(history, replica.head.history));
    return isLacking || this.succession.isDeputy ? 'seeker' : undefined;
  }

  #tellPeers(): void {
    const { host, peers } = this.#config;
    const ways = [...this.links].flatMap(([link, { isToPrimary }]) => (isToPrimary ? link : []));
    const news = [this.#meshRole, ...ways].join();
    if (news === this.#toldPeers) return;
    this.#toldPeers = news;
    host.config.clock.soon(() => { if (this.#isActive) peers.groupChanged(host.now); });
  }

  /** Members that do not reach the primary are served by peers, so links must be ready. */
  #prepare(peers: PeerMachine): void {
    if (this.#isPrepared) return;
    this.#isPrepared = true;
    const { host } = this.#config;
    host.config.clock.soon(() => { if (this.#isActive) peers.prepare(host.now); });
  }

  /**
   * After a crash, our replica may lack the last commits of `.group`, such as a removal. So nobody
   * is admitted before a linearizable read of that space has returned.
   */
  #onServer(running: RunningPrimary | undefined): void {
    const { host: { machine, config: { clock } } } = this.#config;
    const { door: former, record } = this;
    this.#running = running;
    this.door = undefined;
    this.#stopRead?.();
    this.#stopRead = undefined;
    former?.giveUp(this.role.error ?? notPrimary());
    const [open, space] = [machine.spaces.get(GROUP_SPACE), this.#space];
    if (running === undefined) return;
    invariant(open && space && record, 'the server starts when `.group` and the record are read');
    this.#stopRead = readsOf(machine).add(open, () => clock.soon(() => {
      if (this.#running !== running) return;
      const door = new Admission({
        clock, running, record, space: () => space, roster: () => this.roster,
        trouble: () => this.role.error,
        obstacle: () => this.role.error ?? this.#hindrance,
      });
      // If this fails, the next start tries again.
      door.enrol(() => undefined);
      this.door = door;
      this.#keepUp();
    }));
    this.#hurry();
  }

  /** Reconnects in the next task: the attempt that has just failed must end first. */
  #hurry(): void {
    const { host } = this.#config;
    host.config.clock.soon(() => host.hurry());
  }

  /** Answers as soon as `look` finds something. `late`: the error if it does not. */
  #when<T>(look: () => T | undefined, late: () => OxbowError, done: Done<T>): void {
    const end: Done<T> = (result) => {
      cancel();
      this.#waits.delete(wait);
      done(result);
    };
    const wait = (): void => {
      if (!this.#waits.has(wait)) return;
      const found = look();
      if (found !== undefined) end(succeeded(found));
      else if (!this.#isActive) end(failed(notPrimary()));
    };
    const cancel = this.#config.host.config.clock.after(PATIENCE_MS, () => end(failed(late())));
    this.#waits.add(wait);
    wait();
  }

  #fail(error: OxbowError): void {
    this.#error = error;
    this.#report(error);
    this.#config.changed();
  }

  #report(error: OxbowError | undefined): void {
    if (error?.code === this.#reported) return;
    this.#reported = error?.code;
    if (error !== undefined) this.#config.host.machine.report(error);
  }
}

const notPrimary = (): OxbowError =>
  new OxbowError('group-not-primary', 'This device is not the primary of a group. Do this on the primary.');

const offline = (): OxbowError =>
  new OxbowError('offline', 'The app has called goOffline(), so this device commits nothing. Call goOnline().');

const exported = (): OxbowError =>
  new OxbowError('group-exported', 'The group was exported, so its primary commits nothing. Go on with the server, or call resume().');

const leftOver = (): OxbowError => new OxbowError(
  'group-other',
  "The primary's storage has the data of an earlier group. Delete it, or give group() another storage.",
);

const isOfInvitation = (error: OxbowError | undefined): boolean =>
  error?.code.startsWith('invitation-') === true;
