/** Asks TypeScript's language server what an editor would show. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type ts from 'typescript';
import { root } from './programs.js';

export interface Suggestion {
  readonly name: string;
  /** The module from which the editor would import the name. */
  readonly from: string | undefined;
  readonly isDeprecated: boolean;
}

export class Editor {
  readonly #server = spawn(process.execPath, [
    join(root, 'node_modules/typescript/lib/tsserver.js'), '--disableAutomaticTypingAcquisition',
  ], { stdio: ['pipe', 'pipe', 'inherit'] });
  readonly #lines = createInterface(this.#server.stdout)[Symbol.asyncIterator]();
  readonly #file: string;
  #seq = 0;

  constructor(file: string) {
    this.#file = file;
    this.#send('configure', { preferences: { includeCompletionsForModuleExports: true } });
  }

  /** What the editor suggests at the end of this text. */
  async suggestionsAfter(text: string): Promise<Suggestion[]> {
    this.#send('open', { file: this.#file, fileContent: text });
    const lines = text.split('\n');
    const cursor = { line: lines.length, offset: (lines.at(-1)?.length ?? 0) + 1 };
    const { entries } = await this.#ask<ts.server.protocol.CompletionInfo>('completionInfo', cursor);
    return entries.map(({ name, sourceDisplay, kindModifiers = '' }) =>
      ({ name, from: sourceDisplay?.[0]?.text, isDeprecated: kindModifiers.includes('deprecated') }));
  }

  async errorsIn(text: string): Promise<string[]> {
    this.#send('open', { file: this.#file, fileContent: text });
    const errors = await this.#ask<ts.server.protocol.Diagnostic[]>('semanticDiagnosticsSync', {});
    return errors.map((error) => error.text);
  }

  close(): void {
    this.#server.kill();
  }

  #send(command: string, args: object): void {
    this.#seq += 1;
    this.#server.stdin.write(`${JSON.stringify({ seq: this.#seq, type: 'request', command, arguments: args })}\n`);
  }

  async #ask<Answer>(command: string, args: object): Promise<Answer> {
    this.#send(command, { file: this.#file, ...args });
    for (;;) {
      const line = await this.#lines.next();
      if (line.done) throw new Error('The language server has exited.');
      if (!line.value.startsWith('{')) continue;
      const message: ts.server.protocol.Response = JSON.parse(line.value);
      if (message.request_seq !== this.#seq) continue;
      if (!message.success) throw new Error(message.message);
      return message.body;
    }
  }
}
