/** Who gets into the calendar's production server, with a real OpenID Connect provider. */
import { decodeJwt } from 'jose';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TEAM } from '../../packages/examples/calendar/src/rights.js';
import { readEnvFile } from '../../packages/examples/calendar/src/server/env-file.js';
import { mayEnter, settingsOf } from '../../packages/examples/calendar/src/server/settings.js';
import { bookingAt, settle } from '../../packages/examples/calendar/src/testing/team.js';
import { STARTER_ROOMS } from '../../packages/examples/calendar/src/starter.js';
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
  ])('refuse %s=%s', (name, value) => {
    expect(() => settingsOf({ ...complete, [name]: value })).toThrow(`${name} cannot be "${value}". `);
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
