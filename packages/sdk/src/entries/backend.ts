/**
 * What backend processes do around the data: locks, jobs, the change feed, reports and erasure.
 * A page that imports only `coordination`, `enqueue` and the queries loads none of the rest.
 */
export { coordination } from '../features/backend/rows/coordination.js';
export { holderOf, holds } from '../features/backend/rows/tickets.js';
export type { Holder } from '../features/backend/rows/tickets.js';
export { enqueue, failedJobs } from '../features/backend/rows/jobs.js';
export type { EnqueueOptions, FailedJob, JobError } from '../features/backend/rows/jobs.js';
export { lead } from '../features/backend/locks/lead.js';
export type { LeadOptions, Lock } from '../features/backend/locks/lead.js';
export { discard, retry, work } from '../features/backend/jobs/work.js';
export type { Handler, Job, WorkOptions } from '../features/backend/jobs/work.js';
export type { Schedule, ScheduledRun } from '../features/backend/jobs/timetable.js';
export { feed } from '../features/backend/feed/feed.js';
export type { Change, FeedCall, FeedOptions } from '../features/backend/feed/feed.js';
export type {
  FeedChange, FeedCommit, FeedRow, FeedWrite,
} from '../features/backend/feed/change.js';
export { deleteSpace, forgetHistory } from '../features/backend/erasing/erase.js';
export type { ServerAccess } from '../features/backend/erasing/erase.js';
export { eraseUser } from '../features/backend/workspaces/erase-user.js';
export type { EraseUserOptions } from '../features/backend/workspaces/erase-user.js';
export { maintainWorkspaces } from '../features/backend/workspaces/maintain.js';
export type { MaintainOptions } from '../features/backend/workspaces/maintain.js';
export { report } from '../model/define/report.js';
export type {
  ReportArgs, ReportContext, ReportName, ReportOptions, ReportValue,
} from '../model/define/report.js';
export type { ReportOf } from '../model/define/inference.js';
export { liveReport, runReport } from '../features/backend/reports/run-report.js';
export type {
  LiveReportOptions, ReportCallOptions, ReportResult, RunReportOptions, WithReportArgs,
} from '../features/backend/reports/run-report.js';
export type { ReportProgress } from '../features/backend/reports/reporter.js';
// The type of `coordination` mentions these, so an app's declarations must be able to name them.
export type { RoundRow, SavedCursors } from '../features/backend/rows/cursors.js';
export type { Attempt, Failure, JobRow, ScheduleRow } from '../features/backend/rows/jobs.js';
export type { CountRow, TicketRow } from '../features/backend/rows/tickets.js';
