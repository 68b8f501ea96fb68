/**
 * A real Squid that inspects HTTPS, as in a school, and so removes the upgrade to WebSocket unless
 * it is told otherwise. It knows one site, `app.example`, which is on this machine.
 */
import { once } from 'node:events';
import { connect, type AddressInfo } from 'node:net';
import { createServer } from 'node:tls';
import { chromium, type Browser } from 'playwright-core';
import { onTestFinished } from 'vitest';
import { TestAuthority } from '../../../packages/server/src/drivers/testing/test-certificates.js';
import { PrivateFolder } from '../../../packages/server/src/engine/postgres/testing/private-folder.js';
import { freePort } from '../bench/free-ports.js';
import { FLAGS } from '../../product/e2e/browser.js';

const SITE = 'app.example';

export async function startSquid() {
  const folder = new PrivateFolder();
  onTestFinished(() => folder.remove());
  const port = await freePort();
  const authority = new TestAuthority();
  const own = authority.issue(SITE);
  const settings = `
    http_port 127.0.0.1:${port} ssl-bump generate-host-certificates=off tls-cert=${folder.write('own.pem', own.cert + own.key)}
    ssl_bump bump all
    tls_outgoing_options cafile=${folder.write('ca.pem', authority.ca)}
    acl site dstdomain -n ${SITE}
    http_access allow site
    http_access deny all
    hosts_file ${folder.write('hosts', `127.0.0.1 ${SITE}\n`)}
    dns_nameservers 127.0.0.1
    udp_incoming_address 127.0.0.1
    tcp_outgoing_address 127.0.0.1
    visible_hostname localhost
    pinger_enable off
    icp_port 0
    htcp_port 0
    snmp_port 0
    netdb_filename none
    digest_generation off
    access_log none
    cache_log /dev/null
    pid_filename none
    coredump_dir none
    shutdown_lifetime 0 seconds
  `;
  const file = folder.write('squid.conf', settings);
  const squid = folder.start('squid', ['-N', '-d', '1', '-n', `oxbow${port}`, '-f', file], 'TERM');
  onTestFinished(() => squid.end('SIGTERM'));
  await squid.until(async () => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    socket.destroy();
  });
  return {
    /** Puts HTTPS in front of a port of this machine, and returns the origin. */
    async publish(to: () => number): Promise<string> {
      const front = createServer(authority.issue(SITE), (near) => {
        const far = connect(to(), '127.0.0.1');
        near.on('error', () => far.destroy()).pipe(far).on('error', () => near.destroy()).pipe(near);
      });
      await once(front.listen(0, '127.0.0.1'), 'listening');
      onTestFinished(() => void front.close());
      return `https://${SITE}:${(front.address() as AddressInfo).port}`;
    },
    /** A school's computers trust the proxy's certificates. */
    async browser(executablePath: string): Promise<Browser> {
      const args = [...FLAGS, `--proxy-server=127.0.0.1:${port}`, '--ignore-certificate-errors'];
      const browser = await chromium.launch({ executablePath, args });
      onTestFinished(() => browser.close());
      return browser;
    },
    allowWebSockets(): void {
      folder.write('squid.conf', `${settings}\nhttp_upgrade_request_protocols websocket allow all\n`);
      process.kill(squid.pid ?? NaN, 'SIGHUP');
    },
  };
}
