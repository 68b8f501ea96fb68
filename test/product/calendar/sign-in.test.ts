/** Who gets into the calendar's production server, with a real OpenID Connect provider. */
import { decodeJwt } from 'jose';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { feedPath } from '../../../packages/examples/calendar/src/addresses.js';
import { TEAM } from '../../../packages/examples/calendar/src/rights.js';
import { readEnvFile } from '../../../packages/examples/calendar/src/server/env-file.js';
import { mayEnter, settingsOf } from '../../../packages/examples/calendar/src/server/settings.js';
import { bookingAt, settle } from '../../../packages/examples/calendar/src/testing/team.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';
import { startOffice, Visitor } from './office.js';

const PATIENCE = { timeout: 60_000 };

describe('the settings', () => {
  const complete = {
    ORIGIN: 'https://rooms.example.com', OIDC_ISSUER: 'https://login.example.com', OIDC_CLIENT_ID: 'id',
    OIDC_CLIENT_SECRET: 'secret', ALLOWED: '@Example.com, kim@example.org', ADMINS: 'Ann@example.net',
  };

  it('are all named with their cures if they are missing', () => {
    for (const name of Object.keys(complete)) expect(() => settingsOf({})).toThrow(`${name} is not set. `);
    expect(() => settingsOf({ ...complete, OIDC_CLIENT_ID: ' ' })).toThrow('redirect URI https://rooms.example.com/auth/callback');
  });

  it.each([
    ['ORIGIN', 'http://rooms.example.com'], ['ORIGIN', 'https://example.com/rooms'], ['OIDC_ISSUER', 'http://login.example.com'],
    ['ALLOWED', 'example.com'], ['ALLOWED', '*@example.com'], ['ADMINS', '@example.com'], ['PORT', '70000'],
    ['OIDC_TRUST_EMAIL', 'maybe'], ['KEEP_MONTHS', '0'], ['KEEP_MONTHS', '1 year'],
  ])('refuse %s=%s', (name, value) => {
    expect(() => settingsOf({ ...complete, [name]: value })).toThrow(`${name} cannot be "${value}". `);
  });

  it.each([
    'https://accounts.google.com', 'https://gitlab.com', 'https://login.microsoftonline.com/common/v2.0',
    'https://login.microsoftonline.com/9188040D-6c67-4c5b-b112-36a304b66dad/v2.0', 'https://shop.b2clogin.com/shop/v2.0/',
  ])('do not let an operator vouch for the addresses at %s', (issuer) => {
    const settings = { ...complete, OIDC_ISSUER: issuer };
    expect(settingsOf(settings).trustsEmail).toBe(false);
    expect(() => settingsOf({ ...settings, OIDC_TRUST_EMAIL: 'yes' })).toThrow('Anybody can make an account');
  });

  it.each([
    'https://gitlab.example.com', 'https://login.microsoftonline.com/00000000-1111-2222-3333-444444444444/v2.0',
  ])('let an operator vouch for the addresses at %s', (issuer) => {
    expect(settingsOf({ ...complete, OIDC_ISSUER: issuer, OIDC_TRUST_EMAIL: 'yes' }).trustsEmail).toBe(true);
  });

  it('let in the listed domains and addresses, and nothing that only resembles them', () => {
    const welcome = ['ben@example.com', 'kim@example.org', 'ann@example.net'];
    const others = ['ben@example.org', 'ben@sub.example.com', 'ben@notexample.com', 'ben@example.com.example.org', 'a@example.org@example.com', '@example.com'];
    expect([...welcome, ...others].filter((address) => mayEnter(settingsOf(complete), address))).toEqual(welcome);
  });
});

