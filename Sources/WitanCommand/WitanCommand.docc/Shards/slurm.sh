#!/bin/sh
#SBATCH --job-name=witan
#SBATCH --array=1-64
#SBATCH --cpus-per-task=4
#SBATCH --time=4:00:00
#SBATCH --requeue

# usage: sbatch slurm.sh campaign --count 100000
#        sbatch slurm.sh experiment sweep.json
#
# Each task of the array runs one shard into parts/. A task that is started again resumes.
# To repeat some tasks only, state the number of shards: SHARDS=64 sbatch --array=7,9 slurm.sh …
mkdir -p parts
witan "$@" --shard "$SLURM_ARRAY_TASK_ID/${SHARDS:-$SLURM_ARRAY_TASK_COUNT}" \
  --jobs "${SLURM_CPUS_PER_TASK:-1}" --out "parts/$SLURM_ARRAY_TASK_ID"
code=$?
# A violation is a result, which the merge reports, and not a failure of the task.
case $code in 1 | 3 | 4) exit 0 ;; *) exit $code ;; esac
