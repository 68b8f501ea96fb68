/**
 * Calculates how many clients may connect, because each one needs a file descriptor. When a process
 * has none left, the system refuses new connections without telling Node. Health checks would fail,
 * and the log would say nothing. So the server stops accepting clients earlier, and keeps
 * descriptors for health checks, the log and the disk.
 */
import { readFileSync } from 'node:fs';
import { socketLimits } from '../../clients/limits.js';

export interface SocketBounds {
  /** How many connections the server accepts in total. */
  readonly connectionsMax: number;
  /** How many clients can be connected at the same time. */
  readonly linksMax: number;
  /**
   * The system's limit for open files, if `connectionsMax` and `linksMax` are small because of it.
   * Undefined: they have their default values.
   */
  readonly openFilesMax?: number;
}

/** Descriptors for the state store, the log, the links between nodes, and Node itself. */
const KEPT_FOR_DISK = 64;
/** Descriptors for health checks, operators, and clients that have not shown a valid token yet. */
const KEPT_FOR_PROBES = 16;

export function socketBounds(openFilesMax = readOpenFilesMax()): SocketBounds {
  const connectionsMax = Math.max(2 * KEPT_FOR_PROBES, openFilesMax - KEPT_FOR_DISK);
  if (connectionsMax >= socketLimits.connectionsMax) {
    return { connectionsMax: socketLimits.connectionsMax, linksMax: socketLimits.openLinksMax };
  }
  return { connectionsMax, linksMax: connectionsMax - KEPT_FOR_PROBES, openFilesMax };
}

/** Reads the soft limit, which Node raises to the hard limit when it starts. */
function readOpenFilesMax(): number {
  if (process.platform === 'win32') return Infinity;
  if (process.platform === 'linux') {
    const line = /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8'));
    return line === null ? Infinity : Number(line[1]);
  }
  // reason: the report's type is `object`; the field is documented, and checked here.
  const { userLimits } = reportWithoutNetwork() as {
    userLimits?: { open_files?: { soft?: unknown } };
  };
  const soft = userLimits?.open_files?.soft;
  return typeof soft === 'number' ? soft : Infinity;
}

/** By default, Node looks up a host name for each open socket, and blocks until DNS answers. */
function reportWithoutNetwork(): object {
  const settings: { excludeNetwork: unknown } = Object(process.report);
  const { excludeNetwork } = settings;
  settings.excludeNetwork = true;
  try {
    return process.report.getReport();
  } finally {
    settings.excludeNetwork = excludeNetwork;
  }
}
