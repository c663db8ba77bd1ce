// The valid values of a job's `task`. tasks.ts defines each of them.

export const taskNames = [
  'imageClassification',
  'videoClassification',
  'imageTagging',
  'videoTagging',
  'languageModeling',
  'chat',
  'textClassification',
  'textTagging',
  'tokenClassification',
  'questionAnswering',
  'regression',
  'textRegression',
  'semanticSegmentation',
  'objectDetection',
  'instanceSegmentation',
  'keypointDetection',
  'actionDetection',
] as const;

export type TaskName = (typeof taskNames)[number];
