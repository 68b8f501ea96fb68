/**
 * Keeps a server from running a release of its app that would harm the stored data. Each engine
 * stores the description of the highest release that has served it, and hands it over before it
 * opens any data. The new description replaces it only when the start has succeeded, so the
 * previous release can always follow a refusal. A rollback keeps it, because the rows stay, too.
 */
import { setTimeout as sleep } from 'node:timers/promises';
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
type Asker = Pick<Node, 'releasesOfOthers'>;

const ASK_AGAIN_MS = 100;

export class ReleaseGuard {
  readonly #release: Release;
  readonly #own: ReleaseNote;
  readonly #logger: Logger;
  /** What the next release must follow: this one, or the one that it has taken back. */
  #highest: ReleaseNote;
  /** The stored description, if this release has been compared with it. */
  #followed: ReleaseNote | undefined;
  #hasPassed = false;

  constructor(app: AppDefinition, logger: Logger) {
    this.#release = describeRelease(app).release;
    this.#own = jsonOf(this.#release);
    this.#highest = this.#own;
    this.#logger = logger;
  }

  /** The description for backups and other nodes. During the start, it is the stored one. */
  get note(): ReleaseNote | undefined {
    return this.#hasPassed ? this.#highest : this.#followed;
  }

  /** Errors: `release-unsafe`. */
  mustFollow(note: ReleaseNote | undefined): void {
    if (note === undefined || this.#isFollowed(note)) return;
    const was = this.#read(note);
    if (was === undefined) return;
    const { refused, logged } = verdictOn(was, this.#release);
    if (refused.length > 0) throw unsafe(was, this.#release, refused);
    for (const finding of logged) {
      const message = `${finding.problem} ${finding.harm} ${finding.cure}`;
      this.#logger.log('warn', 'release-finding', { finding: nameOf(finding), message });
    }
    this.#followed = note;
    this.#highest = takesBack(was, this.#release) ? note : this.#own;
  }

  /**
   * Call this when the node has started. A node that has joined with an empty disk has no
   * description of the data that it gets, so it asks the others. Errors: `release-unsafe`.
   */
  async record(presentNode: () => Asker, engine: NoteStore, closing: AbortSignal): Promise<void> {
    const others = this.#followed === undefined ? await askOthers(presentNode, closing) : [];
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

  #isFollowed(note: ReleaseNote): boolean {
    return JSON.stringify(note) === JSON.stringify(this.#followed);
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
    if (this.#isFollowed(note)) return;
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

/** A new node can hear from its leader before it knows the members, or is linked with them. */
async function askOthers(
  presentNode: () => Asker, closing: AbortSignal,
): Promise<readonly ReleaseNote[]> {
  for (;;) {
    closing.throwIfAborted();
    const notes = await new Promise<readonly ReleaseNote[] | undefined>((done) =>
      presentNode().releasesOfOthers(done));
    if (notes !== undefined) return notes;
    await sleep(ASK_AGAIN_MS);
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
