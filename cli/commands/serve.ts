// The command `thaw serve OUT`, which serves a trained model over HTTP until it is stopped. With --kube it prints the
// Kubernetes manifests for serving instead.

import path from 'node:path';
import { type ThawError, toThawError } from '@thaw/common/errors/thaw-error.ts';
import { labelRules } from '@thaw/common/labels/label-kinds.ts';
import { type DeviceChoice, inferenceGpusOption, prepareDevice } from '@thaw/inference/model/device-choice.ts';
import { engineOption } from '@thaw/inference/model/engine-choice.ts';
import { openTrainedModel, readsPairs, type TrainedModel } from '@thaw/inference/model/open-trained-model.ts';
import { chatEndpoints } from '@thaw/inference/serving/chat/chat-endpoints.ts';
import { type FollowOptions, followLink, linkedFolder } from '@thaw/inference/serving/follow-link.ts';
import { generateRoute } from '@thaw/inference/serving/generate-route.ts';
import { openGenerationQueue } from '@thaw/inference/serving/generation-queue.ts';
import type { ModelQueueOptions } from '@thaw/inference/serving/model-queue.ts';
import { type ModelServer, type Route, startModelServer } from '@thaw/inference/serving/model-server.ts';
import { predictRoute } from '@thaw/inference/serving/predict-route.ts';
import { openPredictionQueue } from '@thaw/inference/serving/prediction-queue.ts';
import { labelRulesOf, modalityOf, objectiveOf } from '@thaw/tasks/tasks.ts';
import { listenAddress, origins, positiveInteger } from '@thaw/terminal/command/options.ts';
import { watchSignals } from '@thaw/terminal/command/signals.ts';
import type { World } from '@thaw/terminal/command/world.ts';
import { writeText } from '@thaw/terminal/write-text.ts';
import { Command } from 'commander';
import { addClusterOptions, type ClusterOptions } from '../cluster/cluster-options.ts';
import { serveOnCluster } from '../cluster/serve-on-cluster.ts';

interface ServeOptions extends ClusterOptions, DeviceChoice {
  /** host:port */
  readonly listen: string;
  readonly bodyMegabytes: number;
  readonly allowOrigin: readonly string[];
  readonly processes?: number;
  readonly json: boolean;
  readonly image?: string;
  readonly pvc?: string;
}

export function serveCommand(world: World): Command {
  const command = new Command('serve')
    .description('serve a trained model over HTTP')
    .argument('<out>', 'output folder of a finished run or, with --kube, the job name')
    .option(
      '--listen <address>',
      'host:port to listen on; the default accepts only local connections',
      listenAddress,
      '127.0.0.1:8080',
    )
    .option('--body-megabytes <n>', 'maximum request size', positiveInteger, 64)
    .option(
      '--allow-origin <origin>',
      'allow CORS requests from this origin, such as https://example.com, or "*" for all',
      origins,
      [],
    )
    .option(
      '--processes <n>',
      'number of model worker processes (default: 1 on a GPU, else based on CPU cores and memory)',
      positiveInteger,
    )
    .option('--json', 'print the URL as JSON to stdout', false)
    .addOption(engineOption())
    .addOption(inferenceGpusOption())
    .option('--image <image>', "image of the serving pods (default: the operator's trainer image)")
    .option('--pvc <name>', "PersistentVolumeClaim that contains the model (default: the job's, or thaw)")
    .action((out: string, options: ServeOptions, self: Command) =>
      options.kube
        ? serveOnCluster(world, out, { ...options, arguments: forwardedArguments(self) })
        : serve(world, out, options),
    );
  return addClusterOptions(command, {
    kube: 'print Kubernetes manifests that serve the model, for `kubectl apply -f -`',
    localOnly: ['listen', 'json'],
    clusterOnly: ['image', 'pvc'],
  });
}

/** Returns the explicitly given options, to be passed on to the pod. */
function forwardedArguments(command: Command): readonly string[] {
  const { allowOrigin, bodyMegabytes, engine, gpus, processes } = command.opts<ServeOptions>();
  const isGiven = (name: string): boolean => command.getOptionValueSource(name) === 'cli';
  return [
    ...(isGiven('bodyMegabytes') ? ['--body-megabytes', String(bodyMegabytes)] : []),
    ...allowOrigin.flatMap((origin) => ['--allow-origin', origin]),
    ...(processes === undefined ? [] : ['--processes', String(processes)]),
    ...(isGiven('engine') ? ['--engine', engine] : []),
    ...(gpus === undefined ? [] : ['--gpus', String(gpus)]),
  ];
}

