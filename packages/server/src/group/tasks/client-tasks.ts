/** Takes the tasks of reports from one connection, and sends their answers. */
import {
  encodeMessage, readReportTask, TASKS_PER_LINK_MAX, type Barrier,
} from '@oxbow/sdk/protocol';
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
    const task: Task = new Task(this.#tasks, {
      space, claims, task: asked,
      answered: (answer) => {
        this.#open.delete(task);
        this.#send(barrier, answer);
        if ('code' in answer && answer.code === 'report-too-slow') this.#tooSlow(task, space);
      },
    });
    this.#open.add(task);
    task.start();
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
