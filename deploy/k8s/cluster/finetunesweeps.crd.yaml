# Generated from packages/sweep/schema.ts by `npm run generate`. Do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: finetunesweeps.thaw.dev
spec:
  group: thaw.dev
  scope: Namespaced
  names:
    kind: FineTuneSweep
    listKind: FineTuneSweepList
    plural: finetunesweeps
    singular: finetunesweep
    shortNames:
      - fts
  versions:
    - name: v1alpha1
      served: true
      storage: true
      additionalPrinterColumns:
        - name: State
          type: string
          jsonPath: .status.state
        - name: Tried
          type: string
          jsonPath: .status.tried
          description: Evaluated or failed trials / planned trials.
        - name: Training
          type: integer
          jsonPath: .status.training
          description: Number of running trials.
        - name: Best
          type: string
          jsonPath: .status.best.figure
          description: Best validation metric.
        - name: Trial
          type: string
          jsonPath: .status.best.job
          description: FineTuneJob of the best trial.
        - name: Reason
          type: string
          jsonPath: .status.reason
          description: Why the sweep is blocked. See the conditions for details.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: "A hyperparameter search: trains a Thaw job with different values and keeps the best model."
          required:
            - spec
          properties:
            apiVersion:
              type: string
              description: Always thaw.dev/v1alpha1.
            kind:
              type: string
              description: Always FineTuneSweep.
            metadata:
              type: object
              properties:
                name:
                  type: string
                  maxLength: 35
                  pattern: ^[a-z]([-a-z0-9]*[a-z0-9])?$
            spec:
              description: The base job, search space, search strategy and budget.
              type: object
              required:
                - job
                - parameters
              properties:
                job:
                  description: The base job of all trials, as the spec of a FineTuneJob.
                  x-kubernetes-preserve-unknown-fields: true
                parameters:
                  description: "The hyperparameters to tune: job fields, such as `train.optimizer.adamw.learningRate`, with their search spaces."
                  type: object
                  additionalProperties:
                    description: "The search space of one field: exactly one key."
                    type: object
                    properties:
                      values:
                        description: A list of values of any type that the field accepts.
                        type: array
                        items:
                          x-kubernetes-preserve-unknown-fields: true
                        minItems: 1
                        maxItems: 1000
                      uniform:
                        description: A number sampled uniformly between min and max.
                        type: object
                        properties:
                          min:
                            description: Smallest value.
                            type: number
                          max:
                            description: Largest value.
                            type: number
                        required:
                          - min
                          - max
                      logUniform:
                        description: A number sampled log-uniformly between min and max, for learning rates and regularization.
                        type: object
                        properties:
                          min:
                            description: Smallest value.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                          max:
                            description: Largest value.
                            type: number
                            minimum: 0
                            exclusiveMinimum: true
                        required:
                          - min
                          - max
                      integers:
                        description: An integer from min to max, inclusive.
                        type: object
                        properties:
                          min:
                            description: Smallest value.
                            type: integer
                            format: int64
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                          max:
                            description: Largest value.
                            type: integer
                            format: int64
                            minimum: -9007199254740991
                            maximum: 9007199254740991
                        required:
                          - min
                          - max
                    minProperties: 1
                    maxProperties: 1
                  maxProperties: 256
                search:
                  description: "The search strategy: exactly one key. Default: grid if every parameter is a list, otherwise bayesian."
                  type: object
                  properties:
                    grid:
                      description: "Grid search: tries every combination of the listed values once."
                      type: object
                    random:
                      description: Random search.
                      type: object
                    bayesian:
                      description: Bayesian optimization with a tree-structured Parzen estimator (TPE), after ten random trials.
                      type: object
                  x-kubernetes-validations:
                    - rule: "[has(self.grid), has(self.random), has(self.bayesian)].filter(x, x == true).size() == 1"
                      message: exactly one of grid, random, bayesian is expected
                trials:
                  description: "Maximum number of trials. Default: the size of the grid, or 20 for other searches."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1000
                minutes:
                  description: Time budget in minutes. After it, no trial starts or resumes except the best, which trains to completion.
                  type: number
                  minimum: 0
                  exclusiveMinimum: true
                atOnce:
                  description: "Number of concurrent trials. Default: as many as the resources allow."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1000
                halving:
                  description: "Successive halving (as in ASHA) stops weak trials early. Enable it with `halving: {}`. Without it, every trial trains to completion."
                  type: object
                  properties:
                    epochs:
                      description: "Epochs before the first comparison, counted from the first stage that trials do not share. Default: chosen so that one trial remains at the end."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000000
                    factor:
                      description: "Reduction factor: the best 1/factor of the trials continue, to factor times as many epochs."
                      default: 3
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 10
                testAll:
                  description: Trains every trial to completion, tests it, and reports the mean and standard deviation of the metrics. Intended for cross-validation folds or multiple seeds.
                  type: boolean
                metric:
                  description: "The validation metric used to compare trials. Default: the job's output.metric."
                  type: string
                  enum:
                    - loss
                    - accuracy
                    - balancedAccuracy
                    - macroF1
                    - auc
                    - averagePrecision
                    - microF1
                    - perplexity
                    - nextTokens
                    - entityF1
                    - tokenAccuracy
                    - exactMatch
                    - answerF1
                    - mae
                    - r2
                    - meanIou
                    - pixelAccuracy
                    - map50
                    - map
                    - maskMap50
                    - maskMap
                    - keypointMap50
                    - keypointMap
                    - temporalMap
                    - momentMap
                failuresMax:
                  description: Number of failed trials tolerated before the sweep fails.
                  default: 3
                  type: number
                  minimum: 0
                seed:
                  description: Random seed for sampling hyperparameter values.
                  default: 1
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 4294967295
                suspend:
                  description: Set to true to checkpoint all trials and delete their pods, and back to false to resume. Kubernetes only.
                  default: false
                  type: boolean
            status:
              type: object
              description: The most recently observed status of the sweep.
              properties:
                conditions:
                  type: array
                  description: Current conditions. Wait for one with `kubectl wait --for=condition=Complete`.
                  items:
                    type: object
                    description: One condition.
                    properties:
                      type:
                        type: string
                        description: Complete, Failed, Running, Suspended, Resizing, Degraded, SlowExchange, TrainersIdle, CacheTooSmall, Preprocessing or TrainersBlocked. Complete and Failed are terminal.
                        maxLength: 65536
                      status:
                        type: string
                        description: True, False or Unknown.
                        maxLength: 65536
                      reason:
                        type: string
                        description: Machine-readable reason for the condition.
                        maxLength: 65536
                      message:
                        type: string
                        description: Human-readable explanation of the condition.
                        maxLength: 65536
                      observedGeneration:
                        type: integer
                        format: int64
                        description: The metadata.generation that the condition is based on.
                      lastTransitionTime:
                        type: string
                        description: Time of the last status change, such as 2030-01-31T12:00:00Z.
                        maxLength: 65536
                  maxItems: 4096
                observedGeneration:
                  type: integer
                  format: int64
                  description: The metadata.generation that the status is based on.
                state:
                  type: string
                  description: One-word summary for display. Programs should read the conditions.
                  maxLength: 65536
                reason:
                  type: string
                  description: Why no trial is running, or why the sweep failed. Absent if the sweep is healthy.
                  maxLength: 65536
                startTime:
                  type: string
                  description: Time when the first trial started training, such as 2030-01-31T12:00:00Z.
                  maxLength: 65536
                completionTime:
                  type: string
                  description: Time when the sweep finished, such as 2030-01-31T12:00:00Z.
                  maxLength: 65536
                activeSeconds:
                  type: integer
                  format: int64
                  description: Seconds that the sweep ran before it was last suspended.
                activeSince:
                  type: string
                  description: Time when the sweep last started or resumed, such as 2030-01-31T12:00:00Z.
                  maxLength: 65536
                begunWith:
                  type: string
                  description: Digest of the fields that are immutable while the sweep runs.
                  maxLength: 65536
                tried:
                  type: string
                  description: Evaluated or failed trials out of the planned trials, such as 5/12.
                  maxLength: 65536
                training:
                  type: integer
                  format: int64
                  description: Number of running trials.
                best:
                  type: object
                  description: The best trial so far.
                  properties:
                    job:
                      type: string
                      description: Name of the trial's FineTuneJob.
                      maxLength: 65536
                    figure:
                      type: string
                      description: Validation metric, for display.
                      maxLength: 65536
                    settings:
                      type: string
                      description: Hyperparameter values, for display.
                      maxLength: 65536
                tested:
                  type: string
                  description: Mean and standard deviation of the test metric, for display. Set only if every trial is tested.
                  maxLength: 65536
                trials:
                  type: array
                  description: Every trial.
                  items:
                    type: object
                    description: One trial.
                    properties:
                      number:
                        type: integer
                        format: int64
                        description: Trial number, starting at 1. It is part of the name of the trial's FineTuneJob.
                      state:
                        type: string
                        description: running, paused, trained, failed, or impossible (the combination of values is not a valid job).
                        maxLength: 65536
                      settings:
                        type: string
                        description: Hyperparameter values, for display.
                        maxLength: 65536
                      places:
                        type: array
                        description: Relative position of each value within its search range, in alphabetical order of the fields.
                        items:
                          type: number
                          description: From 0 to 1.
                        maxItems: 4096
                      standings:
                        type: array
                        description: Validation results at each comparison.
                        items:
                          type: object
                          description: One comparison.
                          properties:
                            epochs:
                              type: integer
                              format: int64
                              description: Epochs trained, counted from the first stage that trials do not share.
                            value:
                              type: number
                              description: Value of the validation metric used to compare trials.
                            loss:
                              type: number
                              description: Validation loss of the same epoch, used to break ties.
                        maxItems: 4096
                      failure:
                        type: string
                        description: Why the trial failed or is impossible.
                        maxLength: 65536
                      test:
                        type: object
                        description: Test metrics, by name. Set only if every trial is tested.
                        additionalProperties:
                          type: number
                        maxProperties: 4096
                  maxItems: 4096
                winner:
                  type: integer
                  format: int64
                  description: Number of the winning trial.
                result:
                  type: object
                  description: The best trial's trained model. Set only when the sweep is Complete.
                  properties:
                    weightsDigest:
                      type: string
                      description: Digest of the trained weights. It is identical for any number of trainers.
                      maxLength: 65536
                    uri:
                      type: string
                      description: PersistentVolumeClaim and folder of the trained model. Download it with `thaw results NAME`.
                      maxLength: 65536
                    metrics:
                      type: object
                      description: Test metrics, by name.
                      additionalProperties:
                        type: string
                        maxLength: 65536
                      maxProperties: 4096
              x-kubernetes-preserve-unknown-fields: true