async function serve(world: World, out: string, options: ServeOptions): Promise<void> {
  const { env, stderr, stdout } = world;
  const link = path.resolve(world.cwd, out);
  const from = await linkedFolder(link);
  const result = await openTrainedModel(from, world);
  const device = await prepareDevice(options, world);
  const onLost = ({ message }: ThawError) =>
    void writeText(stderr, `the model's process exited and is being restarted: ${message}\n`);
  const { processes, bodyMegabytes, listen, allowOrigin } = options;
  const stopping = watchSignals(env, () => process.exit(130));
  try {
    const open = (one: TrainedModel) => openRoute({ ...device, result: one, processes, onLost }, bodyMegabytes);
    const route = await Promise.race([open(result), stopping.requested]);
    if (typeof route === 'string') return process.exit(130); // no requests to drain yet
    const access = { listen, origins: allowOrigin, tokenFile: env.THAW_SERVE_TOKEN_FILE || undefined };
    const server = await startModelServer({ result, route, ...access }).catch(async (error: unknown) => {
      await route.close();
      throw error;
    });
    const url = `http://${server.address}/`;
    if (options.json) writeText(stdout, `${JSON.stringify({ kind: 'serving', url, task: result.task })}\n`);
    else writeText(stderr, `serving ${result.name} at ${url} ${requestExample(result, url)}\n`);
    const ending = new AbortController();
    void followLink(link, { from, signal: ending.signal, ...hotSwapHandlers(world, { server, open }) });
    await stopping.requested;
    ending.abort();
    await server.close();
  } finally {
    stopping.release();
  }
}

interface HotSwapOptions {
  readonly server: ModelServer;
  readonly open: (result: TrainedModel) => Promise<Route>;
}

/**
 * Hot-swaps the served model for the one in another folder. The previous model handles requests until the new one is
 * ready.
 */
function hotSwapHandlers(world: World, { server, open }: HotSwapOptions): Pick<FollowOptions, 'serve' | 'failed'> {
  const { stderr } = world;
  return {
    async serve(folder) {
      const result = await openTrainedModel(folder, world);
      const replaced = server.replace({ result, route: await open(result) });
      writeText(stderr, `now serving ${path.basename(folder)}\n`);
      await replaced;
    },
    failed(folder, thrown) {
      writeText(stderr, `warning: cannot serve ${path.basename(folder)}: ${toThawError(thrown).message}\n`);
    },
  };
}

async function openRoute(model: ModelQueueOptions, bodyMegabytes: number): Promise<Route> {
  const { task, name } = model.result;
  const { predictions, labels } = objectiveOf(task);
  if (predictions.isGenerative) {
    const queue = await openGenerationQueue(model);
    return {
      ...generateRoute(queue),
      others: labelRules(labels).textLayout === 'conversation' ? chatEndpoints(queue, name) : [],
    };
  }
  return predictRoute({
    task,
    hasPairs: readsPairs(model.result),
    queue: await openPredictionQueue(model),
    bodyBytesMax: bodyMegabytes * 2 ** 20,
  });
}

/** Describes the model's input and gives an example curl command. */
export function requestExample(result: TrainedModel, url: string): string {
  const { task } = result;
  if (labelRulesOf(task).textLayout === 'conversation') {
    const request = `'{"messages": [{"role": "user", "content": "Who…?"}]}'`;
    return `for chat; OpenAI-compatible base URL: ${url}v1\n  curl -d ${request} ${url}v1/chat/completions`;
  }
  if (objectiveOf(task).predictions.isGenerative) {
    const request = `'{"text": "The", "tokens": 50}' -H 'accept: text/event-stream'`;
    return `for text generation\n  curl --no-buffer -d ${request} ${url}generate`;
  }
  const { noun, canBeInline } = modalityOf(task);
  if (canBeInline) {
    const isQuestionAnswering = labelRulesOf(task).textLayout === 'question';
    const exampleBody = readsPairs(result)
      ? '{"text": "It rains.", "text_pair": "It is wet."}'
      : '{"text": "your text"}';
    const sent = isQuestionAnswering ? '{"question": "Who?", "context": "It was me."}' : exampleBody;
    return `for predictions on ${noun}s\n  curl -d '${sent}' ${url}predict`;
  }
  return `for predictions on ${noun}s\n  curl --data-binary @FILE -H 'content-type: application/octet-stream' ${url}predict`;
}
