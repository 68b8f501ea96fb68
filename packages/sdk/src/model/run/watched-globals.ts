/**
 * Notices when code uses something that differs between replicas: the clock and its time zone, the
 * locale, random numbers, timers or the network. The global functions are replaced while the code
 * runs, and put back afterwards. They work as usual meanwhile, and no other code can run, because
 * mutations are synchronous. Each replacement costs time, so a caller chooses how much to watch.
 */

/**
 * - `common`: the clocks and the random numbers, at about a microsecond.
 * - `globals`: also the time zone, the locale, timers and the network.
 * - `all`: also `node:crypto`, at about a tenth of a millisecond.
 */
export type Watched = 'common' | 'globals' | 'all';

/** Its message names what was used, and its stack shows the place in the app's code. */
let firstUse: Error | undefined;
let isWatching = false;
let isSwapped = false;

/** Returns the result of `task`, and its first use of a watched function. */
export function watching<R>(
  watched: Watched, task: () => R,
): { readonly result: R; readonly use: Error | undefined } {
  // The outer watch reports what an inner task uses.
  if (isSwapped) return { result: task(), use: undefined };
  const swaps = (swapsBy[watched] ??= swapsFor(watched));
  for (const swap of swaps) swap.start();
  if (watched === 'all') updateImportsOfNode();
  firstUse = undefined;
  isSwapped = true;
  isWatching = true;
  try {
    const result = task();
    return { result, use: firstUse };
  } finally {
    isSwapped = false;
    isWatching = false;
    for (const swap of swaps) swap.stop();
    if (watched === 'all') updateImportsOfNode();
  }
}

/** For code that only reports, and whose result therefore can't reach a row. */
export function unwatched<R>(task: () => R): R {
  const was = isWatching;
  isWatching = false;
  try {
    return task();
  } finally {
    isWatching = was;
  }
}

function noteUse(what: string): void {
  if (isWatching) firstUse ??= new Error(what);
}

/** For each path from the global object, the names of its functions. */
type Names = Readonly<Record<string, string>>;

const COMMON: Names = {
  Math: 'random',
  crypto: 'randomUUID getRandomValues',
  performance: 'now',
  'Temporal.Now': 'instant plainDateISO plainDateTimeISO zonedDateTimeISO',
};

const RARE: Names = {
  '': 'setTimeout setInterval setImmediate queueMicrotask fetch',
  'Temporal.Now': 'plainTimeISO timeZoneId',
  'Date.prototype': 'getDate getDay getFullYear getHours getMinutes getMonth getTimezoneOffset '
    + 'setDate setFullYear setHours setMinutes setMonth '
    + 'toDateString toLocaleDateString toLocaleString toLocaleTimeString toString toTimeString',
  'String.prototype': 'localeCompare toLocaleLowerCase toLocaleUpperCase',
  'Number.prototype': 'toLocaleString',
  'BigInt.prototype': 'toLocaleString',
};

const TEMPORAL_KINDS =
  'Duration Instant PlainDate PlainDateTime PlainMonthDay PlainTime PlainYearMonth ZonedDateTime';
const INTL_KINDS = 'Collator DateTimeFormat DisplayNames DurationFormat ListFormat NumberFormat '
  + 'PluralRules RelativeTimeFormat Segmenter';
/** Watching these also covers an `Intl` object that was made outside the mutation. */
const INTL_METHODS = 'compare format formatRange formatToParts of resolvedOptions segment select';

const swapsBy: Partial<Record<Watched, readonly Swap[]>> = {};

function swapsFor(watched: Watched): readonly Swap[] {
  const noting = (names: Names, root: unknown = globalThis): Swap[] => Object.entries(names)
    .flatMap(([path, list]) => swapsIn(valueAt(root, path), list, (original, name) =>
      notingCalls(original, `${path}.${name}`.replace(/^\.|\.prototype/, ''))));
  const ofEach = (parent: string, kinds: string, methods: string): Swap[] =>
    kinds.split(' ').flatMap((kind) => noting({ [`${parent}.${kind}.prototype`]: methods }));
  switch (watched) {
    case 'common':
      return [
        ...noting(COMMON),
        // Libraries recognize a date by comparing its constructor with the global one.
        ...swapsIn(Date.prototype, 'constructor', watchedDate),
        ...swapsIn(globalThis, 'Date', watchedDate),
        // Error trackers note the time of each line that is logged.
        ...swapsIn(valueAt(globalThis, 'console'), 'debug error info log warn', ignoringUses),
      ];
    case 'globals':
      return [
        ...swapsFor('common'),
        ...noting(RARE),
        ...ofEach('Temporal', TEMPORAL_KINDS, 'toLocaleString'),
        ...ofEach('Intl', INTL_KINDS, INTL_METHODS),
      ];
    case 'all':
      return [
        ...swapsFor('globals'),
        ...noting({ crypto: 'randomBytes randomFillSync randomInt randomUUID' }, {
          crypto: moduleOfNode('node:crypto'),
        }),
      ];
  }
}

