// The manual's commands that run locally with tiny models, with their fixtures, order and expected results.

import * as folders from './folders.ts';
import type { Scene } from './play.ts';
import { projectScene } from './project-scene.ts';

const training = /epoch +\d/;

export const scenes: readonly Scene[] = [
  {
    name: 'photos, with the default model',
    write: folders.photos,
    steps: [
      { command: 'thaw run photos', leaves: ['photos.yaml', 'out/photos/report.html', 'out/photos/README.md'] },
      { command: 'thaw predict out/photos new.jpg', says: /new\.jpg\s+circle/ },
      { command: 'thaw label out/photos new-photos/ --limit 100 --to todo', leaves: ['todo'] },
      { command: 'thaw evaluate out/photos more-photos', says: /accuracy/ },
      {
        command: 'thaw embed out/photos photos --out photos.parquet',
        says: /40 embeddings/,
        leaves: ['photos.parquet'],
      },
      {
        command: 'thaw nearest photos.parquet new.jpg --page nearest.html',
        says: /^new\.jpg\n +[\d.]+ +photos\/circle\//m,
        leaves: ['nearest.html'],
      },
      { command: 'thaw model export out/photos --format onnx', leaves: ['out/photos/model/model.onnx'] },
      {
        command: 'thaw serve out/photos',
        says: /serving photos at http:\/\/127\.0\.0\.1:8080\//,
        endsAtCtrlC: 0,
        shownBy: ['curl http://127.0.0.1:8080/', /<html/],
      },
      {
        command: 'curl --data-binary @new.jpg http://127.0.0.1:8080/predict',
        says: /^{"label":"circle","probability":/,
      },
    ],
  },
  {
    name: 'a table of texts',
    write: folders.reviews,
    steps: [{ command: 'thaw run reviews.csv', leaves: ['reviews.yaml', 'out/reviews/report.html'] }],
  },
  {
    name: 'a checkout after a run',
    write: folders.checkout,
    steps: [
      { command: './thaw predict out/digits examples/pictures/seven.png', says: /seven\.png\s+(circle|square)/ },
      { command: 'thaw status out/digits', says: /succeeded/i },
      { command: 'thaw cache ls', says: /stage head/ },
      {
        command: 'thaw cache gc --max-bytes 20Gi --max-age 30d',
        shownBy: ['thaw cache ls', /stage head/],
      },
      { command: 'thaw cache gc --all', shownBy: ['thaw cache ls | grep -c "stage head"', /^0$/m] },
    ],
  },
  {
    name: 'learning-rate search and cross-validation',
    write: folders.photoJobs,
    steps: [
      { command: 'thaw lr-find job.yaml', says: /learningRate/ },
      { command: 'thaw run photos.yaml --folds 5', leaves: ['out/photos-folds/report.html', 'out/photos-folds/best'] },
    ],
  },
  {
    name: 'a sweep',
    write: folders.sweep,
    steps: [
      { command: 'thaw plan rates.yaml', says: /trials +3,/ },
      { command: 'thaw run rates.yaml', leaves: ['out/rates/best.yaml', 'out/rates/trials/003.yaml'] },
      { command: 'thaw predict out/rates/best new.jpg', says: /new\.jpg\s+(circle|square)/ },
    ],
  },
  {
    name: 'objects',
    write: folders.objects,
    steps: [
      { command: 'thaw data check job.yaml --preview samples.html', leaves: ['samples.html'] },
      { command: 'thaw predict OUT images/ --draw marked', shownBy: ['ls marked', /^one\./] },
    ],
  },
  projectScene,
  {
    name: 'long videos',
    write: folders.matches,
    steps: [
      { command: 'thaw run matches.yaml', leaves: ['out/matches/report.html'] },
      { command: 'thaw predict out/matches match.mp4 --draw found', leaves: ['found/moments.html'] },
    ],
  },
  {
    name: 'questions',
    write: folders.questions,
    steps: [{ command: 'thaw predict OUT letter.txt --question "Where does Ada live?"', says: /\d %/ }],
  },
  {
    name: 'a language model',
    write: folders.languageModel,
    steps: [
      { command: 'thaw generate OUT "Dear" --temperature 0', says: /^Dear./s },
      { command: 'thaw evaluate OUT other-texts', says: /perplexity +\d/ },
    ],
  },
  {
    name: 'a chat model',
    write: folders.chat,
    steps: [
      {
        command: 'thaw data check chat.yaml --preview rows.html',
        says: /all 120 conversations/,
        leaves: ['rows.html'],
      },
      { command: 'thaw generate out/chat "Who came?" --system "Be short."', says: /\S/ },
    ],
  },
  {
    name: 'the live page on the network',
    write: folders.endlessJob,
    needsOwnNetwork: true,
    steps: [
      {
        command: 'THAW_PAGE_LISTEN=0.0.0.0:7003 thaw run job.yaml --insecure-plaintext',
        says: training,
        endsAtCtrlC: 130,
        shownBy: [`curl "http://10.0.0.5:7003/$(thaw status job.yaml | grep -o '?token=.*')"`, /<html/],
      },
    ],
  },
  {
    name: 'a machine that joins',
    write: folders.endlessJob,
    needsOwnNetwork: true,
    steps: [
      { command: 'thaw certs certs', leaves: ['certs/ca.pem', 'certs/trainer-key.pem', 'certs/operator.pem'] },
      { command: 'thaw run job.yaml --certs certs --listen 10.0.0.5:7000', says: training, endsAtCtrlC: 130 },
      {
        command: 'thaw join 10.0.0.5:7000 --certs certs --token token',
        first: 'cp out/photos/.thaw/token token',
        says: /joining photos at 10\.0\.0\.5:7000/,
        endsAtCtrlC: 0,
        shownBy: ['THAW_CERTS=certs thaw status out/photos', /trainers +2 of/],
      },
    ],
  },
];
