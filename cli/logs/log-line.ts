// Parses a log line into time, process, level and message. Thaw's processes write JSON and nats-server has its own
// format; other stderr output has no timestamp.

export interface LogLine {
  /** Milliseconds since 1970, or null if the line has no timestamp. */
  readonly at: number | null;
  /** Name of the process, such as `trainer-0` or `trainer-0/comms`. */
  readonly process: string;
  readonly level: Level;
  readonly message: string;
}

const levels = ['trace', 'debug', 'info', 'warn', 'error', 'fatal'] as const;
export type Level = (typeof levels)[number] | 'stderr';

/** Distance between levels in pino's numbers: 10 is trace, 60 is fatal. */
const levelStep = 10;

const natsPattern = /^\[\d+\] (\d{4})\/(\d\d)\/(\d\d) (\d\d:\d\d:\d\d\.\d{3})\d* \[(\w{3})\] (.*)$/;
const natsLevels: Readonly<Record<string, Level>> = {
  TRC: 'trace',
  DBG: 'debug',
  INF: 'info',
  WRN: 'warn',
  ERR: 'error',
  FTL: 'fatal',
};

/** Parses a line from the log file of `process`. */
export function readLogLine(text: string, process: string): LogLine {
  const nats = natsPattern.exec(text);
  if (nats) {
    const [, year, month, day, time, level = '', message = ''] = nats;
    const at = new Date(`${year}-${month}-${day}T${time}`).getTime();
    return { at, process, level: natsLevels[level] ?? 'info', message };
  }
  return parseJsonLine(text, process) ?? { at: null, process, level: 'stderr', message: text };
}

function parseJsonLine(text: string, process: string): LogLine | null {
  if (!text.startsWith('{')) return null;
  try {
    const { time, level, name, msg } = JSON.parse(text) as Record<string, unknown>;
    const at = typeof time === 'string' ? Date.parse(time) : Number.NaN;
    if (Number.isNaN(at) || typeof level !== 'number') return null;
    return {
      at,
      process: typeof name === 'string' ? name : process,
      level: levels[Math.round(level / levelStep) - 1] ?? 'info',
      message: typeof msg === 'string' ? msg : '',
    };
  } catch {
    return null;
  }
}
