// Original file: thaw/v1/session.proto

import type { Hello as _thaw_v1_Hello, Hello__Output as _thaw_v1_Hello__Output } from '../../thaw/v1/Hello.ts';
import type { Ready as _thaw_v1_Ready, Ready__Output as _thaw_v1_Ready__Output } from '../../thaw/v1/Ready.ts';
import type { Heartbeat as _thaw_v1_Heartbeat, Heartbeat__Output as _thaw_v1_Heartbeat__Output } from '../../thaw/v1/Heartbeat.ts';
import type { DirectiveAck as _thaw_v1_DirectiveAck, DirectiveAck__Output as _thaw_v1_DirectiveAck__Output } from '../../thaw/v1/DirectiveAck.ts';
import type { Report as _thaw_v1_Report, Report__Output as _thaw_v1_Report__Output } from '../../thaw/v1/Report.ts';
import type { BadSamples as _thaw_v1_BadSamples, BadSamples__Output as _thaw_v1_BadSamples__Output } from '../../thaw/v1/BadSamples.ts';
import type { Failure as _thaw_v1_Failure, Failure__Output as _thaw_v1_Failure__Output } from '../../thaw/v1/Failure.ts';
import type { Goodbye as _thaw_v1_Goodbye, Goodbye__Output as _thaw_v1_Goodbye__Output } from '../../thaw/v1/Goodbye.ts';
import type { CheckpointTaken as _thaw_v1_CheckpointTaken, CheckpointTaken__Output as _thaw_v1_CheckpointTaken__Output } from '../../thaw/v1/CheckpointTaken.ts';
import type { Leaving as _thaw_v1_Leaving, Leaving__Output as _thaw_v1_Leaving__Output } from '../../thaw/v1/Leaving.ts';
import type { BestStored as _thaw_v1_BestStored, BestStored__Output as _thaw_v1_BestStored__Output } from '../../thaw/v1/BestStored.ts';
import type { Extracted as _thaw_v1_Extracted, Extracted__Output as _thaw_v1_Extracted__Output } from '../../thaw/v1/Extracted.ts';
import type { CacheProblem as _thaw_v1_CacheProblem, CacheProblem__Output as _thaw_v1_CacheProblem__Output } from '../../thaw/v1/CacheProblem.ts';
import type { CompileChoice as _thaw_v1_CompileChoice, CompileChoice__Output as _thaw_v1_CompileChoice__Output } from '../../thaw/v1/CompileChoice.ts';

export interface TrainerMessage {
  'hello'?: (_thaw_v1_Hello | null);
  'ready'?: (_thaw_v1_Ready | null);
  'heartbeat'?: (_thaw_v1_Heartbeat | null);
  'ack'?: (_thaw_v1_DirectiveAck | null);
  'report'?: (_thaw_v1_Report | null);
  'badSamples'?: (_thaw_v1_BadSamples | null);
  'failure'?: (_thaw_v1_Failure | null);
  'goodbye'?: (_thaw_v1_Goodbye | null);
  'checkpointTaken'?: (_thaw_v1_CheckpointTaken | null);
  'leaving'?: (_thaw_v1_Leaving | null);
  'bestStored'?: (_thaw_v1_BestStored | null);
  'extracted'?: (_thaw_v1_Extracted | null);
  'cacheProblem'?: (_thaw_v1_CacheProblem | null);
  'compileChecked'?: (_thaw_v1_CompileChoice | null);
  'body'?: "hello"|"ready"|"heartbeat"|"ack"|"report"|"badSamples"|"failure"|"goodbye"|"checkpointTaken"|"leaving"|"bestStored"|"extracted"|"cacheProblem"|"compileChecked";
}

export interface TrainerMessage__Output {
  'hello'?: (_thaw_v1_Hello__Output | null);
  'ready'?: (_thaw_v1_Ready__Output | null);
  'heartbeat'?: (_thaw_v1_Heartbeat__Output | null);
  'ack'?: (_thaw_v1_DirectiveAck__Output | null);
  'report'?: (_thaw_v1_Report__Output | null);
  'badSamples'?: (_thaw_v1_BadSamples__Output | null);
  'failure'?: (_thaw_v1_Failure__Output | null);
  'goodbye'?: (_thaw_v1_Goodbye__Output | null);
  'checkpointTaken'?: (_thaw_v1_CheckpointTaken__Output | null);
  'leaving'?: (_thaw_v1_Leaving__Output | null);
  'bestStored'?: (_thaw_v1_BestStored__Output | null);
  'extracted'?: (_thaw_v1_Extracted__Output | null);
  'cacheProblem'?: (_thaw_v1_CacheProblem__Output | null);
  'compileChecked'?: (_thaw_v1_CompileChoice__Output | null);
  'body'?: "hello"|"ready"|"heartbeat"|"ack"|"report"|"badSamples"|"failure"|"goodbye"|"checkpointTaken"|"leaving"|"bestStored"|"extracted"|"cacheProblem"|"compileChecked";
}
