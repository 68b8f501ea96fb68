/**
 * Keeps a server from running a release of its app that would harm the stored data. Each engine
 * stores the description of the highest release that has served it, and hands it over before it
 * opens any data. The new description replaces it only when the start has succeeded, so the
 * previous release can always follow a refusal. A rollback keeps it, because the rows stay, too.
 */
import { errorMessage, OxbowError, type AppDefinition } from '@oxbow/sdk/internal';
import type { ReleaseNote } from '../drivers/disk/release-note.js';
import type { Logger } from '../drivers/process/log.js';
import type { PreparedEngine } from '../engine/prepared-engine.js';
import { findingText, nameOf, type Finding } from '../releases/finding.js';
import { takesBack, verdictOn } from '../releases/refusal.js';
import { jsonOf, releaseIn } from '../releases/release-file.js';
import { describeRelease, howToAccept, type Release } from '../releases/release.js';
import type { Node } from './node.js';

type NoteStore = Pick<PreparedEngine, 'recordRelease'>;

export class ReleaseGuard {
  readonly #release: Release;
  readonly #own: ReleaseNote;
  readonly #logger: Logger;
  /** What the next release must follow: this one, or the one that it has taken back. */
  #highest: ReleaseNote;
  /** The text of the stored description, if this release has been compared with it. */
  #followed: string | undefined;
  #hasPassed = false;

  constructor(app: AppDefinition, logger: Logger) {
    this.#release = describeRelease(app).release;
    this.#own = jsonOf(this.#release);
    this.#highest = this.#own;
    this.#logger = logger;
  }

  /** The description for backups and other nodes. Undefined while it may still be refused. */
  get note(): ReleaseNote | undefined {
    return this.#hasPassed ? this.#highest : undefined;
  }

  /** Errors: `release-unsafe`. */
  mustFollow(note: ReleaseNote | undefined): void {
    const text = JSON.stringify(note);
    if (note === undefined || text === this.#followed) return;
    const was = this.#read(note);
    if (was === undefined) return;
    const { refused, logged } = verdictOn(was, this.#release);
    if (refused.length > 0) throw unsafe(was, this.#release, refused);
    for (const finding of logged) {
      const message = `${finding.problem} ${finding.harm} ${finding.cure}`;
      this.#logger.log('warn', 'release-finding', { finding: nameOf(finding), message });
    }
    this.#followed = text;
    this.#highest = takesBack(was, this.#release) ? note : this.#own;
  }

  /**
   * Call this when the node has started. A node that has joined with an empty disk has no
   * description of the data that it gets, so it asks the others. Errors: `release-unsafe`.
   */
  async record(
    node: Pick<Node, 'releasesOfOthers'>, engine: NoteStore, closing: AbortSignal,
  ): Promise<void> {
    const others = this.#followed === undefined
      ? await new Promise<readonly ReleaseNote[]>((done) => node.releasesOfOthers(done)) : [];
    closing.throwIfAborted();
    const note = this.#highestOf(others);
    if (note !== undefined) {
      // After a refusal, the next start must not depend on an answer again.
      await this.#store(note, engine);
      this.mustFollow(note);
    }
    this.#hasPassed = true;
    await this.#store(this.#highest, engine);
  }

  #highestOf(notes: readonly ReleaseNote[]): ReleaseNote | undefined {
    let highest: { note: ReleaseNote; release: Release } | undefined;
    for (const note of notes) {
      const release = this.#read(note);
      if (release === undefined || (highest && takesBack(highest.release, release))) continue;
      highest = { note, release };
    }
    return highest?.note;
  }

  async #store(note: ReleaseNote, engine: NoteStore): Promise<void> {
    if (JSON.stringify(note) === this.#followed) return;
    // A full disk or a missing privilege is no reason to withhold a safe release.
    await engine.recordRelease(note).catch((error: unknown) =>
      this.#logger.log('error', 'release-unrecorded', { error }));
  }

  #read(note: ReleaseNote): Release | undefined {
    try {
      const release = releaseIn(note);
      // The engine decides whether the data may go to an app of another name.
      return release.name === this.#release.name ? release : undefined;
    } catch (error) {
      const message = `This release is not compared with the last one, whose description can't be read: ${errorMessage(error)}.`;
      this.#logger.log('warn', 'release-unchecked', { message });
      return undefined;
    }
  }
}

const unsafe = (was: Release, is: Release, findings: readonly Finding[]): OxbowError =>
  new OxbowError('release-unsafe', [
    `Cannot run version ${is.version} of '${is.name}', because it would harm the data that ` +
      `${was.version === is.version ? 'another release with ' : ''}version ${was.version} has served. ` +
      'That release counts even if you have rolled it back, because what it has written is still stored. ' +
      'Nothing was changed, so you can start the previous release again.',
    ...findings.map(findingText),
    howToAccept(findings, was, is),
  ].join('\n\n'));
