/** Joins the machines for files (files/) to a node: its engine, its questions and its clock. */
import { createHmac, hash } from 'node:crypto';
import { fileRules, OxbowError, type AppDefinition, type SpaceId } from '@oxbow/sdk/internal';
import { allDone } from '../clients/all-done.js';
import type { ServingEngine } from '../engine/engine.js';
import type { ChunkStore, Done } from '../files/chunk-store.js';
import { Collector } from '../files/collector.js';
import { FileReplicator } from '../files/copies/replicator.js';
import { copyLimits, type CopyLimits } from '../files/copies/surroundings.js';
import type { FileParts } from '../files/file-parts.js';
import { FileRoutes } from '../files/file-routes.js';
import { FileService } from '../files/file-service.js';
import { OneStore } from '../files/one-store.js';
import { Tickets } from '../files/tickets.js';
import { NO_LEADER } from '../group/tasks/file-tasks.js';
import type { FileAnswer } from '../space/file-requests.js';
import type { GroupHostParts } from './loop/group-host.js';
import type { NodeQuestions } from './questions/node-questions.js';

/** What a node needs of the world to keep files. */
export interface FileDrivers extends Pick<FileParts, 'generation'> {
  readonly store: ChunkStore;
  /** The secret for tickets, the same on all nodes. Undefined: clients get no files. */
  readonly key: string | undefined;
  /** The keys in use since a rotation. Undefined: `key` still holds. */
  readonly replacedKeys?: () => readonly string[] | undefined;
  /** 16 random hex digits. */
  readonly random: () => string;
  readonly copyLimits?: CopyLimits;
}

export interface NodeFilesParts extends Pick<GroupHostParts, 'app' | 'clock' | 'logger'> {
  readonly name: string;
  readonly limits: FileParts['limits'];
  readonly engine: Pick<ServingEngine, 'groupOf' | 'leaderOf' | 'copying' | 'nodes'>;
  readonly questions: Pick<NodeQuestions, 'ask'>;
}

export class NodeFiles {
  readonly service: FileService;
  /** Undefined if the nodes share their store, or the app has no `files`. */
  readonly replicator: FileReplicator | undefined;
  /** It also runs if the app has no `files` any more, so that their bytes still go. */
  readonly collector: Collector;
  /** Undefined: clients get no files. */
  readonly routes: FileRoutes | undefined;
  readonly #node: NodeFilesParts;
  readonly #isShared: boolean;
  readonly #generation: FileParts['generation'];

  constructor(node: NodeFilesParts, drivers: FileDrivers, tickets: Tickets | undefined) {
    const { store, generation, random } = drivers;
    const { app, name, limits, clock, logger, engine, questions } = node;
    const parts: FileParts = {
      limits, store, generation, clock, random, sha256, rules: fileRules(app.files ?? {}),
      log: (level, event, fields) => logger.log(level, event, fields),
      isLeaderOf: (space) => engine.leaderOf(engine.groupOf(space)) === name,
      ask: (space, request, done) => {
        const group = engine.groupOf(space);
        const leader = engine.leaderOf(group);
        if (leader === undefined) return clock.soon(() => done(NO_LEADER));
        questions.ask(
          leader, { what: 'files', group, space, order: request }, (answer) => done(answer ?? NO_LEADER));
      },
    };
    const { copying } = engine;
    if (copying !== undefined && !store.isShared && app.files !== undefined) {
      const around = { name, engine: copying, limits: drivers.copyLimits ?? copyLimits };
      this.replicator = new FileReplicator({ ...parts, ...around });
    }
    this.service = new FileService(parts, this.replicator ?? new OneStore(parts));
    this.collector = new Collector(parts, this.service, app.files !== undefined);
    this.routes = tickets && new FileRoutes(parts, this.service, tickets);
    this.#node = node;
    this.#isShared = store.isShared;
    this.#generation = generation;
  }

  /** Calls `done` when no node has a folder of the space without a row, or says why one may. */
  sweepEverywhere(space: SpaceId, done: Done): void {
    if (this.#isShared) return this.service.sweep(space, done);
    this.#askAll({ what: 'sweep', space }, done);
  }

  /** Nodes on a database share their data, and each of the others has its own. */
  adoptEverywhere(done: Done): void {
    if (this.#node.engine.copying === undefined && this.#generation) this.#generation.adopt(done);
    else this.#askAll({ what: 'adopt' }, done);
  }

  #askAll(question: { what: 'sweep'; space: SpaceId } | { what: 'adopt' }, done: Done): void {
    const { name, engine, questions } = this.#node;
    const nodes = [...new Set([name, ...engine.nodes ?? []])].sort();
    allDone<string, FileAnswer | undefined>(
      nodes, (node, next) => questions.ask(node, question, next),
      (answers) => {
        for (const [at, answer] of answers.entries()) {
          if (answer && 'code' in answer) return done(new OxbowError(answer.code, `${nodes[at]}: ${answer.message}`));
        }
        const silent = nodes.filter((_, at) => answers[at] === undefined).join(', ');
        done(silent === '' ? undefined : new OxbowError('node-unreachable', `No answer from ${silent}.`));
      });
  }

  sweepHere(space: SpaceId, done: (answer: FileAnswer) => void): void {
    this.service.sweep(space, (error) => done(answerOf(error)));
  }

  adoptHere(done: (answer: FileAnswer) => void): void {
    if (this.#generation === undefined) done({ files: [] });
    else this.#generation.adopt((error) => done(answerOf(error)));
  }
}

const answerOf = (error: OxbowError | undefined): FileAnswer =>
  (error ? { code: 'files-unavailable', message: error.message } : { files: [] });

/** Undefined: the app has no `files`, or the node has no key. */
export function ticketsOf(app: AppDefinition, drivers?: FileDrivers): Tickets | undefined {
  const { key, replacedKeys } = drivers ?? {};
  if (app.files === undefined || key === undefined) return undefined;
  return new Tickets(() => replacedKeys?.() ?? [key], app.name, hmac);
}

const sha256 = (bytes: Uint8Array): string => hash('sha256', bytes);

const hmac = (key: string, text: string): string =>
  createHmac('sha256', key).update(text).digest('hex');
