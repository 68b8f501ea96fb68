/**
 * Compares the logs of the servers. Each slot, which is a numbered place in the log, must have the
 * same content on all servers, for ever. When the first server reports the content of a slot, its
 * commits are also added to the recorded order of their spaces (`Truth`).
 */
import { decodeBatch, type EntryBatch } from '@oxbow/sdk/internal';
import type { Configuration } from '../../../../packages/server/src/paxos/data/configuration.js';
import { hasParts, hasTransactions, PARTS_MARK } from '../../../../packages/server/src/log/log-format.js';
import { decodeErasure, isErasure } from '../../../../packages/server/src/space/store/erasure.js';
import { decodeLogEntry } from '../../../../packages/server/src/transactions/log-records.js';
import type { Setting } from '../setting.js';
import { Violation } from './checkers.js';
import type { RegroupingChecks } from './regroupings.js';

type SlotSetting = Pick<Setting, 'world' | 'truths' | 'parts'>;

export class SlotChecks {
  readonly #setting: SlotSetting;
  /** The number of the group, for messages. Undefined: the servers have one group. */
  readonly #group: number | undefined;
  /** The lists of members that the group had, by their numbers. */
  readonly #configurations = new Map<number, string>();
  readonly #contents = new Map<number, { readonly text: string; readonly teller: string }>();
  readonly #regroupings: RegroupingChecks | undefined;

  constructor(setting: SlotSetting, group?: number, regroupings?: RegroupingChecks) {
    this.#regroupings = regroupings;
    this.#setting = setting;
    this.#group = group;
  }

  /** Call this when a server was restored from a backup, because it then begins another log. */
  startOver(): void {
    this.#contents.clear();
    this.#configurations.clear();
  }

  /** All servers must know the same lists of members. The first list has the number 0. */
  configured(node: string, configuration: Configuration): void {
    const text = JSON.stringify(configuration);
    const known = this.#configurations.get(configuration.number) ?? text;
    if (!this.#configurations.has(configuration.number) && this.#group !== undefined) {
      this.#setting.world.trace(`${this.#place('the list')} is ${text}`);
    }
    this.#configurations.set(configuration.number, text);
    if (known === text) return;
    throw new Violation('a group has one list of members at a time',
      `${this.#place(`list ${configuration.number}`)} is ${text} at ${node}, and was ${known}`);
  }

  #place(what: string): string {
    return this.#group === undefined ? what : `${what} of group ${this.#group}`;
  }

  chosen(node: string, slot: number, payload: Uint8Array | undefined, timestampUs?: number): void {
    const text = payload === undefined ? '' : new TextDecoder().decode(payload);
    const known = this.#contents.get(slot);
    if (known !== undefined && known.text !== text) {
      throw new Violation('a slot has one value for ever',
        `${this.#place(`slot ${slot}`)} is ${short(known.text)} at ${known.teller}, ${short(text)} at ${node}`);
    }
    if (known !== undefined) return;
    this.#contents.set(slot, { text, teller: node });
    this.#setting.world.trace(`${this.#place(`slot ${slot}`)} is chosen ${short(text)}`);
    const { truths, parts } = this.#setting;
    if (payload !== undefined && isErasure(payload)) {
      const erasure = decodeErasure(payload);
      this.#regroupings?.mustHave(this.#group ?? 0, erasure.space);
      truths.get(erasure.space)?.erased(erasure, this.#setting.world.now);
      return;
    }
    const { records, batches } = payload !== undefined && hasTransactions(payload)
      ? decodeLogEntry(text)
      : { records: [], batches: batchesIn(payload, text) };
    this.#regroupings?.chosen(this.#group ?? 0, batches, timestampUs);
    parts.chosen({ records, batches }, this.#place(`slot ${slot}`));
    for (const { space, entries } of batches) {
      const truth = truths.get(space);
      for (const entry of entries) {
        if (truth !== undefined && entry.csn <= truth.entries.length) {
          throw new Violation('an entry is chosen in one slot', `csn ${entry.csn} of ${space} comes again in slot ${slot}`);
        }
        truth?.chosen(entry, this.#setting.world.now);
      }
    }
  }
}

/** Slots without commits have messages between servers. */
function batchesIn(payload: Uint8Array | undefined, text: string): readonly EntryBatch[] {
  const batch = payload !== undefined && hasParts(payload) ? text.slice(PARTS_MARK.length) : text;
  return batch.startsWith('[') ? decodeBatch(batch) : [];
}

const short = (text: string): string => (text === '' ? 'nothing' : text.slice(0, 120));
