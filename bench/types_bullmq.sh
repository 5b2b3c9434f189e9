# shellcheck shell=sh
# types_bullmq.sh - the part "bullmq" of types.sh: see bullmq.mjs.
#
#   NAME.bullmq.ops    jobs that are added and completed each second; ratio.bullmq.redis: Fairlead's by Redis'

measure_bullmq() {
    "$bench/../tools/npm-install" tests/process >&2
    for _ in $(seq "$rounds"); do
        for server in "fairlead $leader" "redis $redis_port"; do
            redis-cli -p "${server#* }" flushall >/dev/null
            sync
            node "$bench/bullmq.mjs" "${server#* }" "$seconds" "${server% *}.bullmq"
        done
    done >"$work/bullmq.raw"
    medians "$work/bullmq.raw"
    ratios "$work/bullmq.raw" fairlead redis '[.]ops$'
}