describe('the file .env', () => {
  const lines = ['# Our office', '  ORIGIN = https://rooms.example.com  # checked', ' ', 'export OIDC_CLIENT_SECRET="a#b c"', "CALENDAR_NAME=Ann's mill", 'HOST=', "OXBOW_URL='http://127.0.0.1:8787'"];

  it.each([
    ['in UTF-8', Buffer.from(lines.join('\n'))],
    ['with a byte order mark and CRLF', Buffer.from(`\ufeff${lines.join('\r\n')}`)],
    ['in UTF-16', Buffer.from(`\ufeff${lines.join('\r\n')}`, 'utf16le')],
    ['in big-endian UTF-16 with CR', Buffer.from(`\ufeff${lines.join('\r')}`, 'utf16le').swap16()],
  ])('is read %s', (_, bytes) => {
    expect(readEnvFile(bytes)).toEqual({
      ORIGIN: 'https://rooms.example.com', OIDC_CLIENT_SECRET: 'a#b c', CALENDAR_NAME: "Ann's mill", HOST: '', OXBOW_URL: 'http://127.0.0.1:8787',
    });
  });

  it.each([
    ['DATA_DIR=/srv/data', 'has an unknown name'],
    ['DATA: /srv/data', 'cannot be read'],
    ['ALLOWED="kim@example.org","@example.com"', 'cannot be read'],
    ['OIDC_CLIENT_SECRET=a#b', 'cannot be read'],
    ['OIDC_CLIENT_SECRET="ab', 'cannot be read'],
    ['ADMINS=ben@example.com', 'sets ADMINS a second time'],
  ])('is refused for the line %s', (line, problem) => {
    expect(() => readEnvFile(Buffer.from(`ADMINS=ann@example.com\n\n${line}\n`))).toThrow(`Line 3 ${problem}. `);
  });
});

describe('signing in', () => {
  it('makes a member with the name from the provider, and returns to the same days', async () => {
    const office = await startOffice();
    const ann = await office.arrive('ann');
    const ben = new Visitor(office.origin);
    const page = await ben.signIn('Ben@EXAMPLE.com', { from: `/auth/sign-in?back=${encodeURIComponent('?view=month')}` });
    expect(page.href).toBe(`${office.origin}/?view=month`);
    const members = await ann.team.read((tx) => tx.member.all().map(({ id, email, role }) => `${tx.person.get(id)?.name} ${email} ${role}`));
    expect(members.sort()).toEqual(['Ann ann@example.com admin', 'Ben ben@example.com member']);
  });

  it('needs an allowed address that the provider has verified', async () => {
    const office = await startOffice();
    const refusalOf = async (login: string, claims = {}) => {
      office.provider.claims.set(login, claims);
      const visitor = new Visitor(office.origin);
      const refused = (await visitor.signIn(login)).searchParams.get('refused');
      return [refused, (await visitor.askForToken()).status];
    };
    expect(await refusalOf('eve@example.org')).toEqual(['not-allowed', 401]);
    expect(await refusalOf('eve', { email: 'ann@example.com', email_verified: false })).toEqual(['unverified', 401]);
    expect(await refusalOf('eve', { email: 'ann@example.com', email_verified: undefined })).toEqual(['unverified', 401]);
    expect(await refusalOf('eve', { email: 'ann@example.com', email_verified: 'false' })).toEqual(['unverified', 401]);
    expect(await refusalOf('')).toEqual(['interrupted', 401]);
    expect(await refusalOf('ben@example.com', { email_verified: undefined, xms_edov: true })).toEqual([null, 200]);
    expect(await refusalOf('cleo@example.com', { email_verified: 'true' })).toEqual([null, 200]);
  });

  it('must end in the browser in which it began', async () => {
    const office = await startOffice();
    const callback = await new Visitor(office.origin).signIn('ben@example.com', { lastPath: '/auth/callback' });
    const other = new Visitor(office.origin);
    await other.fetch('/auth/sign-in');
    expect((await other.signIn('', { from: callback.href })).search).toBe('?refused=interrupted');
    expect(other.user).toBeUndefined();
  });

  it('succeeds in each of two tabs, and returns each to its own days', async () => {
    const office = await startOffice();
    const browser = new Visitor(office.origin);
    const begin = (view: string): Promise<URL> => browser.signIn('ben@example.com', {
      from: `/auth/sign-in?back=view%3D${view}`, lastPath: '/auth/callback',
    });
    const first = await begin('day');
    const second = await begin('month');
    expect((await browser.signIn('', { from: second.href })).search).toBe('?view=month');
    expect((await browser.signIn('', { from: first.href })).search).toBe('?view=day');
    expect((await browser.askForToken()).status).toBe(200);
  });

  it('succeeds after any number of abandoned attempts', async () => {
    const office = await startOffice();
    const browser = new Visitor(office.origin);
    for (let count = 0; count < 15; count++) {
      await browser.fetch(`/auth/sign-in?back=${'a'.repeat(1_000)}`);
    }
    expect((await browser.signIn('ben@example.com')).search).toBe('');
  });

  it('tells the operator about a wrong client secret or issuer, while sessions go on', async () => {
    const office = await startOffice();
    const ann = await office.arrive('ann');
    for (const [name, value] of [['OIDC_CLIENT_SECRET', 'wrong'], ['OIDC_ISSUER', `${office.origin}/nothing`]] as const) {
      await office.restart({ [name]: value });
      expect((await new Visitor(office.origin).signIn('ben@example.com')).search).toBe('?refused=provider');
      expect(office.warnings.at(-1)).toContain(name);
      expect((await ann.visitor.askForToken()).status).toBe(200);
    }
  });

  it('tells the operator the right issuer if the setting differs from it', async () => {
    const office = await startOffice();
    const issuer = office.provider.env['OIDC_ISSUER'];
    await office.restart({ OIDC_ISSUER: `${issuer}/?tenant=office` });
    expect((await new Visitor(office.origin).signIn('ben@example.com')).search).toBe('?refused=provider');
    expect(office.warnings.at(-1)).toContain(`The provider's issuer is "${issuer}"`);
  });

  it('is the only way in: development tokens and the cookie of a session open nothing', async () => {
    const office = await startOffice();
    const { me, visitor } = await office.arrive('ann');
    for (const token of [`dev:${me}`, visitor.cookies.get('calendar-session') ?? expect.fail()]) {
      const replica = await office.connect(token);
      const team = await replica.open(TEAM);
      await expect.poll(() => replica.health.links[0]?.code, PATIENCE).toBe('token-invalid');
      expect(team.query((tx) => tx.person.all())).toEqual([]);
    }
  });
});

