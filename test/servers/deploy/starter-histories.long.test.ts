/**
 * Draws what happens to the starter over time: releases that add and remove tables, imports that
 * are finished, interrupted or given up, and deletions. Whatever that leaves behind, a backup that
 * exits with 0 must restore, and each workspace in it must come back, without its share links.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect, onTestFinished, test } from 'vitest';
import { teamSpace } from '../../../packages/create-oxbow/template/src/app/base.js';
import { giveThrough, importFile, type Give } from '../../../packages/server/src/cli/import/import-file.js';
import { ends, oxbow } from '../../../packages/server/src/cli/files/testing/files-site.js';
import { seeds } from '../../chance.js';
import { Random } from '../../shared/sim/world/random.js';
import { buildStarterServer, found, newSite, release, success, type Site } from './starter-site.js';

const TEST_MS = 600_000;
const EVENTS = 12;

/** A workspace that a file brings, with Ann as its admin. */
interface Imported {
  readonly id: string;
  readonly jobs: number;
  readonly hasNote: boolean;
}

class History {
  readonly told: string[] = [];
  readonly #random: Random;
  readonly #site: Site;
  readonly #built: string;
  /** The number of jobs in each workspace that is whole. */
  readonly #workspaces = new Map<string, number>();
  #running: Awaited<ReturnType<Site['start']>> | undefined;
  #ann = '';
  #version = 1;
  /** Each release removes the table of notes if there is one, and may add another. */
  #notes: string | undefined = 'note1';
  #accepted: Record<number, string[]> = {};
  #unfinished: Imported | undefined;
  /** An ended space can neither start over nor be abandoned. */
  #hasEndedSpace = false;

  constructor(seed: number, site: Site, built: string) {
    this.#random = new Random(seed).fork('histories');
    this.#site = site;
    this.#built = built;
  }

  async happen(): Promise<void> {
    await this.#deploy();
    this.#ann = (await this.#site.signUp('Ann')).id;
    const events = [
      () => this.#found(), () => this.#release(), () => this.#release(), () => this.#delete(),
      () => this.#import(), () => this.#import(), () => this.#import(), () => this.#settleImport(),
    ];
    await this.#import();
    for (let count = 0; count < EVENTS; count++) await this.#random.pick(events)();
  }

