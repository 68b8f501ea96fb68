// The threads of node-datachannel never end, so this file has a process of its own.
import { createHash, createHmac } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { inspect } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { NodeWebRtc } from './node-webrtc.js';
import { RtcEnd } from './rtc-link.js';

// Attributes of STUN (RFC 8489 §18.3).
const [USERNAME, INTEGRITY, ERROR_CODE, REALM, NONCE] = [0x06, 0x08, 0x09, 0x14, 0x15];
const HEAD_BYTES = 20;

function attribute(type: number, value: Buffer): Buffer {
  const head = Buffer.from([0, type, 0, value.length]);
  return Buffer.concat([head, value, Buffer.alloc(-value.length & 3)]);
}

function find(packet: Buffer, type: number): { at: number; value: Buffer } | undefined {
  for (let at = HEAD_BYTES; at < packet.length;) {
    const length = packet.readUInt16BE(at + 2);
    if (packet.readUInt16BE(at) === type) return { at, value: packet.subarray(at + 4, at + 4 + length) };
    at += 4 + length + (-length & 3);
  }
  return undefined;
}

/** Listens on loopback, and asks for credentials as a TURN server does. */
async function turnServer(): Promise<{ port: number; request: Promise<Buffer> }> {
  const socket = createSocket('udp4');
  onTestFinished(() => { socket.close(); });
  const request = new Promise<Buffer>((resolve) => {
    socket.on('message', (packet, from) => {
      if (find(packet, USERNAME) !== undefined) return resolve(packet);
      const body = Buffer.concat([
        attribute(ERROR_CODE, Buffer.from([0, 0, 4, 1])), attribute(REALM, Buffer.from('realm')),
        attribute(NONCE, Buffer.from('nonce')),
      ]);
      const head = Buffer.from(packet.subarray(0, HEAD_BYTES));
      head.writeUInt16BE(packet.readUInt16BE(0) | 0x110, 0);
      head.writeUInt16BE(body.length, 2);
      socket.send(Buffer.concat([head, body]), from.port, from.address);
    });
  });
  await new Promise<void>((resolve) => { socket.bind(0, '127.0.0.1', resolve); });
  return { port: socket.address().port, request };
}

it.each([
  ['1893456000:ann', 'q2+/Zx9='],
  ['ann@localhost', 'a:b@127.0.0.1 100%?#'],
])('a TURN server gets the name %s and its password unchanged', async (username, credential) => {
  const { port, request } = await turnServer();
  const iceServers = [Object.freeze({ urls: `turn:127.0.0.1:${port}`, username, credential })];
  const connection = (await NodeWebRtc.load({ host: '127.0.0.1', iceServers })).connection();
  onTestFinished(() => connection.close());
  connection.createDataChannel('test');
  const packet = await request;
  expect(find(packet, USERNAME)?.value.toString()).toBe(username);

  const { at = 0, value } = find(packet, INTEGRITY) ?? {};
  const signed = Buffer.from(packet.subarray(0, at));
  signed.writeUInt16BE(at + 24 - HEAD_BYTES, 2);
  const key = createHash('md5').update(`${username}:realm:${credential}`).digest();
  expect(value).toEqual(createHmac('sha1', key).update(signed).digest());
}, 30_000);

it('the error for a wrong address of a TURN server does not contain the password', async () => {
  const iceServers = [{ urls: 'turn:', username: 'ann', credential: 'sesame' }];
  const webRtc = await NodeWebRtc.load({ host: '127.0.0.1', iceServers });
  const error: unknown = await Promise.resolve().then(() => webRtc.connection()).catch((thrown) => thrown);
  expect(error).toMatchObject({ code: 'bad-argument' });
  expect(inspect(error)).not.toContain('sesame');
});

it('a program that answers another one tries its addresses late, but does try them', async () => {
  const webRtc = await NodeWebRtc.load({ host: '127.0.0.1', iceServers: [] });
  const events: string[] = [];
  const endOf = (name: string): RtcEnd => {
    const end = new RtcEnd(webRtc.connection(), {
      opened: (link) => link.send('hello'),
      received: (frame) => events.push(`${name} gets ${frame}`),
      closed: (reason) => events.push(`${name} ends: ${reason}`),
    });
    onTestFinished(() => end.close());
    return end;
  };
  const [inviter, guest] = [endOf('the inviter'), endOf('the guest')];
  const offer = await inviter.offer();
  const answering = guest.answer(offer);
  expect([offer.sdp, guest.descriptions[1]].map((sdp) => sdp?.includes('a=candidate:')))
    .toEqual([true, false]);

  // Only the guest can find the other side, as if it were behind a firewall.
  const { sdp } = await answering;
  await inviter.accept({ type: 'answer', sdp: sdp.replace(/^a=candidate:.*\r\n/gm, '') });
  await expect.poll(() => events).toEqual(['the guest gets hello', 'the inviter gets hello']);
});
