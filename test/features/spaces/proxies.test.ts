/** Devices behind a WebSocket gateway that does not carry every frame. */
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { memory, openReplica, server, type OxbowError } from '@oxbow/sdk/node';
import { testServer } from '@oxbow/server/testing';
import { app } from './cards-app.js';

/** The machine may be busy. */
const PATIENT = { timeout: 30_000 };

interface Gateway {
  /** It closes the connection with code 1009 at a larger message, in either direction. */
  readonly bytesMax?: number;
  readonly changeBinary?: (frame: Buffer) => Buffer;
}

async function behind({ bytesMax = Infinity, changeBinary = (frame) => frame }: Gateway) {
  const backend = await testServer({ app, rights: () => ({ '*': 'rw' }) });
  onTestFinished(backend.close);
  const gateway = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  onTestFinished(() => gateway.close());
  gateway.on('connection', (front) => {
    const back = new WebSocket(backend.url, 'oxbow');
    const pass = (to: WebSocket) => (frame: Buffer, binary: boolean): void => {
      if (frame.length > bytesMax) front.close(1009);
      else to.send(binary ? changeBinary(frame) : frame, { binary });
    };
    front.pause();
    front.on('message', pass(back)).on('close', () => back.terminate());
    back.on('open', () => front.resume()).on('message', pass(front));
    back.on('error', () => front.terminate()).on('close', () => front.close());
  });
  await once(gateway, 'listening');
  const reports: OxbowError[] = [];
  const url = `ws://127.0.0.1:${(gateway.address() as AddressInfo).port}/sync`;
  const device = await openReplica({
    app, storage: memory(), sync: [server(url, { token: backend.backendToken })], onReport: (error) => reports.push(error),
  });
  onTestFinished(() => device.close({ discard: true }));
  return { device, reports, direct: await backend.device('bob') };
}

/** Text that takes three bytes for each character, and that compression hardly shrinks. */
function cards(count: number) {
  let state = 1;
  const char = (): string => String.fromCharCode(0x4e00 + (state = state * 48_271 % 0x7fff_ffff) % 20_000);
  return Array.from({ length: count }, (_, at) => ({ id: `${at}`, title: Array.from({ length: 400 }, char).join('') }));
}

test('a batch of small updates passes a gateway of 32 KiB', async () => {
  const { device, reports } = await behind({ bytesMax: 32 * 1024 });
  const notes = await device.open('notes');
  const receipts = cards(200).map((card) => notes.mutate.put(card));
  expect(await receipts.at(-1)?.until('committed')).toEqual({ kind: 'applied' });
  expect(reports.map(({ code }) => code)).not.toContain('message-too-large');
}, 60_000);

test.each([['commits', 60], ['all rows', 600]])('%s of a space reach a device through a gateway of 32 KiB', async (_what, count) => {
  const { device, direct } = await behind({ bytesMax: 32 * 1024 });
  const written = await direct.open('notes');
  await cards(count).map((card) => written.mutate.put(card)).at(-1)?.until('decided');
  const notes = await device.open('notes');
  await expect.poll(() => notes.query((tx) => tx.card.all().length), PATIENT).toBe(count);
}, 60_000);

test('the app is told if a single update is too large for the gateway, and the update is kept', async () => {
  const { device, reports } = await behind({ bytesMax: 32 * 1024 });
  const notes = await device.open('notes');
  notes.mutate.put({ id: 'long', title: '漢'.repeat(40_000) });
  await expect.poll(() => reports.map(({ code }) => code), PATIENT).toContain('message-too-large');
  expect(notes.pending()).toHaveLength(1);
}, 60_000);

test('a device gets plain frames after a compressed one that it cannot inflate', async () => {
  let spoiled = 0;
  const { device, direct } = await behind({
    changeBinary: (frame) => {
      spoiled += 1;
      return frame.subarray(0, -8);
    },
  });
  await (await direct.open('notes')).mutate.put({ id: 'long', title: 'a'.repeat(40_000) }).until('decided');
  const notes = await device.open('notes');
  await expect.poll(() => notes.query((tx) => tx.card.has('long')), PATIENT).toBe(true);
  expect(spoiled).toBe(1);
}, 60_000);

test('a device gets plain frames after one of a busy space was changed on its way', async () => {
  let spoiled = 0;
  const { device, direct } = await behind({
    changeBinary: (frame) => {
      spoiled += 1;
      return Buffer.from(frame.map((byte, at) => (at === 20 ? byte ^ 1 : byte)));
    },
  });
  const [notes, written] = [await device.open('notes'), await direct.open('notes')];
  await notes.read(() => undefined, { timeoutMs: PATIENT.timeout });
  const titles: string[] = [];
  const write = async (): Promise<void> => {
    const title = `${1_000 + titles.length}`;
    titles.push(title);
    await written.mutate.put({ id: title, title }).until('decided');
  };
  await expect.poll(() => write().then(() => spoiled), { ...PATIENT, interval: 1 }).toBeGreaterThan(0);
  await write();
  await expect.poll(() => notes.query((tx) => tx.card.all().map(({ title }) => title)), PATIENT).toEqual(titles);
}, 60_000);
