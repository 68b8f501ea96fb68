/** Planted bugs in the cluster's time, which put the timestamps of commits into the wrong order. */
import type { Patch, PlantedBug } from './planted-bug.js';

const time = 'packages/server/src/time';

const bugs: readonly (Patch & Pick<PlantedBug, 'name' | 'what' | 'breaks'>)[] = [
  {
    name: 'told-without-commit-wait',
    what: 'a leader tells clients of a commit as soon as it is chosen',
    breaks: 'timestamps follow real time',
    file: `${time}/timestamps.ts`,
    find: '      if (interval.earliest > timestampUs) return 0;',
    put: '      return 0;',
  },
  {
    name: 'timestamp-from-earliest',
    what: 'a leader takes the earliest possible time as the timestamp of a commit',
    breaks: 'timestamps follow real time',
    file: `${time}/timestamps.ts`,
    find: 'const presentUs = interval?.latest ??',
    put: 'const presentUs = interval?.earliest ??',
  },
  {
    name: 'inherited-without-commit-wait',
    what: 'a new leader tells clients of inherited commits without waiting',
    breaks: 'timestamps follow real time',
    file: `${time}/timestamps.ts`,
    find: '    this.#lastUs = lastUs;\n',
    put: `    this.#lastUs = lastUs;
    const wait = this.waitUs.bind(this);
    this.waitUs = (timestampUs, at) => (timestampUs <= lastUs ? 0 : wait(timestampUs, at));
`,
  },
  {
    name: 'last-timestamp-forgotten',
    what: 'a new leader does not look at the last timestamp in the log',
    breaks: 'the timestamps in the log of one group do not rise',
    file: `${time}/timestamps.ts`,
    find: '    this.#lastUs = lastUs;\n',
    put: '    this.#lastUs = 0;\n',
  },
  {
    name: 'unbound-and-silent',
    what: 'a leader does not say that it goes on without clocks',
    breaks: 'timestamps follow real time',
    file: `${time}/timestamps.ts`,
    find: '    return interval === undefined ? !this.#time.isPatient(now) : this.#isFarAhead(interval);',
    put: '    return false;',
  },
  {
    name: 'interval-from-one-clock',
    what: 'the clock of one timekeeper is enough for an interval',
    breaks: 'timestamps follow real time',
    file: `${time}/interval.ts`,
    find: 'const majority = Math.floor(clocks.length / 2) + 1;',
    put: 'const majority = 1;',
  },
  {
    name: 'half-of-the-trip',
    what: 'a node assumes that question and answer take the same time',
    breaks: 'timestamps follow real time',
    file: `${time}/clock-samples.ts`,
    find: 'const sample = { askedAt, heardAt: now, bounds: { low: clockUs, high } };',
    put: `const middle = (clockUs + high) / 2;
    const sample = { askedAt, heardAt: now, bounds: { low: middle, high: middle + 1 } };`,
  },
  {
    name: 'clocks-of-equal-speed',
    what: 'a sample does not get wider with age',
    breaks: 'timestamps follow real time',
    file: `${time}/clock-samples.ts`,
    find: '    return Math.ceil(us * (1 + this.#limits.driftPpm / 1_000_000));',
    put: '    return Math.ceil(us);',
  },
  {
    name: 'samples-without-end',
    what: 'a sample counts for ever',
    breaks: 'timestamps follow real time',
    file: `${time}/clock-samples.ts`,
    find: '      if (now - askedAt > this.#limits.sampleLifeUs) continue;\n',
    put: '',
  },
  {
    name: 'no-silence-after-a-start',
    what: 'a timekeeper answers right after a restart',
    breaks: 'timestamps follow real time',
    file: `${time}/own-clock.ts`,
    find: '    this.#silence = { endsAt: now + this.#limits.silenceUs, isSet: false };',
    put: '    this.#silence = undefined;',
  },
  {
    name: 'silent-clock-used-at-home',
    what: 'a timekeeper uses its own clock while the clock is silent for others',
    breaks: 'timestamps follow real time',
    file: `${time}/machine.ts`,
    find: '    const clockUs = this.#clock?.read(now);\n    if (clockUs === undefined) return undefined;\n    const isSure =',
    put: '    const clockUs = this.#clock?.read(now) ?? this.#wallUs(now);\n    const isSure = this.#clock?.read(now) === undefined ||',
  },
  {
    name: 'ceiling-forgotten',
    what: 'a timekeeper that restarts forgets how far its clock had come',
    breaks: 'timestamps follow real time',
    file: `${time}/own-clock.ts`,
    find: '    this.#ceiling = ceiling;',
    put: '    this.#ceiling = { us: undefined };',
  },
  {
    name: 'clock-jumps-to-a-higher-one',
    what: 'a timekeeper moves its clock forward when it hears of a higher one',
    breaks: 'one wrong clock has set the time ahead',
    file: `${time}/machine.ts`,
    find: '    if (samples === undefined) return;\n',
    put: '    if (samples === undefined) return;\n    this.#clock?.jumpTo(answer.clockUs ?? answer.guessUs ?? 0, now);\n',
  },
  {
    name: 'clock-begins-at-the-highest-guess',
    what: 'after a restart of all nodes, the timekeepers begin at the latest date that one of them has',
    breaks: 'one wrong clock has set the time ahead',
    file: `${time}/own-clock.ts`,
    find: '    const reachedUs = said[majority - 1];',
    put: '    const [reachedUs] = said;',
  },
  {
    name: 'jump-believed-at-once',
    what: 'a node believes a wall clock that has just jumped',
    breaks: 'one wrong clock has set the time ahead',
    file: `${time}/steady-date.ts`,
    find: 'now - this.#jump.at < jumpDoubtedUs ?',
    put: 'now - this.#jump.at < 0 * jumpDoubtedUs ?',
  },
  {
    name: 'answer-from-before-a-sleep',
    what: 'a node that slept accepts an answer to a question from before its sleep',
    breaks: 'timestamps follow real time',
    file: `${time}/machine.ts`,
    find: '    this.#questions.clear();\n',
    put: '',
  },
  {
    name: 'samples-kept-over-a-sleep',
    what: 'a node calculates with old samples after a sleep',
    breaks: 'timestamps follow real time',
    file: `${time}/machine.ts`,
    find: '    for (const id of this.#samples.keys()) this.#samples.set(id, new ClockSamples(this.#limits));\n',
    put: '',
  },
];

export const TIME_BUGS: readonly PlantedBug[] = [
  ...bugs.map((bug) => ({ ...bug, home: 'time' as const })),
  {
    name: 'timestamps-forgotten-after-a-restart',
    home: { servers: 3, partitions: 2, browsers: 0, clocks: 1 },
    what: 'a server that restarts does not look for the last timestamp in its state',
    breaks: 'timestamps rise in the log of a group',
    file: 'packages/server/src/time/timed-log.ts',
    find: '    this.noteTimestamp(timestampUs || (base === undefined ? 0 : timestampIn(base)));',
    put: '',
  },
];
