# Each pod runs one shard into parts/ of a shared volume. A pod that is started again resumes.
# Set the image, the claim, and the arguments at the end; SHARDS must equal completions.
apiVersion: batch/v1
kind: Job
metadata:
  name: witan
spec:
  completionMode: Indexed
  completions: 64
  parallelism: 16
  backoffLimit: 64
  podFailurePolicy:
    rules:
      # An invalid option doesn't get better by trying again.
      - action: FailJob
        onExitCodes: {containerName: witan, operator: In, values: [2]}
      - action: Ignore
        onPodConditions: [{type: DisruptionTarget}]
  template:
    spec:
      restartPolicy: Never
      volumes:
        - name: results
          persistentVolumeClaim: {claimName: witan-results}  # ReadWriteMany
      containers:
        - name: witan
          image: registry.example.com/witan:0.1.0
          workingDir: /results
          volumeMounts: [{name: results, mountPath: /results}]
          resources:
            requests: {cpu: "2", memory: 1Gi}
          env: [{name: SHARDS, value: "64"}]
          command:
            - sh
            - -c
            - |
              shard=`expr $JOB_COMPLETION_INDEX + 1`
              mkdir -p parts
              witan "$@" --shard "$shard/$SHARDS" --jobs 2 --out "parts/$shard"
              code=$?
              # A violation is a result, which the merge reports, and not a failure of the pod.
              case $code in 1 | 3 | 4) exit 0 ;; *) exit $code ;; esac
            - sh
          args: [campaign, --count, "100000"]
