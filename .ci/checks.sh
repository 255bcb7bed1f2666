# The checks of .ci/run that are more than one command. They use its `logs`, `target` and `examples`.

rust_is_the_pinned_one() {
  # The lints of clippy and the expected output in ui-tests depend on the version.
  echo "pinned: $(<.ci/rust-version), installed: $(rustc --version)"
  [[ $(rustc --version) == "rustc $(<.ci/rust-version)."* ]]
}

version_is_above_the_last_release() {
  # Otherwise one number would name two programs. The number comes from the changelog, because a release's manifests
  # may have another.
  local commit released current
  commit=$(<.ci/last-release)
  read -r released < <(sed -n "/^## [0-9]/ { s/^## \(.*\), commit \`$commit\`$/\1/p; q }" CHANGELOG.md) ||
    { echo "the first release in CHANGELOG.md is not $commit, which .ci/last-release names"; return 1; }
  current=$(sed -n 's/^version = "\(.*\)"$/\1/p' Cargo.toml)
  echo "last release: $released, Cargo.toml: $current"
  [ "$current" != "$released" ] && printf '%s\n' "$released" "$current" | sort --check --version-sort
}

tree_is_small() {
  local crates
  # Those of other projects. How zctor divides its own code costs a user nothing to audit.
  crates=$(cargo tree -p zctor -e normal --prefix none --no-dedupe | sed 's/ (.*//' | grep -v '^zctor' | sort -u)
  echo "$crates"
  [ "$(echo "$crates" | wc -l)" -le 17 ]
}

