/**
 * Everything that one node asks another one: the fields of each question, its answer, and how long
 * the asker waits for that. Each kind has a handler in question-handlers.ts or in node.ts.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { RENEWAL_MS } from '../../clients/renewal.js';
import type { ReleaseNote } from '../../drivers/disk/release-note.js';
import type { StateSizes } from '../../engine/engine.js';
import { IMPORT_MS, patienceFor } from '../../group/tasks/file-tasks.js';
import type { HeadsAsk, HeadsFound } from '../../group/heads/head-changes.js';
import { listWaitMs, type ListAsk, type ListFound } from '../../group/heads/listed-heads.js';
import type { ImportAnswer, ImportCommand } from '../../group/tasks/import-task.js';
import { BRING_MS } from '../../group/kept-updates.js';
import type { Damage } from '../../group/parts/damage-list.js';
import { REWIND_MS, type RewindAnswer, type RewindCommand } from '../../group/tasks/rewind-task.js';
import type { KeepAnswer, KeepRequest } from '../../keep/surroundings.js';
import type { FileAnswer, FileRequest } from '../../space/file-requests.js';
import type { NamesAsk, NamesFound } from '../../space/store/state-store.js';
import type { RecoveryStatus } from '../../group/parts/recovery-period.js';

export interface QuestionKind<Fields, Answer> {
  readonly patienceMs: (question: Fields) => number;
  /** Some answers are sent as the only field of an object. This is its name. */
  readonly sentAs?: string | undefined;
  /** Only for the compiler. */
  readonly answer?: Answer;
}

const kind = <Fields, Answer>(
  ms: number | ((question: Fields) => number), sentAs?: string,
): QuestionKind<Fields, Answer> => ({ patienceMs: typeof ms === 'number' ? () => ms : ms, sentAs });

interface ToLeader<Request> {
  readonly group: number;
  readonly space: SpaceId;
  /** The command or request. Nodes send it under this name. */
  readonly order: Request;
}
type SpacesOfGroups = readonly (readonly [group: number, spaces: readonly SpaceId[]])[];
/** One item for each group of the question. */
export type NamesOfGroups = readonly NamesFound[];

export type CompactionState =
  | { readonly kind: 'running' | 'expired' }
  | ({ readonly kind: 'rewritten' } & StateSizes)
  | { readonly kind: 'failed'; readonly message: string };

export const SEARCH_MS = 4_000;
const SWEEP_MS = 300_000;
const ADOPT_MS = 20_000;
const COMPACT_MS = 20_000;
const KEEP_MS = { put: SEARCH_MS, find: SEARCH_MS, bring: BRING_MS + 2_000, sweep: 6 * BRING_MS };
/** A connection may have to end one renewal before it begins the next. */
const REAUTHORIZE_MS = 2 * RENEWAL_MS + 2_000;

export const QUESTION_KINDS = {
  'names': kind<{ groups: readonly number[]; ask: NamesAsk }, NamesOfGroups>(SEARCH_MS),
  /** Which of the spaces of these groups does the app's `access` let the user read? */
  'readable': kind<{ user: string; groups: SpacesOfGroups }, NamesOfGroups>(SEARCH_MS),
  'heads': kind<{ group: number; ask: HeadsAsk }, HeadsFound>(SEARCH_MS),
  'listed-heads':
    kind<{ group: number; ask: ListAsk }, ListFound>(({ ask }) => listWaitMs(ask) + SEARCH_MS),
  'files': kind<ToLeader<FileRequest>, FileAnswer>(({ order }) => patienceFor(order)),
  /** Delete your folders of this space that no row has, and answer when they are gone. */
  'sweep': kind<{ space: SpaceId }, FileAnswer>(SWEEP_MS),
  /** Take your data for the original (files/generation.ts). */
  'adopt': kind<object, FileAnswer>(ADOPT_MS),
  'import': kind<ToLeader<ImportCommand>, ImportAnswer>(IMPORT_MS, 'imported'),
  'rewind': kind<ToLeader<RewindCommand>, RewindAnswer>(REWIND_MS, 'rewound'),
  'keep': kind<{ order: KeepRequest }, KeepAnswer>(({ order }) => KEEP_MS[order.kind], 'kept'),
  /** `ends`: also end the waiting period of this history. */
  'recovery': kind<{ history: string; ends: boolean }, RecoveryStatus>(SEARCH_MS),
  /** Begin this step of `oxbow compact`, or say how far it has come (compaction.ts). */
  'compact': kind<{ id: string; step: 'expire' | 'rewrite' }, CompactionState>(COMPACT_MS),
  'damage': kind<object, readonly Damage[]>(SEARCH_MS),
  /** Which release of the app do you run? */
  'release': kind<object, ReleaseNote>(SEARCH_MS),
  'reauthorize': kind<{ user: string }, readonly []>(REAUTHORIZE_MS),
  'reauthorize-all': kind<object, readonly []>(REAUTHORIZE_MS),
};

type Kinds = typeof QUESTION_KINDS;
export type What = keyof Kinds;
export type FieldsOf<W extends What> = Readonly<Parameters<Kinds[W]['patienceMs']>[0]>;
export type AnswerTo<W extends What> = NonNullable<Kinds[W]['answer']>;
export type Question<W extends What> = { readonly what: W } & FieldsOf<W>;
/** Undefined: there is no answer. */
export type Answered<W extends What> = (answer?: AnswerTo<W>) => void;

export type Handlers = { readonly [W in What]: (question: FieldsOf<W>, done: Answered<W>) => void };
