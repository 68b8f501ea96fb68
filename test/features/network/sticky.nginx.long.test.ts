/** Three nodes behind one address, with the sticky routing that docs/operate/networks.md prints. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { describe, expect, onTestFinished, test } from 'vitest';
import { programPath } from '../../../packages/server/src/engine/postgres/testing/private-folder.js';
import { isLeftOut } from '../../../scripts/programs.mjs';
import { freePort } from '../../shared/bench/free-ports.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { app } from '../spaces/cards-app.js';
import { PATIENT } from '../../shared/stage/stage.js';
import { WebProxy } from '../../shared/stage/web-proxy.js';

const DEVICES = 8;

function printed(page: string, language: string): string {
  const text = readFileSync(new URL(`../../../docs/${page}`, import.meta.url), 'utf8');
  return new RegExp(`\`\`\`${language}\\n(.*?)\`\`\``, 's').exec(text)?.[1] ?? expect.unreachable();
}

const withNodes = (config: string, nodes: Nodes): string =>
  config.replaceAll(/10\.0\.0\.(\d):8787/g, (_all, number: string) => new URL(nodes.url(Number(number) - 1)).host);

/** Each writes its configuration into the folder, and returns its arguments. */
const BALANCERS = {
  nginx(folder: string, port: number, nodes: Nodes): string[] {
    const site = printed('operate/server.md', 'nginx').replace(/listen .*/, `listen 127.0.0.1:${port};`)
      .replaceAll(/ssl_certificate.*/g, '').replaceAll('127.0.0.1:8787', 'oxbow');
    writeFileSync(join(folder, 'nginx.conf'), `
      daemon off; master_process off; pid nginx.pid; error_log error.log;
      events {}
      http {
        access_log off;
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((name) => `${name}_temp_path ${name};`).join(' ')}
        ${withNodes(printed('operate/networks.md', 'nginx'), nodes)}
        ${site}
      }`);
    return ['-p', folder, '-c', 'nginx.conf', '-e', 'stderr'];
  },
  caddy(folder: string, port: number, nodes: Nodes): string[] {
    const settings = ['admin off', 'auto_https off', 'skip_install_trust', 'default_bind 127.0.0.1'];
    const site = withNodes(printed('operate/networks.md', 'caddyfile'), nodes).replace('sync.example', `http://127.0.0.1:${port}`);
    writeFileSync(join(folder, 'Caddyfile'), `{\n${settings.join('\n')}\n}\n${site}`);
    return ['run', '--config', 'Caddyfile'];
  },
};

describe.each([['without', []], ['with', ['--partitions']]])('a cluster %s partitions', (_kind, flags) => {
  for (const [program, configure] of Object.entries(BALANCERS)) {
    test.skipIf(isLeftOut(program))(`serves devices with and without WebSockets behind ${program}`, async () => {
      const folder = mkdtempSync(join(tmpdir(), 'oxbow-sticky-'));
      onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
      await bundledApp(folder, 'cards-server');
      const port = await freePort();
      // Followers send devices to `--client-url`, so it must lead through this network too.
      const network = await WebProxy.to(port);
      onTestFinished(() => network.close());
      const { url } = network;
      const nodes = await Nodes.start({ folder, app: join(folder, 'cards-server.mjs'), flags: [...flags, '--client-url', url] });
      onTestFinished(() => nodes.stop());
      const balancer = spawn(programPath(program), configure(folder, port, nodes), {
        cwd: folder, stdio: ['ignore', 'ignore', 'inherit'], env: { HOME: folder },
      });
      const exited = once(balancer, 'exit');
      onTestFinished(async () => {
        balancer.kill();
        await exited;
      });
      await expect.poll(async () => (await fetch(`http://127.0.0.1:${port}/sync`)).status, PATIENT).toBe(426);

      const write = async (id: string): Promise<string | undefined> => {
        const replica = await openReplica({ app, storage: memory(), onReport: () => undefined, sync: [server(url, { token: 'dev:ann' })] });
        onTestFinished(() => replica.close({ discard: true }));
        await (await replica.open('team')).mutate.put({ id, title: id }).until('decided');
        return replica.health.links[0]?.via;
      };
      const ids = Array.from({ length: DEVICES }, (_, at) => `${at}`);
      network.sockets = 'passed';
      expect(await Promise.all(ids.map((id) => write(`home ${id}`)))).toEqual(ids.map(() => 'websocket'));
      network.sockets = 'removed';
      expect(await Promise.all(ids.map((id) => write(`school ${id}`)))).toEqual(ids.map(() => 'http'));
      expect(nodes.logs.join()).not.toContain('sticky-routing-missing');
    }, 400_000);
  }
});