only_the_executors_use_threads() {
  # Simulations repeat exactly only if no other code reads a clock, sleeps, or starts or parks a thread.
  # Comments and tests may: unit tests are at the end of a file, or in a file named *_tests.rs.
  local file found=0
  while IFS= read -r file; do
    if sed '/#\[cfg(test)\]/,$d' "$file" | grep -vE '^[[:space:]]*//' |
      grep -nE '(Instant|SystemTime)::now|thread::(sleep|spawn|park|Builder)|fastrand'; then
      echo "  in $file"
      found=1
    fi
  done < <(find zctor-runtime/src layers/*/src -name '*.rs' -not -name '*_tests.rs' |
    grep -vE '^layers/executor/src/(threads/|on_tokio/|browser/|block_on.rs)|/sim/')
  [ "$found" = 0 ]
}

runtime_imports_run_one_way() {
  local modules module file allowed lower='' status=0
  modules=$(sed -n '/^| module of the runtime /,/^$/p' ARCHITECTURE.md | cut -d '|' -f 2 | grep -oP '`\K\w+' | paste -sd '|')
  for module in ${modules//|/ }; do
    lower+="${lower:+|}$module"
    for file in $(git ls-files "zctor-runtime/src/$module.rs" "zctor-runtime/src/$module/" ':!*tests.rs'); do
      allowed=$(sed -n "s#^| \`$file\` | \`\([a-z_]*\)/\` |.*#|\1#p" ARCHITECTURE.md)
      # Comments and unit tests may look upwards. A group, a name from the crate's root, or a path that leaves the folder
      # by `super` would hide its module. `$crate` is in macros, which expand in the user's crate.
      sed '/^mod tests {/,$d' "$file" |
        grep -nHP --label="$file" "^(?!\s*//).*(?<!\\$)\bcrate::(?!($lower$allowed)\b)|^(?!\s*//).*\bsuper::(super|$modules)::" &&
        status=1
    done
  done
  # The modules that the table lacks.
  grep -P "^(pub\S* )?mod (?!($lower|internals|passed_on|private);)\w+;" zctor-runtime/src/lib.rs && status=1
  return "$status"
}

internals_are_named() {
  local name status=0
  # The last word of each path.
  for name in $(grep -v '^//' zctor-runtime/src/internals.rs | grep -oP '\w+(?=[,;}])'); do
    git grep -qw "$name" -- 'layers/*.rs' 'src/*.rs' ':!layers/executor' || { echo "no crate names $name"; status=1; }
  done
  return "$status"
}

durable_imports_run_one_way() {
  local module lower='[A-Z_]\w*' status=0
  for module in $(sed -n '/^| module of zctor-durable /,/^$/p' internals/places.md | cut -d '|' -f 2 | grep -oP '`\K\w+'); do
    lower+="|$module"
    # Doc comments may link upwards. A group, as in `crate::{a, b}`, would hide its modules, so it fails too.
    git grep -nP "^(?!\s*//).*\bcrate::(?!($lower)\b)" -- "zctor-durable/src/$module.rs" "zctor-durable/src/$module/*.rs" \
      ':!*/tests/*' ':!*/tests.rs' && status=1
  done
  # The modules that the map lacks.
  grep -P "^(pub )?mod (?!($lower|guide);)\w+;" zctor-durable/src/lib.rs && status=1
  return "$status"
}

only_generated_code_names_private() {
  # Hand-written code uses `zctor::extend`, so that other crates can do what ours do. Exempt are the
  # macros, their expected outputs in ui-tests, the re-exports for generated code, and comments.
  ! grep -rnE '__private::|::__private|zctor_\w+::private' --include='*.rs' --exclude=private.rs \
    --exclude-dir=target src benches examples layers tests zctor-*/ |
    grep -vE '^zctor-macros/|^src/lib.rs:[0-9]+: *pub use zctor_\w+::private::\*;$|^[^:]+:[0-9]+:[[:space:]]*//'
}

strict_crate_has_no_warnings() {
  # Generated code causes no lint in a crate that allows none, and its documentation has no internal name.
  local strict=(--manifest-path ui-tests/strict/Cargo.toml --target-dir "$target")
  # Twice, because one member turns on the macros' feature `durable` for all.
  cargo clippy "${strict[@]}" --workspace --all-targets --exclude strict-beside-durable || return 1
  cargo clippy "${strict[@]}" --workspace --all-targets || return 1
  # Some copies of handlers are hidden from Clippy.
  cargo check "${strict[@]}" --workspace --all-targets || return 1
  local pages=$target/doc/strict_2024
  cargo doc "${strict[@]}" -p strict-2024 --no-deps --document-private-items || return 1
  # Pages of private items are left over from the command above.
  rm -rf "$pages"
  cargo doc "${strict[@]}" -p strict-2024 --no-deps || return 1
  [ -f "$pages/account/enum.Account.html" ] || { echo "no pages in $pages"; return 1; }
  ! grep -rlE '__(private|[zZ]ctor)' "$pages"
}

in_debians_rust_analyzer() {
  # Rustup's sources of std would change the compiler's messages for ui-tests/, so this takes Debian's.
  local sources=/usr/lib/rustlib/src/rust/library
  [ -d "$sources" ] || install "$sources:rust-web-src" || return 1
  RUST_ANALYZER=/usr/bin/rust-analyzer RUST_SRC_PATH=$sources scripts/ask-rust-analyzer
}

counter_links_no_layer() {
  # With default features, a counter on tokio has no symbol of an optional layer, or of the scheduler of `System::new`.
  local crate=$logs/counter symbols
  mkdir -p "$crate/src" && cp Cargo.lock "$crate" || return 1
  printf '[package]\nname = "tally"\nedition = "2024"\n[dependencies]\nzctor = { path = "%s", features = ["tokio"] }\n' "$PWD" >"$crate/Cargo.toml"
  printf 'tokio = { version = "1", features = ["macros"] }\n[workspace]\n' >>"$crate/Cargo.toml"
  cat >"$crate/src/main.rs" <<'END'
use zctor::prelude::*;
#[actor] enum Tally { #[reply(u8)] Get }
struct Zero;
#[handlers] impl TallyActor for Zero { fn get(&self) -> u8 { 0 } }
#[tokio::main]
async fn main() -> zctor::Result<()> {
    let system = System::on_tokio()?;
    Tally::spawn(&system, Zero).get().await?;
    system.shutdown().await
}
END
  cargo build -q --release --manifest-path "$crate/Cargo.toml" --target-dir "$target" || return 1
  symbols=$(nm --demangle "$target/release/tally")
  [[ $symbols == *zctor_runtime::* ]] && ! grep -E 'zctor_(supervision|flow|observe|kinds)::|::stealing::run_queue::RunQueue' <<<"$symbols"
}

missing_feature_is_named() {
  # Without default features a local actor compiles, and a supervisor or a limit gets one error.
  local crate=$logs/without-defaults errors
  mkdir -p "$crate/src" && cp Cargo.lock "$crate" || return 1
  printf '[package]\nname = "house"\nedition = "2024"\n[dependencies]\nzctor = { path = "%s", default-features = false }\n[workspace]\n' \
    "$PWD" >"$crate/Cargo.toml"
  cat >"$crate/src/lib.rs" <<'END'
use zctor::prelude::*;
#[actor(thread = local)] pub enum Lamp { On }
#[supervisor] pub enum House { #[child] Hall(Lamp) }
pub fn hall(house: &HouseHandle) -> LampHandle { house.hall() }
END
  errors=$(cargo check -q --manifest-path "$crate/Cargo.toml" --target-dir "$target" --message-format short 2>&1 | grep '^src/')
  echo "$errors"
  [[ $errors == *'needs the feature `supervision`'* && $errors != *$'\n'* ]] || return 1
  sed -i '/House/d' "$crate/src/lib.rs"
  echo '#[actor] pub enum Bell { #[limit(2, per = "1s")] Ring }' >>"$crate/src/lib.rs"
  errors=$(cargo check -q --manifest-path "$crate/Cargo.toml" --target-dir "$target" --message-format short 2>&1 | grep '^src/')
  echo "$errors"
  [[ $errors == *'needs the feature `flow-control`'* && $errors != *$'\n'* ]] || return 1
  sed -i '/Bell/d' "$crate/src/lib.rs"
  cargo check -q --manifest-path "$crate/Cargo.toml" --target-dir "$target"
}

expects() { # LINE COMMAND...
  local line=$1 output status=0
  shift
  output=$("$@") || status=$?
  printf '%s\n' "$output"
  [ "$status" = 0 ] && grep -qE -- "$line" <<<"$output"
}

stops_on_signal() { # SECONDS COMMAND...
  # The example gets SIGTERM while it works, finishes the accepted work, and succeeds.
  expects '^interrupted: ' timeout --preserve-status --signal=TERM "$@"
}

reports_duplicates() (
  # Not in the repository: dupes fails if a file changes, and other steps compile meanwhile.
  mkdir "$logs/dupes" && cd "$logs/dupes" && echo tea | tee a b >c && echo jam | tee d >e && echo ham >f &&
    expects '^2 duplicate groups, 5 files, 12 bytes to save$' "$examples/dupes"
)

install() { # PROGRAM:DEBIAN-PACKAGE...
  local pair missing=()
  for pair; do command -v "${pair%:*}" >/dev/null || missing+=("${pair#*:}"); done
  [ "${#missing[@]}" = 0 ] && return
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${missing[@]}" >/dev/null
}

python_is_checked() { # FILE...
  local tools=$target/python
  python3 -m venv "$tools" && "$tools/bin/pip" install -q 'ruff==0.17.*' 'mypy==2.5.*' &&
    "$tools/bin/ruff" check --no-cache "$@" &&
    "$tools/bin/mypy" --strict --scripts-are-modules --cache-dir "$tools/cache" "$@"
}

on_postgres_18() { # COMMAND...
  # Not in the target directory: the server runs as another user, who must be able to read it.
  local folder=$logs/postgres-18
  chmod 711 "$logs" || return 1
  [ -x "$folder/bin/postgres" ] || micromamba create -qy -p "$folder" --override-channels -c conda-forge postgresql=18 || return 1
  ZCTOR_POSTGRES=$folder/bin "$@"
}

groups_have_all_packages() {
  # A package that no group has would be tested only by a whole run, and so by no job of the workflow.
  diff <(printf '%s\n' all-features ${packages_of[@]} | sort -u) \
    <(cargo tree --workspace --depth 0 --prefix none | sed -n 's/ .*//p' | sort) &&
    diff <(echo "${commit_groups[*]}") <(groups_of_workflow ci) &&
    diff <(echo "${weekly_groups[*]}") <(groups_of_workflow weekly)
}

groups_of_workflow() { # NAME
  sed -n 's/^ *group: \[\(.*\)\]/\1/p' ".github/workflows/$1.yml" | tr -d ,
}

book_is_checked() {
  local tools
  tools=$(realpath -m "$target/mdbook")
  local -x PATH=$PATH:$tools/bin
  # Debian has no mdBook 0.5, and compiling it takes minutes.
  command -v mdbook >/dev/null || micromamba create -qy -p "$tools" --override-channels -c conda-forge mdbook=0.5.2 ||
    { echo "install mdBook 0.5, or micromamba"; return 1; }
  scripts/check-book
}

test_programs() { # CARGO'S-SELECTION...
  # Without a name, `--test` lists the programs that there are.
  cargo test "$@" --test 2>&1 | sed -n 's/^    \([a-z0-9_-]*\)$/\1/p' | sort -u
}

benches_compile() {
  local benches=(--manifest-path benches/Cargo.toml)
  # Without the optional rivals of the cluster's benchmark, which take minutes to compile.
  cargo fmt "${benches[@]}" --all --check &&
    cargo clippy "${benches[@]}" --locked --workspace --all-targets -- -D warnings
}
