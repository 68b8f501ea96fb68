/**
 * Says a change in the app's own words, because its arguments are IDs that mean nothing to a user.
 * A device deletes a space's rows when its user loses access, which is just when their unsent work
 * has to be named. So each sentence is made as soon as its change is seen, and is then remembered.
 */
import { INSIDES } from '../../api/insides.js';
import type { Replica } from '../../api/replica.js';
import type { Space } from '../../api/space.js';
import type { AppDefinition, ArgsOf, MutationName, ReadTx } from '../../model/index.js';
import { updateKey, type UpdateId } from '../../protocol/index.js';
import { whileOpen } from './while-open.js';

/**
 * A sentence for each of these mutations, so that the compiler notices one that is missing. It gets
 * the arguments, and a function that asks the option `nameOf` for the name behind an ID.
 */
export type Sentences<A, Name extends MutationName<A> = MutationName<A>> = {
  readonly [N in Name]: (args: ArgsOf<A, N>, nameOf: (id: string) => string | undefined) => string;
};

/** The options that give each refusal its `sentence`. */
export interface Wording<A extends AppDefinition = AppDefinition> {
  /** The app's {@link Sentences}. */
  readonly sentences?: Partial<Sentences<A>> | undefined;
  /** Looks up the name behind an ID for a sentence, such as the title of a row. */
  readonly nameOf?: ((tx: ReadTx<A>, id: string) => string | undefined) | undefined;
}

interface Change {
  readonly id: UpdateId;
  readonly name: string;
  readonly args: unknown;
  readonly outcome: { readonly kind: string };
}

export interface Said {
  readonly sentence: string;
  readonly hasAllNames: boolean;
  /** The kind of the change's outcome at that time. */
  readonly outcome: string;
}

interface Memory {
  readonly said: Map<string, Said>;
  /** The changes whose sentence is complete. A change with a new outcome is a new object. */
  readonly done: WeakSet<Change>;
}

/** By space. They stay in memory only, so that no name is left on the device after a sign-out. */
const remembered = new WeakMap<object, Map<string, Memory>>();

/** Pass all of the user's conflicts and pending updates, because any others may be forgotten. */
export function sentencesOf(
  replica: Replica<AppDefinition>, space: Space<AppDefinition>, changes: readonly Change[],
  wording: Wording,
): ReadonlyMap<string, Said> {
  const bySpace = remembered.get(replica) ?? new Map<string, Memory>();
  remembered.set(replica, bySpace);
  const known = bySpace.get(space.id);
  // Starting anew looks at every change, so it waits until half of the sentences are unused.
  const isKept = known !== undefined && known.said.size < 2 * changes.length;
  const memory: Memory = isKept ? known : { said: new Map(), done: new WeakSet() };
  for (const change of changes) {
    if (memory.done.has(change)) continue;
    const key = updateKey(change.id);
    const earlier = known?.said.get(key);
    // A rejection may also have taken back the rename that gave a row its name.
    const isCurrent = earlier?.hasAllNames === true && earlier.outcome === change.outcome.kind;
    const now = isCurrent ? earlier : say(space, change, wording);
    const said = earlier?.hasAllNames && !now?.hasAllNames ? earlier : now;
    if (said === undefined) memory.said.delete(key);
    else memory.said.set(key, said);
    if (now?.hasAllNames) memory.done.add(change);
  }
  if (memory.said.size > 0) bySpace.set(space.id, memory);
  else bySpace.delete(space.id);
  return memory.said;
}

function say(
  space: Space<AppDefinition>, { name, args, outcome }: Change,
  { sentences = {}, nameOf }: Wording,
): Said | undefined {
  const sentenceOf = Object.hasOwn(sentences, name) ? sentences[name] : undefined;
  if (sentenceOf === undefined) return undefined;
  const { app } = space[INSIDES].parts;
  // Another release may have made the change, with arguments that the sentence would misread.
  const checked = app.definitions.get(name)?.args?.['~standard'].validate(args);
  if (checked !== undefined && 'issues' in checked && checked.issues) return undefined;

  let hasAllNames = true;
  function lookUp(id: string): string | undefined {
    const query = (tx: ReadTx<AppDefinition>) => nameOf?.(tx, id);
    // The change itself may have deleted the row.
    const read = () => space.query(query) ?? space.query(query, { view: 'committed' });
    const found = whileOpen(space, read, undefined);
    hasAllNames &&= found !== undefined;
    return found;
  }
  // reason: the arguments are those of the mutation with this name.
  const sentence = sentenceOf(args as never, lookUp);
  return { sentence, hasAllNames, outcome: outcome.kind };
}
