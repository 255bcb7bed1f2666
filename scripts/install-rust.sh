# Installs other compilers than rustup's with micromamba, in ~/.cache/zctor. The caller sets `target`.

host=$(rustc -vV | sed -n 's/^host: //p')
newer=1.96

install_rust() { # VERSION [TARGET]
  local folder=${XDG_CACHE_HOME:-$HOME/.cache}/zctor/rust-$1 system=${2:-$host} command=create
  [ ! -d "$folder/conda-meta" ] || command=install
  # Its dependencies are a C compiler and a C library, which the machine has.
  [ -d "$folder/lib/rustlib/$system/lib" ] ||
    micromamba "$command" -qy -p "$folder" --override-channels -c conda-forge --no-deps \
      "rust=$1.0" "rust-std-$host=$1.0" "rust-std-$system=$1.0"
  export PATH=$folder/bin:$PATH CARGO_TARGET_DIR=$target/rust-$1
  rustc --version | grep -F "rustc $1."
}
