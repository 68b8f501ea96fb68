/** A replica reports once why it cannot sync: the server refuses it or cannot be reached. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { OxbowError } from '../protocol/index.js';
import { refusedRetryMs, unreachableMs } from '../protocol/data/limits.js';
import { reportStalls } from './stall-report.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { put, world } from './testing/world.js';

type Server = ReturnType<typeof world>['server'];

interface Scene {
  readonly dev?: boolean;
  readonly prepare: (server: Server) => void;
}

/** A replica with one update, and everything that it reports. */
function watched({ dev = false, prepare }: Scene) {
  const { clock, server, start, open } = world();
  prepare(server);
  const { host } = start();
  const reports: string[] = [];
  const onReport = ({ code, message }: OxbowError): number => reports.push(`${code}: ${message}`);
  reportStalls({ present: host, ask: (ask) => ask(host) }, clock, { onReport, dev, app });
  const space = open(host);
  space.mutate('put', put('x'), clock.now());
  clock.pass(1_000);
  return { clock, server, host, space, reports };
}

const refusing = (code: string) => (server: Server): void => {
  server.refuseHello = () => ({ code, message: 'As told.' });
};
const down = (server: Server): void => { server.isDown = true; };

afterEach(() => vi.unstubAllGlobals());

describe('a replica reports', () => {
  const codes = ['token-invalid', 'app-unknown', 'token-missing'];
  it.each(codes)('only once that the server refuses it: %s', (code) => {
    const { clock, host, reports } = watched({ prepare: refusing(code) });
    expect(reports).toEqual([`${code}: As told.`]);
    for (let hint = 0; hint < 3; hint++) {
      host.hurry();
      clock.pass(600_000);
    }
    expect(reports).toHaveLength(1);
  });

  it('a new reason when it changes', () => {
    const { clock, server, host, reports } = watched({ prepare: refusing('token-invalid') });
    refusing('app-newer')(server);
    host.hurry();
    clock.pass(1_000);
    expect(reports).toEqual(['token-invalid: As told.', 'app-newer: As told.']);
  });

  it('that the server does not accept its updates', () => {
    const prepare = (server: Server): void => { server.space('room').isReadOnly = true; };
    const { reports } = watched({ prepare });
    expect(reports).toEqual(['forbidden: You may only read.']);
  });

  it('only once for each space that the user was removed from it, whether the app opens the space or not', () => {
    const { clock, server, start, open } = world();
    const first = start(undefined, { offline: true });
    for (const name of ['room', 'hall']) open(first.host, name).mutate('put', put('x'), clock.now());
    clock.settle();
    server.refuseOpen = (space) => ({ code: 'forbidden', message: `No right to '${space}'.` });
    const { host } = start(first.storage.copy());
    const reports: string[] = [];
    reportStalls({ present: host, ask: (ask) => ask(host) }, clock, { onReport: ({ message }) => reports.push(message), dev: false, app });
    clock.pass(3 * refusedRetryMs);
    expect(reports.sort()).toEqual([`No right to 'hall'.`, `No right to 'room'.`]);
  });

  it('only once that the server cannot be reached, and only after a while', () => {
    const { clock, reports } = watched({ prepare: down });
    clock.pass(unreachableMs - 1_000);
    expect(reports).toEqual([]);
    clock.pass(600_000);
    expect(reports).toEqual(['not-connected: The server cannot be reached: refused']);
  });

  it('only once that the server has a newer version of the app, even if the server was upgraded later', () => {
    const { clock, server, host, reports } = watched({ prepare: (it) => { it.appVersion = app.version; } });
    expect(reports).toEqual([]);
    server.appVersion = app.version + 1;
    for (let round = 0; round < 3; round++) {
      host.goOffline();
      host.goOnline();
      clock.pass(60_000);
    }
    expect(reports).toEqual([expect.stringMatching(/^app-outdated: The server runs version 2 of the app, this is version 1/)]);
  });

  it('problems, but does not check for them at each mutation', () => {
    const { clock, host, space } = watched({ prepare: () => undefined });
    const facts = vi.spyOn(host, 'facts');
    for (let n = 0; n < 1_000; n++) {
      space.mutate('put', put(`x${n}`), clock.now());
      clock.settle();
    }
    clock.pass(1_000);
    expect(facts.mock.calls.length).toBeLessThan(50);
  });

  it('nothing while there is no problem, and nothing while it is offline on purpose', () => {
    const { clock, server, host, reports } = watched({ prepare: () => undefined });
    clock.pass(60_000);
    down(server);
    host.goOffline();
    clock.pass(600_000);
    expect(reports).toEqual([]);
  });

  it('a missing connection in a browser only in development, but every refusal', () => {
    vi.stubGlobal('navigator', { onLine: false });
    const reportsOf = (options: Scene): string[] => {
      const { clock, reports } = watched(options);
      clock.pass(60_000);
      return reports;
    };
    expect(reportsOf({ prepare: down })).toEqual([]);
    expect(reportsOf({ prepare: down, dev: true })).toHaveLength(1);
    expect(reportsOf({ prepare: refusing('token-invalid') })).toHaveLength(1);
  });
});
