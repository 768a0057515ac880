# shellcheck shell=bash
# Runs stages, and records them in target/ci/results/COMMIT/FORM as STAGE.log and STAGE.result.
#
# A result consists of the seconds that the stage took, and one of these words:
#   passed, FAILED
#   skipped      The stage lacks a program, and .ci/allowed-skips allows that.
#   unfinished   The stage is running or was interrupted.
#   changed      The stage passed, but the checkout no longer matched the commit.

# Prints the commit, or `dirty` if a file differs from it or is neither tracked nor ignored.
checkout_state() {
    local changes
    changes=$(git --no-optional-locks status --porcelain --untracked-files=normal) &&
        [ -z "$changes" ] && git rev-parse HEAD || echo dirty
}

commit=$(checkout_state)
# --release only adds stages to --long, so the two share their results.
results=$tools/results/$commit/${form/release/long}
declare -A process state_at_start

warn_if_dirty() {
    [ "$commit" != dirty ] || echo "The checkout has uncommitted changes, so no result counts for a commit."
}

result_of() { cut -d ' ' -f 2 "$results/$1.result" 2>/dev/null || echo "not run"; }

# have_passed STAGE...: succeeds if all of the stages have passed on this commit.
have_passed() {
    local name
    for name; do
        [[ $commit != dirty && $(result_of "$name") = passed ]] || return 1
    done
}

# A later stage may run a skipped test, so only the stage `accounting` reports the skips of tests.
skips_of() { [[ $1 = tests* ]] || sed -n 's/^SKIP //p' "$results/$1.log"; }

# start_stage STAGE: starts the stage's function in a shell of its own, with a timeout.
start_stage() {
    local name=$1
    echo "0 unfinished" >"$results/$name.result"
    [[ $name != tests* ]] || rm -f "$results/accounting.result"
    state_at_start[$name]=$(checkout_state)
    # Bash makes a background job ignore two signals, and the servers under test would inherit that.
    env --default-signal=INT,QUIT timeout --verbose --kill-after 1m "${minutes[$name]}m" \
        bash -euo pipefail -c "$(declare -p name form results in_memory)
            source .ci/lib/tools.sh; source .ci/lib/stages.sh
            PATH=\$full_path; stage_${name//-/_}" &>"$results/$name.log" &
    process[$name]=$!
}

# is_ready STAGE: checks that the stages that it needs have ended. They may have failed, because one
# failed test should not hide the results of all others.
is_ready() {
    local other missing=()
    for other in ${needs[$1]}; do
        [[ $(result_of "$other") =~ passed|FAILED|skipped|changed ]] || missing+=("$other")
    done
    [ ${#missing[@]} -eq 0 ] && return
    echo "$1 needs the output of earlier stages. Run these first: ${missing[*]}"
    return 1
}

# run_stage STAGE: runs the stage. It sets `failed` on a failure.
run_stage() {
    local name=$1 log=$results/$1.log start=$SECONDS status=0 result
    echo "=== $name"
    is_ready "$name" || { failed=1 && return; }
    start_stage "$name"
    wait "${process[$name]}" || status=$?
    result=FAILED
    if skips_of "$name" | .ci/check-skips >/dev/null; then
        [ "$status" -ne 0 ] || result=passed
        [[ $status -ne $skipped_status || $(<"$log") != SKIP* ]] || result=skipped
    fi
    if [ "$result" = FAILED ]; then
        tail -n 150 "$log"
        failed=1
    else
        grep -aE '^(NOTE|test result)' "$log" || true
    fi
    if [[ $result = passed && "${state_at_start[$name]} $(checkout_state)" != "$commit $commit" ]]; then
        echo "The checkout has changed during the run, so this result does not count for the commit."
        git status --short
        result=changed
    fi
    echo "$((SECONDS - start)) $result" >"$results/$name.result"
    echo "--- $name: $result after $((SECONDS - start))s, status $status"
}

# print_results STAGE...: prints a table with the main lines of each failure, and then the skips.
print_results() {
    local name seconds result log
    for name; do
        seconds=0 result="not run" log=$results/$name.log
        [ ! -s "$results/$name.result" ] || read -r seconds result <"$results/$name.result"
        printf '%-10s %5ds  %s\n' "$result" "$seconds" "$name"
        case $result in
        skipped) cat "$log" ;;
        FAILED)
            grep -aE '^FAILED|^timeout: | \.\.\. FAILED' "$log" | head -n 10
            ! grep -qa '^timeout: ' "$log" || grep -a 'running for over' "$log" | tail -n 10
            grep -a -A 1 --no-group-separator 'panicked at' "$log" | head -n 20
            ;;
        esac | sed 's/^/                       /' || true
    done
    for name; do
        [ ! -s "$results/$name.result" ] || skips_of "$name"
    done | .ci/check-skips || true
    warn_if_dirty
}
