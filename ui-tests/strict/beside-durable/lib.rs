//! Enables the macros' feature `durable`, as `zctor-durable` does. It adds a copy of each handler with `&self`.

use zctor_macros as _;
