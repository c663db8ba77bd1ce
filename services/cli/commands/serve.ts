// `thaw serve OUT`: a finished model over HTTP, until it is asked to end; with --kube the objects by which a cluster does so.

import path from 'node:path';
import { type ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { modalityOf, objectiveOf } from '@thaw/common/tasks.ts';
import { Command } from 'commander';
import { listenAddress, origins, wholeNumber } from '../arguments/options.ts';
import { addClusterOptions, type ClusterOptions } from '../cluster/cluster-options.ts';
import { chosenEngine, type EngineChoice, engineOption } from '../inference/engine-choice.ts';
import { openResult, type Result, readsPairs } from '../inference/open-result.ts';
import { engineParts, needParts } from '../processes/needed-parts.ts';
import { watchSignals } from '../processes/signals.ts';
import { openAnswerQueue } from '../serving/answer-queue.ts';
import { chatEndpoints } from '../serving/chat/chat-endpoints.ts';
import { type Following, followLink, linkedFolder } from '../serving/follow-link.ts';
import { generateRoute } from '../serving/generate-route.ts';
import type { ModelQueueOptions } from '../serving/model-queue.ts';
import { type ModelServer, type Route, startModelServer } from '../serving/model-server.ts';
import { predictRoute } from '../serving/predict-route.ts';
import { serveOnCluster } from '../serving/serve-on-cluster.ts';
import { openWritingQueue } from '../serving/writing-queue.ts';
import { writeText } from '../view/write-text.ts';
import type { World } from '../world.ts';

interface ServeOptions extends ClusterOptions {
  /** host:port */
  readonly listen: string;
  readonly bodyMegabytes: number;
  readonly allowOrigin: readonly string[];
  readonly processes?: number;
  readonly json: boolean;
  readonly engine: EngineChoice;
  readonly image?: string;
  readonly pvc?: string;
}

export function serveCommand(world: World): Command {
  const command = new Command('serve')
    .description('answer over HTTP with a finished model')
    .argument('<out>', 'output folder of a finished run; with --kube the name of its job')
    .option('--listen <address>', 'host:port; others reach it only where this says so', listenAddress, '127.0.0.1:8080')
    .option('--body-megabytes <n>', 'the largest request', wholeNumber, 64)
    .option(
      '--allow-origin <origin>',
      'whose web pages may ask too (CORS), as https://example.com; "*": all',
      origins,
      [],
    )
    .option('--processes <n>', 'how many hold the model and answer (default: by processors and memory)', wholeNumber)
    .option('--json', 'say the address as JSON on stdout', false)
    .addOption(engineOption())
    .option('--image <image>', "image of the pods (default: the operator's for trainers)")
    .option('--pvc <name>', "claim that holds the result (default: the job's, else thaw)")
    .action((out: string, options: ServeOptions, self: Command) =>
      options.kube ? serveOnCluster(world, out, { ...options, arguments: givenOf(self) }) : serve(world, out, options),
    );
  return addClusterOptions(command, {
    kube: 'print the objects by which a cluster serves the model, for `kubectl apply -f -`',
    onlyHere: ['listen', 'json'],
    onlyThere: ['image', 'pvc'],
  });
}

/** The options for the pod, as the user gave them. */
function givenOf(command: Command): readonly string[] {
  const { allowOrigin, bodyMegabytes, engine, processes } = command.opts<ServeOptions>();
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli';
  return [
    ...(isGiven('bodyMegabytes') ? ['--body-megabytes', String(bodyMegabytes)] : []),
    ...allowOrigin.flatMap((origin) => ['--allow-origin', origin]),
    ...(processes === undefined ? [] : ['--processes', String(processes)]),
    ...(isGiven('engine') ? ['--engine', engine] : []),
  ];
}

async function serve(world: World, out: string, options: ServeOptions): Promise<void> {
  const { env, stderr, stdout } = world;
  const link = path.resolve(world.cwd, out);
  const from = await linkedFolder(link);
  const result = await openResult(from, world);
  const engine = chosenEngine(options.engine, world);
  await needParts(engineParts(engine), env);
  const onLost = ({ message }: ThawError) =>
    void writeText(stderr, `the model's process ended, and another one starts: ${message}\n`);
  const { processes, bodyMegabytes, listen, allowOrigin } = options;
  const stopping = watchSignals(env, () => process.exit(130));
  try {
    const open = (one: Result) => openRoute({ result: one, engine, env, processes, onLost }, bodyMegabytes);
    const route = await Promise.race([open(result), stopping.requested]);
    if (typeof route === 'string') return process.exit(130); // nobody is answered yet
    const server = await startModelServer({ result, route, listen, origins: allowOrigin }).catch(
      async (error: unknown) => {
        await route.close();
        throw error;
      },
    );
    const url = `http://${server.address}/`;
    if (options.json) writeText(stdout, `${JSON.stringify({ kind: 'serving', url, task: result.task })}\n`);
    else writeText(stderr, `${result.name} answers at ${url} ${howToAsk(result, url)}\n`);
    const ending = new AbortController();
    void followLink(link, { from, signal: ending.signal, ...replacing(world, { server, open }) });
    await stopping.requested;
    ending.abort();
    await server.close();
  } finally {
    stopping.release();
  }
}

interface Replacing {
  readonly server: ModelServer;
  readonly open: (result: Result) => Promise<Route>;
}

/** How the server goes over to the result in another folder. The former model answers until the new one is ready. */
function replacing(world: World, { server, open }: Replacing): Pick<Following, 'serve' | 'failed'> {
  const { stderr } = world;
  return {
    async serve(folder) {
      const result = await openResult(folder, world);
      const replaced = server.replace({ result, route: await open(result) });
      writeText(stderr, `${path.basename(folder)} answers from now on\n`);
      await replaced;
    },
    failed(folder, thrown) {
      writeText(stderr, `warning: ${path.basename(folder)} is not served: ${toThawError(thrown).message}\n`);
    },
  };
}

async function openRoute(model: ModelQueueOptions, bodyMegabytes: number): Promise<Route> {
  const { task, name } = model.result;
  const { answers, labels } = objectiveOf(task);
  if (answers.areTexts) {
    const queue = await openWritingQueue(model);
    return { ...generateRoute(queue), others: labels === 'replies' ? chatEndpoints(queue, name) : [] };
  }
  return predictRoute({
    task,
    hasPairs: readsPairs(model.result),
    queue: await openAnswerQueue(model),
    bodyBytesMax: bodyMegabytes * 2 ** 20,
  });
}

/** What the model answers about, and a command that asks it. */
export function howToAsk(result: Result, url: string): string {
  const { task } = result;
  if (objectiveOf(task).labels === 'replies') {
    const asked = `'{"messages": [{"role": "user", "content": "Who…?"}]}'`;
    return `to questions; clients of OpenAI take ${url}v1\n  curl -d ${asked} ${url}v1/chat/completions`;
  }
  if (objectiveOf(task).answers.areTexts) {
    const asked = `'{"text": "The", "tokens": 50}' -H 'accept: text/event-stream'`;
    return `and writes texts on\n  curl --no-buffer -d ${asked} ${url}generate`;
  }
  const { noun, standsInLists } = modalityOf(task);
  if (standsInLists) {
    const isAsked = objectiveOf(task).labels === 'answers';
    const ofText = readsPairs(result)
      ? '{"text": "It rains.", "text_pair": "It is wet."}'
      : '{"text": "what to ask about"}';
    const sent = isAsked ? '{"question": "Who?", "context": "It was me."}' : ofText;
    return `about each ${noun}\n  curl -d '${sent}' ${url}predict`;
  }
  return `about each ${noun}\n  curl --data-binary @FILE -H 'content-type: application/octet-stream' ${url}predict`;
}
