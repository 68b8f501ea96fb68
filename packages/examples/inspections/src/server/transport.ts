/** Where the demo's mails go: to an SMTP server, or else into files. */
import { mkdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTransport, type SendMailOptions } from 'nodemailer';
import type { Post } from '../backend/mails.js';

export function mailTransport(
  smtp: string | undefined, folder: string, onSaved: (file: string) => void,
): Post['transport'] {
  if (smtp !== undefined) return createTransport(smtp);
  const composer = createTransport({ streamTransport: true, buffer: true });
  mkdirSync(folder, { recursive: true });
  return {
    async sendMail(mail: SendMailOptions): Promise<void> {
      const { messageId, message } = await composer.sendMail(mail);
      const file = join(folder, `${messageId.slice(1, messageId.indexOf('@'))}.eml`);
      await writeFile(file, message);
      onSaved(file);
    },
  };
}