type Office = Awaited<ReturnType<typeof startOffice>>;

/** Returns "enters", or else the page's reason together with what the server has logged. */
async function attempt(office: Office, login: string, claims = {}): Promise<string> {
  office.provider.claims.set(login, claims);
  const logged = office.warnings.length;
  const refused = (await new Visitor(office.origin).signIn(login)).searchParams.get('refused');
  return refused === null ? 'enters' : `${refused}: ${office.warnings.slice(logged).join()}`;
}

describe('a refused sign-in', () => {
  it('is logged with its claim and its cure', async () => {
    const office = await startOffice();
    const ann = await office.arrive('ann');
    const ben = await office.arrive('ben');
    ann.setRole(ben.me, 'removed');
    await settle(ann);
    const cleo = (claims: object) => attempt(office, 'cleo@example.com', claims);
    expect(await cleo({ email_verified: false })).toMatch(/^unverified: .*email_verified for "cleo@example.com" is false.*OIDC_TRUST_EMAIL/);
    expect(await cleo({ email_verified: undefined })).toMatch(/^unverified: .*email_verified .* is missing.*xms_edov/);
    expect(await cleo({ email_verified: undefined, xms_edov: '0' })).toMatch(/^unverified: .*xms_edov .* is "0".*domain/);
    expect(await cleo({ email: undefined })).toMatch(/^unverified: .*claim email .* is missing.*scope email/);
    expect(await attempt(office, 'eve@example.org')).toMatch(/^not-allowed: .*"eve@example.org".*ALLOWED/);
    expect(await attempt(office, 'ben@example.com')).toMatch(/^removed: .*"ben@example.com".*let them back in/);
    expect(await attempt(office, '')).toMatch(/^interrupted: .*"access_denied".*give them access/);
    expect(await cleo({ email_verified: undefined, xms_edov: '1' })).toBe('enters');
  });

  it('succeeds once the operator vouches for the directory, if the address is allowed and belongs to it', async () => {
    const office = await startOffice();
    await office.restart({ OIDC_TRUST_EMAIL: 'yes' });
    expect(await attempt(office, 'ben@example.com', { email_verified: false })).toBe('enters');
    expect(await attempt(office, 'cleo@example.com', { email_verified: undefined })).toBe('enters');
    expect(await attempt(office, 'eve@example.org', { email_verified: false })).toMatch(/^not-allowed/);
    expect(await attempt(office, 'dan@example.com', { email_verified: undefined, xms_edov: false })).toMatch(/^unverified/);
  });
});

