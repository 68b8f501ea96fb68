/** Takes the tasks of reports from one connection, and sends their answers. */
import {
  decodeTaskArgs, encodeMessage, mapSpace, OxbowError, readReportTask, reportOf, TASKS_PER_LINK_MAX,
  type Barrier, type ReportTask,
} from '@oxbow/sdk/internal';
import type { ClientConnection } from '../../clients/connection.js';
import type { Claims } from '../../clients/outputs.js';
import type { GroupOutputs } from '../parts/outputs.js';
import { Task, type ReportTasks, type TaskAnswer } from './report-tasks.js';

export class ClientTasks {
  readonly #connection: ClientConnection;
  readonly #tasks: ReportTasks;
  readonly #outputs: Pick<GroupOutputs, 'log'>;
  readonly #open = new Set<Task>();

  constructor(connection: ClientConnection, tasks: ReportTasks) {
    this.#connection = connection;
    this.#tasks = tasks;
    this.#outputs = tasks.parts.node.outputs;
  }

  begin(barrier: Barrier, claims: Claims): void {
    const { space, past } = barrier;
    const asked = readReportTask(past);
    if (asked === undefined) {
      return this.#connection.refuse({ code: 'bad-message', message: 'Cannot read the task of a report.' });
    }
    if (this.#open.size >= TASKS_PER_LINK_MAX) return this.#send(barrier, { code: 'too-many-reads' });
    const refusal = this.#refusalOf(asked);
    if (refusal !== undefined) return this.#send(barrier, refusal);
    const { app } = this.#tasks.parts.node.config;
    const { report, args, at: atUs } = asked;
    const task: Task = new Task(this.#tasks, {
      space, claims, atUs,
      job: {
        what: 'report', name: report,
        run: (rows) => mapSpace(app, rows, { report, space, args: decodeTaskArgs(args) }),
      },
      answered: (answer) => {
        this.#open.delete(task);
        this.#send(barrier, answer);
        if ('code' in answer && answer.code === 'report-too-slow') this.#tooSlow(task, space);
      },
    });
    this.#open.add(task);
    task.start();
  }

  #refusalOf({ appVersion, report }: ReportTask): TaskAnswer | undefined {
    const { app } = this.#tasks.parts.node.config;
    if (appVersion !== app.version) {
      const past = `The server runs version ${app.version} of the app, and this is version ${appVersion}. A report needs the same version on both sides. Update this program.`;
      return { code: 'app-outdated', past };
    }
    try {
      reportOf(app, report);
      return undefined;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return { code: error.code, past: error.message };
    }
  }

  /** Each other task of the report might block the server for as long. */
  #tooSlow({ report }: Task, space: string): void {
    this.#outputs.log('warn', 'report-too-slow', { ...this.#connection.who, report, space });
    for (const task of [...this.#open]) if (task.report === report) task.fail('server-busy');
  }

  #send({ space, id }: Barrier, answer: TaskAnswer): void {
    this.#connection.send(encodeMessage('result' in answer
      ? { kind: 'barrier-at', space, id, csn: 0, past: answer.result }
      : { kind: 'barrier-failed', space, id, ...answer }));
  }

  /** The client asks again, and its new rights count then. */
  claimsChanged(): void {
    for (const task of [...this.#open]) task.fail('token-expired');
  }

  end(): void {
    for (const task of this.#open) task.cancel();
  }
}
