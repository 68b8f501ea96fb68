/**
 * Runs the commands of docs/backend/calls.md and the files of docs/examples/calls.md as printed.
 */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const page = ['backend/calls', 'examples/calls']
  .map((name) => readFileSync(join(root, `docs/${name}.md`), 'utf8')).join('');

test('the guide calls with curl, a webhook and an agent, and its rendered page goes on live', async () => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp', 'calls-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  writeFileSync(join(folder, 'tsconfig.json'), '{"compilerOptions":{"jsx":"react-jsx"}}');
  for (const [, code = '', name = ''] of page.matchAll(/```tsx?\n(\/\/ (\w+\.tsx?)\n[\s\S]*?)```/g)) writeFileSync(join(folder, name), code);
  const commands = [...page.matchAll(/^curl (?:.*\\\n)*.*-d '.*'$/gm)].map(([command]) => command);
  writeFileSync(join(folder, 'main.mjs'), `
    import { exec } from 'node:child_process';
    import { promisify } from 'node:util';
    import { memory, openReplica, server } from '@oxbow/sdk/node';
    import { createServer, silentLogger } from '@oxbow/server';
    // This takes seconds to load, which a running server would report as a stalled event loop.
    import 'happy-dom';
    import { createElement } from 'react';
    import { pickNails } from './agent.ts';
    import { LowStock } from './low.tsx';
    import { render } from './render.tsx';
    import { shop } from './shop.ts';
    import { onOrder } from './webhook.ts';
    const node = createServer({ app: shop, data: 'data', port: 0, calls: true, auth: { devAuth: true }, logger: silentLogger });
    const { url } = await node.listen();
    const origin = new URL(url.replace('ws:', 'http:')).origin;
    const said = [];
    for (const command of ${JSON.stringify(commands)}) {
      const { stdout } = await promisify(exec)(command.replace('http://localhost:8787', origin), { env: { PATH: process.env.PATH } });
      said.push(JSON.parse(stdout));
    }
    const event = { id: 'event-1', article: 'nail', count: 8 };
    said.push(await onOrder(event, origin, 'dev:hook'), await onOrder(event, origin, 'dev:hook'));
    const { html, items } = await render(origin, 'dev:ann');
    const replica = await openReplica({ app: shop, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });

    await import('../../test/features/text/dom.ts');
    const { hydrateRoot } = await import('react-dom/client');
    const element = Object.assign(document.createElement('div'), { innerHTML: html });
    const rendered = element.querySelector('li');
    const page = hydrateRoot(element, createElement(LowStock, { replica, items }), { onRecoverableError: console.error });
    await pickNails(origin, 'dev:ann');
    while (element.textContent !== 'nail: 88') await new Promise((done) => setTimeout(done, 10));
    console.log(JSON.stringify([...said, html, element.querySelector('li') === rendered]));
    page.unmount();
    await replica.close();
    await node.close();
  `);
  const { stdout, stderr } = await promisify(execFile)(
    process.execPath, ['--conditions=oxbow-source', '--import', 'tsx', 'main.mjs'], { cwd: folder, timeout: 120_000 });
  const printed = JSON.parse(/```json\n([\s\S]*?)```/.exec(page)?.[1] ?? '') as object;
  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual([
    { ...printed, timestamp: expect.any(Number) as number },
    expect.objectContaining({ rows: [expect.objectContaining({ row: { id: 'nail', stock: 98 } })] }),
    { value: [{ id: 'nail', stock: 98 }] }, 200, 200, '<ul><li>nail: 90</li></ul>', true,
  ]);
});
