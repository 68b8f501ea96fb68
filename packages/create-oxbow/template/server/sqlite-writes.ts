/**
 * Makes libsql safe to use beside other programs, such as the `sqlite3` shell. If a prepared write
 * gives up waiting for their lock, libsql leaves it unfinished, and from then on reports writes as
 * done without committing them. `exec` has no such fault, so we take the lock with it beforehand.
 */
import type { SqliteDatabase, SqliteStatement } from 'kysely';
import type Sqlite from 'libsql';

export function lockingBeforeWrites(database: Sqlite.Database): SqliteDatabase {
  function begin() {
    database.exec('begin immediate');
    return { changes: 0, lastInsertRowid: 0 };
  }

  function withLock<Result>(write: () => Result): Result {
    if (database.inTransaction) return write();
    begin();
    try {
      const result = write();
      database.exec('commit');
      return result;
    } finally {
      if (database.inTransaction) database.exec('rollback');
    }
  }

  function prepare(sql: string): SqliteStatement {
    const statement: SqliteStatement = database.prepare(sql);
    if (sql.startsWith('select ')) return statement;
    const all = (values: readonly unknown[]) => withLock(() => statement.all(values));
    return {
      reader: statement.reader,
      run: sql === 'begin' ? begin : (values) => withLock(() => statement.run(values)),
      all,
      iterate: (values) => all(values).values(),
    };
  }

  return {
    prepare,
    close: () => database.close(),
    get inTransaction() {
      return database.inTransaction;
    },
  };
}
