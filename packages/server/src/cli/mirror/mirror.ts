/** `oxbow mirror`: commands for `@oxbow/sdk/mirror`. The mirror itself runs in a backend. */
import { Command, Option } from 'commander';
import { say } from '../program/terminal.js';
import type { InitFlags } from './init.js';

export function mirrorCommand(): Command {
  return new Command('mirror')
    .description('Helps to mirror tables of your own PostgreSQL database to the devices.')
    .addCommand(new Command('init')
      .description('Prints table definitions, options and the SQL to install. Changes nothing in the database.')
      .argument('<tables...>', 'tables that the database owns, each with the columns that devices may see besides its key: `products:name,price`, `sales.Price list:*`')
      .requiredOption('--database <url>', 'your database: postgres://USER@HOST/DATABASE')
      .option('--name <name>', 'the name of the mirror', 'main')
      .option('--space <sql>', 'SQL that gives the space of a row: `\'shop/\' || shop_id` (default: the one space of --spaces)')
      .option('--spaces <pattern>', 'the spaces of all rows: `shop/*` (default: catalogue)')
      .option('--through <tables>', 'the parents to prefer if several chains of foreign keys lead to the columns of --space: `inventory,orders`')
      .addOption(new Option('--only <part>', 'prints one of the three files').choices(['tables', 'options', 'sql']))
      .action(async (tables: string[], flags: InitFlags) =>
        say(await (await import('./init.js')).initText(tables, flags))));
}
