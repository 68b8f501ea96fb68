import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Command, OptionValues } from 'commander';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { loadCommands } from './commands.js';
import { main, oxbowCommand } from './main.js';
import { startServer } from './testing/server-process.js';

const commands = await loadCommands();

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  process.exitCode = undefined;
});

type Variables = Readonly<Record<string, string>>;

const allOf = (command: Command): Command[] => [command, ...command.commands.flatMap(allOf)];

function set(variables: Variables): void {
  vi.unstubAllEnvs();
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
}

/** The flags that the command would run with. */
function flagsOf(line: string, variables: Variables): OptionValues {
  set(variables);
  const root = oxbowCommand(commands);
  let flags: OptionValues = {};
  for (const command of allOf(root)) command.exitOverride().action(() => void (flags = command.opts()));
  root.parse(line.split(' '), { from: 'user' });
  return flags;
}

async function complaintOf(line: string, variables: Variables): Promise<string> {
  set(variables);
  const write = vi.spyOn(console, 'error').mockReturnValue();
  write.mockClear();
  await main(['node', 'oxbow', ...line.split(' ')]);
  expect(process.exitCode).toBe(1);
  return write.mock.calls.map(([text]) => `${String(text)}\n`).join('');
}

const SERVE = 'serve --app a.js --data d';

test('each command can be loaded alone under its own name', async () => {
  for (const make of commands) expect(await loadCommands(make().name())).toEqual([make]);
});

test('every flag of every command has a variable, and the help names it', () => {
  for (const command of allOf(oxbowCommand(commands)).slice(1)) {
    for (const { envVar } of command.options) {
      expect(envVar).toMatch(/^OXBOW_[A-Z0-9_]+$/);
      expect(command.helpInformation()).toContain(envVar);
    }
  }
});

test('variables give required flags and replace defaults, and the command line wins', () => {
  const variables = { OXBOW_APP: 'b.js', OXBOW_DATA: 'e', OXBOW_PORT: '1', OXBOW_ORIGIN: 'x y' };
  expect(flagsOf('serve', variables)).toMatchObject({ app: 'b.js', data: 'e', port: '1' });
  expect(flagsOf(`${SERVE} --port 2 --origin z`, variables))
    .toMatchObject({ app: 'a.js', data: 'd', port: '2', origin: ['z'] });
});

test('the store in the variables of a node is not taken for the folder of a backup', () => {
  const variables = { OXBOW_FILES: 's3://bucket/prefix' };
  expect(flagsOf(SERVE, variables)).toMatchObject({ files: 's3://bucket/prefix' });
  for (const line of ['backup', 'restore --from a', 'space export a']) {
    expect(flagsOf(line, variables)).toMatchObject({ filesStore: 's3://bucket/prefix' });
    expect(flagsOf(line, variables)).not.toHaveProperty('files');
  }
});

test('a switch is on only if its variable says so', () => {
  const devAuthOf = (value: string): unknown => flagsOf(SERVE, { OXBOW_DEV_AUTH: value })['devAuth'];
  for (const value of ['1', 'true', 'TRUE\n', 'yes', 'on']) expect(devAuthOf(value)).toBe(true);
  for (const value of ['0', 'false', 'False', 'no', 'off', '']) expect(devAuthOf(value)).toBeUndefined();
  expect(() => devAuthOf('flase')).toThrow(/OXBOW_DEV_AUTH: it is a switch/);
});

test('values are trimmed, an empty value counts as none, and lists are split', () => {
  expect(flagsOf(SERVE, { OXBOW_HISTORY: '30d\r\n', OXBOW_HOST: '', OXBOW_LABEL: 'a=1, b=2\nc=3,' }))
    .toMatchObject({ history: '30d', host: '127.0.0.1', label: ['a=1', 'b=2', 'c=3'] });
  expect(flagsOf(SERVE, { OXBOW_CLUSTER: 'a=x:1,b=y:1' })['cluster']).toBe('a=x:1,b=y:1');
});

test('the variable that Kubernetes sets for a service named oxbow is not taken for a port', () => {
  expect(flagsOf(SERVE, { OXBOW_PORT: 'tcp://10.0.0.11:8787' })['port']).toBe('8787');
});

test('a typed flag overrules the variables of its alternatives', () => {
  const variables = { OXBOW_DATA: 'd', OXBOW_ADMIN_TOKEN_FILE: 't', OXBOW_DEV_AUTH: '1' };
  expect(flagsOf('backup --url u --cluster-secret-file s', variables))
    .toEqual({ url: 'u', clusterSecretFile: 's' });
  const flags = flagsOf('serve --app a --jwks k --cluster-secret-file s', variables);
  expect(flags).toMatchObject({ data: 'd', adminTokenFile: 't' });
  expect(flags).not.toHaveProperty('devAuth');
});

test('--data on the command line overrules all variables of a database, and --engine keeps them', () => {
  const variables = { OXBOW_ENGINE: 'e', OXBOW_ENGINE_PASSWORD_FILE: 'p', OXBOW_ENGINE_SCHEMA: 's' };
  expect(Object.keys(flagsOf(SERVE, variables)).filter((key) => key.startsWith('engine'))).toEqual([]);
  expect(flagsOf('serve --app a --engine f', variables)).toMatchObject({ engine: 'f', enginePasswordFile: 'p' });
});

test('an error about OXBOW_ENGINE does not show its password', async () => {
  for (const url of ['postgres://ann:hunter2@127.0.0.1:1/d?sslmode=wrong', 'mysql://ann:hunter2@127.0.0.1:1']) {
    const complaint = await complaintOf('engine new-history --yes', { OXBOW_ENGINE: url });
    expect(complaint).toContain('from OXBOW_ENGINE');
    expect(complaint).not.toContain('hunter2');
  }
});

test('only a variable that names the command confirms an erasure', () => {
  const variables = { OXBOW_YES: '1', OXBOW_SPACE_FORGET_HISTORY_YES: '1' };
  expect(flagsOf('space delete s', variables)).toEqual({});
  expect(flagsOf('space forget-history s', variables)).toEqual({ yes: true });
});

test('an error names the variable that caused it', async () => {
  const others = { OXBOW_JWKS: 'keys.json', OXBOW_HOST: '127.0.0.1' };
  for (const [variable, flag] of [['PORT', 'port'], ['HISTORY', 'history']]) {
    expect(await complaintOf(SERVE, { ...others, [`OXBOW_${variable}`]: 'wrong' }))
      .toContain(`\n  environment: --${flag} from OXBOW_${variable}\n`);
  }
  expect(await complaintOf(SERVE, { OXBOW_LOG_LEVEL: 'loud' })).toContain('OXBOW_LOG_LEVEL: give one of debug,');
  expect(await complaintOf(`${SERVE} --jwks keys.json --port wrong`, {})).not.toContain('environment');
});

test('a value in quotes is refused, and is not printed', async () => {
  const complaint = await complaintOf('cluster status', { OXBOW_URL: '"http://ann:hunter2@127.0.0.1:1"' });
  expect(complaint).toContain('OXBOW_URL: its value is in quotes');
  expect(complaint).not.toContain('hunter2');
});

test('a real server takes its flags from variables', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-variables-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const server = await startServer(folder, [], { env: { OXBOW_DEV_AUTH: 'true' } });
  expect(await server.end('SIGTERM')).toBe(0);
});
