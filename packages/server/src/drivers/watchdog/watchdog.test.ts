/** The watchdog uses a signal of its process, so each test has a process of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import WebSocket from 'ws';
import { isAtLength } from '../../../../../test/chance.js';

const scratch = join(import.meta.dirname, '../../../../../.tmp');
let folder = '';
beforeAll(async () => {
  mkdirSync(scratch, { recursive: true });
  folder = mkdtempSync(join(scratch, 'watchdog-'));
  await build({
    stdin: { contents: "export * from './watched-calls.ts'; export * from './watchdog.ts'; export * from '../process/pulse-counter.ts';", resolveDir: import.meta.dirname },
    outfile: join(folder, 'watchdog.mjs'), bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
});
afterAll(() => rmSync(folder, { recursive: true }));

function start(before: string, after: string, data = mkdtempSync(join(folder, 'data-'))) {
  const child = spawn(process.execPath, ['--input-type=module', '-e', `
    import { watchAppCalls, pulseCounter, watchdog } from ${JSON.stringify(join(folder, 'watchdog.mjs'))};
    let logger = { log: (level, event) => { if (event !== 'app-code-slow') console.log(event); } };
    let isAlone = false;
    ${before}
    const asApp = await watchAppCalls({ data: ${JSON.stringify(data)}, name: 'a', isAlone }, logger);
    const run = (code, limitMs = 100) => {
      const ran = asApp({ what: 'mutation', space: 'home', user: 'a\\nb' }, limitMs, code);
      console.log(ran.why ?? ran.result);
    };
    const interrupt = () => process.kill(process.pid, 'SIGINT');
    const usedMs = ({ user, system } = process.cpuUsage()) => (user + system) / 1000;
    const work = (ms) => { for (const end = usedMs() + ms; usedMs() < end;); };
    ${after}`]);
  let out = '';
  child.stdout.on('data', (chunk: Buffer) => { out += chunk.toString(); });
  const ended = Promise.all([text(child.stderr), once(child, 'close')])
    .then(([err, [code, signal]]) => ({ lines: out.trim().split('\n'), err, end: (signal ?? code) as unknown }));
  return { child, ended, data };
}

describe.each([['its signal', ''], ['timers, beside a listener for SIGINT', "process.on('SIGINT', () => {});"]])('with %s', (_, before) => {
  test('endless code is stopped, other code returns or throws, and no note is left', async () => {
    const { ended, data } = start(before, `
      run(() => { for (;;); });
      run(() => /^(a+)+$/.test('a'.repeat(60) + '!'));
      run(() => 'done');
      try { run(() => { throw new Error('own'); }); } catch ({ message }) { console.log(message); }`);
    expect(await ended).toEqual({ lines: ['time', 'time', 'done', 'own'], err: '', end: 0 });
    expect(readdirSync(data)).toEqual([]);
  });

  test('an optimized loop that makes arrays of a fixed length is stopped', async () => {
    const code = 'run(() => { for (const kept = []; ;) kept[0] = new Array(100).fill(1); }, 500);';
    const { ended } = start(before, code);
    expect(await ended).toEqual({ lines: ['time'], err: '', end: 0 });
  });

  test('code is not stopped for the time in which its process was frozen', async () => {
    const { child, ended } = start(before, `
      let isFirst = true;
      run(() => {
        if (isFirst) { isFirst = false; console.error('frozen'); process.kill(process.pid, 'SIGSTOP'); }
        work(100);
        return 'done';
      }, 600);`);
    await once(child.stderr, 'readable');
    const waking = setInterval(() => child.kill('SIGCONT'), 1_500);
    expect(await ended.finally(() => clearInterval(waking))).toMatchObject({ lines: ['done'], end: 0 });
  });

  test('code that stands at a breakpoint is not stopped, whatever the developer runs there', async () => {
    const { child, ended } = start(`${before} const inspector = await import('node:inspector'); inspector.open(0, '127.0.0.1');`, `
      console.log(inspector.url());
      await new Promise((go) => process.stdin.once('data', go));
      globalThis.work = work;
      run(() => { debugger; return 'done'; }, 300);
      inspector.close();
      process.exit();`);
    const url = await new Promise<string>((found) => child.stdout.once('data', (line) => found(String(line).trim())));
    const tools = new WebSocket(url);
    const ask = (method: string, params = {}): void => tools.send(JSON.stringify({ id: 1, method, params }));
    await once(tools, 'open');
    ask('Debugger.enable');
    await once(tools, 'message');
    tools.on('message', (text: Buffer) => {
      if (!text.includes('"Debugger.paused"')) return;
      setTimeout(() => {
        ask('Runtime.evaluate', { expression: 'work(500)' });
        ask('Debugger.resume');
      }, 1_500);
    });
    child.stdin.write('go');
    const { lines, end } = await ended;
    expect([lines.at(-1), end]).toEqual(['done', 0]);
  });

  test.runIf(process.platform === 'linux')('code is not stopped for the processor time of other threads', async () => {
    // The main thread waits for most of the time, as it does if it shares a core with the others.
    const { ended } = start(`${before} const { Worker } = await import('node:worker_threads');`, `
      const other = new Worker('for (;;);', { eval: true, execArgv: [] });
      await new Promise((online) => other.once('online', online));
      const nap = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
      run(() => { for (let naps = 0; naps < 50; naps++) nap(); return 'done'; }, 600);
      process.exit();`);
    expect(await ended).toMatchObject({ lines: ['done'], end: 0 });
  });

  test('without /proc, as on macOS, busy threads do not get honest code stopped, and endless code still is', async () => {
    const { ended, data } = start(`${before}
      const { Worker } = await import('node:worker_threads');
      const { default: fs } = await import('node:fs'), { openSync } = fs;
      fs.openSync = (path, ...rest) => openSync(path === '/proc/thread-self/stat' ? '' : path, ...rest);
      (await import('node:module')).syncBuiltinESMExports();`, `
      run(() => { for (;;); });
      const other = new Worker('for (;;);', { eval: true, execArgv: [] });
      await new Promise((online) => other.once('online', online));
      let runs = 0;
      // The first run waits for a processor until it is stopped.
      run(() => { if (runs++ === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0); return 'done'; }, 200);
      process.exit();`);
    expect(await ended).toMatchObject({ lines: ['time', 'done'], end: 0 });
    expect(readdirSync(data)).toEqual([]);
  });

  // It burns seconds.
  if (before !== '' && !isAtLength) return;

  test('a call that cannot be stopped ends the process, and the next process refuses it', async () => {
    const code = 'run(() => Array.prototype.includes.call({ length: 2 ** 53 - 1 }, 1));';
    const first = start(before, code);
    const { err, end } = await first.ended;
    expect([end, JSON.parse(err)]).toMatchObject(['SIGKILL', { event: 'app-code-ends-process', space: 'home', user: 'a\nb' }]);
    expect(await start(before, code, first.data).ended).toMatchObject({ lines: ['ended'], end: 0 });
  });
});

test.runIf(process.platform === 'linux')('code that sleeps is stopped, although it takes no processor time', async () => {
  // It would take the watchdog's own looks minutes to use up this limit.
  const { ended } = start('', 'run(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20_000), 400);');
  expect(await ended).toMatchObject({ lines: ['time'], end: 0 });
});

test('code that only takes memory is stopped long before its time is over', async () => {
  const { ended } = start('', 'run(() => { for (const kept = []; ;) kept.push(Buffer.alloc(1e6, 1)); }, 60_000);');
  expect(await ended).toMatchObject({ lines: ['memory'], end: 0 });
});

test('code is not rejected for memory that the process takes only once', async () => {
  const { ended, data } = start('', `
    let taken;
    run(() => { if (taken === undefined) for (taken = []; ;) taken.push(Buffer.alloc(1e6, 1)); return 'done'; }, 60_000);`);
  expect(await ended).toMatchObject({ lines: ['done'], end: 0 });
  expect(readdirSync(data)).toEqual([]);
});

test('endless code is still stopped while a debugger could attach', async () => {
  const { ended } = start("(await import('node:inspector')).open(0, '127.0.0.1');", 'run(() => { for (;;); });');
  expect(await ended).toMatchObject({ lines: ['time'], end: 0 });
});

describe('a call that has ended the process', () => {
  const HOUR_MS = 3_600_000;
  function noted(agoMs: number): string {
    const data = mkdtempSync(join(folder, 'data-'));
    writeFileSync(join(data, 'stopped-calls.txt'), `${Date.now() - agoMs} ${JSON.stringify('mutation\nhome\n\n\na\nb')}\n`);
    return data;
  }

  test('is refused for an hour, and then runs again in the same process', async () => {
    const { ended } = start('', `
      run(() => 'done');
      const later = Date.now() + ${HOUR_MS};
      Date.now = () => later;
      run(() => 'done');`, noted(60_000));
    expect(await ended).toMatchObject({ lines: ['ended', 'done'], end: 0 });
  });

  test('runs again in a process that starts more than an hour later', async () => {
    expect(await start('', "run(() => 'done');", noted(HOUR_MS + 60_000)).ended).toMatchObject({ lines: ['done'], end: 0 });
  });
});

describe('a long turn', () => {
  /** `pulses` returns how many there have been since its last call. */
  const COUNT_PULSES = `
    const pulses = () => Atomics.exchange(pulseCounter, 0, 0);
    const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);`;

  test('in a call has pulses, and is logged with the call', async () => {
    // Pulses are at least 80 ms apart, so the watchdog has seen more than a second of this call.
    const { ended } = start(`${COUNT_PULSES} logger = { log: (level, event, { space }) => (console.log(event, space), process.exit()) };`, `
      run(() => { pulses(); for (let count = 0; count < 16; count += pulses()) block(50); return 'done'; }, 5_000);
      // The watchdog does not keep the process alive until it has reported the call.
      setInterval(() => {}, 1_000);`);
    expect(await ended).toMatchObject({ lines: ['done', 'app-code-slow home'], end: 0 });
  });

  test('has no more pulses once the server itself is blocked, as by a broken disk', async () => {
    // Any work in between could bring the pulses back. If they went on, there would be over 20.
    const { ended } = start(COUNT_PULSES, 'pulses(); block(2_000); console.log(pulses()); process.exit();');
    const { lines, end } = await ended;
    expect([lines, end]).toEqual([[expect.stringMatching(/^\d$/)], 0]);
  });

  // It burns seconds.
  if (!isAtLength) return;

  test('that does not end loses its pulses, and is logged with the last call', async () => {
    const { ended } = start(COUNT_PULSES, `
      run(() => 'done');
      work(7_000);
      console.log(pulses() > 0);
      work(500);
      console.log(pulses());
      process.exit();`);
    const { lines, err } = await ended;
    expect([lines, JSON.parse(err)]).toMatchObject([['done', 'true', '0'], { event: 'event-loop-stalled', space: 'home', user: 'a\nb' }]);
  });
});

