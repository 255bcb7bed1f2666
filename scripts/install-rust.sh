# Installs a Rust with the standard library of another target, with micromamba, in ~/.cache/zctor. The caller sets `target`.
#
# The version is the latest that our channel has. It is older than the manifests require, so cargo needs
# `--ignore-rust-version`.

install_rust() { # TARGET
  local version=1.96 host folder command=create
  host=$(rustc -vV | sed -n 's/^host: //p')
  folder=${XDG_CACHE_HOME:-$HOME/.cache}/zctor/rust-$version
  [ ! -d "$folder/conda-meta" ] || command=install
  # Its dependencies are a C compiler and a C library, which the machine has.
  [ -d "$folder/lib/rustlib/$1/lib" ] ||
    micromamba "$command" -qy -p "$folder" --override-channels -c conda-forge --no-deps \
      "rust=$version.0" "rust-std-$host=$version.0" "rust-std-$1=$version.0"
  export PATH=$folder/bin:$PATH CARGO_TARGET_DIR=$target/rust-$version
  rustc --version | grep -F "rustc $version."
}
