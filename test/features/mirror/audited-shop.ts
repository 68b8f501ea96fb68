/**
 * The shop on a PostgreSQL and a server of its own, with a trigger that sees each written order.
 */
import { mirror, mirrorSql, mirrorStatus } from '@oxbow/sdk/mirror';
import pg from 'pg';
import type { TestContext } from 'vitest';
import { PostgresServer, query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { PATIENT, Stage, type StageOptions } from '../../shared/stage/stage.js';
import { appOf, optionsFor, TABLES, type Options, type Order } from './app.js';
import { SOME } from './prepare.js';

export const order = (id: string, amount = 1): Order => ({ id, product: 1, amount });
export const usual = optionsFor('shop');
const AUDIT = `create table seen (at serial, what text);
  create function see() returns trigger language plpgsql as $$ begin
    insert into seen (what) values (concat(coalesce(new.id, '-' || old.id), new.amount)); return null; end $$;
  create trigger see after insert or update or delete on orders for each row execute function see();`;

export async function open({ onTestFinished, expect }: TestContext, options: StageOptions = {}) {
  const postgres = await PostgresServer.start();
  onTestFinished(() => postgres.close());
  let app = appOf(1);
  const stage = await Stage.start(app, { onTestFinished, ...options });
  const sql = (text: string, url = postgres.url) => query(url, text);
  await sql(TABLES + SOME + AUDIT + mirrorSql(usual));
  async function start(more: Partial<Options> = {}, url = postgres.url) {
    // Stopping PostgreSQL ends idle connections with an error.
    const pool = new pg.Pool({ connectionString: url }).on('error', () => undefined);
    const [replica, end] = [await stage.device('backend', { app, dev: false }), new AbortController()];
    const ended = mirror(replica, pool, { ...usual, ...more, signal: end.signal })
      .finally(() => Promise.all([replica.close({ discard: true }), pool.end()]));
    const stop = () => (end.abort(), ended);
    onTestFinished(stop);
    return stop;
  }
  const shopOf = async (user: string) => {
    const device = await stage.device(user, { app, dev: false });
    const shop = await device.open('shop/1');
    const edit = (put: Order[], remove: string[] = []) => shop.mutate.edit({ put, remove }).until('decided');
    return { device, shop, edit };
  };
  const status = (url = postgres.url) => {
    const pool = new pg.Pool({ connectionString: url });
    return mirrorStatus(pool, 'shop').finally(() => pool.end());
  };
  return {
    postgres, stage, sql, start, status, shopOf, ...await shopOf('ann'),
    /** Restarts the server with this app, which later backends and devices get, too. */
    deploy: (next: typeof app) => stage.restart({ app: app = next }),
    /** Waits until the team's trigger has seen exactly these writes. */
    sees: (all: string) =>
      expect.poll(() => sql("select string_agg(what, ' ' order by at) as all from seen"), PATIENT).toEqual([{ all }]),
    fails: (codes: string[], url?: string) =>
      expect.poll(async () => (await status(url)).failures.map(({ code }) => code), PATIENT).toEqual(codes),
  };
}
