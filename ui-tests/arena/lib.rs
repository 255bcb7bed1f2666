//! Empty: trybuild passes the features of a package on to its cases only if it has a library.

use zctor as _;
