# Runs the steps of .ci/run, and reports their results and times.

logs=$(mktemp -d) || exit 1
touch "$logs/summary"
background= has_finished=

step() ( # NAME COMMAND...
  # A subshell, so that `time` counts only the processes of this step.
  name=$1 result=ok times=$logs/times-$BASHPID output=$logs/output-$BASHPID TIMEFORMAT='%0R %0U %0S'
  running=$logs/running-$BASHPID
  shift
  printf '\n==> %s (begun at %s s)\n' "$name" "$SECONDS"
  printf '\n==> unfinished: %s (begun at %s s)\n' "$name" "$SECONDS" >"$running"
  # Not a pipeline, which would wait for any process that the step has left behind.
  { time "$@" 2>&1; } > >(tee "$output") 2>"$times" || result=FAILED
  [ "$result" = ok ] || echo "$output $name" >>"$logs/failures"
  read -r elapsed user system < <(tail -n 1 "$times")
  printf '%-7s %5s s %5s s of CPU  %s\n' "$result" "$elapsed" "$((user + system))" "$name" >>"$logs/summary"
  rm "$running"
)

print_causes() {
  # At the end, because a service may keep only the end of a long log.
  local output name
  while read -r output name; do
    printf '\n==> failed: %s\n' "$name"
    { grep -aE -A 8 '^---- .* ----$|^error(\[\w+\])?: ' "$output" || tail -n 20 "$output"; } | head -n 30 | cut -c -200
  done <"$logs/failures"
}

alongside() { # FUNCTION FUNCTION
  # The second gets the processor time that the first leaves idle, and its output is printed afterwards.
  # It is a process group of its own, so that an interrupted run can end it.
  set -m
  (renice -n 19 -p "$BASHPID" >/dev/null; "$2") </dev/null >"$logs/$2" 2>&1 &
  background=$!
  set +m
  "$1"
  wait "$background" || echo "FAILED  $2 ended early" >>"$logs/summary"
  background=
  cat "$logs/$2"
}

print_summary() {
  printf '\n==> summary\n'
  cat "$logs/summary"
  [ ! -f "$logs/failures" ] || print_causes
}

finish() {
  local failed cpu
  has_finished=yes
  print_summary
  failed=$(grep -c '^FAILED' "$logs/summary")
  cpu=$(awk '{ sum += $4 } END { print sum }' "$logs/summary")
  printf '%s passed, %s failed, in %s s, with %s s of CPU\n' "$(grep -c '^ok' "$logs/summary")" "$failed" "$SECONDS" "$cpu"
  [ "$failed" = 0 ]
}

clean_up() {
  local running
  [ -z "$background" ] || kill -- "-$background" 2>/dev/null
  if [ -z "$has_finished" ]; then
    # After the SIGTERM of a service's timeout, these times tell a step that hangs from a machine that is slow.
    print_summary
    for running in "$logs"/running-*; do
      [ ! -f "$running" ] || { cat "$running"; tail -n 5 "$logs/output-${running##*-}" | cut -c -200; }
    done
    echo "interrupted after $SECONDS s"
  fi
  rm -rf "$logs"
}
trap clean_up EXIT