type Holder = Record<string, unknown>;
type Callable = (this: unknown, ...args: unknown[]) => unknown;
type Replace = (original: Callable, name: string) => unknown;

const isObject = (value: unknown): value is Holder =>
  (typeof value === 'object' && value !== null) || typeof value === 'function';

const isCallable = (value: unknown): value is Callable => typeof value === 'function';

const valueAt = (root: unknown, path: string): unknown => (path === '' ? root : path.split('.')
  .reduce((outer, name) => (isObject(outer) ? outer[name] : undefined), root));

/** Leaves out the functions that this runtime doesn't have, or that the app has frozen. */
function swapsIn(holder: unknown, names: string, replace: Replace): Swap[] {
  return names.split(' ').flatMap((name) => {
    // Shadowing an inherited function, and deleting it again, would be much slower.
    let owner = holder;
    while (isObject(owner) && !Object.hasOwn(owner, name)) owner = Object.getPrototypeOf(owner);
    if (!isObject(owner) || owner === Object.prototype) return [];
    const { writable, configurable, set } = Object.getOwnPropertyDescriptor(owner, name) ?? {};
    const isGetter = writable === undefined && set === undefined;
    const canChange = isGetter ? configurable : writable !== false;
    return canChange === true ? new Swap(owner, name, isGetter, replace) : [];
  });
}

/** One function or getter that is replaced while a mutation runs. */
class Swap {
  #original: unknown;
  #replacement: unknown;

  constructor(
    readonly owner: Holder, readonly name: string, readonly isGetter: boolean,
    readonly replace: Replace,
  ) {}

  start(): void {
    const { owner, name } = this;
    const original = this.isGetter
      ? Object.getOwnPropertyDescriptor(owner, name)?.get : owner[name];
    // Other code may have put another function there, such as a test's clock or a polyfill.
    if (original !== this.#original) {
      this.#original = original;
      this.#replacement = isCallable(original) ? this.replace(original, name) : undefined;
    }
    this.#put(this.#replacement);
  }

  stop(): void {
    this.#put(this.#original);
  }

  #put(value: unknown): void {
    if (!isCallable(value)) return;
    // An assignment takes less than half the time of `Reflect.set`.
    if (!this.isGetter) this.owner[this.name] = value;
    else Object.defineProperty(this.owner, this.name, { get: value });
  }
}

const notingCalls = (original: Callable, what: string): Callable => new Proxy(original, {
  apply(target, self: unknown, args: unknown[]): unknown {
    noteUse(what);
    return Reflect.apply(target, self, args);
  },
});

const ignoringUses = (original: Callable): Callable => function (...args) {
  return unwatched(() => Reflect.apply(original, this, args));
};

/**
 * Matches dates as text that mean the same moment in every time zone. That includes a day without a
 * time, because JavaScript reads it as UTC.
 */
const NAMES_ITS_ZONE = /^[-+]?\d+(-\d\d){0,2}$|(Z|GMT|UTC|[-+]\d\d:?\d\d)$/i;

const watchedDates = new WeakMap<Callable, Callable>();

/** `new Date(ms)` is left alone. A proxy would make that several times slower. */
function watchedDate(real: Callable): Callable {
  const known = watchedDates.get(real);
  if (known !== undefined) return known;
  // reason: the global `Date`, or what other code has put in its place.
  const RealDate = real as unknown as DateConstructor;
  const noteText = (text: unknown): void => {
    if (typeof text === 'string' && !NAMES_ITS_ZONE.test(text)) noteUse('a date without a time zone');
  };
  function WatchedDate(...args: unknown[]): unknown {
    if (new.target === undefined || args.length === 0) noteUse('new Date()');
    else if (args.length > 1) noteUse('the time zone, in new Date(year, …)');
    else noteText(args[0]);
    if (new.target === undefined) return RealDate();
    return Reflect.construct(RealDate, args, new.target === WatchedDate ? RealDate : new.target);
  }
  Object.defineProperty(WatchedDate, 'name', { value: RealDate.name });
  Object.setPrototypeOf(WatchedDate, RealDate);
  watchedDates.set(real, Object.assign(WatchedDate, {
    prototype: RealDate.prototype,
    now(): number {
      noteUse('Date.now');
      return RealDate.now();
    },
    parse(text: string): number {
      noteText(text);
      return RealDate.parse(text);
    },
  }));
  return WatchedDate;
}

/** Returns undefined outside Node. */
function moduleOfNode(name: string): unknown {
  const load = valueAt(globalThis, 'process.getBuiltinModule');
  return isCallable(load) ? load(name) : undefined;
}

/** A named import such as `randomUUID` keeps its function until Node is told of the change. */
function updateImportsOfNode(): void {
  const update = valueAt(moduleOfNode('node:module'), 'syncBuiltinESMExports');
  if (isCallable(update)) update();
}