describe('the thread of a single server', () => {
  const ALONE = 'isAlone = true;';
  const REST = 'await new Promise((resolve) => setTimeout(resolve, 150));';

  test('is woken from its rest by a call, and stops it', async () => {
    const { ended } = start(ALONE, `
      const notify = Atomics.notify;
      let woken = 0;
      Atomics.notify = (...given) => (woken += notify(...given));
      for (let calls = 0; woken === 0 && calls < 50; calls++) {
        ${REST}
        asApp({ what: 'mutation', space: 'home' }, 100, () => 0);
      }
      console.log(woken);
      ${REST}
      run(() => { for (;;); });
      run(() => 'done');`);
    expect(await ended).toEqual({ lines: ['1', 'time', 'done'], err: '', end: 0 });
  });

  if (!isAtLength) return;

  test('logs a turn that does not end', async () => {
    const { ended } = start(ALONE, `run(() => 'done'); ${REST} work(7_000); process.exit();`);
    expect(JSON.parse((await ended).err)).toMatchObject({ event: 'event-loop-stalled', space: 'home' });
  });
});

test('a call that ends just as it is stopped leaves no signal behind', async () => {
  const { ended } = start('', 'for (let ms = 35; ms < 85; ms += 2) run(() => (work(ms), "done"), 1); setTimeout(() => {}, 100);');
  const { lines, end } = await ended;
  expect([end, lines.length, lines.filter((line) => line !== 'done' && line !== 'time')]).toEqual([0, 25, []]);
});

describe('a real SIGINT', () => {
  const STAY = 'setInterval(() => {}, 1_000);';
  const HEARD = "() => { console.log('heard'); run(() => { for (;;); }); process.exit(7); }";

  test.each([['between calls', 'interrupt();'], ['during a call', 'let count = 0; run(() => { if (count++ === 0) interrupt(); work(50); }, 5_000);']])(
    '%s ends a program without a listener, and reaches `onSigint`', async (_, code) => {
      expect(await start('', code + STAY).ended).toMatchObject({ end: 'SIGINT' });
      const { lines, end } = await start(`watchdog.onSigint(${HEARD});`, code + STAY).ended;
      expect([lines.slice(-2), end]).toEqual([['heard', 'time'], 7]);
    });

  test('reaches a listener that is added later', async () => {
    const { ended } = start('', `process.on('SIGINT', ${HEARD}); run(() => { for (;;); }); interrupt(); ${STAY}`);
    expect(await ended).toMatchObject({ lines: ['time', 'heard', 'time'], end: 7 });
  });
});
