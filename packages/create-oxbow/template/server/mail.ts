/** The account emails, which are either sent over SMTP or printed to the terminal. */
import { createTransport } from 'nodemailer';

interface Mail {
  subject: string;
  text: string;
}

/** Doesn't wait for delivery, because response times would reveal which addresses have accounts. */
export type SendMail = (to: string, mail: Mail) => void;

const IF_NOT_YOU = 'If that was not you, you can ignore this email.';

export const MAILS = {
  verifyEmail: (link: URL): Mail => ({
    subject: 'Confirm your address for oxbow-app',
    text: `To finish creating your account, open this link:\n\n${link}\n\n${IF_NOT_YOU}`,
  }),
  resetPassword: (link: URL): Mail => ({
    subject: 'Choose a new password for oxbow-app',
    text: `This address already has an account. To choose a new password, open this link:\n\n${link}\n\n${IF_NOT_YOU}`,
  }),
};

export const printMail: SendMail = (to, { subject, text }) => {
  console.log(`Mail to ${to}: ${subject}\n\n${text}\n`);
};

export function smtpSender(url: string, from: string | undefined): SendMail {
  if (!/^smtps?:\/\//.test(url)) throw new Error('SMTP_URL must begin with smtp:// or smtps://.');
  if (!from) throw new Error('With SMTP_URL, set MAIL_FROM to the address of the sender.');
  const transport = createTransport(url);
  return (to, mail) => {
    transport.sendMail({ from, to, ...mail }).catch((error: Error) => {
      console.error(`The email “${mail.subject}” was not sent: ${error.message}`);
    });
  };
}

/** Connects to the mail server and signs in, without sending anything. */
export const verifySmtp = (url: string) => createTransport(url).verify();
