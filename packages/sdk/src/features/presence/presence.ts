/**
 * `space.presence`: turns the app's values into texts, and the texts of others into checked values.
 * It keeps the value of this tab, because a page gets a new machine when it returns from the
 * back/forward cache.
 */
import { mustBeFunction } from '../../api/arguments.js';
import type { Presence, PresenceEntry, PresenceParts } from '../../api/presence.js';
import type { ExtendedHost } from '../../host/host-config.js';
import { spaceClosed } from '../../host/host-errors.js';
import type { AppDefinition, PresenceOf } from '../../model/index.js';
import { issuesText, validate, type AnySchema } from '../../model/values/schema.js';
import { invariant, OxbowError, type Value } from '../../protocol/index.js';
import { decodeValue, encodeValue } from '../../protocol/data/value.js';
import { listedMax, valueCharsMax } from '../../protocol/presence/limits.js';
import { newListeners } from '../../replica/primitives/listeners.js';
import { PresenceMachine } from './machine/presence-machine.js';
import type { Watcher } from './machine/space-presence.js';
import { exactJson } from '../../protocol/data/exact-json.js';

export const extend = ({ machine }: ExtendedHost): void => void new PresenceMachine(machine);

export function newPresence<A extends AppDefinition>(
  { id: space, app: { presence: schema }, page, closing, report, onClose }: PresenceParts<A>,
): Presence<A> {
  type Entry = PresenceEntry<PresenceOf<A>>;
  invariant(schema, 'the app declares presence');
  const listeners = newListeners();
  /** The last text of each tab. `entry` is undefined if the text does not fit the schema. */
  let known = new Map<string, { readonly text: string; readonly entry: Entry | undefined }>();
  let others: readonly Entry[] = [];
  let total = 0;
  let own: string | undefined;
  let machine: PresenceMachine | undefined;

  const watcher: Watcher = (entries, more) => {
    known = new Map([...entries].map(([id, [, , user, text]]) => {
      const last = known.get(id);
      if (last?.text === text) return [id, last];
      // reason: the schema of the app has returned the value.
      const read = valueOf(schema, text) as { readonly value: PresenceOf<A> } | undefined;
      return [id, { text, entry: read && { id, user, value: read.value } }];
    }));
    const valid = [...known.values()].flatMap(({ entry }) => entry ?? []);
    const next = valid.sort((a, b) => (a.id < b.id ? -1 : 1)).slice(0, listedMax);
    const isSame = next.length === others.length && next.every((entry, i) => entry === others[i]);
    if (isSame && total === valid.length + more) return;
    if (!isSame) others = next;
    total = valid.length + more;
    listeners.call(report);
  };

  const stop = page.ask(({ machine: { extensions } }) => {
    const present = extensions.find((one) => one instanceof PresenceMachine);
    machine = present;
    present?.watch(space, watcher, own);
    return () => present?.watch(space, undefined);
  });
  onClose(() => {
    stop();
    [machine, others, total] = [undefined, [], 0];
  });

  return {
    set(value) {
      // Closing has taken the tab off the list, and a cleanup may come after it.
      if (value === undefined && machine === undefined) return;
      if (value !== undefined) closing.check();
      if (machine === undefined) throw spaceClosed(space);
      const text = value === undefined ? undefined : textOf(schema, value);
      if (text === own) return;
      own = text;
      machine.watch(space, watcher, text);
    },
    get others() {
      return others;
    },
    get total() {
      return total;
    },
    subscribe(fn) {
      mustBeFunction(fn, 'space.presence.subscribe(() => …)');
      return listeners.add(fn);
    },
  };
}

/** JSON, and in a second line the types that JSON lacks. Each receiver applies the schema. */
function textOf(schema: AnySchema, value: Value): string {
  const { json, meta } = encodeValue(value);
  const text = meta === undefined ? json : `${json}\n${meta}`;
  if (text.length > valueCharsMax) {
    throw new OxbowError(
      'presence-too-large',
      `The presence value has ${text.length} chars, at most ${valueCharsMax} are allowed. ` +
        'Put large data into a row, and show its key. See docs/features/presence.md#share-a-large-selection.',
    );
  }
  const result = validate(schema, value);
  if (result.ok) return text;
  const problem = `The presence value does not fit the app's schema: ${issuesText(result.issues)}.`;
  throw new OxbowError('presence-invalid', problem);
}

/** Undefined if the text is no valid value. Another version of the app may have sent it. */
function valueOf(schema: AnySchema, text: string): { readonly value: unknown } | undefined {
  try {
    const [json, meta] = text.split('\n', 2).map((line): unknown => exactJson(line));
    const result = validate(schema, decodeValue(json, meta, 'value'));
    return result.ok ? result : undefined;
  } catch {
    // Any reader can send any text. Whatever it makes the parser or the schema throw, only this
    // entry is left out.
    return undefined;
  }
}
