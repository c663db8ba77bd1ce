# Made from services/common/sweep/schema.ts by `npm run generate`; change it there.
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
          description: Compared or failed / planned.
        - name: Training
          type: integer
          jsonPath: .status.training
          description: Trials that train now.
        - name: Best
          type: string
          jsonPath: .status.best.figure
          description: On the validation set.
        - name: Trial
          type: string
          jsonPath: .status.best.job
          description: FineTuneJob of the best trial.
        - name: Reason
          type: string
          jsonPath: .status.reason
          description: What is in the way; conditions say more.
        - name: Age
          type: date
          jsonPath: .metadata.creationTimestamp
      subresources:
        status: {}
      schema:
        openAPIV3Schema:
          type: object
          description: Tries a job of Thaw with other values, and keeps what does best.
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
              description: What is varied, and how much may be tried.
              type: object
              required:
                - job
                - parameters
              properties:
                job:
                  description: The job that every trial is a variation of, as in a FineTuneJob.
                  x-kubernetes-preserve-unknown-fields: true
                parameters:
                  description: Fields of the job, such as `train.optimizer.adamw.learningRate`, and the values that they are tried with.
                  type: object
                  additionalProperties:
                    description: "The values of one field: exactly one key."
                    type: object
                    properties:
                      values:
                        description: A list of values, each of any kind that the field takes.
                        type: array
                        items:
                          x-kubernetes-preserve-unknown-fields: true
                        minItems: 1
                        maxItems: 1000
                      uniform:
                        description: Any number between two, all as likely.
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
                        description: "Any number between two, each order of magnitude as likely: for learning rates and penalties."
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
                        description: Any whole number from one to another.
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
                  description: "How values are chosen: exactly one key. Default: grid where every parameter is a list, else bayesian."
                  type: object
                  properties:
                    grid:
                      description: Every combination of the listed values, once.
                      type: object
                    random:
                      description: Values are drawn at random.
                      type: object
                    bayesian:
                      description: Values are drawn where the best trials so far had theirs (a tree-structured Parzen estimator), after ten at random.
                      type: object
                  x-kubernetes-validations:
                    - rule: "[has(self.grid), has(self.random), has(self.bayesian)].filter(x, x == true).size() == 1"
                      message: exactly one of grid, random, bayesian is expected
                trials:
                  description: "Most trials. Default: as many as a grid has, else 20."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1000
                minutes:
                  description: Time after which no trial begins or goes on, but the best one, which is trained to its end.
                  type: number
                  minimum: 0
                  exclusiveMinimum: true
                atOnce:
                  description: "Trials that train at the same time. Default: as many as there is room for."
                  type: integer
                  format: int32
                  minimum: 1
                  maximum: 1000
                halving:
                  description: "Successive halving: trials stop early and only the best go on, as in ASHA. `halving: {}` turns it on. Without it every trial is trained to its end."
                  type: object
                  properties:
                    epochs:
                      description: "Epochs after which trials are first compared, counted from the first stage that trials do not share. Default: as few as leave one trial at the end."
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 1000000000
                    factor:
                      description: One of this many trials goes on, for this many times the epochs.
                      default: 3
                      type: integer
                      format: int32
                      minimum: 2
                      maximum: 10
                testAll:
                  description: "true: every trial is trained to its end and tested, and the sweep says mean and spread of the figures. For trials that differ by chance alone, such as the folds of a cross-validation or several seeds."
                  type: boolean
                metric:
                  description: "The figure of the validation set that trials are compared by. Default: the job's output.metric."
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
                    - momentMap
                failuresMax:
                  description: Trials that may fail before the sweep does.
                  default: 3
                  type: number
                  minimum: 0
                seed:
                  description: Of the values that are drawn at random.
                  default: 1
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 4294967295
                suspend:
                  description: "true: its trials are stored and every pod goes; false: they go on from there. Only on Kubernetes."
                  default: false
                  type: boolean
            status:
              type: object
              description: What the operator has observed.
              properties:
                conditions:
                  type: array
                  description: What holds now, and why. `kubectl wait --for=condition=Complete` waits for one.
                  items:
                    type: object
                    description: One statement.
                    properties:
                      type:
                        type: string
                        description: Complete, Failed, Running, Suspended, Resizing or Degraded. The first two come once and stay.
                        maxLength: 65536
                      status:
                        type: string
                        description: True, False or Unknown.
                        maxLength: 65536
                      reason:
                        type: string
                        description: Why, in one word for programs.
                        maxLength: 65536
                      message:
                        type: string
                        description: Why, in a sentence for people.
                        maxLength: 65536
                      observedGeneration:
                        type: integer
                        format: int64
                        description: metadata.generation of the job that it is about.
                      lastTransitionTime:
                        type: string
                        description: When its status changed last, as 2030-01-31T12:00:00Z.
                        maxLength: 65536
                  maxItems: 4096
                observedGeneration:
                  type: integer
                  format: int64
                  description: metadata.generation of the sweep that the status is about.
                state:
                  type: string
                  description: In one word, for people. Programs read the conditions.
                  maxLength: 65536
                reason:
                  type: string
                  description: Why no trial trains, or why the sweep failed; absent where nothing is wrong.
                  maxLength: 65536
                startTime:
                  type: string
                  description: When the first trial began to train, as 2030-01-31T12:00:00Z.
                  maxLength: 65536
                completionTime:
                  type: string
                  description: When the sweep was over, as 2030-01-31T12:00:00Z.
                  maxLength: 65536
                activeSeconds:
                  type: integer
                  format: int64
                  description: How long it had trained before its last suspension.
                activeSince:
                  type: string
                  description: Since when it trains without a break, as 2030-01-31T12:00:00Z.
                  maxLength: 65536
                begunWith:
                  type: string
                  description: Digest of the fields that cannot be changed while it runs.
                  maxLength: 65536
                tried:
                  type: string
                  description: "Trials that were compared or failed, and that are planned: 5/12."
                  maxLength: 65536
                training:
                  type: integer
                  format: int64
                  description: Trials that train now.
                best:
                  type: object
                  description: The best trial so far.
                  properties:
                    job:
                      type: string
                      description: Name of its FineTuneJob.
                      maxLength: 65536
                    figure:
                      type: string
                      description: On the validation set.
                      maxLength: 65536
                    settings:
                      type: string
                      description: Its values, for people.
                      maxLength: 65536
                tested:
                  type: string
                  description: Mean and spread of the tests, for people; only where every trial is tested.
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
                        description: From 1 on. Its FineTuneJob has it in its name.
                      state:
                        type: string
                        description: "running, paused, trained, failed, or impossible: its values make no job together."
                        maxLength: 65536
                      settings:
                        type: string
                        description: Its values, for people.
                        maxLength: 65536
                      places:
                        type: array
                        description: Places of its values in their ranges, by fields in alphabetical order.
                        items:
                          type: number
                          description: From 0 to 1.
                        maxItems: 4096
                      standings:
                        type: array
                        description: What it came to, each time that it was compared.
                        items:
                          type: object
                          description: One comparison.
                          properties:
                            epochs:
                              type: integer
                              format: int64
                              description: Epochs that were trained, from the first stage that trials do not share.
                            value:
                              type: number
                              description: The validation figure that decides.
                            loss:
                              type: number
                              description: Validation loss of the same epoch, which decides between equal ones.
                        maxItems: 4096
                      failure:
                        type: string
                        description: Why it has failed, or is impossible.
                        maxLength: 65536
                      test:
                        type: object
                        description: What its test has shown, by the names of the metrics; only where every trial is tested.
                        additionalProperties:
                          type: number
                        maxProperties: 4096
                  maxItems: 4096
                winner:
                  type: integer
                  format: int64
                  description: Number of the trial that was chosen.
                result:
                  type: object
                  description: What the best trial has brought; only of a sweep that is Complete.
                  properties:
                    weightsDigest:
                      type: string
                      description: "Of the trained weights: the same for any number of trainers."
                      maxLength: 65536
                    uri:
                      type: string
                      description: Claim and folder that the result lies in. `thaw results NAME` fetches it.
                      maxLength: 65536
                    metrics:
                      type: object
                      description: Figures of the test by their names.
                      additionalProperties:
                        type: string
                        maxLength: 65536
                      maxProperties: 4096
              x-kubernetes-preserve-unknown-fields: true
