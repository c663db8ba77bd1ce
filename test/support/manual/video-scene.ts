// The commands of docs/videos-on-gpus.md. The cluster scene runs those that install Thaw and open Grafana.

import { cp, mkdir, readFile } from 'node:fs/promises';
import path from 'node:path';
import { parseDocument } from 'yaml';
import { repositoryRoot } from '../../../packages/setup/locations.mjs';
import { writeVideo } from '../fixtures/small-video.ts';
import { writeFiles } from '../fixtures/temporary-folder.ts';
import { fetchFor } from './large-scenes.ts';
import type { Scene } from './play.ts';

const example = 'examples/bucket-videos.yaml';
const predictJob = 'deploy/k8s/predict-job.yaml';
/** Enough that a pod is still at work when it is deleted. */
const copiesPerColor = 450;
const model = 'hf:timm/resnet18.a1_in1k';
const colors = { red: 'lutyuv=v=220', blue: 'lutyuv=u=220' };

/** Writes the bucket's content: clips/COLOR/N.mp4, new/COLOR.mp4 and new/COLOR/N.mp4. */
export async function writeBucketVideos(folder: string): Promise<void> {
  for (const [color, filter] of Object.entries(colors)) {
    const names = [`new/${color}.mp4`, ...Array.from({ length: 40 }, (_, i) => `clips/${color}/${i}.mp4`)];
    for (const [i, name] of names.entries()) {
      await mkdir(path.dirname(path.join(folder, name)), { recursive: true });
      await writeVideo(folder, { name, seconds: 1, filter: `${filter}:y=val+${2 * i}` });
    }
    for (let i = 0; i < copiesPerColor; i++)
      await cp(path.join(folder, `clips/${color}/${i % 40}.mp4`), path.join(folder, `new/${color}/${i}.mp4`));
  }
}

/** The Indexed Job with this checkout's image, on CPUs. */
async function predictJobOnCpus(): Promise<string> {
  const job = parseDocument(
    (await readFile(path.join(repositoryRoot, predictJob), 'utf8')).replace('--gpus=1', '--gpus=0'),
  );
  const pod = ['spec', 'template', 'spec'];
  job.setIn([...pod, 'containers', 0, 'image'], 'localhost/thaw-trainer:dev');
  job.setIn([...pod, 'containers', 0, 'resources'], { requests: { cpu: '100m' } });
  job.deleteIn([...pod, 'nodeSelector']);
  return String(job);
}

const s3Curl =
  'curl -sf --aws-sigv4 aws:amz:us-east-1:s3 -u "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -H x-amz-content-sha256:UNSIGNED-PAYLOAD';
const listLabels = `${s3Curl} "$AWS_ENDPOINT_URL/videos?list-type=2&prefix=labels"`;
const secondPod = '-l job-name=predict,batch.kubernetes.io/job-completion-index=1';
const comparedParts = [
  'thaw predict out/videos s3://videos/new --csv local.csv',
  `${s3Curl} "$AWS_ENDPOINT_URL/videos/labels/new-0000[0-2]-of-00003.csv" | grep s3: | sort > parts.csv`,
  'grep s3: local.csv | sort | cmp - parts.csv',
  'wc -l < parts.csv',
  `${listLabels} | grep -o '<Key>labels/new[^<]*[^/]</Key>' | wc -l`,
  `kubectl logs --tail=-1 ${secondPod}`,
].join(' && ');

export const videoScene: Scene = {
  name: 'the video guide ends with a model that predicts',
  /** The example gets a small model and CPU trainers, four of which share the node. */
  async write(terminal) {
    await fetchFor(terminal, [model]);
    const job = parseDocument(await readFile(path.join(repositoryRoot, example), 'utf8'));
    job.setIn(['spec', 'model'], { source: model, input: { frames: 4, size: 64 } });
    job.setIn(['spec', 'trainers'], { replicas: 2, resources: { requests: { cpu: '100m' } } });
    await writeFiles(terminal.folder, { [example]: String(job), [predictJob]: await predictJobOnCpus() });
    await terminal.run('env | grep -E "^AWS_(ACCESS_KEY_ID|SECRET_ACCESS_KEY|REGION|ENDPOINT_URL)=" > s3.env');
  },
  steps: [
    { command: 'kubectl create secret generic s3 --from-env-file=s3.env', says: /created/ },
    { command: `thaw plan ${example} --link-speed 10Gbit`, says: /64 train/ },
    // The test cluster cannot reach the Hub, so the model is uploaded.
    { command: `kubectl apply -f ${example}`, first: `thaw upload ${example}`, says: /created/ },
    {
      command: 'kubectl get ftj/videos -o wide',
      first: 'kubectl wait --for=condition=Running ftj/videos --timeout=10m',
      says: /BOTTLENECK/,
    },
    {
      command: 'kubectl scale ftj/videos --replicas=4',
      shownBy: ["kubectl get ftj/videos -o 'jsonpath={.spec.trainers.replicas}'", /^4$/],
    },
    { command: "kubectl wait --for=jsonpath='{.status.completionTime}' ftj/videos --timeout=720h" },
    { command: 'thaw results videos', leaves: ['out/videos/report.html'] },
    { command: 'thaw predict out/videos s3://videos/new', says: /blue\.mp4\s+blue.*red\.mp4\s+red/s },
    { command: `kubectl apply -f ${predictJob}`, says: /created/ },
    {
      command: 'kubectl logs -l job-name=predict --prefix',
      first: `until ${listLabels} | grep -q 00001-of-00003.csv.partial/results; do sleep 0.5; done`,
    },
    {
      command: "kubectl wait --for=jsonpath='{.status.conditions[0].type}' job/predict --timeout=720h",
      first: `kubectl delete pod ${secondPod}`,
      shownBy: [comparedParts, new RegExp(`^${2 * copiesPerColor + 2}\\n3\\nresuming with \\d+ of`)],
    },
    { command: 'kubectl get job/predict', says: /3\/3/ },
  ],
};
