// Starts a program that set-up has compiled, from what V8 has made of it before: compiling takes longer than most commands do.
// The first start keeps that. A Node of another version, or with other flags, makes its own.

const { mkdirSync, readFileSync, renameSync, utimesSync, writeFileSync } = require('node:fs');
const { SourceMap, createRequire, isBuiltin, wrap, wrapper } = require('node:module');
const os = require('node:os');
const path = require('node:path');
const { cachedDataVersionTag, setFlagsFromString } = require('node:v8');
const { Script } = require('node:vm');

/** A folder counts as used, and is kept, as long as something that was started from it runs. */
const hour = 3_600_000;
/**
 * Milliseconds: what a start has compiled by then is kept, the later the more complete. The process of a small model
 * may have answered, and been killed, within a second.
 */
const keptAfter = [250, 1000, 5000];

/**
 * @param {NodeJS.Module} starter NAME.cjs, which stands for the program NAME.program.cjs beside it
 * @param {string} packages folder of the packages that it uses
 * @param {string} [flags] of V8, which compares them before it takes what it has compiled
 */
module.exports = function startProgram(starter, packages, flags) {
  if (flags) setFlagsFromString(flags);
  // Asked for by nohup (heed-nohup.sh), for this program as for the command that has started it.
  if (process.env.THAW_NOHUP === '1') process.on('SIGHUP', () => undefined);
  const name = path.basename(starter.filename, '.cjs');
  const file = path.join(__dirname, `${name}.program.cjs`);
  const packagesFolder = path.join(__dirname, packages);
  for (const folder of [__dirname, packagesFolder]) {
    use(folder);
    setInterval(use, hour, folder).unref();
  }
  nameSources(file);
  let bundled;
  run(file, name, (wanted) => {
    if (isBuiltin(wanted)) return starter.require(wanted);
    // A thread that needs none of the packages starts in less than half the time.
    bundled ??= run(path.join(packagesFolder, 'packages.program.cjs'), name);
    return Object.hasOwn(bundled, wanted) ? bundled[wanted] : starter.require(wanted);
  });
};

/**
 * What it exports.
 * @param {string} file
 * @param {string} user each program has its own part of the packages compiled
 * @param {(name: string) => unknown} ownRequire
 */
function run(file, user, ownRequire = createRequire(file)) {
  const compiler = `${process.version}-${cachedDataVersionTag().toString(16)}`;
  const codeFile = codeFileOf(path.dirname(file), `${user}.${compiler}.code`);
  const cachedData = codeOf(codeFile);
  const source = wrap(readFileSync(file, 'utf8'));
  const script = new Script(source, { filename: file, columnOffset: -wrapper[0].length, cachedData });
  if (!cachedData || script.cachedDataRejected) keepCode(script, codeFile);
  const program = { exports: {} };
  script.runInThisContext().call(program.exports, program.exports, ownRequire, program, file, path.dirname(file));
  return program.exports;
}

/** Beside the programs of a checkout. An installed package is left as it is, so what was compiled of it lies in the cache folder. */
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
function keepCode(script, file) {
  const keep = () => {
    const unfinished = `${file}.${process.pid}`;
    try {
      mkdirSync(path.dirname(file), { recursive: true });
      writeFileSync(unfinished, script.createCachedData());
      renameSync(unfinished, file);
    } catch {
      // a folder that may only be read: every start compiles
    }
  };
  // A thread may end without a word, and a command soon.
  for (const milliseconds of keptAfter) setTimeout(keep, milliseconds).unref();
  process.once('exit', keep);
}

/** @param {string} folder */
function use(folder) {
  const now = new Date();
  try {
    utimesSync(folder, now, now);
  } catch {
    // not ours to change, hence not ours to drop
  }
}

/**
 * In stack traces of defects in our own code; Node does so by itself only for what it has loaded by itself. Others are left
 * alone: libraries ask for the stacks of many errors that nobody will see, and reading the map takes a fifth of a second.
 * @param {string} file
 */
function nameSources(file) {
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
    const place = `${source}:${found.originalLine + 1}:${found.originalColumn + 1}`;
    return String(frame).replace(`${file}:${line}:${column}`, () => place);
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
