// Starts a compiled program using V8's code cache, because compilation takes longer than most commands. The first start
// writes the cache. Each Node.js version and set of flags has its own.

const { mkdirSync, readFileSync, renameSync, utimesSync, writeFileSync } = require('node:fs');
const { SourceMap, createRequire, isBuiltin, wrap, wrapper } = require('node:module');
const os = require('node:os');
const path = require('node:path');
const { cachedDataVersionTag, setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');

/** Interval at which a running program touches its folders, so that they are not pruned. */
const hour = 3_600_000;
/**
 * Delays in milliseconds at which the code cache is saved. Later saves are more complete, but a small model's worker
 * may be killed within a second.
 */
const saveDelays = [250, 1000, 5000];

/**
 * @param {NodeJS.Module} starter NAME.cjs, the launcher of NAME.program.cjs in the same folder
 * @param {string} packages folder of the bundled packages
 * @param {string} [flags] V8 flags, which must match for the code cache to be accepted
 */
module.exports = function startProgram(starter, packages, flags) {
  if (flags) setFlagsFromString(flags);
  // Honor nohup (see heed-nohup.sh), also in child programs.
  if (process.env.THAW_NOHUP === '1') process.on('SIGHUP', () => undefined);
  const name = path.basename(starter.filename, '.cjs');
  const file = path.join(__dirname, `${name}.program.cjs`);
  const packagesFolder = path.join(__dirname, packages);
  for (const folder of [__dirname, packagesFolder]) {
    use(folder);
    setInterval(use, hour, folder).unref();
  }
  installSourceMap(file);
  let bundled;
  run(file, name, (wanted) => {
    if (isBuiltin(wanted)) return starter.require(wanted);
    // A thread that needs none of the packages starts in less than half the time.
    bundled ??= run(path.join(packagesFolder, 'packages.program.cjs'), name);
    return Object.hasOwn(bundled, wanted) ? bundled[wanted] : starter.require(wanted);
  });
};

/**
 * Runs a file and returns its exports.
 * @param {string} file
 * @param {string} user the calling program; each has its own code cache for the packages
 * @param {(name: string) => unknown} ownRequire
 */
function run(file, user, ownRequire = createRequire(file)) {
  const compiler = `${process.version}-${cachedDataVersionTag().toString(16)}`;
  const codeFile = codeFileOf(path.dirname(file), `${user}.${compiler}.code`);
  const cachedData = codeOf(codeFile);
  const source = wrap(readFileSync(file, 'utf8'));
  const script = new Script(source, { filename: file, columnOffset: -wrapper[0].length, cachedData });
  if (!cachedData || script.cachedDataRejected) saveCodeCache(script, codeFile);
  const program = { exports: {} };
  script.runInThisContext().call(program.exports, program.exports, ownRequire, program, file, path.dirname(file));
  return program.exports;
}

/**
 * Returns the code cache's path: next to the programs in a checkout, or in the cache folder for an installed package,
 * which is never modified.
 */
function codeFileOf(folder, name) {
  if (path.basename(path.resolve(folder, '../..')) !== 'dist') return path.join(folder, name);
  const { THAW_CACHE, XDG_CACHE_HOME } = process.env;
  const cache = path.resolve(THAW_CACHE || path.join(XDG_CACHE_HOME || path.join(homeFolder(), '.cache'), 'thaw'));
  return path.join(cache, 'compiled', `${path.basename(folder)}.${name}`);
}

/** Finds the home folder as cache-folder.mjs does, which a script cannot load. */
function homeFolder() {
  try {
    return os.homedir() || os.userInfo().homedir;
  } catch {
    return '/';
  }
}

/** @param {string} file */
function codeOf(file) {
  try {
    return readFileSync(file);
  } catch {
    return undefined; // the first start with this Node
  }
}

/** @param {Script} script @param {string} file */
function saveCodeCache(script, file) {
  const keep = () => {
    const unfinished = `${file}.${process.pid}`;
    try {
      mkdirSync(path.dirname(file), { recursive: true });
      writeFileSync(unfinished, script.createCachedData());
      renameSync(unfinished, file);
    } catch {
      // read-only folder: compile on every start
    }
  };
  // Save on timers and on exit: a thread may end without an exit event, and a command may end before the timers.
  for (const milliseconds of saveDelays) setTimeout(keep, milliseconds).unref();
  process.once('exit', keep);
}

/** @param {string} folder */
function use(folder) {
  const now = new Date();
  try {
    utimesSync(folder, now, now);
  } catch {
    // a folder that we cannot touch cannot be pruned by us either
  }
}

/**
 * Applies the source map to stack traces that originate in Thaw's code; Node does that only for files it loaded itself.
 * Other traces are left alone, because libraries capture many unused stacks and loading the map takes 0.2 s.
 * @param {string} file
 */
function installSourceMap(file) {
  /** @type {SourceMap | undefined} */
  let map;
  /** @param {NodeJS.CallSite} frame */
  const textOf = (frame) => {
    if (frame.getFileName() !== file) return String(frame);
    const [line, column] = [frame.getLineNumber() ?? 1, frame.getColumnNumber() ?? 1];
    map ??= new SourceMap(JSON.parse(readFileSync(`${file}.map`, 'utf8')));
    const found = map.findEntry(line - 1, column - 1);
    if (!('originalSource' in found)) return String(frame);
    const source = path.join(path.dirname(file), found.originalSource);
    const location = `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`;
    return String(frame).replace(`${file}:${line}:${column}`, () => location);
  };
  Error.prepareStackTrace = (error, frames) => {
    const lines = (name) => [String(error), ...frames.map((frame) => `    at ${name(frame)}`)].join('\n');
    try {
      return lines(frames[0]?.getFileName() === file ? textOf : String);
    } catch {
      return lines(String); // the map cannot be read, and the error is what matters
    }
  };
}
