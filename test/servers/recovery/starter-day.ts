/** Three users of the starter's app work for a day, and the server then loses that day. */
import { work } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { memory, type Replica, type Space } from '@oxbow/sdk/node';
import { openText } from '@oxbow/sdk/text';
import { acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect } from 'vitest';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { OUTBOX, rightsOf, teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import type { BadLink } from '../../shared/stage/bad-link.js';
import { PATIENT, Stage, type ServerKind } from '../../shared/stage/stage.js';

const USERS = ['ann', 'bob', 'cid'] as const;
type User = typeof USERS[number];
export const ORDERS = USERS.flatMap((first) => {
  const others = USERS.filter((user) => user !== first);
  return [[first, ...others], [first, ...others.toReversed()]];
});

const PHOTO = Uint8Array.from({ length: 5_000 }, (_, at) => at % 251);
const WAIT = { timeoutMs: PATIENT.timeout };

export class StarterDay {
  /** Taken before the workspace was founded. */
  backup = '';
  workspace = '';
  #photo = '';
  readonly #storages = { ann: memory(), bob: memory(), cid: memory() };

  private constructor(readonly stage: Stage<typeof app>) {}

  /** Resolves when the day is over and all devices are switched off. */
  static async work(kind: ServerKind): Promise<StarterDay> {
    const day = new StarterDay(await Stage.start(app, { kind, rightsOf: (user) => (user === 'backend' ? { '*': 'all' } : rightsOf(user)) }));
    await day.#work();
    return day;
  }

  /** Starts the app on the user's device. Like the page, it opens only the user's home. */
  async visit(user: User, link?: BadLink): Promise<Replica<typeof app>> {
    const device = await this.stage.device(user, { storage: this.#storages[user], ...link && { link } });
    const home = await device.open(homeSpace(user));
    files(home);
    await home.read(() => undefined, WAIT);
    return device;
  }

  async #work(): Promise<void> {
    const [backend, stop] = [await this.stage.device('backend'), new AbortController()];
    const working = work(await backend.open(OUTBOX), { announce: () => undefined }, { signal: stop.signal });
    const devices = { ann: await this.visit('ann'), bob: await this.visit('bob'), cid: await this.visit('cid') };
    this.backup = await this.stage.backUp();

    const founded = foundWorkspace(await devices.ann.open(homeSpace('ann')), { name: 'Crew', memberName: 'Ann' });
    this.workspace = founded.id;
    await founded.receipt.until('decided');
    const people = await devices.ann.open(workspaceSpace(founded.id));
    for (const guest of ['bob', 'cid'] as const) {
      const { code, receipt } = createInvitation(people, 'member');
      await receipt.until('decided');
      await acceptInvitation(await devices[guest].open(homeSpace(guest)), { code, memberName: guest }).receipt.until('decided');
    }

    const teamOf = async (turn: number): Promise<Space<typeof app>> => {
      const team = await devices[USERS[turn % USERS.length] ?? 'ann'].open(teamSpace(founded.id));
      await team.read(() => undefined, WAIT);
      return team;
    };
    for (let turn = 0; turn < 6; turn++) {
      const id = `job-${turn}`;
      await (await teamOf(turn)).mutate.add({ id, title: `Job ${turn}` }).until('decided');
      await (await teamOf(turn + 1)).mutate.take({ id }).until('decided');
      const team = await teamOf(turn + 2);
      const text = openText(team, 'describe', 'job-0');
      text.splice(Math.floor(text.length / 2), 0, `words ${turn} `);
      await text.flush()?.until('decided');
      text.close();
      if (turn === 2) {
        this.#photo = await files(team).add(PHOTO);
        await team.mutate.attach({ id, attachment: { file: this.#photo, name: 'cake.jpg' } }).until('decided');
        await expect.poll(() => this.#hasPhoto(backend), PATIENT).toBe(true);
      }
      if (turn === 3) await team.mutate.remove({ id: 'job-1' }).until('decided');
      if (turn === 4) await team.mutate.move({ id, before: 'job-0' }).until('decided');
    }
    const [, cids] = [await teamOf(0), await teamOf(2)];
    await people.mutate.removeMember({ user: 'cid' }).until('decided');
    await expect.poll(() => cids.query((tx) => tx.job.all()), PATIENT).toEqual([]);
    stop.abort();
    await working;
    for (const device of [backend, ...Object.values(devices)]) await device.close({ discard: true });
  }

  async #hasPhoto(backend: Replica<typeof app>): Promise<boolean> {
    const all = files(await backend.open(teamSpace(this.workspace)));
    return all.state(this.#photo).server === 'stored';
  }

  async rows(backend: Replica<typeof app>): Promise<unknown> {
    const spaces = [workspaceSpace(this.workspace), teamSpace(this.workspace), ...USERS.map(homeSpace)];
    return Promise.all(spaces.map(async (name) => (await backend.open(name)).read((tx) =>
      [tx.job, tx.description, tx.member, tx.workspace, tx.formerWorkspace, tx.invitation].flatMap((table): unknown => table.all()), WAIT)));
  }

  /** Restores the backup, lets the devices return in this order, and expects the day back. */
  async recover(order: readonly User[], link?: BadLink): Promise<void> {
    const witness = await this.stage.device('backend');
    const before = await this.rows(witness);
    await witness.close({ discard: true });
    await this.stage.restore(this.backup, '--recover');
    const backend = await this.stage.device('backend');
    const devices = [];
    for (const user of order) devices.push(await this.visit(user, link));
    await expect.poll(() => this.rows(backend), { ...PATIENT, interval: 500 }).toEqual(before);
    await expect.poll(() => this.#hasPhoto(backend), PATIENT).toBe(true);
    for (const device of devices) await expect.poll(() => device.unfinished?.filter(({ lost }) => !lost), PATIENT).toEqual([]);
    for (const device of [backend, ...devices]) await device.close({ discard: true });
  }
}
