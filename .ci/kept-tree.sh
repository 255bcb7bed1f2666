# Lets a fresh clone reuse the builds of earlier runs on this machine.
#
# Cargo rebuilds a crate if its files have another path or a newer time, and in a fresh clone all files have both.
# So the run continues in a copy at a fixed path, where only the files with other contents are written.

continue_in_kept_tree() { # ARGUMENT...
  local cache=${XDG_CACHE_HOME:-$HOME/.cache}/zctor lock
  # Two runs at a time would test each other's programs.
  mkdir -p "$cache/target" && exec {lock}>"$cache/target.lock" || return
  flock -n "$lock" || { echo "another run, or a process that it has left, holds $cache/target.lock"; return; }
  install rsync:rsync || return
  # Without `--times`, a changed file gets the current time, and so is newer than each build. Git's ignored files,
  # such as node_modules, are neither copied nor deleted.
  rsync --recursive --links --perms --checksum --delete --filter=':- .gitignore' ./ "$cache/tree" || return
  export CARGO_TARGET_DIR=$cache/target
  # Cargo never deletes an outdated build.
  [ "$(du -s -B 1G "$CARGO_TARGET_DIR" | cut -f 1)" -le 30 ] || rm -rf "$CARGO_TARGET_DIR"
  # A step must not find the program of an example that no longer exists. The files with a hash are cargo's own.
  [ ! -d "$CARGO_TARGET_DIR/debug/examples" ] || find "$CARGO_TARGET_DIR/debug/examples" -type f ! -name '*-*' -delete
  exec bash "$cache/tree/.ci/run" "$@"
}
