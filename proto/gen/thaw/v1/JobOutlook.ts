// Original file: thaw/v1/jobs.proto


export interface JobOutlook {
  'operation'?: (string);
  'action'?: (string);
  'samplesDone'?: (number | string);
  'samplesPlanned'?: (number | string);
  'samplesPerSecond'?: (number | string);
  'bottleneck'?: (string);
  'doublingSavedSeconds'?: (number | string);
}

export interface JobOutlook__Output {
  'operation': (string);
  'action': (string);
  'samplesDone': (number);
  'samplesPlanned': (number);
  'samplesPerSecond': (number);
  'bottleneck': (string);
  'doublingSavedSeconds': (number);
}
