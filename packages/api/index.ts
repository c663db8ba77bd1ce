// The public API (`import … from 'thaw'`). Like the CLI, it stays compatible across releases.

export type { RunEnded } from '@thaw/results/run-ended.ts';
export type { CommonOptions } from './command.ts';
export type { Job } from './job-file.ts';
export { type Answer, type LoadOptions, load, type Model, predict, type Sample } from './model.ts';
export { type Plan, type PlanOptions, plan } from './plan.ts';
export { type ResumeOptions, type RunEvent, type RunOptions, resume, run } from './run.ts';
export { ThawError } from './thaw-error.ts';