  async mustComeBack(): Promise<void> {
    const site = this.#site;
    expect(await site.run('npm run backup')).toEqual(success('A trial restore has succeeded'));
    await this.#running?.stop();
    fs.rmSync(site.data, { recursive: true });
    expect(await site.run('npm run restore')).toEqual(success('Restored '));
    this.#running = await site.start();
    if (this.#unfinished !== undefined) await this.#finish(this.#unfinished, false);

    const ann = await site.signIn('Ann');
    const jobsIn = async (id: string) => (await ann.replica.open(teamSpace(id))).read((tx) => tx.job.all().length);
    const rows = join(site.backups, site.saved()[0] ?? '', 'rows.backup.gz');
    const backedUp = await ends(0, 'space', 'list', '--backup', rows);
    for (const [id, jobs] of this.#workspaces) {
      expect(await jobsIn(id)).toBe(jobs);
      // If the import hadn't begun this space, it is new, and gets whatever the file has.
      if (id === this.#unfinished?.id && !backedUp.includes(`${workspaceSpace(id)} `)) continue;
      const people = await ann.replica.open(workspaceSpace(id));
      expect(await people.read((tx) => tx.shareLink.all())).toEqual([]);
      if (id === this.#unfinished?.id) continue;
      const { output } = await site.run(`npm run admin restore-workspace ${site.saved()[0]} ${id} ann@example.com`);
      const [copy] = /copy-[0-9a-f]+(?=\. Only)/.exec(output) ?? expect.unreachable(output);
      expect(await jobsIn(copy)).toBe(jobs);
    }
  }

  async #deploy(): Promise<void> {
    const notes = this.#notes === undefined ? '' : `${this.#notes}: table({ schema: z.object({ id }), key: 'id' }),`;
    await this.#running?.stop();
    await release(this.#built, (text) => text
      .replace('description: textTable(),', `$& ${notes}`)
      .replace(/\bversion: 1,/, `version: ${this.#version}, accept: ${JSON.stringify(this.#accepted)},`));
    this.#running = await this.#site.start();
  }

  async #release(): Promise<void> {
    this.#version += 1;
    if (this.#notes !== undefined) this.#accepted[this.#version] = [`table-removed:${this.#notes}`];
    this.#notes = this.#random.chance(0.7) ? `note${this.#version}` : undefined;
    this.told.push(`a release with ${this.#notes ?? 'no notes'}`);
    await this.#deploy();
  }

  async #found(): Promise<void> {
    const ann = await this.#site.signIn('Ann');
    const { id, people, team } = await found(ann, 'Founded');
    await team.mutate.add({ id: 'roof', title: 'Mend the roof' }).until('committed');
    await people.mutate.createShareLink({ id: 'link-founded' }).until('committed');
    await ann.replica.close();
    this.#workspaces.set(id, 1);
    this.told.push(`${id} is founded`);
  }

  async #delete(): Promise<void> {
    if (this.#workspaces.size < 2) return;
    const id = this.#random.pick([...this.#workspaces.keys()]);
    const isWhole = this.#random.chance(0.5);
    this.told.push(`${id} is deleted ${isWhole ? 'with' : 'without'} its members`);
    if (this.#workspaces.get(id) !== 0) await ends(0, 'space', 'delete', teamSpace(id), '--yes', ...this.#door);
    this.#workspaces.set(id, 0);
    if (!isWhole) return;
    await ends(0, 'space', 'delete', workspaceSpace(id), '--yes', ...this.#door);
    this.#workspaces.delete(id);
  }

  async #import(): Promise<void> {
    await this.#settleImport();
    const random = this.#random;
    const imported = { id: `i${this.told.length}`, jobs: random.pick([1, 700]), hasNote: random.chance(0.8) };
    const stop = random.pick(['begin', 'take', 'end', 'never', 'never'] as const);
    this.told.push(`${imported.id} is imported until ${stop}`);
    if (stop === 'never') return this.#finish(imported, false);

    // The step succeeds once, so the two spaces are left at different points.
    const give = giveThrough({ url: this.#url, adminTokenFile: this.#tokenFile });
    let steps = 0;
    const stopping: Give = (space, command) =>
      (command.step === stop && ++steps > 1 ? Promise.reject(new Error('killed')) : give(space, command));
    // With a note, the file could not be given again after a release.
    this.#unfinished = { ...imported, hasNote: false };
    await expect(importFile(this.#fileOf(this.#unfinished), {}, stopping)).rejects.toThrow('killed');
    this.#hasEndedSpace = stop === 'end';
  }

  async #settleImport(): Promise<void> {
    const imported = this.#unfinished;
    if (imported === undefined) return;
    const way = this.#hasEndedSpace ? 'finished' : this.#random.pick(['finished', 'started over', 'abandoned']);
    this.told.push(`the import of ${imported.id} is ${way}`);
    this.#unfinished = undefined;
    if (way === 'finished') await this.#finish(imported, false);
    else if (way === 'started over') await this.#finish({ ...imported, jobs: 2, hasNote: true }, true);
    else await ends(0, 'space', 'abandon-imports', '--yes', ...this.#door);
  }

  async #finish(imported: Imported, startsOver: boolean): Promise<void> {
    const flags = [...startsOver ? ['--start-over'] : [], ...this.#door];
    const { code, out } = await oxbow('space', 'import', this.#fileOf(imported), ...flags);
    expect(code, out).toBe(out.includes('a restore has emptied') ? 2 : 0);
    this.#workspaces.set(imported.id, imported.jobs);
  }

  #fileOf({ id, jobs, hasNote }: Imported): string {
    const people = workspaceSpace(id);
    const space = teamSpace(id);
    const lines = [
      { space: people, table: 'workspace', row: { id, name: 'Imported' } },
      { space: people, table: 'member', row: { user: this.#ann, name: 'Ann', role: 'admin' } },
      { space: people, table: 'shareLink', row: { id: 'link-imported', by: this.#ann, at: 0 } },
      ...hasNote && this.#notes !== undefined ? [{ space, table: this.#notes, row: { id: 'a' } }] : [],
      ...Array.from({ length: jobs }, (_, at) =>
        ({ space, table: 'job', row: { id: `${at}`, title: 'Job', owner: null, rank: 'a0' } })),
    ];
    const file = join(this.#site.folder, 'rows.jsonl');
    fs.writeFileSync(file, lines.map((line) => JSON.stringify(line)).join('\n'));
    return file;
  }

  get #url(): string {
    return fs.readFileSync(join(this.#site.data, 'admin-url'), 'utf8');
  }

  get #tokenFile(): string {
    return join(this.#site.data, 'admin-token');
  }

  get #door(): readonly string[] {
    return ['--url', this.#url, '--admin-token-file', this.#tokenFile];
  }
}

test.each(seeds(4))('after history %i, the backup restores and each workspace comes back', async (seed) => {
  const built = await buildStarterServer();
  onTestFinished(() => fs.rmSync(built, { recursive: true }));
  const history = new History(seed, await newSite(built), built);
  try {
    await history.happen();
    await history.mustComeBack();
  } catch (cause) {
    throw new Error(`It has failed after this history:\n${history.told.join('\n')}`, { cause });
  }
}, TEST_MS);