describe('with Google as the provider', () => {
  const GOOGLE = { issuer: 'https://accounts.google.com' };

  it('a domain lets in only the accounts that the office manages', async () => {
    const office = await startOffice(GOOGLE);
    expect(await attempt(office, 'ben@example.com', { hd: 'example.com' })).toBe('enters');
    expect(await attempt(office, 'ben+private@example.com')).toMatch(/^not-allowed: .*claim hd .* is missing.*ALLOWED/);
    expect(await attempt(office, 'zoe@example.com', { hd: 'example.org' })).toMatch(/^not-allowed: .*claim hd .* is "example.org"/);
  });

  it('a private account has its session and its feed only while its own address is listed', async () => {
    const office = await startOffice(GOOGLE);
    await office.restart({ ALLOWED: '@example.com,zoe@example.com' });
    const zoe = await office.arrive('zoe');
    const id = 'a'.repeat(32);
    await zoe.own.mutate.addFeed({ id }).until('decided');
    const answers = async () => [(await zoe.visitor.askForToken()).status, (await zoe.visitor.fetch(feedPath(zoe.me, id))).status];
    expect(await answers()).toEqual([200, 200]);
    await office.restart();
    expect(await answers()).toEqual([401, 404]);
  });
});

describe('people with one name', () => {
  it('are told apart by their addresses, and an account that was replaced is marked', async () => {
    const office = await startOffice();
    const ann = await office.arrive('ann');
    const names = async (): Promise<string[]> => {
      await settle(ann);
      return ann.people().map(({ id }) => ann.nameOf(id)).sort();
    };
    await attempt(office, 'first', { name: 'Ben Meier', email: 'ben@example.com' });
    expect(await names()).toEqual(['Ann', 'Ben Meier']);
    await attempt(office, 'namesake', { name: 'Ben meier', email: 'meier@example.com' });
    expect(await names()).toEqual(['Ann', 'Ben Meier (ben@example.com)', 'Ben meier (meier@example.com)']);

    await attempt(office, 'second', { name: 'Ben Meier', email: 'ben@example.com' });
    expect(await names()).toEqual(['Ann', 'Ben Meier (ben@example.com)', 'Ben Meier (former account)', 'Ben meier (meier@example.com)']);
    await attempt(office, 'third', { name: 'Ben Meier', email: 'ben@example.com' });
    expect(new Set(await names()).size).toBe(5);

    await attempt(office, 'first', { name: 'Ben Back', email: 'ben@example.com' });
    expect(await names()).toContain('Ben Back');
  });
});

describe('a session', () => {
  it('ends when the page signs out, or when the settings no longer allow its address', async () => {
    const office = await startOffice();
    const ann = await office.arrive('ann');
    const ben = await office.arrive('ben');
    ann.visitor.cookies.set('calendar-user', `${ann.me}.guessed`);
    expect((await ann.visitor.askForToken()).status).toBe(401);
    await office.restart({ ALLOWED: 'cleo@example.com' });
    expect((await ben.visitor.askForToken()).status).toBe(401);
  });

  it('cannot be resumed from what a sign-out leaves in the browser', async () => {
    const office = await startOffice();
    const { visitor } = await office.arrive('ann');
    const left = Object.values(decodeJwt(visitor.cookies.get('calendar-session') ?? ''));
    for (const value of left) {
      visitor.cookies.set('calendar-user', String(value));
      expect((await visitor.askForToken()).status).toBe(401);
    }
  });

  it('expires after a week, and the unsent work is committed after the next sign-in', async () => {
    const office = await startOffice();
    const ann = await office.arrive('ann');
    for (const room of STARTER_ROOMS) ann.addRoom(room);
    await settle(ann);
    ann.replica.goOffline();
    ann.book(bookingAt('plan', 9, ann.me));

    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 8 * 86_400_000, shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    ann.replica.goOnline();
    await expect.poll(() => ann.replica.health.loginRequired, PATIENCE).toBe(true);
    expect(ann.booking('plan')?.committed).toBe(false);

    await ann.visitor.signIn('ann@example.com');
    await settle(ann);
    expect(ann.booking('plan')?.committed).toBe(true);
  });
});
