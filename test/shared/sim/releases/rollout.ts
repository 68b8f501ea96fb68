/**
 * A team ships releases and takes them back (`--world releases`). The server, a backend and each
 * tab move independently, while some devices are away. Agreement among the replicas would prove
 * nothing here, so the rows are compared with what the users meant (model.ts).
 */
import {
  formOf, OxbowError, sameValue, TRANSACT, type Row, type SpaceId,
} from '@oxbow/sdk/internal';
import { discardHere } from '../../../../packages/sdk/src/features/stored-spaces/discard.js';
import { work } from '../../../../packages/sdk/src/model/run/transact.js';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { BACKEND, Server } from '../set-back/cast.js';
import { awaited } from '../train/cast.js';
import type { Random } from '../world/random.js';
import type { World } from '../world/world.js';
import { appOf, countIdOf, sign, SINCE, STEPS, ticketsIn, type JobsTx } from './app.js';
import { Device, type Page } from './device.js';
import { drawEdit, meaningOf, NEW_JOBS, newJobIn, ODD_JOB, type Edit } from './model.js';

const DEPLOYS = 14;
const SPACES_MAX = 4;
/** After this long, each update has committed, or waits for a reason that both sides can see. */
const BOUND_MS = 60_000;

interface Made extends Edit {
  readonly device: Device;
  readonly space: SpaceId;
  readonly id: string;
  /** The codes with which it may be rejected. */
  readonly excuses: string[];
}

function must(holds: boolean, promise: string, facts: unknown): void {
  if (!holds) throw new Violation(promise, JSON.stringify(facts));
}

export class Rollout {
  readonly deeds: Record<string, number> = {};
  readonly #server: Server;
  readonly #devices: readonly Device[];
  readonly #spaces: SpaceId[] = [];
  /** By ticket. */
  readonly #made: Made[] = [];
  #version = 1;
  #highest = 1;

  constructor(readonly world: World, readonly random: Random) {
    this.#server = new Server(world, random.fork('server'), random.pick([8, 1_000]), appOf(1));
    this.#devices = ['ann', 'bob', 'eve', BACKEND].map((user) => new Device(user, this.#server, random.fork(user), user === 'eve'));
  }

