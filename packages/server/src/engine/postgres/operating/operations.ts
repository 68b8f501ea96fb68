/** Adds to the PostgreSQL engine what operators ask of a node: status, commands and backups. */
import type { OxbowError, SpaceId } from '@oxbow/sdk/internal';
import type { WholeSnapshot } from '../../../backup/cluster-data.js';
import type { PastWanted } from '../../../backup/past-state.js';
import type { Lines, Listed, SpaceFigures, SpacePart } from '../../../backup/space-figures.js';
import { splitVersion } from '../../../cluster/app-version.js';
import type { NodeErased, Command, CommandResult, SpaceCommand } from '../../../cluster/command.js';
import type { DatabaseNode, DatabaseStatus } from '../../../cluster/status/database-status.js';
import { withoutKey } from '../../../drivers/node-links/node-keys.js';
import { RecentSamples } from '../../../drivers/process/recent-samples.js';
import type { Engine, EngineHost, Repair, ServerFigures } from '../../engine.js';
import { DatabaseData } from '../backup/database-data.js';
import type { Member, TermId } from '../database.js';
import { PostgresEngine, type PostgresParts } from '../engine.js';
import { SILENT_MS } from '../owners.js';
import type { DatabaseUrl } from '../sql/url.js';

export interface OperatedParts extends PostgresParts {
  readonly url: DatabaseUrl;
}

const BY_THEMSELVES = 'Nodes on a database need no such command, and nothing was changed.';
const INSTEAD: Readonly<Record<Command['kind'], string>> = {
  add: 'A node joins when it is started with the same --engine.',
  drain: 'A node hands its spaces over when it is stopped with SIGTERM.',
  regroup: 'They have no groups to merge.',
  remove: 'A node leaves when it is stopped. If it has died, the others drop it within seconds.',
  transfer: 'They have no leader, and share the spaces evenly.',
};

export class OperatedEngine extends PostgresEngine implements Engine {
  readonly #parts: OperatedParts;
  readonly #batches: RecentSamples;
  readonly #data: DatabaseData;

  constructor(parts: OperatedParts, host: EngineHost) {
    const { meter } = parts;
    const batches = new RecentSamples();
    super({
      ...parts,
      meter: {
        troubled: (code) => meter?.troubled(code),
        written: (commits, durationMs, attempts) => {
          batches.add(durationMs);
          meter?.written(commits, durationMs, attempts);
        },
        count: (event) => meter?.count(event),
      },
    }, host);
    this.#parts = parts;
    this.#batches = batches;
    this.#data = new DatabaseData(parts.url);
  }

  override stop(done: () => void): void {
    this.#data.close();
    super.stop(done);
  }

  /** A node has no data of its own that it could set aside. */
  repair(error: OxbowError, done: (repair: Repair) => void): void {
    done({ kind: 'fatal', error });
  }

  command(command: Command | SpaceCommand, done: (result: CommandResult) => void): void {
    if (isAboutSpace(command)) this.erase(command, done);
    else done(this.preview(command));
  }

  preview({ kind }: Command): CommandResult {
    return { code: 'command-needless', message: `${BY_THEMSELVES} ${INSTEAD[kind]}` };
  }

  /** No node has a disk, so there is none to wait for. */
  erasedBy(): Promise<readonly NodeErased[]> {
    return Promise.resolve([]);
  }

  status({ state, commit, commits, proposalsInFlight }: ServerFigures): DatabaseStatus {
    const { url, isSynchronous, clock, member: { node, version } } = this.#parts;
    const { term, trouble } = this;
    const count = term?.owners.partitions ?? 0;
    const nodes = this.#nodes();
    const owned = nodes.reduce((sum, { partitions }) => sum + partitions, 0);
    return {
      engine: 'postgres', node, ...splitVersion(version), state, commit, commits, nodes,
      proposalsInFlight,
      wallMs: clock.now(),
      partitions: count === 0 ? undefined : { count, unowned: count - owned },
      database: {
        isSynchronous, url: url.description, schema: url.schema, history: term?.history,
        lineage: term?.lineage, roundTrip: this.#batches.spread(),
        problem: trouble && { code: trouble.code, message: trouble.message },
        lockedSpaces: term?.locked.spaces, renewedAtMs: this.renewedAtMs,
      },
    };
  }

  /** A node that was killed and started again under its name is listed twice for some seconds. */
  #nodes(): DatabaseNode[] {
    const { term, members } = this;
    const shares = new Map<TermId | undefined, number>();
    for (let partition = 0; partition < (term?.owners.partitions ?? 0); partition++) {
      const owner = term?.owners.ownerOf(partition);
      shares.set(owner, (shares.get(owner) ?? 0) + 1);
    }
    const own: Member = { ...this.#parts.member, term: term?.id ?? '' };
    const others = members.filter((member) => member.term !== own.term);
    const links = this.linkStates();
    return [{ ...own, silentMs: 0 }, ...others].map((member) => {
      const { node: name, address, clientUrl, version, silentMs } = member;
      const [control, passed] = ['control', 'passed'].map((channel) =>
        links.find((link) => link.name === name && link.channel === channel));
      const isSelf = member.term === own.term;
      return {
        name, clientUrl, ...splitVersion(version), isSelf,
        peerAddress: withoutKey(address),
        partitions: shares.get(member.term) ?? 0,
        isSilent: silentMs >= SILENT_MS,
        isUp: isSelf || (control?.isUp === true && passed?.isUp === true),
        via: control?.via ?? passed?.via,
        roundTripMs: control?.roundTripMs,
        problem: control?.problem ?? passed?.problem,
      };
    }).sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  async backup(_figures: ServerFigures, past?: PastWanted): Promise<WholeSnapshot> {
    return { kind: 'given', ...await this.#data.backup(past) };
  }

  listSpaces(listed?: Listed): Promise<readonly SpaceFigures[]> {
    return this.#data.listSpaces(listed);
  }

  readSpace(space: SpaceId, part: SpacePart): Promise<Lines | undefined> {
    return this.#data.readSpace(space, part);
  }

  /** These are figures of Paxos groups. */
  partitions(): undefined {
    return undefined;
  }
}

const isAboutSpace = (command: Command | SpaceCommand): command is SpaceCommand =>
  command.kind === 'delete-space' || command.kind === 'forget-history';
