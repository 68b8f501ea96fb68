/** Receives the emails of an app from create-oxbow. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { SMTPServer } from 'smtp-server';
import { expect, onTestFinished } from 'vitest';

const PATIENT = { timeout: 60_000, interval: 300 };

/** A mail server. `next` returns the oldest mail to an address that has not been read yet. */
export async function startMailbox() {
  const unread: { to: string | undefined; body: string }[] = [];
  const server = new SMTPServer({
    authOptional: true, disabledCommands: ['STARTTLS'], disableReverseLookup: true,
    onData(stream, { envelope }, done) {
      text(stream).then((quoted) => {
        unread.push({ to: envelope.rcptTo[0]?.address, body: quoted.replaceAll('=\r\n', '').replaceAll('=3D', '=') });
        done();
      }, done);
    },
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => new Promise<void>((done) => server.close(done)));
  async function next(address: string): Promise<string> {
    const find = () => unread.findIndex(({ to }) => to === address);
    await expect.poll(find, PATIENT).not.toBe(-1);
    return unread.splice(find(), 1)[0]?.body ?? '';
  }
  return {
    url: `smtp://127.0.0.1:${(server.server.address() as AddressInfo).port}`, next,
    nextLink: async (address: string) => /https?:\S+/.exec(await next(address))?.[0] ?? '',
  };
}
