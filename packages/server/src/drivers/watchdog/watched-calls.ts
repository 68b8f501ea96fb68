/**
 * Runs the app's code for one server, under the watchdog. One long function of V8 cannot be
 * stopped, such as `fill` on a huge array. The process then ends, and a file names the call. The
 * next process refuses that call, or else the device would end it with the same update.
 */
import { hash } from 'node:crypto';
import { lstatSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removePath } from '@oxbow/sdk/internal/disk';
import type { AppCall, AsApp } from '../../space/running/app-code.js';
import { asApp } from '../process/app-work.js';
import { systemClock } from '../process/host-clock.js';
import type { Logger } from '../process/log.js';
import { keepLoopsStoppable } from './stoppable-loops.js';
import { watchdog } from './watchdog.js';

/** For so long a call is refused. After that, the app may have been corrected. */
const REFUSED_MS = 3_600_000;
const UNWATCHED = "The app's code is stopped by timers, but nothing watches its memory.";
const UNNOTED = "If the app's code ends the process, the next one will not know which update it was. " +
  'Give the server a folder for temporary files that it can write (TMPDIR).';
const SLOW = "The app's code has kept this server from answering anybody for this long. If `processorMs` is much " +
  'lower than `ms`, the code has blocked, or the server has too small a share of the processor.';

export interface WatchPlace {
  /** Undefined: the node has no folder of its own. */
  readonly data: string | undefined;
  /** Tells apart the servers of one machine, and stays the same after a restart. */
  readonly name: string;
  /** True if the server has no links to other nodes. */
  readonly isAlone?: boolean;
  /** Aborted when the server closes. */
  readonly closing?: AbortSignal;
}

export async function watchAppCalls(place: WatchPlace, logger: Logger): Promise<AsApp> {
  await watchdog.start().catch((error: unknown) => {
    logger.log('warn', 'watchdog-failed', { error, message: UNWATCHED });
  });
  keepLoopsStoppable();
  let file = '';
  let refused = new Map<string, number>();
  const tried = (step: () => void): void => {
    try {
      step();
    } catch (error) {
      logger.log('warn', 'watchdog-failed', { error, message: UNNOTED });
    }
  };
  tried(() => {
    file = fileOf(place);
    refused = readCalls(file);
  });
  const unwatch = watchdog.watchTurns((slow) => {
    if (slow.file === file) logger.log('warn', 'app-code-slow', { ...slow.fields, message: SLOW });
  }, place.isAlone);
  if (place.closing?.aborted === true) unwatch();
  else place.closing?.addEventListener('abort', unwatch);

  const watched: AsApp = (call, limitMs, run) => {
    const ran = asApp(() => watchdog.run(file, call, limitMs, run));
    // The process has survived this call.
    if (ran.isNoted === true && file !== '') tried(() => writeCalls(file, refused));
    return ran;
  };
  return (call, limitMs, run) => {
    const atMs = refused.size === 0 ? undefined : refused.get(JSON.stringify(textOf(call)));
    if (atMs !== undefined && isRecent(atMs)) return { kind: 'stopped', why: 'ended' };
    const ran = watched(call, limitMs, run);
    // Memory is measured for the whole process, so another thread may have taken it.
    return ran.kind === 'stopped' && ran.why === 'memory' ? watched(call, limitMs, run) : ran;
  };
}

/** As the watchdog's thread notes it. */
const textOf = ({ what, space, id, name = '', user }: AppCall): string =>
  `${what}\n${space}\n${id ? `${id.replica}/${id.seq}` : ''}\n${name}\n${user ?? ''}`;

function fileOf({ data, name }: WatchPlace): string {
  if (data !== undefined) return join(data, 'stopped-calls.txt');
  const uid = process.getuid?.();
  const folder = join(tmpdir(), `oxbow-${uid ?? 'calls'}`);
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const found = lstatSync(folder);
  if (!found.isDirectory() || (uid !== undefined && found.uid !== uid)) {
    throw new Error(`Another user owns '${folder}'.`);
  }
  return join(folder, `stopped-calls-${hash('sha256', name).slice(0, 16)}.txt`);
}

const isRecent = (atMs: number): boolean => Math.abs(systemClock.now() - atMs) < REFUSED_MS;

/** Each line has a time in milliseconds, a blank, and the text of a call as JSON. */
function readCalls(file: string): Map<string, number> {
  if (lstatSync(file, { throwIfNoEntry: false }) === undefined) return new Map();
  const lines = [...readFileSync(file, 'utf8').matchAll(/^(\d+) ([^\n]+)/gmu)];
  const calls = lines.map(([, atMs, text = '']) => [text, Number(atMs)] as const);
  return new Map(calls.filter(([, atMs]) => isRecent(atMs)));
}

function writeCalls(file: string, calls: ReadonlyMap<string, number>): void {
  if (calls.size === 0) removePath(file);
  else writeFileSync(file, [...calls].map(([text, atMs]) => `${atMs} ${text}\n`).join(''));
}