  play(): void {
    const { random } = this;
    for (const device of this.#devices) device.load(1);
    this.#devices[0]?.load(1, 1);
    this.#addSpace();
    for (let deploy = 0; deploy < DEPLOYS; deploy++) {
      this.#work(random.int(4, 20));
      this.#rest();
      this.#checkRows(meaningOf);
      this.#work(random.int(0, 10));
      this.#deploy(this.#version + random.pick([-2, -1, -1, 1, 1, 1, 1, 2]));
      if (this.#spaces.length < SPACES_MAX && random.chance(0.25)) this.#addSpace();
    }
    this.#deploy(SINCE.last);
    for (const device of this.#devices) {
      device.setAway(false);
      for (const at of device.pages.keys()) device.load(SINCE.last, at);
    }
    this.#rest();
    this.#checkRows((row) => row);
    this.#checkOutcomes();
  }

  #deploy(wanted: number): void {
    const version = Math.max(1, Math.min(wanted, SINCE.last));
    this.world.trace(`the server gets release ${version}`);
    this.#count(version < this.#version ? 'rollbacks' : 'deploys');
    this.#version = version;
    this.#highest = Math.max(this.#highest, version);
    for (const device of this.#devices) device.setAway(device.isAway);
    this.#server.restart(() => void (this.#server.release = appOf(version)));
  }

  #addSpace(): void {
    const space = spaceId(`team${this.#spaces.length}`);
    this.#spaces.push(space);
    const page = this.#newPage();
    for (const job of NEW_JOBS) page.space(space).mutate('add', newJobIn(this.#version, job), page.host.config.clock.now());
    this.world.run(this.world.now + 15_000);
    page.close();
  }

  #work(steps: number): void {
    const { world, random } = this;
    for (let step = 0; step < steps; step++) {
      const device = random.pick(this.#devices);
      const page = random.pick(device.pages);
      if (random.chance(device.isAway ? 0.15 : 0.06)) device.setAway(!device.isAway);
      else if (random.chance(0.2)) {
        const version = this.#version + random.pick([-1, 0, 0, 0, 0, 1]);
        device.load(Math.max(1, Math.min(version, SINCE.last)), device.pages.indexOf(page));
      } else this.#edit(page, random.pick(this.#spaces), String(random.pick(NEW_JOBS)['id']));
      world.run(world.now + random.exponential(300));
    }
  }

  #edit(page: Page, space: SpaceId, id: string): void {
    const { device, version, host } = page;
    const shown = page.read(space, (tx) => tx.job.get(id));
    if (shown === undefined) return;
    const [replica, ticket] = [page.space(space), this.#made.length];
    const hasNewerRows = version < SINCE.minutes && formOf(replica.base).version > version;
    const excuses = [...(id === ODD_JOB ? ['row-not-migrated'] : []), ...(hasNewerRows ? ['app-outdated'] : [])];
    const isOutdated = version < SINCE.minutes && page.rowsVersion > version;
    try {
      const edit = device.user === BACKEND
        ? transaction(page, space, id, ticket) : drawEdit(this.random, version, shown, ticket);
      this.world.trace(`${device.user} calls ${edit.name} of release ${version} for ${space} ${id}: ticket ${ticket}`);
      replica.mutate(edit.name, { id, ticket, ...edit.args }, host.config.clock.now());
      must(!isOutdated || device.isHeedless || device.user === BACKEND, 'an outdated page refuses to write', ticket);
      if ('pin' in edit.args) excuses.push('mutation-outdated');
      this.#made.push({ ...edit, device, space, id, excuses });
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      // A backend validates the rows itself, so it notices those of another release.
      const isOtherRelease = device.user === BACKEND && error.code === 'bad-row';
      const mayBeOutdated = version < SINCE.minutes && page.loadedVersion > version && error.code === 'app-outdated';
      must(isOtherRelease || mayBeOutdated || excuses.includes(error.code), 'sound work is not rejected', error.message);
      this.#count(`calls refused with ${error.code}`);
    }
  }

  /** Lets the bound pass, and looks at everything that still waits. */
  #rest(): void {
    const pages = this.#devices.filter(({ isAway }) => !isAway).flatMap((device) => device.pages);
    for (const page of pages) for (const space of this.#spaces) page.space(space);
    this.world.run(this.world.now + BOUND_MS);
    for (const page of pages) for (const space of this.#spaces) this.#checkWaiting(page, space);
    for (const page of pages.filter(({ host }) => host.isLeaderTab)) {
      const fitting = page.device.pages.map(({ version }) => version).filter((version) => version <= this.#version);
      must(fitting.length === 0 || page.version === Math.max(...fitting), 'the tab that suits the server leads', page.version);
      for (const space of this.#spaces) {
        if (page.host.facts(space)?.stalled?.code === 'update-newer' && this.random.chance(0.4)) this.#discard(page, space);
      }
    }
  }

  #checkWaiting(page: Page, space: SpaceId): void {
    const { pending = 0, stalled: { code = '' } = {} } = page.host.facts(space) ?? {};
    if (pending === 0) return;
    const facts = { user: page.device.user, page: page.version, server: this.#version, space, code, isLeader: page.host.isLeaderTab };
    const isDue = (code === 'app-newer' && page.device.pages.every(({ version }) => version > this.#version))
      || (code === 'app-older' && this.#isBeforeAStep)
      || (code === 'update-newer' && this.#tooNew(page, space).length > 0);
    must(isDue, 'a rollback stops only what it must', facts);
    must(page.reports.has(code), 'the author hears of work that waits', facts);
    // A page that ships before its server is no reason for a warning.
    const isLogged = this.#server.log.some(({ level, fields }) => fields['code'] === code && (level === 'warn' || code === 'app-newer'));
    must(isLogged, 'the operator hears of work that waits', facts);
    this.#count(`waits with ${code}`);
  }

  get #isBeforeAStep(): boolean {
    return STEPS.some((step) => step > this.#version && step <= this.#highest);
  }

  #tooNew(page: Page, space: SpaceId): readonly Made[] {
    return page.space(space).pending().flatMap(({ args }) => this.#made[Object(args).ticket] ?? [])
      .filter(({ needs }) => needs > this.#version);
  }

  #discard(page: Page, space: SpaceId): void {
    this.#count('discards');
    for (const { excuses } of this.#tooNew(page, space)) excuses.push('update-newer');
    awaited(this.world, (done) => discardHere(page.host, space, done));
    this.world.run(this.world.now + 2_000);
    for (const { host } of page.device.pages) {
      const { pending, stalled } = host.facts(space) ?? {};
      must(pending === 0 && stalled === undefined, 'discarding frees the later work', { space, pending, stalled });
    }
  }

  /** A new device must show the last confirmed values, and the same rows as the older devices. */
  #checkRows(read: (row: Row) => Row): void {
    const witness = this.#newPage();
    for (const space of this.#spaces) witness.space(space);
    this.world.run(this.world.now + 1_000);
    const alike = this.#devices.filter(({ isAway }) => !isAway).flatMap(({ pages }) => pages)
      .filter(({ version }) => version === this.#version);
    for (const space of this.#spaces) {
      const { isLoaded = false, stalled } = witness.host.facts(space) ?? {};
      must(isLoaded || this.#isBeforeAStep, 'a rollback stops only what it must', stalled);
      if (!isLoaded) continue;
      const confirmed = witness.read(space, ticketsIn).flatMap((ticket) => this.#made[ticket] ?? []);
      must(new Set(confirmed).size === confirmed.length, 'an edit is applied once', space);
      for (const first of NEW_JOBS) {
        const id = String(first['id']);
        this.#checkCounts(witness, space, first);
        const meant = confirmed.filter((edit) => edit.id === id).reduce((job, edit) => edit.meant(job), meaningOf(first));
        const row = witness.read(space, (tx) => tx.job.get(id)) ?? {};
        must(sameValue(read(row), meant), 'each field has its last confirmed value', { space, row, meant });
        for (const page of alike) {
          const shown = page.space(space).query((tx) => Object(tx).job.get(id), { view: 'committed' });
          must(sameValue(shown, row), 'devices show what the server has', { space, shown, row });
        }
      }
    }
    witness.close();
  }

  /** No edit changes the tags of a job, so every count must be the same in every release. */
  #checkCounts(witness: Page, space: SpaceId, job: Row): void {
    const { length } = Object(meaningOf(job)['tags']);
    for (const ticket of witness.read(space, ticketsIn)) {
      const made = this.#made[ticket];
      if (made?.name !== 'countTags' || made.id !== job['id']) continue;
      const count = witness.read(space, (tx) => tx.journal.get(countIdOf(ticket))?.['count']);
      must(count === length, 'a computed value comes from converted rows', { space, ticket, count });
    }
  }

  #checkOutcomes(): void {
    for (const [ticket, { device: { pages: [page] }, name, space, excuses }] of this.#made.entries()) {
      if (page?.read(space, ticketsIn).includes(ticket)) this.#count(`confirmed calls of ${name}`);
      // The caller of `transact` gets its rejection, and tries again.
      else if (name !== TRANSACT) {
        const { outcome } = page?.space(space).conflicts().find(({ args }) => Object(args).ticket === ticket) ?? {};
        const code = outcome?.kind === 'rejected' ? outcome.code : '';
        must(excuses.includes(code), 'sound work is not rejected', { ticket, outcome });
        this.#count(`conflicts with ${code}`);
      }
    }
  }

  #newPage(): Page {
    return new Device('office', this.#server, this.random.fork(`office ${this.world.now}`)).load(this.#version);
  }

  #count(deed: string): void {
    this.deeds[deed] = (this.deeds[deed] ?? 0) + 1;
  }
}

/** A backend changes a title with its own schema, and sends the whole row. */
function transaction(page: Page, space: SpaceId, id: string, ticket: number): Edit {
  const title = `title ${ticket}`;
  const call = { id: `work ${ticket}`, at: page.host.config.clock.now(), user: BACKEND, dev: false };
  const { args } = work(appOf(page.version), new Map([[space, page.space(space).base]]), call, (spaces) => {
    const tx: JobsTx = Object(spaces.in(space));
    tx.job.update(id, { title });
    sign(tx, ticket);
  });
  return { name: TRANSACT, args: { ...args }, needs: 1, meant: (job) => ({ ...job, title }) };
}
